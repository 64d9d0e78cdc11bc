//! Decodes a list.

use sn17_environment::file::{decode_text, key_file};

use crate::kind::Kind;

pub(crate) fn decode(bytes: &[u8], kind: Kind, _notes: &mut Vec<String>) -> anyhow::Result<String> {
    key_file::refuse(bytes, kind.description())?;
    // Files that were joined have byte-order marks in between.
    Ok(decode_text(bytes)?.replace("\n\u{feff}", "\n"))
}
