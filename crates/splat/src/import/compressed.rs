//! `SuperSplat`'s compressed PLY: four integers for each splat, with the ranges of 256 splats together.
//!
//! | integer | bits from the highest |
//! | --- | --- |
//! | `packed_position`, `packed_scale` | 11, 10 and 11 for x, y and z, between the chunk's bounds |
//! | `packed_rotation` | 2 for the place of the largest part, 10 for each of the others, in units of √½ |
//! | `packed_color` | 8 for red, green, blue and opacity; the colours between the chunk's bounds if it has some |

use std::f32::consts::{FRAC_1_SQRT_2, SQRT_2};
use std::io::BufRead;

use super::rows::{Encoding, Rows, check_others};
use super::{f_dc, logit};
use crate::error::{PlyError, SplatError};
use crate::ply::Element;
use crate::splats::{Splats, allocate, sh_coefficients};

/// Number of splats that share their bounds.
const CHUNK_SPLATS: u64 = 256;
const PACKED: [&str; 4] = ["packed_position", "packed_rotation", "packed_scale", "packed_color"];
const BOUNDS: [&str; 12] = [
    "min_x",
    "min_y",
    "min_z",
    "max_x",
    "max_y",
    "max_z",
    "min_scale_x",
    "min_scale_y",
    "min_scale_z",
    "max_scale_x",
    "max_scale_y",
    "max_scale_z",
];
const COLOR_BOUNDS: [&str; 6] = ["min_r", "min_g", "min_b", "max_r", "max_g", "max_b"];

/// Whether these are the vertices of such a file.
pub(super) fn is_one(vertices: &Element) -> bool {
    vertices.place(PACKED[0]).is_some()
}

/// Reads the elements, of which the one at `at` has the vertices.
pub(super) fn read(
    reader: &mut dyn BufRead,
    encoding: Encoding,
    elements: &[Element],
    at: usize,
) -> Result<Splats, SplatError> {
    let (before, vertices, after) = (&elements[..at], &elements[at], &elements[at + 1..]);
    check_others(before, vertices)?;
    let (mut chunks, mut splats) = (Vec::new(), Splats::default());
    for element in before {
        match element.name.as_str() {
            "chunk" => chunks = read_chunks(reader, encoding, element)?,
            _ => Rows::new(reader, encoding, element)?.skip()?,
        }
    }
    read_vertices(reader, encoding, vertices, &chunks, &mut splats)?;
    if let Some(place) = after.iter().position(|element| element.name == "sh") {
        check_others(&after[..place], vertices)?;
        for element in &after[..place] {
            Rows::new(reader, encoding, element)?.skip()?;
        }
        read_harmonics(reader, encoding, &after[place], &mut splats)?;
    }
    Ok(splats)
}

/// The bounds of one chunk: lowest and highest value by axis, then the same for sizes and colours.
struct Chunk {
    position: [[f32; 3]; 2],
    scale: [[f32; 3]; 2],
    color: [[f32; 3]; 2],
}

fn read_chunks(
    reader: &mut dyn BufRead,
    encoding: Encoding,
    element: &Element,
) -> Result<Vec<Chunk>, SplatError> {
    let bounds = places(element, BOUNDS)?;
    // Older files have none: their colours use the whole range.
    let color_bounds = places(element, COLOR_BOUNDS).ok();
    let mut chunks = Vec::new();
    let mut rows = Rows::new(reader, encoding, element)?;
    while let Some(row) = rows.next()? {
        let three = |places: &[usize]| [row.f32(places[0]), row.f32(places[1]), row.f32(places[2])];
        let color =
            color_bounds.map_or([[0.0; 3], [1.0; 3]], |places| [three(&places[..3]), three(&places[3..])]);
        chunks.push(Chunk {
            position: [three(&bounds[..3]), three(&bounds[3..6])],
            scale: [three(&bounds[6..9]), three(&bounds[9..])],
            color,
        });
    }
    Ok(chunks)
}

fn read_vertices(
    reader: &mut dyn BufRead,
    encoding: Encoding,
    element: &Element,
    chunks: &[Chunk],
    splats: &mut Splats,
) -> Result<(), SplatError> {
    let chunks_needed = element.count.div_ceil(CHUNK_SPLATS);
    if (chunks.len() as u64) < chunks_needed {
        return Err(PlyError::Missing(format!("chunk {}", chunks.len())).into());
    }
    let packed = places(element, PACKED)?;
    let mut chunks = chunks.iter().flat_map(|chunk| std::iter::repeat_n(chunk, 256));
    let mut rows = Rows::new(reader, encoding, element)?;
    while let (Some(row), Some(chunk)) = (rows.next()?, chunks.next()) {
        if splats.is_empty() {
            splats.reserve(usize::try_from(element.count).unwrap_or(usize::MAX))?;
        }
        let [position, rotation, scale, color] = packed.map(|place| row.u32(place));
        splats.positions.push(between(chunk.position, thirds(position)));
        splats.rotations.push(unpack_rotation(rotation));
        splats.scales.push(between(chunk.scale, thirds(scale)));
        let [red, green, blue, opacity] = [24, 16, 8, 0].map(|shift| unit(color >> shift, 8));
        splats.colors.push(between(chunk.color, [red, green, blue]).map(f_dc));
        splats.opacities.push(logit(opacity));
    }
    Ok(())
}

/// The harmonics above degree 0, a byte each for -4 to 4.
fn read_harmonics(
    reader: &mut dyn BufRead,
    encoding: Encoding,
    element: &Element,
    splats: &mut Splats,
) -> Result<(), SplatError> {
    let count = element.properties.len();
    let degree = (1..=4).find(|degree| sh_coefficients(*degree) == count);
    let degree = degree.ok_or(PlyError::RestCount(count))?;
    if element.count != splats.len() as u64 {
        return Err(PlyError::Missing("f_rest_0".to_owned()).into());
    }
    let per_channel = count / 3;
    let mut rows = Rows::new(reader, encoding, element)?;
    while let Some(row) = rows.next()? {
        if splats.sh.is_empty() {
            splats.sh = allocate(splats.len() * count)?;
        }
        let in_order =
            (0..per_channel).flat_map(|harmonic| (0..3).map(move |color| color * per_channel + harmonic));
        // The lowest and the highest byte stand for the bounds, the others for the middle of their step.
        splats.sh.extend(in_order.map(|place| match row.u32(place) {
            0 => -4.0,
            255.. => 4.0,
            byte => ((byte as f32 + 0.5) / 256.0 - 0.5) * 8.0,
        }));
    }
    splats.sh_degree = degree;
    Ok(())
}

fn places<const N: usize>(element: &Element, names: [&str; N]) -> Result<[usize; N], PlyError> {
    let mut places = [0; N];
    for (place, name) in places.iter_mut().zip(names) {
        *place = element.place(name).ok_or_else(|| PlyError::Missing(name.to_owned()))?;
    }
    Ok(places)
}

/// The lowest bits as a number from 0 to 1.
fn unit(packed: u32, bits: u32) -> f32 {
    let max = (1_u32 << bits) - 1;
    (packed & max) as f32 / max as f32
}

fn thirds(packed: u32) -> [f32; 3] {
    [unit(packed >> 21, 11), unit(packed >> 11, 10), unit(packed, 11)]
}

fn between([low, high]: [[f32; 3]; 2], share: [f32; 3]) -> [f32; 3] {
    [0, 1, 2].map(|axis| low[axis] * (1.0 - share[axis]) + high[axis] * share[axis])
}

/// The quaternion (w, x, y, z).
fn unpack_rotation(packed: u32) -> [f32; 4] {
    let parts = [20, 10, 0].map(|shift| (unit(packed >> shift, 10) - 0.5) * SQRT_2);
    debug_assert!(parts.iter().all(|part| part.abs() <= FRAC_1_SQRT_2 + f32::EPSILON));
    let largest = (1.0 - parts.iter().map(|part| part * part).sum::<f32>()).max(0.0).sqrt();
    let [a, b, c] = parts;
    match packed >> 30 {
        0 => [largest, a, b, c],
        1 => [a, largest, b, c],
        2 => [a, b, largest, c],
        _ => [a, b, c, largest],
    }
}
