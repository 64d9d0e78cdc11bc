//! Counts the loose parts of an object, which are the most visible sign of a generator's failure.

use sn17_render::Views;

/// A pixel belongs to a part from this coverage on. The limit is low, so that a thin wire still joins two parts.
const COVERAGE_MIN: f32 = 0.05;
/// Native splats have faint wisps at their edges, so only pixels with this coverage count towards the size of a part.
const OPAQUE_MIN: f32 = 0.9;
/// Smaller specks are hardly visible.
const PIXELS_MIN: usize = 12;

/// The mean over the views of `ln(1 + n)`, where `n` parts of the silhouette do not touch the largest part.
#[expect(clippy::cast_precision_loss, reason = "a few views, and fewer parts than pixels")]
pub(super) fn fragmentation(views: &Views) -> f64 {
    let side = views.size_px as usize;
    let of_views = views.coverage.chunks(side * side).map(|view| (loose_parts(view, side) as f64).ln_1p());
    of_views.sum::<f64>() / views.len() as f64
}

fn loose_parts(coverage: &[f32], side: usize) -> usize {
    let mut unvisited: Vec<bool> = coverage.iter().map(|coverage| *coverage >= COVERAGE_MIN).collect();
    let (mut parts, mut open) = (0_usize, Vec::new());
    for first in 0..unvisited.len() {
        if !std::mem::take(&mut unvisited[first]) {
            continue;
        }
        open.push(first);
        let mut pixels = 0;
        while let Some(at) = open.pop() {
            pixels += usize::from(coverage[at] >= OPAQUE_MIN);
            let around = |place: usize| place.saturating_sub(1)..side.min(place + 2);
            for row in around(at / side) {
                let neighbours = around(at % side).map(|column| row * side + column);
                open.extend(neighbours.filter(|&neighbour| std::mem::take(&mut unvisited[neighbour])));
            }
        }
        parts += usize::from(pixels >= PIXELS_MIN);
    }
    parts.saturating_sub(1)
}

#[cfg(test)]
mod tests {
    use super::*;

    const SIDE: usize = 16;

    /// Two bars in the rows 0 and 2, and a pixel with this coverage between their first pixels.
    fn parts(second_bar: usize, bridge: f32) -> usize {
        let mut coverage = [0.0; SIDE * SIDE];
        coverage[..SIDE].fill(1.0);
        coverage[2 * SIDE..][..second_bar].fill(1.0);
        coverage[SIDE] = bridge;
        loose_parts(&coverage, SIDE)
    }

    #[test]
    fn a_part_is_loose_if_it_is_visible_and_nothing_joins_it() {
        assert_eq!([parts(PIXELS_MIN, 0.0), parts(PIXELS_MIN - 1, 0.0)], [1, 0]);
        assert_eq!([parts(SIDE, COVERAGE_MIN), parts(SIDE, COVERAGE_MIN.next_down())], [0, 1]);
        let mut faint = [0.0; SIDE * SIDE];
        faint[..SIDE].fill(1.0);
        for (coverage, loose) in [(OPAQUE_MIN, 1), (OPAQUE_MIN.next_down(), 0)] {
            faint[2 * SIDE..][..SIDE].fill(coverage);
            assert_eq!(loose_parts(&faint, SIDE), loose);
        }
        assert_eq!(loose_parts(&[0.0; SIDE * SIDE], SIDE), 0);
    }
}
