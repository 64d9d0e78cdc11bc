//! Finds the subject of a picture, and crops the picture to it.

#![expect(
    clippy::cast_precision_loss,
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "places in a picture of at most 1024 pixels a side"
)]

use sn17_render::Colours;

use super::found::{Crop, PictureSubject};
use super::patches::{FEATURES, PATCHES, Patches};
use super::rules::PictureRules;
use crate::error::ScoreError;
use crate::manifest::Role;
use crate::provider::Frames;
use crate::scorer::Scorer;
use crate::views::VIEW_SIZE_PX;

/// A square in a picture, in pixels. It may reach beyond the picture.
#[derive(Clone, Copy)]
struct Square {
    middle: [f32; 2],
    side: f32,
}

impl Scorer {
    /// The patches and the [`FEATURES`] of a picture in RGB.
    ///
    /// # Errors
    /// If the model fails, or lacks these outputs.
    pub fn patches(&mut self, rgb: &[u8], size: [usize; 2]) -> Result<(Patches, Vec<f32>), ScoreError> {
        let (role, frames) = (Role::ImageImage, Frames::new(rgb, 1, size, self.provider())?);
        let mut answers = self.model(role)?.of_frames_with(&[role], &frames, &[PATCHES, FEATURES])?;
        let patches =
            Patches::of_each(1, &answers[0], &answers[1]).pop().filter(|patches| patches.side() > 1);
        let too_few = || ScoreError::Run { role, message: format!("its output `{PATCHES}` is too short") };
        Ok((patches.ok_or_else(too_few)?, answers.remove(2)))
    }
}

pub(super) fn find(
    scorer: &mut Scorer,
    rgb: &[u8],
    size: [usize; 2],
    rules: &PictureRules,
) -> Result<PictureSubject, ScoreError> {
    let (pixels, (patches, features)) = (rgb.as_chunks::<3>().0, scorer.patches(rgb, size)?);
    let (subjects, is_drawing) = (patches.subjects(rules), rules.layers.drawing.of(&features) > 0.0);
    let described = |embedding, patches: &Patches, pixels: &[[u8; 3]], size| {
        let own = patches.subjects(rules).concat();
        let shown = (0..pixels.len()).step_by(7).filter(|&at| own.contains(&patches.at_pixel(at, size)));
        Crop {
            embedding,
            patches: patches.mean_at(&own),
            colours: (!is_drawing).then(|| Colours::of(shown.map(|at| pixels[at]))),
        }
    };
    let squares = subjects
        .iter()
        .take(rules.subjects_max)
        .map(|own| Square::around(own, patches.side(), size, rules.margin));
    let whole = Square::around(&[0], 1, size, 1.0);
    let mut crops = Vec::new();
    for square in squares.clone() {
        let crop = square.crop(pixels, size);
        let embedding = scorer.embed_views(crop.as_flattened())?;
        let fills_picture = subjects.len() == 1 && square.side >= rules.crop_share_min * whole.side;
        if fills_picture {
            crops.push(described(embedding, &patches, pixels, size));
        } else {
            let (patches, _) = scorer.patches(crop.as_flattened(), [VIEW_SIZE_PX; 2])?;
            crops.push(described(embedding, &patches, &crop, [VIEW_SIZE_PX; 2]));
        }
    }
    // The layer may have taken a part for the subject, or another thing.
    if squares.into_iter().all(|square| square.side < rules.crop_share_min * whole.side) {
        crops.push(described(
            scorer.embed_views(whole.crop(pixels, size).as_flattened())?,
            &patches,
            pixels,
            size,
        ));
    }
    // The brightest things in a picture have the colour of its light.
    let [red, _, blue] = percentile(pixels.iter().step_by(3), 99).map(f32::from);
    Ok(PictureSubject { crops, warmth: (1.0 - blue / red.max(1.0)).max(0.0).min(rules.warmth_max) })
}

impl Square {
    /// Around some patches, of which the picture has `side` in a row.
    fn around(patches: &[usize], side: usize, size: [usize; 2], margin: f32) -> Self {
        let ends = [0, 1].map(|axis| {
            let places = patches.iter().map(|at| [at % side, at / side][axis]);
            [places.clone().min().unwrap_or(0), places.max().map_or(side, |last| last + 1)]
                .map(|end| (end * size[axis]) as f32 / side as f32)
        });
        let [width, height] = ends.map(|[from, to]| to - from);
        Self { middle: ends.map(|[from, to]| from.midpoint(to)), side: margin * width.max(height) }
    }

    /// In the size of a view, by bilinear interpolation. Beyond the picture it has the median colour of the border.
    fn crop(self, pixels: &[[u8; 3]], [width, height]: [usize; 2]) -> Vec<[u8; 3]> {
        let sides = pixels.chunks(width).flat_map(|row| [&row[0], &row[width - 1]]);
        let outside = percentile(sides.chain(&pixels[..width]).chain(&pixels[width * (height - 1)..]), 50);
        let pixel = |x: f32, y: f32| {
            let is_inside = (0.0..width as f32).contains(&x) && (0.0..height as f32).contains(&y);
            if is_inside { pixels[y as usize * width + x as usize] } else { outside }.map(f32::from)
        };
        let mix = |from: [f32; 3], to: [f32; 3], share: f32| {
            [0, 1, 2].map(|at| from[at] + share * (to[at] - from[at]))
        };
        let place = |axis: usize, at: usize| {
            self.middle[axis] + self.side * ((at as f32 + 0.5) / VIEW_SIZE_PX as f32 - 0.5) - 0.5
        };
        let sample = |at: usize| {
            let (x, y) = (place(0, at % VIEW_SIZE_PX), place(1, at / VIEW_SIZE_PX));
            let row = |y: f32| mix(pixel(x, y), pixel(x + 1.0, y), x - x.floor());
            mix(row(y), row(y + 1.0), y - y.floor()).map(|value| (value + 0.5) as u8)
        };
        (0..VIEW_SIZE_PX * VIEW_SIZE_PX).map(sample).collect()
    }
}

/// Of each channel by itself. There is at least one pixel, and `percent` is below 100.
fn percentile<'a>(pixels: impl Iterator<Item = &'a [u8; 3]> + Clone, percent: usize) -> [u8; 3] {
    [0, 1, 2].map(|channel| {
        let mut values: Vec<u8> = pixels.clone().map(|pixel| pixel[channel]).collect();
        let rank = values.len() * percent / 100;
        *values.select_nth_unstable(rank).1
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_crop_has_its_subject_in_the_middle_and_the_borders_colour_around() {
        let pixels: Vec<[u8; 3]> =
            (0..800).map(|at| if at % 40 >= 20 && at < 400 { [200; 3] } else { [9; 3] }).collect();
        let crop = Square::around(&[1], 2, [40, 20], 1.5).crop(&pixels, [40, 20]);
        assert_eq!([crop[crop.len().midpoint(VIEW_SIZE_PX)], crop[VIEW_SIZE_PX - 1]], [[200; 3], [9; 3]]);
        assert_eq!(Square::around(&[0], 1, [1, 1], 1.2).crop(&[[7; 3]], [1, 1])[0], [7; 3]);
    }
}
