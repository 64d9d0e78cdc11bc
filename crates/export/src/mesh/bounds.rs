//! Where the object is among the splats. Scans have a sky far behind it, and most files have stray splats.

use glam::Vec3;
use sn17_splat::Splats;

/// Fainter splats say nothing about where the object is: the logit of an opacity of 0.05.
const VISIBLE_LOGIT: f32 = -2.94;
/// The object reaches at most so many times as far as the nearest quarter of the splats. Beyond that is scenery.
const RADIUS_RATIO_MAX: f32 = 24.0;
/// A splat's box counts as if it were at most so many times the usual size.
const SIZE_RATIO_MAX: f32 = 4.0;

/// The box around the object.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Bounds {
    pub(crate) low: Vec3,
    pub(crate) high: Vec3,
    /// The median of its splats' largest standard deviations.
    pub(crate) usual_size: f32,
}

#[derive(Clone, Copy)]
struct Spot {
    centre: Vec3,
    size: f32,
}

impl Bounds {
    /// None if no splat is visible.
    pub(crate) fn of(splats: &Splats) -> Option<Self> {
        let spot = |index: usize| Spot {
            centre: splats.positions[index].into(),
            size: Vec3::from(splats.scales[index]).max_element().exp(),
        };
        let visible = (0..splats.len()).filter(|index| splats.opacities[*index] >= VISIBLE_LOGIT);
        let mut spots: Vec<Spot> =
            visible.map(spot).filter(|spot| spot.centre.is_finite() && spot.size.is_normal()).collect();
        if spots.is_empty() {
            return None;
        }
        let middle =
            Vec3::from([0, 1, 2].map(|axis| quantile(spots.iter().map(|spot| spot.centre[axis]), 0.5)));
        let radius = radius(&spots, middle);
        spots.retain(|spot| spot.centre.distance(middle) <= radius);
        let usual_size = quantile(spots.iter().map(|spot| spot.size), 0.5);
        let (low, high) = spots.iter().fold((Vec3::MAX, Vec3::MIN), |(low, high), spot| {
            let reach = 2.5 * spot.size.min(SIZE_RATIO_MAX * usual_size);
            (low.min(spot.centre - reach), high.max(spot.centre + reach))
        });
        (high - low).length_squared().is_normal().then_some(Self { low, high, usual_size })
    }
}

/// How far the object reaches from its middle: up to the first gap with nothing like it close behind.
fn radius(spots: &[Spot], middle: Vec3) -> f32 {
    let distance = |spot: &Spot| spot.centre.distance(middle);
    let near = quantile(spots.iter().map(distance), 0.25);
    let size = quantile(spots.iter().filter(|spot| distance(spot) <= near).map(|spot| spot.size), 0.5);
    let start = near.max(2.0 * size);
    // By area, since a thin part may be a few larger splats.
    let area = |spot: &Spot| f64::from((spot.size / size).min(SIZE_RATIO_MAX)).powi(2);
    let is_alike = |spot: &Spot| spot.size <= SIZE_RATIO_MAX * size;
    let mut radius = start;
    while radius < RADIUS_RATIO_MAX * start && radius.is_finite() {
        let (mut adjoining, mut alike) = (0.0, 0.0);
        for spot in spots {
            let ratio = distance(spot) / radius;
            let weight = if is_alike(spot) { area(spot).max(1.0) } else { 1.0 };
            adjoining += if ratio > 1.0 && ratio <= 1.5 { weight } else { 0.0 };
            // A second part of the object has splats of the same size. Those of a sky are larger.
            alike += if ratio > 1.0 && ratio <= 6.0 && is_alike(spot) { weight } else { 0.0 };
        }
        radius *= 1.5;
        let all = spots.len() as f64;
        if adjoining * 2_000.0 < all && alike * 50.0 < all && !is_crossed(spots, middle, radius / 1.5..radius)
        {
            break;
        }
    }
    radius
}

/// Whether a chain of touching splats leads through a shell around the middle, as a stick does. The shell has few splats.
fn is_crossed(spots: &[Spot], middle: Vec3, shell: std::ops::Range<f32>) -> bool {
    let reach = |spot: &Spot| (2.0 * spot.size).min((shell.end - shell.start) / 4.0);
    let distance = |spot: &Spot| spot.centre.distance(middle);
    let inside = spots.iter().filter(|spot| shell.contains(&distance(spot)));
    let (mut reached, mut others): (Vec<&Spot>, Vec<&Spot>) =
        inside.partition(|spot| distance(spot) - 2.0 * reach(spot) <= shell.start);
    while let Some(spot) = reached.pop() {
        if distance(spot) + 2.0 * reach(spot) >= shell.end {
            return true;
        }
        reached.extend(
            others.extract_if(.., |other| other.centre.distance(spot.centre) <= reach(spot) + reach(other)),
        );
    }
    false
}

/// The value that this share of the others lies below. There is at least one.
fn quantile(values: impl Iterator<Item = f32>, share: f32) -> f32 {
    let mut values: Vec<f32> = values.collect();
    let index = (values.len() as f32 * share) as usize;
    *values.select_nth_unstable_by(index, f32::total_cmp).1
}
