//! Finds the tables above and below a table in a CSV file or a sheet, where only their words tell a header from a row.

use crate::columns::Record;

use super::later_header::{Candidate, EarlierValues, filled, may_be_name};
use super::{Heading, Line, OtherTable, Selection};
use crate::cell::has_article;
use crate::header::{Columns, TableHeader, is_prompt};
use crate::notes::NotedRows;

pub(super) fn select(text: &str, header: TableHeader) -> Selection {
    let mut others = tables_above(text, &header);
    let mut doubtful_headers = NotedRows::default();
    others.extend(tables_below(text, &header, &mut doubtful_headers));
    let mut selection = Selection::new(text, Heading::Known(Box::new(header)), &others, |_| Line::Row);
    selection.notes.extend(doubtful_headers.note("left out as the header of a section"));
    selection
}

/// Nothing above the header is read, so any two adjacent lines count as a table, unless one of them may be a title.
fn tables_above(text: &str, header: &TableHeader) -> Vec<OtherTable> {
    let mut tables = Vec::new();
    let mut block: Vec<Record> = Vec::new();
    for record in header.line.records_above(text) {
        if block.last().is_some_and(|above| above.line + 1 != record.line) {
            block.clear();
        }
        let has_prompt_column = filled(block.first().unwrap_or(&record)).any(is_prompt);
        if filled(&record).count() < 2 && !has_prompt_column {
            continue;
        }
        let is_named = block.first().is_some_and(is_whole_header);
        if block.is_empty() && is_whole_header(&record) {
            tables.push(OtherTable::unread(record.line, &record.cells));
        } else if let ([first], false) = (&block[..], is_named) {
            tables.push(OtherTable::unread(first.line, &first.cells));
        }
        block.push(record);
    }
    tables
}

/// Such a line is named even without rows, because its first row may have been taken for the header.
fn is_whole_header(record: &Record) -> bool {
    filled(record).count() > 1 && Columns::of(&record.cells).has_content()
}

/// No line is left out silently unless it is certainly a header, so `doubtful_headers` gets the sections' other headers.
fn tables_below(text: &str, header: &TableHeader, doubtful_headers: &mut NotedRows) -> Vec<OtherTable> {
    let mut tables: Vec<OtherTable> = Vec::new();
    let mut earlier_values = EarlierValues::default();
    let mut next_line = header.line.line + 1;
    let mut title: Option<Title> = None;
    let mut records =
        header.line.records_below(text).filter(|record| filled(record).next().is_some()).peekable();
    while let Some(record) = records.next() {
        let follows_empty_line = record.line > next_line;
        let candidate = Candidate {
            record: &record,
            header,
            earlier_values: &earlier_values,
            starts_block: follows_empty_line || title.is_some_and(|title| title.follows_empty_line),
            follows_lone_cell: title.is_some(),
            below: records.peek(),
        };
        // A merged header takes two lines.
        let is_header = record.line != header.line.line + 1 && candidate.is_header();
        let is_in_unread_table = tables.last().is_some_and(|table| table.label.is_some());
        if !is_header {
            if !is_in_unread_table {
                earlier_values.add(&record);
            }
        } else if !header.is_continued_by(&record.cells) {
            let title_line = title.filter(|title| title.follows_empty_line).map(|title| title.line);
            tables.push(OtherTable::unread(title_line.unwrap_or(record.line), &record.cells));
        } else if !is_in_unread_table || candidate.may_resume_list() {
            if candidate.may_be_row() {
                doubtful_headers.add(record.line, &Vec::from_iter(filled(&record)).join(" | "));
            }
            tables.push(OtherTable::continuing(record.line));
        }
        title = Title::of(&record, header, follows_empty_line);
        next_line =
            record.line + 1 + record.cells.iter().map(|cell| cell.matches('\n').count()).sum::<usize>();
    }
    tables
}

/// A lone cell that may be the title of the table below.
#[derive(Clone, Copy, Debug)]
struct Title {
    line: usize,
    follows_empty_line: bool,
}

impl Title {
    fn of(record: &Record, header: &TableHeader, follows_empty_line: bool) -> Option<Self> {
        let is_lone = header.line.names.len() > 1 && filled(record).count() == 1;
        let content = header.columns.content().and_then(|place| record.cells.get(place));
        // A lone prompt is a complete row, so only a short text that starts a block can be a title instead.
        let is_title = match content.filter(|cell| !cell.is_empty()) {
            Some(cell) => follows_empty_line && may_be_name(cell),
            None => !filled(record).any(has_article),
        };
        (is_lone && is_title).then_some(Self { line: record.line, follows_empty_line })
    }
}
