//! Opens a source mesh, which a third-party miner may have left compressed or uncleaned.

use crate::{Document, MAGIC};

use crate::source_mesh::metadata::members::remove_unknown;

/// Also returns whether the file was compressed.
///
/// # Errors
/// If the file is damaged, requires an unknown extension, or exceeds a limit.
pub fn open(glb: &[u8]) -> anyhow::Result<(Document<'_>, bool)> {
    let mut document = Document::parse(glb)?;
    let was_compressed = document.decompress()?;
    // An unknown extension may refer to accessors or images, which an export renumbers.
    remove_unknown(&mut document.json)?;
    Ok((document, was_compressed))
}

pub fn is_plain_glb(file: &[u8]) -> bool {
    file.starts_with(MAGIC) && !Document::parse(file).is_ok_and(|document| document.is_compressed())
}
