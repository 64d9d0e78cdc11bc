//! Converts a sheet to tab-separated text, in which each line has the number of its row.
//!
//! Only filled cells are stored, so a cell in a far corner of the sheet takes no more memory than any other cell.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Context as _;
use calamine::{DataRef, Dimensions};
use sn17_teams::model::batch::api::LIST_ROWS_MAX;

use super::package::{Workbook, damaged};
use crate::cell::{LINE_BREAK, UNCALCULATED};
use crate::notes::{NotedRows, shortened};

/// The number of rows in a sheet, according to the file format.
pub(super) const ROW_NUMBER_MAX: u32 = 1 << 20;
/// Maximum number of filled rows. Titles and headers do not count towards a list's own limit.
const ROWS_MAX: usize = 2 * LIST_ROWS_MAX;
/// Maximum number of filled columns.
pub(crate) const COLUMNS_MAX: usize = 256;
/// Maximum number of filled cells, including the repetitions of merged cells.
const CELLS_MAX: usize = 500_000;
/// Maximum length of all cells together. Many cells can refer to one shared string.
pub(crate) const TEXT_BYTES_MAX: usize = 8 << 20;

/// A row and a column, both counted from 0.
pub(super) type Position = (u32, u32);

#[derive(Debug)]
pub(super) struct Sheet {
    pub(super) name: String,
    pub(super) text: String,
    grid: Grid,
    /// The rows that are left out because they consist of one cell that is merged across columns.
    pub(super) titles: NotedRows,
}

/// The filled cells, by row and column. Both are counted from 0.
#[derive(Debug, Default)]
struct Grid {
    rows: BTreeMap<u32, BTreeMap<u32, String>>,
    columns: BTreeSet<u32>,
    /// Each merged cell, with a cell that repeats it.
    repetitions: Vec<(Position, Position)>,
    cells: usize,
    text_bytes: usize,
}

impl Sheet {
    pub(super) fn read(workbook: &mut Workbook, name: &str) -> anyhow::Result<Self> {
        Self::convert(workbook, name).with_context(|| format!("sheet `{}`", shortened(name)))
    }

    fn convert(workbook: &mut Workbook, name: &str) -> anyhow::Result<Self> {
        let mut grid = Grid::read(workbook, name)?;
        let mut titles = NotedRows::default();
        for region in workbook.merge_cells_by_sheet_name(name).map_err(damaged)? {
            if region.start.0 > region.end.0 || region.start.1 > region.end.1 {
                continue;
            }
            match grid.take_title(region) {
                Some(title) => titles.add(line_of(region.start.0), &title),
                None => grid.fill_down(region)?,
            }
        }
        Ok(Self { name: name.to_owned(), text: grid.to_text(), grid, titles })
    }

    /// The filled columns, which are those of the text.
    pub(super) fn columns(&self) -> impl Iterator<Item = u32> {
        self.grid.columns.iter().copied()
    }

    pub(super) fn rows_within(&self, first: u32, last: u32) -> impl Iterator<Item = u32> {
        self.grid.rows.range(first..).map(|(row, _)| *row).take_while(move |row| *row <= last)
    }

    pub(super) fn has_row(&self, row: u32) -> bool {
        self.grid.rows.contains_key(&row)
    }

    pub(super) fn has_cell(&self, (row, column): Position) -> bool {
        self.grid.rows.get(&row).is_some_and(|cells| cells.contains_key(&column))
    }

    pub(super) fn repetitions(&self) -> &[(Position, Position)] {
        &self.grid.repetitions
    }
}

impl Grid {
    fn read(workbook: &mut Workbook, name: &str) -> anyhow::Result<Self> {
        let mut grid = Self::default();
        let mut cells = workbook.worksheet_cells_reader(name).map_err(damaged)?;
        while let Some(cell) = cells.next_cell_with_formula_metadata().map_err(damaged)? {
            let is_uncalculated = cell.formula.is_some() && cell.value == DataRef::Empty;
            let text = if is_uncalculated { UNCALCULATED.to_owned() } else { text_of(cell.value) };
            grid.count(&text)?;
            if !text.trim().is_empty() {
                grid.insert(cell.pos, text)?;
            }
        }
        Ok(grid)
    }

    fn count(&mut self, text: &str) -> anyhow::Result<()> {
        self.cells += usize::from(!text.is_empty());
        self.text_bytes += text.len();
        anyhow::ensure!(self.cells <= CELLS_MAX, "it has more than {CELLS_MAX} filled cells: split it");
        anyhow::ensure!(
            self.text_bytes <= TEXT_BYTES_MAX,
            "it has more than {TEXT_BYTES_MAX} bytes of text: split it"
        );
        Ok(())
    }

    fn insert(&mut self, (row, column): Position, text: String) -> anyhow::Result<()> {
        if row >= ROW_NUMBER_MAX {
            return Err(damaged("a cell is below the last row"));
        }
        self.rows.entry(row).or_default().insert(column, text);
        self.columns.insert(column);
        anyhow::ensure!(self.rows.len() <= ROWS_MAX, "it has more than {LIST_ROWS_MAX} rows: split it");
        anyhow::ensure!(
            self.columns.len() <= COLUMNS_MAX,
            "it has more than {COLUMNS_MAX} filled columns: remove the columns that the list does not need"
        );
        Ok(())
    }

    /// Removes a row whose only cell is merged across several of the table's columns.
    fn take_title(&mut self, Dimensions { start, end }: Dimensions) -> Option<String> {
        let spans_columns = self.columns.range(start.1..=end.1).nth(1).is_some();
        let row = self.rows.get(&start.0)?;
        if !(spans_columns && row.len() == 1 && row.contains_key(&start.1)) {
            return None;
        }
        self.rows.remove(&start.0)?.into_values().next()
    }

    /// Repeats a merged cell in the region's other filled rows.
    fn fill_down(&mut self, Dimensions { start, end }: Dimensions) -> anyhow::Result<()> {
        let Some(text) = self.rows.get(&start.0).and_then(|row| row.get(&start.1)).cloned() else {
            return Ok(());
        };
        self.count(&text)?;
        let rows: Vec<u32> = self.rows.range(start.0..=end.0).skip(1).map(|(row, _)| *row).collect();
        for row in rows {
            self.count(&text)?;
            self.insert((row, start.1), text.clone())?;
            self.repetitions.push((start, (row, start.1)));
        }
        Ok(())
    }

    fn to_text(&self) -> String {
        let mut text = String::new();
        let mut next_row = 0;
        for (row, cells) in &self.rows {
            text.extend((next_row..*row).map(|_| '\n'));
            let cell = |column| cells.get(column).map(|cell| escaped(cell)).unwrap_or_default();
            text.push_str(&self.columns.iter().map(cell).collect::<Vec<_>>().join("\t"));
            text.push('\n');
            next_row = row + 1;
        }
        text
    }
}

pub(super) fn line_of(row: u32) -> usize {
    row as usize + 1
}

fn text_of(value: DataRef<'_>) -> String {
    match value {
        DataRef::String(text) | DataRef::DateTimeIso(text) | DataRef::DurationIso(text) => text,
        DataRef::SharedString(text) => text.to_owned(),
        DataRef::Int(number) => number.to_string(),
        DataRef::Float(number) => text_of_number(number),
        DataRef::DateTime(date) => text_of_number(date.as_f64()),
        DataRef::Bool(is_true) => is_true.to_string().to_uppercase(),
        DataRef::Error(error) => error.to_string(),
        DataRef::Empty => String::new(),
    }
}

/// Rounds to the 15 digits that a spreadsheet shows, so that 0.1 + 0.2 is 0.3.
fn text_of_number(number: f64) -> String {
    format!("{number:.14e}").parse().unwrap_or(number).to_string()
}

fn escaped(cell: &str) -> String {
    let cell = cell.trim().replace('\n', LINE_BREAK.encode_utf8(&mut [0; 4])).replace(char::is_control, " ");
    if cell.contains('"') { format!("\"{}\"", cell.replace('"', "\"\"")) } else { cell }
}
