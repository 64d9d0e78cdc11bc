//! Finds the visible surface of an object, which hides what is behind it.
#![expect(clippy::cast_precision_loss, reason = "numbers of pixels are small")]

use rayon::prelude::*;

use crate::camera::Camera;
use crate::framing::Framed;
use crate::render::{RenderBudget, RenderError};
use crate::renderer::Renderer;
use crate::scene::Scene;

/// Azimuth and elevation, in degrees, of the six sides from which an object is viewed, in pairs of opposite ones.
const SIDES: [[f32; 2]; 6] = [[0.0, 0.0], [180.0, 0.0], [90.0, 0.0], [270.0, 0.0], [0.0, -90.0], [0.0, 90.0]];

/// Size of the picture of one side in pixels: five for each cell of a sketch.
const SIZE_PX: u16 = 256;

/// Distance of the cameras in scene units. It is so large that opposite sides show the same outline at the same size,
/// but still within the far plane.
pub(crate) const RADIUS: f32 = 50.0;

/// Width of a picture in scene units, at the distance of the origin, as in the scored views.
const WIDTH: f32 = 2.3;

/// Width of a pixel in scene units.
pub(crate) const PIXEL: f32 = WIDTH / SIZE_PX as f32;

/// The surface of an object, as seen from six sides.
///
/// Splats that are hidden inside or nearly transparent are not part of it, however many there are.
#[derive(Clone, Debug)]
pub struct Surface {
    sides: [Side; 6],
}

/// The part of an object's surface that is visible from one side.
#[derive(Clone, Debug)]
pub(crate) struct Side {
    /// The surface's points in scene units, one for each pixel that shows it.
    pub(crate) points: Vec<[f32; 3]>,
    /// Unit vector towards the viewer.
    pub(crate) toward: [f32; 3],
    /// The depth of each pixel, row by row; infinite beside the object.
    pub(crate) depths: Vec<f32>,
    camera: Camera,
}

impl Surface {
    /// Finds an object's surface, which costs about as much as rendering four of the scored views.
    ///
    /// # Errors
    /// [`RenderError`] if the budget does not allow one of the views.
    pub fn of(
        scene: &Scene,
        renderer: &mut dyn Renderer,
        budget: &RenderBudget,
    ) -> Result<Self, RenderError> {
        Self::from_azimuth(0.0, scene, renderer, budget)
    }

    /// Like [`Surface::of`], from the object's own sides: it is the same however the file is turned about the vertical.
    ///
    /// # Errors
    /// [`RenderError`] if the budget does not allow one of the views.
    pub fn of_framed(
        framed: &Framed,
        renderer: &mut dyn Renderer,
        budget: &RenderBudget,
    ) -> Result<Self, RenderError> {
        Self::from_azimuth(framed.azimuth_deg, &framed.scene, renderer, budget)
    }

    /// The surface of the scene, turned so that what faced `azimuth_deg` faces 0.
    fn from_azimuth(
        azimuth_deg: f32,
        scene: &Scene,
        renderer: &mut dyn Renderer,
        budget: &RenderBudget,
    ) -> Result<Self, RenderError> {
        let turned = SIDES.map(|[azimuth, elevation]| camera([azimuth + azimuth_deg, elevation]));
        let depths = renderer.depths(scene, &turned, budget)?;
        let cameras = SIDES.map(camera);
        let mut of_each = depths.chunks_exact(usize::from(SIZE_PX) * usize::from(SIZE_PX));
        let sides = cameras.map(|camera| Side::new(&camera, of_each.next().unwrap_or_default()));
        Ok(Self { sides })
    }

    /// The points that are visible from any side.
    pub(crate) fn points(&self) -> impl Iterator<Item = [f32; 3]> + Clone {
        self.sides.iter().flat_map(|side| side.points.iter().copied())
    }

    /// All sides but the one from below, from which many honest objects are open and hollow.
    pub(crate) fn without_bottom(&self) -> &[Side] {
        &self.sides[..5]
    }

    /// The horizontal sides, in pairs of opposite ones.
    pub(crate) fn horizontal(&self) -> [[&Side; 2]; 2] {
        let [front, back, right, left, ..] = &self.sides;
        [[front, back], [right, left]]
    }
}

impl Side {
    /// The area of the visible surface, in square scene units at the distance of the origin.
    pub(crate) fn area(&self) -> f64 {
        let pixel = f64::from(WIDTH) / f64::from(SIZE_PX);
        self.points.len() as f64 * pixel * pixel
    }

    /// Width and height of its picture in pixels.
    pub(crate) const fn size_px(&self) -> usize {
        self.camera.size_px as usize
    }

    /// Whether the ray through a place meets the surface more than `by` behind it, or not at all.
    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "a pixel, once it is checked"
    )]
    pub(crate) fn sees_past(&self, place: [f32; 3], by: f32) -> bool {
        let Camera { world_to_camera, focal_px, principal_px, .. } = self.camera;
        let [x, y, depth] =
            world_to_camera.map(|row| row[0] * place[0] + row[1] * place[1] + row[2] * place[2] + row[3]);
        let [column, row] = [x, y].map(|at| at * focal_px / depth + principal_px);
        if ![column, row].iter().all(|at| (0.0..f32::from(SIZE_PX)).contains(at)) {
            return false;
        }
        self.depths
            .get(row as usize * self.size_px() + column as usize)
            .is_some_and(|&seen| seen > depth + by)
    }

    /// The side that a camera sees, from the depths of its pixels, row by row.
    fn new(camera: &Camera, depths: &[f32]) -> Self {
        let [right, down, forward] = camera.world_to_camera;
        let points = depths
            .par_iter()
            .enumerate()
            .filter(|(_, depth)| depth.is_finite())
            .map(|(number, depth)| {
                let pixel = [number % usize::from(SIZE_PX), number / usize::from(SIZE_PX)];
                let [x, y] =
                    pixel.map(|at| (at as f32 + 0.5 - camera.principal_px) * depth / camera.focal_px);
                [0, 1, 2].map(|axis| right[axis] * x + down[axis] * y + forward[axis] * (depth - RADIUS))
            })
            .collect();
        let toward = [0, 1, 2].map(|axis| -forward[axis]);
        Self { points, toward, depths: depths.to_vec(), camera: camera.clone() }
    }
}

/// A camera that looks at one of the [`SIDES`].
fn camera([azimuth_deg, elevation_deg]: [f32; 2]) -> Camera {
    let mut camera = Camera::orbit(azimuth_deg, elevation_deg, RADIUS, SIZE_PX.into());
    camera.focal_px = RADIUS * f32::from(SIZE_PX) / WIDTH;
    camera
}
