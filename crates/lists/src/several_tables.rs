//! Selects the table to read from a text that has several, and names the other tables.
//!
//! Everything else is replaced by empty lines, so the rows keep their line numbers.

mod later_header;
mod markdown;
mod roles;
mod stacked;

use crate::header::{self, Format, TableHeader};
use crate::notes::{NotedRows, listed_in_full, shortened};

/// What is left of a text for the readers.
#[derive(Debug)]
pub(crate) struct Selection {
    pub(crate) text: String,
    pub(crate) heading: Heading,
    pub(crate) notes: Vec<String>,
}

/// The header of the table that is read.
#[derive(Debug)]
pub(crate) enum Heading {
    Known(Box<TableHeader>),
    /// The line of a Markdown header that names no known column.
    Unknown(usize),
}

/// A table other than the selected table.
#[derive(Debug)]
struct OtherTable {
    /// The line of its header, or of the title above its header.
    first_line: usize,
    /// Its column names, for the note. `None` if its rows continue the selected table.
    label: Option<String>,
}

/// What a line of a table's part of the text holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Line {
    Row,
    /// Text between Markdown tables, which the author may have meant as a prompt.
    Prose,
    /// An empty line, or a Markdown heading.
    Layout,
}

/// `None` if the text has no table with a header.
pub(crate) fn select(text: &str, format: Format) -> anyhow::Result<Option<Selection>> {
    let header = header::find(text, format);
    if markdown::applies(text, format, header.as_ref()) {
        return markdown::select(text, format, header).map(Some);
    }
    Ok(header.map(|header| stacked::select(text, header)))
}

impl OtherTable {
    const fn continuing(first_line: usize) -> Self {
        Self { first_line, label: None }
    }

    fn unread(first_line: usize, names: &[String]) -> Self {
        let filled: Vec<&str> = names.iter().map(String::as_str).filter(|name| !name.is_empty()).collect();
        Self { first_line, label: Some(shortened(&filled.join(" | "))) }
    }
}

impl Heading {
    fn line(&self) -> usize {
        match self {
            Self::Known(header) => header.line.line,
            Self::Unknown(line) => *line,
        }
    }
}

impl Selection {
    /// `others` are in the order of the text. `classify` is called for each line, in order.
    fn new(
        text: &str,
        heading: Heading,
        others: &[OtherTable],
        mut classify: impl FnMut(&str) -> Line,
    ) -> Self {
        let header_line = heading.line();
        let mut kept = String::new();
        let mut prose = NotedRows::default();
        let mut last_lines: Vec<usize> = others.iter().map(|table| table.first_line).collect();
        for (line, content) in (1..).zip(text.lines()) {
            let kind = classify(content);
            let nearest = others.partition_point(|table| table.first_line <= line).checked_sub(1);
            let owner = nearest.filter(|place| line < header_line || others[*place].first_line > header_line);
            let is_below_header = line > header_line;
            let is_later_header = owner.is_some_and(|place| others[place].first_line == line);
            if is_below_header && kind == Line::Prose {
                prose.add(line, content.trim());
            } else if let Some(unread) = owner.filter(|place| others[*place].label.is_some()) {
                if kind == Line::Row && content.contains(char::is_alphanumeric) {
                    last_lines[unread] = line;
                }
            } else if line == header_line || (is_below_header && kind == Line::Row && !is_later_header) {
                kept.push_str(content);
            }
            kept.push('\n');
        }
        let notes = unread_note(others, &last_lines)
            .into_iter()
            .chain(prose.note("left out as text outside the table"));
        Self { text: kept, heading, notes: notes.collect() }
    }
}

fn unread_note(tables: &[OtherTable], last_lines: &[usize]) -> Option<String> {
    let mut unread = tables
        .iter()
        .zip(last_lines)
        .filter_map(|(table, last_line)| Some(describe(table.label.as_ref()?, table.first_line, *last_line)))
        .peekable();
    let what = "tables that are not read (to generate a table's rows, put it into a list of its own)";
    unread.peek().is_some().then(|| format!("{what}: {}", listed_in_full(unread)))
}

fn describe(label: &str, first_line: usize, last_line: usize) -> String {
    if first_line == last_line {
        format!("`{label}` (line {first_line})")
    } else {
        format!("`{label}` (lines {first_line} to {last_line})")
    }
}
