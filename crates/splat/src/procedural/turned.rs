//! Solids of revolution: an outline turned around the Y axis, as on a lathe.

use std::f32::consts::{PI, TAU};

use super::vector::{between, curve, place_in, sums};

/// Corners of a sharp outline are cut by this length, so that edges catch the light.
const BEVEL: f32 = 0.012;

/// A solid of revolution.
#[derive(Clone, Debug)]
pub(super) struct Turned {
    pieces: Vec<Piece>,
    /// Sums of the areas of the pieces.
    areas: Vec<f32>,
    pub(super) area: f32,
}

/// A straight piece of the outline, as (radius, height).
#[derive(Clone, Copy, Debug)]
struct Piece {
    from: [f32; 2],
    to: [f32; 2],
    normals: [[f32; 2]; 2],
}

impl Turned {
    /// Straight lines through the points (radius, height), from the bottom of the axis around the outside to its top.
    /// Corners are slightly bevelled.
    pub(super) fn sharp(points: &[[f32; 2]]) -> Self {
        let points = to_axis(points);
        let mut cut = vec![points[0]];
        for corner in points.windows(3) {
            for other in [corner[0], corner[2]] {
                let length = distance(corner[1], other).max(1e-6);
                cut.push(between(corner[1], other, (BEVEL / length).min(0.3)));
            }
        }
        cut.push(points[points.len() - 1]);
        Self::new(&cut)
    }

    /// A smooth curve through the points; two equal points in a row make a corner.
    pub(super) fn smooth(points: &[[f32; 2]]) -> Self {
        let mut line = Vec::new();
        for run in split_at_corners(points) {
            line.extend(curve(&run, 6, false));
        }
        line.iter_mut().for_each(|point| point[0] = point[0].max(0.0));
        Self::new(&to_axis(&line))
    }

    pub(super) fn ring(radius: f32, thickness: f32) -> Self {
        let circle: Vec<[f32; 2]> = (0_u8..=16)
            .map(|step| {
                let angle = TAU * f32::from(step % 16) / 16.0;
                [radius + thickness * libm::cosf(angle), thickness * libm::sinf(angle)]
            })
            .collect();
        Self::new(&circle)
    }

    fn new(points: &[[f32; 2]]) -> Self {
        let lines: Vec<&[[f32; 2]]> =
            points.windows(2).filter(|line| distance(line[0], line[1]) > 1e-6).collect();
        let normals: Vec<[f32; 2]> = lines.iter().map(|line| normal(line[0], line[1])).collect();
        // Pieces of a curve share a normal where they meet, corners do not.
        let shared = |at: usize, other: usize| {
            let (own, next) = (normals[at], normals.get(other).copied().unwrap_or(normals[at]));
            if own[0] * next[0] + own[1] * next[1] > 0.75 { between(own, next, 0.5) } else { own }
        };
        let pieces: Vec<Piece> = lines
            .iter()
            .enumerate()
            .map(|(at, line)| Piece {
                from: line[0],
                to: line[1],
                normals: [shared(at, at.wrapping_sub(1)), shared(at, at + 1)],
            })
            .collect();
        let (areas, area) = sums(
            pieces.iter().map(|piece| PI * (piece.from[0] + piece.to[0]) * distance(piece.from, piece.to)),
        );
        Self { pieces, areas, area }
    }

    /// The point and the normal at two numbers from 0 to 1; evenly spread numbers give evenly spread points.
    pub(super) fn at(&self, [around, along]: [f32; 2]) -> [[f32; 3]; 2] {
        let (index, share) = place_in(&self.areas, along);
        let piece = &self.pieces[index];
        let (low, high) = (piece.from[0], piece.to[0]);
        // Where the radius is larger, there is more surface.
        let share = if (high - low).abs() < 1e-4 * (high + low) {
            share
        } else {
            ((low * low + share * (high * high - low * low)).sqrt() - low) / (high - low)
        };
        let [radius, height] = between(piece.from, piece.to, share);
        let [out, up] = between(piece.normals[0], piece.normals[1], share);
        let (sin, cos) = (libm::sinf(TAU * around), libm::cosf(TAU * around));
        [[radius * sin, height, radius * cos], [out * sin, up, out * cos]]
    }

    /// Whether a point is inside: an odd number of walls lies between it and the outside.
    pub(super) fn contains(&self, [x, y, z]: [f32; 3]) -> bool {
        let radius = (x * x + z * z).sqrt();
        let is_wall_outside = |piece: &&Piece| {
            let ([from, low], [to, high]) = (piece.from, piece.to);
            (low > y) != (high > y) && from + (to - from) * (y - low) / (high - low) > radius
        };
        self.pieces.iter().filter(is_wall_outside).count() % 2 == 1
    }

    pub(super) fn reach(&self) -> [f32; 3] {
        let most = |axis: usize| {
            self.pieces
                .iter()
                .fold(0.0, |most: f32, piece| most.max(piece.from[axis].abs()).max(piece.to[axis].abs()))
        };
        [most(0), most(1), most(0)]
    }
}

/// The outline with its ends on the axis.
fn to_axis(points: &[[f32; 2]]) -> Vec<[f32; 2]> {
    let mut line = points.to_vec();
    if let (Some(first), Some(last)) = (points.first(), points.last()) {
        if first[0] > 0.0 {
            line.insert(0, [0.0, first[1]]);
        }
        if last[0] > 0.0 {
            line.push([0.0, last[1]]);
        }
    }
    line
}

fn split_at_corners(points: &[[f32; 2]]) -> Vec<Vec<[f32; 2]>> {
    let mut runs = vec![vec![points[0]]];
    for pair in points.windows(2) {
        if distance(pair[0], pair[1]) < 1e-6 {
            runs.push(Vec::new());
        }
        if let Some(run) = runs.last_mut() {
            run.push(pair[1]);
        }
    }
    runs.retain(|run| run.len() > 1);
    runs
}

fn distance(a: [f32; 2], b: [f32; 2]) -> f32 {
    let (x, y) = (a[0] - b[0], a[1] - b[1]);
    (x * x + y * y).sqrt()
}

/// The outer side of a line, for outlines that go around the outside from the bottom to the top.
fn normal(from: [f32; 2], to: [f32; 2]) -> [f32; 2] {
    let length = distance(from, to);
    [(to[1] - from[1]) / length, (from[0] - to[0]) / length]
}
