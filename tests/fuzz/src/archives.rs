//! The ZIP archives that generators answer with.

use sn17_generator::{is_to_unpack, unpack};
use walkdir::WalkDir;

const BYTES_MAX: u64 = 1 << 16;

/// Whether it is accepted or not, an archive leaves only plain files, within its folder and its limit.
pub(crate) fn archive(input: &[u8]) -> bool {
    if !is_to_unpack(input) {
        return false;
    }
    let root = tempfile::tempdir().expect("a temporary folder");
    // Deep enough that a file which climbs out is still found.
    let folder = root.path().join("a/b/c/unpacked");
    let unpacked = unpack(input, &folder, BYTES_MAX);

    let mut bytes = 0;
    for entry in WalkDir::new(root.path()).into_iter().flatten().filter(|entry| !entry.file_type().is_dir()) {
        assert!(entry.file_type().is_file(), "{entry:?} is no plain file");
        assert!(entry.path().starts_with(&folder), "{entry:?} is outside of the folder");
        bytes += entry.metadata().expect("it was just written").len();
    }
    // It takes one more byte to see that an entry is larger than it says.
    assert!(bytes <= BYTES_MAX + 1, "{bytes} bytes were written");

    let Ok(object) = unpacked else { return false };
    assert!(object.starts_with(&folder) && object.is_file(), "{} was not unpacked", object.display());
    true
}
