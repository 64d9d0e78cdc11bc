//! Reads the size, height, pivot and triangle budget of rows.
//!
//! A word that is no value gets a note, and the row is still generated, because a list may have a `Size` or `Origin` column with
//! another meaning. A number that may be another length than the reader would take it for stops the reader.

use sn17_teams::model::asset::MeshSettings;
use sn17_teams::model::mesh_export::{Origin, SIZES_MM, TRIANGLES};

use crate::notes::{NotedRows, shortened};

/// A length without a unit that is below this many millimetres was probably meant in metres.
const PLAUSIBLE_MM_MIN: f32 = 10.0;
/// Group separators that cannot be decimal separators.
const SPACERS: [char; 6] = [' ', '\u{a0}', '\u{202f}', '\'', '’', '_'];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Unit {
    Millimetre,
    Centimetre,
    Metre,
    Inch,
    Foot,
}

impl Unit {
    const fn millimetres(self) -> f64 {
        match self {
            Self::Millimetre => 1.0,
            Self::Centimetre => 10.0,
            Self::Metre => 1000.0,
            Self::Inch => 25.4,
            Self::Foot => 304.8,
        }
    }
}

/// `word` is in lower case.
pub(crate) fn unit(word: &str) -> Option<Unit> {
    match word.strip_suffix('s').unwrap_or(word) {
        "mm" | "millimetre" | "millimeter" => Some(Unit::Millimetre),
        "cm" | "centimetre" | "centimeter" => Some(Unit::Centimetre),
        "m" | "metre" | "meter" => Some(Unit::Metre),
        "in" | "inch" | "inche" | "\"" => Some(Unit::Inch),
        "ft" | "foot" | "feet" => Some(Unit::Foot),
        _ => None,
    }
}

/// `word` is in lower case.
pub(crate) fn is_length_unit(word: &str) -> bool {
    unit(word).is_some()
}

/// Such as `k` or `tris`, in lower case.
pub(crate) fn is_budget_unit(word: &str) -> bool {
    !word.is_empty() && matches!(budget_factor(word), "" | "k" | "m")
}

/// Reads the mesh settings of a table's rows, and collects the values that are ignored.
#[derive(Debug, Default)]
pub(crate) struct MeshReader {
    size_unit: Option<Unit>,
    height_unit: Option<Unit>,
    /// Whether other rows name their units in a column, so that a bare number need not be in millimetres.
    has_unit_column: bool,
    bad_lengths: NotedRows,
    sizes_beside_heights: NotedRows,
    bad_origins: NotedRows,
    bad_budgets: NotedRows,
}

impl MeshReader {
    /// The units are those in the header.
    pub(crate) fn new(size_unit: Option<Unit>, height_unit: Option<Unit>, has_unit_column: bool) -> Self {
        Self { size_unit, height_unit, has_unit_column, ..Self::default() }
    }

    /// The row's own units apply where neither the cell nor the header has a unit.
    pub(crate) fn read(
        &mut self,
        line: usize,
        [size, height, origin, triangles]: [&str; 4],
        [size_unit, height_unit]: [Option<Unit>; 2],
    ) -> anyhow::Result<MeshSettings> {
        let mut mesh = MeshSettings {
            size: None,
            height: self.length(line, height, self.height_unit.or(height_unit))?,
            origin: noting(read_origin(origin), line, origin, &mut self.bad_origins),
            triangles: noting(read_triangles(triangles), line, triangles, &mut self.bad_budgets),
        };
        if mesh.height.is_none() {
            mesh.size = self.length(line, size, self.size_unit.or(size_unit))?;
        } else if !size.is_empty() {
            self.sizes_beside_heights.add(line, size);
        }
        Ok(mesh)
    }

    fn length(&mut self, line: usize, cell: &str, header_unit: Option<Unit>) -> anyhow::Result<Option<f32>> {
        let length = read_length(cell, header_unit);
        let has_nonzero_digit = cell.contains(|digit: char| digit.is_numeric() && digit != '0');
        let is_clear = match length {
            Some(_) if header_unit.is_some() => true,
            Some(_) if self.has_unit_column => !split_number(cell).1.is_empty(),
            Some(length) => !lacks_unit(cell, length),
            // People write 0 or a negative number for "no value".
            None => cell.starts_with('-') || !has_nonzero_digit,
        };
        anyhow::ensure!(
            is_clear,
            "line {line} has the unclear length `{}`: write one length from {} to {} mm with its unit, such as `400 mm` \
             or `2.1 m`, or put the unit into the header, as in `Height (m)`",
            shortened(cell),
            SIZES_MM.start(),
            SIZES_MM.end()
        );
        Ok(noting(length, line, cell, &mut self.bad_lengths))
    }

    pub(crate) fn notes(&self) -> impl Iterator<Item = String> {
        let notes = [
            self.bad_lengths.note(&format!(
                "sizes and heights that are ignored (write one length from {} to {} mm, such as `400`, `40 cm` or `0.4 m`)",
                SIZES_MM.start(),
                SIZES_MM.end()
            )),
            self.sizes_beside_heights.note("sizes that are ignored because the row has a height"),
            self.bad_origins.note("pivots that are ignored (write `base`, `center` or `source`)"),
            self.bad_budgets.note(&format!(
                "triangle budgets that are ignored (write one number from {} to {}, such as `5000` or `5k`)",
                TRIANGLES.start(),
                TRIANGLES.end()
            )),
        ];
        notes.into_iter().flatten()
    }
}

fn noting<T>(value: Option<T>, line: usize, cell: &str, ignored: &mut NotedRows) -> Option<T> {
    if value.is_none() && !cell.is_empty() {
        ignored.add(line, cell);
    }
    value
}

/// Reads a pivot, such as `base` or `Bottom centre`.
pub fn read_origin(cell: &str) -> Option<Origin> {
    match cell.to_lowercase().replace(['-', '_'], " ").as_str() {
        "bottom" | "bottom center" | "bottom centre" | "floor" | "ground" => Some(Origin::Base),
        "middle" => Some(Origin::Center),
        "original" => Some(Origin::Source),
        name => name.parse().ok(),
    }
}

/// Reads a length such as `400` or `40 cm`, and returns it in millimetres.
pub fn read_millimetres(text: &str) -> Option<f32> {
    read_length(text, None)
}

/// Whether a length has no unit, and is so small that it was probably not meant in millimetres.
pub fn lacks_unit(text: &str, millimetres: f32) -> bool {
    millimetres < PLAUSIBLE_MM_MIN && split_number(text).1.is_empty()
}

fn read_length(cell: &str, header_unit: Option<Unit>) -> Option<f32> {
    let (number, suffix) = split_number(cell);
    let unit = if suffix.is_empty() { header_unit.unwrap_or(Unit::Millimetre) } else { unit(&suffix)? };
    let count = match (as_decimal(&number), as_grouped(&number), unit) {
        (Some(decimal), None, _) | (Some(decimal), Some(_), Unit::Metre) => decimal,
        (None, grouped, _) => grouped?,
        // `1.200 mm` and `1,200 cm` mean different lengths in different countries.
        (Some(_), Some(grouped), Unit::Millimetre) => number.contains(',').then_some(grouped)?,
        (Some(decimal), Some(_), _) => number.contains('.').then_some(decimal)?,
    };
    #[expect(clippy::cast_possible_truncation, reason = "the range is checked next")]
    let length = (count * unit.millimetres()) as f32;
    SIZES_MM.contains(&length).then_some(length)
}

/// Reads a triangle budget, such as `5,000` or `5k`.
pub fn read_triangles(cell: &str) -> Option<u32> {
    let (number, suffix) = split_number(cell.trim_start_matches(['<', '=', '≤', '~', ' ']));
    let count = match budget_factor(&suffix) {
        "" => as_grouped(&number).or_else(|| as_decimal(&number))?,
        "k" => as_decimal(&number)? * 1e3,
        "m" => as_decimal(&number)? * 1e6,
        _ => return None,
    };
    format!("{count:.0}").parse().ok().filter(|count| TRIANGLES.contains(count))
}

/// `k tris` as `k`.
fn budget_factor(suffix: &str) -> &str {
    let nouns = ["triangles", "tris", "polygons", "polys"];
    nouns.iter().find_map(|noun| suffix.strip_suffix(noun)).unwrap_or(suffix).trim_end()
}

/// The leading number, with a space as its only spacer, and the rest in lower case.
fn split_number(cell: &str) -> (String, String) {
    let is_numeric =
        |letter: char| letter.is_ascii_digit() || ".,".contains(letter) || SPACERS.contains(&letter);
    let end = cell.find(|letter| !is_numeric(letter)).unwrap_or(cell.len());
    let number = cell[..end].trim_end_matches(SPACERS);
    (number.replace(SPACERS, " "), cell[number.len()..].trim().to_lowercase())
}

/// `1.5` or `1,5`.
fn as_decimal(number: &str) -> Option<f64> {
    number.replace(',', ".").parse().ok()
}

/// `5,000`, `5.000`, `5 000` or `1,200.50`. None for a number without groups.
fn as_grouped(number: &str) -> Option<f64> {
    let separator = number.chars().find(|letter| !letter.is_ascii_digit())?;
    let (whole, fraction) = number
        .split_once(|letter: char| letter != separator && ".,".contains(letter))
        .unwrap_or((number, "0"));
    let (first, rest) = whole.split_once(separator)?;
    let is_grouped = (1..=3).contains(&first.len())
        && !first.starts_with('0')
        && rest.split(separator).all(|group| group.len() == 3);
    format!("{}.{fraction}", whole.replace(separator, "")).parse().ok().filter(|_| is_grouped)
}
