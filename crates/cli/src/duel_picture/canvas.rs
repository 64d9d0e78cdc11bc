//! A picture to draw on.

use sn17_render::Frame;

/// Red, green and blue.
pub(super) type Colour = [u8; 3];

/// A rectangle, in pixels.
#[derive(Clone, Copy)]
pub(super) struct Area {
    pub(super) left: u32,
    pub(super) top: u32,
    pub(super) width: u32,
    pub(super) height: u32,
}

/// What is drawn beyond its edges is left out.
pub(super) struct Canvas(Frame);

impl Canvas {
    pub(super) fn new(width: u32, height: u32, colour: Colour) -> Self {
        Self(Frame { width, height, pixels: colour.repeat(width as usize * height as usize) })
    }

    pub(super) fn fill(&mut self, area: Area, colour: Colour) {
        self.paste(area.left, area.top, &Self::new(area.width, area.height, colour).0);
    }

    pub(super) fn paste(&mut self, left: u32, top: u32, part: &Frame) {
        for (y, row) in (top..).zip(part.pixels.chunks_exact(3 * part.width as usize)) {
            let target = self.rest_of_row(left, y);
            let bytes = row.len().min(target.len());
            target[..bytes].copy_from_slice(&row[..bytes]);
        }
    }

    /// Covers a share of a pixel, from 0 to 1, with a colour.
    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "a mix of two bytes is a byte"
    )]
    pub(super) fn blend(&mut self, x: u32, y: u32, colour: Colour, share: f32) {
        for (old, new) in self.rest_of_row(x, y).iter_mut().zip(colour) {
            *old = (f32::from(*old) * (1.0 - share) + f32::from(new) * share).round() as u8;
        }
    }

    pub(super) fn into_frame(self) -> Frame {
        self.0
    }

    /// The bytes from this pixel to the right edge; none for a pixel outside.
    fn rest_of_row(&mut self, x: u32, y: u32) -> &mut [u8] {
        let row_bytes = 3 * self.0.width as usize;
        let row_start = y as usize * row_bytes;
        self.0.pixels.get_mut(row_start + 3 * x as usize..row_start + row_bytes).unwrap_or_default()
    }
}
