//! Removes the images, accessors, views and buffers that nothing refers to, such as those of a metadata extension.

use std::collections::BTreeSet;

use anyhow::{Context as _, ensure};
use serde_json::Value;

/// A list at the top of a document, and the places that refer to its items. `*` stands for every item or member.
struct List {
    name: &'static str,
    references: &'static [&'static str],
}

const WEBP_SOURCE: &str = "/extensions/EXT_texture_webp/source";

/// Each list comes after those that refer to it.
const LISTS: [List; 3] = [
    List {
        name: "images",
        references: &["textures/*/source", "textures/*/extensions/EXT_texture_webp/source"],
    },
    List {
        name: "accessors",
        references: &[
            "animations/*/samplers/*/input",
            "animations/*/samplers/*/output",
            "meshes/*/primitives/*/attributes/*",
            "meshes/*/primitives/*/indices",
            "meshes/*/primitives/*/targets/*/*",
            "nodes/*/extensions/EXT_mesh_gpu_instancing/attributes/*",
            "skins/*/inverseBindMatrices",
        ],
    },
    List {
        name: "bufferViews",
        references: &[
            "accessors/*/bufferView",
            "accessors/*/sparse/indices/bufferView",
            "accessors/*/sparse/values/bufferView",
            "images/*/bufferView",
        ],
    },
];
const BUFFERS: List = List { name: "buffers", references: &["bufferViews/*/buffer"] };

/// # Errors
/// If a texture has no image, or an index is out of range.
pub(crate) fn remove_unused(document: &mut Value) -> anyhow::Result<()> {
    // A texture that lay only in a removed extension would be lost without a word.
    for (index, texture) in document["textures"].as_array().into_iter().flatten().enumerate() {
        let has_image = texture["source"].is_u64() || texture.pointer(WEBP_SOURCE).is_some();
        ensure!(has_image, "its texture {index} has no PNG, JPEG or WebP; export it with one");
    }
    remove_unused_views(document)?;
    BUFFERS.remove_unused(document)
}

/// Removes unused images, accessors and views, but keeps the indices of the buffers.
pub(crate) fn remove_unused_views(document: &mut Value) -> anyhow::Result<()> {
    LISTS.iter().try_for_each(|list| list.remove_unused(document))
}

impl List {
    fn remove_unused(&self, document: &mut Value) -> anyhow::Result<()> {
        let used = self.used(document)?;
        let Some(items) = document.get_mut(self.name).and_then(Value::as_array_mut) else { return Ok(()) };
        if used.len() == items.len() {
            return Ok(());
        }
        *items = used.iter().map(|index| items[*index].take()).collect();

        // glTF forbids empty lists.
        if used.is_empty()
            && let Some(members) = document.as_object_mut()
        {
            members.remove(self.name);
        }
        for pattern in self.references {
            for reference in references(document, pattern) {
                let new_index = index_in(reference).and_then(|old| used.binary_search(&old).ok());
                *reference = new_index.into();
            }
        }
        Ok(())
    }

    /// The indices that are referred to, in ascending order.
    fn used(&self, document: &mut Value) -> anyhow::Result<Vec<usize>> {
        let count = document[self.name].as_array().map_or(0, Vec::len);
        let mut used = BTreeSet::new();
        for pattern in self.references {
            for reference in references(document, pattern) {
                let index = index_in(reference).filter(|index| *index < count);
                let missing = || format!("`{pattern}` names none of its {}; export it again", self.name);
                used.insert(index.with_context(missing)?);
            }
        }
        Ok(used.into_iter().collect())
    }
}

fn index_in(reference: &Value) -> Option<usize> {
    reference.as_u64()?.try_into().ok()
}

fn references<'a>(document: &'a mut Value, pattern: &str) -> Vec<&'a mut Value> {
    let mut found = vec![document];
    for step in pattern.split('/') {
        found = found.into_iter().flat_map(|value| children(value, step)).collect();
    }
    // Some writers put `null` for what they leave out.
    found.retain(|value| !value.is_null());
    found
}

fn children<'a>(value: &'a mut Value, step: &str) -> Vec<&'a mut Value> {
    if step != "*" {
        return value.get_mut(step).into_iter().collect();
    }
    match value {
        Value::Array(items) => items.iter_mut().collect(),
        Value::Object(members) => members.values_mut().collect(),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => Vec::new(),
    }
}
