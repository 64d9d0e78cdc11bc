//! Measures how rough, ragged, grainy, blurred and transparent an object looks at full resolution (`docs/design/models.md`).
//!
//! The networks see 224 pixels, at which noise passes for a texture. These statistics come from the views and the depth maps, and never
//! from the splats' parameters: hidden splats cannot change them, and they do not favour the splats of one kind of generator.
#![expect(clippy::cast_precision_loss, reason = "numbers of pixels are small")]

mod colours;
mod depths;
mod outline;

use crate::renderer::Views;
use crate::surface::Surface;

/// The statistics of an object's views and surface, as logarithms. Trained layers depend on their order.
pub fn surface_statistics(views: &Views, surface: &Surface) -> Vec<f32> {
    let (of_colours, (of_outline, of_depths)) =
        rayon::join(|| colours::of(views), || (outline::of(views), depths::of(surface)));
    [of_colours, of_outline, of_depths].concat()
}

/// A logarithm that treats everything well below `floor` alike.
fn logarithm(value: f32, floor: f32) -> f32 {
    (value.max(0.0) + floor).ln()
}

fn share(part: usize, all: usize) -> f32 {
    part as f32 / all.max(1) as f32
}

/// The logarithms of some percentiles. Without values, the percentiles are 0.
fn percentiles<const N: usize>(values: &mut [f32], percents: [usize; N], floor: f32) -> [f32; N] {
    percents.map(|percent| {
        let rank = values.len() * percent / 100;
        let value =
            if values.is_empty() { 0.0 } else { *values.select_nth_unstable_by(rank, f32::total_cmp).1 };
        logarithm(value, floor)
    })
}

/// Square images of one size in one buffer, each row by row.
#[derive(Clone, Copy)]
struct Images {
    size: usize,
    count: usize,
}

impl Images {
    fn of(views: &Views) -> Self {
        Self { size: views.size_px as usize, count: views.len() }
    }

    /// The index of every `step`-th pixel of every `step`-th row, at least `margin` pixels from the border.
    fn samples(self, step: usize, margin: usize) -> impl Iterator<Item = usize> {
        let inner = move || (margin..self.size.saturating_sub(margin)).step_by(step);
        let rows = (0..self.count).flat_map(move |image| inner().map(move |row| image * self.size + row));
        rows.flat_map(move |row| inner().map(move |column| row * self.size + column))
    }

    /// The pixels at a distance from a sample: left, right, above and below.
    const fn around(self, at: usize, distance: usize) -> [usize; 4] {
        [at - distance, at + distance, at - distance * self.size, at + distance * self.size]
    }
}
