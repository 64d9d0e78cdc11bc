//! Tiny objects whose proportions encode the number of their job, so that a scaled file still tells which job made it.

use serde_json::json;
use sn17_splat::{Splats, SpzDialect, encode_spz};

/// The shortest side of job `n`'s mesh is `n + 1` times the longest side, divided by this number.
const THICKNESS_STEPS: f32 = 512.0;
const STL_HEADER_BYTES: usize = 84;
const STL_TRIANGLE_BYTES: usize = 50;

/// What an STL file holds.
pub(crate) struct Measured {
    pub(crate) job: usize,
    pub(crate) size_mm: f32,
}

/// The same for every job. A simulated network does not compare the splats with the source mesh.
pub(crate) fn splats() -> Vec<u8> {
    let splats = Splats {
        positions: vec![[-0.4, 0.0, 0.0], [0.4, 0.0, 0.0], [0.0, 0.4, 0.0], [0.0, 0.0, 0.4]],
        scales: vec![[-4.0; 3]; 4],
        rotations: vec![[1.0, 0.0, 0.0, 0.0]; 4],
        opacities: vec![3.0; 4],
        colors: vec![[0.0; 3]; 4],
        ..Splats::default()
    };
    encode_spz(&splats, SpzDialect::Network, 1).unwrap()
}

/// A GLB file with an octahedron.
pub(crate) fn source_mesh(job: usize) -> Vec<u8> {
    let (x, y, z) = (0.4, 0.5, 0.5 * (job + 1) as f32 / THICKNESS_STEPS);
    let corners =
        [[x, 0.0, 0.0], [-x, 0.0, 0.0], [0.0, y, 0.0], [0.0, -y, 0.0], [0.0, 0.0, z], [0.0, 0.0, -z]];
    let faces: [[u16; 3]; 8] =
        [[0, 2, 4], [2, 1, 4], [1, 3, 4], [3, 0, 4], [2, 0, 5], [1, 2, 5], [3, 1, 5], [0, 3, 5]];
    let mut binary = Vec::from_iter(corners.into_iter().flatten().flat_map(f32::to_le_bytes));
    binary.extend(faces.into_iter().flatten().flat_map(u16::to_le_bytes));
    let document = json!({
        "asset": {"version": "2.0"}, "scene": 0, "scenes": [{"nodes": [0]}], "nodes": [{"mesh": 0}],
        "meshes": [{"primitives": [{"attributes": {"POSITION": 0}, "indices": 1}]}],
        "buffers": [{"byteLength": binary.len()}],
        "bufferViews": [{"buffer": 0, "byteLength": 72}, {"buffer": 0, "byteOffset": 72, "byteLength": 48}],
        "accessors": [
            {"bufferView": 0, "componentType": 5126, "count": 6, "type": "VEC3", "min": [-x, -y, -z], "max": [x, y, z]},
            {"bufferView": 1, "componentType": 5123, "count": 24, "type": "SCALAR"},
        ],
    });
    let mut text = document.to_string().into_bytes();
    text.resize(text.len().next_multiple_of(4), b' ');
    let chunks = [&word(text.len())[..], b"JSON", &text, &word(binary.len()), b"BIN\0", &binary].concat();
    [&b"glTF"[..], &word(2), &word(12 + chunks.len()), &chunks].concat()
}

fn word(number: usize) -> [u8; 4] {
    u32::try_from(number).unwrap().to_le_bytes()
}

/// `None` if the file has no mesh of [`source_mesh`].
#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "the ratio is between 0 and 1")]
pub(crate) fn measure(stl: &[u8]) -> Option<Measured> {
    let triangles =
        stl.get(STL_HEADER_BYTES..).filter(|triangles| triangles.len() == 8 * STL_TRIANGLE_BYTES)?;
    let mut sides = [0, 1, 2].map(|axis| side(triangles, axis));
    sides.sort_by(f32::total_cmp);
    let steps = (sides[0] / sides[2] * THICKNESS_STEPS).round() as usize;
    Some(Measured { job: steps.checked_sub(1)?, size_mm: sides[2].round() })
}

fn side(triangles: &[u8], axis: usize) -> f32 {
    // Each triangle begins with its normal.
    let corners = triangles.chunks(STL_TRIANGLE_BYTES).flat_map(|triangle| triangle[12..48].chunks(12));
    let values = corners.map(|corner| f32::from_le_bytes(corner[4 * axis..][..4].try_into().unwrap()));
    values.clone().fold(f32::MIN, f32::max) - values.fold(f32::MAX, f32::min)
}
