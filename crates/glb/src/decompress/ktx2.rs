//! Converts KTX2 textures with Basis Universal compression to PNG.

use std::borrow::Cow;
use std::collections::BTreeSet;

use anyhow::{Context as _, ensure};
use basisu::{DecodeFlags, SourceFormat, TargetFormat, Transcoder};
use image::ExtendedColorType;
use serde_json::Value;

use super::{Budget, catch_panic, take_extension};
use crate::document::{Document, Target, index_of};
use crate::png::encode_png;

pub(super) const EXTENSION: &str = "KHR_texture_basisu";
const PIXELS_MAX: usize = 8192 * 8192;
const DAMAGED: &str = "the data are damaged; export the mesh again";
const MAGIC: &[u8] = b"\xabKTX 20\xbb\r\n\x1a\n";
/// Offsets of the header's 32-bit fields.
const WIDTH_AT: usize = 20;
const HEIGHT_AT: usize = 24;
const LAYERS_AT: usize = 32;
const FACES_AT: usize = 36;
const SUPERCOMPRESSION_AT: usize = 44;
/// The offset, length and uncompressed length of the largest mipmap level, with 64 bits each.
const FIRST_LEVEL_AT: usize = 80;
const ZSTANDARD: usize = 2;
/// The size of a UASTC block of 4 x 4 pixels.
const BLOCK_BYTES: usize = 16;

/// Points every texture to its fallback or to its KTX2 image, and returns the indices of those KTX2 images.
pub(super) fn take_images(
    document: &mut Document<'_>,
    budget: &mut Budget,
) -> anyhow::Result<BTreeSet<usize>> {
    let mut images = BTreeSet::new();
    for number in 0..document.list("textures").len() {
        let Some(extension) = take_extension(&mut document.json["textures"][number], EXTENSION) else {
            continue;
        };
        if has_fallback(&document.json["textures"][number], &extension) {
            continue;
        }
        let image = document.item("images", &extension["source"])?;
        let index = index_of(&extension["source"]).context(DAMAGED)?;
        if images.insert(index) {
            let file = document.image_file(image)?;
            let (width, height) = checked_size(&file).with_context(|| undecodable(index))?;
            // Many images can share one file, which is read for each of them.
            budget.spend(usize::max(width * height * 4, file.len()), "KTX2 textures")?;
        }
        document.json["textures"][number]["source"] = index.into();
    }
    Ok(images)
}

fn has_fallback(texture: &Value, extension: &Value) -> bool {
    let sources = [&texture["source"], &texture["extensions"]["EXT_texture_webp"]["source"]];
    sources.into_iter().any(|source| source.is_u64() && *source != extension["source"])
}

pub(super) fn decode(document: &mut Document<'_>, images: &BTreeSet<usize>) -> anyhow::Result<()> {
    for &index in images {
        let png = catch_panic(|| to_png(&document.image_file(&document.json["images"][index])?))
            .with_context(|| undecodable(index))?;
        let view = document.add_view(png, Target::Other);
        document.set_image_view(index, view, "image/png");
    }
    Ok(())
}

fn undecodable(image: usize) -> String {
    format!("its KTX2 image {image} cannot be decoded")
}

fn field(file: &[u8], offset: usize) -> anyhow::Result<usize> {
    let bytes = file.get(offset..).and_then(<[u8]>::first_chunk).context(DAMAGED)?;
    Ok(u32::from_le_bytes(*bytes) as usize)
}

/// The width and height in the header.
fn checked_size(file: &[u8]) -> anyhow::Result<(usize, usize)> {
    ensure!(file.starts_with(MAGIC), "it is not a KTX2 file; export the mesh again");
    let width = field(file, WIDTH_AT)?;
    let height = field(file, HEIGHT_AT)?;
    ensure!(
        (1..=PIXELS_MAX).contains(&width.saturating_mul(height)),
        "it has {width} x {height} pixels; scale it to at most 8192 x 8192"
    );
    ensure!(
        field(file, LAYERS_AT)? <= 1 && field(file, FACES_AT)? == 1,
        "it is an array or a cube map; export the mesh with 2D textures"
    );
    Ok((width, height))
}

fn to_png(file: &[u8]) -> anyhow::Result<Vec<u8>> {
    let file = without_zstandard(file)?;
    let unsupported =
        "it is damaged, or is neither ETC1S nor UASTC; export the mesh with PNG or JPEG textures";
    let transcoder = Transcoder::new(&file).ok().context(unsupported)?;
    // glTF allows only these two. The streams of the other formats declare sizes of their own.
    ensure!(matches!(transcoder.source_format(), SourceFormat::Etc1s | SourceFormat::UastcLdr), unsupported);
    let mut pixels =
        transcoder.transcode(0, TargetFormat::Rgba32, DecodeFlags::NONE).ok().context(DAMAGED)?;

    let is_opaque = pixels.as_chunks().0.iter().all(|[_, _, _, alpha]| *alpha == u8::MAX);
    if is_opaque {
        remove_alpha(&mut pixels);
    }
    let color_type = if is_opaque { ExtendedColorType::Rgb8 } else { ExtendedColorType::Rgba8 };
    let (width, height) = transcoder.base_dimensions();
    encode_png(&pixels, width, height, color_type)
}

fn remove_alpha(pixels: &mut Vec<u8>) {
    let count = pixels.len() / 4;
    for pixel in 0..count {
        pixels.copy_within(4 * pixel..4 * pixel + 3, 3 * pixel);
    }
    pixels.truncate(3 * count);
}

/// The file with its largest level inflated. `basisu` would allocate whatever the level index or the Zstandard frame declares.
fn without_zstandard(file: &[u8]) -> anyhow::Result<Cow<'_, [u8]>> {
    let (width, height) = checked_size(file)?;
    if field(file, SUPERCOMPRESSION_AT)? != ZSTANDARD {
        return Ok(Cow::Borrowed(file));
    }
    let offset = field(file, FIRST_LEVEL_AT)?;
    let length = field(file, FIRST_LEVEL_AT + 8)?;
    let level = file.get(offset..).and_then(|rest| rest.get(..length)).context(DAMAGED)?;
    let level_bytes = width.div_ceil(4) * height.div_ceil(4) * BLOCK_BYTES;
    ensure!(
        field(file, FIRST_LEVEL_AT + 16)? == level_bytes,
        "its declared size does not match its {width} x {height} pixels; export the mesh again"
    );

    let mut plain = vec![0; file.len() + level_bytes];
    let (start, inflated) = plain.split_at_mut(file.len());
    let inflated_bytes = zstd::bulk::decompress_to_buffer(level, inflated).context(DAMAGED)?;
    ensure!(inflated_bytes == level_bytes, DAMAGED);
    start.copy_from_slice(file);
    let level_index = [file.len(), level_bytes, level_bytes].map(|value| (value as u64).to_le_bytes());
    plain[SUPERCOMPRESSION_AT..][..4].fill(0);
    plain[FIRST_LEVEL_AT..][..24].copy_from_slice(level_index.as_flattened());
    Ok(Cow::Owned(plain))
}
