//! Loads the buffers of a glTF document.

use std::borrow::Cow;

use anyhow::Context as _;
use gltf::Document;
use gltf::buffer::Source;
use percent_encoding::percent_decode_str;
use sn17_glb::{Container, EmbeddedFile, Reader};

use super::document::INVALID_JSON;
use crate::mesh::triangles::Mesh;

/// Reads a data URI, or a file beside the mesh.
pub(super) fn read_uri(uri: &str, mesh: &mut Mesh<'_>) -> anyhow::Result<Vec<u8>> {
    if !uri.starts_with("data:") {
        return mesh.read_beside(&percent_decode_str(uri).decode_utf8_lossy().replace('\\', "/"));
    }
    let decoded = EmbeddedFile::from_data_url(uri).map(|file| file.bytes);
    decoded.context("its embedded data are not valid base64: export it again")
}

pub(super) fn load<'a>(
    document: &Document,
    container: Container<'a>,
    mesh: &mut Mesh<'_>,
) -> anyhow::Result<Reader<'a>> {
    let tables = serde_json::from_slice(container.json).context(INVALID_JSON)?;
    let buffers = document.buffers().map(|buffer| match buffer.source() {
        Source::Bin => Ok(Cow::Borrowed(container.binary.unwrap_or_default())),
        Source::Uri(uri) => read_uri(uri, mesh).map(Cow::Owned),
    });
    Ok(Reader { tables, buffers: buffers.collect::<anyhow::Result<_>>()? })
}
