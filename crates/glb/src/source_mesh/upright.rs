//! Turns a source mesh with a new root node, so that its vertices stay unchanged.

use std::borrow::Cow;

use anyhow::Context as _;
use glam::Quat;
use serde_json::json;

use crate::Container;
use crate::source_mesh::check::self_contained;

/// # Errors
/// As [`self_contained`], or if the file needs a turn and has no scene.
pub fn into_upright(file: Cow<'_, [u8]>, rotation: Quat) -> anyhow::Result<Vec<u8>> {
    let (glb, mut document) = self_contained(&file)?;
    if rotation.is_near_identity() {
        return Ok(file.into_owned());
    }
    let roots = format!("/scenes/{}/nodes", document["scene"].as_u64().unwrap_or(0));
    let number = document["nodes"].as_array().map_or(0, Vec::len);
    let children =
        std::mem::replace(document.pointer_mut(&roots).context("it has no scene")?, json!([number]));
    let root = json!({ "rotation": rotation.to_array(), "children": children });
    document["nodes"].as_array_mut().context("it has no nodes")?.push(root);
    Container { json: &serde_json::to_vec(&document)?, ..glb }.to_glb()
}
