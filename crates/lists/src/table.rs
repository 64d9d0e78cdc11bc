//! Reads one table. A row that may belong to another table stops the reader, because either guess could cost money.

use anyhow::Context as _;

use crate::delimited::{self, Record};
use crate::document::Format;
use crate::header::{self, Header};
use crate::kind::{Fit, Kind};
use crate::notes::NotedRows;

#[derive(Debug)]
pub(crate) struct Table {
    pub(crate) header: Record,
    /// The place of the column that holds the entries.
    pub(crate) main: usize,
    /// Without empty rows, comments and repeated headers.
    pub(crate) rows: Vec<Record>,
}

pub(crate) fn read(
    text: &str,
    header: Header,
    format: Format,
    kind: Kind,
    notes: &mut Vec<String>,
) -> anyhow::Result<Table> {
    let Header { record: header, delimiter } = header;
    let mut table = Table::new(header, kind)?;
    notes.extend(table.titles_note(text, delimiter, format, kind)?);
    table.add_rows(delimited::records_below(text, table.header.line, delimiter), delimiter, kind, notes)?;
    if matches!(kind, Kind::Objects | Kind::Prompts) {
        table.check_for_headers(kind)?;
    }
    Ok(table)
}

impl Table {
    pub(crate) fn new(header: Record, kind: Kind) -> anyhow::Result<Self> {
        let main = kind.main_column(&header.cells).with_context(|| {
            format!(
                "no column in line {} is called {}: rename the column that has the entries",
                header.line,
                kind.required_columns()
            )
        })?;
        Ok(Self { header, main, rows: Vec::new() })
    }

    pub(crate) fn add_rows(
        &mut self,
        records: impl Iterator<Item = anyhow::Result<Record>>,
        delimiter: char,
        kind: Kind,
        notes: &mut Vec<String>,
    ) -> anyhow::Result<()> {
        let (width, rows_max) = (self.header.cells.len(), kind.rows_max());
        let named_width =
            self.header.cells.iter().rposition(|name| !name.is_empty()).map_or(0, |last| last + 1);
        let [mut comments, mut unnamed] = <[NotedRows; 2]>::default();
        for row in records {
            let row = row?;
            // Markdown draws a line below the header, and MS-DOS ends a file with U+001A.
            if row.filled().all(|cell| cell.trim_matches(['-', ':', '\x1a']).is_empty())
                || self.is_header(&row)
            {
                continue;
            }
            if row.cell(0).starts_with("# ") {
                comments.add(row.line, "");
                continue;
            }
            anyhow::ensure!(
                row.cells.iter().skip(width).all(String::is_empty),
                "line {} has {} columns, and line {} names {width}: put quotes (\") around texts with `{delimiter}`{}",
                row.line,
                row.cells.len(),
                self.header.line,
                if delimiter == '|' { ", or write `\\|` in Markdown" } else { "" },
            );
            anyhow::ensure!(self.rows.len() < rows_max, "it has more than {rows_max} rows: split it");
            if let Some(cell) = row.cells.iter().skip(named_width).find(|cell| !cell.is_empty()) {
                unnamed.add(row.line, cell);
            }
            self.rows.push(row);
        }
        notes.extend(comments.note("left out as comments"));
        notes.extend(unnamed.note("cells that are ignored, because their column has no name"));
        Ok(())
    }

    /// Whether a record repeats the header. A merged header takes two lines, which may differ in their other columns.
    fn is_header(&self, record: &Record) -> bool {
        let is_second_line = record.line == self.header.last_line + 1;
        has_same_names(record, &self.header)
            || is_second_line && record.cell(self.main) == self.header.cell(self.main)
    }

    /// Names the lines above the header. Fails if a line may be a row.
    fn titles_note(
        &self,
        text: &str,
        delimiter: char,
        format: Format,
        kind: Kind,
    ) -> anyhow::Result<Option<String>> {
        // In plain text, the supposed header may be a section's title or a prompt. Tabs come from a spreadsheet.
        let is_plain = !matches!(format, Format::Table | Format::Sheet) && delimiter != '\t';
        let mut has_title = false;
        let mut titles = NotedRows::default();
        let mut follows_header = false;
        for (line, content) in header::first_lines(text).take_while(|(line, _)| *line < self.header.line) {
            let record = Record::of_line(line, content, delimiter);
            // Some programs name the delimiter for Excel.
            if record.cell(0).starts_with("sep=") {
                continue;
            }
            let is_labelled = record.cell(0).ends_with(':') && self.main > 0;
            let has_columns = record.filled().count() > 1 && !is_labelled;
            let is_in_table = has_columns || self.header.cells.len() == 1;
            let is_row = is_in_table && header::describes_object(record.cell(self.main))
                || follows_header && record.filled().any(header::describes_object)
                || is_plain && (has_title || header::describes_object(record.cell(0)));
            follows_header = kind.fit(&record.cells) != Fit::None;
            let is_header = follows_header && kind.known_columns(&record.cells) > 1;
            anyhow::ensure!(
                !is_row && !is_header,
                "line {line} is above the header in line {}: move the line below the header, or remove it",
                self.header.line
            );
            titles.add(line, &Vec::from_iter(record.filled()).join(" "));
            has_title = true;
        }
        Ok(titles.note("left out as titles above the header"))
    }

    /// Fails at a row that may be the header of another table.
    fn check_for_headers(&self, kind: Kind) -> anyhow::Result<()> {
        let lines_above = [&self.header].into_iter().chain(&self.rows).map(|above| above.last_line);
        let gaps = self.rows.iter().zip(lines_above).map(|(row, above)| row.line > above + 1);
        // Python's CSV writer on Windows puts an empty line after every row.
        let is_double_spaced = gaps.clone().all(|follows_gap| follows_gap);
        let (mut begins_block, mut has_entries, mut has_short_entries) = (false, false, false);
        for (row, follows_gap) in self.rows.iter().zip(gaps) {
            anyhow::ensure!(
                !header::names_columns(row, &self.header, self.main, kind),
                "line {} begins a table with other columns: put that table into a list of its own",
                row.line
            );
            begins_block |= follows_gap && has_entries && !is_double_spaced;
            anyhow::ensure!(
                !(begins_block && header::may_begin_table(row, self.main, has_short_entries)),
                "line {} may be the header of another table: put that table into a list of its own, or remove the empty \
                 line above if the line is a row",
                row.line
            );
            // A title may stand between the empty line and the header.
            if row.filled().count() > 1 || header::describes_object(row.cell(self.main)) {
                (begins_block, has_entries) = (false, true);
                has_short_entries |= header::may_be_name(row.cell(self.main));
            }
        }
        Ok(())
    }
}

pub(crate) fn has_same_names(first: &Record, second: &Record) -> bool {
    let width = first.cells.len().max(second.cells.len());
    (0..width).all(|place| first.cell(place).eq_ignore_ascii_case(second.cell(place)))
}
