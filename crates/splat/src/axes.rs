//! Turning splats from one coordinate system to another.

use crate::splats::{Splats, sh_coefficients};

/// For each harmonic above degree 0 the axes whose reversal changes its sign: 1 for x, 2 for y, 4 for z. It follows from
/// the polynomials behind them, for example `xy` for the first of degree 2.
const ODD_AXES: [u8; 24] = [2, 4, 1, 3, 6, 0, 5, 0, 2, 7, 2, 4, 1, 4, 1, 3, 6, 3, 6, 0, 5, 0, 5, 0];

/// Axes that point the other way.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Reversed {
    pub(crate) x: bool,
    pub(crate) y: bool,
    pub(crate) z: bool,
}

impl Reversed {
    pub(crate) fn apply(self, splats: &mut Splats) {
        if self == Self::default() {
            return;
        }
        let sign = |is_odd: bool| if is_odd { -1.0 } else { 1.0 };
        let position = [self.x, self.y, self.z].map(sign);
        // An axis of rotation is a cross product: it keeps its direction when both other axes change theirs.
        let rotation = [false, self.y != self.z, self.x != self.z, self.x != self.y].map(sign);
        for numbers in &mut splats.positions {
            numbers.iter_mut().zip(position).for_each(|(number, sign)| *number *= sign);
        }
        for numbers in &mut splats.rotations {
            numbers.iter_mut().zip(rotation).for_each(|(number, sign)| *number *= sign);
        }
        let bits = u8::from(self.x) | u8::from(self.y) << 1 | u8::from(self.z) << 2;
        let harmonics = ODD_AXES.map(|axes| sign((axes & bits).count_ones() % 2 == 1));
        if splats.sh_degree > 0 {
            for of_splat in splats.sh.chunks_exact_mut(sh_coefficients(splats.sh_degree)) {
                for (colors, sign) in of_splat.as_chunks_mut::<3>().0.iter_mut().zip(harmonics) {
                    colors.iter_mut().for_each(|number| *number *= sign);
                }
            }
        }
    }
}

impl Splats {
    /// Turns the object by 180° around the x axis. This converts between the axes of most PLY files (y down, z to the
    /// front) and those of Niantic's SPZ (y up, z to the back), in both directions.
    pub fn turn_upside_down(&mut self) {
        Reversed { x: false, y: true, z: true }.apply(self);
    }
}
