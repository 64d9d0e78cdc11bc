//! Builds one object of a pair from an object of the corpus and a list of edits.

use anyhow::ensure;
use glam::{EulerRot, Quat, Vec3};
use serde::Deserialize;
use sn17_splat::{SH_C0, Splats};

use super::material::Material;
use super::primitive::Primitive;
use super::selector::Selector;
use super::splat::Splat;

/// Reads an object of the corpus by its name.
type Load<'a> = &'a dyn Fn(&str) -> anyhow::Result<Splats>;

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Recipe {
    object: String,
    #[serde(default)]
    edits: Vec<Edit>,
}

/// Positions run from 0 to 1 across the bounding box of the unedited object. Sizes are shares of its longest edge.
/// Turns are degrees about x, then y, then z. Colours are sRGB.
#[derive(Debug, Deserialize)]
#[serde(tag = "do", rename_all = "lowercase", deny_unknown_fields)]
enum Edit {
    /// Changes the colour and keeps the shading.
    Paint {
        #[serde(default)]
        only: Selector,
        colour: [u8; 3],
    },
    Texture {
        #[serde(default)]
        only: Selector,
        material: Material,
    },
    Remove {
        only: Selector,
    },
    /// Adds another object, with its centre at `at` and a longest edge of `size`.
    Attach {
        part: Recipe,
        at: [f32; 3],
        size: f32,
        #[serde(default)]
        turn: [f32; 3],
    },
    Add {
        primitive: Primitive,
        colour: [u8; 3],
        at: [f32; 3],
        size: [f32; 3],
        #[serde(default)]
        turn: [f32; 3],
    },
}

struct Bounds {
    low: Vec3,
    size: Vec3,
}

impl Recipe {
    pub(super) fn is_unedited(&self) -> bool {
        self.edits.is_empty()
    }

    /// The names of all corpus objects that it uses.
    #[cfg(test)]
    pub(super) fn objects(&self) -> Vec<&str> {
        let mut names = vec![self.object.as_str()];
        for edit in &self.edits {
            if let Edit::Attach { part, .. } = edit {
                names.extend(part.objects());
            }
        }
        names
    }

    /// View-dependent colours are dropped, also without edits, so that both objects of a pair are treated alike.
    pub(super) fn build(&self, load: Load<'_>) -> anyhow::Result<Splats> {
        Ok(pack(&self.edited(load)?))
    }

    fn edited(&self, load: Load<'_>) -> anyhow::Result<Vec<Splat>> {
        let mut splats = unpack(&load(&self.object)?);
        let bounds = Bounds::of(&splats);
        for edit in &self.edits {
            edit.apply(&mut splats, &bounds, load)?;
        }
        Ok(splats)
    }
}

impl Edit {
    fn apply(&self, splats: &mut Vec<Splat>, bounds: &Bounds, load: Load<'_>) -> anyhow::Result<()> {
        match self {
            Self::Paint { only, colour } => {
                let colour = from_bytes(*colour);
                for (splat, shade) in shaded(splats, only, bounds)? {
                    splat.colour = (colour * shade).min(Vec3::ONE);
                }
            }
            Self::Texture { only, material } => {
                for (splat, shade) in shaded(splats, only, bounds)? {
                    let point = (splat.position - bounds.low) / bounds.longest_edge();
                    splat.colour = (material.colour(point, splat.normal()) * shade.sqrt()).min(Vec3::ONE);
                }
            }
            Self::Remove { only } => {
                let before = splats.len();
                splats.retain(|splat| !only.selects(bounds.place_of(splat), splat.colour));
                ensure!(splats.len() < before, "an edit selects nothing; widen {only:?}");
            }
            Self::Attach { part, at, size, turn } => {
                let part = part.edited(load)?;
                let own = Bounds::of(&part);
                let factor = size * bounds.longest_edge() / own.longest_edge();
                let (from, to, turn) = (own.point([0.5; 3]), bounds.point(*at), rotation(*turn));
                splats.extend(part.iter().map(|splat| splat.moved(from, to, factor, turn)));
            }
            Self::Add { primitive, colour, at, size, turn } => {
                let part = primitive.splats(Vec3::from(*size), rotation(*turn), from_bytes(*colour));
                let (to, factor) = (bounds.point(*at), bounds.longest_edge());
                splats.extend(part.iter().map(|splat| splat.moved(Vec3::ZERO, to, factor, Quat::IDENTITY)));
            }
        }
        Ok(())
    }
}

/// The selected splats, each with its brightness relative to their mean.
fn shaded<'a>(
    splats: &'a mut [Splat],
    only: &Selector,
    bounds: &Bounds,
) -> anyhow::Result<Vec<(&'a mut Splat, f32)>> {
    // Without this offset, the noise of a black surface would become strong shading.
    const OFFSET: f32 = 0.15;
    let mut selected = Vec::new();
    for splat in splats.iter_mut().filter(|splat| only.selects(bounds.place_of(splat), splat.colour)) {
        let brightness = OFFSET + (splat.colour.max_element() + splat.colour.element_sum() / 3.0) / 2.0;
        selected.push((splat, brightness));
    }
    ensure!(!selected.is_empty(), "an edit selects nothing; widen {only:?}");
    let mean = selected.iter().map(|(_, brightness)| brightness).sum::<f32>() / selected.len() as f32;
    for (_, brightness) in &mut selected {
        *brightness = (*brightness / mean).clamp(0.3, 1.4);
    }
    Ok(selected)
}

impl Splat {
    /// The thinnest axis, which may point inwards.
    fn normal(&self) -> Vec3 {
        self.rotation * Vec3::AXES[self.log_scale.min_position()]
    }

    fn moved(&self, from: Vec3, to: Vec3, factor: f32, turn: Quat) -> Self {
        Self {
            position: to + turn * (self.position - from) * factor,
            log_scale: self.log_scale + factor.ln(),
            rotation: turn * self.rotation,
            ..*self
        }
    }
}

impl Bounds {
    fn of(splats: &[Splat]) -> Self {
        let (mut low, mut high) = (Vec3::INFINITY, Vec3::NEG_INFINITY);
        for splat in splats {
            (low, high) = (low.min(splat.position), high.max(splat.position));
        }
        Self { low, size: (high - low).max(Vec3::splat(f32::EPSILON)) }
    }

    fn longest_edge(&self) -> f32 {
        self.size.max_element()
    }

    fn place_of(&self, splat: &Splat) -> Vec3 {
        (splat.position - self.low) / self.size
    }

    fn point(&self, place: [f32; 3]) -> Vec3 {
        self.low + Vec3::from(place) * self.size
    }
}

fn rotation(degrees: [f32; 3]) -> Quat {
    let [x, y, z] = degrees.map(f32::to_radians);
    Quat::from_euler(EulerRot::ZYX, z, y, x)
}

fn from_bytes(colour: [u8; 3]) -> Vec3 {
    Vec3::from(colour.map(f32::from)) / 255.0
}

fn unpack(splats: &Splats) -> Vec<Splat> {
    let mut unpacked = Vec::with_capacity(splats.len());
    for (index, &[w, x, y, z]) in splats.rotations.iter().enumerate() {
        unpacked.push(Splat {
            position: splats.positions[index].into(),
            log_scale: splats.scales[index].into(),
            rotation: Quat::from_xyzw(x, y, z, w).normalize(),
            opacity_logit: splats.opacities[index],
            colour: (Vec3::from(splats.colors[index]) * SH_C0 + 0.5).max(Vec3::ZERO).min(Vec3::ONE),
        });
    }
    unpacked
}

fn pack(splats: &[Splat]) -> Splats {
    let mut packed = Splats::default();
    for splat in splats {
        let [x, y, z, w] = splat.rotation.to_array();
        packed.positions.push(splat.position.into());
        packed.scales.push(splat.log_scale.into());
        packed.rotations.push([w, x, y, z]);
        packed.opacities.push(splat.opacity_logit);
        packed.colors.push(((splat.colour - 0.5) / SH_C0).into());
    }
    packed
}

#[cfg(test)]
mod tests {
    use super::*;

    const RED: Vec3 = Vec3::new(0.8, 0.1, 0.2);
    const GREEN: Vec3 = Vec3::new(0.1, 0.8, 0.1);

    /// A red and a green splat at the bottom, and the same two at the top of a box with edges of 2.
    fn four_splats(_name: &str) -> anyhow::Result<Splats> {
        let splats = [(0.0, 0.0, RED), (2.0, 0.0, GREEN), (0.0, 2.0, RED), (2.0, 2.0, GREEN)];
        Ok(pack(&splats.map(|(x, y, colour)| Splat {
            position: Vec3::new(x, y, x),
            log_scale: Vec3::splat(-3.0),
            rotation: Quat::IDENTITY,
            opacity_logit: 3.0,
            colour,
        })))
    }

    fn edited(edit: &str) -> anyhow::Result<Vec<Splat>> {
        serde_json::from_str::<Recipe>(&format!(r#"{{"object": "any", "edits": [{edit}]}}"#))?
            .edited(&four_splats)
    }

    #[test]
    fn an_edit_changes_only_what_it_selects() {
        let upper_red = r#""only": {"hue": [330, 20], "except": [{"y": [0, 0.5]}]}"#;
        for operation in [r#""do": "paint", "colour": [0, 0, 255]"#, r#""do": "texture", "material": "wood""#]
        {
            let splats = edited(&format!("{{{operation}, {upper_red}}}")).unwrap();
            let kept = [RED, GREEN, RED, GREEN].into_iter().zip(splats);
            let kept: Vec<bool> =
                kept.map(|(colour, splat)| colour.abs_diff_eq(splat.colour, 0.001)).collect();
            assert_eq!(kept, [true, true, false, true], "{operation}");
        }
        let rest = edited(&format!(r#"{{"do": "remove", {upper_red}}}"#)).unwrap();
        let rest: Vec<Vec3> = rest.iter().map(|splat| splat.position).collect();
        assert_eq!(rest, [Vec3::ZERO, Vec3::new(2.0, 0.0, 2.0), Vec3::splat(2.0)]);
    }

    #[test]
    fn an_edit_that_selects_nothing_is_an_error() {
        assert!(edited(r#"{"do": "remove", "only": {"hue": [200, 260]}}"#).is_err());
        assert!(edited(r#"{"do": "paint", "colour": [0, 0, 0], "only": {"hue": [200, 260]}}"#).is_err());
    }

    #[test]
    fn a_part_gets_its_position_and_size() {
        for edit in [
            r#"{"do": "attach", "part": {"object": "any"}, "at": [0.5, 1, 0.5], "size": 0.1}"#,
            r#"{"do": "add", "primitive": "box", "colour": [0, 0, 0], "at": [0.5, 1, 0.5], "size": [0.1, 0.1, 0.1]}"#,
        ] {
            let part = Bounds::of(&edited(edit).unwrap()[4..]);
            assert!(part.low.abs_diff_eq(Vec3::new(0.9, 1.9, 0.9), 0.01), "{edit}");
            assert!(part.size.abs_diff_eq(Vec3::splat(0.2), 0.01), "{edit}");
        }
    }
}
