//! Keeps the results of long runs on disk, so that a run goes on where it was stopped.

use std::fs;
use std::path::Path;

use anyhow::Context as _;
use serde::Serialize;
use serde::de::DeserializeOwned;

/// Reads the result of this name from the folder, or else makes it and writes it there.
pub(crate) fn or_make<T: Serialize + DeserializeOwned>(
    folder: Option<&Path>,
    name: &str,
    make: impl FnOnce() -> anyhow::Result<T>,
) -> anyhow::Result<T> {
    let Some(folder) = folder else { return make() };
    let file = folder.join(format!("{name}.json"));
    // A file that a stopped run has cut off is made again.
    if let Some(known) = fs::read(&file).ok().and_then(|json| serde_json::from_slice(&json).ok()) {
        return Ok(known);
    }
    let made = make()?;
    let json = serde_json::to_vec(&made)?;
    fs::create_dir_all(folder)
        .and_then(|()| fs::write(&file, json))
        .with_context(|| format!("cannot write {}", file.display()))?;
    Ok(made)
}
