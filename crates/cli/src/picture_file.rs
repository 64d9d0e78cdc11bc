//! The formats that pictures are written in.

use std::path::Path;

use anyhow::Context as _;
use image::ExtendedColorType;
use image::codecs::jpeg::JpegEncoder;
use image::codecs::webp::WebPEncoder;
use sn17_render::Frame;

/// Quality of JPEG files, 1 to 100.
const JPEG_QUALITY: u8 = 92;

/// A format of picture files.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PictureFormat {
    Png,
    Jpeg,
    /// Without loss.
    WebP,
}

impl PictureFormat {
    /// The format that a file's ending names; PNG if it has none.
    pub(crate) fn of(file: &Path) -> anyhow::Result<Self> {
        let Some(ending) = file.extension() else { return Ok(Self::Png) };
        let ending = ending.to_string_lossy().to_lowercase();
        match ending.as_str() {
            "png" => Ok(Self::Png),
            "jpg" | "jpeg" => Ok(Self::Jpeg),
            "webp" => Ok(Self::WebP),
            _ => anyhow::bail!("unsupported extension .{ending}; use .png, .jpg, .jpeg or .webp"),
        }
    }

    pub(crate) fn encode(self, frame: &Frame) -> anyhow::Result<Vec<u8>> {
        let Frame { width, height, pixels } = frame;
        let mut bytes = Vec::new();
        let encoded = match self {
            Self::Png => return frame.to_png().context("cannot encode the image"),
            Self::Jpeg => JpegEncoder::new_with_quality(&mut bytes, JPEG_QUALITY).encode(
                pixels,
                *width,
                *height,
                ExtendedColorType::Rgb8,
            ),
            Self::WebP => {
                WebPEncoder::new_lossless(&mut bytes).encode(pixels, *width, *height, ExtendedColorType::Rgb8)
            }
        };
        encoded.with_context(|| format!("cannot encode an image of {width}x{height} px"))?;
        Ok(bytes)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_picture_is_what_its_ending_says() {
        let frame = Frame { width: 16, height: 8, pixels: [200, 30, 40].repeat(16 * 8) };
        for (name, format) in [
            ("a.png", image::ImageFormat::Png),
            ("a.PNG", image::ImageFormat::Png),
            ("a", image::ImageFormat::Png),
            ("a.jpg", image::ImageFormat::Jpeg),
            ("a.b.JPEG", image::ImageFormat::Jpeg),
            ("a.webp", image::ImageFormat::WebP),
        ] {
            let bytes = PictureFormat::of(Path::new(name)).unwrap().encode(&frame).unwrap();
            assert_eq!(image::guess_format(&bytes).unwrap(), format, "{name}");
            let picture = image::load_from_memory(&bytes).unwrap().to_rgb8();
            assert_eq!(picture.dimensions(), (16, 8), "{name}");
            let [red, green, blue] = picture.get_pixel(8, 4).0;
            assert!(red.abs_diff(200) < 8 && green.abs_diff(30) < 8 && blue.abs_diff(40) < 8, "{name}");
        }
        for name in ["a.gif", "a.ply", "a.png.bak"] {
            let error = PictureFormat::of(Path::new(name)).unwrap_err().to_string();
            assert!(error.contains(".png, .jpg, .jpeg or .webp"), "{error}");
        }
    }
}
