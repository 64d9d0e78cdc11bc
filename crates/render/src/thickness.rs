//! Measures how the front and the back of an object lie to each other, from all around it.

#![expect(clippy::cast_precision_loss, reason = "numbers of cells are small")]

use std::iter::zip;

use rayon::prelude::*;

use crate::cushion::{CELL, CELLS, INNER_MIN, depths, distance_to_edge, remove};
use crate::surface::Surface;

/// A half object is thin only across its cut, which need not lie along one of its own axes.
const DIRECTIONS: u8 = 12;
/// Cells that are no farther inside the outline are left out: every body is thin there.
const EDGE_CELLS: f64 = 1.5;
/// A sheet is thinner than this, in scene units: a thirtieth of the object's size.
const SHEET: f64 = 0.05;
/// It is also thinner than this share of its distance from the outline, which a rod is not.
const SHEET_RATIO: f64 = 0.6;
/// Depths are about this exact, in scene units.
const DEPTH_ERROR: f64 = 0.015;
/// Less relief than this is only rounding, in scene units.
const RELIEF_MIN: f64 = 0.001;

/// What lies between front and back, as seen from one direction. All figures are 0 to 1.
#[derive(Clone, Copy, Debug, PartialEq)]
#[non_exhaustive]
pub struct Thickness {
    /// The share that is a single sheet, flat or bent.
    pub sheet: f64,
    /// The share that has the median thickness, as all of a board has.
    pub even: f64,
    /// 0 for a sheet, and about a half for a body that is as deep as it is wide.
    pub plumpness: f64,
    /// 0 if the back is the mirror image of the front, and 1 if it follows the front.
    pub asymmetry: f64,
    /// 1 if both sides bulge outwards, and 0 if one is hollow.
    pub convexity: f64,
}

impl Thickness {
    /// For an outline that is too narrow to be measured.
    const WIRE: Self = Self { sheet: 0.0, even: 0.0, plumpness: 1.0, asymmetry: 0.5, convexity: 0.5 };

    /// Measures a surface from horizontal directions in even steps, beginning at its broad side.
    pub fn all_around(surface: &Surface) -> Vec<Self> {
        let step_deg = 180.0 / f32::from(DIRECTIONS);
        let from_direction = |number| Self::of(&depths(surface, f32::from(number) * step_deg));
        (0..DIRECTIONS).into_par_iter().map(from_direction).collect()
    }

    fn of(depths: &[Option<[f32; 2]>]) -> Self {
        let cells = inner_cells(depths);
        if cells.len() < INNER_MIN {
            return Self::WIRE;
        }
        let insets: f64 = cells.iter().map(|cell| cell.inset).sum();
        let in_sheets: f64 = cells.iter().filter(|cell| cell.is_sheet()).map(|cell| cell.inset).sum();
        let volume: f64 = cells.iter().map(Cell::thickness).sum();

        let of_middle = deviation(&relief(&cells, |cell| cell.front + cell.back));
        let of_thickness = deviation(&relief(&cells, Cell::thickness));
        let dome = relief(&cells, |cell| cell.inset.sqrt());
        let front_bulge = correlation(&relief(&cells, |cell| cell.front), &dome);
        let back_bulge = correlation(&relief(&cells, |cell| -cell.back), &dome);
        Self {
            sheet: in_sheets / insets,
            even: even_share(&cells),
            // A strip is four times as wide as its mean inset.
            plumpness: volume / (volume + 4.0 * insets),
            asymmetry: of_middle / (of_middle + of_thickness + RELIEF_MIN),
            convexity: f64::midpoint(1.0, front_bulge.min(back_bulge)),
        }
    }
}

/// A cell of a depth map. Lengths are in scene units.
struct Cell {
    column: f64,
    row: f64,
    /// Its distance from the outline.
    inset: f64,
    front: f64,
    back: f64,
}

impl Cell {
    fn thickness(&self) -> f64 {
        self.front - self.back
    }

    fn is_sheet(&self) -> bool {
        self.thickness() < SHEET.min(SHEET_RATIO * self.inset)
    }
}

fn inner_cells(depths: &[Option<[f32; 2]>]) -> Vec<Cell> {
    let inside: Vec<usize> = (0..depths.len()).filter(|&at| depths[at].is_some()).collect();
    let distances = distance_to_edge(&inside);
    let cell = |at: usize| {
        let [front, back] = depths[at]?.map(f64::from);
        let inset = distances[at] * f64::from(CELL);
        Some(Cell { column: (at % CELLS) as f64, row: (at / CELLS) as f64, inset, front, back })
    };
    inside.into_iter().filter(|&at| distances[at] > EDGE_CELLS).filter_map(cell).collect()
}

fn even_share(cells: &[Cell]) -> f64 {
    let mut thicknesses: Vec<f64> = cells.iter().map(Cell::thickness).collect();
    let median = *thicknesses.select_nth_unstable_by(cells.len() / 2, f64::total_cmp).1;
    let even = thicknesses.iter().filter(|&thickness| (thickness - median).abs() < DEPTH_ERROR);
    even.count() as f64 / cells.len() as f64
}

/// The heights above the plane that fits them best, so that it does not matter whether the object leans.
fn relief(cells: &[Cell], height: impl Fn(&Cell) -> f64) -> Vec<f64> {
    let level = vec![1.0; cells.len()];
    let mut columns: Vec<f64> = cells.iter().map(|cell| cell.column).collect();
    let mut rows: Vec<f64> = cells.iter().map(|cell| cell.row).collect();
    remove(&mut columns, &level);
    remove(&mut rows, &level);
    remove(&mut rows, &columns);

    let mut heights: Vec<f64> = cells.iter().map(height).collect();
    for direction in [level, columns, rows] {
        remove(&mut heights, &direction);
    }
    heights
}

/// Of two reliefs, whose means are 0.
fn covariance(one: &[f64], other: &[f64]) -> f64 {
    zip(one, other).map(|(one, other)| one * other).sum::<f64>() / one.len() as f64
}

fn deviation(relief: &[f64]) -> f64 {
    covariance(relief, relief).sqrt()
}

fn correlation(one: &[f64], other: &[f64]) -> f64 {
    covariance(one, other) / ((deviation(one) + RELIEF_MIN) * (deviation(other) + RELIEF_MIN))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A body with a round outline. `sides` gives its front and its back where a ball has this height.
    fn round(radius: f32, sides: fn(f32) -> [f32; 2]) -> Thickness {
        let cell = |at: usize| {
            let [x, y] = [at % CELLS, at / CELLS].map(|place| (place as f32 - CELLS as f32 / 2.0) * CELL);
            let square = radius * radius - x * x - y * y;
            (square > 0.0).then(|| sides(square.sqrt()))
        };
        Thickness::of(&(0..CELLS * CELLS).map(cell).collect::<Vec<_>>())
    }

    #[test]
    fn a_ball_is_symmetric_and_bulges_on_both_sides() {
        let ball = round(0.7, |height| [height, -height]);
        assert!(ball.sheet < 0.01 && ball.even < 0.1, "{ball:?}");
        assert!(ball.asymmetry < 0.01 && ball.convexity > 0.95, "{ball:?}");
        assert!((0.45..0.55).contains(&ball.plumpness), "{ball:?}");
    }

    #[test]
    fn half_of_its_shell_is_a_hollow_sheet() {
        let half = round(0.7, |height| [height, height - 0.01]);
        assert!(half.sheet > 0.99 && half.plumpness < 0.05, "{half:?}");
        assert!(half.asymmetry > 0.99 && half.convexity < 0.05, "{half:?}");
    }

    #[test]
    fn a_board_is_even_and_no_sheet() {
        let board = round(0.7, |_| [0.03, -0.03]);
        assert!(board.even > 0.99 && board.sheet < 0.01, "{board:?}");
        assert!((board.convexity - 0.5).abs() < 0.01, "{board:?}");
    }

    #[test]
    fn a_speck_or_nothing_is_not_measured() {
        for radius in [0.0, 0.05] {
            assert_eq!(round(radius, |height| [height, -height]), Thickness::WIRE);
        }
    }
}
