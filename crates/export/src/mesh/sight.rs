//! Which air can be seen from outside. A generator puts no splats where no camera has looked, so that is where its objects
//! have their large holes.

/// Air is in the open if so many of the 26 straight and diagonal lines from it meet no wall. A hole lets one through.
const LINES_MIN: u8 = 2;
/// The line straight up counts as enough by itself, so that cups stay empty.
const UP: [isize; 3] = [0, 1, 0];

/// Whether each cell is in the open. `is_air` is 1 or 0, and 1 in the outermost cells.
pub(crate) fn open(is_air: &[u8], [width, height, depth]: [usize; 3]) -> impl Iterator<Item = bool> + use<> {
    let mut lines = vec![0_u8; is_air.len()];
    for (lines, air) in lines.chunks_mut(width).zip(is_air.chunks(width)) {
        let is_wall = |air: &u8| *air == 0;
        lines[..air.iter().position(is_wall).unwrap_or(width)].fill(1);
        let after = air.iter().rposition(is_wall).map_or(0, |last| last + 1);
        lines[after..].iter_mut().for_each(|lines| *lines += 1);
        (lines[0], lines[width - 1]) = (LINES_MIN, LINES_MIN);
    }
    // Whether the line from each cell is free. It is if the cell is air, and the line from the next cell is free.
    let mut is_free = vec![1_u8; is_air.len()];
    // Nobody looks through the floor, so an open base is closed flat.
    is_free.chunks_mut(width * height).for_each(|layer| layer[..width].fill(0));
    let mut ahead = vec![0; width - 2];
    let mut rows: Vec<usize> =
        (1..depth - 1).flat_map(|z| (1..height - 1).map(move |y| (z * height + y) * width + 1)).collect();
    for sign in [-1, 1] {
        for [dy, dz] in [[1, 0], [-1, 1], [0, 1], [1, 1]] {
            for dx in -1..=1 {
                let step = sign * (dx + (dy + dz * height.cast_signed()) * width.cast_signed());
                let weight = if [dx, dy, dz].map(|part| sign * part) == UP { LINES_MIN } else { 1 };
                for &row in &rows {
                    ahead.copy_from_slice(&is_free[row.wrapping_add_signed(step)..][..width - 2]);
                    let cells = row..row + width - 2;
                    let (is_free, lines, is_air) =
                        (&mut is_free[cells.clone()], &mut lines[cells.clone()], &is_air[cells]);
                    for x in 0..ahead.len() {
                        is_free[x] = ahead[x] & is_air[x];
                        lines[x] = lines[x].wrapping_add(is_free[x].wrapping_mul(weight));
                    }
                }
            }
        }
        rows.reverse();
    }
    lines.into_iter().map(|lines| lines >= LINES_MIN)
}
