//! The folder for generated files that the network does not get. Only the miner's operator deletes files there.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use walkdir::WalkDir;

use crate::formats::ANSWER_BYTES_MAX;
use crate::prompt::short_hash;
use crate::storage::StateFolder;

pub(crate) const LOCATION_PREFIX: &str = "the file is kept ";
/// The subfolder of the state folder.
pub const KEPT_FOLDER: &str = "kept";
/// The formats of materials, textures and buffers.
const SIDE_FILE_EXTENSIONS: [&str; 9] = ["bin", "bmp", "jpeg", "jpg", "ktx2", "mtl", "png", "tga", "webp"];
/// A command may write many other images, such as the frames of a video.
const SIDE_FILES_MAX: usize = 1000;
/// A command's input image has this name, and is stored beside its output.
const PROMPT_STEM: &str = "prompt";
const SIGNATURES: [(&[u8], &str); 10] = [
    (b"glTF", "glb"),
    (b"PK\x03\x04", "zip"),
    (b"ply", "ply"),
    (b"Kaydara FBX", "fbx"),
    (b"\x28\xb5\x2f\xfd", "spz"),
    (b"\x1f\x8b", "spz"),
    (b"NGSP", "spz"),
    (b"\x89PNG", "png"),
    (b"\xff\xd8", "jpg"),
    (b"{", "json"),
];

/// Writes a task's file, and returns its absolute path. The same content gets the same path.
pub(crate) fn store(
    state_folder: Option<&StateFolder>,
    task_id: &str,
    file: &[u8],
) -> anyhow::Result<PathBuf> {
    let state_folder = required(state_folder)?;
    let path = path_for(state_folder, task_id, file);
    state_folder.storage.write(&path, file)?;
    Ok(path)
}

/// Like [`store`] for a file that was read from `source`. A text or PLY mesh with side files gets a folder of its own, in which
/// all files keep their names.
pub(crate) fn store_with_side_files(
    state_folder: Option<&StateFolder>,
    task_id: &str,
    file: &[u8],
    source: &Path,
) -> anyhow::Result<PathBuf> {
    let source_folder = source.parent().unwrap_or(source);
    let is_self_contained = matches!(extension_of(file), "glb" | "spz" | "zip");
    let side_files = if is_self_contained { Vec::new() } else { side_files_in(source_folder) };
    let Some(name) = source.file_name().filter(|_| !side_files.is_empty()) else {
        return store(state_folder, task_id, file);
    };
    let state_folder = required(state_folder)?;
    let folder = path_for(state_folder, task_id, file).with_extension("");
    let path = folder.join(name);
    state_folder.storage.write(&path, file)?;
    for side_file in side_files {
        let content = fs::read(&side_file).with_context(|| format!("cannot read {}", side_file.display()))?;
        state_folder.storage.write(&folder.join(side_file.strip_prefix(source_folder)?), &content)?;
    }
    Ok(path)
}

/// The regular files that a mesh in this folder may refer to. Their total size is at most that of a generator's response.
fn side_files_in(folder: &Path) -> Vec<PathBuf> {
    let mut bytes_left = ANSWER_BYTES_MAX as u64;
    let mut files = Vec::new();
    let entries = WalkDir::new(folder).sort_by_file_name().into_iter().flatten();
    for entry in
        entries.filter(|entry| entry.file_type().is_file() && is_side_file(entry.path())).take(SIDE_FILES_MAX)
    {
        if let Some(left) = entry.metadata().ok().and_then(|file| bytes_left.checked_sub(file.len())) {
            bytes_left = left;
            files.push(entry.into_path());
        }
    }
    files
}

fn is_side_file(path: &Path) -> bool {
    let extension = path.extension().unwrap_or_default();
    SIDE_FILE_EXTENSIONS.iter().any(|known| extension.eq_ignore_ascii_case(known))
        && path.file_stem().is_none_or(|stem| stem != PROMPT_STEM)
}

fn required(state_folder: Option<&StateFolder>) -> anyhow::Result<&StateFolder> {
    state_folder.context("the miner has no state folder; name one with --paid-jobs")
}

fn path_for(state_folder: &StateFolder, task_id: &str, file: &[u8]) -> PathBuf {
    let folder = state_folder.path.join(KEPT_FOLDER);
    // The ID comes from the network, and must not name a path.
    let id = task_id.trim_end_matches('/').rsplit('/').next().unwrap_or_default();
    let id: String = id.chars().filter(|c| c.is_ascii_alphanumeric() || *c == '-').take(64).collect();
    folder.join(format!("{id}-{}.{}", &short_hash(file)[..8], extension_of(file)))
}

/// The part of a message that says where a file is.
pub(crate) fn location(stored: &anyhow::Result<PathBuf>) -> String {
    match stored {
        Ok(path) if path.starts_with("s3:") => {
            format!("{LOCATION_PREFIX}in the stack's bucket as {}", path.display())
        }
        Ok(path) => format!("{LOCATION_PREFIX}on the miner's machine as {}", path.display()),
        Err(error) => format!("the file could not be kept: {error:#}"),
    }
}

fn extension_of(file: &[u8]) -> &'static str {
    if let Some((_, extension)) = SIGNATURES.iter().find(|(signature, _)| file.starts_with(signature)) {
        return extension;
    }
    let has_vertices = file.split(|byte| *byte == b'\n').take(100).any(|line| line.starts_with(b"v "));
    if has_vertices { "obj" } else { "bin" }
}
