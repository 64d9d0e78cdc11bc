//! Paints the texture: each texel gets what the splats near its point of the surface look like from its chart's side.
//!
//! Splats are summed in a few slices of depth around the surface, which are blended from front to back. That needs no
//! sorting, and treats splats that lie in one plane alike, as the mean over all directions of view does.

use glam::{Vec3, Vec4};
use image::RgbImage;
use rayon::prelude::*;

use crate::atlas::{Atlas, Sample, View};
use crate::cloud::{Cloud, Gaussian, REACH, bell};
use crate::field::within;

const SLICES: usize = 6;
/// Cells from one slice to the next.
const SLICE: f32 = 1.0;
/// Cells in front of the surface at which the slices begin. What is further in front belongs to another surface.
const FRONT: f32 = 2.0;
/// Cells along a block of the grid, which has samples or not.
const BLOCK: f32 = 4.0;
/// The variance in texels that is added to each splat, so that none falls between them.
const BLUR: f32 = 0.3;
const NONE: u32 = u32::MAX;

pub(crate) fn texture(cloud: &Cloud, atlas: &Atlas) -> RgbImage {
    let painted: Vec<Vec<Option<[u8; 3]>>> = (0..View::ALL.len())
        .into_par_iter()
        .map(|view| {
            let mut canvas = Canvas::new(View::ALL[view], &atlas.samples[view], cloud.shape, atlas.density);
            cloud.gaussians.iter().for_each(|gaussian| canvas.add(gaussian));
            canvas.slices.iter().map(blend).collect()
        })
        .collect();
    let [width, height] = atlas.size;
    let mut texels = vec![None; width as usize * height as usize];
    for (sample, colour) in atlas.samples.iter().flatten().zip(painted.into_iter().flatten()) {
        let index = usize::from(sample.texel[1]) * width as usize + usize::from(sample.texel[0]);
        if let Some(texel) = texels.get_mut(index) {
            *texel = colour;
        }
    }
    spread(&mut texels, width as usize);
    let bytes = texels.iter().flat_map(|texel| texel.unwrap_or([128; 3])).collect();
    RgbImage::from_raw(width, height, bytes).expect("there is a colour for each texel")
}

/// The samples of one view while they are painted.
struct Canvas<'a> {
    view: View,
    density: f32,
    samples: &'a [Sample],
    pixels: [usize; 2],
    /// The first sample of each pixel, and the next one of the same pixel for each sample.
    first: Vec<u32>,
    next: Vec<u32>,
    /// Whether each block has samples near it; across, down, and along the axis of sight.
    is_needed: Vec<bool>,
    blocks: [usize; 3],
    /// For each sample and slice, the sum of colours weighted by optical depth, and of those depths.
    slices: Vec<[Vec4; SLICES]>,
}

impl<'a> Canvas<'a> {
    fn new(view: View, samples: &'a [Sample], shape: [usize; 3], density: f32) -> Self {
        let pixels = view.pixels(shape, density);
        let blocks = view.axes.map(|axis| (shape[axis] as f32 / BLOCK) as usize + 1);
        let mut canvas = Self {
            view,
            density,
            samples,
            pixels,
            first: vec![NONE; pixels[0] * pixels[1]],
            next: vec![NONE; samples.len()],
            is_needed: vec![false; blocks.iter().product()],
            blocks,
            slices: vec![[Vec4::ZERO; SLICES]; samples.len()],
        };
        for (number, sample) in samples.iter().enumerate() {
            let [x, y] = sample.pixel.map(usize::from);
            if x >= pixels[0] || y >= pixels[1] {
                continue;
            }
            canvas.next[number] = std::mem::replace(&mut canvas.first[y * pixels[0] + x], number as u32);
            let half = SLICE * SLICES as f32 / 2.0;
            let middle = Vec3::new(x as f32 / density, y as f32 / density, sample.depth - FRONT + half);
            let [across, down, along] = canvas.blocks_near(middle, Vec3::new(0.0, 0.0, half));
            for block in along {
                canvas.is_needed[(across.start * blocks[1] + down.start) * blocks[2] + block] = true;
            }
        }
        canvas
    }

    /// The blocks that a box in the view's coordinates touches.
    fn blocks_near(&self, middle: Vec3, reach: Vec3) -> [std::ops::Range<usize>; 3] {
        let middle = middle.with_z(middle.z * f32::from(self.view.sign));
        let (low, high) = ((middle - reach) / BLOCK, (middle + reach) / BLOCK);
        let along = |axis: usize| {
            let last = self.blocks[axis] - 1;
            (low[axis] as usize).min(last)..(high[axis] as usize).min(last) + 1
        };
        [along(0), along(1), along(2)]
    }

    fn add(&mut self, gaussian: &Gaussian) {
        let [across, down, along] = self.view.axes;
        let centre = self.view.turn(gaussian.centre);
        let blur = BLUR / (self.density * self.density);
        let (xx, yy, zz) =
            (gaussian.variance[across] + blur, gaussian.variance[down] + blur, gaussian.variance[along]);
        let reach = (REACH - 0.5) * Vec3::new(xx.sqrt(), yy.sqrt(), zz.sqrt());
        let [columns, rows, layers] = self.blocks_near(centre, reach);
        let is_needed = |column: usize, row: usize| {
            self.is_needed[(column * self.blocks[1] + row) * self.blocks[2]..][layers.clone()].contains(&true)
        };
        if !columns.into_iter().any(|column| rows.clone().any(|row| is_needed(column, row))) {
            return;
        }
        let sign = f32::from(self.view.sign);
        let (xy, xz, yz) =
            (gaussian.cross[along], sign * gaussian.cross[down], sign * gaussian.cross[across]);
        let determinant = xx * yy - xy * xy;
        if determinant <= 0.0 {
            return;
        }
        let (of_xx, of_xy, of_yy) = (yy / determinant, -xy / determinant, xx / determinant);
        // On each line of sight the splat is densest in a plane with these slopes, and so thick around that.
        let (slope_x, slope_y) = (xz * of_xx + yz * of_xy, xz * of_xy + yz * of_yy);
        let thickness = 1.5 * (zz - slope_x * xz - slope_y * yz).max(0.0).sqrt();
        let [red, green, blue] = gaussian.colour.map(f32::from);
        let (colour, step) = (Vec4::new(red, green, blue, 1.0), 1.0 / self.density);
        for y in within(centre.y * self.density, reach.y * self.density, &(0..self.pixels[1])) {
            let dy = y as f32 * step - centre.y;
            let (middle, rest) = (dy * xy / yy, (REACH - 0.5).powi(2) - dy * dy / yy);
            let half = (rest.max(0.0) / of_xx).sqrt() * self.density;
            for x in within((centre.x + middle) * self.density, half, &(0..self.pixels[0])) {
                let mut number = self.first[y * self.pixels[0] + x];
                let dx = x as f32 * step - centre.x;
                let depth = centre.z + slope_x * dx + slope_y * dy;
                while number != NONE {
                    let sample = &self.samples[number as usize];
                    let behind = depth - sample.depth;
                    let slice = ((behind - thickness) * sample.cosine + FRONT) * (1.0 / SLICE);
                    if slice < SLICES as f32 && (behind + thickness) * sample.cosine > -FRONT {
                        let alpha =
                            gaussian.opacity * bell((of_xx * dx + 2.0 * of_xy * dy) * dx + of_yy * dy * dy);
                        // About `-ln(1 - alpha)`.
                        let optical_depth = alpha * (1.0 + 2.0 * alpha * alpha);
                        self.slices[number as usize][slice as usize] += colour * optical_depth;
                    }
                    number = self.next[number as usize];
                }
            }
        }
    }
}

/// What is seen of these slices, as if they were opaque together. None if they are empty.
fn blend(slices: &[Vec4; SLICES]) -> Option<[u8; 3]> {
    let (mut seen, mut through) = (Vec4::ZERO, 1.0);
    for slice in slices.iter().filter(|slice| slice.w > 1e-6) {
        let alpha = 1.0 - (-slice.w).exp();
        seen += *slice * (through * alpha / slice.w);
        through *= 1.0 - alpha;
    }
    (seen.w > 0.01).then(|| (seen.truncate() / seen.w).to_array().map(|channel| (channel + 0.5) as u8))
}

/// Gives each texel without a colour that of the nearest one with a colour.
fn spread(texels: &mut [Option<[u8; 3]>], width: usize) {
    let mut queue: Vec<u32> =
        (0..texels.len() as u32).filter(|index| texels[*index as usize].is_some()).collect();
    let mut done = 0;
    while let Some(index) = queue.get(done).map(|index| *index as usize) {
        for neighbour in [index.wrapping_sub(1), index + 1, index.wrapping_sub(width), index + width] {
            if texels.get(neighbour) == Some(&None) {
                texels[neighbour] = texels[index];
                queue.push(neighbour as u32);
            }
        }
        done += 1;
    }
}
