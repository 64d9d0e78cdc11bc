//! Writes a document as a GLB file with a single buffer.

use anyhow::ensure;
use serde_json::{Value, json};

use crate::document::{CHUNK_HEADER_BYTES, DECODED_BYTES_MAX, Document, HEADER_BYTES, items};
use crate::unused::remove_unused_views;

const VERSION: u32 = 2;
/// Chunks must start at a multiple of four bytes, and so must the accessors within a view.
const ALIGNMENT: usize = 4;

impl Document<'_> {
    /// Writes the file without the images, accessors and buffer views that nothing refers to.
    ///
    /// # Errors
    /// If the document refers to data that do not exist, or the file would exceed [`DECODED_BYTES_MAX`].
    pub fn to_glb(&self) -> anyhow::Result<Vec<u8>> {
        let mut json = self.json.clone();
        remove_unused_views(&mut json)?;
        let views = items(&json["bufferViews"]).iter().map(|view| self.bytes(view));
        let views = views.collect::<anyhow::Result<Vec<_>>>()?;
        let binary_bytes = lay_out(&mut json, &views);
        // Views may overlap, so a small file can describe any amount of data.
        ensure!(
            binary_bytes <= DECODED_BYTES_MAX,
            "its data would take {} MiB, and the limit is {} MiB; use fewer triangles or smaller textures",
            binary_bytes.div_ceil(1 << 20),
            DECODED_BYTES_MAX >> 20
        );

        let mut text = serde_json::to_vec(&json)?;
        text.resize(text.len().next_multiple_of(ALIGNMENT), b' ');
        let binary_chunk_bytes = if views.is_empty() { 0 } else { CHUNK_HEADER_BYTES + binary_bytes };
        let file_bytes = HEADER_BYTES + CHUNK_HEADER_BYTES + text.len() + binary_chunk_bytes;
        let mut file = Vec::with_capacity(file_bytes);
        file.extend(b"glTF");
        file.extend(VERSION.to_le_bytes());
        file.extend(u32::try_from(file_bytes)?.to_le_bytes());
        file.extend(u32::try_from(text.len())?.to_le_bytes());
        file.extend(b"JSON");
        file.extend(text);
        if !views.is_empty() {
            file.extend(u32::try_from(binary_bytes)?.to_le_bytes());
            file.extend(b"BIN\0");
        }
        for view in views {
            file.extend_from_slice(view);
            file.resize(file.len().next_multiple_of(ALIGNMENT), 0);
        }
        Ok(file)
    }
}

/// Places the views one after the other in a single buffer, and returns the buffer's length.
fn lay_out(json: &mut Value, views: &[&[u8]]) -> usize {
    let mut length = 0_usize;
    for (index, bytes) in views.iter().enumerate() {
        json["bufferViews"][index]["buffer"] = 0.into();
        json["bufferViews"][index]["byteOffset"] = length.into();
        length = length.saturating_add(bytes.len().next_multiple_of(ALIGNMENT));
    }
    json["buffers"] = json!([{ "byteLength": length }]);
    if views.is_empty()
        && let Some(root) = json.as_object_mut()
    {
        root.remove("buffers");
    }
    length
}
