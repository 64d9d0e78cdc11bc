//! Uploads the scene and the cameras.

use rayon::prelude::*;

use super::buffers::Role;
use super::device::Gpu;
use crate::{
    camera::Camera,
    project::ALPHA_FLOOR,
    render::RenderError,
    renderer::common_size,
    scene::{Gaussian, Scene},
};

/// Maximum number of cameras in a group: the length of the array in `project.wgsl`.
pub(super) const VIEWS_MAX: usize = 64;
/// Bytes of a projected splat.
pub(super) const PROJECTED_BYTES: u64 = 64;
/// Number of floats that are uploaded for each camera, and for each Gaussian.
const CAMERA_FLOATS: usize = 20;
const GAUSSIAN_FLOATS: usize = 14;
const _: () = assert!(GAUSSIAN_FLOATS as u64 * 4 <= PROJECTED_BYTES);

#[derive(Debug)]
pub(super) struct UploadedScene {
    /// Callers can change a scene in place, so only its content identifies it.
    scene: Scene,
    buffer: wgpu::Buffer,
    pub(super) splats: u32,
}

impl UploadedScene {
    /// Uploads the scene, unless it is the `last` one.
    pub(super) fn new(gpu: &mut Gpu, scene: &Scene, last: Option<Self>) -> Result<Self, RenderError> {
        if let Some(same) = last.filter(|last| last.scene == *scene) {
            return Ok(same);
        }
        let (found, bytes_max) = (scene.gaussians.len(), gpu.buffers.binding_bytes_max);
        let fitting = u32::try_from(found).ok().filter(|&it| u64::from(it) * PROJECTED_BYTES <= bytes_max);
        let Some(splats) = fitting else {
            let message = format!("{found} splats do not fit into a binding of {bytes_max} bytes");
            return Err(RenderError::Device(message));
        };
        let buffer = gpu.write(Role::Gaussians, &packed_gaussians(&scene.gaussians));
        Ok(Self { scene: scene.clone(), buffer, splats })
    }
}

/// The scene and a group of cameras on the device. Equal cameras share one view.
#[derive(Debug)]
pub(super) struct Inputs {
    pub(super) gaussians: wgpu::Buffer,
    pub(super) splats: u32,
    /// The camera of each view.
    pub(super) cameras: wgpu::Buffer,
    pub(super) views: u32,
    pub(super) view_of_camera: Vec<u32>,
    pub(super) size_px: u32,
}

impl Inputs {
    /// Uploads up to [`VIEWS_MAX`] cameras.
    #[expect(clippy::cast_possible_truncation, reason = "there are at most 64 cameras")]
    pub(super) fn upload(gpu: &mut Gpu, scene: &UploadedScene, cameras: &[Camera]) -> Self {
        let mut distinct: Vec<&Camera> = Vec::new();
        let mut view_of_camera = Vec::new();
        for camera in cameras {
            let view = distinct.iter().position(|&earlier| earlier == camera).unwrap_or(distinct.len());
            if view == distinct.len() {
                distinct.push(camera);
            }
            view_of_camera.push(view as u32);
        }
        let floats = distinct.iter().copied().flat_map(camera_floats);
        let mut bytes: Vec<u8> = floats.flat_map(f32::to_le_bytes).collect();
        bytes.resize(VIEWS_MAX * CAMERA_FLOATS * 4, 0);
        Self {
            gaussians: scene.buffer.clone(),
            splats: scene.splats,
            cameras: gpu.write(Role::Cameras, &bytes),
            views: distinct.len() as u32,
            view_of_camera,
            size_px: common_size(cameras),
        }
    }
}

/// The Gaussians as the kernels read them: mean, covariance, opacity, colour, ln(255 opacity).
fn packed_gaussians(gaussians: &[Gaussian]) -> Vec<u8> {
    let mut bytes = vec![0; gaussians.len() * GAUSSIAN_FLOATS * 4];
    bytes.par_chunks_exact_mut(GAUSSIAN_FLOATS * 4).zip(gaussians).for_each(|(bytes, gaussian)| {
        let Gaussian { mean: [x, y, z], covariance: [xx, xy, xz, yy, yz, zz], opacity, color: [r, g, b] } =
            *gaussian;
        let log_opacity = (opacity / ALPHA_FLOOR).ln();
        let numbers = [x, y, z, xx, xy, xz, yy, yz, zz, opacity, r, g, b, log_opacity];
        for (place, number) in bytes.as_chunks_mut::<4>().0.iter_mut().zip(numbers) {
            place.copy_from_slice(&number.to_le_bytes());
        }
    });
    bytes
}

/// A camera as the kernels read it: three rows, the lens, and the far plane.
fn camera_floats(camera: &Camera) -> impl Iterator<Item = f32> {
    let [right, down, forward] = camera.world_to_camera;
    #[expect(clippy::cast_precision_loss, reason = "pictures are some thousand pixels wide")]
    let lens = [camera.focal_px, camera.principal_px, camera.size_px as f32, camera.near];
    [right, down, forward, lens, [camera.far, 0.0, 0.0, 0.0]].into_iter().flatten()
}
