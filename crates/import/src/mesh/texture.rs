//! Decodes and samples textures.

use anyhow::{Context as _, ensure};
use glam::{Vec2, Vec4};
use image::DynamicImage;
use sn17_picture::Picture;

/// Generators give up to 4096 by 4096.
const PIXELS_MAX: u64 = 8192 * 8192;
/// Bounds the time for decoding all textures of a mesh.
pub(super) const ALL_PIXELS_MAX: u64 = 16 * PIXELS_MAX;
const IMAGES_MAX: usize = 4096;

/// The file of a texture, whose size was checked.
pub(super) struct Image {
    pub(super) name: String,
    pub(super) file: Vec<u8>,
    pub(super) pixels: u64,
}

pub(super) struct Texture {
    size: [u32; 2],
    /// 3, or 4 with alpha.
    channels: usize,
    texels: Vec<u8>,
}

#[derive(Clone, Copy)]
pub(super) enum Wrap {
    Repeat,
    Mirror,
    Clamp,
}

impl Image {
    pub(super) fn new(name: &str, file: Vec<u8>) -> anyhow::Result<Self> {
        let (width, height) =
            Picture::new(&file).and_then(|file| file.size()).with_context(|| unreadable(name))?;
        let pixels = u64::from(width) * u64::from(height);
        ensure!(
            (1..=PIXELS_MAX).contains(&pixels),
            "its texture `{}` has {width} x {height} pixels: scale it to at most 8192 x 8192",
            name.escape_debug()
        );
        Ok(Self { name: name.to_owned(), file, pixels })
    }

    /// Returns its index.
    pub(super) fn add(images: &mut Vec<Self>, name: &str, file: Vec<u8>) -> anyhow::Result<usize> {
        let image = Self::new(name, file)?;
        ensure!(
            images.len() < IMAGES_MAX && all_pixels(images) + image.pixels <= ALL_PIXELS_MAX,
            "it has more than {IMAGES_MAX} textures or {ALL_PIXELS_MAX} pixels in them: bake them into one"
        );
        images.push(image);
        Ok(images.len() - 1)
    }

    pub(super) fn decode(&self) -> anyhow::Result<DynamicImage> {
        let decoded = Picture::new(&self.file).and_then(|file| file.decode_as_stored());
        decoded.with_context(|| unreadable(&self.name))
    }
}

fn all_pixels(images: &[Image]) -> u64 {
    images.iter().map(|image| image.pixels).sum()
}

fn unreadable(name: &str) -> String {
    format!("its texture `{}` is not a readable PNG, JPEG or WebP", name.escape_debug())
}

/// One after the other, so that only one is in memory at its full size.
pub(super) fn decode_all(images: &[Image], kept_pixels_max: u64) -> anyhow::Result<Vec<Texture>> {
    let divisor = u32::try_from((all_pixels(images).saturating_sub(1) / kept_pixels_max).isqrt() + 1)?;
    let decode = |image: &Image| {
        let decoded = image.decode()?;
        let [width, height] = [decoded.width(), decoded.height()].map(|side| side.div_ceil(divisor));
        Ok(Texture::new(if divisor > 1 { decoded.thumbnail_exact(width, height) } else { decoded }))
    };
    images.iter().map(decode).collect()
}

impl Texture {
    fn new(image: DynamicImage) -> Self {
        let size = [image.width(), image.height()];
        if image.has_alpha() {
            Self { size, channels: 4, texels: image.into_rgba8().into_raw() }
        } else {
            Self { size, channels: 3, texels: image.into_rgb8().into_raw() }
        }
    }

    /// The nearest texel. A splat averages several, and interpolation would blur the fields of a small palette.
    pub(super) fn at(&self, uv: Vec2, wrap: [Wrap; 2]) -> Vec4 {
        let [x, y] = [0, 1].map(|axis| wrap[axis].texel(uv[axis], self.size[axis]));
        let texel = &self.texels[(y * self.size[0] as usize + x) * self.channels..][..self.channels];
        Vec4::from([0, 1, 2, 3].map(|channel| f32::from(*texel.get(channel).unwrap_or(&255)))) / 255.0
    }
}

impl Wrap {
    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "the cast clamps, and makes NaN 0"
    )]
    fn texel(self, coordinate: f32, side: u32) -> usize {
        let share = match self {
            // Rounding must not take a coordinate on the border to the opposite one.
            Self::Repeat if !(-1e-5..=1.0 + 1e-5).contains(&coordinate) => coordinate.rem_euclid(1.0),
            Self::Mirror => 1.0 - (coordinate.rem_euclid(2.0) - 1.0).abs(),
            Self::Repeat | Self::Clamp => coordinate,
        };
        ((share * side as f32) as usize).min(side as usize - 1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A JPEG whose frame header claims this width and height.
    fn jpeg(side: u16) -> Vec<u8> {
        let mut file = Vec::new();
        DynamicImage::new_rgb8(8, 8)
            .write_to(std::io::Cursor::new(&mut file), image::ImageFormat::Jpeg)
            .unwrap();
        let frame = file.windows(2).position(|marker| marker == [0xff, 0xc0]).unwrap();
        file[frame + 5..frame + 9].copy_from_slice([side.to_be_bytes(); 2].as_flattened());
        file
    }

    #[test]
    fn textures_are_limited_in_number_and_in_pixels() {
        for (side, allowed) in [(8192, 16), (8, IMAGES_MAX)] {
            let (mut images, file) = (Vec::new(), jpeg(side));
            for _ in 0..allowed {
                Image::add(&mut images, "a", file.clone()).unwrap();
            }
            assert!(
                Image::add(&mut images, "a", jpeg(1)).unwrap_err().to_string().contains("bake them into one")
            );
        }
    }
}
