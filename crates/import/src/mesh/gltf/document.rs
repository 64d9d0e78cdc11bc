//! Opens a glTF document. The `gltf` crate panics on one that was not validated, and refuses some that every viewer shows.

use anyhow::{Context as _, bail, ensure};
use gltf::Document;
use gltf::json::validation::{Checked, Error, Validate as _};
use gltf::json::{Path, Root};
use sn17_glb::{COMPRESSION_EXTENSIONS, Container, MAGIC};

pub(super) const INVALID_JSON: &str = "its JSON is not valid glTF 2.0";
const AVIF: &str = "EXT_texture_avif";

/// The text form counts as a container without a binary chunk.
pub(super) fn parse(file: &[u8]) -> anyhow::Result<(Root, Container<'_>)> {
    let container = if file.starts_with(MAGIC) {
        Container::parse(file).ok().context("its GLB is damaged or cut off; download or export it again")?
    } else {
        Container { json: file, binary: None }
    };
    Ok((Root::from_slice(container.json).context(INVALID_JSON)?, container))
}

/// Whether the document has compressed data without an uncompressed fallback. Not every such file requires its extension.
pub(super) fn needs_decompression(root: &Root) -> bool {
    let lacks_accessor = root.accessors.iter().any(|one| one.buffer_view.is_none() && one.sparse.is_none());
    let lacks_buffer = root.buffers.iter().skip(1).any(|buffer| buffer.uri.is_none());
    let lacks_image = root.textures.iter().any(|texture| texture.source.value() >= root.images.len());
    let optional = root.extensions_used.iter().filter(|_| lacks_accessor || lacks_buffer || lacks_image);
    root.extensions_required
        .iter()
        .chain(optional)
        .any(|name| COMPRESSION_EXTENSIONS.contains(&name.as_str()))
}

pub(super) fn validate(mut root: Root) -> anyhow::Result<Document> {
    ensure!(
        !root.extensions_required.iter().any(|name| name == AVIF),
        "it needs AVIF textures ({AVIF}), which are not supported: export it with PNG or JPEG textures"
    );
    root.animations.clear();
    for primitive in root.meshes.iter_mut().flat_map(|mesh| &mut mesh.primitives) {
        primitive.attributes.remove(&Checked::Invalid);
        let exists = primitive.attributes.values().all(|accessor| accessor.value() < root.accessors.len());
        ensure!(exists, "an attribute names an accessor that does not exist: export it again");
    }
    let mut fault = None;
    root.validate(&root, Path::new, &mut |path, error| {
        let path = path().0;
        let is_needed = !path.ends_with(".min") && !path.ends_with(".max");
        if matches!(error, Error::IndexOutOfBounds | Error::Invalid | Error::Oversize) && is_needed {
            fault.get_or_insert(path);
        }
    });
    if let Some(path) = fault {
        bail!("its `{path}` is invalid: export it again");
    }
    Ok(Document::from_json_without_validation(root))
}
