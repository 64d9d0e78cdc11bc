//! Frames an object as a viewer does, and finds its own axes.

use std::f64::consts::PI;

use sn17_splat::Splats;

use crate::camera::{Camera, SCORING_SIZE_PX, STEP_DEG, around};
use crate::scene::{BBOX_DEFAULT, NormaliseError, Scene, check_splats, placed, sigmoid};

/// Number of [`Framed::own_views`].
pub const OWN_VIEWS: usize = 4;

/// Angle between the broad side and the first own view, so that every view shows two sides.
const OBLIQUE_DEG: f32 = 40.0;

/// A footprint has a long axis if its variances along and across differ by this share of their sum.
const LONG_MIN: f64 = 0.1;

/// An object in the middle of the scene, with the opacities of its file.
///
/// Unlike the scene of [`normalise`](crate::normalise), it is the same whatever the file's units and origin. What is seen
/// from its own axes is also the same however the file is turned about the vertical.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Framed {
    /// The scene, turned as in the file.
    pub scene: Scene,
    /// The azimuth that the object's broad side faces, in degrees. Nothing tells its front from its back.
    pub azimuth_deg: f32,
}

impl Framed {
    /// Centres the box along the object's own axes, and scales its largest edge to [`BBOX_DEFAULT`].
    ///
    /// # Errors
    /// As [`normalise`](crate::normalise).
    pub fn new(splats: &Splats) -> Result<Self, NormaliseError> {
        check_splats(splats)?;
        #[expect(clippy::cast_possible_truncation, reason = "an angle")]
        let azimuth_deg = broad_side(splats).to_degrees() as f32;
        let (sin, cos) = azimuth_deg.to_radians().sin_cos();
        let (mut low, mut high) = ([f32::INFINITY; 3], [f32::NEG_INFINITY; 3]);
        for &[x, y, z] in &splats.positions {
            for (axis, along) in [x * cos - z * sin, y, x * sin + z * cos].into_iter().enumerate() {
                (low[axis], high[axis]) = (low[axis].min(along), high[axis].max(along));
            }
        }
        let extent = (0..3).map(|axis| high[axis] - low[axis]).fold(0.0, f32::max);
        let factor = BBOX_DEFAULT / extent;
        if !(factor > 0.0 && factor.is_finite()) {
            return Err(NormaliseError::Extent { extent, bbox: BBOX_DEFAULT });
        }
        let [right, up, forward] = [0, 1, 2].map(|axis| f32::midpoint(low[axis], high[axis]));
        let centre = [right * cos + forward * sin, up, forward * cos - right * sin];
        Ok(Self { scene: placed(splats, centre, factor, |opacity| opacity), azimuth_deg })
    }

    /// Cameras like those of [`scoring_views`](crate::scoring_views), a quarter turn apart. The first and the third look at
    /// the broad sides.
    pub fn own_views(&self) -> [Camera; OWN_VIEWS] {
        [0.0, 90.0, 180.0, 270.0].map(|turn| around(self.azimuth_deg + OBLIQUE_DEG + turn, SCORING_SIZE_PX))
    }

    /// The camera beside the first own view, as far from it as neighbouring scored views are from each other.
    pub fn neighbouring_view(&self) -> Camera {
        around(self.azimuth_deg + OBLIQUE_DEG + STEP_DEG, SCORING_SIZE_PX)
    }
}

/// The azimuth of the broad side in radians: across the long axis of the footprint, or, if it has none, between two of its
/// corners.
fn broad_side(splats: &Splats) -> f64 {
    let footprint = || {
        let places = splats.positions.iter().map(|&[x, _, z]| [f64::from(x), f64::from(z)]);
        places.zip(splats.opacities.iter().map(|&logit| f64::from(sigmoid(logit))))
    };
    let (mut weights, mut centre) = (f64::MIN_POSITIVE, [0.0; 2]);
    for ([x, z], weight) in footprint() {
        weights += weight;
        centre = [centre[0] + weight * x, centre[1] + weight * z];
    }
    // Sums of the second and fourth powers of the complex number z + ix, whose angle is the azimuth.
    let (mut spread, mut second, mut fourth) = (0.0, [0.0; 2], [0.0; 2]);
    let square = |[real, imaginary]: [f64; 2]| [real * real - imaginary * imaginary, 2.0 * real * imaginary];
    for ([x, z], weight) in footprint() {
        let place = [z - centre[1] / weights, x - centre[0] / weights];
        spread += weight * (place[0] * place[0] + place[1] * place[1]);
        for (sum, power) in [(&mut second, square(place)), (&mut fourth, square(square(place)))] {
            *sum = [sum[0] + weight * power[0], sum[1] + weight * power[1]];
        }
    }
    let across = second[1].atan2(second[0]) / 2.0 + PI / 2.0;
    if second[0].hypot(second[1]) >= LONG_MIN * spread {
        return across;
    }
    let side = (fourth[1].atan2(fourth[0]) + PI) / 4.0;
    side + ((across - side) / (PI / 2.0)).round() * PI / 2.0
}
