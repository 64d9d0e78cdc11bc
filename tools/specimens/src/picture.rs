//! Pictures with transparency.

use glam::{Vec2, Vec3, Vec4, vec2};
use sn17_render::{Camera, RenderBudget, render_view};

use crate::cloud::Cloud;

/// A picture with transparency.
#[derive(Clone, Debug)]
pub struct Picture {
    pub(crate) width: usize,
    pub(crate) height: usize,
    /// Row by row from the top left; the colours are multiplied by alpha.
    pub(crate) pixels: Vec<Vec4>,
}

impl Picture {
    /// Takes four bytes for each pixel, row by row from the top left, and cuts off the transparent margins.
    /// `None` if the bytes do not fit the size, or if no pixel is opaque.
    pub fn from_rgba(width: u32, height: u32, bytes: &[u8]) -> Option<Self> {
        let (width, height, (pixels, rest)) = (width as usize, height as usize, bytes.as_chunks::<4>());
        if pixels.len() != width * height || !rest.is_empty() || pixels.iter().all(|pixel| pixel[3] < 128) {
            return None;
        }
        let pixel = |bytes: &[u8; 4]| {
            let pixel = Vec4::from(bytes.map(f32::from)) / 255.0;
            (pixel.truncate() * pixel.w).extend(pixel.w)
        };
        Some(Self { width, height, pixels: pixels.iter().map(pixel).collect() }.cropped())
    }

    /// An object around the origin as a camera sees it from so many degrees above. Empty if it cannot be rendered.
    pub(crate) fn photograph(object: &Cloud, azimuth: f32, above: f32) -> Self {
        const PIXELS: usize = 352;
        let reach = object.0.iter().map(|splat| splat.position.length_squared()).fold(0.0, f32::max).sqrt();
        let camera = Camera::orbit(azimuth, -above, 2.5 * reach, PIXELS as u32);
        let Ok(view) = render_view(&object.scene(), &camera, [0.0; 3], &RenderBudget::default()) else {
            return Self::drawn(1, 1, |_| Vec4::ZERO);
        };
        let pixel =
            |(bytes, alpha): (&[u8; 3], f32)| (Vec3::from(bytes.map(f32::from)) / 255.0).extend(alpha);
        let pixels = view.frame.pixels.as_chunks().0.iter().zip(view.coverage).map(pixel).collect();
        Self { width: PIXELS, height: PIXELS, pixels }.cropped()
    }

    /// `paint` gets places as [`Self::at`] does.
    pub(crate) fn drawn(width: usize, height: usize, paint: impl Fn(Vec2) -> Vec4) -> Self {
        let place = |index: usize| {
            let (column, row) = ((index % width) as f32 + 0.5, (index / width) as f32 + 0.5);
            vec2(column / width as f32, 1.0 - row / height as f32)
        };
        Self { width, height, pixels: (0..width * height).map(|index| paint(place(index))).collect() }
    }

    pub(crate) fn cropped(self) -> Self {
        let opaque = (0..self.pixels.len()).filter(|&index| self.pixels[index].w > 0.3);
        let (mut left, mut right, mut top, mut bottom) = (self.width, 0, self.height, 0);
        for (column, row) in opaque.map(|index| (index % self.width, index / self.width)) {
            (left, right, top, bottom) = (left.min(column), right.max(column), top.min(row), bottom.max(row));
        }
        if left > right {
            return self;
        }
        let rows = (top..=bottom).flat_map(|row| &self.pixels[row * self.width..][left..=right]);
        Self { width: right + 1 - left, height: bottom + 1 - top, pixels: rows.copied().collect() }
    }

    pub(crate) fn mirrored(mut self) -> Self {
        self.pixels.chunks_mut(self.width).for_each(<[Vec4]>::reverse);
        self
    }

    /// On an opaque rectangle, of which it takes this share.
    pub(crate) fn on(&self, ground: Vec3, share: f32) -> Self {
        Self::drawn(self.width, self.height, |place| {
            self.over((place - 0.5) / share + 0.5, ground).extend(1.0)
        })
    }

    /// The largest size of its proportions within a frame.
    pub(crate) fn size_within(&self, frame: Vec2) -> Vec2 {
        let size = vec2(self.width as f32, self.height as f32);
        size * (frame / size).min_element()
    }

    /// The pixel at a place from (0, 0) at the lower left to (1, 1); transparent outside.
    pub(crate) fn at(&self, place: Vec2) -> Vec4 {
        if !(place.min_element() >= 0.0 && place.max_element() <= 1.0) {
            return Vec4::ZERO;
        }
        let x = (place.x * self.width as f32 - 0.5).max(0.0);
        let y = ((1.0 - place.y) * self.height as f32 - 0.5).max(0.0);
        let (column, row) = (x as usize, y as usize);
        let pixel = |column: usize, row: usize| {
            self.pixels[row.min(self.height - 1) * self.width + column.min(self.width - 1)]
        };
        let line = |row| pixel(column, row).lerp(pixel(column + 1, row), x - column as f32);
        line(row).lerp(line(row + 1), y - row as f32)
    }

    /// The colour at a place, if the picture is mostly opaque there.
    pub(crate) fn cut_out(&self, place: Vec2) -> Option<Vec3> {
        let pixel = self.at(place);
        (pixel.w >= 0.5).then(|| pixel.truncate() / pixel.w)
    }

    pub(crate) fn over(&self, place: Vec2, ground: Vec3) -> Vec3 {
        let pixel = self.at(place);
        pixel.truncate() + ground * (1.0 - pixel.w)
    }

    /// As large as it fits into a frame around `middle`.
    pub(crate) fn printed(self, middle: Vec2, frame: Vec2) -> Print {
        Print { size: self.size_within(frame), picture: self, middle }
    }
}

/// A picture at its place on a surface.
#[derive(Clone)]
pub(crate) struct Print {
    picture: Picture,
    middle: Vec2,
    size: Vec2,
}

impl Print {
    pub(crate) fn over(&self, point: Vec2, ground: Vec3) -> Vec3 {
        self.picture.over((point - self.middle) / self.size + 0.5, ground)
    }

    pub(crate) fn cut_out(&self, point: Vec2) -> Option<Vec3> {
        self.picture.cut_out((point - self.middle) / self.size + 0.5)
    }
}
