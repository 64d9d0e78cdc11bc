//! Decodes the base64 `data:` URLs in glTF documents and in generators' responses.

use std::borrow::Cow;
use std::io::Write as _;

use data_url::DataUrl;

/// The longest media type: a type and a subtype of 127 characters each, and a slash.
const MEDIA_TYPE_BYTES_MAX: usize = 255;

/// The content of a `data:` URL.
#[derive(Debug)]
pub struct EmbeddedFile {
    /// In lower case and without parameters, such as `image/png`.
    pub media_type: String,
    pub bytes: Vec<u8>,
}

impl EmbeddedFile {
    /// Returns `None` unless `url` is a `data:` URL with valid base64. The file is always smaller than the URL.
    pub fn from_data_url(url: &str) -> Option<Self> {
        // The standard allows missing padding, but not partial padding.
        let url = without_parameters(url.trim_end_matches(['=', '\r', '\n']))?;
        let parsed = DataUrl::process(&url).ok()?;
        let mut bytes = Vec::with_capacity(url.len() / 4 * 3);
        let fragment = parsed.decode(|chunk| bytes.write_all(chunk)).ok()?;
        let mime = parsed.mime_type();
        // A stray `#` must not truncate the file silently.
        fragment.is_none().then(|| Self { media_type: format!("{}/{}", mime.type_, mime.subtype), bytes })
    }
}

/// Rewrites the header as `data:TYPE;base64,`.
///
/// `data-url` takes quadratic time in the number of parameters. The crate also misreads non-standard headers that must
/// stay accepted, such as `data:base64,` or a file name with a comma.
fn without_parameters(url: &str) -> Option<Cow<'_, str>> {
    let (header, body) = url.strip_prefix("data:")?.split_once("base64,")?;
    let media_type = header.split([';', ',', '#']).next();
    let media_type = media_type.filter(|name| name.len() <= MEDIA_TYPE_BYTES_MAX).unwrap_or_default();
    if header.strip_suffix(';') == Some(media_type) {
        return Some(Cow::Borrowed(url));
    }
    Some(Cow::Owned(format!("data:{media_type};base64,{body}")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn non_standard_headers_and_padding_are_accepted() {
        for header in ["", ";", "image/png", "image/png;", "image/png;name=a,b#1.png;", "a,b;", "ü?;"] {
            for body in ["aA==", "aA=", "aA", "a\r\nA=\n=\n", "aA%3D%3D"] {
                let url = format!("data:{header}base64,{body}");
                assert_eq!(EmbeddedFile::from_data_url(&url).expect(&url).bytes, b"h", "{url}");
            }
        }
    }

    #[test]
    fn invalid_base64_is_rejected() {
        for url in ["aA==", "data:,aA==", "data:;base64,a", "data:;base64,***", "data:;base64,aGk#aGk"] {
            assert!(EmbeddedFile::from_data_url(url).is_none(), "{url}");
        }
    }

    #[test]
    fn parameters_and_oversized_media_types_never_reach_the_parser() {
        assert_eq!(
            without_parameters("data:image/png;a=1;b=2;base64,aA").unwrap(),
            "data:image/png;base64,aA"
        );
        let longest = format!("a/{}", "b".repeat(MEDIA_TYPE_BYTES_MAX - 2));
        for (suffix, expected) in [("", longest.as_str()), ("b", "text/plain")] {
            let file = EmbeddedFile::from_data_url(&format!("data:{longest}{suffix};base64,aA")).unwrap();
            assert_eq!(file.media_type, expected);
        }
    }
}
