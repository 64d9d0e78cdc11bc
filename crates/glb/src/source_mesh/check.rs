//! Checks that a source mesh is complete, and needs no other file.

use anyhow::{Context as _, ensure};
use serde_json::Value;

use crate::container::{Container, declared_length};
use crate::document::parse_json_chunk;

/// Returns the file's chunks and its parsed JSON.
///
/// # Errors
/// If the file is no complete GLB, or refers to another file.
pub fn self_contained(file: &[u8]) -> anyhow::Result<(Container<'_>, Value)> {
    let length = declared_length(file).context("it is not a GLB; export it as binary glTF")?;
    ensure!(
        length == file.len(),
        "its header says {length} bytes, and it has {}; export it again",
        file.len()
    );
    let glb = Container::parse(file)?;
    let document = parse_json_chunk(glb.json)?;
    ensure!(
        !names_a_file(&document),
        "it names a file or a URL outside of itself; export it with everything embedded"
    );
    Ok((glb, document))
}

/// Extensions have URIs too, so every member is looked at but `extras`, which no reader follows.
fn names_a_file(value: &Value) -> bool {
    value.as_array().into_iter().flatten().any(names_a_file)
        || value.as_object().into_iter().flatten().any(|(name, value)| match name.as_str() {
            "uri" => !value.is_null() && !value.as_str().is_some_and(|uri| uri.starts_with("data:")),
            "extras" => false,
            _ => names_a_file(value),
        })
}
