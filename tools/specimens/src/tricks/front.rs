//! The side of an object that a camera sees.

use glam::{Quat, Vec2, Vec3, vec2};

use super::ABOVE;
use crate::cloud::{Cloud, pitch, yaw};

const CELLS: usize = 96;
/// The edge of a cell; all of them hold a fitted object from any side.
const CELL: f32 = 2.7 / CELLS as f32;

/// How far an object reaches towards a distant camera. In the camera's coordinates x is right, y up and z towards it.
pub(super) struct Front {
    pub(super) to_world: Quat,
    reach: Vec<Option<f32>>,
}

fn cell(point: Vec2) -> usize {
    let [column, row] = (point / CELL + CELLS as f32 / 2.0).to_array().map(|at| (at as usize).min(CELLS - 1));
    row * CELLS + column
}

impl Front {
    pub(super) fn of(object: &Cloud, azimuth: f32) -> Self {
        let mut front = Self { to_world: yaw(azimuth) * pitch(ABOVE), reach: vec![None; CELLS * CELLS] };
        for splat in object.0.iter().filter(|splat| splat.opacity > 0.1) {
            let seen = front.seen(splat.position);
            let reach = &mut front.reach[cell(seen.truncate())];
            *reach = Some(reach.map_or(seen.z, |reach| reach.max(seen.z)));
        }
        front
    }

    pub(super) fn seen(&self, position: Vec3) -> Vec3 {
        self.to_world.inverse() * position
    }

    pub(super) fn reach(&self, point: Vec2) -> Option<f32> {
        self.reach[cell(point)]
    }

    pub(super) fn shows(&self, position: Vec3) -> bool {
        let seen = self.seen(position);
        self.reach(seen.truncate()).is_none_or(|reach| seen.z > reach - 0.09)
    }

    /// The middle and the size of a rectangle that lies on the object: `size` or as little smaller as it must be.
    pub(super) fn room(&self, mut size: Vec2) -> (Vec2, Vec2) {
        let grid = |index: usize| vec2((index % 9) as f32, (index / 9) as f32) / 8.0 - 0.5;
        loop {
            let covered = |middle: Vec2| {
                (0..81).filter(|&index| self.reach(middle + grid(index) * size).is_some()).count()
            };
            // Of equally good places the most central.
            let merit = |middle: &Vec2| covered(*middle) * 100 + (90.0 - 90.0 * middle.length()) as usize;
            let best =
                (0..81).map(|index| grid(index) * vec2(0.5, 0.9)).max_by_key(merit).unwrap_or_default();
            if covered(best) >= 78 || size.max_element() < 0.5 {
                return (best, size);
            }
            size *= 0.9;
        }
    }
}
