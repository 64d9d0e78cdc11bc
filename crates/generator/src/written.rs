//! Where a command writes its object: `{out}`, `{out.glb}` for another extension, or `{out/}` for a folder.

use std::cmp::Reverse;
use std::io::Read as _;
use std::path::{Path, PathBuf};

use walkdir::WalkDir;

use crate::formats::{EXTENSIONS, rank_by_extension};

/// Scripts make a folder for each input or run.
const DEPTH_MAX: usize = 6;

/// The subfolder for `{out/}`, which scripts may expect to be empty.
pub(crate) const SUBFOLDER: &str = "out/";

/// Each placeholder, and the path that it stands for. Files lie beside the prompt's picture, so a container needs one mount.
pub(crate) fn placeholders(folder: &Path) -> Vec<(String, PathBuf)> {
    let file = |extension| folder.join("object").with_extension(extension);
    let mut all = vec![("{out}".to_owned(), file("ply")), ("{out/}".to_owned(), folder.join(SUBFOLDER))];
    all.extend(EXTENSIONS.map(|extension| (format!("{{out.{extension}}}"), file(extension))));
    all
}

/// The object among what was written: splats before a mesh, and of equal kinds the one that was written last.
pub(crate) fn find(folder: &Path) -> Option<PathBuf> {
    let files =
        WalkDir::new(folder).max_depth(DEPTH_MAX).into_iter().flatten().map(walkdir::DirEntry::into_path);
    let ranked = files.filter(|file| file.is_file()).filter_map(|file| {
        let name = file.file_name()?.to_str().filter(|name| !name.starts_with('.'))?;
        let rank = (!holds_splats(&file), rank_by_extension(name)?);
        Some((rank, Reverse(file.metadata().ok()?.modified().ok()), file))
    });
    ranked.min().map(|(.., file)| file)
}

/// A PLY may as well be a mesh, or a point cloud beside one.
fn holds_splats(file: &Path) -> bool {
    let mut start = Vec::new();
    let read = std::fs::File::open(file).and_then(|file| file.take(256 << 10).read_to_end(&mut start));
    read.is_ok() && sn17_splat::inspect(&start).is_ok()
}
