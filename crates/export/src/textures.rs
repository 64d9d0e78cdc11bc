//! Converts textures to PNG or JPEG, and limits their size.

use std::collections::BTreeSet;
use std::io::Cursor;

use anyhow::{Context as _, ensure};
use image::codecs::jpeg::JpegEncoder;
use image::{DynamicImage, ImageFormat};
use serde_json::Value;
use sn17_glb::{DECODED_BYTES_MAX, Document, Target, index_of};
use sn17_picture::Picture;
use sn17_teams::model::mesh_export::{TEXTURES_ENLARGED, TextureFormat};
use sn17_wire::v1::Warning;

const WEBP: &str = "EXT_texture_webp";
const PIXELS_MAX: u64 = 8192 * 8192;
/// Bounds the time of one export. This is 32 textures of 4096 by 4096 pixels.
const ALL_PIXELS_MAX: u64 = 8 * PIXELS_MAX;
/// The artefacts of lower qualities show in normal maps.
const JPEG_QUALITY: u8 = 92;
/// A conversion to PNG has a warning if it multiplies the textures' size by this factor, and adds this many bytes.
const GROWTH_FACTOR_MIN: usize = 3;
const GROWTH_BYTES_MIN: usize = 20_000;

/// A PNG or JPEG file.
#[derive(Clone)]
pub(crate) struct Encoded {
    pub(crate) bytes: Vec<u8>,
    pub(crate) format: ImageFormat,
}

/// Converts the textures of one export, and enforces the limits for all of them together.
pub(crate) struct Converter {
    side_max: Option<u32>,
    format: TextureFormat,
    decoded_pixels: u64,
    encoded_bytes: usize,
    growth: Growth,
}

/// The total sizes of the textures that became PNG without the user asking for PNG.
#[derive(Clone, Copy)]
struct Growth {
    source_bytes: usize,
    png_bytes: usize,
}

impl Growth {
    const fn is_large(self) -> bool {
        self.png_bytes >= GROWTH_FACTOR_MIN * self.source_bytes
            && self.png_bytes >= self.source_bytes + GROWTH_BYTES_MIN
    }
}

impl Encoded {
    pub(crate) fn extension(&self) -> &'static str {
        if self.format == ImageFormat::Jpeg { "jpg" } else { "png" }
    }
}

impl Converter {
    pub(crate) const fn new(side_max: Option<u32>, format: TextureFormat) -> Self {
        Self {
            side_max,
            format,
            decoded_pixels: 0,
            encoded_bytes: 0,
            growth: Growth { source_bytes: 0, png_bytes: 0 },
        }
    }

    /// Returns `None` if the file can stay as it is.
    pub(crate) fn convert(&mut self, file: &[u8], needs_alpha: bool) -> anyhow::Result<Option<Encoded>> {
        let source_format = image::guess_format(file).ok();
        let fits = self.fits(file)?;
        if fits && source_format == Some(self.format_for(file)) {
            return Ok(None);
        }
        let image = self.decode(file)?;
        let keeps_alpha = needs_alpha && is_translucent(&image);
        if fits && keeps_alpha && source_format == Some(ImageFormat::Png) {
            return Ok(None);
        }
        self.encode(image, file, keeps_alpha).map(Some)
    }

    fn fits(&self, file: &[u8]) -> anyhow::Result<bool> {
        let (width, height) = Picture::new(file)?.size()?;
        Ok(self.side_max.is_none_or(|side_max| width.max(height) <= side_max))
    }

    /// Decodes a file, and scales the image down to the size limit.
    pub(crate) fn decode(&mut self, file: &[u8]) -> anyhow::Result<DynamicImage> {
        let picture = Picture::new(file)?;
        let (width, height) = picture.size()?;
        let pixels = u64::from(width) * u64::from(height);
        ensure!(
            (1..=PIXELS_MAX).contains(&pixels),
            "it has {width} x {height} pixels, and the limit is 8192 x 8192"
        );
        self.decoded_pixels += pixels;
        ensure!(
            self.decoded_pixels <= ALL_PIXELS_MAX,
            "all textures together have over {ALL_PIXELS_MAX} pixels"
        );
        let image = picture.decode_as_stored()?;
        let longer_side = width.max(height);
        let Some(side_max) = self.side_max.filter(|side_max| *side_max < longer_side) else {
            return Ok(image);
        };
        let [width, height] = [width, height]
            .map(|side| (u64::from(side) * u64::from(side_max)).div_ceil(longer_side.into()) as u32);
        // This filter averages boxes of texels, and needs no floating-point copy of the image.
        Ok(image.thumbnail_exact(width, height))
    }

    /// Encodes an image that was derived from the file `source`.
    pub(crate) fn encode(
        &mut self,
        image: DynamicImage,
        source: &[u8],
        keeps_alpha: bool,
    ) -> anyhow::Result<Encoded> {
        let format = if keeps_alpha { ImageFormat::Png } else { self.format_for(source) };
        let image = if image.as_luma8().is_some() {
            image
        } else if keeps_alpha {
            image.into_rgba8().into()
        } else {
            image.into_rgb8().into()
        };
        let mut bytes = Vec::new();
        if format == ImageFormat::Jpeg {
            image.write_with_encoder(JpegEncoder::new_with_quality(&mut bytes, JPEG_QUALITY))?;
        } else {
            image.write_to(Cursor::new(&mut bytes), format)?;
        }
        self.count(bytes.len())?;
        let is_automatic = matches!(self.format, TextureFormat::Auto | TextureFormat::Keep);
        if is_automatic && image::guess_format(source).is_ok_and(|format| format == ImageFormat::WebP) {
            self.growth.source_bytes += source.len();
            self.growth.png_bytes += bytes.len();
        }
        Ok(Encoded { bytes, format })
    }

    pub(crate) fn growth_warning(&self) -> Option<Warning> {
        if !self.growth.is_large() {
            return None;
        }
        let [before, after] =
            [self.growth.source_bytes, self.growth.png_bytes].map(|bytes| bytes.div_ceil(1000));
        let message = format!(
            "the WebP textures grow from {before} kB to {after} kB as PNG; for a smaller file, choose the texture format `jpeg`, or `keep` for a GLB file with unscaled textures"
        );
        Some(Warning::new(TEXTURES_ENLARGED, message))
    }

    /// Counts a file that the export holds in memory.
    pub(crate) fn count(&mut self, bytes: usize) -> anyhow::Result<()> {
        self.encoded_bytes += bytes;
        ensure!(
            self.encoded_bytes <= DECODED_BYTES_MAX,
            "all textures together take over {} MiB; limit the texture size, or choose JPEG",
            DECODED_BYTES_MAX >> 20
        );
        Ok(())
    }

    fn format_for(&self, source: &[u8]) -> ImageFormat {
        let is_jpeg = image::guess_format(source).is_ok_and(|format| format == ImageFormat::Jpeg);
        match self.format {
            TextureFormat::Jpeg => ImageFormat::Jpeg,
            TextureFormat::Auto | TextureFormat::Keep if is_jpeg => ImageFormat::Jpeg,
            TextureFormat::Auto | TextureFormat::Keep | TextureFormat::Png => ImageFormat::Png,
        }
    }
}

/// Converts the images that a document's textures use. Returns whether anything has changed.
pub(crate) fn convert_all(
    document: &mut Document<'_>,
    side_max: Option<u32>,
    format: TextureFormat,
    warnings: &mut Vec<Warning>,
) -> anyhow::Result<bool> {
    let mut converter = Converter::new(side_max, format);
    let kept = if format == TextureFormat::Keep {
        fitting_webp_images(document, &converter)?
    } else {
        BTreeSet::new()
    };
    let mut is_changed = drop_webp_extension(document, &kept);
    // Beside a WebP image that is kept, the plain source is the fallback, to which the size limit applies too.
    let mut used: Vec<usize> =
        document.list("textures").iter().filter_map(|texture| index_of(&texture["source"])).collect();
    used.sort_unstable();
    used.dedup();
    let needs_alpha = format != TextureFormat::Jpeg || document.list("materials").iter().any(may_read_alpha);
    for index in used {
        let file = document.image_file(document.item("images", &index.into())?)?;
        let converted = converter.convert(&file, needs_alpha).with_context(|| unusable(index))?;
        let Some(Encoded { bytes, format }) = converted else { continue };
        let view = document.add_view(bytes, Target::Other);
        let image = &mut document.json["images"][index];
        image["bufferView"] = view.into();
        image["mimeType"] = format.to_mime_type().into();
        image.as_object_mut().and_then(|fields| fields.remove("uri"));
        is_changed = true;
    }
    warnings.extend(converter.growth_warning());
    Ok(is_changed)
}

fn fitting_webp_images(document: &Document<'_>, converter: &Converter) -> anyhow::Result<BTreeSet<usize>> {
    let all: BTreeSet<usize> = document.list("textures").iter().filter_map(webp_image_of).collect();
    let mut fitting = BTreeSet::new();
    for index in all {
        let file = document.image_file(document.item("images", &index.into())?)?;
        if converter.fits(&file).with_context(|| unusable(index))? {
            fitting.insert(index);
        }
    }
    Ok(fitting)
}

pub(crate) fn unusable(image: usize) -> String {
    format!("its image {image} cannot be converted")
}

/// The index of a texture's image. A PNG or JPEG fallback may be a small placeholder, so WebP comes first.
pub(crate) fn image_of(texture: &Value) -> Option<usize> {
    webp_image_of(texture).or_else(|| index_of(&texture["source"]))
}

fn webp_image_of(texture: &Value) -> Option<usize> {
    index_of(&texture["extensions"][WEBP]["source"])
}

/// Makes each WebP image that is not `kept` the plain source of its texture. The caller must convert those images.
fn drop_webp_extension(document: &mut Document<'_>, kept: &BTreeSet<usize>) -> bool {
    let mut is_changed = false;
    if kept.is_empty() {
        is_changed = document.uses_extension(WEBP);
        document.unlist_extension(WEBP);
    }
    let textures = document.json.get_mut("textures").and_then(Value::as_array_mut);
    for texture in textures.into_iter().flatten() {
        let Some(source) = webp_image_of(texture).filter(|image| !kept.contains(image)) else { continue };
        texture["source"] = source.into();
        // Decompression and the removal of unknown extensions have left no other extension on a texture.
        texture.as_object_mut().and_then(|fields| fields.remove("extensions"));
        is_changed = true;
    }
    is_changed
}

/// Several material extensions keep a value in the alpha channel.
fn may_read_alpha(material: &Value) -> bool {
    let is_opaque = material["alphaMode"].is_null() || material["alphaMode"] == "OPAQUE";
    !is_opaque || !material["extensions"].is_null()
}

fn is_translucent(image: &DynamicImage) -> bool {
    match image.as_rgba8() {
        Some(pixels) => pixels.as_raw().as_chunks::<4>().0.iter().any(|pixel| pixel[3] < u8::MAX),
        None => image.has_alpha(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_large(source_bytes: usize, png_bytes: usize) -> bool {
        Growth { source_bytes, png_bytes }.is_large()
    }

    #[test]
    fn growth_is_large_from_both_limits_on() {
        assert!(is_large(1_000_000, 3_000_000) && !is_large(1_000_000, 2_999_999));
        assert!(is_large(1000, 21_000) && !is_large(1000, 20_999));
    }
}
