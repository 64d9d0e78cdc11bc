//! Sorts the splats of a view into its tiles, nearest first.

use fearless_simd::Level;
use rayon::prelude::*;

use crate::camera::Camera;
use crate::project::{Projected, TILE_PX, TileRect, project};
use crate::scene::Scene;

/// Splats that one thread projects at a time: few enough to be still in its cache when their keys are taken.
const CHUNK: usize = 256;
/// Bits of a depth that one pass of the sort looks at.
const DIGIT_BITS: usize = 11;

/// The splats of one view. It is used again for the next, since fresh memory costs as much as projecting into it.
#[derive(Default)]
pub(crate) struct Bins {
    /// In the order of the scene.
    pub(crate) projected: Vec<Projected>,
    pub(crate) tiles_per_row: usize,
    /// The tiles of each splat once more, in an array that is small enough to stay in the cache.
    rects: Vec<TileRect>,
    keys: Vec<Key>,
    spare_keys: Vec<Key>,
    /// For every tile, row by row, the indices of the splats that touch it.
    splats: Vec<u32>,
    /// Where each tile's part of `splats` ends.
    ends: Vec<usize>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq)]
struct Key {
    /// Positive floats sort like their bits.
    depth_bits: u32,
    splat: u32,
}

/// What a view will cost.
#[derive(Default)]
pub(crate) struct Cost {
    pub(crate) tile_pairs: u64,
    pub(crate) footprint_px: u64,
}

impl Bins {
    /// The first step, whose memory depends only on the number of splats.
    pub(crate) fn project(&mut self, scene: &Scene, camera: &Camera) -> Cost {
        let count = scene.gaussians.len();
        self.projected.resize(count, Projected::HIDDEN);
        self.rects.resize(count, Projected::HIDDEN.tiles);
        self.keys.resize(count, Key::default());
        self.tiles_per_row = (camera.size_px as usize).div_ceil(TILE_PX);

        let chunks = (
            scene.gaussians.par_chunks(CHUNK),
            self.projected.par_chunks_mut(CHUNK),
            self.rects.par_chunks_mut(CHUNK),
            self.keys.par_chunks_mut(CHUNK),
        );
        let costs = chunks.into_par_iter().enumerate().map(|(chunk, (gaussians, projected, rects, keys))| {
            project(Level::new(), gaussians, camera, projected);
            let mut cost = Cost::default();
            for (at, splat) in projected.iter().enumerate() {
                #[expect(clippy::cast_possible_truncation, reason = "no memory holds 2^32 splats")]
                let index = (chunk * CHUNK + at) as u32;
                keys[at] = Key { depth_bits: splat.depth.to_bits(), splat: index };
                rects[at] = splat.tiles;
                cost.tile_pairs += splat.tiles.area();
                cost.footprint_px += u64::from(splat.footprint());
            }
            cost
        });
        costs.reduce(Cost::default, |one, other| Cost {
            tile_pairs: one.tile_pairs + other.tile_pairs,
            footprint_px: one.footprint_px + other.footprint_px,
        })
    }

    /// Sorts all splats once by depth. Distributing them to the tiles in this order leaves every tile sorted.
    pub(crate) fn fill(&mut self) {
        radix_sort(&mut self.keys, &mut self.spare_keys);

        let mut starts = vec![0; self.tiles_per_row * self.tiles_per_row];
        for &rect in &self.rects {
            for_each_tile(rect, self.tiles_per_row, |tile| starts[tile] += 1);
        }
        let total = counts_to_starts(&mut starts);
        // Growing in place could hold more than the budget allows.
        self.splats = Vec::new();
        let mut splats = vec![0; total];
        let mut rects = Vec::with_capacity(CHUNK);
        for keys in self.keys.chunks(CHUNK) {
            // In a loop of its own, the processor waits for the memory of many at once.
            rects.clear();
            rects.extend(keys.iter().map(|key| self.rects[key.splat as usize]));
            for (key, &rect) in keys.iter().zip(&rects) {
                for_each_tile(rect, self.tiles_per_row, |tile| {
                    splats[starts[tile]] = key.splat;
                    starts[tile] += 1;
                });
            }
        }
        self.splats = splats;
        // Every start has been advanced to the end of its tile.
        self.ends = starts;
    }

    /// The indices of the splats that touch a tile.
    pub(crate) fn tile(&self, row: usize, column: usize) -> &[u32] {
        let tile = row * self.tiles_per_row + column;
        let start = if tile == 0 { 0 } else { self.ends[tile - 1] };
        &self.splats[start..self.ends[tile]]
    }
}

/// It is stable, so splats at equal depth keep the order of the file.
fn radix_sort(keys: &mut Vec<Key>, spare: &mut Vec<Key>) {
    spare.resize(keys.len(), Key::default());
    for shift in (0..u32::BITS).step_by(DIGIT_BITS) {
        let digit = |key: &Key| (key.depth_bits >> shift) as usize % (1 << DIGIT_BITS);
        let mut starts = [0; 1 << DIGIT_BITS];
        for key in keys.iter() {
            starts[digit(key)] += 1;
        }
        counts_to_starts(&mut starts);
        for key in keys.iter() {
            let start = &mut starts[digit(key)];
            spare[*start] = *key;
            *start += 1;
        }
        std::mem::swap(keys, spare);
    }
}

/// Replaces each count by the sum of those before it, and returns the sum of all.
fn counts_to_starts(counts: &mut [usize]) -> usize {
    let mut total = 0;
    for count in counts {
        total += std::mem::replace(count, total);
    }
    total
}

fn for_each_tile(rect: TileRect, tiles_per_row: usize, mut visit: impl FnMut(usize)) {
    for row in rect.rows.0..rect.rows.1 {
        for column in rect.columns.0..rect.columns.1 {
            visit(usize::from(row) * tiles_per_row + usize::from(column));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn splats_are_sorted_by_every_bit_of_their_depth_and_then_as_in_the_file() {
        let key =
            |splat: u32| Key { depth_bits: (splat % 1000).wrapping_mul(0x9e37_79b9) >> (splat % 32), splat };
        let mut keys: Vec<Key> = (0..10_000).map(key).collect();
        let mut expected = keys.clone();
        expected.sort_by_key(|key| key.depth_bits);

        radix_sort(&mut keys, &mut Vec::new());

        assert_eq!(keys, expected);
    }
}
