//! Turns a scored view into an image for people. The models and the judge see the view itself.

use std::ops::Range;

use image::imageops::FilterType;
use image::{DynamicImage, GrayImage, RgbImage};
use sn17_render::{Frame, View};

/// Pixels with less coverage are haze, and do not count as the object.
const COVERAGE_MIN: f32 = 0.1;
/// The share of the image's side that the object spans. The rest leaves space for its shadow and for rounded corners.
const FILL: f32 = 0.88;
/// More magnification would show only blur.
const ZOOM_MAX: f32 = 4.0;

/// A pixel is pale if its darkest channel is at least this bright.
const PALE_MIN: u8 = 200;
/// The pale share of an object over which its shadow fades in.
const PALE_SHARE: Range<f32> = 0.05..0.25;
/// The standard deviation of the shadow's blur, as a share of the image's side.
const SHADOW_BLUR: f32 = 0.018;
/// Deepens the blurred outline, so that thin parts have a shadow too.
const SHADOW_GAIN: f32 = 2.0;
/// By how much the shadow darkens the background at most, of 255.
const SHADOW_DEPTH: f32 = 64.0;

/// A square part of a view, in pixels.
struct Window {
    left: u32,
    top: u32,
    side: u32,
}

/// The object of a square view on white, enlarged to fill an image of this side. A pale object gets a soft shadow around its
/// outline, which would otherwise be invisible.
#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "the values are from 0 to 255")]
pub(crate) fn close_up(view: &View, side_px: u32) -> Frame {
    let Frame { width, height, .. } = view.frame;
    let window = Window::around_object(view);
    let coverage = view.coverage.iter().map(|share| (share * 255.0).round() as u8).collect();
    let coverage =
        GrayImage::from_raw(width, height, coverage).expect("a view has a coverage for each pixel");
    let colours = RgbImage::from_raw(width, height, view.frame.pixels.clone()).expect("a frame is RGB");
    let mut pixels = window.enlarge(&colours.into(), side_px).into_bytes();

    let depth = SHADOW_DEPTH * shadow_strength(view);
    if depth > 0.0 {
        let outline = window.enlarge(&coverage.into(), side_px);
        let blurred = outline.fast_blur(SHADOW_BLUR * side_px as f32);
        let masks = outline.as_bytes().iter().zip(blurred.as_bytes());
        for (pixel, (&covered, &near)) in pixels.as_chunks_mut::<3>().0.iter_mut().zip(masks) {
            let shadow = (SHADOW_GAIN * f32::from(near) / 255.0).min(1.0);
            let darkening = (depth * shadow * (1.0 - f32::from(covered) / 255.0)) as u8;
            *pixel = pixel.map(|channel| channel.saturating_sub(darkening));
        }
    }
    Frame { width: side_px, height: side_px, pixels }
}

/// From 0 for an object that stands out from white to 1 for a pale object.
fn shadow_strength(view: &View) -> f32 {
    let mut covered = 0.0;
    let mut pale = 0.0;
    for (pixel, coverage) in view.frame.pixels.as_chunks::<3>().0.iter().zip(&view.coverage) {
        covered += coverage;
        if pixel.iter().all(|channel| *channel >= PALE_MIN) {
            pale += coverage;
        }
    }
    let share = pale / f32::max(covered, 1.0);
    ((share - PALE_SHARE.start) / (PALE_SHARE.end - PALE_SHARE.start)).clamp(0.0, 1.0)
}

impl Window {
    /// The whole view if it is empty.
    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "a side is a few hundred pixels"
    )]
    fn around_object(view: &View) -> Self {
        let whole = view.frame.width;
        let Some([columns, rows]) = bounds(view) else { return Self { left: 0, top: 0, side: whole } };
        let extent = columns.len().max(rows.len()) as f32;
        let side = ((extent / FILL).max(whole as f32 / ZOOM_MAX).ceil() as u32).min(whole);
        let [left, top] =
            [columns, rows].map(|span| ((span.start + span.end).saturating_sub(side) / 2).min(whole - side));
        Self { left, top, side }
    }

    fn enlarge(&self, image: &DynamicImage, side_px: u32) -> DynamicImage {
        let part = image.crop_imm(self.left, self.top, self.side, self.side);
        part.resize_exact(side_px, side_px, FilterType::CatmullRom)
    }
}

/// The columns and the rows that the object spans.
fn bounds(view: &View) -> Option<[Range<u32>; 2]> {
    let mut bounds: Option<[Range<u32>; 2]> = None;
    for (y, row) in (0..).zip(view.coverage.chunks(view.frame.width as usize)) {
        for (x, _) in (0..).zip(row).filter(|(_, coverage)| **coverage >= COVERAGE_MIN) {
            let [columns, rows] = bounds.get_or_insert([x..x, y..y]);
            *columns = columns.start.min(x)..columns.end.max(x + 1);
            rows.end = y + 1;
        }
    }
    bounds
}

#[cfg(test)]
mod tests {
    use sn17_render::WHITE;

    use super::*;

    const SIDE: u32 = 200;

    /// A grey square on white, which spans these columns and rows.
    fn view_of_square(span: Range<u32>, grey: u8) -> View {
        let covered: Vec<bool> =
            (0..SIDE * SIDE).map(|at| span.contains(&(at % SIDE)) && span.contains(&(at / SIDE))).collect();
        let pixels =
            covered.iter().flat_map(|&is_covered| [if is_covered { grey } else { 255 }; 3]).collect();
        let coverage = covered.into_iter().map(f32::from).collect();
        View { frame: Frame { width: SIDE, height: SIDE, pixels }, coverage, background: WHITE }
    }

    fn middle_row(view: &View) -> Vec<u8> {
        let row = close_up(view, SIDE).pixels.into_iter().step_by(3).skip((SIDE * SIDE / 2) as usize);
        row.take(SIDE as usize).collect()
    }

    #[test]
    fn an_object_fills_the_image_up_to_the_largest_zoom() {
        for (span, width) in [(20..80, 174), (0..200, 200), (95..105, 40), (0..0, 0)] {
            let dark =
                middle_row(&view_of_square(span.clone(), 0)).iter().filter(|grey| **grey < 128).count();
            assert!(dark.abs_diff(width) <= 2, "{span:?}: {dark}");
        }
    }

    #[test]
    fn only_a_pale_object_has_a_shadow() {
        let white = middle_row(&view_of_square(50..150, 255));
        assert!(white[0] > 250 && white[10] < 220 && white[100] == 255, "{white:?}");
        assert_eq!(middle_row(&view_of_square(50..150, 100))[8], 255);
    }
}
