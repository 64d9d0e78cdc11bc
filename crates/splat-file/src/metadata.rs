//! Takes out of a generator's GLB all that no viewer draws. Generators write their settings there, keys included, and the
//! file goes to clients and shared pages.
//!
//! Each step lists what stays rather than what goes, so that a place that nobody has thought of is cleaned too.

mod buffers;

use std::borrow::Cow;

use ::gltf::Glb;
use anyhow::{Context as _, ensure};
use serde_json::Value;

use crate::original::read_json;

const HEADER_BYTES: usize = 12;
/// Where the header has the file's length.
const LENGTH_AT: usize = 8;
/// The length and the type before each chunk.
const CHUNK_HEADER_BYTES: usize = 8;

/// The file with the same geometry, materials and pixels, and without metadata. It is unchanged if it has none.
///
/// # Errors
/// If a part that is drawn is damaged or of an unknown kind, so that metadata cannot be told from it.
pub fn glb_without_metadata(file: &[u8]) -> anyhow::Result<Cow<'_, [u8]>> {
    let glb = open(file)?;
    let given = read_json(&glb)?;

    let mut document = given.clone();
    sn17_glb::remove_unknown(&mut document)?;
    sn17_glb::remove_unused(&mut document)?;
    let binary = buffers::clean(&mut document, glb.bin.as_deref())?;

    // Of two members with one name the parser has seen only the last, and the text still holds the first.
    let has_hidden_members = members_in_text(&glb.json) != members_in_value(&given);
    let is_content_clean = document == given && binary.as_deref() == glb.bin.as_deref();
    if is_content_clean && !has_hidden_members && ends_after_its_chunks(&glb, file) {
        return Ok(Cow::Borrowed(file));
    }
    let json = Cow::Owned(serde_json::to_vec(&document)?);
    let cleaned = Glb { header: glb.header, json, bin: binary.map(Cow::Owned) };
    Ok(Cow::Owned(cleaned.to_vec()?))
}

/// The JSON and the binary chunk, without whatever follows them.
fn open(file: &[u8]) -> anyhow::Result<Glb<'_>> {
    let damaged = "it is damaged; export it again";
    let length = file.get(LENGTH_AT..).and_then(<[u8]>::first_chunk).context(damaged)?;
    // The `gltf` crate panics on a shorter one.
    ensure!(u32::from_le_bytes(*length) as usize >= HEADER_BYTES, damaged);
    Glb::from_slice(file).context(damaged)
}

fn ends_after_its_chunks(glb: &Glb<'_>, file: &[u8]) -> bool {
    let binary_bytes = glb.bin.as_ref().map_or(0, |binary| CHUNK_HEADER_BYTES + binary.len());
    let end = HEADER_BYTES + CHUNK_HEADER_BYTES + glb.json.len() + binary_bytes;
    end == file.len() && end == glb.header.length as usize
}

/// In valid JSON each colon outside of a string follows a member's name.
fn members_in_text(json: &[u8]) -> usize {
    let mut count = 0;
    let mut is_in_string = false;
    let mut bytes = json.iter();
    while let Some(byte) = bytes.next() {
        match byte {
            b'\\' => _ = bytes.next(),
            b'"' => is_in_string = !is_in_string,
            b':' if !is_in_string => count += 1,
            _ => {}
        }
    }
    count
}

fn members_in_value(value: &Value) -> usize {
    match value {
        Value::Array(items) => items.iter().map(members_in_value).sum(),
        Value::Object(members) => members.len() + members.values().map(members_in_value).sum::<usize>(),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => 0,
    }
}
