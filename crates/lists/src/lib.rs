//! Reads lists from workbooks, tables and plain text: objects to generate, and an operator's prompts, blocked words and URLs.
//!
//! Every row may cost money, so the reader stops at an ambiguous line and names it. Batches and output folders recognise a row by
//! its name, prompt, seed and generators, so those values must not change from one release to the next.

mod appearance;
mod cell;
mod columns;
mod delimited;
mod document;
mod encoding;
mod entries;
mod header;
pub mod image;
mod kind;
mod lines;
mod markdown;
pub mod measures;
mod notes;
mod number_format;
pub mod numbers;
mod objects;
pub mod prompt_set;
mod review;
mod row;
mod table;
#[cfg(test)]
mod tests;
mod workbook;

use std::path::Path;

use anyhow::Context as _;
use sn17_environment::file::WRITTEN_BYTES_MAX;
use sn17_teams::model::batch::list_file::ParsedList;

use crate::appearance::Appearance;
use crate::document::Format;
pub use crate::entries::{Entry, ListFile};
pub use crate::kind::Kind;
pub use crate::lines::marked_lines;

/// Maximum size of a list file. A workbook may contain images, which are not read.
pub const FILE_BYTES_MAX: u64 = 64 << 20;
/// The extensions of list files. A list may also have no extension.
pub const EXTENSIONS: [&str; 10] = ["csv", "tsv", "tab", "txt", "text", "md", "list", "lst", "xlsx", "xlsm"];

/// The memory for one byte of text. The worst case is a line of delimiters, each of which becomes a cell.
const MEMORY_PER_TEXT_BYTE: usize = 32;
/// The memory that the Markdown parser takes for one byte of text, if every byte is a mark.
const MEMORY_PER_MARKDOWN_BYTE: usize = 100;

/// Reads a list of objects. `file_name` is empty for pasted text. `sheet` selects a sheet of a workbook.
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
    let for_parser = if workbook::is_zip(bytes) {
        workbook::MEMORY_BYTES
    } else if bytes.contains(&b'|') {
        bytes.len().min(markdown::TEXT_BYTES_MAX) * MEMORY_PER_MARKDOWN_BYTE
    } else {
        0
    };
    bytes.len().saturating_mul(MEMORY_PER_TEXT_BYTE).saturating_add(for_parser)
}

/// In lower case.
fn extension_of(file: &Path) -> Option<String> {
    file.extension().map(|extension| extension.to_string_lossy().to_lowercase())
}

fn read_content(bytes: &[u8], file: &Path, sheet: Option<&str>) -> anyhow::Result<ParsedList> {
    let extension = extension_of(file);
    let extension = extension.as_deref();
    // Each line of any other file would be paid for as a prompt.
    anyhow::ensure!(
        extension.is_none_or(|extension| EXTENSIONS.contains(&extension)),
        "its format is not supported: save it as .xlsx, .csv or .txt"
    );
    let is_workbook = workbook::is_workbook(bytes, extension);
    let bytes_max = if is_workbook { FILE_BYTES_MAX } else { WRITTEN_BYTES_MAX };
    anyhow::ensure!(bytes.len() as u64 <= bytes_max, "it has more than {bytes_max} bytes");
    let mut notes = Vec::new();
    let mut list = if is_workbook {
        let sheet = workbook::read(bytes, sheet, Kind::Objects, &mut notes)?;
        let list = objects::read(sheet.document, &sheet.appearance)?;
        ParsedList { sheets: sheet.all_names, sheet: Some(sheet.name), ..list }
    } else {
        anyhow::ensure!(sheet.is_none(), "only a workbook (.xlsx) has sheets: do not select a sheet");
        let format = if file.as_os_str().is_empty() { Format::Pasted } else { Format::of(extension) };
        let text = encoding::decode(bytes, Kind::Objects, &mut notes)?;
        objects::read(document::read(&text, format, Kind::Objects, &mut notes)?, &Appearance::default())?
    };
    list.notes.splice(..0, notes);
    Ok(list)
}
