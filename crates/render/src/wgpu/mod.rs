//! The renderer on a device with compute shaders: project, sort by depth, list by tile, blend.
//!
//! A call waits for the device twice. First a [`Survey`] counts the splats over every tile of every view, and stores
//! nothing else. From it the host checks the budget, and makes a [`Plan`] of the tiles that splats touch. Then the views
//! are drawn in batches that share their buffers, and only those tiles are read back. Very heavy scenes and very many or
//! large views need more waits: see [`QUEUED_PAIRS_MAX`], [`VIEWS_MAX`] and [`BUFFER_BYTES_MAX`].
//!
//! No kernel needs subgroups, or adds floats in an order that may vary.

mod batch;
mod buffers;
mod canvas;
mod commands;
mod device;
mod inputs;
mod kernels;
mod plan;
mod projection;
mod sort;
mod survey;
#[cfg(test)]
mod tests;
mod tiles;

use self::batch::Target;
use self::buffers::Role;
use self::canvas::{Canvas, Drawing};
pub use self::device::{Adapters, NoDevice};
use self::device::{Deadline, Gpu};
use self::inputs::{Inputs, PROJECTED_BYTES, UploadedScene, VIEWS_MAX};
use self::plan::{BatchLimits, Plan};
use self::survey::Survey;
use self::tiles::{TILE_BYTES, tiles_across};
use crate::{
    camera::Camera,
    render::{RenderBudget, RenderError, check_budget},
    renderer::{CpuRenderer, Renderer, Views, common_size},
    scene::Scene,
};

/// Maximum size in bytes of a batch's projected splats, and of a group's pixels, unless one view needs more. It is
/// WebGPU's default limit for a binding, so all devices divide their work alike.
const BUFFER_BYTES_MAX: u64 = 128 << 20;
/// Maximum number of pairs of a splat and a tile in a batch, unless one view has more.
const BATCH_PAIRS_MAX: u64 = 8 << 20;
/// The host waits before it queues more pairs than this. Queued work cannot be cancelled when the time is up.
const QUEUED_PAIRS_MAX: u64 = 32 << 20;
/// Maximum size in bytes of the buffers that are kept after a call.
const KEPT_BYTES_MAX: u64 = 512 << 20;

/// A [`Renderer`] on a graphics device, or on the processor by a software driver.
///
/// It rounds coverage to multiples of 1/255, and keeps up to 512 MiB of the device's memory between calls.
#[derive(Debug)]
pub struct WgpuRenderer {
    adapters: Adapters,
    pci_address: Option<String>,
    name: String,
    /// `None` after a failure: the next call opens a device again.
    gpu: Option<Gpu>,
    /// The last scene on `gpu`. Scoring draws a scene in several calls.
    uploaded: Option<UploadedScene>,
}

impl WgpuRenderer {
    /// Opens the best device: discrete before integrated before all others.
    ///
    /// # Errors
    /// [`NoDevice`] if there is none, or it cannot be opened.
    pub fn new(adapters: Adapters) -> Result<Self, NoDevice> {
        Self::open(adapters, None)
    }

    /// Opens the GPU at a PCI address in lower case, such as `0000:3b:00.0`.
    ///
    /// # Errors
    /// [`NoDevice`] if no driver reports a GPU at that address, or the GPU cannot be opened.
    pub fn at_pci_address(address: &str) -> Result<Self, NoDevice> {
        Self::open(Adapters::Hardware, Some(address.to_owned()))
    }

    fn open(adapters: Adapters, pci_address: Option<String>) -> Result<Self, NoDevice> {
        let gpu = Gpu::open(adapters, pci_address.as_deref())?;
        Ok(Self { adapters, pci_address, name: gpu.name.clone(), gpu: Some(gpu), uploaded: None })
    }

    /// Draws on the open device, or on a newly opened one, and drops it if it fails.
    fn draw(
        &mut self,
        scene: &Scene,
        cameras: &[Camera],
        drawing: Drawing,
        budget: &RenderBudget,
    ) -> Result<Canvas, RenderError> {
        for camera in cameras {
            check_budget(scene, camera, budget)?;
        }
        let mut gpu = match self.gpu.take() {
            Some(gpu) => gpu,
            None => Gpu::open(self.adapters, self.pci_address.as_deref())
                .map_err(|error| RenderError::Device(error.to_string()))?,
        };
        let uploaded = UploadedScene::new(&mut gpu, scene, self.uploaded.take())?;
        let drawn = draw_in_groups(&mut gpu, &uploaded, cameras, drawing, budget);
        if drawn.as_ref().is_err_and(RenderError::is_ours) {
            return drawn;
        }
        if gpu.buffers.bytes() <= KEPT_BYTES_MAX {
            self.uploaded = Some(uploaded);
        } else {
            gpu.buffers.release();
        }
        self.gpu = Some(gpu);
        drawn
    }
}

impl Renderer for WgpuRenderer {
    fn views(
        &mut self,
        scene: &Scene,
        cameras: &[Camera],
        background: [f32; 3],
        budget: &RenderBudget,
    ) -> Result<Views, RenderError> {
        if scene.gaussians.is_empty() || cameras.is_empty() {
            return CpuRenderer.views(scene, cameras, background, budget);
        }
        let canvas = self.draw(scene, cameras, Drawing::Pictures(background), budget)?;
        Ok(Views { size_px: common_size(cameras), pixels: canvas.rgb, coverage: canvas.numbers, background })
    }

    fn depths(
        &mut self,
        scene: &Scene,
        cameras: &[Camera],
        budget: &RenderBudget,
    ) -> Result<Vec<f32>, RenderError> {
        if scene.gaussians.is_empty() || cameras.is_empty() {
            return CpuRenderer.depths(scene, cameras, budget);
        }
        Ok(self.draw(scene, cameras, Drawing::Depths, budget)?.numbers)
    }

    fn device(&self) -> String {
        self.name.clone()
    }
}

/// Draws all views, in groups whose pixels fit into one buffer.
fn draw_in_groups(
    gpu: &mut Gpu,
    scene: &UploadedScene,
    cameras: &[Camera],
    drawing: Drawing,
    budget: &RenderBudget,
) -> Result<Canvas, RenderError> {
    let deadline = Deadline::after(budget.time_max);
    let size_px = common_size(cameras);
    let bytes_max = gpu.buffers.binding_bytes_max.min(BUFFER_BYTES_MAX);
    let limits = BatchLimits {
        views_max: bytes_max / (u64::from(scene.splats) * PROJECTED_BYTES),
        pairs_max: BATCH_PAIRS_MAX.min(bytes_max / 4),
        queued_pairs_max: QUEUED_PAIRS_MAX,
        view_pairs_max: (gpu.buffers.binding_bytes_max / 4).try_into().unwrap_or(u32::MAX),
    };
    let fitting = bytes_max / (u64::from(tiles_across(size_px)).pow(2) * TILE_BYTES);
    let group = usize::try_from(fitting).unwrap_or(usize::MAX).clamp(1, VIEWS_MAX);
    let mut canvas = Canvas::new(size_px, drawing);
    for cameras in cameras.chunks(group) {
        let inputs = Inputs::upload(gpu, scene, cameras);
        let surveys = Survey::of_views(gpu, &inputs, deadline)?;
        for survey in &surveys {
            budget.check_view(size_px, survey.pairs(), survey.footprint_px)?;
        }
        let plan = Plan::new(&surveys, size_px, limits)?;
        draw_group(gpu, &inputs, &plan, &mut canvas, deadline)?;
    }
    Ok(canvas)
}

/// Draws the tiles of a plan, and appends its views to the canvas.
fn draw_group(
    gpu: &mut Gpu,
    inputs: &Inputs,
    plan: &Plan,
    canvas: &mut Canvas,
    deadline: Deadline,
) -> Result<(), RenderError> {
    if plan.tiles.is_empty() {
        canvas.append(&inputs.view_of_camera, &[], &[]);
        return Ok(());
    }
    let bytes = plan.tiles.len() as u64 * TILE_BYTES;
    let target = Target {
        drawing: canvas.drawing,
        tiles: gpu.write(Role::Tiles, &plan.packed_tiles()),
        pixels: gpu.buffers.get(Role::Pixels, bytes),
    };
    for batch in &plan.batches {
        if batch.must_wait {
            gpu.wait(deadline)?;
        }
        batch::submit(gpu, inputs, batch, &target);
    }
    gpu.read(&target.pixels, bytes, deadline, |words| {
        canvas.append(&inputs.view_of_camera, &plan.tiles, words);
    })
}
