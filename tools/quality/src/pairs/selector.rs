//! Selects the splats that an edit changes, by their position and their colour.

use glam::Vec3;
use serde::Deserialize;

/// The least and the greatest value, both included.
type Range = Option<[f32; 2]>;

/// A splat is selected if it meets every condition that is given.
#[derive(Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct Selector {
    /// From 0 to 1 across the object's bounding box, as `y` and `z`.
    x: Range,
    y: Range,
    z: Range,
    /// In degrees. `[330, 20]` wraps around red.
    hue: Range,
    /// From 0 to 1, as in HSV.
    saturation: Range,
    /// From 0 to 1, as in HSV.
    value: Range,
    except: Vec<Self>,
}

impl Selector {
    pub(super) fn selects(&self, place: Vec3, colour: Vec3) -> bool {
        is_within(self.x, place.x)
            && is_within(self.y, place.y)
            && is_within(self.z, place.z)
            && self.selects_colour(colour)
            && !self.except.iter().any(|exception| exception.selects(place, colour))
    }

    fn selects_colour(&self, colour: Vec3) -> bool {
        let value = colour.max_element();
        let chroma = value - colour.min_element();
        is_within(self.value, value)
            && is_within(self.saturation, chroma / value.max(f32::EPSILON))
            && is_within(self.hue, hue(colour))
    }
}

/// A range whose start is above its end wraps around.
fn is_within(range: Range, number: f32) -> bool {
    match range {
        None => true,
        Some([start, end]) if start <= end => start <= number && number <= end,
        Some([start, end]) => start <= number || number <= end,
    }
}

fn hue(colour: Vec3) -> f32 {
    let [red, green, blue] = colour.to_array();
    (3.0_f32.sqrt() * (green - blue)).atan2(2.0 * red - green - blue).to_degrees().rem_euclid(360.0)
}
