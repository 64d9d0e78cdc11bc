//! Encodes the small picture of a result that its miner's history keeps.

use sn17_core::verdicts::THUMBNAIL_BYTES_MAX;
use sn17_render::View;
use webp_animation::{Encoder, EncoderOptions, EncodingConfig, EncodingType, LossyEncodingConfig};

use crate::close_up::close_up;

/// A thumbnail's side is the view's side divided by this.
const STEP: u32 = 4;
/// `libwebp`'s lossy qualities, 0 to 100, in the order in which they are tried.
const QUALITIES: [f32; 4] = [75.0, 45.0, 15.0, 0.0];

/// The object of a square view at a quarter of the view's size, as WebP of at most [`THUMBNAIL_BYTES_MAX`]. None if it cannot be made: the verdict
/// does not depend on it.
pub(crate) fn thumbnail(view: &View) -> Option<Vec<u8>> {
    let size = view.frame.width / STEP;
    let rgb = close_up(view, size).pixels;
    let rgba: Vec<u8> =
        rgb.as_chunks().0.iter().flat_map(|&[red, green, blue]| [red, green, blue, u8::MAX]).collect();
    let encode = |quality| -> Result<Vec<u8>, webp_animation::Error> {
        let encoding_type = EncodingType::Lossy(LossyEncodingConfig::default());
        let encoding_config = Some(EncodingConfig { encoding_type, quality, method: 2 });
        let options = EncoderOptions { encoding_config, ..EncoderOptions::default() };
        let mut encoder = Encoder::new_with_options((size, size), options)?;
        encoder.add_frame(&rgba, 0)?;
        // An animation of one frame is written as a still picture.
        Ok(encoder.finalize(1)?.to_vec())
    };
    QUALITIES
        .into_iter()
        .filter_map(|quality| encode(quality).ok())
        .find(|webp| webp.len() <= THUMBNAIL_BYTES_MAX)
}

#[cfg(test)]
mod tests {
    use sn17_picture::Picture;
    use sn17_render::{Frame, SCORING_SIZE_PX, WHITE};

    use super::*;

    fn view(colour: impl Fn(u32, u32) -> [u8; 3]) -> View {
        let size = SCORING_SIZE_PX;
        let pixels = (0..size * size).flat_map(|pixel| colour(pixel % size, pixel / size)).collect();
        let coverage = vec![1.0; (size * size) as usize];
        View { frame: Frame { width: size, height: size, pixels }, coverage, background: WHITE }
    }

    #[test]
    fn it_shows_the_view() {
        let webp = thumbnail(&view(|x, y| if x > 259 && y < 259 { [255, 0, 0] } else { [255; 3] })).unwrap();
        let small = Picture::new(&webp).unwrap().decode().unwrap().into_rgb8();
        assert_eq!(small.dimensions(), (129, 129));
        let is_red = |(x, y)| small.get_pixel(x, y).0[1] < 30;
        assert_eq!([(100, 30), (30, 30), (30, 100), (100, 100)].map(is_red), [true, false, false, false]);
    }

    #[test]
    fn a_view_full_of_detail_fits_too() {
        let noise = |x: u32, y: u32| {
            let [_, red, green, blue] =
                (x / 8 * 65 + y / 8 + 1).pow(2).wrapping_mul(0x9e37_79b9).to_le_bytes();
            [red, green, blue]
        };
        assert!(thumbnail(&view(noise)).is_some());
    }
}
