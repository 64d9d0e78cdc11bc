//! Reads a file, and looks at the splats that it becomes.

use std::io::Cursor;
use std::path::Path;

use glam::Vec3;
use image::{DynamicImage, ImageFormat, RgbaImage};
use sn17_import::{UpAxes, import_upright};
use sn17_splat::{Limits, SH_C0, Splats};

/// With these a mesh becomes 10,000 splats.
const LIMITS: Limits = Limits { compressed_bytes_max: 1 << 20, splats_max: 40_000 };
pub(crate) const RED: Vec3 = Vec3::X;
pub(crate) const GREEN: Vec3 = Vec3::Y;
pub(crate) const BLUE: Vec3 = Vec3::Z;

/// The splats, and the notes for the user.
pub(crate) fn read_in(folder: Option<&Path>, file: impl AsRef<[u8]>) -> Result<(Splats, String), String> {
    let read = import_upright(Cursor::new(file.as_ref()), folder, &LIMITS, UpAxes::default());
    read.map(|(file, notes)| (file.splats, notes.concat())).map_err(|error| format!("{error:#}"))
}

pub(crate) fn read(file: impl AsRef<[u8]>) -> Splats {
    read_in(None, file).unwrap().0
}

#[track_caller]
pub(crate) fn assert_refused(file: impl AsRef<[u8]>, words: &str) {
    let said = read_in(None, file).map(|(splats, _)| splats.len()).unwrap_err();
    assert!(said.contains(words), "{said}");
}

pub(crate) fn colour(splats: &Splats, index: usize) -> Vec3 {
    Vec3::from(splats.colors[index]) * SH_C0 + 0.5
}

/// The colour at a place as seen along z; `None` where there is no splat.
pub(crate) fn colour_at(splats: &Splats, x: f32, y: f32) -> Option<Vec3> {
    splats
        .positions
        .iter()
        .position(|at| (at[0] - x).hypot(at[1] - y) < 0.01)
        .map(|index| colour(splats, index))
}

/// Of the top left, the top right and the bottom left of a square.
#[track_caller]
pub(crate) fn assert_colours(splats: &Splats, expected: [Vec3; 3]) {
    let found = [(-0.25, 0.25), (0.25, 0.25), (-0.25, -0.25)].map(|(x, y)| colour_at(splats, x, y).unwrap());
    assert!(
        found.iter().zip(expected).all(|(found, expected)| found.abs_diff_eq(expected, 0.04)),
        "{found:?}"
    );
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
