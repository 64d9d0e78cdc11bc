//! Makes a flat, coloured splat of each sample.

use std::f32::consts::TAU;

use glam::{Mat3, Quat, Vec3, Vec4};
use rayon::prelude::*;
use sn17_splat::{SH_C0, Splats};

use super::lattice::Sample;
use super::material::Textures;
use super::shading::{Light, Shading, Surface};
use super::triangles::{Mesh, Triangle};

/// A disc's standard deviation in steps. At 0.65 a tenth of the background shows through, at 0.8 a thirtieth.
const DEVIATION: f32 = 0.8;
const THICKNESS: f32 = DEVIATION / 10.0;
/// The standard deviation of the round splats of a wire.
const WIRE_DEVIATION: f32 = 0.45;
const OPACITY_MAX: f32 = 0.995;
const OPACITY_MIN: f32 = 0.01;
/// Where a disc takes its colour, in steps from its centre: a rotated grid, against aliasing.
const TAPS: [[f32; 2]; 4] = [[0.125, 0.375], [0.375, -0.125], [-0.125, -0.375], [-0.375, 0.125]];

struct Disc {
    position: Vec3,
    rotation: Quat,
    log_scales: [f32; 3],
    surface: Surface,
    opacity: f32,
}

/// The mean of a material over a disc.
struct Paint {
    colour: Vec3,
    alpha: f32,
    metalness: f32,
    /// Linear light.
    emission: Vec3,
}

pub(super) fn of(
    mesh: &Mesh<'_>,
    textures: &Textures,
    samples: &[Sample],
    step: f32,
    shading: Shading,
) -> Splats {
    let mut discs: Vec<Disc> =
        samples.par_iter().map(|sample| disc(mesh, textures, sample, step, shading)).collect();
    discs.retain(|disc| disc.opacity >= OPACITY_MIN);
    let surfaces: Vec<Surface> = discs.iter().map(|disc| disc.surface).collect();
    let light = Light::for_mesh(&surfaces, shading);
    Splats {
        positions: discs.iter().map(|disc| disc.position.into()).collect(),
        scales: discs.iter().map(|disc| disc.log_scales).collect(),
        rotations: discs
            .iter()
            .map(|disc| disc.rotation.to_array())
            .map(|[x, y, z, w]| [w, x, y, z])
            .collect(),
        opacities: discs.iter().map(|disc| (disc.opacity / (1.0 - disc.opacity)).ln()).collect(),
        colors: surfaces.iter().map(|surface| ((light.colour_of(surface) - 0.5) / SH_C0).into()).collect(),
        ..Splats::default()
    }
}

fn disc(mesh: &Mesh<'_>, textures: &Textures, sample: &Sample, step: f32, shading: Shading) -> Disc {
    let (position, triangle) = (sample.position, &mesh.triangles[sample.triangle as usize]);
    let [a, b, c] = mesh.positions(triangle);
    // Meshes disagree about the winding of their faces, so the visible side counts as the front.
    let outside = sample.outside.unwrap_or(Vec3::Y);
    let normal = (b - a).cross(c - a).normalize_or(outside);
    let normal = normal * normal.dot(outside).signum();
    let level = normal.cross(outside).try_normalize().unwrap_or_else(|| normal.any_orthonormal_vector());
    let uphill = normal.cross(level);
    let scales = match sample.outside {
        // The points of the lattice lie further apart along a slope.
        Some(_) => [DEVIATION, DEVIATION / normal.abs().max_element(), THICKNESS],
        None => [WIRE_DEVIATION; 3],
    };
    let taps = TAPS.map(|[x, y]| position + (level * x + uphill * y) * step);
    let Paint { colour, alpha, metalness, emission } = mean_paint(mesh, textures, triangle, taps);
    let surface = Surface { normal, colour, metalness, glow: 0.0 };
    Disc {
        position,
        rotation: Quat::from_mat3(&Mat3::from_cols(level, uphill, normal)),
        log_scales: scales.map(|scale| (scale * step).ln()),
        surface: if shading == Shading::WhereNeeded { surface.emitting(emission) } else { surface },
        // Discs overlap, so each has only a share of the surface's opacity.
        opacity: if alpha > 0.98 {
            OPACITY_MAX
        } else {
            1.0 - (1.0 - alpha).powf((TAU * DEVIATION.powi(2)).recip())
        },
    }
}

/// Taps are moved into the triangle, since the texture beside it may belong to another part.
fn mean_paint(mesh: &Mesh<'_>, textures: &Textures, triangle: &Triangle, taps: [Vec3; 4]) -> Paint {
    let [a, b, c] = mesh.corners(triangle);
    let (to_b, to_c) = (b.position - a.position, c.position - a.position);
    let normal = to_b.cross(to_c);
    let gradients = [to_c.cross(normal), normal.cross(to_b)].map(|across| across / normal.length_squared());
    let material = mesh.material(triangle);
    let mut sum = Vec4::ZERO;
    let mut metalness = 0.0;
    let mut emission = Vec3::ZERO;
    for tap in taps {
        let [of_b, of_c] = gradients.map(|gradient| gradient.dot(tap - a.position));
        let weights = Vec3::new(1.0 - of_b - of_c, of_b, of_c).max(Vec3::splat(1e-3));
        let weights = weights / weights.element_sum();
        let [x, y, z] = if weights.is_finite() { weights.into() } else { [1.0, 0.0, 0.0] };
        let of_vertices = Vec4::from(a.colour) * x + Vec4::from(b.colour) * y + Vec4::from(c.colour) * z;
        let uv = a.uv * x + b.uv * y + c.uv * z;
        let colour = material.colour(textures, uv, of_vertices);
        metalness += material.metalness(textures, uv) / TAPS.len() as f32;
        emission += material.emission(textures, uv) * colour.w;
        sum += colour.with_w(1.0) * colour.w;
    }
    Paint {
        colour: sum.truncate() / sum.w,
        alpha: sum.w / TAPS.len() as f32,
        metalness,
        emission: emission / sum.w,
    }
}
