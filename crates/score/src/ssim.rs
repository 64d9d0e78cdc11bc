//! Structural similarity of two frames, as torchmetrics 1.5 computes it by default.
//!
//! Gaussian window of 11 × 11 with sigma 1.5, reflected border, data range 1, mean over every pixel and channel
//! (Wang et al. 2004; torchmetrics 1.5.1 averages the border too, where other implementations crop it).
#![expect(
    clippy::cast_possible_truncation,
    clippy::cast_precision_loss,
    reason = "the window's weights are computed in f64 and used in f32; counts of pixels are far below 2^52"
)]

use std::iter::repeat_n;
use std::ops::Range;

use fearless_simd::{Level, dispatch, f32x16, prelude::*};
use rayon::prelude::*;

use crate::views::{VIEW_SIZE_PX, view_of};

/// Half the window's width: the window is 11 pixels wide.
const RADIUS: usize = 5;
const WINDOW: usize = 2 * RADIUS + 1;
/// Standard deviation of the window, in pixels.
const SIGMA: f64 = 1.5;
/// (0.01 × data range)² and (0.03 × data range)² (Wang et al. 2004), for values of 0 to 255.
const C1: f32 = (0.01 * 255.0) * (0.01 * 255.0);
const C2: f32 = (0.03 * 255.0) * (0.03 * 255.0);
const CHANNELS: usize = 3;
/// Rows that are processed together: few enough for their intermediate values to stay in the second-level cache.
const BAND_ROWS: usize = 32;
/// Number of values that are filtered together in registers; the narrowest allowed frame has 18 values in a row.
const BLOCK: usize = 16;

/// Returns the [`cyclic_pairs`] of the scoring views.
pub fn of_scoring_views(views: &[u8]) -> Vec<f32> {
    cyclic_pairs(views, VIEW_SIZE_PX, VIEW_SIZE_PX)
}

/// Returns the similarity of two views, as a list.
pub fn of_pair(views: &[u8]) -> Vec<f32> {
    first_pairs(&[view_of(views, 0), view_of(views, 1)], [VIEW_SIZE_PX; 2], 1)
}

/// Returns the similarity of each frame with the next one, and of the last with the first; 1 for equal frames.
///
/// `frames` holds RGB frames of `width` × `height` pixels, one after the other, each row by row.
///
/// # Panics
/// If the last frame is incomplete, or a side is below 6 pixels (the border could not be reflected).
pub fn cyclic_pairs(frames: &[u8], width: usize, height: usize) -> Vec<f32> {
    assert!(
        width > RADIUS && height > RADIUS,
        "a frame of {width}x{height} pixels is smaller than the window"
    );
    let frame_values = CHANNELS * width * height;
    assert!(frames.len().is_multiple_of(frame_values), "the last frame is incomplete");
    let frames: Vec<&[u8]> = frames.chunks_exact(frame_values).collect();
    first_pairs(&frames, [width, height], frames.len())
}

/// The similarities of the first `count` cyclic pairs of frames.
fn first_pairs(frames: &[&[u8]], [width, height]: [usize; 2], count: usize) -> Vec<f32> {
    let frame_values = CHANNELS * width * height;
    let weights = weights();
    let bands: Vec<Vec<f64>> = (0..height.div_ceil(BAND_ROWS))
        .into_par_iter()
        .map(|number| {
            let rows = number * BAND_ROWS..height.min((number + 1) * BAND_ROWS);
            Band { width, height, rows, columns: 0..width, weights }
                .without_background(frames)
                .sums(frames, count)
        })
        .collect();
    let sum = |pair: usize| bands.iter().map(|sums| sums[pair]).sum::<f64>();
    (0..count).map(|pair| (sum(pair) / frame_values as f64) as f32).collect()
}

/// The window's weights along one axis; their sum is 1.
fn weights() -> [f32; WINDOW] {
    let weight = |tap: usize| (-0.5 * ((tap as f64 - RADIUS as f64) / SIGMA).powi(2)).exp();
    let total: f64 = (0..WINDOW).map(weight).sum();
    std::array::from_fn(|tap| (weight(tap) / total) as f32)
}

/// A band of rows in all frames. The three channels stay interleaved: the window takes every third value, so the same
/// code filters each channel.
struct Band {
    width: usize,
    height: usize,
    rows: Range<usize>,
    /// The columns that are computed. Those beside them have the similarity of the nearest one.
    columns: Range<usize>,
    weights: [f32; WINDOW],
}

/// The local statistics of a frame, computed once for the similarities with both of its neighbours.
struct Moments {
    /// The band's values, including [`RADIUS`] extra rows above and below.
    values: Vec<f32>,
    /// Weighted means around each value.
    mean: Vec<f32>,
    /// Weighted variances.
    variance: Vec<f32>,
}

impl Band {
    /// Leaves out the columns at both sides that have one colour in all frames, which is most of a view. A margin stays, so
    /// that the outermost windows see only that colour, and the sums keep their bits.
    fn without_background(self, frames: &[&[u8]]) -> Self {
        const MARGIN: usize = RADIUS + 1;
        let Some(frame) = frames.first() else { return self };
        let background = frame[..CHANNELS].repeat(self.width);
        let mut differences = vec![0; background.len()];
        for row in frames.iter().flat_map(|frame| self.rows_of(frame)) {
            for (difference, (value, background)) in differences.iter_mut().zip(row.iter().zip(&background)) {
                *difference |= value ^ background;
            }
        }
        let first = differences.iter().position(|&bits| bits != 0).unwrap_or(0) / CHANNELS;
        let last = differences.iter().rposition(|&bits| bits != 0).unwrap_or(0) / CHANNELS;
        Self { columns: first.saturating_sub(MARGIN)..self.width.min(last + 1 + MARGIN), ..self }
    }

    /// The band's whole rows in a frame, and [`RADIUS`] more above and below.
    fn rows_of<'a>(&self, frame: &'a [u8]) -> impl Iterator<Item = &'a [u8]> {
        let row_values = CHANNELS * self.width;
        (self.rows.start..self.rows.end + 2 * RADIUS)
            .map(move |shifted| &frame[reflect(shifted, self.height) * row_values..][..row_values])
    }

    /// For each of the first `count` frames, the sum over this band of its similarity map with the next frame.
    fn sums(&self, frames: &[&[u8]], count: usize) -> Vec<f64> {
        let Some(first) = frames.first().map(|frame| self.moments(frame)) else { return Vec::new() };
        let mut sums = Vec::with_capacity(count);
        let mut own = None;
        for next in frames[1..].iter().take(count) {
            let next = self.moments(next);
            sums.push(self.similarity(own.as_ref().unwrap_or(&first), &next));
            own = Some(next);
        }
        if count == frames.len() {
            sums.push(self.similarity(own.as_ref().unwrap_or(&first), &first));
        }
        sums
    }

    fn moments(&self, frame: &[u8]) -> Moments {
        let row_values = CHANNELS * self.columns.len();
        let mut values = Vec::with_capacity((self.rows.len() + 2 * RADIUS) * row_values);
        for row in self.rows_of(frame) {
            let row = &row[CHANNELS * self.columns.start..][..row_values];
            values.extend(row.iter().map(|&value| f32::from(value)));
        }
        let mean = self.blur(&values);
        let squares: Vec<f32> = values.iter().map(|value| value * value).collect();
        let mut variance = self.blur(&squares);
        for (variance, mean) in variance.iter_mut().zip(&mean) {
            *variance = (*variance - mean * mean).max(0.0);
        }
        Moments { values, mean, variance }
    }

    fn similarity(&self, x: &Moments, y: &Moments) -> f64 {
        let products: Vec<f32> = x.values.iter().zip(&y.values).map(|(x, y)| x * y).collect();
        let mut map = self.blur(&products);
        let moments = x.mean.iter().zip(&x.variance).zip(y.mean.iter().zip(&y.variance));
        for (value, ((mean_x, variance_x), (mean_y, variance_y))) in map.iter_mut().zip(moments) {
            let means = mean_x * mean_y;
            let covariance = *value - means;
            *value = (2.0 * means + C1) * (2.0 * covariance + C2)
                / ((mean_x * mean_x + mean_y * mean_y + C1) * (variance_x + variance_y + C2));
        }
        // f32 is exact enough for the sum of one row; the rows are added in f64.
        map.chunks_exact(CHANNELS * self.columns.len()).map(|row| f64::from(self.sum_of_row(row))).sum()
    }

    /// Adds the values of a whole row one by one, since a product for the background would be rounded differently.
    fn sum_of_row(&self, computed: &[f32]) -> f32 {
        let pixels = computed.as_chunks::<CHANNELS>().0;
        let left = repeat_n(&pixels[0], self.columns.start);
        let right = repeat_n(&pixels[pixels.len() - 1], self.width - self.columns.end);
        left.chain(pixels).chain(right).flatten().sum()
    }

    /// The weighted means around the band's values. At the left and right border, the row is reflected without
    /// repeating the edge.
    fn blur(&self, values: &[f32]) -> Vec<f32> {
        let row_values = CHANNELS * self.columns.len();
        let border = CHANNELS * RADIUS;
        let mut blurred = vec![0.0; self.rows.len() * row_values];
        let mut padded = vec![0.0; row_values + 2 * border];
        for (row, target) in blurred.chunks_exact_mut(row_values).enumerate() {
            let first = row * row_values;
            self.weigh(&values[first..], row_values, &mut padded[border..border + row_values]);
            for distance in 1..=RADIUS {
                for channel in 0..CHANNELS {
                    let at = |pixel: usize| pixel * CHANNELS + channel;
                    padded[at(RADIUS - distance)] = padded[at(RADIUS + distance)];
                    let last = RADIUS + self.columns.len() - 1;
                    padded[at(last + distance)] = padded[at(last - distance)];
                }
            }
            self.weigh(&padded, CHANNELS, target);
        }
        blurred
    }

    /// Applies the window along one axis, whose values are `step` apart. The window of the value at index i of `target`
    /// begins at index i of `source`.
    fn weigh(&self, source: &[f32], step: usize, target: &mut [f32]) {
        dispatch!(Level::new(), simd => self.weigh_with(simd, source, step, target));
    }

    #[inline(always)]
    fn weigh_with<S: Simd>(&self, simd: S, source: &[f32], step: usize, target: &mut [f32]) {
        // The last block may overlap the one before it and compute some values twice. Every frame is wide enough for
        // one block.
        let last = target.len() - BLOCK;
        for block in 0..target.len().div_ceil(BLOCK) {
            let first = last.min(block * BLOCK);
            let mut sums = f32x16::splat(simd, 0.0);
            for (tap, weight) in self.weights.iter().enumerate() {
                sums += f32x16::from_slice(simd, &source[first + tap * step..][..BLOCK]) * *weight;
            }
            sums.store_slice(&mut target[first..first + BLOCK]);
        }
    }
}

/// The row that is used for row `shifted - RADIUS`, which may lie outside of a frame of `height` rows.
fn reflect(shifted: usize, height: usize) -> usize {
    if shifted < RADIUS {
        RADIUS - shifted
    } else {
        let row = shifted - RADIUS;
        if row < height { row } else { 2 * (height - 1) - row }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// An RGB picture from a function of column, row and channel.
    fn picture(width: usize, height: usize, value: impl Fn(usize, usize, usize) -> usize) -> Vec<u8> {
        let mut frame = Vec::with_capacity(3 * width * height);
        for row in 0..height {
            for column in 0..width {
                for channel in 0..3 {
                    frame.push(u8::try_from(value(column, row, channel)).unwrap());
                }
            }
        }
        frame
    }

    fn ramp(width: usize, height: usize, shift: usize) -> Vec<u8> {
        picture(width, height, |x, y, channel| ((x + shift) * 7 + y * 3 + channel * 50) % 256)
    }

    fn disc(width: usize, height: usize, shift: usize) -> Vec<u8> {
        picture(width, height, |x, y, channel| {
            let inside =
                (2 * x).abs_diff(width + shift).pow(2) + (2 * y).abs_diff(height).pow(2) < width * width / 4;
            if inside { 200 - channel * 60 } else { 255 }
        })
    }

    /// The linear congruential generator of Numerical Recipes, seed 17, its upper eight bits.
    fn noise(width: usize, height: usize) -> Vec<u8> {
        let mut state = 17_u32;
        let next = |_| {
            state = state.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
            state.to_be_bytes()[0]
        };
        (0..3 * width * height).map(next).collect()
    }

    /// Expected values: `_ssim_update` of torchmetrics 1.5.1 with `data_range=1.0` over float64 tensors
    /// (torch 1.13.0). The same over float32 tensors differs from them by up to 3e-5.
    #[test]
    fn golden_values_of_torchmetrics() {
        let check = |width: usize, height: usize, left: &[u8], right: &[u8], expect: f64| {
            let similarity = f64::from(cyclic_pairs(&[left, right].concat(), width, height)[0]);
            assert!((similarity - expect).abs() < 1e-5, "{width}x{height}: {similarity} instead of {expect}");
        };
        let (w, h) = (48, 32);
        let white = vec![255; 3 * w * h];
        check(w, h, &ramp(w, h, 0), &ramp(w, h, 1), 0.857_203_787_221_498_3);
        check(w, h, &ramp(w, h, 0), &noise(w, h), 0.014_727_218_727_053_147);
        check(w, h, &disc(w, h, 0), &disc(w, h, 8), 0.615_397_983_998_157_9);
        check(w, h, &disc(w, h, 0), &white, 0.628_115_264_892_602_2);
        check(w, h, &noise(w, h), &white, 0.008_907_728_624_425_654);
        check(w, h, &disc(w, h, 0), &disc(w, h, 0), 1.0);
        let (w, h) = (518, 518);
        let white = vec![255; 3 * w * h];
        check(w, h, &ramp(w, h, 0), &ramp(w, h, 1), 0.824_286_104_207_272_6);
        check(w, h, &ramp(w, h, 0), &noise(w, h), 0.008_866_339_187_552_908);
        check(w, h, &disc(w, h, 0), &disc(w, h, 8), 0.975_070_310_551_780_6);
        check(w, h, &disc(w, h, 0), &white, 0.940_363_261_722_445_2);
    }

    #[test]
    fn leaving_out_the_background_changes_no_bit() {
        const SIDE: usize = 40;
        let with_dot =
            |at| picture(SIDE, SIDE, |x, y, channel| if [x, y] == at { 9 } else { 250 - 70 * channel });
        let band = || Band { width: SIDE, height: SIDE, rows: 8..16, columns: 0..SIDE, weights: weights() };
        // In the band, in the last row that its windows see, and beyond.
        for row in [10, 20, 21] {
            for column in 0..SIDE {
                let frames = [with_dot([20, row]), with_dot([column, row])];
                let frames = frames.each_ref().map(Vec::as_slice);
                let narrow = band().without_background(&frames);
                assert!(narrow.columns.len() < SIDE);
                assert_eq!(narrow.sums(&frames, 2), band().sums(&frames, 2), "a dot at {column}, {row}");
            }
        }
    }

    #[test]
    fn a_pair_has_the_value_that_it_has_among_the_scoring_views() {
        let views: Vec<u8> = (0..3).flat_map(|view| disc(VIEW_SIZE_PX, VIEW_SIZE_PX, view * view)).collect();
        assert_eq!(of_pair(&views), of_scoring_views(&views)[..1]);
    }

    #[test]
    fn pairs_are_cyclic_neighbours() {
        let frames = [ramp(32, 40, 0), ramp(32, 40, 1), noise(32, 40)];
        let pair = |left: usize, right: usize| {
            cyclic_pairs(&[&frames[left][..], &frames[right]].concat(), 32, 40)[0].to_bits()
        };
        let found: Vec<u32> = cyclic_pairs(&frames.concat(), 32, 40).into_iter().map(f32::to_bits).collect();
        assert_eq!(found, [pair(0, 1), pair(1, 2), pair(2, 0)]);
        assert_eq!(cyclic_pairs(&frames[0], 32, 40), [1.0], "a frame alone is its own neighbour");
        assert!(cyclic_pairs(&[], 32, 40).is_empty());
    }
}
