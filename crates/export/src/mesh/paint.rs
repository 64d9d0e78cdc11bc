//! Paints the texture: each texel gets what the splats near its point of the surface look like from the sides that it faces.
//!
//! Splats are summed in a few slices of depth around the surface, which are blended from front to back. That needs no
//! sorting, and treats splats that lie in one plane alike, as the mean over all directions of view does.

mod samples;

use std::io;

use glam::{Vec3, Vec4};
use image::ExtendedColorType;
use image::codecs::jpeg::JpegEncoder;
use rayon::prelude::*;

use crate::mesh::atlas::{Atlas, SIDE};
use crate::mesh::cloud::{Cloud, Gaussian, REACH, bell};
use crate::mesh::field::within;
use crate::mesh::surface::Surface;
use samples::{Sample, View};

const SLICES: usize = 6;
/// Cells from one slice to the next.
const SLICE: f32 = 1.0;
/// Cells in front of the surface at which the slices begin. What is further in front belongs to another surface.
const FRONT: f32 = 2.0;
/// Cells along a block of the grid, which has samples or not.
const BLOCK: f32 = 4.0;
/// The variance in texels that is added to each splat, so that none falls between them.
const BLUR: f32 = 0.3;
/// Bins along a cell, by which samples are found.
const BINS: f32 = 1.5;
/// Triangles with a larger mean area in cells lie further from the splats, so their slices are deeper.
const CLOSE_AREA: f32 = 40.0;
const JPEG_QUALITY: u8 = 92;

pub(crate) fn jpeg(cloud: &Cloud, surface: &Surface, atlas: &Atlas) -> io::Result<Vec<u8>> {
    let (area, count) = (surface.area(), (SIDE * SIDE) as usize);
    let (blur, depth) =
        (BLUR * area / count as f32, (area / surface.triangles.len() as f32 / CLOSE_AREA).sqrt().max(1.0));
    let paint = |(view, samples)| {
        let mut canvas = Canvas::new(view, samples, cloud.shape, blur, depth);
        cloud.gaussians.iter().for_each(|gaussian| canvas.add(gaussian));
        let weighted =
            |(sample, slices): (&Sample, _)| (sample.texel, (blend(slices) * sample.weight()).to_array());
        canvas.samples.iter().zip(&canvas.slices).map(weighted).collect::<Vec<_>>()
    };
    let painted: Vec<_> = View::ALL.into_par_iter().zip(samples::of(surface, atlas)).map(paint).collect();
    let mut sums = vec![Vec4::ZERO; count];
    painted.into_iter().flatten().for_each(|(texel, colour)| sums[texel as usize] += Vec4::from(colour));
    let colour = |sum: Vec4| {
        (sum.w > 1e-3).then(|| (sum.truncate() / sum.w).to_array().map(|channel| (channel + 0.5) as u8))
    };
    let mut texels: Vec<_> = sums.into_iter().map(colour).collect();
    spread(&mut texels, SIDE as usize);
    let (bytes, mut file): (Vec<u8>, _) =
        (texels.iter().flat_map(|texel| texel.unwrap_or([128; 3])).collect(), Vec::new());
    JpegEncoder::new_with_quality(&mut file, JPEG_QUALITY)
        .encode(&bytes, SIDE, SIDE, ExtendedColorType::Rgb8)
        .map_err(io::Error::other)?;
    Ok(file)
}

/// The samples of one view while they are painted.
struct Canvas {
    view: View,
    /// In square cells.
    blur: f32,
    /// How many times deeper than usual the slices are.
    depth: f32,
    /// Bin by bin, and where each bin's begin.
    samples: Vec<Sample>,
    starts: Vec<u32>,
    bins: [usize; 2],
    /// Whether each block has samples near it; across, down, and along the axis of sight.
    is_needed: Vec<bool>,
    blocks: [usize; 3],
    /// For each sample and slice, the sum of colours weighted by optical depth, and of those depths.
    slices: Vec<[Vec4; SLICES]>,
}

impl Canvas {
    fn new(view: View, unsorted: Vec<Sample>, shape: [usize; 3], blur: f32, depth: f32) -> Self {
        let bins = [0, 1].map(|axis| (shape[view.axes[axis]] as f32 * BINS) as usize + 1);
        let bin = |sample: &Sample| {
            let [x, y] = [0, 1].map(|axis| ((sample.place[axis] * BINS + 0.5) as usize).min(bins[axis] - 1));
            y * bins[0] + x
        };
        let blocks = view.axes.map(|axis| (shape[axis] as f32 / BLOCK) as usize + 1);
        let mut starts = vec![0; bins[0] * bins[1] + 2];
        unsorted.iter().for_each(|sample| starts[bin(sample) + 2] += 1);
        (1..starts.len()).for_each(|at| starts[at] += starts[at - 1]);
        let (is_needed, slices) =
            (vec![false; blocks.iter().product()], vec![[Vec4::ZERO; SLICES]; unsorted.len()]);
        let mut canvas =
            Self { view, blur, depth, samples: unsorted.clone(), starts, bins, is_needed, blocks, slices };
        let half = SLICE * SLICES as f32 / 2.0;
        for sample in unsorted {
            let next = &mut canvas.starts[bin(&sample) + 1];
            canvas.samples[*next as usize] = sample;
            *next += 1;
            let [across, down, along] =
                canvas.blocks_near(sample.place + Vec3::Z * (half - FRONT) * depth, Vec3::Z * half * depth);
            canvas.is_needed[(across.start * blocks[1] + down.start) * blocks[2]..][along].fill(true);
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
        let blur = self.blur;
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
        let (colour, per_cell) = (Vec4::new(red, green, blue, 1.0), 1.0 / self.depth);
        let [columns, rows] =
            [0, 1].map(|axis| within(centre[axis] * BINS, reach[axis] * BINS + 0.4, &(0..self.bins[axis])));
        for row in rows.filter(|_| !columns.is_empty()) {
            let [start, end] =
                [columns.start, columns.end].map(|column| self.starts[row * self.bins[0] + column] as usize);
            for (sample, slices) in self.samples[start..end].iter().zip(&mut self.slices[start..end]) {
                let Vec3 { x: dx, y: dy, z: dz } = sample.place - centre;
                let (behind, scale) = (slope_x * dx + slope_y * dy - dz, sample.cosine * per_cell);
                let slice = ((behind - thickness) * scale + FRONT) * (1.0 / SLICE);
                if slice < SLICES as f32 && (behind + thickness) * scale > -FRONT {
                    let alpha =
                        gaussian.opacity * bell((of_xx * dx + 2.0 * of_xy * dy) * dx + of_yy * dy * dy);
                    // About `-ln(1 - alpha)`.
                    slices[slice as u32 as usize] += colour * (alpha * (1.0 + 2.0 * alpha * alpha));
                }
            }
        }
    }
}

/// What is seen of these slices: the colour times the opacity, and the opacity.
fn blend(slices: &[Vec4; SLICES]) -> Vec4 {
    let (mut seen, mut through) = (Vec4::ZERO, 1.0);
    for slice in slices.iter().filter(|slice| slice.w > 1e-6) {
        let alpha = 1.0 - (-slice.w).exp();
        seen += *slice * (through * alpha / slice.w);
        through *= 1.0 - alpha;
    }
    seen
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
