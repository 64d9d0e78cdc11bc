//! Finds the depth of the surface at the pixels of one tile.

use fearless_simd::prelude::*;
use fearless_simd::{Level, dispatch};

use crate::composite::{Pixels, Plane};
use crate::project::Projected;

/// A ray from the camera hits the surface where the splats in front let less than this share of the light behind them
/// through.
const LIGHT_BEHIND: f32 = 0.5;

/// The depths of the surface at the pixels of one tile.
pub(crate) struct SurfaceTile {
    /// Infinite where the surface is not seen.
    pub(crate) depths: Plane,
    light: Plane,
}

impl SurfaceTile {
    /// Processes the splats with the indices `order`, nearest first, in the tile whose first pixel is `origin`.
    pub(crate) fn find(level: Level, projected: &[Projected], order: &[u32], origin: [usize; 2]) -> Self {
        let mut tile = Self { depths: [f32::INFINITY; _], light: [1.0; _] };
        dispatch!(level, simd => tile.add_all(simd, projected, order, origin));
        tile
    }

    #[inline(always)]
    fn add_all<S: Simd>(&mut self, simd: S, projected: &[Projected], order: &[u32], origin: [usize; 2]) {
        Pixels::new(simd, origin).meet(
            projected,
            order,
            #[inline(always)]
            |splat, places, alpha, visible| {
                let light = S::f32s::from_slice(simd, &self.light[places.clone()]);
                let passed = visible & light.simd_ge(LIGHT_BEHIND);
                let behind = passed.select(light * (S::f32s::splat(simd, 1.0) - alpha), light);
                behind.store_slice(&mut self.light[places.clone()]);
                let depths = &mut self.depths[places];
                let is_surface = passed & behind.simd_lt(LIGHT_BEHIND);
                let found = S::f32s::splat(simd, splat.depth);
                is_surface.select(found, S::f32s::from_slice(simd, depths)).store_slice(depths);
                behind.simd_ge(LIGHT_BEHIND)
            },
        );
    }
}
