//! Names what a file is by its content, if it is none of the pictures that are read here.

type Matcher = fn(&[u8]) -> bool;

/// Formats that `image::guess_format` does not name, with the usual extension of their files.
///
/// `infer::get` is no substitute. Its matcher for Zstandard adds a length from the file to an offset, which overflows on the
/// edges' 32-bit targets and then loops forever. It also takes any text that begins with `BM` for a bitmap.
const FORMATS: [(Matcher, &str); 14] = [
    (infer::image::is_avif, "avif"),
    (infer::image::is_heif, "heic"),
    (infer::image::is_cr2, "cr2"),
    (infer::image::is_jpeg2000, "jp2"),
    (infer::image::is_jxl, "jxl"),
    (infer::image::is_psd, "psd"),
    (infer::video::is_mov, "mov"),
    (infer::video::is_mp4, "mp4"),
    (infer::archive::is_gz, "gzip"),
    (infer::archive::is_pdf, "pdf"),
    (infer::archive::is_zip, "zip"),
    (|bytes| bytes.starts_with(b"glTF"), "glb"),
    (|bytes| matches!(bytes, [b'p', b'l', b'y', b'\r' | b'\n', ..]), "ply"),
    (is_svg, "svg"),
];
/// Bytes by which a text is recognised.
const TEXT_BYTES: usize = 256;

/// The format of a file, if it is one of [`FORMATS`].
pub(crate) fn format_of(bytes: &[u8]) -> Option<&'static str> {
    FORMATS.iter().find(|(matches, _)| matches(bytes)).map(|(_, name)| *name)
}

fn is_svg(bytes: &[u8]) -> bool {
    let beginning = &bytes[..bytes.len().min(TEXT_BYTES)];
    is_text(bytes) && beginning.windows(4).any(|window| window == b"<svg")
}

/// Whether these are words, as a form has them that was sent with a file's name in place of the file.
pub(crate) fn is_text(bytes: &[u8]) -> bool {
    let beginning = &bytes[..bytes.len().min(TEXT_BYTES)];
    let text = match str::from_utf8(beginning) {
        Ok(text) => text,
        // Cut within a character.
        Err(error) if error.error_len().is_none() => return !beginning.contains(&0),
        Err(_) => return false,
    };
    !text.is_empty() && !text.chars().any(|character| character.is_control() && !character.is_whitespace())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Picture, PictureError};

    fn name_of(bytes: &[u8]) -> Option<&'static str> {
        if let Err(PictureError::Format(name)) = Picture::new(bytes) { Some(name) } else { None }
    }

    #[test]
    fn files_are_named_by_their_content() {
        for (bytes, name) in [
            (&b"\0\0\0\x1cftypheic\0\0\0\0mif1heicmiaf"[..], "heic"),
            (b"\0\0\0\x18ftypmif1\0\0\0\0mif1heic", "heic"),
            (b"\0\0\0\x18ftypmif1\0\0\0\0mif1avif", "avif"),
            (b"\0\0\0\x1cftypavif\0\0\0\0avifmif1miaf", "avif"),
            (b"\0\0\0\x14ftypqt  \0\0\0\0qt  ", "mov"),
            (b"II*\0\x08\0\0\0", "tiff"),
            (b"GIF89a\x01\0\x01\0", "gif"),
            (b"glTF\x02\0\0\0", "glb"),
            (b"ply\r\nformat ascii 1.0", "ply"),
            (b"%PDF-1.7", "pdf"),
            (b"BM\x46\0\0\0\0\0\0\0\x36", "bmp"),
            (b"\xff\x0a\xfa", "jxl"),
            (b"<?xml version=\"1.0\"?>\n<svg xmlns=", "svg"),
        ] {
            assert_eq!(name_of(bytes), Some(name), "{bytes:?}");
        }
        for bytes in [&b""[..], b"BMW", b"\0\0\0\x08ftyp", b"photo.jpg", &[7; 300]] {
            assert_eq!(name_of(bytes), None, "{bytes:?}");
        }
    }

    #[test]
    fn words_are_told_from_data() {
        for text in [
            "photo.jpg",
            "data:image/png;base64,iVBORw0KGgo=",
            "füße\r\n",
            &"é".repeat(200),
            &"xé".repeat(200),
        ] {
            assert!(is_text(text.as_bytes()), "{text}");
        }
        for data in [&b""[..], b"\x89PNG", b"a\0b", &[7; 300]] {
            assert!(!is_text(data), "{data:?}");
        }
    }
}
