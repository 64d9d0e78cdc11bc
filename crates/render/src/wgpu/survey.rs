//! Finds what each view will cost, before any memory is taken for drawing it.

use super::buffers::Role;
use super::commands::Commands;
use super::device::{Deadline, Gpu};
use super::inputs::Inputs;
use super::projection::{PROJECT_THREADS, Projection};
use super::tiles::tiles_across;
use crate::render::RenderError;

/// The splats of one view, counted.
#[derive(Debug)]
pub(super) struct Survey {
    /// For each tile, row by row, the number of splats that touch it.
    pub(super) tile_splats: Vec<u32>,
    /// The pixels that each splat covers, summed over all splats.
    pub(super) footprint_px: u64,
}

impl Survey {
    /// Surveys all views, with one wait.
    pub(super) fn of_views(
        gpu: &mut Gpu,
        inputs: &Inputs,
        deadline: Deadline,
    ) -> Result<Vec<Self>, RenderError> {
        let across = tiles_across(inputs.size_px);
        let view_words = (across + 1).pow(2) + inputs.splats.div_ceil(PROJECT_THREADS);
        let bytes = u64::from(inputs.views) * u64::from(view_words) * 4;
        let survey = gpu.buffers.get(Role::Survey, bytes);
        let mut commands = Commands::new(gpu);
        commands.clear(&survey, bytes);
        Projection::count(&mut commands, inputs, &survey, view_words);
        commands.submit();
        gpu.read(&survey, bytes, deadline, |words| {
            words.chunks(view_words as usize).map(|view| Self::from_words(view, across as usize)).collect()
        })
    }

    /// Number of pairs of a splat and a tile that it touches.
    pub(super) fn pairs(&self) -> u64 {
        self.tile_splats.iter().copied().map(u64::from).sum()
    }

    /// Reads a view's part of `survey` in `project.wgsl`. The numbers at the corners may be negative, so the sums wrap.
    fn from_words(words: &[[u8; 4]], across: usize) -> Self {
        let (corners, footprints) = words.split_at((across + 1).pow(2));
        let mut tile_splats = Vec::with_capacity(across * across);
        let mut row_splats = vec![0_u32; across];
        for row in corners.chunks(across + 1).take(across) {
            let mut change = 0_u32;
            for (splats, corner) in row_splats.iter_mut().zip(row) {
                change = change.wrapping_add(u32::from_le_bytes(*corner));
                *splats = splats.wrapping_add(change);
            }
            tile_splats.extend_from_slice(&row_splats);
        }
        let footprint_px = footprints.iter().copied().map(u32::from_le_bytes).map(u64::from).sum();
        Self { tile_splats, footprint_px }
    }
}
