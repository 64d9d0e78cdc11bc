//! Reads the appearance of a sheet, which calamine does not offer within limits.
//!
//! The values do not depend on this second pass. If it fails, the list is still read, with a note.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::{Range, RangeInclusive};

use super::drawing::{self, Anchor};
use super::parts::{Parts, resolve};
use super::runs::Runs;
use super::sheet::{Position, ROW_NUMBER_MAX, Sheet, line_of};
use super::styles::{Style, Styles};
use super::xml::{self, Attributes, Node, Step};
use crate::appearance::{Appearance, Look};

/// Maximum number of cells that links, pictures and hidden columns cover together. Their ranges may overlap.
pub(crate) const COVERED_CELLS_MAX: usize = 500_000;
/// The height of a row in points, unless the row has its own.
const ROW_HEIGHT: f64 = 15.0;
/// The functions with which Excel, Google Sheets and WPS Office show a picture.
const PICTURE_FUNCTIONS: [&str; 2] = ["IMAGE(", "DISPIMG("];

/// The cell that is being read.
#[derive(Debug, Default)]
struct Cell {
    kind: String,
    style: Style,
    runs: Runs,
    is_link: bool,
    is_picture: bool,
    shared_formula: Option<u32>,
}

#[derive(Debug)]
struct Scan<'a> {
    sheet: &'a Sheet,
    /// The filled columns, in the order of their places.
    columns: Vec<u32>,
    styles: Styles,
    strings: Vec<Runs>,
    position: Position,
    cell: Cell,
    /// The shared formulas that are links.
    link_formulas: BTreeSet<u32>,
    /// The heights of the filled rows that have their own.
    heights: BTreeMap<u32, f64>,
    drawing_id: Option<String>,
    covered_cells: usize,
    has_conditional_strike: bool,
    appearance: Appearance,
}

/// Returns the appearance, and notes about what could not be determined.
pub(super) fn read(bytes: &[u8], sheet: &Sheet) -> (Appearance, Vec<String>) {
    let mut scan = Scan::new(sheet);
    let mut notes = Vec::new();
    if scan.read_parts(bytes).is_err() {
        notes.push(
            "some of the sheet's formatting cannot be read, so hidden or struck-through rows may be included, and \
             units in number formats may be missed (copy the list to a new workbook)"
                .to_owned(),
        );
    }
    if scan.has_conditional_strike {
        notes.push(
            "rows that conditional formatting strikes through are included (hide or filter them to leave them out)"
                .to_owned(),
        );
    }
    scan.repeat_merged_looks();
    (scan.appearance, notes)
}

impl<'a> Scan<'a> {
    fn new(sheet: &'a Sheet) -> Self {
        Self {
            sheet,
            columns: sheet.columns().collect(),
            styles: Styles::default(),
            strings: Vec::new(),
            position: (0, 0),
            cell: Cell::default(),
            link_formulas: BTreeSet::new(),
            heights: BTreeMap::new(),
            drawing_id: None,
            covered_cells: 0,
            has_conditional_strike: false,
            appearance: Appearance::default(),
        }
    }

    fn read_parts(&mut self, bytes: &[u8]) -> anyhow::Result<()> {
        let mut parts = Parts::open(bytes)?;
        let workbook = parts.workbook_path()?;
        let path = parts.sheet_path(&workbook, &self.sheet.name)?;
        // Hidden rows can be found without the fonts.
        let fonts = self.read_fonts(&mut parts, &workbook);
        xml::walk(&parts.read(&path)?, |step| self.visit(step))?;
        if let Some(id) = &self.drawing_id {
            let path = parts.related_path(&path, id)?;
            drawing::for_each_picture(&parts.read(&path)?, |anchor| self.add_floating_picture(anchor))?;
        }
        fonts
    }

    fn read_fonts(&mut self, parts: &mut Parts<'_>, workbook: &str) -> anyhow::Result<()> {
        self.styles = Styles::read(&parts.read(&resolve(workbook, "styles.xml"))?)?;
        self.strings = Runs::of_shared_strings(&parts.read(&resolve(workbook, "sharedStrings.xml"))?)?;
        Ok(())
    }

    fn visit(&mut self, step: Step<'_>) -> anyhow::Result<()> {
        match step {
            ("cols", "col", Node::Open(columns)) => self.open_columns(columns)?,
            ("sheetData", "row", Node::Open(row)) => self.open_row(row),
            ("sheetData", "row", Node::Close) => self.position = (self.position.0.saturating_add(1), 0),
            ("row", "c", Node::Open(cell)) => self.open_cell(cell),
            ("row", "c", Node::Close) => self.close_cell()?,
            ("c", "f", Node::Open(formula)) => self.cell.shared_formula = formula.number("si"),
            ("c", "f", Node::Text(formula)) => self.read_formula(formula),
            ("c", "v", Node::Text(index)) if self.cell.kind == "s" => {
                let runs = index.trim().parse().ok().and_then(|index: usize| self.strings.get(index));
                self.cell.runs = runs.copied().unwrap_or_default();
            }
            ("hyperlinks", "hyperlink", Node::Open(link)) => self.add_link(link)?,
            ("worksheet", "drawing", Node::Open(drawing)) => self.drawing_id = drawing.text("id"),
            (_, "cfRule", Node::Open(rule)) => {
                self.has_conditional_strike |=
                    rule.number("dxfId").is_some_and(|index| self.styles.is_conditional_struck(index));
            }
            _ => self.cell.runs.visit(step),
        }
        Ok(())
    }

    fn open_columns(&mut self, columns: Attributes<'_>) -> anyhow::Result<()> {
        if columns.flag("hidden") == Some(true) {
            let [first, last] =
                ["min", "max"].map(|name| columns.number(name).unwrap_or(0_u32).saturating_sub(1));
            let places = self.cover(first..=last)?;
            self.appearance.hidden_places.extend(places);
        }
        Ok(())
    }

    fn open_row(&mut self, row: Attributes<'_>) {
        let index = row.number("r").map_or(self.position.0, |number: u32| number.saturating_sub(1));
        self.position = (index, 0);
        let height: Option<f64> = row.number("ht");
        let is_hidden = row.flag("hidden") == Some(true) || height.is_some_and(|height| height <= 0.0);
        if self.sheet.has_row(index) {
            self.heights.extend(height.map(|height| (index, height)));
            self.appearance.hidden_lines.extend(is_hidden.then(|| line_of(index)));
        }
    }

    fn open_cell(&mut self, cell: Attributes<'_>) {
        self.position = cell.text("r").as_deref().and_then(position_of).unwrap_or(self.position);
        let kind = cell.text("t").unwrap_or_default();
        self.cell = Cell {
            // Excel stores a picture in a cell as an error with value metadata.
            is_picture: kind == "e" && cell.text("vm").is_some(),
            style: self.styles.of_cell(cell.number("s").unwrap_or(0)),
            kind,
            ..Cell::default()
        };
    }

    fn read_formula(&mut self, formula: &str) {
        let formula = formula.to_ascii_uppercase();
        let call = formula.trim_start_matches("_XLFN.");
        self.cell.is_picture |= PICTURE_FUNCTIONS.iter().any(|function| call.starts_with(function));
        if formula.contains("HYPERLINK(") {
            self.cell.is_link = true;
            self.link_formulas.extend(self.cell.shared_formula);
        }
    }

    fn close_cell(&mut self) -> anyhow::Result<()> {
        let cell = std::mem::take(&mut self.cell);
        let (row, column) = self.position;
        self.position.1 = column.saturating_add(1);
        let look = Look {
            strike: cell.runs.strike(cell.style.is_struck),
            is_link: cell.is_link || cell.shared_formula.is_some_and(|id| self.link_formulas.contains(&id)),
            is_number: matches!(cell.kind.as_str(), "" | "n"),
            format: cell.style.format,
        };
        if let Some(key) = self.key_of((row, column)).filter(|_| !look.is_plain()) {
            self.appearance.looks.insert(key, look);
        }
        if cell.is_picture { self.add_picture(row, column..=column) } else { Ok(()) }
    }

    fn add_link(&mut self, link: Attributes<'_>) -> anyhow::Result<()> {
        let range = link.text("ref").unwrap_or_default();
        let (first, last) = range.split_once(':').unwrap_or((&range, &range));
        let Some((first, last)) = position_of(first).zip(position_of(last)) else { return Ok(()) };
        for row in self.sheet.rows_within(first.0, last.0) {
            for place in self.cover(first.1..=last.1)? {
                if let Some(key) = self.key_of((row, self.columns[place])) {
                    self.appearance.looks.entry(key).or_default().is_link = true;
                }
            }
        }
        Ok(())
    }

    fn add_floating_picture(&mut self, anchor: Anchor) -> anyhow::Result<()> {
        let row = anchor.row(|row| self.heights.get(&row).copied().unwrap_or(ROW_HEIGHT));
        self.add_picture(row, anchor.columns())
    }

    fn add_picture(&mut self, row: u32, columns: RangeInclusive<u32>) -> anyhow::Result<()> {
        let places = self.cover(columns)?;
        if row < ROW_NUMBER_MAX {
            self.appearance.pictures.entry(line_of(row)).or_default().extend(places);
        }
        Ok(())
    }

    fn repeat_merged_looks(&mut self) {
        for (origin, copy) in self.sheet.repetitions() {
            let Some((origin, copy)) = self.key_of(*origin).zip(self.key_of(*copy)) else { continue };
            self.appearance.merged_lines.insert(copy.0);
            match self.appearance.looks.get(&origin).cloned() {
                Some(look) => self.appearance.looks.insert(copy, look),
                None => self.appearance.looks.remove(&copy),
            };
        }
    }

    /// The places of the filled columns in a range, which count towards the limit.
    fn cover(&mut self, columns: RangeInclusive<u32>) -> anyhow::Result<Range<usize>> {
        let start = self.columns.partition_point(|column| column < columns.start());
        let places = start..self.columns.partition_point(|column| column <= columns.end());
        self.covered_cells += places.len().max(1);
        anyhow::ensure!(self.covered_cells <= COVERED_CELLS_MAX, "it has too many links and images");
        Ok(places)
    }

    /// The line and place of a filled cell.
    fn key_of(&self, position: Position) -> Option<(usize, usize)> {
        let place = self.columns.binary_search(&position.1).ok()?;
        self.sheet.has_cell(position).then(|| (line_of(position.0), place))
    }
}

/// `C4` as (3, 2).
fn position_of(reference: &str) -> Option<Position> {
    let (letters, digits) = reference.split_at(reference.find(|letter: char| letter.is_ascii_digit())?);
    let add_letter =
        |column: u32, letter: char| column.checked_mul(26)?.checked_add(letter.to_digit(36)? - 9);
    let column = letters.chars().try_fold(0, add_letter)?;
    Some((digits.parse::<u32>().ok()?.checked_sub(1)?, column.checked_sub(1)?))
}
