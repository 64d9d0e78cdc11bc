//! Takes out of a file what it says about a picture besides its pixels: where and when it was taken, by whom, with which
//! device or workflow. The pixels are not encoded again.
//!
//! Only the parts that decoders read stay, since programs make up chunks and segments of their own.

use std::borrow::Cow;

use image::ImageFormat;

use crate::png;

/// The chunks that say how the pixels of a PNG look, those of an animation included.
const PNG_CHUNKS: [&[u8]; 18] = [
    b"IHDR", b"PLTE", b"IDAT", b"tRNS", b"cHRM", b"gAMA", b"iCCP", b"sBIT", b"sRGB", b"cICP", b"mDCV",
    b"cLLI", b"bKGD", b"hIST", b"pHYs", b"acTL", b"fcTL", b"fdAT",
];
/// The last chunk, which has no content.
const PNG_END: &[u8] = b"\0\0\0\0IEND\xae\x42\x60\x82";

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
        if let Some(text) = kept_of_segment(*marker, segment.get(2..)?) {
            kept.extend_from_slice(&[0xff, *marker]);
            kept.extend_from_slice(&u16::try_from(text.len() + 2).ok()?.to_be_bytes());
            kept.extend_from_slice(&text);
        }
        // Pixels follow the start of a scan, up to a marker that does not belong to them.
        let pixels = if *marker == 0xda { pixel_bytes(after)? } else { 0 };
        kept.extend_from_slice(&after[..pixels]);
        rest = &after[pixels..];
    }
}

/// What decoders read of the content of a JPEG's segment; `None` if they skip all of it.
fn kept_of_segment(marker: u8, text: &[u8]) -> Option<Cow<'_, [u8]>> {
    /// Of JFIF's segment before the size of its thumbnail, and of all of Adobe's.
    const FIELD_BYTES: usize = 12;
    const NO_THUMBNAIL: &[u8] = &[0, 0];
    match marker {
        0xe0 if text.starts_with(b"JFIF\0") => Some([text.get(..FIELD_BYTES)?, NO_THUMBNAIL].concat().into()),
        // Only the colour profile: other programs keep offsets to further pictures there.
        0xe2 if text.starts_with(b"ICC_PROFILE\0") => Some(text.into()),
        // It says how colours are stored.
        0xee if text.starts_with(b"Adobe") => Some(text.get(..FIELD_BYTES)?.into()),
        // Frames, tables and scans. All later markers are for Exif, XMP, comments and what makers add.
        0xc0..=0xdf => Some(text.into()),
        _ => None,
    }
}

fn pixel_bytes(bytes: &[u8]) -> Option<usize> {
    bytes.windows(2).position(|pair| pair[0] == 0xff && !matches!(pair[1], 0 | 0xd0..=0xd7 | 0xff))
}

fn of_png(bytes: &[u8]) -> Option<Vec<u8>> {
    let mut kept = Vec::with_capacity(bytes.len());
    kept.extend_from_slice(bytes.get(..png::SIGNATURE_BYTES)?);
    for (name, chunk) in png::chunks(bytes) {
        if name == b"IEND" {
            kept.extend_from_slice(PNG_END);
            return Some(kept);
        }
        if PNG_CHUNKS.contains(&name) {
            kept.extend_from_slice(chunk);
        } else if name[0].is_ascii_uppercase() {
            // A capital says that the pixels cannot be read without this chunk.
            return None;
        }
    }
    None
}

fn of_webp(bytes: &[u8]) -> Option<Vec<u8>> {
    /// In the first byte of a `VP8X` chunk: there is a chunk with Exif, and one with XMP.
    const METADATA_FLAGS: u8 = 0b1100;
    let file = RiffChunk::first_of(bytes)?;
    let mut kept = b"WEBP".to_vec();
    for RiffChunk { name, content } in RiffChunk::all_of(file.content.strip_prefix(b"WEBP")?)? {
        match name {
            b"VP8 " | b"VP8L" | b"ALPH" | b"ANIM" | b"ICCP" => push_riff_chunk(&mut kept, name, content)?,
            b"ANMF" => push_riff_chunk(&mut kept, name, &of_webp_frame(content)?)?,
            b"VP8X" => {
                let mut content = content.to_vec();
                *content.first_mut()? &= !METADATA_FLAGS;
                push_riff_chunk(&mut kept, name, &content)?;
            }
            _ => {}
        }
    }
    let mut cleaned = Vec::with_capacity(bytes.len());
    push_riff_chunk(&mut cleaned, file.name, &kept)?;
    Some(cleaned)
}

/// A frame of an animation has chunks of its own, after its place and duration.
fn of_webp_frame(frame: &[u8]) -> Option<Vec<u8>> {
    const FIELD_BYTES: usize = 16;
    let (fields, chunks) = frame.split_at_checked(FIELD_BYTES)?;
    let mut kept = fields.to_vec();
    let chunks = RiffChunk::all_of(chunks)?;
    // If the name of the pixel chunk is damaged, removing that chunk as metadata would leave an empty frame.
    if !chunks.iter().any(|chunk| matches!(chunk.name, b"VP8 " | b"VP8L")) {
        return None;
    }
    for RiffChunk { name, content } in chunks {
        if matches!(name, b"VP8 " | b"VP8L" | b"ALPH") {
            push_riff_chunk(&mut kept, name, content)?;
        }
    }
    Some(kept)
}

/// A chunk of a WebP file, or the whole file.
struct RiffChunk<'a> {
    name: &'a [u8; 4],
    content: &'a [u8],
}

impl<'a> RiffChunk<'a> {
    /// Name and length.
    const HEADER_BYTES: usize = 8;

    fn first_of(bytes: &'a [u8]) -> Option<Self> {
        let (name, rest) = bytes.split_first_chunk()?;
        let (length, rest) = rest.split_first_chunk()?;
        let content = rest.get(..usize::try_from(u32::from_le_bytes(*length)).ok()?)?;
        Some(Self { name, content })
    }

    fn all_of(mut bytes: &'a [u8]) -> Option<Vec<Self>> {
        let mut chunks = Vec::new();
        while !bytes.is_empty() {
            let chunk = Self::first_of(bytes)?;
            bytes = bytes.get(Self::HEADER_BYTES + chunk.content.len().next_multiple_of(2)..)?;
            chunks.push(chunk);
        }
        Some(chunks)
    }
}

fn push_riff_chunk(file: &mut Vec<u8>, name: &[u8; 4], content: &[u8]) -> Option<()> {
    file.extend_from_slice(name);
    file.extend_from_slice(&u32::try_from(content.len()).ok()?.to_le_bytes());
    file.extend_from_slice(content);
    file.resize(file.len().next_multiple_of(2), 0);
    Some(())
}

#[cfg(test)]
mod tests {
    use std::io::Cursor;

    use super::*;

    const WORKFLOW: &[u8] = br#"{"api_key": "made-up"}"#;

    fn plain(format: ImageFormat) -> Vec<u8> {
        let mut file = Vec::new();
        image::RgbImage::new(4, 4).write_to(&mut Cursor::new(&mut file), format).unwrap();
        file
    }

    fn riff(name: &[u8; 4], parts: &[&[u8]]) -> Vec<u8> {
        let mut chunk = Vec::new();
        push_riff_chunk(&mut chunk, name, &parts.concat()).unwrap();
        chunk
    }

    #[test]
    fn a_png_loses_every_chunk_that_is_not_for_its_pixels() {
        let plain = plain(ImageFormat::Png);
        let (body, end) = plain.split_at(plain.len() - PNG_END.len());
        let length = u32::try_from(WORKFLOW.len()).unwrap().to_be_bytes();
        let with = |name: &[u8]| [body, &length, name, WORKFLOW, &[0; 4], end, WORKFLOW].concat();
        // ComfyUI writes `comf` into animations.
        for name in [b"tEXt", b"zTXt", b"iTXt", b"eXIf", b"comf", b"IEND"] {
            assert_eq!(removed(&with(name), ImageFormat::Png).unwrap(), plain, "{name:?}");
        }
        assert_eq!(removed(&with(b"CgBI"), ImageFormat::Png), None);
    }

    #[test]
    fn a_jpeg_loses_every_segment_that_is_not_for_its_pixels() {
        let plain = plain(ImageFormat::Jpeg);
        let segment = |marker: u8, text: &[u8]| {
            [&[0xff, marker], &u16::try_from(text.len() + 2).unwrap().to_be_bytes(), text].concat()
        };
        for marker in 0xe0..=0xfe {
            let with = [&plain[..2], &segment(marker, WORKFLOW), &plain[2..], WORKFLOW].concat();
            assert_eq!(removed(&with, ImageFormat::Jpeg).unwrap(), plain, "{marker:x}");
        }
        let longer_jfif = segment(0xe0, &[&plain[6..20], WORKFLOW].concat());
        let with = [&plain[..2], &longer_jfif, &plain[20..]].concat();
        assert_eq!(removed(&with, ImageFormat::Jpeg).unwrap(), plain);
    }

    #[test]
    fn a_webp_loses_every_chunk_that_is_not_for_its_pixels() {
        let plain = plain(ImageFormat::WebP);
        let pixels = &plain[12..];
        for name in [b"EXIF", b"XMP ", b"comf"] {
            let with = [&riff(b"RIFF", &[b"WEBP", pixels, &riff(name, &[WORKFLOW])]), WORKFLOW].concat();
            assert_eq!(removed(&with, ImageFormat::WebP).unwrap(), plain, "{name:?}");
        }
        let animation = |rest: &[u8]| riff(b"RIFF", &[b"WEBP", &riff(b"ANMF", &[&[0; 16], pixels, rest])]);
        let with = animation(&riff(b"comf", &[WORKFLOW]));
        assert_eq!(removed(&with, ImageFormat::WebP).unwrap(), animation(&[]));
    }
}
