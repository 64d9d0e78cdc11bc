//! Fills the object. Splats only cover its surface, and leave small holes in it.
//!
//! The walls are thickened until their holes close, which parts the air into outside and inside. Both then grow back
//! into that layer at the same pace. They meet in the holes, while a narrow gap with nothing behind it opens again.

use crate::mesh::cloud::MARGIN;
use crate::mesh::field::{Field, OPAQUE};
use crate::mesh::sight;

/// Cells by which the walls are thickened. Holes of twice this width are closed.
const THICKENING: usize = 3;
/// How many cells further than that the outside grows into gaps.
const GAP_DEPTH: usize = 3;
const _: () = assert!(THICKENING + 2 <= MARGIN, "the outside goes all around the object");

#[derive(Clone, Copy, PartialEq, Eq)]
enum Cell {
    /// Air that is hidden.
    Inside,
    /// Air that can be seen. It counts as inside unless the outside reaches it.
    Open,
    Outside,
    Wall,
    NearWall,
}

/// Raises the field above [`OPAQUE`] wherever the outside does not get.
pub(crate) fn fill(field: &mut Field) {
    let [width, height, _] = field.shape;
    let strides = [1, width, width * height];
    let is_air: Vec<u8> = field.values.iter().map(|value| u8::from(*value < OPAQUE)).collect();
    let (open, mut front) = rayon::join(
        || sight::open(&is_air, field.shape),
        || (0..is_air.len() as u32).filter(|index| is_air[*index as usize] == 0).collect::<Vec<u32>>(),
    );
    let mut cells: Vec<Cell> =
        is_air.iter().map(|air| if *air == 0 { Cell::Wall } else { Cell::Inside }).collect();
    let (walls, mut beside) = (front.clone(), Vec::new());
    for _ in 0..THICKENING {
        front = grow(&mut cells, &front, strides, Cell::Inside, |_| Cell::NearWall);
        beside.extend(&front);
    }
    for (cell, is_open) in cells.iter_mut().zip(open) {
        *cell = if *cell == Cell::Inside && is_open { Cell::Open } else { *cell };
    }
    flood(&mut cells, strides);
    let around = front.iter().flat_map(|index| neighbours(*index as usize, strides));
    let mut front: Vec<u32> = around
        .filter(|index| !matches!(cells[*index], Cell::Wall | Cell::NearWall))
        .map(|index| index as u32)
        .collect();
    // The outermost cells have no neighbours on one side, and are not needed.
    front.retain(|index| (strides[2]..cells.len() - strides[2]).contains(&(*index as usize)));
    for _ in 0..THICKENING + GAP_DEPTH {
        front = grow(&mut cells, &front, strides, Cell::NearWall, |from| from);
    }
    beside.retain(|index| cells[*index as usize] != Cell::Outside);
    for index in crate::mesh::gaps::seen_through(&walls, &beside, field.shape) {
        cells[index as usize] = Cell::Outside;
    }
    for (value, cell) in field.values.iter_mut().zip(cells) {
        if !matches!(cell, Cell::Outside | Cell::Wall) {
            *value = 2.0 * OPAQUE;
        }
    }
}

fn neighbours(index: usize, [x, y, z]: [usize; 3]) -> [usize; 6] {
    [index - x, index + x, index - y, index + y, index - z, index + z]
}

/// Changes those neighbours of `front` that are `old`, and returns them. `new` is given the cell that they adjoin.
fn grow(
    cells: &mut [Cell],
    front: &[u32],
    strides: [usize; 3],
    old: Cell,
    new: fn(Cell) -> Cell,
) -> Vec<u32> {
    let mut next = Vec::new();
    for index in front.iter().map(|index| *index as usize) {
        for neighbour in neighbours(index, strides) {
            if cells[neighbour] == old {
                cells[neighbour] = new(cells[index]);
                next.push(neighbour as u32);
            }
        }
    }
    next
}

/// Marks the open air that is connected to the grid's first cell as outside, a run of cells at a time. A run may go on into
/// the next row, since both ends of each row are outside anyway.
fn flood(cells: &mut [Cell], [_, row, layer]: [usize; 3]) {
    let is_other = |cell: &Cell| *cell != Cell::Open;
    let mut seeds = vec![0];
    while let Some(seed) = seeds.pop() {
        if is_other(&cells[seed]) {
            continue;
        }
        let start = cells[..seed].iter().rposition(is_other).map_or(0, |before| before + 1);
        let end = cells[seed..].iter().position(is_other).map_or(cells.len(), |length| seed + length);
        cells[start..end].fill(Cell::Outside);
        for stride in [row, layer] {
            let before = start.saturating_sub(stride)..end.saturating_sub(stride);
            for beside in [before, start + stride..(end + stride).min(cells.len())] {
                let mut was_air = false;
                for index in beside {
                    let is_air = cells[index] == Cell::Open;
                    if is_air && !was_air {
                        seeds.push(index);
                    }
                    was_air = is_air;
                }
            }
        }
    }
}
