//! Splats of a mesh, from its file: a bumpy ball with a hidden inner shell, as TRELLIS.2 makes them.

use std::f32::consts::{PI, TAU};
use std::hint::black_box;
use std::io::{Cursor, Write as _};
use std::time::Instant;

use anyhow::Context as _;
use image::{ImageFormat, RgbImage};
use serde_json::json;

use crate::contest::{Benchmark, Budget, Contest, Figure, Run};
use crate::machine::resident_peak_mb;

const TIME: Option<Budget> = Some(Budget::TimeMax(0.5));
/// tobj alone takes the half second that binary formats get, for 28 MB of text.
const TIME_OF_OBJ: Option<Budget> = Some(Budget::TimeMax(1.2));
const MEMORY: Option<Budget> = Some(Budget::ValueMax(300.0));
/// Two shells of 500,000 triangles together.
const SIDE: u16 = 354;

pub(crate) const GLB: Benchmark = Benchmark {
    figures: &figures("mesh_import.glb", "mesh_import.glb.memory", TIME, MEMORY),
    prepare: |_| contest(glb, SIDE, "a texture of 2048 x 2048"),
};
pub(crate) const PLY: Benchmark = Benchmark {
    figures: &figures("mesh_import.ply", "mesh_import.ply.memory", TIME, MEMORY),
    prepare: |_| contest(ply, SIDE, "binary"),
};
pub(crate) const OBJ: Benchmark = Benchmark {
    figures: &figures("mesh_import.obj", "mesh_import.obj.memory", TIME_OF_OBJ, MEMORY),
    prepare: |_| contest(obj, SIDE, "vertex colours"),
};
pub(crate) const GROWTH: Benchmark = Benchmark {
    figures: &figures("mesh_import.2m", "mesh_import.2m.memory", Some(Budget::RatioMax(4.0)), None),
    prepare: |_| contest(glb, 2 * SIDE, "GLB"),
};

const fn figures(
    time: &'static str,
    memory: &'static str,
    secs: Option<Budget>,
    mb: Option<Budget>,
) -> [Figure; 2] {
    [Figure { name: time, unit: "s", budget: secs }, Figure { name: memory, unit: "MB", budget: mb }]
}

struct Ball {
    /// Position and texture coordinates.
    vertices: Vec<[f32; 5]>,
    triangles: Vec<[u32; 3]>,
}

fn contest(write: fn(&Ball) -> anyhow::Result<Vec<u8>>, side: u16, form: &str) -> anyhow::Result<Contest> {
    let note = format!("{} triangles, {form}; baseline: a quarter of them", 4 * u32::from(side).pow(2));
    Ok(Contest {
        variant: run(&write(&ball(side))?)?,
        baseline: run(&write(&ball(side / 2))?)?,
        note,
        is_judged: true,
    })
}

/// The memory is the peak of this whole process.
fn run(bytes: &[u8]) -> anyhow::Result<Run> {
    let mut file = tempfile::NamedTempFile::new()?;
    file.write_all(bytes)?;
    Ok(Box::new(move || {
        std::fs::write("/proc/self/clear_refs", "5").context("cannot reset the peak of memory")?;
        let start = Instant::now();
        black_box(sn17_import::read(file.path())?);
        Ok(vec![start.elapsed().as_secs_f64(), resident_peak_mb(std::process::id())?])
    }))
}

/// A textured GLB of 40,000 triangles.
pub(super) fn small_glb() -> anyhow::Result<Vec<u8>> {
    glb(&ball(100))
}

fn ball(side: u16) -> Ball {
    let (mut vertices, mut triangles) = (Vec::new(), Vec::new());
    let grid = |size| (0..=side).flat_map(move |row| (0..=side).map(move |column| (size, row, column)));
    for (at, (size, row, column)) in (0..).zip([1.0, 0.996].into_iter().flat_map(grid)) {
        let [u, v] = [column, row].map(|step| f32::from(step) / f32::from(side));
        let (around, down) = (u * TAU, v * PI);
        let radius = size * (1.0 + 0.2 * (5.0 * around).sin() * (6.0 * down).sin());
        let ring = radius * down.sin();
        vertices.push([ring * around.cos(), radius * down.cos(), ring * around.sin(), u, v]);
        if row < side && column < side {
            let below = at + u32::from(side) + 1;
            triangles.extend([[at, at + 1, below], [at + 1, below + 1, below]]);
        }
    }
    Ball { vertices, triangles }
}

fn glb(ball: &Ball) -> anyhow::Result<Vec<u8>> {
    let vertices: Vec<u8> =
        ball.vertices.as_flattened().iter().flat_map(|number| number.to_le_bytes()).collect();
    let indices: Vec<u8> =
        ball.triangles.as_flattened().iter().flat_map(|index| index.to_le_bytes()).collect();
    let mut texture = Vec::new();
    let pattern = RgbImage::from_fn(2048, 2048, |x, y| {
        [x ^ y, x * y / 64, x + y].map(|value| value.to_le_bytes()[0]).into()
    });
    pattern.write_to(&mut Cursor::new(&mut texture), ImageFormat::WebP)?;
    let mut data = [&vertices[..], &indices, &texture].concat();
    let floats = |offset: u8, shape: &str| json!({ "bufferView": 0, "byteOffset": offset, "componentType": 5126, "count": ball.vertices.len(), "type": shape });
    let mut text = serde_json::to_vec(&json!({
        "asset": { "version": "2.0" },
        "meshes": [{ "primitives": [{ "attributes": { "POSITION": 0, "TEXCOORD_0": 1 }, "indices": 2, "material": 0 }] }],
        "materials": [{ "pbrMetallicRoughness": { "baseColorTexture": { "index": 0 } } }],
        "textures": [{ "extensions": { "EXT_texture_webp": { "source": 0 } } }],
        "images": [{ "bufferView": 2, "mimeType": "image/webp" }],
        "accessors": [
            floats(0, "VEC3"),
            floats(12, "VEC2"),
            { "bufferView": 1, "componentType": 5125, "count": indices.len() / 4, "type": "SCALAR" },
        ],
        "bufferViews": [
            { "buffer": 0, "byteLength": vertices.len(), "byteStride": 20 },
            { "buffer": 0, "byteOffset": vertices.len(), "byteLength": indices.len() },
            { "buffer": 0, "byteOffset": vertices.len() + indices.len(), "byteLength": texture.len() },
        ],
        "buffers": [{ "byteLength": data.len() }],
    }))?;
    text.resize(text.len().next_multiple_of(4), b' ');
    data.resize(data.len().next_multiple_of(4), 0);
    let length = |bytes: usize| u32::try_from(bytes).map(u32::to_le_bytes);
    let chunks = [&length(text.len())?[..], b"JSON", &text, &length(data.len())?, b"BIN\0", &data].concat();
    Ok([&b"glTF\x02\0\0\0"[..], &length(12 + chunks.len())?, &chunks].concat())
}

fn ply(ball: &Ball) -> anyhow::Result<Vec<u8>> {
    let mut file = Vec::new();
    writeln!(file, "ply\nformat binary_little_endian 1.0\nelement vertex {}", ball.vertices.len())?;
    for name in ["x", "y", "z", "red", "green"] {
        writeln!(file, "property float {name}")?;
    }
    writeln!(
        file,
        "element face {}\nproperty list uchar int vertex_indices\nend_header",
        ball.triangles.len()
    )?;
    file.extend(ball.vertices.as_flattened().iter().flat_map(|number| number.to_le_bytes()));
    for corners in &ball.triangles {
        file.push(3);
        file.extend(corners.map(u32::to_le_bytes).as_flattened());
    }
    Ok(file)
}

fn obj(ball: &Ball) -> anyhow::Result<Vec<u8>> {
    let mut file = Vec::new();
    for [x, y, z, u, v] in &ball.vertices {
        writeln!(file, "v {x:.8} {y:.8} {z:.8} {u:.8} {v:.8} {:.8}", u * v)?;
    }
    for [a, b, c] in &ball.triangles {
        writeln!(file, "f {} {} {}", a + 1, b + 1, c + 1)?;
    }
    Ok(file)
}
