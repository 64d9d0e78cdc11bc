//! Projection, binning into tiles and compositing of whole pictures, within a budget.

use std::time::Duration;

use fearless_simd::Level;
use rayon::prelude::*;

use crate::bins::Bins;
use crate::camera::Camera;
use crate::composite::{Tile, place};
use crate::frame::Frame;
use crate::project::TILE_PX;
use crate::scene::Scene;
use crate::surface_tile::SurfaceTile;

/// The background of the views that are scored.
pub const WHITE: [f32; 3] = [1.0; 3];

/// Limits on memory and time, against objects made to exhaust them. Each is checked before the memory that it limits is
/// allocated.
///
/// Besides the scene and the finished pictures with their coverage, rendering holds at most
/// `88 · splats_max + 4 · tile_pairs_max` bytes and 8 bytes per tile: 256 MB with the defaults, whatever the number of
/// views and threads.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RenderBudget {
    /// Maximum number of splats in a scene.
    pub splats_max: usize,
    /// Maximum number of pairs of a splat and a tile that it touches, in one view. Normal objects need 2 to 5 pairs per
    /// splat at 518 px.
    pub tile_pairs_max: u64,
    /// Maximum number of splats over a pixel, averaged over all pixels of a view; it determines the cost of blending.
    /// Normal objects have 20 to 50; two cores blend some 700 per second at 518 px.
    pub overdraw_max: u64,
    /// Maximum width and height of a picture in pixels.
    pub size_px_max: u32,
    /// Maximum time for the views of one call.
    pub time_max: Duration,
}

impl Default for RenderBudget {
    fn default() -> Self {
        Self {
            splats_max: 2_000_000,
            tile_pairs_max: 20_000_000,
            overdraw_max: 1_000,
            size_px_max: 4_096,
            time_max: Duration::from_secs(60),
        }
    }
}

impl RenderBudget {
    /// Checks the cost of a view. `footprint_px` is the number of pixels that each splat covers, summed over all
    /// splats.
    pub(crate) fn check_view(
        &self,
        size_px: u32,
        tile_pairs: u64,
        footprint_px: u64,
    ) -> Result<(), RenderError> {
        if tile_pairs > self.tile_pairs_max {
            return Err(RenderError::TooManyTilePairs { found: tile_pairs, maximum: self.tile_pairs_max });
        }
        let overdraw = footprint_px.div_ceil(u64::from(size_px).pow(2).max(1));
        if overdraw > self.overdraw_max {
            return Err(RenderError::TooMuchOverdraw { found: overdraw, maximum: self.overdraw_max });
        }
        Ok(())
    }
}

/// Why a scene is not rendered.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RenderError {
    /// The scene has too many splats.
    #[error("the object has {found} splats, at most {maximum} can be rendered")]
    TooManySplats {
        /// Number of splats found.
        found: usize,
        /// The budget.
        maximum: usize,
    },
    /// The splats touch so many tiles that rendering would take too long.
    #[error("the splats cover {found} tiles in one view, at most {maximum} can be rendered")]
    TooManyTilePairs {
        /// Number of pairs found.
        found: u64,
        /// The budget.
        maximum: u64,
    },
    /// So many splats lie over each other that rendering would take too long.
    #[error("{found} splats overlap on average, at most {maximum} can be rendered")]
    TooMuchOverdraw {
        /// Number of splats found over a pixel, on average.
        found: u64,
        /// The budget.
        maximum: u64,
    },
    /// Rendering took longer than the budget allows; a second attempt, or another machine, may be faster.
    #[error("rendering took longer than {} s", .maximum.as_secs())]
    TooLong {
        /// The budget.
        maximum: Duration,
    },
    /// The device that renders failed.
    #[error("the device failed: {0}")]
    Device(String),
    /// The picture is empty or too large.
    #[error("an image of {size_px} px cannot be rendered, its size must be 1 to {maximum} px")]
    Size {
        /// The size asked for.
        size_px: u32,
        /// The budget.
        maximum: u32,
    },
}

impl RenderError {
    /// Whether the machine is at fault and not the object.
    pub const fn is_ours(&self) -> bool {
        match self {
            Self::TooLong { .. } | Self::Device(_) => true,
            Self::TooManySplats { .. }
            | Self::TooManyTilePairs { .. }
            | Self::TooMuchOverdraw { .. }
            | Self::Size { .. } => false,
        }
    }
}

/// A view, and how much of each pixel the object covers.
#[derive(Clone, Debug, PartialEq)]
pub struct View {
    /// The picture.
    pub frame: Frame,
    /// For each pixel, row by row, the share of the background's light that the object blocks, 0 to 1.
    pub coverage: Vec<f32>,
    /// The background's colour, each channel 0 to 1.
    pub background: [f32; 3],
}

/// Renders one view over a background colour (each channel 0 to 1).
///
/// # Errors
/// [`RenderError`] if the budget does not allow it.
pub fn render(
    scene: &Scene,
    camera: &Camera,
    background: [f32; 3],
    budget: &RenderBudget,
) -> Result<Frame, RenderError> {
    Ok(render_view(scene, camera, background, budget)?.frame)
}

/// Renders one view as [`render`] does, and also returns how much of each pixel the object covers.
///
/// # Errors
/// [`RenderError`] if the budget does not allow it.
pub fn render_view(
    scene: &Scene,
    camera: &Camera,
    background: [f32; 3],
    budget: &RenderBudget,
) -> Result<View, RenderError> {
    view_with(&mut Bins::default(), scene, camera, background, budget)
}

/// Like [`render_view`], in the memory of an earlier view.
pub(crate) fn view_with(
    bins: &mut Bins,
    scene: &Scene,
    camera: &Camera,
    background: [f32; 3],
    budget: &RenderBudget,
) -> Result<View, RenderError> {
    prepare(bins, scene, camera, budget)?;
    Ok(composite(bins, camera.size_px, background))
}

/// Returns the depth of the object's surface along the view direction for each pixel, row by row. It is the depth of
/// the splat at which the light that comes through from behind falls below half, and infinite where it never does.
///
/// # Errors
/// [`RenderError`] if the budget does not allow it.
pub(crate) fn surface_depths(
    bins: &mut Bins,
    scene: &Scene,
    camera: &Camera,
    budget: &RenderBudget,
) -> Result<Vec<f32>, RenderError> {
    prepare(bins, scene, camera, budget)?;
    let size = camera.size_px as usize;
    let mut depths = vec![f32::INFINITY; size * size];
    let level = Level::new();
    depths.par_chunks_mut(TILE_PX * size).enumerate().for_each(|(tile_row, strip)| {
        for tile_column in 0..bins.tiles_per_row {
            let origin = [tile_column * TILE_PX, tile_row * TILE_PX];
            let tile = SurfaceTile::find(level, &bins.projected, bins.tile(tile_row, tile_column), origin);
            let (first, last) = (origin[0], (origin[0] + TILE_PX).min(size));
            for (row, depths) in strip.chunks_mut(size).enumerate() {
                for (column, depth) in depths[first..last].iter_mut().enumerate() {
                    *depth = tile.depths[place(row, column)];
                }
            }
        }
    });
    Ok(depths)
}

/// Projects the scene and sorts its visible splats into tiles.
fn prepare(
    bins: &mut Bins,
    scene: &Scene,
    camera: &Camera,
    budget: &RenderBudget,
) -> Result<(), RenderError> {
    check_budget(scene, camera, budget)?;
    let cost = bins.project(scene, camera);
    budget.check_view(camera.size_px, cost.tile_pairs, cost.footprint_px)?;
    bins.fill();
    Ok(())
}

/// Renders several views over white, one after the other (each uses every thread), so that memory does not grow with
/// their number.
///
/// # Errors
/// [`RenderError`] if the budget does not allow one of the views.
pub fn render_views(
    scene: &Scene,
    cameras: &[Camera],
    budget: &RenderBudget,
) -> Result<Vec<Frame>, RenderError> {
    cameras.iter().map(|camera| render(scene, camera, WHITE, budget)).collect()
}

pub(crate) fn check_budget(scene: &Scene, camera: &Camera, budget: &RenderBudget) -> Result<(), RenderError> {
    let found = scene.gaussians.len();
    if found > budget.splats_max {
        return Err(RenderError::TooManySplats { found, maximum: budget.splats_max });
    }
    let size_px = camera.size_px;
    if size_px == 0 || size_px > budget.size_px_max {
        return Err(RenderError::Size { size_px, maximum: budget.size_px_max });
    }
    Ok(())
}

fn composite(bins: &Bins, size_px: u32, background: [f32; 3]) -> View {
    let size = size_px as usize;
    // Most tiles are empty, and keep these values.
    let mut blank = [0; 3];
    Tile::EMPTY.write_row(0, background, &mut blank);
    let mut frame = Frame { width: size_px, height: size_px, pixels: blank.repeat(size * size) };
    let mut coverage = vec![0.0; size * size];
    let level = Level::new();
    let strips = frame
        .pixels
        .par_chunks_mut(TILE_PX * size * 3)
        .zip(coverage.par_chunks_mut(TILE_PX * size))
        .enumerate();
    strips.for_each(|(tile_row, (strip, covered))| {
        for tile_column in 0..bins.tiles_per_row {
            let origin = [tile_column * TILE_PX, tile_row * TILE_PX];
            let order = bins.tile(tile_row, tile_column);
            if order.is_empty() {
                continue;
            }
            let tile = Tile::composite(level, &bins.projected, order, origin);
            let (first, last) = (origin[0], (origin[0] + TILE_PX).min(size));
            let rows = strip.chunks_mut(size * 3).zip(covered.chunks_mut(size));
            for (row, (pixels, covered)) in rows.enumerate() {
                tile.write_row(row, background, &mut pixels[first * 3..last * 3]);
                tile.write_coverage(row, &mut covered[first..last]);
            }
        }
    });
    View { frame, coverage, background }
}
