//! Bakes light into the colours of a mesh that would be only an outline without it, since nothing lights splats.
//!
//! Plain and pale meshes get their light gradually, not from a threshold on: a miner and the network convert the same mesh
//! on different machines, and must get nearly the same colours.

use std::ops::Range;

use glam::{DVec3, Vec3};

use crate::srgb::{from_linear, to_linear};

/// A mesh whose colours all differ by less is a bare shape.
const ONE_COLOUR_WITHIN: f32 = 0.02;
const TOWARDS_BARE_LIGHT: Vec3 = Vec3::new(0.15, 0.8, 0.58);
/// The brightness of a bare shape's side that faces away from the light.
const BARE_SHADOW: f32 = 0.4;
/// A bare shape's colour stays within this, so that white stands out from the background and black shows its form.
const BARE_RANGE: [f32; 2] = [0.12, 0.85];

/// The mean distance from the mean colour over which a texture begins to show the form by itself. A generated rock has 0.02,
/// and twelve other generated objects have 0.09 to 0.35.
const CONTRAST: Range<f32> = 0.03..0.06;
/// Over this range of its darkest channel, a colour becomes pale.
const PALE: Range<f32> = 0.7..0.8;
/// The pale share of the surface over which light fades in despite contrast, as for a white figure with black boots.
const PALE_SHARE: Range<f32> = 0.6..0.8;

/// Direction times strength of a key light, a fill light and a back light, so that each side shows its form.
const LAMPS: [Vec3; 3] = [Vec3::new(-0.3, 0.7, 0.5), Vec3::new(0.35, 0.1, 0.1), Vec3::new(-0.15, 0.25, -0.5)];
/// What a matt surface keeps of its colour where no lamp reaches it.
const MATT_SHADOW: f32 = 0.6;
/// Metal scatters no light, and its base colour is only that of its highlights.
const METAL_SHADOW: f32 = 0.4;
/// Full light makes the mean colour no brighter than this, so that it stands out from a white background.
const HIGHLIGHT_MAX: f32 = 0.95;
/// The share of its shading that a glowing surface loses. The rest still shows its form.
const GLOW_UNSHADED: f32 = 0.75;
/// Some generators emit a copy of the base colour, so that a mesh looks lit in any viewer. The sum would wash its colours out, so
/// the base colour counts only as its relative difference from the emission rises over this range.
const SELF_LIT_DIFFERENCE: Range<f32> = 0.1..0.5;

/// Which meshes get light.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Shading {
    /// Bare shapes, plain and pale meshes, and metal. Emission is added, and colours keep their hue.
    WhereNeeded,
    /// Only bare shapes, as with other converters. Emission is ignored, and each channel is clamped separately.
    BareShapesOnly,
}

/// A point of a mesh's surface.
#[derive(Clone, Copy)]
pub(super) struct Surface {
    pub(super) normal: Vec3,
    /// sRGB, from 0 to 1.
    pub(super) colour: Vec3,
    /// From 0 to 1.
    pub(super) metalness: f32,
    /// The share of its colour that the surface emits, from 0 to 1.
    pub(super) glow: f32,
}

impl Surface {
    /// Adds linear light to the colour.
    pub(super) fn emitting(self, emission: Vec3) -> Self {
        if emission == Vec3::ZERO || !emission.is_finite() {
            return self;
        }
        let base = self.colour.map(to_linear);
        let difference = (base - emission).abs().max_element() / base.max(emission).max_element();
        let light = emission + base * ramp(difference, SELF_LIT_DIFFERENCE);
        let glow = emission.max_element() / light.max_element();
        Self { colour: dimmed(light, 1.0).map(from_linear), glow, ..self }
    }
}

/// The light for one mesh.
pub(super) struct Light {
    setup: Setup,
    keeps_hue: bool,
}

enum Setup {
    Off,
    OfBareShape,
    Lamps {
        /// How much of it matt surfaces get, from 0 to 1.
        strength: f32,
        /// Makes up for their shadows, so that the mesh keeps its tone.
        exposure: f32,
    },
}

impl Setup {
    fn for_mesh(surfaces: &[Surface], shading: Shading) -> Self {
        if surfaces.iter().all(|surface| surface.colour.abs_diff_eq(surfaces[0].colour, ONE_COLOUR_WITHIN)) {
            return Self::OfBareShape;
        }
        if shading == Shading::BareShapesOnly {
            return Self::Off;
        }
        let sum: DVec3 = surfaces.iter().map(|surface| surface.colour.as_dvec3()).sum();
        let tone = (sum / surfaces.len() as f64).as_vec3();
        let contrast = mean(surfaces, |surface| (surface.colour - tone).abs().max_element());
        let pale_share = mean(surfaces, |surface| ramp(surface.colour.min_element(), PALE));
        let plainness = 1.0 - ramp(contrast, CONTRAST);
        let mean_brightness = mean(surfaces, |surface| brightness(surface.normal, MATT_SHADOW));
        Self::Lamps {
            strength: plainness.max(ramp(pale_share, PALE_SHARE)),
            exposure: mean_brightness.recip().min(HIGHLIGHT_MAX / tone.max_element()),
        }
    }
}

impl Light {
    pub(super) fn for_mesh(surfaces: &[Surface], shading: Shading) -> Self {
        Self { setup: Setup::for_mesh(surfaces, shading), keeps_hue: shading == Shading::WhereNeeded }
    }

    pub(super) fn colour_of(&self, surface: &Surface) -> Vec3 {
        // A white glow keeps its shading, or it would vanish against the background.
        let unshaded = GLOW_UNSHADED * surface.glow * (1.0 - ramp(surface.colour.min_element(), PALE));
        let shaded = self.shaded(surface);
        shaded + (surface.colour - shaded) * unshaded
    }

    fn shaded(&self, surface: &Surface) -> Vec3 {
        let Surface { normal, colour, metalness, .. } = *surface;
        match self.setup {
            Setup::Off => colour,
            Setup::OfBareShape => {
                let facing = f32::midpoint(1.0, normal.dot(TOWARDS_BARE_LIGHT));
                self.within(colour, BARE_RANGE) * mix(BARE_SHADOW, 1.0, facing)
            }
            Setup::Lamps { strength, exposure } => {
                let as_matt = mix(1.0, exposure * brightness(normal, MATT_SHADOW), strength);
                let as_metal = brightness(normal, METAL_SHADOW);
                self.within(colour * mix(as_matt, as_metal, metalness), [0.0, 1.0])
            }
        }
    }

    /// Brings a colour's brightness into a range.
    fn within(&self, colour: Vec3, [darkest, brightest]: [f32; 2]) -> Vec3 {
        if self.keeps_hue {
            dimmed(colour, brightest) + (darkest - colour.max_element()).max(0.0)
        } else {
            colour.clamp(Vec3::splat(darkest), Vec3::splat(brightest))
        }
    }
}

/// Scales all channels together until none exceeds `brightest`.
fn dimmed(colour: Vec3, brightest: f32) -> Vec3 {
    colour * (brightest / colour.max_element()).min(1.0)
}

/// From `shadow` to 1.
fn brightness(normal: Vec3, shadow: f32) -> f32 {
    let received: f32 = LAMPS.iter().map(|lamp| lamp.dot(normal).max(0.0)).sum();
    mix(shadow, 1.0, received.min(1.0))
}

fn mean(surfaces: &[Surface], value: impl Fn(&Surface) -> f32) -> f32 {
    surfaces.iter().map(value).sum::<f32>() / surfaces.len() as f32
}

fn mix(from: f32, to: f32, share: f32) -> f32 {
    from + (to - from) * share
}

/// Rises from 0 to 1 over the range.
fn ramp(value: f32, range: Range<f32>) -> f32 {
    ((value - range.start) / (range.end - range.start)).clamp(0.0, 1.0)
}
