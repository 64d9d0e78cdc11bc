//! The interface of all renderers, and the reference renderer on the processor.

use std::fmt;
use std::time::{Duration, Instant};

use rayon::prelude::*;

use crate::{
    bins::Bins,
    camera::Camera,
    frame::Frame,
    render::{RenderBudget, RenderError, View, surface_depths, view_with},
    scene::Scene,
};

/// Draws a scene from several cameras at once.
///
/// All implementations use the same formulas and constants. Two of them may differ in the last bits of f32 sums, and a GPU
/// rounds the coverage to 8 bits; each gives the same bits on every run.
///
/// All cameras of a call must have the same `size_px`. If they differ, or there are none, the call may panic.
pub trait Renderer: fmt::Debug + Send {
    /// Draws the scene from every camera over a background colour (each channel 0 to 1).
    ///
    /// # Errors
    /// [`RenderError`] if the budget does not allow one of the views, or the device fails.
    fn views(
        &mut self,
        scene: &Scene,
        cameras: &[Camera],
        background: [f32; 3],
        budget: &RenderBudget,
    ) -> Result<Views, RenderError>;

    /// Returns the depth of the object's surface along the view direction for each pixel of each camera's picture,
    /// `[cameras, size_px, size_px]`. It is the depth of the splat at which the light that comes through from behind
    /// falls below half, and infinite where it never does.
    ///
    /// # Errors
    /// [`RenderError`] if the budget does not allow one of the views, or the device fails.
    fn depths(
        &mut self,
        scene: &Scene,
        cameras: &[Camera],
        budget: &RenderBudget,
    ) -> Result<Vec<f32>, RenderError>;

    /// A description of the device for users: its name and driver, or the number of threads.
    fn device(&self) -> String;
}

/// Views of one object, in the single buffer that models take.
#[derive(Clone, Debug, PartialEq)]
pub struct Views {
    /// Width and height of each view in pixels.
    pub size_px: u32,
    /// 8-bit RGB, `[views, size_px, size_px, 3]`.
    pub pixels: Vec<u8>,
    /// For each pixel, `[views, size_px, size_px]`, the share of the background's light that the object blocks, 0 to 1.
    pub coverage: Vec<f32>,
    /// The background's colour, each channel 0 to 1.
    pub background: [f32; 3],
}

impl Views {
    /// Number of views.
    pub fn len(&self) -> usize {
        self.coverage.len() / self.pixels_each()
    }

    /// Whether there are no views.
    pub fn is_empty(&self) -> bool {
        self.coverage.is_empty()
    }

    /// A copy of the picture of one view.
    ///
    /// # Panics
    /// When there is no such view.
    pub fn frame(&self, number: usize) -> Frame {
        let bytes = 3 * self.pixels_each();
        let pixels = self.pixels[number * bytes..(number + 1) * bytes].to_vec();
        Frame { width: self.size_px, height: self.size_px, pixels }
    }

    /// A copy of one view.
    ///
    /// # Panics
    /// When there is no such view.
    pub fn view(&self, number: usize) -> View {
        let each = self.pixels_each();
        let coverage = self.coverage[number * each..(number + 1) * each].to_vec();
        View { frame: self.frame(number), coverage, background: self.background }
    }

    /// Copies of the pictures of all views.
    pub fn frames(&self) -> Vec<Frame> {
        (0..self.len()).map(|number| self.frame(number)).collect()
    }

    fn pixels_each(&self) -> usize {
        (self.size_px as usize * self.size_px as usize).max(1)
    }
}

/// The reference renderer: f32 arithmetic on all cores of the processor.
///
/// Some steps of a view use only one core, so several views are drawn at the same time: at most one per core, and with
/// no more splats in total than the budget allows for one view.
#[derive(Clone, Copy, Debug, Default)]
pub struct CpuRenderer;

impl Renderer for CpuRenderer {
    fn views(
        &mut self,
        scene: &Scene,
        cameras: &[Camera],
        background: [f32; 3],
        budget: &RenderBudget,
    ) -> Result<Views, RenderError> {
        let size_px = common_size(cameras);
        let mut views = Views { size_px, pixels: Vec::new(), coverage: Vec::new(), background };
        // The last of the scored views is the first once more.
        let is_full_turn = matches!(cameras, [first, .., last] if first == last);
        let distinct = &cameras[..cameras.len() - usize::from(is_full_turn)];
        let hurry = Hurry::new(budget);
        let mut bins = bins_of_views_together(scene, budget);
        for together in distinct.chunks(bins.len()) {
            hurry.check()?;
            let drawn = together
                .par_iter()
                .zip(&mut bins)
                .map(|(camera, bins)| view_with(bins, scene, camera, background, budget));
            for view in drawn.collect::<Result<Vec<View>, _>>()? {
                // Only now is the size known to be within the budget.
                if views.is_empty() {
                    views.pixels.reserve_exact(cameras.len() * view.frame.pixels.len());
                    views.coverage.reserve_exact(cameras.len() * view.coverage.len());
                }
                views.pixels.extend(view.frame.pixels);
                views.coverage.extend(view.coverage);
            }
        }
        if is_full_turn {
            let pixels = views.pixels_each();
            views.pixels.extend_from_within(..3 * pixels);
            views.coverage.extend_from_within(..pixels);
        }
        Ok(views)
    }

    fn depths(
        &mut self,
        scene: &Scene,
        cameras: &[Camera],
        budget: &RenderBudget,
    ) -> Result<Vec<f32>, RenderError> {
        let mut depths = Vec::new();
        let hurry = Hurry::new(budget);
        let mut bins = bins_of_views_together(scene, budget);
        for cameras in cameras.chunks(bins.len()) {
            hurry.check()?;
            let found = cameras
                .par_iter()
                .zip(&mut bins)
                .map(|(camera, bins)| surface_depths(bins, scene, camera, budget));
            depths.extend(found.collect::<Result<Vec<_>, _>>()?.into_iter().flatten());
        }
        Ok(depths)
    }

    fn device(&self) -> String {
        format!("CPU, {} threads", rayon::current_num_threads())
    }
}

/// One for each of the views that are drawn at the same time.
fn bins_of_views_together(scene: &Scene, budget: &RenderBudget) -> Vec<Bins> {
    let views = (budget.splats_max / scene.gaussians.len().max(1)).clamp(1, rayon::current_num_threads());
    (0..views).map(|_| Bins::default()).collect()
}

/// The time limit of a call. It is checked before each group of views; the budget's other limits bound the cost of a
/// view.
struct Hurry {
    begun: Instant,
    maximum: Duration,
}

impl Hurry {
    fn new(budget: &RenderBudget) -> Self {
        Self { begun: Instant::now(), maximum: budget.time_max }
    }

    fn check(&self) -> Result<(), RenderError> {
        if self.begun.elapsed() >= self.maximum {
            return Err(RenderError::TooLong { maximum: self.maximum });
        }
        Ok(())
    }
}

/// The size that all cameras have.
pub(crate) fn common_size(cameras: &[Camera]) -> u32 {
    let size_px = cameras.first().map_or(0, |camera| camera.size_px);
    assert!(cameras.iter().all(|camera| camera.size_px == size_px), "the views have different sizes");
    size_px
}
