//! What blur, fading and new colours change in a view.

use super::picture::COVERED;
use crate::render::View;

/// Steps of sharpness for a factor of 2. A usual view has about 150.
const SHARPNESS_STEPS: f64 = 32.0;

/// Returns the mean red, green and blue of the object in a view, and its sharpness.
///
/// The sharpness is the logarithm of the root mean square of the differences between neighbouring pixels. Squares count one steep edge
/// for more than the same edge spread over several pixels. All values are means over the object's pixels, so its place in the view
/// does not matter.
#[expect(clippy::cast_precision_loss, reason = "a view's sums are far below 2^53")]
#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "the cast clips to a byte")]
pub fn appearance(view: &View) -> [u8; 4] {
    let pixels = view.frame.pixels.as_chunks::<3>().0;
    let (mut covered, mut sums) = (0_u64, [0_u64; 3]);
    for (pixel, _) in pixels.iter().zip(&view.coverage).filter(|(_, coverage)| **coverage >= COVERED) {
        covered += 1;
        sums = [0, 1, 2].map(|channel| sums[channel] + u64::from(pixel[channel]));
    }
    let bytes = &view.frame.pixels;
    let squares = |distance: usize| -> u64 {
        let pairs = bytes.iter().zip(bytes.get(distance..).unwrap_or_default());
        pairs.map(|(one, other)| u64::from(one.abs_diff(*other)).pow(2)).sum()
    };
    let mean = |sum: u64| sum as f64 / covered.max(1) as f64;
    let contrast = (mean(squares(3) + squares(3 * view.frame.width as usize)) / 3.0).sqrt();
    let [red, green, blue] = sums.map(mean);
    [red, green, blue, SHARPNESS_STEPS * contrast.log2()].map(|value| value.round() as u8)
}
