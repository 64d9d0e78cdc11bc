//! Draws a batch of views.
//!
//! Splats are sorted by depth once for each view. The pairs of tiles and splats are written in that order and then
//! sorted, stably, by tile alone. The order is the same as with (tile, view, depth) keys, for a third of the work.

use super::buffers::{Role, Side};
use super::canvas::Drawing;
use super::commands::Commands;
use super::device::Gpu;
use super::inputs::Inputs;
use super::plan::Batch;
use super::projection::Projection;
use super::sort::{BLOCK, Entries, scan, sort};
use super::tiles::tiles_across;

/// Number of bits in a splat's sort key, which is its depth's bits minus those of the near plane.
const DEPTH_BITS: u32 = 28;
/// Maximum number of workgroups along one axis of a dispatch, by WebGPU's default limits.
const WORKGROUPS_MAX: u32 = 65_535;

/// What all batches of a group draw to.
#[derive(Debug)]
pub(super) struct Target {
    pub(super) drawing: Drawing,
    pub(super) tiles: wgpu::Buffer,
    pub(super) pixels: wgpu::Buffer,
}

/// Queues a batch. The device runs batches in order, so each reuses the buffers of the one before.
pub(super) fn submit(gpu: &mut Gpu, inputs: &Inputs, batch: &Batch, target: &Target) {
    let mut commands = Commands::new(gpu);
    let Projection { projected, rects, depths } =
        Projection::store(&mut commands, inputs, batch.views.clone());
    let views = batch.views.end - batch.views.start;
    let spare = Entries::depths(&mut commands, Side::Back, u64::from(views * inputs.splats));
    let order = sort(&mut commands, [depths, spare], inputs.splats, views, DEPTH_BITS).values;
    let lists = list_by_tile(&mut commands, inputs, batch, &rects, &order);
    blend(&mut commands, inputs.size_px, batch, [&projected, &lists], target);
    commands.submit();
}

/// Returns the splats of each tile of each view, nearest first.
fn list_by_tile(
    commands: &mut Commands<'_>,
    inputs: &Inputs,
    batch: &Batch,
    rects: &wgpu::Buffer,
    order: &wgpu::Buffer,
) -> wgpu::Buffer {
    let kernels = commands.gpu.kernels.clone();
    let splats = (batch.views.end - batch.views.start) * inputs.splats;
    let (blocks, across) = (splats.div_ceil(BLOCK), tiles_across(inputs.size_px));
    let sums = commands.words(Role::Sums, blocks.into());
    let pairs = [Side::Front, Side::Back].map(|side| Entries::pairs(commands, side, batch.pairs.into()));
    commands.dispatch(&kernels.sum_blocks, &[splats, across], &[rects, order, &sums], [blocks, 1]);
    scan(commands, &sums, blocks, 1);
    let bound = [rects, order, &sums, &pairs[0].keys, &pairs[0].values];
    commands.dispatch(&kernels.emit, &[splats, across], &bound, [blocks, 1]);
    let tile_bits = u32::BITS - (across * across - 1).leading_zeros();
    sort(commands, pairs, batch.pairs, 1, tile_bits).values
}

fn blend(
    commands: &mut Commands<'_>,
    size_px: u32,
    batch: &Batch,
    [projected, lists]: [&wgpu::Buffer; 2],
    target: &Target,
) {
    let (kernel, background) = match target.drawing {
        Drawing::Pictures(background) => (commands.gpu.kernels.blend.clone(), background),
        Drawing::Depths => (commands.gpu.kernels.find_depths.clone(), [0.0; 3]),
    };
    let [red, green, blue] = background.map(f32::to_bits);
    let picture = [red, green, blue, size_px, batch.tiles.start, batch.tiles.end, f32::INFINITY.to_bits()];
    let tiles = batch.tiles.end - batch.tiles.start;
    let rows = tiles.div_ceil(WORKGROUPS_MAX);
    let bound = [projected, lists, &target.tiles, &target.pixels];
    commands.dispatch(&kernel, &picture, &bound, [tiles.div_ceil(rows), rows]);
}
