//! Opens a glTF document. The `gltf` crate panics on one that was not validated, and refuses some that every viewer shows.

use std::borrow::Cow;

use anyhow::{Context as _, bail, ensure};
use gltf::json::validation::{Checked, Error, Validate as _};
use gltf::json::{Path, Root};
use gltf::{Document, Glb};

const HEADER_BYTES: u32 = 12;
/// Extensions without which a file that requires them would look wrong, and what they are to a user.
const UNSUPPORTED: [(&str, &str); 5] = [
    ("KHR_draco_mesh_compression", "Draco compression"),
    ("EXT_meshopt_compression", "meshopt compression"),
    ("KHR_meshopt_compression", "meshopt compression"),
    ("KHR_texture_basisu", "KTX2 textures"),
    ("EXT_texture_avif", "AVIF textures"),
];

/// The document, and the binary chunk of a GLB.
pub(super) fn open(file: &[u8]) -> anyhow::Result<(Document, Cow<'_, [u8]>)> {
    let (json, chunk) = if file.starts_with(b"glTF") {
        let damaged = "its GLB is damaged or cut off; fetch or export it again";
        let length = file.get(8..).and_then(<[u8]>::first_chunk).copied().map(u32::from_le_bytes);
        ensure!(length >= Some(HEADER_BYTES), damaged);
        let Glb { json, bin, .. } = Glb::from_slice(file).context(damaged)?;
        (json, bin.unwrap_or_default())
    } else {
        (Cow::Borrowed(file), Cow::default())
    };
    let mut root = Root::from_slice(&json).context("its JSON is no valid glTF 2.0")?;
    // Not every file that needs a decoder says so.
    let lacks_data = root.accessors.iter().any(|one| one.buffer_view.is_none() && one.sparse.is_none());
    let needed = || root.extensions_required.iter().chain(root.extensions_used.iter().filter(|_| lacks_data));
    if let Some((name, what)) = UNSUPPORTED.iter().find(|(name, _)| needed().any(|needed| needed == name)) {
        bail!("it needs {what} ({name}), which is not supported: export it without");
    }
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
    Ok((Document::from_json_without_validation(root), chunk))
}
