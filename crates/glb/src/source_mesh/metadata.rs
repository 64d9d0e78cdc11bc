//! Takes out of a generator's GLB all that no viewer draws. Generators write their settings there, keys included, and the
//! file goes to clients and shared pages.
//!
//! Each step lists what stays rather than what goes, so that a place that nobody has thought of is cleaned too.

mod buffers;
mod label;
pub(crate) mod members;

use std::borrow::Cow;

use anyhow::Context as _;
use serde_json::Value;

use crate::container::{Container, declared_length};
use crate::document::parse_json_chunk;
use crate::unused::remove_unused;

/// The file with the same geometry, materials and pixels, and without metadata. It is unchanged if it has none.
///
/// # Errors
/// If a part that is drawn is damaged or of an unknown kind, so that metadata cannot be told from it.
pub fn glb_without_metadata(file: &[u8]) -> anyhow::Result<Cow<'_, [u8]>> {
    let glb = Container::parse(file)?;
    let given = parse_json_chunk(glb.json)?;

    let mut document = given.clone();
    members::remove_unknown(&mut document)?;
    remove_unused(&mut document)?;
    let binary = buffers::clean(&mut document, glb.binary)?;

    // Of two members with one name the parser has seen only the last, and the text still holds the first.
    let has_hidden_members = members_in_text(glb.json) != members_in_value(&given);
    let is_content_clean = document == given && binary.as_deref() == glb.binary;
    let ends_after_its_chunks = glb.file_bytes() == file.len() && declared_length(file) == Some(file.len());
    if is_content_clean && !has_hidden_members && ends_after_its_chunks {
        return Ok(Cow::Borrowed(file));
    }
    let cleaned = Container { json: &serde_json::to_vec(&document)?, binary: binary.as_deref() };
    Ok(Cow::Owned(cleaned.to_glb()?))
}

/// # Errors
/// As [`glb_without_metadata`].
pub fn without_metadata(glb: Vec<u8>) -> anyhow::Result<Vec<u8>> {
    match glb_without_metadata(&glb).context("its metadata, which may hold keys, cannot be removed")? {
        Cow::Borrowed(_) => Ok(glb),
        Cow::Owned(cleaned) => Ok(cleaned),
    }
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
