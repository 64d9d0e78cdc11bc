//! Reads the tables of a Markdown text. `pulldown-cmark` finds the tables and their rows.
//!
//! A cell keeps its source text, because rendering would change names such as `SM_Mug_*` and paths such as `photos\mug.jpg`.

use std::collections::BTreeSet;
use std::ops::Range;

use pulldown_cmark::{Event, Options, Parser, Tag};

use crate::cell::is_title;
use crate::delimited::Record;
use crate::header::{describes_object, may_be_name};
use crate::kind::{Fit, Kind};
use crate::lines::without_marks;
use crate::notes::NotedRows;
use crate::table::{Table, has_same_names};

/// Maximum size of a text with Markdown tables. The parser takes much more memory than the text does.
pub(crate) const TEXT_BYTES_MAX: usize = 2 << 20;

/// Such as `|---|:--:|`, which Markdown has below a table's header.
pub(crate) fn is_rule(line: &str) -> bool {
    line.contains('|') && line.contains('-') && line.chars().all(|mark| "|-: \t".contains(mark))
}

/// Reads the tables that hold entries. None if the text has no such table.
pub(crate) fn read(text: &str, kind: Kind, notes: &mut Vec<String>) -> anyhow::Result<Option<Table>> {
    if !text.lines().any(is_rule) {
        return Ok(None);
    }
    anyhow::ensure!(
        text.len() <= TEXT_BYTES_MAX,
        "it has more than {TEXT_BYTES_MAX} bytes of Markdown: save it as CSV"
    );
    let tables = tables_of(text);
    let best_fit = tables.iter().map(|records| kind.fit(&records[0].cells)).max().unwrap_or(Fit::None);
    let is_list = |header: &Record| match kind.fit(&header.cells) {
        Fit::None => best_fit == Fit::None && kind.main_column(&header.cells).is_some(),
        // A brief's table of settings may have a `Description` too.
        Fit::Possible => best_fit == Fit::Possible || kind.known_columns(&header.cells) > 1,
        Fit::Certain => true,
    };
    let (lists, others): (Vec<_>, Vec<_>) = tables.iter().partition(|records| is_list(&records[0]));
    let Some(first) = lists.first() else { return Ok(None) };
    let mut table = Table::new(first[0].clone(), kind)?;
    if let Some(other) = lists.iter().find(|records| !has_same_names(&records[0], &table.header)) {
        anyhow::bail!(
            "line {} begins a table with other columns than line {}: give both tables the same header, or put each \
             into a list of its own",
            other[0].line,
            table.header.line
        );
    }
    table.add_rows(lists.into_iter().flatten().cloned().map(Ok), '|', kind, notes)?;
    let mut unread = NotedRows::default();
    for records in others {
        unread.add(records[0].line, &records[0].cells.join(" | "));
    }
    notes.extend(
        unread.note(&format!(
            "tables that are not read, because they have no column {}",
            kind.required_columns()
        )),
    );
    notes.extend(other_text_note(text, &tables, kind)?);
    Ok(Some(table))
}

/// The records of each table, the first of which is its header.
fn tables_of(text: &str) -> Vec<Vec<Record>> {
    let line_ends = Vec::from_iter(text.match_indices('\n').map(|(at, _)| at));
    let mut tables: Vec<Vec<Record>> = Vec::new();
    let mut has_outer_bars = false;
    for (event, range) in Parser::new_ext(text, Options::ENABLE_TABLES).into_offset_iter() {
        if event == Event::Start(Tag::TableHead) {
            has_outer_bars = text[range.clone()].trim_start().starts_with('|');
            tables.push(Vec::new());
        }
        // The parser takes a sentence directly below a table for a row.
        let is_row = matches!(event, Event::Start(Tag::TableHead | Tag::TableRow))
            && (!has_outer_bars || text[range.clone()].contains('|'));
        if let Some(records) = tables.last_mut().filter(|_| is_row) {
            records.push(record_of(text, range, &line_ends));
        }
    }
    tables
}

/// The parser drops the cells that exceed the header, so the cells are taken from the row's source.
fn record_of(text: &str, range: Range<usize>, line_ends: &[usize]) -> Record {
    let line = line_ends.partition_point(|end| *end < range.start) + 1;
    // A text has no zero byte.
    let row = text[range].trim().replace("\\|", "\0");
    // Quotes mean nothing in Markdown, so every bar separates two cells.
    let cells = row.strip_prefix('|').unwrap_or(&row).split('|');
    let mut cells = Vec::from_iter(cells.map(|cell| cell.trim().replace('\0', "|")));
    cells.pop_if(|last| last.is_empty());
    Record { line, last_line: line, cells }
}

/// Names the text around the tables. Fails at a row that an empty line has cut off from its table, and at a line that may be an entry.
fn other_text_note(text: &str, tables: &[Vec<Record>], kind: Kind) -> anyhow::Result<Option<String>> {
    let table_lines: BTreeSet<usize> = tables.iter().flatten().map(|record| record.line).collect();
    let mut other = NotedRows::default();
    let mut last_other_line = 0;
    for (line, content) in (1..).zip(text.lines().map(str::trim)) {
        if table_lines.contains(&line) || !content.contains(char::is_alphanumeric) || content.starts_with('#')
        {
            continue;
        }
        let follows_table = table_lines.range(last_other_line..line).next().is_some();
        last_other_line = line;
        anyhow::ensure!(
            !(content.starts_with('|') || follows_table && content.contains('|')),
            "line {line} is a row outside a table: remove the empty line above it, or give its table a header and a line \
             of hyphens"
        );
        let is_item = without_marks(content).0 != content;
        let may_be_prompt = describes_object(content) && !content.ends_with(['.', ':']);
        let may_be_word = kind == Kind::Words && may_be_name(content) && !is_title(content);
        anyhow::ensure!(
            !(is_item || may_be_prompt || may_be_word),
            "line {line} is outside the table, but may be an entry: move each entry into the table, and begin each note \
             with `# ` instead of a bullet or number"
        );
        other.add(line, content);
    }
    Ok(other.note("left out as text outside the table"))
}
