//! Tables of which several columns are wanted, as spreadsheets save them and as people type them.

use anyhow::Context as _;

use crate::delimited::{DELIMITERS, LINES_ABOVE_MAX, first_line, reader};

/// Maximum number of columns, which is a spreadsheet's. A longer line is no header.
pub(crate) const COLUMNS_MAX: usize = 16_384;
/// A last row that no text has. If it turns up within a cell, that cell's quote was never closed.
const END: &str = "\0";

/// What a column may be called, the best name first: in lower case, without spaces and punctuation.
pub type Names = &'static [&'static str];

/// The line with the names of the columns.
#[derive(Debug)]
pub struct Header<const N: usize> {
    pub line: usize,
    /// As they are written.
    pub names: Vec<String>,
    /// Where each of the wanted columns is.
    pub places: [Option<usize>; N],
    delimiter: char,
}

#[derive(Debug, PartialEq, Eq)]
pub struct Row<const N: usize> {
    /// The line in which it begins.
    pub line: usize,
    /// One for each wanted column; empty if the table has no such column.
    pub cells: [String; N],
}

/// All cells of a row, whichever table the row belongs to.
#[derive(Debug)]
pub(crate) struct Record {
    /// The line in which it begins.
    pub line: usize,
    pub cells: Vec<String>,
}

impl<const N: usize> Header<N> {
    /// Of the first lines, the one that names the most wanted columns. A title may stand above it.
    pub fn find(text: &str, wanted: &[Names; N]) -> Option<Self> {
        let mut best = None;
        let mut best_merit = None;
        for (line, content) in first_lines(text) {
            for delimiter in DELIMITERS {
                let names = cells_of(content, delimiter);
                let plain: Vec<String> = names.iter().map(|name| plain_name(name)).collect();
                let place_of = |known: &&str| plain.iter().position(|name| name == known);
                let places = wanted.map(|column| column.iter().find_map(place_of));
                let header = Self { line, names, places, delimiter };
                // A title such as "Prompts" names a column too, but by a lesser name or alone in its line.
                let best_names = wanted.iter().filter_map(|column| place_of(column.first()?)).count();
                let filled = plain.iter().filter(|name| !name.is_empty()).count();
                let merit = Some([header.found(), best_names, filled]);
                if header.found() > 0 && merit > best_merit {
                    best_merit = merit;
                    best = Some(header);
                }
            }
        }
        best
    }

    /// The header of a table that has none: the wanted columns are the first `N`.
    pub(crate) fn absent(delimiter: char) -> Self {
        Self { line: 0, names: vec![String::new(); N], places: std::array::from_fn(Some), delimiter }
    }

    /// The header in a line that is known to be one, without wanted columns.
    pub(crate) fn of_line(line: usize, content: &str, delimiter: char) -> Self {
        Self { line, names: cells_of(content, delimiter), places: [None; N], delimiter }
    }

    /// The same header with other wanted columns.
    pub(crate) fn with_places<const M: usize>(&self, places: [Option<usize>; M]) -> Header<M> {
        Header { line: self.line, names: self.names.clone(), places, delimiter: self.delimiter }
    }

    /// The number of wanted columns that it has.
    pub fn found(&self) -> usize {
        self.places.iter().flatten().count()
    }

    /// The names of the other columns.
    pub fn ignored(&self) -> Vec<&str> {
        let others = self.names.iter().enumerate().filter(|(place, _)| !self.places.contains(&Some(*place)));
        others.map(|(_, name)| name.as_str()).filter(|name| !name.is_empty()).collect()
    }

    /// The rows below it, without empty ones, comments and repeated headers. A row may leave out its last cells.
    pub fn rows(&self, text: &str, rows_max: usize) -> anyhow::Result<Vec<Row<N>>> {
        let below: String = text.split_inclusive('\n').skip(self.line).chain(["\n", END]).collect();
        let below = below.trim_start_matches('\u{feff}');
        // One column may have any punctuation.
        let delimiter = if self.names.len() == 1 { '\x1f' } else { self.delimiter };
        let mut rows = Vec::new();
        for record in reader(delimiter).from_reader(below.as_bytes()).records() {
            let record = record.context("its rows cannot be read")?;
            let line = self.line + record.position().map_or(0, |at| first_line(below, at));
            if self.is_filler(&record) {
                continue;
            }
            self.check(&record, line)?;
            anyhow::ensure!(rows.len() < rows_max, "it has more than {rows_max} rows: split it");
            let cell = |place: Option<usize>| place.and_then(|place| record.get(place)).unwrap_or_default();
            rows.push(Row { line, cells: self.places.map(|place| as_shown(cell(place)).to_owned()) });
        }
        Ok(rows)
    }

    /// The lines above it that have text. Each line is split on its own, because a title may have a stray quote.
    pub(crate) fn records_above(&self, text: &str) -> impl Iterator<Item = Record> {
        let above = first_lines(text).take_while(|(line, _)| *line < self.line);
        above.map(|(line, content)| Record { line, cells: cells_of(content, self.delimiter) })
    }

    /// The rows below it, unchecked.
    pub(crate) fn records_below(&self, text: &str) -> impl Iterator<Item = Record> {
        let start = text.split_inclusive('\n').take(self.line).map(str::len).sum();
        let below = text[start..].trim_start_matches('\u{feff}');
        let records =
            reader(self.delimiter).from_reader(below.as_bytes()).into_records().map_while(Result::ok);
        records.map(move |record| Record {
            line: self.line + record.position().map_or(0, |at| first_line(below, at)),
            cells: record.iter().take(COLUMNS_MAX).map(str::to_owned).collect(),
        })
    }

    fn is_filler(&self, record: &csv::StringRecord) -> bool {
        let first = record.get(0).unwrap_or_default();
        // Markdown draws a line below the names.
        let is_blank = record.iter().all(|cell| cell.trim_matches(['-', ':', '\x1a']).is_empty());
        let is_header = record.iter().map(plain_name).eq(self.names.iter().map(|name| plain_name(name)));
        first == END || first.starts_with("# ") || is_blank || is_header
    }

    fn check(&self, record: &csv::StringRecord, line: usize) -> anyhow::Result<()> {
        let is_cut = |cell: &str| cell.starts_with('"') && cell.matches('"').count() == 1;
        anyhow::ensure!(
            !record.iter().any(|cell| cell.contains(END) || is_cut(cell)),
            "line {line} has a quote (\") that is not closed, or a space before one: correct that"
        );
        let fits = record.iter().skip(self.names.len()).all(str::is_empty);
        anyhow::ensure!(fits || self.line > 0, "line {line} has more than {N} columns: add a header");
        anyhow::ensure!(
            fits,
            "line {line} has {} columns, and line {} names {}: put quotes (\") around texts with `{}`",
            record.len(),
            self.line,
            self.names.len(),
            self.delimiter
        );
        Ok(())
    }
}

/// Whether most of the first lines have several cells.
pub fn has_several(text: &str) -> bool {
    DELIMITERS.into_iter().any(|delimiter| {
        let filled = |line| cells_of(line, delimiter).iter().filter(|cell| !cell.is_empty()).count();
        2 * first_lines(text).filter(|(_, line)| filled(line) > 1).count() > first_lines(text).count()
    })
}

fn first_lines(text: &str) -> impl Iterator<Item = (usize, &str)> {
    let lines = (1..).zip(text.lines());
    lines.filter(|(_, line)| line.contains(char::is_alphanumeric)).take(LINES_ABOVE_MAX)
}

fn cells_of(line: &str, delimiter: char) -> Vec<String> {
    if line.matches(delimiter).count() >= COLUMNS_MAX {
        return Vec::new();
    }
    let record = reader(delimiter).from_reader(line.as_bytes()).into_records().flatten().next();
    record.iter().flatten().map(str::to_owned).collect()
}

/// `Image URL (optional)` as `imageurl`. Delimiters stay, so that a line which is split by the wrong one names nothing.
pub fn plain_name(name: &str) -> String {
    let without_remark = name.strip_suffix(')').and_then(|name| name.rsplit_once('('));
    let name = without_remark.map_or(name, |(name, _)| name).to_lowercase();
    name.chars().filter(|letter| letter.is_alphanumeric() || DELIMITERS.contains(letter)).collect()
}

/// A cell without what makes a spreadsheet take it for text, as in `="007"` and `'=1+1`.
fn as_shown(cell: &str) -> &str {
    let quoted = cell.trim_start_matches('=').strip_prefix('"').and_then(|rest| rest.strip_suffix('"'));
    let marked = cell.strip_prefix('\'').filter(|rest| rest.starts_with(['=', '+', '-', '@']));
    quoted.filter(|inner| !inner.contains('"')).or(marked).unwrap_or(cell)
}

#[cfg(test)]
mod tests {
    use super::*;

    const WANTED: [Names; 2] = [&["name"], &["prompt", "description"]];

    fn cells(text: &str) -> Result<Vec<[String; 2]>, String> {
        let rows = Header::find(text, &WANTED).unwrap().rows(text, 2).map_err(|error| error.to_string())?;
        Ok(rows.into_iter().map(|row| row.cells).collect())
    }

    #[test]
    fn ordinary_tables_give_the_clean_one() {
        for text in [
            "name,prompt\n007,\"a boat, red\"\n,a pot",
            "sep=;\nPrompt;;\n;;\nName;Prompt (English);Notes for the new artist\n=\"007\";a boat, red;x\n;;\n;a pot\n",
            "description\tPROMPT\tname\nx\ta boat, red\t007\n\n# later\ny\ta pot\n",
            "| name | prompt |\n| --- | :-- |\n| 007 | a boat, red |\n| | a pot |\n",
            "name,prompt\n007,\"a boat, red\",,\n\u{feff}name,prompt\n, \"a pot\"\n",
        ] {
            assert_eq!(cells(text).unwrap(), [["007", "a boat, red"], ["", "a pot"]], "{text}");
        }
    }

    #[test]
    fn a_table_that_could_be_misread_or_is_too_long_is_refused() {
        for (text, words) in [
            ("name,prompt\n\nboat,a boat, red\n", "line 3 has 3 columns, and line 1 names 2"),
            ("name,prompt\nboat,\"a boat\npot,a pot\n", "line 2 has a quote"),
            ("name,prompt,tags\nboat, \"a boat, red\"\n", "line 2 has a quote"),
            ("prompt\na\nb\nc\n", "it has more than 2 rows"),
        ] {
            let error = cells(text).unwrap_err();
            assert!(error.starts_with(words), "{error}");
        }
    }

    #[test]
    fn neither_a_title_nor_a_row_is_taken_for_the_header() {
        for title in ["Prompt,", "Description"] {
            assert_eq!(cells(&format!("{title}\nid,prompt\n1,a pot")).unwrap(), [["", "a pot"]]);
        }
        assert_eq!(cells("prompt\nsign, description").unwrap(), [["", "sign, description"]]);
    }

    #[test]
    fn a_header_is_no_wider_than_a_spreadsheet() {
        let is_found = |commas| Header::find(&format!("name{}", ",".repeat(commas)), &WANTED).is_some();
        assert_eq!([COLUMNS_MAX - 1, COLUMNS_MAX].map(is_found), [true, false]);
    }
}
