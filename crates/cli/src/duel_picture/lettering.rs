//! Writes small letters and digits with a round pen. A font and its rasteriser would lengthen the first build for a few words.

mod alphabet;

use std::collections::BTreeMap;

use super::canvas::{Canvas, Colour};
use alphabet::{DIGIT_HEIGHT, Point, glyph};

/// In the alphabet's units.
const PEN_RADIUS: f32 = 0.8;
const LETTER_GAP: f32 = 3.5;

pub(super) struct Pen {
    /// The height of a digit.
    pub(super) height_px: f32,
    pub(super) colour: Colour,
}

impl Pen {
    pub(super) fn write_centred(&self, canvas: &mut Canvas, middle: u32, baseline: u32, text: &str) {
        let scale = self.height_px / DIGIT_HEIGHT;
        let glyphs: Vec<_> = text.chars().map(glyph).collect();
        let width = glyphs.iter().map(|glyph| glyph.width + LETTER_GAP).sum::<f32>() - LETTER_GAP;
        let mut left = middle as f32 - scale * width / 2.0;
        let mut ink = Ink::default();
        for glyph in glyphs {
            let on_canvas =
                |point: Point| Point { x: left + scale * point.x, y: baseline as f32 - scale * point.y };
            for stroke in glyph.strokes {
                for ends in stroke.windows(2) {
                    ink.line(on_canvas(ends[0]), on_canvas(ends[1]), scale * PEN_RADIUS);
                }
            }
            left += scale * (glyph.width + LETTER_GAP);
        }
        for ([x, y], share) in ink.0 {
            canvas.blend(x, y, self.colour, share);
        }
    }
}

/// The share of each pixel that is covered. It is collected first, so that lines do not darken where they meet.
#[derive(Default)]
struct Ink(BTreeMap<[u32; 2], f32>);

impl Ink {
    fn line(&mut self, from: Point, to: Point, radius: f32) {
        for y in pixels_around(from.y, to.y, radius) {
            for x in pixels_around(from.x, to.x, radius) {
                let centre = Point { x: x as f32 + 0.5, y: y as f32 + 0.5 };
                let share = (radius + 0.5 - distance_to_line(centre, from, to)).min(1.0);
                if share > 0.0 {
                    let covered = self.0.entry([x, y]).or_default();
                    *covered = covered.max(share);
                }
            }
        }
    }
}

/// The columns or rows that a line between these coordinates may touch.
#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "a saturating cast is meant")]
fn pixels_around(one: f32, other: f32, radius: f32) -> std::ops::RangeInclusive<u32> {
    (one.min(other) - radius) as u32..=(one.max(other) + radius) as u32
}

/// The distance to the nearest point between `from` and `to`.
fn distance_to_line(point: Point, from: Point, to: Point) -> f32 {
    let line = Point { x: to.x - from.x, y: to.y - from.y };
    let offset = Point { x: point.x - from.x, y: point.y - from.y };
    // A dot is a line without length.
    let length_squared = (line.x * line.x + line.y * line.y).max(f32::EPSILON);
    let along = ((offset.x * line.x + offset.y * line.y) / length_squared).clamp(0.0, 1.0);
    (offset.x - along * line.x).hypot(offset.y - along * line.y)
}
