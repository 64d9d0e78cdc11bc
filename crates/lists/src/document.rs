//! Reads any list as either a table or plain lines. What the entries mean is left to the caller.

use crate::kind::Kind;
use crate::lines::{self, Line};
use crate::table::{self, Table};
use crate::{header, markdown};

/// Where a text comes from, which says how likely the text is to be a table.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Format {
    /// A CSV or TSV file.
    Table,
    /// A workbook's sheet, converted to tab-separated text.
    Sheet,
    Markdown,
    Pasted,
    Text,
}

#[derive(Debug)]
pub(crate) enum Document {
    Table(Table),
    Lines(Vec<Line>),
}

impl Format {
    /// `extension` is in lower case.
    pub(crate) fn of(extension: Option<&str>) -> Self {
        match extension {
            Some("csv" | "tsv" | "tab") => Self::Table,
            Some("md") => Self::Markdown,
            _ => Self::Text,
        }
    }
}

/// Adds a note about every line with text that is left out, except for the comments of a plain list.
pub(crate) fn read(
    text: &str,
    format: Format,
    kind: Kind,
    notes: &mut Vec<String>,
) -> anyhow::Result<Document> {
    anyhow::ensure!(
        !is_json(text),
        "it is JSON: save it as CSV, or as plain text with one entry on each line"
    );
    // A cell of a CSV file or a sheet may contain a Markdown table.
    if !matches!(format, Format::Table | Format::Sheet)
        && let Some(table) = markdown::read(text, kind, notes)?
    {
        return Ok(Document::Table(table));
    }
    match header::find(text, format, kind) {
        Some(header) => table::read(&format!("{text}\n"), header, format, kind, notes).map(Document::Table),
        None => lines::read(text, format, kind, notes).map(Document::Lines),
    }
}

/// Whether a text begins as JSON with prompts does. A line such as `[draft] a fox` is a part of a plain list.
pub(crate) fn is_json(text: &str) -> bool {
    // JSON has no comments, and the parser's error says so.
    let lines = text.lines().filter(|line| !line.trim_start().starts_with("//"));
    let mut characters = lines.flat_map(str::chars).filter(|character| !character.is_whitespace());
    let start = [characters.next(), characters.next(), characters.next()];
    // A list may begin with the check box `[ ]`.
    !matches!(start, [Some('['), Some(']'), Some(_)])
        && matches!(start, [Some('[' | '{'), None | Some('"' | '\'' | '“' | '[' | ']' | '{' | '}'), _])
}
