//! Dispatches `project.wgsl`.

use std::ops::Range;

use super::buffers::{Role, Side};
use super::commands::Commands;
use super::inputs::{Inputs, PROJECTED_BYTES};
use super::sort::Entries;

/// Number of splats that a workgroup projects.
pub(super) const PROJECT_THREADS: u32 = 256;

/// The projected splats of some views, one view after the other.
#[derive(Debug)]
pub(super) struct Projection {
    pub(super) projected: wgpu::Buffer,
    pub(super) rects: wgpu::Buffer,
    /// The depth and the index of each splat.
    pub(super) depths: Entries,
}

impl Projection {
    /// Projects the splats to some of the views.
    pub(super) fn store(commands: &mut Commands<'_>, inputs: &Inputs, views: Range<u32>) -> Self {
        let count = u64::from(inputs.splats) * u64::from(views.end - views.start);
        let projection = Self::with_room(commands, count);
        let unused_survey = commands.words(Role::Survey, 0);
        projection.dispatch(commands, inputs, views, &unused_survey, 0);
        projection
    }

    /// Adds the splats of all views to a survey with `view_words` for each view, and stores none of them.
    pub(super) fn count(
        commands: &mut Commands<'_>,
        inputs: &Inputs,
        survey: &wgpu::Buffer,
        view_words: u32,
    ) {
        Self::with_room(commands, 0).dispatch(commands, inputs, 0..inputs.views, survey, view_words);
    }

    fn with_room(commands: &mut Commands<'_>, count: u64) -> Self {
        Self {
            projected: commands.words(Role::Projected, count * PROJECTED_BYTES / 4),
            rects: commands.words(Role::Rects, count * 2),
            depths: Entries::depths(commands, Side::Front, count),
        }
    }

    fn dispatch(
        &self,
        commands: &mut Commands<'_>,
        inputs: &Inputs,
        views: Range<u32>,
        survey: &wgpu::Buffer,
        view_words: u32,
    ) {
        let Self { projected, rects, depths } = self;
        let bound =
            [&inputs.cameras, &inputs.gaussians, projected, rects, &depths.keys, &depths.values, survey];
        let groups = [inputs.splats.div_ceil(PROJECT_THREADS), views.end - views.start];
        let kernel = commands.gpu.kernels.project.clone();
        commands.dispatch(&kernel, &[inputs.splats, views.start, view_words], &bound, groups);
    }
}
