//! Splits text into records with the `csv` crate, and finds the quoting mistakes that the crate tolerates.

use anyhow::Context as _;

use crate::cell::has_article;

pub(crate) const DELIMITERS: [char; 4] = [',', ';', '\t', '|'];
/// The delimiter of a table with one column, whose cells may have any punctuation.
pub(crate) const NO_DELIMITER: char = '\x1f';
/// Maximum number of columns, which is a spreadsheet's.
const COLUMNS_MAX: usize = 16_384;

/// A header or a row.
#[derive(Clone, Debug)]
pub(crate) struct Record {
    /// The line in which the record begins, counted from 1.
    pub(crate) line: usize,
    pub(crate) last_line: usize,
    /// Without their surrounding whitespace.
    pub(crate) cells: Vec<String>,
}

impl Record {
    /// Splits one line on its own, because a title may have a stray quote.
    pub(crate) fn of_line(line: usize, content: &str, delimiter: char) -> Self {
        let record = reader(content, delimiter).into_records().flatten().next().unwrap_or_default();
        let cells = record.iter().take(COLUMNS_MAX).map(|cell| cell.trim().to_owned()).collect();
        Self { line, last_line: line, cells }
    }

    /// A row may leave out its last cells.
    pub(crate) fn cell(&self, place: usize) -> &str {
        self.cells.get(place).map_or("", String::as_str)
    }

    /// A cell without what makes a spreadsheet take it for text, as in `="007"` and `'=1+1`.
    pub(crate) fn value(&self, place: usize) -> &str {
        let cell = self.cell(place);
        let quoted = cell.trim_start_matches('=').strip_prefix('"').and_then(|rest| rest.strip_suffix('"'));
        let marked = cell.strip_prefix('\'').filter(|rest| rest.starts_with(['=', '+', '-', '@']));
        quoted.filter(|inner| !inner.contains('"')).or(marked).unwrap_or(cell)
    }

    pub(crate) fn filled(&self) -> impl Iterator<Item = &str> {
        self.cells.iter().map(String::as_str).filter(|cell| !cell.is_empty())
    }
}

/// The records below a line of a text that ends with a line break.
pub(crate) fn records_below(
    text: &str,
    line_above: usize,
    delimiter: char,
) -> impl Iterator<Item = anyhow::Result<Record>> {
    let start: usize = text.split_inclusive('\n').take(line_above).map(str::len).sum();
    let text = text[start..].trim_start_matches('\u{feff}');
    reader(text, delimiter).into_records().map(move |record| {
        let record = record.context("its rows cannot be read")?;
        let position = record.position().context("a row has no position")?;
        // The position is the end of the previous record, and empty lines may follow that record.
        let rest = text.get(usize::try_from(position.byte())?..).unwrap_or_default();
        let source = rest.trim_start_matches('\n');
        let line = line_above + usize::try_from(position.line())? + rest.len() - source.len();
        anyhow::ensure!(record.len() <= COLUMNS_MAX, "line {line} has more than {COLUMNS_MAX} columns");
        check_quotes(&record, line, source, delimiter)?;
        let last_line = line + record.as_slice().matches('\n').count();
        Ok(Record { line, last_line, cells: record.iter().map(|cell| cell.trim().to_owned()).collect() })
    })
}

fn reader(text: &str, delimiter: char) -> csv::Reader<&[u8]> {
    let delimiter = u8::try_from(delimiter).unwrap_or(b',');
    csv::ReaderBuilder::new()
        .delimiter(delimiter)
        .has_headers(false)
        .flexible(true)
        .from_reader(text.as_bytes())
}

/// After an unclosed quote, the crate reads on to the next quote or to the end of the text, and so merges rows. The crate also
/// drops the quotes of `"Welcome" mat`.
fn check_quotes(
    record: &csv::StringRecord,
    line: usize,
    mut source: &str,
    delimiter: char,
) -> anyhow::Result<()> {
    let lines = 1 + record.as_slice().matches('\n').count();
    for (place, cell) in record.iter().enumerate() {
        let is_cut = cell.trim_start().starts_with('"') && cell.matches('"').count() == 1;
        source = after_cell(source, cell).filter(|_| !is_cut).with_context(|| {
            format!(
                "line {line} has a quote (\") that is not closed, or text beside a cell's quotes: put quotes around the whole \
                 cell, and double each quote inside it"
            )
        })?;
        anyhow::ensure!(
            !may_hold_rows(cell, place, delimiter),
            "line {line} has a quote (\") that is closed only in line {}: close the quote, or remove the line breaks if \
             these lines are one cell",
            line + lines - 1
        );
    }
    Ok(())
}

/// The source after a cell and its delimiter. None if the cell begins with a quote, but does not end with that quote's partner.
fn after_cell<'a>(source: &'a str, cell: &str) -> Option<&'a str> {
    let mut bytes = cell.len();
    if let Some(inside) = source.strip_prefix('"') {
        // Spaces after the closing quote become a part of the cell.
        inside.strip_prefix(&cell.trim_end().replace('"', "\"\""))?.trim_start().strip_prefix('"')?;
        bytes += cell.matches('"').count() + 2;
    }
    Some(source.get(bytes + 1..).unwrap_or_default())
}

/// Whether the later lines of a validly quoted cell look like rows, as when the closing quote is the inch mark in `12"`.
fn may_hold_rows(cell: &str, place: usize, delimiter: char) -> bool {
    let Some((_, later_lines)) = cell.split_once('\n') else { return false };
    let ends_with_inches = later_lines.ends_with(|last: char| last.is_numeric());
    later_lines.lines().any(|line| {
        let mut cells = line.split(delimiter);
        if !ends_with_inches {
            // With several columns, only a prompt after a delimiter is evidence of a row.
            return cells.skip(usize::from(delimiter != NO_DELIMITER)).any(has_article);
        }
        let reaches_column = line.matches(delimiter).count() == place;
        reaches_column
            || has_tight_delimiter(line, &[delimiter])
            || cells.any(|cell| has_article(cell.trim()))
    })
}

/// Programs write no space after a delimiter, but people write a space after a comma.
pub(crate) fn has_tight_delimiter(text: &str, delimiters: &[char]) -> bool {
    let starts_cell = |first: char| first.is_alphabetic() || first == '"';
    text.lines().any(|line| {
        !line.contains("://") && line.split(delimiters).skip(1).any(|cell| cell.starts_with(starts_cell))
    })
}
