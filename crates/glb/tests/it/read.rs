//! A texture, and the splats that a file becomes.

use std::io::Cursor;

use image::{DynamicImage, ImageFormat, RgbaImage};
use sn17_splat::{Limits, Splats};

pub(crate) fn read(file: impl AsRef<[u8]>) -> Splats {
    let limits = Limits::default().with_splats_max(40_000);
    sn17_import::import(Cursor::new(file.as_ref()), &limits).unwrap().splats
}

/// Red and green above, blue and transparent below.
pub(crate) fn texture(format: ImageFormat) -> Vec<u8> {
    let fields = [[255, 0, 0, 255], [0, 255, 0, 255], [0, 0, 255, 255], [0; 4]];
    let image =
        DynamicImage::from(RgbaImage::from_fn(32, 32, |x, y| fields[(y / 16 * 2 + x / 16) as usize].into()));
    let mut file = Vec::new();
    image.write_to(Cursor::new(&mut file), format).unwrap();
    file
}
