//! The folder for generated files that the network does not get. Only the miner's operator deletes files there.

use std::fs;
use std::os::unix::fs::DirBuilderExt as _;
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use sn17_program::whole_file::write_secret;

use crate::prompt::short_hash;

pub(crate) const LOCATION_PREFIX: &str = "the file is kept on the miner's machine as";
const SUBFOLDER: &str = "kept";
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
pub(crate) fn store(state_folder: Option<&Path>, task_id: &str, file: &[u8]) -> anyhow::Result<PathBuf> {
    let state_folder = state_folder.context("the miner has no state folder; name one with --paid-jobs")?;
    let folder = std::path::absolute(state_folder.join(SUBFOLDER))?;
    let created = fs::DirBuilder::new().recursive(true).mode(0o700).create(&folder);
    created.with_context(|| format!("cannot create {}", folder.display()))?;
    // The ID comes from the network, and must not name a path.
    let id = task_id.trim_end_matches('/').rsplit('/').next().unwrap_or_default();
    let id: String = id.chars().filter(|c| c.is_ascii_alphanumeric() || *c == '-').take(64).collect();
    let path = folder.join(format!("{id}-{}.{}", &short_hash(file)[..8], extension_of(file)));
    write_secret(&path, file)?;
    Ok(path)
}

/// The part of a message that says where a file is.
pub(crate) fn location(stored: &anyhow::Result<PathBuf>) -> String {
    match stored {
        Ok(path) => format!("{LOCATION_PREFIX} {}", path.display()),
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
