//! Encodes textures that arrive in a format which engines cannot open.

use image::codecs::png::{CompressionType, FilterType, PngEncoder};
use image::{ExtendedColorType, ImageEncoder as _};

/// Favours speed over size, because textures have up to 64 megapixels.
///
/// # Errors
/// If PNG does not support the colour type.
pub fn encode_png(
    pixels: &[u8],
    width: u32,
    height: u32,
    color_type: ExtendedColorType,
) -> anyhow::Result<Vec<u8>> {
    let mut png = Vec::new();
    let encoder = PngEncoder::new_with_quality(&mut png, CompressionType::Level(2), FilterType::Up);
    encoder.write_image(pixels, width, height, color_type)?;
    Ok(png)
}
