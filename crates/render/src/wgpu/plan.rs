//! Divides surveyed views into batches, and lists the tiles that splats touch.

use std::ops::Range;

use super::survey::Survey;
use super::tiles::{TILE_EDGE, tiles_across};
use crate::render::RenderError;

#[derive(Clone, Copy, Debug)]
pub(super) struct BatchLimits {
    /// Maximum number of views and of pairs in a batch. A single view may exceed either.
    pub(super) views_max: u64,
    pub(super) pairs_max: u64,
    /// Maximum number of pairs in the batches between two waits. A single batch may exceed it.
    pub(super) queued_pairs_max: u64,
    /// Maximum number of pairs in a single view.
    pub(super) view_pairs_max: u32,
}

#[derive(Debug, Default)]
pub(super) struct Plan {
    /// Only batches that have something to draw.
    pub(super) batches: Vec<Batch>,
    /// In the order of their pixels on the device.
    pub(super) tiles: Vec<TouchedTile>,
}

/// Consecutive views that are sorted and blended together.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Batch {
    pub(super) views: Range<u32>,
    /// Its part of [`Plan::tiles`].
    pub(super) tiles: Range<u32>,
    pub(super) pairs: u32,
    /// Whether the batches before it must end before it is queued.
    pub(super) must_wait: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct TouchedTile {
    pub(super) view: u32,
    /// Column and row of its first pixel.
    pub(super) corner_px: [u32; 2],
    /// Its part of the batch's sorted pairs.
    pairs: Range<u32>,
}

impl Plan {
    pub(super) fn new(surveys: &[Survey], size_px: u32, limits: BatchLimits) -> Result<Self, RenderError> {
        let mut plan = Self::default();
        for views in divide(surveys, limits)? {
            plan.add_batch(surveys, views, tiles_across(size_px));
        }
        plan.add_waits(limits.queued_pairs_max);
        Ok(plan)
    }

    /// The tiles as `blend.wgsl` reads them.
    pub(super) fn packed_tiles(&self) -> Vec<u8> {
        self.tiles.iter().flat_map(TouchedTile::words).flat_map(u32::to_le_bytes).collect()
    }

    /// Lists the tiles in the order of the sorted pairs: by their place in the picture, then by view.
    fn add_batch(&mut self, surveys: &[Survey], views: Range<u32>, across: u32) {
        let first_tile = self.batches.last().map_or(0, |last| last.tiles.end);
        let mut batch =
            Batch { views: views.clone(), tiles: first_tile..first_tile, pairs: 0, must_wait: false };
        for place in 0..across * across {
            let corner_px = [place % across * TILE_EDGE, place / across * TILE_EDGE];
            for view in views.clone() {
                let splats = surveys[view as usize].tile_splats[place as usize];
                if splats > 0 {
                    self.tiles.push(TouchedTile {
                        view,
                        corner_px,
                        pairs: batch.pairs..batch.pairs + splats,
                    });
                    batch.tiles.end += 1;
                    batch.pairs += splats;
                }
            }
        }
        if batch.pairs > 0 {
            self.batches.push(batch);
        }
    }

    fn add_waits(&mut self, queued_pairs_max: u64) {
        let mut queued = 0;
        for batch in &mut self.batches {
            let pairs = u64::from(batch.pairs);
            batch.must_wait = queued > 0 && queued + pairs > queued_pairs_max;
            queued = if batch.must_wait { pairs } else { queued + pairs };
        }
    }
}

impl TouchedTile {
    const fn words(&self) -> [u32; 4] {
        [self.corner_px[0], self.corner_px[1], self.pairs.start, self.pairs.end]
    }
}

/// The views of each batch.
fn divide(surveys: &[Survey], limits: BatchLimits) -> Result<Vec<Range<u32>>, RenderError> {
    let mut batches: Vec<Range<u32>> = Vec::new();
    let mut batch_pairs = 0;
    for (view, pairs) in (0..).zip(surveys.iter().map(Survey::pairs)) {
        if pairs > limits.view_pairs_max.into() {
            return Err(RenderError::Device(format!(
                "{pairs} pairs of splats and tiles do not fit into a binding"
            )));
        }
        batch_pairs += pairs;
        match batches.last_mut() {
            Some(last)
                if u64::from(view - last.start) < limits.views_max && batch_pairs <= limits.pairs_max =>
            {
                last.end += 1;
            }
            _ => {
                batches.push(view..view + 1);
                batch_pairs = pairs;
            }
        }
    }
    Ok(batches)
}

#[cfg(test)]
mod tests {
    use super::*;

    const ROOMY: BatchLimits =
        BatchLimits { views_max: 100, pairs_max: 100, queued_pairs_max: 100, view_pairs_max: 100 };

    /// The plan for views of 2 × 2 tiles.
    fn plan(views: &[[u32; 4]], limits: BatchLimits) -> Result<Plan, RenderError> {
        let surveys: Vec<Survey> =
            views.iter().map(|tiles| Survey { tile_splats: tiles.to_vec(), footprint_px: 0 }).collect();
        Plan::new(&surveys, 32, limits)
    }

    /// The first view, the end of the views and the pairs of each batch.
    fn batches(limits: BatchLimits) -> Result<Vec<[u32; 3]>, RenderError> {
        let plan = plan(&[5, 3, 0, 9, 1].map(|pairs| [0, pairs, 0, 0]), limits)?;
        Ok(plan.batches.iter().map(|batch| [batch.views.start, batch.views.end, batch.pairs]).collect())
    }

    #[test]
    fn batches_hold_as_many_views_as_fit() {
        assert_eq!(batches(ROOMY).unwrap(), [[0, 5, 18]]);
        assert_eq!(
            batches(BatchLimits { pairs_max: 8, ..ROOMY }).unwrap(),
            [[0, 3, 8], [3, 4, 9], [4, 5, 1]]
        );
        assert_eq!(
            batches(BatchLimits { views_max: 2, ..ROOMY }).unwrap(),
            [[0, 2, 8], [2, 4, 9], [4, 5, 1]]
        );
    }

    /// Which batches of one view each must wait.
    fn waits(queued_pairs_max: u64) -> Vec<bool> {
        let limits = BatchLimits { views_max: 1, queued_pairs_max, ..ROOMY };
        let plan = plan(&[9, 5, 3, 1].map(|pairs| [pairs, 0, 0, 0]), limits).unwrap();
        plan.batches.iter().map(|batch| batch.must_wait).collect()
    }

    #[test]
    fn the_host_waits_before_too_many_pairs_are_queued() {
        assert_eq!(waits(18), [false; 4]);
        assert_eq!(waits(17), [false, false, false, true]);
        assert_eq!(waits(8), [false, true, false, true]);
    }

    #[test]
    fn a_view_whose_pairs_exceed_a_binding_is_refused() {
        batches(BatchLimits { view_pairs_max: 9, ..ROOMY }).unwrap();
        assert!(matches!(batches(BatchLimits { view_pairs_max: 8, ..ROOMY }), Err(RenderError::Device(_))));
    }

    #[test]
    fn only_touched_tiles_are_listed_in_the_order_of_their_pairs() {
        let tiles = plan(&[[0, 2, 0, 1], [3, 4, 0, 0]], ROOMY).unwrap().tiles;
        let found: Vec<_> = tiles.iter().map(|tile| (tile.view, tile.words())).collect();
        assert_eq!(found, [(1, [0, 0, 0, 3]), (0, [16, 0, 3, 5]), (1, [16, 0, 5, 9]), (0, [16, 16, 9, 10])]);
    }
}
