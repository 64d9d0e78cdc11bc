//! Plates: outlines in the XY plane that are given a thickness, with rounded edges.

use std::f32::consts::{PI, TAU};

use super::vector::{between, curve, place_in, sums};

/// Rows in which the surface of an outline is measured.
const ROWS: u8 = 64;

/// Width of the strip along the edge that gets points of its own, because it is too steep for those of the faces.
const RIM: f32 = 0.03;

/// An outline with a thickness.
#[derive(Clone, Debug)]
pub(super) struct Plate {
    outline: Vec<[f32; 2]>,
    half: f32,
    /// How far the rounding reaches from the edge inwards.
    round: f32,
    low: f32,
    high: f32,
    /// Sums of the surface below each row, and of the lengths of the edges.
    rows: Vec<f32>,
    edges: Vec<f32>,
    /// Areas of both faces, and of the rim.
    faces: f32,
    rim: f32,
}

impl Plate {
    /// Straight lines through the points. `half` is half the thickness, and `round` the width of the rounded rim.
    pub(super) fn sharp(outline: &[[f32; 2]], half: f32, round: f32) -> Self {
        let outline = outline.to_vec();
        let low = outline.iter().fold(f32::MAX, |low, point| low.min(point[1]));
        let high = outline.iter().fold(f32::MIN, |high, point| high.max(point[1]));
        let mut plate =
            Self { outline, half, round, low, high, rows: vec![], edges: vec![], faces: 0.0, rim: 0.0 };
        let width = |row: u8| {
            let crossings = plate.crossings(plate.height((f32::from(row) + 0.5) / f32::from(ROWS)));
            crossings.as_chunks::<2>().0.iter().map(|pair| pair[1] - pair[0]).sum()
        };
        let (rows, total) = sums((0..ROWS).map(width));
        let (edges, around) = sums(plate.sides().map(|[from, to]| distance(from, to)));
        plate.faces = 2.0 * total * (high - low) / f32::from(ROWS);
        plate.rim = around * half * 2.0;
        (plate.rows, plate.edges) = (rows, edges);
        plate
    }

    /// A smooth curve through the points.
    pub(super) fn smooth(outline: &[[f32; 2]], half: f32, round: f32) -> Self {
        Self::sharp(&curve(outline, 5, true), half, round)
    }

    pub(super) fn area(&self) -> f32 {
        self.faces + self.rim
    }

    /// The point and the normal at two numbers from 0 to 1; evenly spread numbers give evenly spread points.
    pub(super) fn at(&self, [across, along]: [f32; 2]) -> [[f32; 3]; 2] {
        let face = self.faces / self.area();
        if along < face {
            let side = if along < face / 2.0 { 1.0 } else { -1.0 };
            let (row, share) = place_in(&self.rows, (along / face * 2.0).fract());
            let row = f32::from(u8::try_from(row).unwrap_or(ROWS));
            let y = self.height((row + share) / f32::from(ROWS));
            let crossings = self.crossings(y);
            let (spans, _) = sums(crossings.as_chunks::<2>().0.iter().map(|pair| pair[1] - pair[0]));
            if spans.is_empty() {
                return self.on_surface(self.outline[0], side);
            }
            let (span, share) = place_in(&spans, across);
            let x = crossings[2 * span] + share * (crossings[2 * span + 1] - crossings[2 * span]);
            return self.on_surface([x, y], side);
        }
        let (edge, share) = place_in(&self.edges, across);
        let next = self.outline[(edge + 1) % self.outline.len()];
        let place = between(self.outline[edge], next, share);
        // From the front around the edge to the back.
        let turn = 2.0 * (along - face) / (1.0 - face) - 1.0;
        let out = outward(self.outline[edge], next, self.is_counterclockwise());
        let inward = self.round.min(RIM) * (1.0 - libm::cosf(turn * PI / 2.0));
        let point = [place[0] - out[0] * inward, place[1] - out[1] * inward];
        if inward < 1e-3 || self.is_flat_rim() {
            return [[place[0], place[1], turn * self.half], [out[0], out[1], 0.0]];
        }
        if !self.surrounds(point) {
            return [[place[0], place[1], 0.0], [out[0], out[1], 0.0]];
        }
        self.on_surface(point, turn.signum())
    }

    pub(super) fn contains(&self, [x, y, z]: [f32; 3]) -> bool {
        z.abs() < self.half
            && self.surrounds([x, y])
            && (self.is_flat_rim() || z.abs() < self.thickness(self.to_edge([x, y]).0).0)
    }

    /// Whether a point of the plane is inside the outline: an odd number of edges is on its right.
    fn surrounds(&self, [x, y]: [f32; 2]) -> bool {
        let is_on_the_right = |[from, to]: &[[f32; 2]; 2]| {
            (from[1] > y) != (to[1] > y)
                && from[0] + (to[0] - from[0]) * (y - from[1]) / (to[1] - from[1]) > x
        };
        self.sides().filter(is_on_the_right).count() % 2 == 1
    }

    pub(super) fn reach(&self) -> [f32; 3] {
        let most =
            |axis: usize| self.outline.iter().fold(0.0, |most: f32, point| most.max(point[axis].abs()));
        [most(0), most(1), self.half]
    }

    fn is_flat_rim(&self) -> bool {
        self.round < 0.004
    }

    fn on_surface(&self, [x, y]: [f32; 2], side: f32) -> [[f32; 3]; 2] {
        let (depth, out) = self.to_edge([x, y]);
        let (z, slope) = self.thickness(depth);
        let steep = (1.0 + slope * slope).sqrt();
        [[x, y, side * z], [out[0] * slope / steep, out[1] * slope / steep, side / steep]]
    }

    /// Half the thickness at a distance from the edge, and how steeply it grows there.
    fn thickness(&self, depth: f32) -> (f32, f32) {
        if depth >= self.round {
            return (self.half, 0.0);
        }
        let missing = 1.0 - depth / self.round;
        let share = (1.0 - missing * missing).max(1e-3).sqrt();
        (self.half * share, self.half * missing / (self.round * share))
    }

    /// The distance of a point inside from the edge, and the direction to the nearest point there.
    fn to_edge(&self, point: [f32; 2]) -> (f32, [f32; 2]) {
        let mut nearest = (f32::MAX, [0.0, 1.0]);
        for [from, to] in self.sides() {
            let along = [to[0] - from[0], to[1] - from[1]];
            let square = (along[0] * along[0] + along[1] * along[1]).max(1e-12);
            let share = ((point[0] - from[0]) * along[0] + (point[1] - from[1]) * along[1]) / square;
            let at = between(from, to, share.clamp(0.0, 1.0));
            let apart = distance(at, point);
            if apart < nearest.0 {
                nearest = (apart, [at[0] - point[0], at[1] - point[1]]);
            }
        }
        let (apart, out) = nearest;
        (apart, out.map(|part| part / apart.max(1e-6)))
    }

    fn sides(&self) -> impl Iterator<Item = [[f32; 2]; 2]> {
        let next = self.outline.iter().cycle().skip(1);
        self.outline.iter().zip(next).map(|(from, to)| [*from, *to])
    }

    fn height(&self, share: f32) -> f32 {
        self.low + (self.high - self.low) * share
    }

    /// Where the outline crosses a height, from left to right.
    fn crossings(&self, y: f32) -> Vec<f32> {
        let crossing = |[from, to]: [[f32; 2]; 2]| {
            let is_crossed = (from[1] > y) != (to[1] > y);
            is_crossed.then(|| from[0] + (to[0] - from[0]) * (y - from[1]) / (to[1] - from[1]))
        };
        let mut crossings: Vec<f32> = self.sides().filter_map(crossing).collect();
        crossings.sort_by(f32::total_cmp);
        crossings
    }

    fn is_counterclockwise(&self) -> bool {
        self.sides().map(|[from, to]| from[0] * to[1] - to[0] * from[1]).sum::<f32>() > 0.0
    }
}

/// A star: `points` tips at the outer radius, with corners at the inner radius between them, the first tip upwards.
pub(super) fn star(points: u8, outer: f32, inner: f32) -> Vec<[f32; 2]> {
    (0..2 * points)
        .map(|corner| {
            let angle = TAU * f32::from(corner) / f32::from(2 * points);
            let radius = if corner % 2 == 0 { outer } else { inner };
            [-radius * libm::sinf(angle), radius * libm::cosf(angle)]
        })
        .collect()
}

fn outward(from: [f32; 2], to: [f32; 2], is_counterclockwise: bool) -> [f32; 2] {
    let length = distance(from, to).max(1e-6) * if is_counterclockwise { 1.0 } else { -1.0 };
    [(to[1] - from[1]) / length, (from[0] - to[0]) / length]
}

fn distance(a: [f32; 2], b: [f32; 2]) -> f32 {
    let (x, y) = (a[0] - b[0], a[1] - b[1]);
    (x * x + y * y).sqrt()
}
