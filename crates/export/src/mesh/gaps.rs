//! Finds the gaps that one sees through, however narrow and deep, in outlines of the object from several sides.

use rayon::prelude::*;

/// An opening of fewer pixels in an outline is a pinhole between splats.
const PIXELS_MIN: usize = 16;
/// Sideways cells for each cell along a line of sight: every 15 degrees.
const SLOPES: [f32; 7] = [0.0, 0.268, -0.268, 0.577, -0.577, 1.0, -1.0];

#[derive(Clone, Copy, PartialEq, Eq)]
enum Pixel {
    Free,
    Covered,
    Seen,
}

/// The cells on free lines of sight through any of the `filled` cells. Cells are indexes, with x innermost.
pub(crate) fn seen_through(walls: &[u32], filled: &[u32], shape: [usize; 3]) -> Vec<u32> {
    let [width, height, _] = shape.map(|side| side as u32);
    let places = |cells: &[u32]| -> Vec<[u16; 3]> {
        cells
            .iter()
            .map(|cell| [cell % width, cell / width % height, cell / (width * height)].map(|at| at as u16))
            .collect()
    };
    let (walls, filled) = rayon::join(|| places(walls), || places(filled));
    let level = SLOPES.into_iter().flat_map(|slope| [([0, 1, 2], slope), ([2, 1, 0], slope)]);
    let steep = [([0, 2, 1], 0.0), ([0, 2, 1], 1.0), ([0, 2, 1], -1.0), ([2, 0, 1], 1.0), ([2, 0, 1], -1.0)];
    let views: Vec<_> = level.chain(steep).collect();
    views
        .into_par_iter()
        .flat_map_iter(|(axes, slope)| from_side(&walls, &filled, shape, axes, slope))
        .collect()
}

fn from_side(
    walls: &[[u16; 3]],
    filled: &[[u16; 3]],
    shape: [usize; 3],
    [across, down, along]: [usize; 3],
    slope: f32,
) -> Vec<u32> {
    let (depth, strides) = (shape[along], [1, shape[0], shape[0] * shape[1]]);
    let shifts: Vec<usize> =
        (0..=depth).map(|at| (depth as f32 + slope * at as f32).round() as usize).collect();
    let width = shape[across] + 2 * depth;
    let pixel = |cell: &[u16; 3], ahead| {
        usize::from(cell[down]) * width + usize::from(cell[across]) + shifts[usize::from(cell[along]) + ahead]
    };
    let mut outline = vec![Pixel::Free; width * shape[down]];
    // A slanted line also takes the cells between its steps, or it would slip through a thin wall.
    for wall in walls {
        (outline[pixel(wall, 0)], outline[pixel(wall, 1)]) = (Pixel::Covered, Pixel::Covered);
    }
    let mut cells = Vec::new();
    for at in filled.iter().map(|cell| pixel(cell, 0)) {
        if outline[at] == Pixel::Free && is_wide(&outline, width, at) {
            outline[at] = Pixel::Seen;
            let on_line = |(step, shift): (usize, usize)| {
                let column = (at % width).checked_sub(shift).filter(|column| *column < shape[across])?;
                Some((column * strides[across] + at / width * strides[down] + step * strides[along]) as u32)
            };
            cells.extend(
                (0..depth)
                    .flat_map(|step| [(step, shifts[step]), (step, shifts[step + 1])])
                    .filter_map(on_line),
            );
        }
    }
    cells
}

fn is_wide(outline: &[Pixel], width: usize, start: usize) -> bool {
    let (mut found, mut done) = (vec![start], 0);
    while let Some(&at) = found.get(done).filter(|_| found.len() < PIXELS_MIN) {
        for next in [at.wrapping_sub(1), at + 1, at.wrapping_sub(width), at + width] {
            if outline.get(next).is_some_and(|pixel| *pixel != Pixel::Covered) && !found.contains(&next) {
                found.push(next);
            }
        }
        done += 1;
    }
    found.len() >= PIXELS_MIN
}
