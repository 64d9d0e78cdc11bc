//! Projection of Gaussians to the picture, eight at a time: gsplat 1.5.3's `fully_fused_projection`, mode "classic".
#![expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    clippy::cast_precision_loss,
    reason = "tile numbers are clamped to the picture before they are narrowed"
)]

use fearless_simd::{Level, dispatch, f32x8, f64x8, i32x8, prelude::*};

use crate::{camera::Camera, scene::Gaussian};

/// Edge of a tile in pixels.
pub(crate) const TILE_PX: usize = 16;

/// Contributions below this opacity are not drawn: one step of an 8-bit picture.
pub(crate) const ALPHA_FLOOR: f32 = 1.0 / 255.0;

/// Added to the diagonal of the projected covariance, in square pixels, so that no splat falls between pixels.
const BLUR_PX2: f32 = 0.3;

/// Cut-off of a splat in standard deviations: exp(-3.33²/2) is just below 1/255.
const EXTENT_SIGMAS: f32 = 3.33;

/// Margin in pixels around a [`Reach`], for the rounding of positions within a picture.
pub(crate) const SLACK_PX: f32 = 0.1;

/// A Gaussian projected to the picture. Its 64 bytes are one cache line, which the compositor reads per splat and tile.
#[derive(Clone, Copy, Debug)]
#[repr(align(64))]
pub(crate) struct Projected {
    /// Centre in pixels.
    pub(crate) center: [f32; 2],
    /// Inverse covariance in 1/px²: xx, xy, yy.
    pub(crate) conic: [f32; 3],
    /// Peak opacity.
    pub(crate) opacity: f32,
    pub(crate) color: [f32; 3],
    /// Distance along the view direction.
    pub(crate) depth: f32,
    /// Tiles the splat is composited in.
    pub(crate) tiles: TileRect,
    /// The pixels, row by row, in which the splat can reach the opacity [`ALPHA_FLOOR`].
    pub(crate) reach: Reach,
}

impl Projected {
    /// Placeholder for a Gaussian that is not visible; it touches no tile.
    pub(crate) const HIDDEN: Self = Self {
        center: [0.0; 2],
        conic: [0.0; 3],
        opacity: 0.0,
        color: [0.0; 3],
        depth: 0.0,
        tiles: TileRect { columns: (0, 0), rows: (0, 0) },
        reach: Reach { height: 0.0, slant: 0.0, width2: 0.0, shrink: 0.0 },
    };

    /// Approximate number of pixels that the splat is blended into: the area of its ellipse, but at most that of its
    /// tiles.
    pub(crate) fn footprint(&self) -> u32 {
        let in_tiles = self.tiles.area() as f32 * (TILE_PX * TILE_PX) as f32;
        (std::f32::consts::PI * self.reach.height * self.reach.width2.sqrt()).min(in_tiles) as u32
    }
}

/// A rectangle of tiles, ends excluded.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct TileRect {
    pub(crate) columns: (u16, u16),
    pub(crate) rows: (u16, u16),
}

impl TileRect {
    /// Number of tiles in the rectangle.
    pub(crate) fn area(self) -> u64 {
        let width = u64::from(self.columns.1.saturating_sub(self.columns.0));
        let height = u64::from(self.rows.1.saturating_sub(self.rows.0));
        width * height
    }
}

/// An ellipse that contains every pixel to which the splat contributes, in a form that is cheap to intersect with a
/// row.
///
/// In the row `dy` pixels from the centre, it covers `slant * dy ± sqrt(width2 - shrink * dy²)`, from the centre.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Reach {
    /// Greatest distance of a row from the centre.
    pub(crate) height: f32,
    pub(crate) slant: f32,
    pub(crate) width2: f32,
    pub(crate) shrink: f32,
}

/// Gaussians that are projected together.
const LANES: usize = 8;

/// Fills `projected`, which is as long as `gaussians`. One that is too near, too far, outside the picture or too transparent to
/// be visible becomes [`Projected::HIDDEN`].
pub(crate) fn project(level: Level, gaussians: &[Gaussian], camera: &Camera, projected: &mut [Projected]) {
    dispatch!(level, simd => project_all(simd, gaussians, camera, projected));
}

#[inline(always)]
fn project_all<S: Simd>(simd: S, gaussians: &[Gaussian], camera: &Camera, projected: &mut [Projected]) {
    let mut fading = Fading::of(1.0);
    for (gaussians, projected) in gaussians.chunks(LANES).zip(projected.chunks_mut(LANES)) {
        let mut batch = Batch::default();
        for (lane, gaussian) in gaussians.iter().enumerate() {
            // Logarithms are slow, and the splats of an opaque mesh all have one opacity.
            if gaussian.opacity.to_bits() != fading.opacity.to_bits() {
                fading = Fading::of(gaussian.opacity);
            }
            batch.set(lane, gaussian, fading);
        }
        project_batch(simd, &batch, gaussians, camera, projected);
    }
}

/// Where a splat of some opacity falls below [`ALPHA_FLOOR`].
#[derive(Clone, Copy)]
struct Fading {
    opacity: f32,
    /// In standard deviations.
    cut_off: f32,
    /// As the exponent of the Gaussian.
    sigma_max: f64,
}

impl Fading {
    fn of(opacity: f32) -> Self {
        let above_floor = opacity / ALPHA_FLOOR;
        Self {
            opacity,
            cut_off: EXTENT_SIGMAS.min((2.0 * above_floor.ln()).sqrt()),
            sigma_max: f64::from(above_floor).ln(),
        }
    }
}

/// The figures of some Gaussians, each in an array of its own.
#[derive(Default)]
struct Batch {
    mean: [[f32; LANES]; 3],
    covariance: [[f32; LANES]; 6],
    cut_off: [f32; LANES],
    sigma_max: [f64; LANES],
}

impl Batch {
    #[inline(always)]
    fn set(&mut self, lane: usize, gaussian: &Gaussian, fading: Fading) {
        for (lanes, value) in self.mean.iter_mut().zip(&gaussian.mean) {
            lanes[lane] = *value;
        }
        for (lanes, value) in self.covariance.iter_mut().zip(&gaussian.covariance) {
            lanes[lane] = *value;
        }
        self.cut_off[lane] = fading.cut_off;
        self.sigma_max[lane] = fading.sigma_max;
    }
}

/// Scores depend on the last bit of these figures, so the order of the operations must stay. There are no closures here and
/// below: one that is not inlined would be compiled without the vector instructions.
#[inline(always)]
fn project_batch<S: Simd>(
    simd: S,
    batch: &Batch,
    gaussians: &[Gaussian],
    camera: &Camera,
    projected: &mut [Projected],
) {
    let [right, down, forward] = camera.world_to_camera;
    let x = along(simd, right, batch);
    let y = along(simd, down, batch);
    let z = along(simd, forward, batch);
    let inverse_z = f32x8::splat(simd, 1.0) / z;

    let row_x = jacobian_row(camera, right, x, z, inverse_z);
    let row_y = jacobian_row(camera, down, y, z, inverse_z);
    let half_x = covariance_times(simd, batch, row_x);
    let half_y = covariance_times(simd, batch, row_y);
    let xx = dot(row_x, half_x) + BLUR_PX2;
    let xy = dot(row_x, half_y);
    let yy = dot(row_y, half_y) + BLUR_PX2;
    let determinant = fused(xx, yy, -(xy * xy));
    let conic = [yy / determinant, -xy / determinant, xx / determinant];

    let cut_off = f32x8::load_array(simd, batch.cut_off);
    let radius = [(cut_off * xx.sqrt()).ceil(), (cut_off * yy.sqrt()).ceil()];
    let center = [
        x * camera.focal_px * inverse_z + camera.principal_px,
        y * camera.focal_px * inverse_z + camera.principal_px,
    ];

    let mut visible = z.simd_ge(camera.near) & z.simd_le(camera.far);
    visible &= determinant.simd_gt(0.0) & determinant.is_finite();
    visible &= conic[0].is_finite() & conic[1].is_finite() & conic[2].is_finite();
    visible &= radius[0].simd_gt(0.0) | radius[1].simd_gt(0.0);
    for (center, radius) in center.into_iter().zip(radius) {
        // This also fails for a centre that is not finite.
        visible &= (center + radius).simd_gt(0.0) & (center - radius).simd_lt(camera.size_px as f32);
    }
    let visible = visible.to_bitmask();

    let [first_column, end_column] = tiles(center[0], radius[0], camera.size_px);
    let [first_row, end_row] = tiles(center[1], radius[1], camera.size_px);
    let reaches = Reaches::of(conic, f64x8::load_array(simd, batch.sigma_max), center);
    for (lane, (gaussian, projected)) in (0..LANES).zip(gaussians.iter().zip(projected)) {
        let has_color = gaussian.color.into_iter().all(f32::is_finite);
        let is_visible = visible >> lane & 1 == 1 && gaussian.opacity >= ALPHA_FLOOR && has_color;
        if !is_visible {
            *projected = Projected::HIDDEN;
            continue;
        }
        *projected = Projected {
            center: [center[0][lane], center[1][lane]],
            conic: [conic[0][lane], conic[1][lane], conic[2][lane]],
            opacity: gaussian.opacity,
            color: gaussian.color,
            depth: z[lane],
            tiles: TileRect {
                columns: (first_column[lane] as u16, end_column[lane] as u16),
                rows: (first_row[lane] as u16, end_row[lane] as u16),
            },
            reach: reaches.get(lane),
        };
    }
}

/// The coordinates of the centres along one axis of the camera.
#[inline(always)]
fn along<S: Simd>(simd: S, axis: [f32; 4], batch: &Batch) -> f32x8<S> {
    let [x, y, z] = batch.mean;
    let sum = f32x8::load_array(simd, x) * axis[0];
    let sum = fused(f32x8::splat(simd, axis[1]), f32x8::load_array(simd, y), sum);
    fused(f32x8::splat(simd, axis[2]), f32x8::load_array(simd, z), sum) + axis[3]
}

/// `a * b + c` rounded once, as on the GPU. The order of two splats at nearly equal depth depends on this rounding.
///
/// The product is exact in f64; rounding the sum there first changes the result less than once in a hundred million.
#[inline(always)]
fn fused<S: Simd>(a: f32x8<S>, b: f32x8<S>, c: f32x8<S>) -> f32x8<S> {
    to_f32(to_f64(a) * to_f64(b) + to_f64(c))
}

#[inline(always)]
fn to_f64<S: Simd>(values: f32x8<S>) -> f64x8<S> {
    let (low, high) = values.simd.widen_f32x8(values);
    values.simd.combine_f64x4(low, high)
}

#[inline(always)]
fn to_f32<S: Simd>(values: f64x8<S>) -> f32x8<S> {
    let (low, high) = values.simd.split_f64x8(values);
    values.simd.narrow_f64x4(low, high)
}

/// A row of Jacobian × rotation, which takes a covariance from the world to the picture: the affine approximation of the
/// perspective at the centre (Zwicker et al. 2001).
///
/// The point of approximation is clamped to 1.3 × the field of view: outside it the approximation explodes.
#[inline(always)]
fn jacobian_row<S: Simd>(
    camera: &Camera,
    axis: [f32; 4],
    along_axis: f32x8<S>,
    z: f32x8<S>,
    inverse_z: f32x8<S>,
) -> [f32x8<S>; 3] {
    let focal = camera.focal_px;
    let size = camera.size_px as f32;
    let margin = 0.3 * (0.5 * size / focal);
    let limit_low = -(camera.principal_px / focal + margin);
    let limit_high = (size - camera.principal_px) / focal + margin;
    let clamped = z * (along_axis * inverse_z).max(limit_low).min(limit_high);

    let scale = inverse_z * focal;
    let shear = clamped * -focal * inverse_z * inverse_z;
    let forward = camera.world_to_camera[2];
    [
        scale * axis[0] + shear * forward[0],
        scale * axis[1] + shear * forward[1],
        scale * axis[2] + shear * forward[2],
    ]
}

#[inline(always)]
fn covariance_times<S: Simd>(simd: S, batch: &Batch, row: [f32x8<S>; 3]) -> [f32x8<S>; 3] {
    let mut covariance = [f32x8::splat(simd, 0.0); 6];
    for (vector, lanes) in covariance.iter_mut().zip(&batch.covariance) {
        *vector = f32x8::load_array_ref(simd, lanes);
    }
    let [xx, xy, xz, yy, yz, zz] = covariance;
    [dot([xx, xy, xz], row), dot([xy, yy, yz], row), dot([xz, yz, zz], row)]
}

#[inline(always)]
fn dot<S: Simd>(a: [f32x8<S>; 3], b: [f32x8<S>; 3]) -> f32x8<S> {
    a[0] * b[0] + a[1] * b[1] + a[2] * b[2]
}

/// The first tile along one axis, and the one after the last.
#[inline(always)]
fn tiles<S: Simd>(center: f32x8<S>, radius: f32x8<S>, size_px: u32) -> [i32x8<S>; 2] {
    let count = (size_px as usize).div_ceil(TILE_PX) as f32;
    let middle = center / TILE_PX as f32;
    let half = radius / TILE_PX as f32;
    let first = (middle - half).floor().max(0.0).min(count);
    let end = (middle + half).ceil().max(0.0).min(count);
    [first.to_int(), end.to_int()]
}

/// A [`Reach`] in each lane.
struct Reaches<S: Simd> {
    height: f32x8<S>,
    slant: f32x8<S>,
    width2: f32x8<S>,
    shrink: f32x8<S>,
    /// A bit for each lane whose splat may reach any pixel.
    unbounded: u64,
}

impl<S: Simd> Reaches<S> {
    /// Bounds where `opacity * exp(-sigma)` can reach the floor, wide enough for the rounding of sigma in f32.
    #[inline(always)]
    fn of(conic: [f32x8<S>; 3], sigma_max: f64x8<S>, center: [f32x8<S>; 2]) -> Self {
        const CENTER_PX_MAX: f32 = 1e5;
        let xx = to_f64(conic[0]);
        let xy = to_f64(conic[1]);
        let yy = to_f64(conic[2]);
        let determinant = xx * yy - xy * xy;
        // Rounding can make the inverse covariance of a very thin splat indefinite; such a splat reaches along a whole line.
        let indefinite = determinant.simd_le(0.0);
        // With a very distant centre, the rounding error of the distance to it is no longer small compared with a pixel.
        let distant = center[0].abs().max(center[1].abs()).simd_gt(CENTER_PX_MAX);
        // Sigma is a difference of terms as large as this; each carries a few roundings of 2^-24.
        let largest_term = (sigma_max * 2.0 + 1.0) * xx * yy / determinant;
        let sigma_bound = sigma_max + 0.01 + largest_term * 1e-6;
        Self {
            height: to_f32((sigma_bound * 2.0 * xx / determinant).sqrt()) + SLACK_PX,
            slant: -conic[1] / conic[0],
            width2: to_f32(sigma_bound * 2.0 / xx),
            shrink: to_f32(determinant / (xx * xx)),
            unbounded: indefinite.to_bitmask() | distant.to_bitmask(),
        }
    }

    #[inline(always)]
    fn get(&self, lane: usize) -> Reach {
        if self.unbounded >> lane & 1 == 1 {
            return Reach { height: f32::MAX, slant: 0.0, width2: f32::MAX, shrink: 0.0 };
        }
        Reach {
            height: self.height[lane],
            slant: self.slant[lane],
            width2: self.width2[lane],
            shrink: self.shrink[lane],
        }
    }
}
