//! glTF with `KHR_gaussian_splatting`: a `.glb` file, or a `.gltf` with its data inside or beside it.
//!
//! Splats are the points of a mesh, with their sizes, rotations, opacities and harmonics as further attributes, or packed as
//! SPZ. Nodes place meshes in the scene, where y points up.

mod column;
mod document;
pub(crate) mod transform;

use std::path::Path;

use anyhow::{Context as _, ensure};
use sn17_glb::{Accessor, Reader};
use sn17_splat::{Limits, SH_C0, SplatError, Splats, decode};

use column::numbers;
use document::{Document, Primitive};
use transform::Transform;

/// The extension for splats, which also begins the names of their attributes.
const EXTENSION: &str = "KHR_gaussian_splatting";
/// Highest degree of harmonics that is looked for.
const DEGREE_MAX: u8 = 4;

/// Reads the splats of a file. `None` if it has none, but perhaps meshes of other kinds.
pub(super) fn read(file: &[u8], folder: Option<&Path>, limits: &Limits) -> anyhow::Result<Option<Splats>> {
    let (mut document, chunk) = Document::open(file)?;
    if !document.has_splats() {
        return Ok(None);
    }
    let reader = document.take_reader(chunk, folder, limits)?;
    let mut splats = Splats::default();
    for (mesh, place) in document.placed_meshes()? {
        for primitive in &mesh.primitives {
            let Some(extension) = primitive.splatting() else { continue };
            let mut part = match extension.spz() {
                Some(view) => packed(&reader, view, limits)?,
                None => plain(&reader, primitive, limits)?,
            };
            let count = splats.len() as u64 + part.len() as u64;
            if count > limits.splats_max.into() {
                return Err(SplatError::TooManySplats { count, limit: limits.splats_max }.into());
            }
            if extension.is_linear() {
                part.colors.as_flattened_mut().iter_mut().for_each(|color| *color = to_srgb(*color));
            }
            let place =
                if extension.spz().is_some() { place.after(&Transform::TURNED_AROUND) } else { place };
            place.apply(&mut part);
            append(&mut splats, part);
        }
    }
    ensure!(!splats.is_empty(), "no node of its scene shows its splats: export it as PLY");
    Ok(Some(splats))
}

pub(super) fn has_splats(file: &[u8]) -> anyhow::Result<bool> {
    Ok(Document::open(file)?.0.has_splats())
}

/// Splats packed as SPZ.
fn packed(reader: &Reader<'_>, view: usize, limits: &Limits) -> anyhow::Result<Splats> {
    column::check_uncompressed(reader, view)?;
    decode(reader.view(view)?, limits).context("its SPZ cannot be read")
}

/// Splats with an accessor for each attribute.
fn plain(reader: &Reader<'_>, primitive: &Primitive, limits: &Limits) -> anyhow::Result<Splats> {
    let find = |names: &[&str], width: usize| -> anyhow::Result<Option<Accessor<'_>>> {
        let accessor = names.iter().find_map(|name| primitive.attributes.get(*name));
        accessor.map(|accessor| column::open(reader, *accessor, width)).transpose()
    };
    let need = |names: &[&str], width: usize| {
        find(names, width)?.with_context(|| format!("its splats have no attribute {}", names[0]))
    };
    // The names that begin with an underscore are those of the extension's drafts.
    let positions = need(&["POSITION"], 3)?;
    let scales = need(&["KHR_gaussian_splatting:SCALE", "_SCALE"], 3)?;
    let rotations = need(&["KHR_gaussian_splatting:ROTATION", "_ROTATION"], 4)?;
    let harmonic = find(&["KHR_gaussian_splatting:SH_DEGREE_0_COEF_0"], 3)?;
    let opacity = find(&["KHR_gaussian_splatting:OPACITY"], 1)?;
    let seen = if harmonic.is_none() || opacity.is_none() { Some(need(&["COLOR_0"], 4)?) } else { None };
    let mut harmonics = Vec::new();
    let mut sh_degree = 0;
    for degree in 1..=DEGREE_MAX {
        let names = (0..=2 * degree).map(|order| format!("SH_DEGREE_{degree}_COEF_{order}"));
        let columns = names
            .map(|name| find(&[&format!("{EXTENSION}:{name}"), &format!("_{name}")], 3))
            .collect::<anyhow::Result<Option<Vec<_>>>>()?;
        let Some(columns) = columns else { break };
        harmonics.extend(columns);
        sh_degree = degree;
    }
    let count = positions.count;
    if count as u64 > limits.splats_max.into() {
        return Err(SplatError::TooManySplats { count: count as u64, limit: limits.splats_max }.into());
    }
    let others = [Some(&scales), Some(&rotations), harmonic.as_ref(), opacity.as_ref(), seen.as_ref()];
    ensure!(
        others.into_iter().flatten().chain(&harmonics).all(|column| column.count == count),
        "its splats have more numbers of one kind than of another"
    );
    // Sizes are plain, but some drafts had their logarithms. No size is below zero.
    let has_logarithms = (0..count).any(|splat| numbers::<3>(&scales, splat).iter().any(|size| *size < 0.0));
    let mut splats = Splats { sh_degree, ..Splats::default() };
    for splat in 0..count {
        splats.positions.push(numbers(&positions, splat));
        let size = numbers(&scales, splat);
        splats.scales.push(if has_logarithms { size } else { size.map(f32::ln) });
        let [x, y, z, w] = numbers(&rotations, splat);
        splats.rotations.push([w, x, y, z]);
        let [red, green, blue, alpha] = seen.as_ref().map_or([0.0; 4], |column| numbers(column, splat));
        splats.colors.push(match &harmonic {
            Some(column) => numbers(column, splat),
            None => [red, green, blue].map(|color| (color - 0.5) / SH_C0),
        });
        let share = opacity.as_ref().map_or(alpha, |column| numbers::<1>(column, splat)[0]);
        splats.opacities.push((share / (1.0 - share)).ln());
        splats.sh.extend(harmonics.iter().flat_map(|column| numbers::<3>(column, splat)));
    }
    Ok(splats)
}

/// Adds splats to others. The harmonics of both are filled up with zeros to the same degree.
fn append(splats: &mut Splats, mut part: Splats) {
    let degree = splats.sh_degree.max(part.sh_degree);
    for some in [&mut *splats, &mut part] {
        let width = |degree: u8| 3 * ((usize::from(degree) + 1).pow(2) - 1);
        let (from, to) = (width(some.sh_degree), width(degree));
        if from != to {
            let filled = (0..some.len()).flat_map(|splat| {
                let own = some.sh[splat * from..][..from].iter().copied();
                own.chain(std::iter::repeat_n(0.0, to - from))
            });
            some.sh = filled.collect();
            some.sh_degree = degree;
        }
    }
    splats.positions.append(&mut part.positions);
    splats.scales.append(&mut part.scales);
    splats.rotations.append(&mut part.rotations);
    splats.opacities.append(&mut part.opacities);
    splats.colors.append(&mut part.colors);
    splats.sh.append(&mut part.sh);
    splats.antialiased |= part.antialiased;
}

/// The harmonic of degree 0 for a colour in sRGB, from that for the same colour in linear light.
fn to_srgb(harmonic: f32) -> f32 {
    let light = 0.5 + SH_C0 * harmonic;
    let color = crate::srgb::from_linear(light);
    (color - 0.5) / SH_C0
}

#[cfg(test)]
mod tests;
