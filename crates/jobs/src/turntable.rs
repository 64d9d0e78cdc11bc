//! Encodes the scored views as an animated WebP in which the object rotates.

use sn17_render::Views;
use webp_animation::{Encoder, EncoderOptions, EncodingConfig, EncodingType, LossyEncodingConfig};

use crate::error::JobError;

/// Duration of each frame in milliseconds. A full rotation has 15 frames and takes 1.8 s.
const VIEW_MS: i32 = 120;
/// `libwebp`'s lossy quality, 0 to 100.
const QUALITY: f32 = 75.0;

/// Encodes the views of one full rotation at half their size. The last view is left out, since it repeats the first.
///
/// # Errors
/// [`JobError::Turntable`] if the encoder fails.
pub(crate) fn turntable(views: &Views) -> Result<Vec<u8>, JobError> {
    let half = views.size_px / 2;
    let options = EncoderOptions {
        encoding_config: Some(EncodingConfig {
            encoding_type: EncodingType::Lossy(LossyEncodingConfig::default()),
            quality: QUALITY,
            method: 2,
        }),
        ..EncoderOptions::default()
    };
    let encode = || -> Result<Vec<u8>, webp_animation::Error> {
        let mut encoder = Encoder::new_with_options((half, half), options)?;
        let mut at_ms = 0;
        for number in 0..views.len().saturating_sub(1).max(1) {
            encoder.add_frame(&views.frame(number).half_size_rgba(), at_ms)?;
            at_ms += VIEW_MS;
        }
        Ok(encoder.finalize(at_ms)?.to_vec())
    };
    encode().map_err(|error| JobError::Turntable(format!("{error:?}")))
}

#[cfg(test)]
mod tests {
    use sn17_render::{BBOX_DEFAULT, Camera, CpuRenderer, RenderBudget, Renderer as _, WHITE};
    use sn17_splat::procedural::{Quality, object};

    use super::*;

    #[test]
    fn one_turn_is_every_view_but_the_last() {
        let splats = object("a red robot", Quality::Intact, 1);
        let scene = sn17_render::normalise(&splats, BBOX_DEFAULT).unwrap();
        let cameras = [0.0, 120.0, 240.0, 360.0].map(|azimuth| Camera::orbit(azimuth, -15.0, 2.5, 64));
        let views = CpuRenderer.views(&scene, &cameras, WHITE, &RenderBudget::default()).unwrap();
        let webp = turntable(&views).unwrap();
        let decoder = webp_animation::Decoder::new(&webp).unwrap();
        let frames: Vec<_> = decoder.into_iter().collect();
        assert_eq!(frames.len(), 3);
        for (number, frame) in frames.iter().enumerate() {
            assert_eq!(frame.dimensions(), (32, 32));
            let drawn = views.frame(number).half_size_rgba();
            let off = |(a, b): (&u8, &u8)| u64::from(a.abs_diff(*b));
            let mean_off = frame.data().iter().zip(&drawn).map(off).sum::<u64>() / drawn.len() as u64;
            assert!(mean_off < 12, "view {number} is off by {mean_off} on average");
        }
    }
}
