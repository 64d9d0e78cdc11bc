//! The pictures of a request.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use image::{ImageFormat, RgbImage};

/// A picture that has been decoded.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Picture {
    /// What its data URL calls it.
    pub media_type: String,
    pub pixels: RgbImage,
}

impl Picture {
    /// Decodes a data URL; its media type must be what the bytes are.
    pub(crate) fn from_data_url(url: &str) -> Result<Self, String> {
        let data = url.strip_prefix("data:").ok_or("a picture is not in a data URL")?;
        let (media_type, base64) = data.split_once(";base64,").ok_or("a picture is not in base64")?;
        let format = match media_type {
            "image/png" => ImageFormat::Png,
            "image/jpeg" => ImageFormat::Jpeg,
            "image/webp" => ImageFormat::WebP,
            other => return Err(format!("{other:?} is no picture")),
        };
        let bytes =
            STANDARD.decode(base64).map_err(|error| format!("a picture is not in base64: {error}"))?;
        let picture = image::load_from_memory_with_format(&bytes, format)
            .map_err(|error| format!("a picture is not {media_type}: {error}"))?;
        Ok(Self { media_type: media_type.to_owned(), pixels: picture.into_rgb8() })
    }

    /// How much green there is that is not in white and grey, summed over all pixels.
    pub fn green(&self) -> u64 {
        self.pixels.pixels().map(|pixel| u64::from(pixel[1].saturating_sub(pixel[0].max(pixel[2])))).sum()
    }
}
