//! Takes out of a file what it says about a picture besides its pixels: where and when it was taken, by whom, with which
//! device. The pixels are not encoded again.

use std::borrow::Cow;

use image::ImageFormat;

use crate::png;

/// The file without its metadata: the same bytes if it has none. Colour profiles stay. None if the file is not put together
/// as its format says, which decoders may forgive.
#[expect(clippy::wildcard_enum_match_arm, reason = "no picture of another format is taken")]
pub(crate) fn removed(bytes: &[u8], format: ImageFormat) -> Option<Cow<'_, [u8]>> {
    let kept = match format {
        ImageFormat::Jpeg => of_jpeg(bytes),
        ImageFormat::Png => of_png(bytes),
        ImageFormat::WebP => of_webp(bytes),
        _ => None,
    }?;
    Some(if kept == bytes { Cow::Borrowed(bytes) } else { Cow::Owned(kept) })
}

/// Copies the segments up to the end of the first picture: phones append others, with metadata of their own.
fn of_jpeg(bytes: &[u8]) -> Option<Vec<u8>> {
    let mut rest = bytes.strip_prefix(b"\xff\xd8")?;
    let mut kept = Vec::with_capacity(bytes.len());
    kept.extend_from_slice(b"\xff\xd8");
    loop {
        // Any number of 0xff may come before a marker.
        rest = rest.strip_prefix(b"\xff")?;
        let (marker, content) = rest.split_first()?;
        match marker {
            0xff => continue,
            0xd9 => {
                kept.extend_from_slice(b"\xff\xd9");
                return Some(kept);
            }
            _ => {}
        }
        let length = usize::from(u16::from_be_bytes(*content.first_chunk()?));
        let (segment, after) = content.split_at_checked(length)?;
        let text = segment.get(2..)?;
        let is_kept = match marker {
            // Only the colour profile: other programs keep offsets to further pictures there.
            0xe2 => text.starts_with(b"ICC_PROFILE\0"),
            // Exif, XMP and what makers add, and comments. The first is JFIF, the last says how colours are stored.
            0xe1..=0xed | 0xef | 0xfe => false,
            _ => true,
        };
        if is_kept {
            kept.extend_from_slice(&[0xff, *marker]);
            kept.extend_from_slice(segment);
        }
        // Pixels follow the start of a scan, up to a marker that does not belong to them.
        let pixels = if *marker == 0xda { pixel_bytes(after)? } else { 0 };
        kept.extend_from_slice(&after[..pixels]);
        rest = &after[pixels..];
    }
}

fn pixel_bytes(bytes: &[u8]) -> Option<usize> {
    bytes.windows(2).position(|pair| pair[0] == 0xff && !matches!(pair[1], 0 | 0xd0..=0xd7 | 0xff))
}

fn of_png(bytes: &[u8]) -> Option<Vec<u8>> {
    let mut kept = Vec::with_capacity(bytes.len());
    kept.extend_from_slice(bytes.get(..png::SIGNATURE_BYTES)?);
    for (name, chunk) in png::chunks(bytes) {
        if !matches!(name, b"eXIf" | b"tEXt" | b"zTXt" | b"iTXt" | b"tIME" | b"caBX") {
            kept.extend_from_slice(chunk);
        }
        if name == b"IEND" {
            return Some(kept);
        }
    }
    None
}

fn of_webp(bytes: &[u8]) -> Option<Vec<u8>> {
    /// In the first byte of a `VP8X` chunk: there is a chunk with Exif, and one with XMP.
    const METADATA_FLAGS: u8 = 0b1100;
    const HEADER_BYTES: usize = 12;
    let size = usize::try_from(u32::from_le_bytes(*bytes.strip_prefix(b"RIFF")?.first_chunk()?)).ok()?;
    let (header, mut rest) = bytes.get(..size.checked_add(8)?)?.split_at_checked(HEADER_BYTES)?;
    let mut kept = Vec::with_capacity(bytes.len());
    kept.extend_from_slice(header);
    while !rest.is_empty() {
        let length = usize::try_from(u32::from_le_bytes(*rest.get(4..)?.first_chunk()?)).ok()?;
        let (chunk, after) = rest.split_at_checked(length.checked_next_multiple_of(2)?.checked_add(8)?)?;
        let begin = kept.len();
        match &chunk[..4] {
            b"EXIF" | b"XMP " => {}
            name => {
                kept.extend_from_slice(chunk);
                if name == b"VP8X" {
                    *kept.get_mut(begin + 8)? &= !METADATA_FLAGS;
                }
            }
        }
        rest = after;
    }
    let size = u32::try_from(kept.len() - 8).ok()?;
    kept[4..8].copy_from_slice(&size.to_le_bytes());
    Some(kept)
}
