//! The header values of downloads from the bucket.

use std::fmt::Write as _;

/// The `Content-Disposition` value that makes a browser save the download as `filename` (RFC 6266). ASCII characters
/// other than letters, digits, `-`, `_` and `.` become `_`.
pub(super) fn attachment(filename: &str) -> String {
    let plain: String = filename.chars().map(|char| if is_plain(char) { char } else { '_' }).collect();
    let mut value = format!("attachment; filename=\"{plain}\"");
    if filename.is_ascii() {
        return value;
    }
    value.push_str("; filename*=UTF-8''");
    for byte in filename.bytes() {
        if byte.is_ascii() {
            value.push(if is_plain(byte.into()) { byte.into() } else { '_' });
        } else {
            // Writing to a string cannot fail.
            let _ = write!(value, "%{byte:02X}");
        }
    }
    value
}

const fn is_plain(char: char) -> bool {
    char.is_ascii_alphanumeric() || matches!(char, '-' | '_' | '.')
}

/// Objects are stored without a media type, but viewers such as Safari's AR go by it.
pub(super) fn media_type(filename: &str) -> Option<&'static str> {
    match filename.rsplit_once('.')?.1 {
        "glb" => Some("model/gltf-binary"),
        "usdz" => Some("model/vnd.usdz+zip"),
        _ => None,
    }
}

/// Parses `x-amz-checksum-crc32`. None for a checksum of the parts' checksums, which ends with `-` and their number.
pub(super) fn whole_crc32(header: &str) -> Option<u32> {
    let bytes = aws_smithy_types::base64::decode(header).ok()?;
    Some(u32::from_be_bytes(bytes.try_into().ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn file_names_cannot_leave_their_header() {
        assert_eq!(attachment("a-b_c.ply"), "attachment; filename=\"a-b_c.ply\"");
        assert_eq!(
            attachment("a\"\r\nb: ä/c"),
            "attachment; filename=\"a___b____c\"; filename*=UTF-8''a___b__%C3%A4_c"
        );
    }

    #[test]
    fn only_the_checksum_of_a_whole_object_is_used() {
        assert_eq!(whole_crc32("y/Q5Jg=="), Some(0xcbf4_3926));
        assert_eq!(whole_crc32("y/Q5Jg==-2"), None);
    }
}
