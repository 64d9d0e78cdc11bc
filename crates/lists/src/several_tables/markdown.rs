//! Finds the tables of a Markdown text. The line of hyphens below a header marks it, whatever its columns are called.

use crate::columns::{COLUMNS_MAX, Header};

use super::{Heading, Line, OtherTable, Selection};
use crate::cell::has_article;
use crate::header::{Columns, Format, TableHeader, is_prompt};
use crate::headerless;

const BAR: char = '|';

/// A line above a line of hyphens that names columns.
#[derive(Debug)]
struct MarkedHeader<'a> {
    line: usize,
    content: &'a str,
    names: Vec<String>,
}

/// False also for a CSV file that has a Markdown table in a cell.
pub(super) fn applies(text: &str, format: Format, found: Option<&TableHeader>) -> bool {
    let Some(first) = headers(text).next() else { return false };
    let is_other_kind_of_table = |header: &TableHeader| {
        let is_certain = header.columns.count() > 1 || matches!(format, Format::Table | Format::Sheet);
        is_certain && header.line.line < first.line && !has_bar(text, header.line.line)
    };
    !found.is_some_and(is_other_kind_of_table)
}

/// `found` is the header in the text's first lines.
pub(super) fn select(text: &str, format: Format, found: Option<TableHeader>) -> anyhow::Result<Selection> {
    let Some(header) = best_header(text, found) else {
        return select_unknown(text, format);
    };
    let own_line = header.line.line;
    // A table may have a title in its marked header, and the names of its columns in its first row.
    let is_own = |other: &MarkedHeader<'_>| other.line == own_line || other.line + 2 == own_line;
    let other_table = |other: MarkedHeader<'_>| {
        if other.line > own_line && header.is_continued_by(&other.names) {
            OtherTable::continuing(other.line)
        } else {
            OtherTable::unread(other.line, &other.names)
        }
    };
    let others: Vec<OtherTable> = headers(text).filter(|other| !is_own(other)).map(other_table).collect();
    let classify = classifier(line_at(text, own_line));
    Ok(Selection::new(text, Heading::Known(Box::new(header)), &others, classify))
}

/// Prefers the header in the first lines, which earlier releases have read. Its rows are already paid for.
fn best_header(text: &str, found: Option<TableHeader>) -> Option<TableHeader> {
    let found = found.filter(|header| has_bar(text, header.line.line));
    let is_certain = |header: &TableHeader| {
        let is_marked = headers(text).any(|marked| marked.line == header.line.line);
        header.columns.has_content() && (is_marked || header.columns.count() > 1)
    };
    if found.as_ref().is_some_and(is_certain) {
        return found;
    }
    let usable = || {
        let with_content = headers(text).filter(|marked| Columns::of(&marked.names).has_content());
        with_content.map(|marked| TableHeader::of(&Header::<0>::of_line(marked.line, marked.content, BAR)))
    };
    usable().find(TableHeader::names_prompt).or_else(|| usable().next()).or(found)
}

/// The columns are inferred only if the text is little more than one table. A brief's table may list settings or people.
fn select_unknown(text: &str, format: Format) -> anyhow::Result<Selection> {
    let mut all = headers(text);
    let Some(first) = all.next() else { anyhow::bail!("it has no table") };
    let is_one_table = headers(text).all(|other| other.names == first.names);
    anyhow::ensure!(
        is_one_table && headerless::delimiter(text, format) == Some(BAR),
        "no column in line {} is called `prompt` or `image`: rename the column that says what to generate, or remove \
         the tables if each other line is a prompt",
        first.line
    );
    let repetitions: Vec<OtherTable> = all.map(|other| OtherTable::continuing(other.line)).collect();
    Ok(Selection::new(text, Heading::Unknown(first.line), &repetitions, classifier(first.content)))
}

fn headers(text: &str) -> impl Iterator<Item = MarkedHeader<'_>> {
    let above = std::iter::once("").chain(text.lines());
    let lines = (1..).zip(text.lines()).zip(above.zip(text.lines().skip(1)));
    lines.filter_map(|((line, content), (above, below))| {
        let is_marked = content.contains(BAR) && is_rule(below);
        let header = is_marked.then(|| MarkedHeader { line, content, names: cells(content) })?;
        header.names_columns(above).then_some(header)
    })
}

impl MarkedHeader<'_> {
    /// People also draw a line below a row or a section title, and put an object into the header.
    fn names_columns(&self, line_above: &str) -> bool {
        if self.names.iter().any(|name| has_article(name)) {
            return false;
        }
        let columns = Columns::of(&self.names);
        if line_above.contains(BAR) {
            return columns.has_content()
                && (columns.count() > 1 || self.names.iter().any(|name| is_prompt(name)));
        }
        let trimmed = self.content.trim();
        let inner = trimmed.strip_prefix(BAR).unwrap_or(trimmed);
        let inner = inner.strip_suffix(BAR).unwrap_or(inner);
        // A section title fills only the first of several cells.
        let after_first_cell = inner.split_once(BAR).map_or(inner, |(_, others)| others);
        columns.has_content() || after_first_cell.contains(char::is_alphanumeric)
    }
}

/// Tells rows from the text around them. A table without outer bars may have a row of one cell, which has no bar at all.
fn classifier(header: &str) -> impl FnMut(&str) -> Line + use<> {
    let has_outer_bars = header.trim_start().starts_with(BAR);
    let mut previous = Line::Layout;
    move |content| {
        let content = content.trim();
        let has_bars = if has_outer_bars { content.starts_with(BAR) } else { content.contains(BAR) };
        let is_layout = !content.contains(char::is_alphanumeric) || is_heading(content);
        let is_single_cell = !has_outer_bars && !is_layout && previous == Line::Row;
        previous = if has_bars || is_single_cell {
            Line::Row
        } else if is_layout {
            Line::Layout
        } else {
            Line::Prose
        };
        previous
    }
}

fn is_heading(content: &str) -> bool {
    content.starts_with('#') && content.trim_start_matches('#').starts_with(' ')
}

/// Such as `|---|:--:|`.
fn is_rule(line: &str) -> bool {
    let is_dash = |letter: char| matches!(letter, '-' | '–' | '—');
    let is_allowed = |letter: char| is_dash(letter) || letter.is_whitespace() || "|:>".contains(letter);
    line.contains(BAR) && line.contains(is_dash) && line.chars().all(is_allowed)
}

/// A leading bar gives an empty first cell, as it does for the rows.
fn cells(line: &str) -> Vec<String> {
    line.split(BAR).take(COLUMNS_MAX).map(|cell| cell.trim().to_owned()).collect()
}

fn has_bar(text: &str, line: usize) -> bool {
    line_at(text, line).contains(BAR)
}

fn line_at(text: &str, line: usize) -> &str {
    text.lines().nth(line - 1).unwrap_or_default()
}
