//! Front-to-back blending of one tile: gsplat 1.5.3's `rasterize_to_pixels`, as many pixels at a time as the
//! machine's vector registers hold.
#![expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    clippy::cast_precision_loss,
    reason = "pixel numbers within a tile are small and clamped; colours are clipped before they are narrowed"
)]

use std::ops::Range;

use fearless_simd::{Level, dispatch, f32x4, i32x4, prelude::*};

use crate::project::{ALPHA_FLOOR, Projected, SLACK_PX, TILE_PX};

/// Maximum share of the light that one splat blocks, however opaque it is.
const ALPHA_CAP: f32 = 0.999;

/// A splat that would leave no more light than this is not drawn, and the pixel is finished.
const TRANSMITTANCE_STOP: f32 = 1e-4;

/// Rows of pixels that a vector covers. Most splats are a few pixels wide, and would leave much of a single row unused.
const BAND_PX: usize = 4;
const BANDS: usize = TILE_PX / BAND_PX;

/// Splats that are fetched, placed and blended together, each in a loop of its own. The processor then waits for the memory of
/// all at once, and blends without branches that it cannot foresee.
const GROUP: usize = 32;

/// A number for each pixel of a tile, in the order of [`place`].
pub(crate) type Plane = [f32; TILE_PX * TILE_PX];

/// Where a pixel is in a [`Plane`]: band by band, and in each band column by column.
pub(crate) const fn place(row: usize, column: usize) -> usize {
    (row / BAND_PX * TILE_PX + column) * BAND_PX + row % BAND_PX
}

/// Light collected by the pixels of one tile.
pub(crate) struct Tile {
    color: [Plane; 3],
    /// Share of the light from behind that still passes; **negative** once the pixel is finished.
    transmittance: Plane,
}

impl Tile {
    pub(crate) const EMPTY: Self = Self { color: [[0.0; _]; 3], transmittance: [1.0; _] };

    /// Composites the splats with the indices `order`, nearest first, in the tile whose first pixel is `origin`.
    pub(crate) fn composite(
        level: Level,
        projected: &[Projected],
        order: &[u32],
        origin: [usize; 2],
    ) -> Self {
        let mut tile = Self::EMPTY;
        dispatch!(level, simd => tile.add_all(simd, projected, order, origin));
        tile
    }

    /// Writes row `row` over `background` as 8-bit RGB: clipped to 0..=1, then **truncated**, as in the original.
    pub(crate) fn write_row(&self, row: usize, background: [f32; 3], pixels: &mut [u8]) {
        for (column, pixel) in pixels.as_chunks_mut::<3>().0.iter_mut().enumerate() {
            let behind = self.transmittance[place(row, column)].abs();
            for channel in 0..3 {
                let light = self.color[channel][place(row, column)] + behind * background[channel];
                pixel[channel] = (light.clamp(0.0, 1.0) * 255.0) as u8;
            }
        }
    }

    /// Writes which share of the background's light the object blocks in row `row`, 0 to 1.
    pub(crate) fn write_coverage(&self, row: usize, covered: &mut [f32]) {
        for (column, covered) in covered.iter_mut().take(TILE_PX).enumerate() {
            *covered = 1.0 - self.transmittance[place(row, column)].abs();
        }
    }

    #[inline(always)]
    fn add_all<S: Simd>(&mut self, simd: S, projected: &[Projected], order: &[u32], origin: [usize; 2]) {
        Pixels::new(simd, origin).meet(
            projected,
            order,
            #[inline(always)]
            |splat, places, alpha, visible| {
                let light = S::f32s::from_slice(simd, &self.transmittance[places.clone()]);
                let alpha = alpha.min(ALPHA_CAP);
                let behind = light * (S::f32s::splat(simd, 1.0) - alpha);
                let drawn = visible & behind.simd_gt(TRANSMITTANCE_STOP);
                let weight = drawn.select(alpha * light, S::f32s::splat(simd, 0.0));
                let light = drawn.select(behind, visible.select(-light.abs(), light));
                light.store_slice(&mut self.transmittance[places.clone()]);
                for (collected, channel) in self.color.iter_mut().zip(splat.color) {
                    let collected = &mut collected[places.clone()];
                    (S::f32s::from_slice(simd, collected) + weight * channel).store_slice(collected);
                }
                light.simd_ge(0.0)
            },
        );
    }
}

/// The pixels of a tile, processed one SIMD vector at a time.
pub(crate) struct Pixels<S: Simd> {
    simd: S,
    /// Centre of the first pixel.
    origin: [f32; 2],
    /// Centre of each pixel.
    centres: [Plane; 2],
}

impl<S: Simd> Pixels<S> {
    const COLUMNS: usize = S::f32s::LEN / BAND_PX;
    const PER_BAND: usize = TILE_PX / Self::COLUMNS;
    const VECTORS: usize = Self::PER_BAND * BANDS;

    #[inline(always)]
    pub(crate) fn new(simd: S, origin: [usize; 2]) -> Self {
        let origin = origin.map(|edge| edge as f32 + 0.5);
        let mut centres = [[0.0; _]; 2];
        for row in 0..TILE_PX {
            for column in 0..TILE_PX {
                centres[0][place(row, column)] = origin[0] + column as f32;
                centres[1][place(row, column)] = origin[1] + row as f32;
            }
        }
        Self { simd, origin, centres }
    }

    /// Calls `visit` for each of the splats with the indices `order`, and each vector of pixels that it can reach. The other
    /// arguments are their places in a [`Plane`], the splat's opacity in each pixel (not capped) and whether that is high enough
    /// to count. `visit` returns which pixels are still unfinished. It may be called again for finished ones.
    #[inline(always)]
    pub(crate) fn meet(
        &self,
        projected: &[Projected],
        order: &[u32],
        mut visit: impl FnMut(&Projected, Range<usize>, S::f32s, S::mask32s) -> S::mask32s,
    ) {
        // One bit for each vector that has unfinished pixels.
        let mut open = u64::MAX >> (u64::BITS as usize - Self::VECTORS);
        let mut splats = [Projected::HIDDEN; GROUP];
        let mut reached = [0; GROUP];
        let mut pairs = [(0_u8, 0_u8); GROUP * u64::BITS as usize];
        let mut sigmas = [S::f32s::splat(self.simd, 0.0); GROUP];
        let mut falloffs = sigmas;
        for group in order.chunks(GROUP) {
            for (splat, index) in splats.iter_mut().zip(group) {
                *splat = projected[*index as usize];
            }
            for (reached, splat) in reached.iter_mut().zip(&splats[..group.len()]) {
                *reached = self.reached_by(splat) & open;
            }
            let mut count = 0;
            for (splat, mut vectors) in reached.into_iter().enumerate().take(group.len()) {
                while vectors != 0 {
                    pairs[count] = (splat as u8, vectors.trailing_zeros() as u8);
                    (count, vectors) = (count + 1, vectors & (vectors - 1));
                }
            }
            for pairs in pairs[..count].chunks(GROUP) {
                // In one loop, each step would wait for the one before it. Short loops let the processor overlap their rounds.
                for (sigma, pair) in sigmas.iter_mut().zip(pairs) {
                    let (splat, vector) = Self::of_pair(&splats, *pair);
                    *sigma = self.sigma(splat, Self::places(vector));
                }
                for (falloff, sigma) in falloffs.iter_mut().zip(&sigmas[..pairs.len()]) {
                    *falloff = exp::<S>(self.simd, -*sigma);
                }
                for (pair, (sigma, falloff)) in pairs.iter().zip(sigmas.iter().zip(&falloffs)) {
                    let (splat, vector) = Self::of_pair(&splats, *pair);
                    let alpha = *falloff * splat.opacity;
                    let visible = sigma.simd_ge(0.0) & alpha.simd_ge(ALPHA_FLOOR);
                    let unfinished = visit(splat, Self::places(vector), alpha, visible);
                    open &= !(u64::from(!unfinished.any_true()) << vector);
                }
            }
            if open == 0 {
                break;
            }
        }
    }

    /// The remainders change nothing. They let the compiler leave out its checks of bounds.
    #[inline(always)]
    fn of_pair(splats: &[Projected; GROUP], (splat, vector): (u8, u8)) -> (&Projected, usize) {
        (&splats[usize::from(splat) % GROUP], usize::from(vector) % Self::VECTORS)
    }

    #[inline(always)]
    const fn places(vector: usize) -> Range<usize> {
        vector * S::f32s::LEN..(vector + 1) * S::f32s::LEN
    }

    /// One bit for each vector that the splat can reach. The four bands are looked at together.
    #[inline(always)]
    fn reached_by(&self, splat: &Projected) -> u64 {
        const HALF_BAND: f32 = (BAND_PX - 1) as f32 / 2.0;
        let (simd, reach) = (self.simd, &splat.reach);
        let all = |value: f32| f32x4::splat(simd, value);
        // Distances from the first pixel's centre to the splat's.
        let [x, y] = [splat.center[0] - self.origin[0], splat.center[1] - self.origin[1]];
        let dy = all(y) - f32x4::from_fn(simd, |band| (band * BAND_PX) as f32 + HALF_BAND);
        // The ellipse's middle moves from row to row, and it is widest in the row nearest to its centre.
        let (middle, nearest) = (all(x) - dy * reach.slant, (dy.abs() - HALF_BAND).max(0.0));
        let widest = (all(reach.width2) - nearest * reach.shrink * nearest).max(0.0).sqrt();
        let half = widest + (reach.slant.abs() * HALF_BAND + SLACK_PX);
        let vector = |px: f32x4<S>| (px * (1.0 / Self::COLUMNS as f32)).max(0.0).min(Self::PER_BAND as f32);
        let end =
            nearest.simd_le(reach.height).select(vector(middle + half + Self::COLUMNS as f32), all(0.0));
        let (first, end) = (vector(middle - half).to_int::<i32x4<S>>(), end.to_int::<i32x4<S>>());
        (0..BANDS).fold(0, |bits, band| {
            bits | (u64::MAX << first[band] & !(u64::MAX << end[band])) << (band * Self::PER_BAND)
        })
    }

    /// The negated exponent of the Gaussian at these pixels.
    #[inline(always)]
    fn sigma(&self, splat: &Projected, places: Range<usize>) -> S::f32s {
        let simd = self.simd;
        let dx = S::f32s::splat(simd, splat.center[0])
            - S::f32s::from_slice(simd, &self.centres[0][places.clone()]);
        let dy = S::f32s::splat(simd, splat.center[1]) - S::f32s::from_slice(simd, &self.centres[1][places]);
        let [xx, xy, yy] = splat.conic;
        (dx * xx * dx + dy * yy * dy) * 0.5 + dx * xy * dy
    }
}

/// The exponential function for arguments up to 0, to about one unit in the last place.
///
/// It gives the same bits everywhere, whatever the length of the vectors. Arguments below −80 count as −80; the value for a
/// positive argument is meaningless.
#[inline(always)]
fn exp<S: Simd>(simd: S, x: S::f32s) -> S::f32s {
    // Adding 1.5 · 2^23 rounds to a whole number and leaves it in the low bits.
    const ROUND: f32 = 12_582_912.0;
    // ln 2 in two parts; the first has few enough bits that its products with whole numbers are exact.
    const LN_2_HIGH: f32 = 0.693_359_4;
    const LN_2_LOW: f32 = -2.121_944_4e-4;
    // Taylor series; |rest| <= ln(2)/2, so that the first term left out is below 6e-9.
    const SERIES: [f32; 7] = [1.0 / 720.0, 1.0 / 120.0, 1.0 / 24.0, 1.0 / 6.0, 0.5, 1.0, 1.0];
    let x = x.max(-80.0);
    let rounded = x * std::f32::consts::LOG2_E + ROUND;
    let whole = rounded - ROUND;
    let rest = x - whole * LN_2_HIGH - whole * LN_2_LOW;
    let mut series = S::f32s::splat(simd, 1.0 / 5040.0);
    for term in SERIES {
        series = series * rest + term;
    }
    series * S::f32s::from_bits((rounded.to_bits() + 127) << 23)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn exp_agrees_with_the_exact_value() {
        let exp = |x: f32| dispatch!(Level::new(), simd => first(simd, x));
        #[inline(always)]
        fn first<S: Simd>(simd: S, x: f32) -> f32 {
            super::exp::<S>(simd, S::f32s::splat(simd, x))[0]
        }
        for step in 0..80_000 {
            let x = -(step as f32) / 1000.0;
            let exact = f64::from(x).exp();
            let relative = (f64::from(exp(x)) - exact).abs() / exact;
            assert!(relative < 2e-7, "exp({x}) is off by {relative:e}");
        }
        assert!(exp(f32::NEG_INFINITY) < 1e-34, "far tails vanish");
    }

    #[cfg(target_arch = "x86_64")]
    #[test]
    fn vectors_of_every_length_give_the_same_bits() {
        use crate::camera::Camera;
        use crate::project::project;
        use crate::scene::normalise;
        use crate::surface_tile::SurfaceTile;
        use sn17_splat::procedural::{Quality, object};
        let best = Level::new();
        let levels = [
            best.as_sse4_2().map(Simd::level),
            best.as_avx2().map(Simd::level),
            best.as_avx512().map(Simd::level),
        ];
        let camera = Camera::orbit(24.0, -15.0, 2.5, 64);
        let scene = normalise(&object("a red robot", Quality::Noisy, 1), 1.5).unwrap();
        let order: Vec<u32> = (0..u32::try_from(scene.gaussians.len()).unwrap()).collect();
        let bits = |level: Level, origin: [usize; 2]| -> Vec<u32> {
            let mut projected = vec![Projected::HIDDEN; order.len()];
            project(level, &scene.gaussians, &camera, &mut projected);
            let tile = Tile::composite(level, &projected, &order, origin);
            let surface = SurfaceTile::find(level, &projected, &order, origin);
            let rows = tile.color.iter().chain([&tile.transmittance, &surface.depths]);
            rows.flatten().map(|value| value.to_bits()).collect()
        };
        for origin in [[16, 16], [32, 16], [32, 48]] {
            let expected = bits(Level::baseline(), origin);
            assert!(expected.iter().any(|&value| value != expected[0]), "nothing is drawn");
            for level in levels.into_iter().flatten() {
                assert!(bits(level, origin) == expected, "{level:?} at {origin:?}");
            }
        }
    }
}
