//! Tells the path or URL of an image from a prompt.

use std::path::{Path, PathBuf};

use sn17_core::typed::bare;
use sn17_environment::trimmed;
use url::Url;

/// The extensions of the images that the network accepts.
pub const ACCEPTED_EXTENSIONS: [&str; 4] = ["png", "jpg", "jpeg", "webp"];
/// The extensions of other images, from phones, cameras and drawing programs.
pub const OTHER_EXTENSIONS: [&str; 22] = [
    "apng", "arw", "avif", "bmp", "cr2", "cr3", "dng", "exr", "gif", "heic", "heif", "ico", "jfif", "jp2",
    "jpe", "jxl", "nef", "psd", "svg", "tga", "tif", "tiff",
];

/// The path or URL of an image, if the text is one. "node.js" and "web 2.0" are prompts.
pub fn named_by(text: &str) -> Option<&str> {
    let text = bare(trimmed(text));
    let is_one_word = !text.contains(char::is_whitespace);
    let name = text.split('?').next().filter(|_| is_one_word).unwrap_or(text).to_ascii_lowercase();
    let has_extension = name.rsplit_once('.').is_some_and(|(stem, extension)| {
        ACCEPTED_EXTENSIONS.contains(&extension)
            || OTHER_EXTENSIONS.contains(&extension) && !stem.ends_with(' ')
    });
    let is_path = ["/", "./", "../", "~/", "www."].iter().any(|start| name.starts_with(start))
        && name.trim_start_matches('/').contains('/');
    let scheme = scheme(text);
    let is_location = is_one_word && (is_path || scheme.is_some());
    (has_extension || is_location || scheme.as_deref() == Some("data")).then_some(text)
}

/// The scheme in lower case, if the text begins as a URL does.
pub fn scheme(text: &str) -> Option<String> {
    let (scheme, rest) = text.split_once(':')?;
    let scheme = scheme.to_ascii_lowercase();
    let is_url = match scheme.as_str() {
        "data" => rest.starts_with("image/") || rest.contains(";base64,"),
        "file" => rest.starts_with('/'),
        _ => rest.starts_with("//") && scheme.bytes().all(|byte| byte.is_ascii_alphanumeric()),
    };
    is_url.then_some(scheme)
}

/// The image's file name without its extension. A URL's password and query are left out, because they may be secret.
pub(crate) fn stem(image: &str) -> String {
    let text = bare(trimmed(image));
    let path = match scheme(text).as_deref() {
        None => Some(PathBuf::from(image)),
        Some("file") => Url::parse(text).ok().and_then(|url| url.to_file_path().ok()),
        Some("http" | "https") => Url::parse(text)
            .ok()
            .map(|url| format!("{}{}", url.host_str().unwrap_or_default(), url.path()).into()),
        Some(_) => None,
    };
    let stem = path.as_deref().and_then(Path::file_stem);
    stem.map_or_else(|| "picture".to_owned(), |stem| stem.to_string_lossy().into_owned())
}
