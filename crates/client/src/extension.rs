//! The error for a file name that names no format.

use std::path::Path;

pub(crate) fn unsupported(file: &Path, supported: &str) -> String {
    let (name, advice) = (file.display(), format!("use {supported}"));
    match file.extension() {
        Some(extension) => format!("{name}: unsupported extension .{}; {advice}", extension.display()),
        None => format!("{name} has no extension; {advice}"),
    }
}
