//! Reads a list of objects from a workbook, a table or plain text. The command line and `POST /v1/lists` share this reader.
//!
//! Every row may cost money, so text that may not be a prompt is left out and reported. Batches and output folders recognise
//! a row by its name, prompt, seed and generators, so those values must not change from one release to the next.

mod appearance;
mod cell;
pub mod columns;
pub mod delimited;
mod header;
mod headerless;
pub mod image;
mod lines;
pub mod measures;
mod notes;
mod number_format;
pub mod numbers;
pub mod prompt_set;
mod review;
mod row;
mod several_tables;
mod table;
#[cfg(test)]
mod tests;
mod text;
mod workbook;

use std::path::Path;

use anyhow::Context as _;
use sn17_teams::model::batch::list_file::ParsedList;

use crate::appearance::Appearance;
use crate::header::Format;
pub use crate::lines::marked_lines;

/// Maximum size of a list file. A workbook may contain images, which are not read.
pub const FILE_BYTES_MAX: u64 = 64 << 20;
/// The extensions of list files. A list may also have no extension.
pub const EXTENSIONS: [&str; 10] = ["csv", "tsv", "tab", "txt", "text", "md", "list", "lst", "xlsx", "xlsm"];

/// The memory for one byte of text. The worst case is a line of delimiters, each of which becomes a cell.
const MEMORY_PER_TEXT_BYTE: usize = 32;

/// Reads a list. `file_name` is empty for pasted text. `sheet` selects a sheet of a workbook.
///
/// # Errors
/// If the list as a whole is unreadable, ambiguous, empty or too large. A single unusable row is one of the list's `problems`.
pub fn read(bytes: &[u8], file_name: &str, sheet: Option<&str>) -> anyhow::Result<ParsedList> {
    let file = Path::new(file_name);
    let subject = if file_name.is_empty() { "the text" } else { file_name };
    let mut list =
        read_content(bytes, file, sheet).with_context(|| format!("cannot use {subject} as a list"))?;
    anyhow::ensure!(
        !(list.rows.is_empty() && list.problems.is_empty()),
        "{subject} has no prompt and no image{}",
        why_empty(&list.notes, bytes, file)
    );
    list.name = file.file_stem().unwrap_or_default().to_string_lossy().into_owned();
    list.problems.sort_by_key(|problem| problem.line);
    Ok(list)
}

/// The end of the error for a list without rows.
fn why_empty(notes: &[String], bytes: &[u8], file: &Path) -> String {
    if !notes.is_empty() {
        return format!("; {}", notes.join("; "));
    }
    let is_csv = file.extension().is_some_and(|extension| extension.eq_ignore_ascii_case("csv"));
    if is_csv && String::from_utf8_lossy(bytes).trim().lines().count() == 1 {
        return "; it has only a header: add a row for each object".to_owned();
    }
    "; add a row for each object".to_owned()
}

/// The memory in bytes that a server reserves before it calls [`read`].
pub fn memory_bytes(bytes: &[u8]) -> usize {
    let unpacked = if workbook::is_zip(bytes) { workbook::MEMORY_BYTES } else { 0 };
    bytes.len().saturating_mul(MEMORY_PER_TEXT_BYTE).saturating_add(unpacked)
}

fn read_content(bytes: &[u8], file: &Path, sheet: Option<&str>) -> anyhow::Result<ParsedList> {
    let extension = file.extension().map(|extension| extension.to_string_lossy().to_lowercase());
    let extension = extension.as_deref();
    // Each line of any other file would be paid for as a prompt.
    anyhow::ensure!(
        extension.is_none_or(|extension| EXTENSIONS.contains(&extension)),
        "its format is not supported: save it as .xlsx, .csv or .txt"
    );
    anyhow::ensure!(bytes.len() as u64 <= FILE_BYTES_MAX, "it has more than {FILE_BYTES_MAX} bytes");
    if workbook::is_zip(bytes) || matches!(extension, Some("xlsx" | "xlsm")) {
        return workbook::read(bytes, sheet);
    }
    anyhow::ensure!(sheet.is_none(), "only a workbook (.xlsx) has sheets: do not select a sheet");
    let format = match extension {
        Some("csv" | "tsv" | "tab") => Format::Table,
        _ if file.as_os_str().is_empty() => Format::Pasted,
        _ => Format::Text,
    };
    text::read(&text::decode(bytes)?, format, &Appearance::default())
}
