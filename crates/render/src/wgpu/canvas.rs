//! Assembles whole views on the host from the tiles that the device has drawn.

use super::plan::TouchedTile;
use crate::composite::Tile;
use crate::project::TILE_PX;

#[derive(Clone, Copy, Debug)]
pub(super) enum Drawing {
    /// Pictures: colours over this background, and how much of each pixel the object covers.
    Pictures([f32; 3]),
    /// Depths of the surface.
    Depths,
}

/// The finished views of a call.
#[derive(Debug)]
pub(super) struct Canvas {
    size_px: usize,
    pub(super) drawing: Drawing,
    /// Empty if only depths are drawn.
    pub(super) rgb: Vec<u8>,
    /// Coverage, or depths.
    pub(super) numbers: Vec<f32>,
}

impl Canvas {
    pub(super) const fn new(size_px: u32, drawing: Drawing) -> Self {
        Self { size_px: size_px as usize, drawing, rgb: Vec::new(), numbers: Vec::new() }
    }

    /// Appends a view for each camera. `words` has the pixels of `tiles`, as `blend.wgsl` writes them.
    pub(super) fn append(&mut self, view_of_camera: &[u32], tiles: &[TouchedTile], words: &[[u8; 4]]) {
        let view_px = self.size_px * self.size_px;
        let blank_row = self.blank_row();
        self.rgb.reserve(view_of_camera.len() * self.size_px * blank_row.len());
        self.numbers.reserve(view_of_camera.len() * view_px);
        for &view in view_of_camera {
            let first_px = self.numbers.len();
            self.numbers.resize(first_px + view_px, self.blank_number());
            for _ in 0..self.size_px {
                self.rgb.extend_from_slice(&blank_row);
            }
            let drawn = tiles.iter().zip(words.chunks(TILE_PX * TILE_PX));
            for (tile, words) in drawn.filter(|(tile, _)| tile.view == view) {
                self.paste_tile(first_px, tile, words);
            }
        }
    }

    /// The colours of a row that no splat touches.
    fn blank_row(&self) -> Vec<u8> {
        let Drawing::Pictures(background) = self.drawing else { return Vec::new() };
        let mut pixel = [0; 3];
        Tile::EMPTY.write_row(0, background, &mut pixel);
        pixel.repeat(self.size_px)
    }

    const fn blank_number(&self) -> f32 {
        match self.drawing {
            Drawing::Pictures(_) => 0.0,
            Drawing::Depths => f32::INFINITY,
        }
    }

    /// Copies a tile to the view that begins at `first_px`. Tiles at the right and bottom edges may be cut off.
    fn paste_tile(&mut self, first_px: usize, tile: &TouchedTile, words: &[[u8; 4]]) {
        let [left, top] = tile.corner_px.map(|edge| edge as usize);
        let width = TILE_PX.min(self.size_px - left);
        for (row, words) in (top..self.size_px).zip(words.chunks(TILE_PX)) {
            self.paste_row(first_px + row * self.size_px + left, &words[..width]);
        }
    }

    fn paste_row(&mut self, first_px: usize, words: &[[u8; 4]]) {
        let numbers = &mut self.numbers[first_px..];
        match self.drawing {
            Drawing::Pictures(_) => {
                let pixels = self.rgb[3 * first_px..].as_chunks_mut().0.iter_mut().zip(numbers);
                for ((pixel, coverage), &[red, green, blue, covered]) in pixels.zip(words) {
                    *pixel = [red, green, blue];
                    *coverage = f32::from(covered) / 255.0;
                }
            }
            Drawing::Depths => {
                for (depth, word) in numbers.iter_mut().zip(words) {
                    *depth = f32::from_le_bytes(*word);
                }
            }
        }
    }
}
