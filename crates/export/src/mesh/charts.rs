//! Cuts a surface into charts that are flat enough to be projected onto a plane.
//!
//! `uvunwrap` would find and flatten charts itself, but takes 6 to 12 s for 50,000 triangles.

use std::collections::VecDeque;

use glam::{IVec2, Vec2, Vec3};
use rustc_hash::FxHashMap;

use crate::mesh::surface::{Fans, Surface};

/// For each round, the least cosine between a triangle and a new chart, and the fewest triangles that such a chart keeps.
const ROUNDS: [(f32, usize); 3] = [(0.5, 24), (0.35, 6), (0.2, 1)];
/// What a round leaves over joins a neighbouring chart down to this cosine, since a stretched triangle is better than a scrap.
const JOIN_COSINE: f32 = 0.2;
/// Larger charts branch out, and pack badly.
const TRIANGLES_MAX: usize = 1500;

struct Charts<'a> {
    surface: &'a Surface,
    fans: Fans,
    normals: Vec<Vec3>,
    /// Each triangle's chart, named by the triangle that it has grown from and is projected along.
    seeds: Vec<Option<usize>>,
    projected: Vec<[Vec2; 3]>,
    /// The triangles that a chart has, or had, in each square of its plane.
    squares: FxHashMap<(usize, IVec2), Vec<usize>>,
    square_side: f32,
    /// The largest distance between a chart's first triangle and another.
    reach: f32,
}

/// For each triangle, its chart and its corners in that chart's plane.
pub(crate) fn of(surface: &Surface, reach: f32) -> Vec<(usize, [Vec2; 3])> {
    let (normals, areas): (Vec<Vec3>, Vec<f32>) =
        surface.triangles.iter().map(|triangle| surface.facing(*triangle).normalize_and_length()).unzip();
    let mut order = Vec::from_iter(0..areas.len());
    order.sort_by(|one, other| areas[*other].total_cmp(&areas[*one]));
    let (count, area) = (areas.len(), areas.iter().sum::<f32>());
    let large = area / 200.0;
    let mut charts = Charts {
        surface,
        fans: surface.fans(),
        normals,
        seeds: vec![None; count],
        projected: vec![[Vec2::ZERO; 3]; count],
        reach,
        squares: FxHashMap::default(),
        square_side: 2.0 * (area / count as f32).sqrt().max(1.0),
    };
    for (cosine, fewest) in ROUNDS {
        let mut taken = Vec::new();
        for &seed in &order {
            if charts.seeds[seed].is_none() && charts.add(seed, seed) {
                let chart = charts.grow(vec![seed], cosine, TRIANGLES_MAX);
                if chart.len() >= fewest
                    || chart.iter().map(|triangle| areas[*triangle]).sum::<f32>() >= large
                {
                    taken.extend(chart);
                } else {
                    for triangle in chart {
                        charts.seeds[triangle] = None;
                    }
                }
            }
        }
        charts.grow(taken, JOIN_COSINE, usize::MAX);
    }
    charts.seeds.into_iter().flatten().zip(charts.projected).collect()
}

/// Whether a side of the first triangle, which runs anticlockwise, has the second one outside.
fn separates([a, b, c]: [Vec2; 3], other: [Vec2; 3]) -> bool {
    [(a, b), (b, c), (c, a)]
        .iter()
        .any(|(from, to)| other.iter().all(|corner| (to - from).perp_dot(corner - from) <= 0.0))
}

impl Charts<'_> {
    /// False if the triangle is out of the chart's reach, or would cover a part of it.
    fn add(&mut self, triangle: usize, seed: usize) -> bool {
        let (across, up) = self.normals[seed].any_orthonormal_pair();
        let corners = self.surface.corners(self.surface.triangles[triangle]);
        let own @ [a, b, c] = corners.map(|corner| Vec2::new(corner.dot(across), corner.dot(up)));
        if triangle != seed && a.distance(self.projected[seed][0]) > self.reach {
            return false;
        }
        let [low, high] =
            [a.min(b).min(c), a.max(b).max(c)].map(|end| (end / self.square_side).floor().as_ivec2());
        let squares = (low.x..=high.x).flat_map(|x| (low.y..=high.y).map(move |y| (seed, IVec2::new(x, y))));
        let covers = |other: &usize| {
            self.seeds[*other] == Some(seed)
                && !separates(own, self.projected[*other])
                && !separates(self.projected[*other], own)
        };
        if squares.clone().filter_map(|square| self.squares.get(&square)).flatten().any(covers) {
            return false;
        }
        squares.for_each(|square| self.squares.entry(square).or_default().push(triangle));
        (self.seeds[triangle], self.projected[triangle]) = (Some(seed), own);
        true
    }

    /// Adds free triangles to the charts of these, the nearest first. Returns old and new ones.
    fn grow(&mut self, mut all: Vec<usize>, cosine: f32, count_max: usize) -> Vec<usize> {
        let mut queue = VecDeque::from(all.clone());
        while let Some(triangle) = queue.pop_front().filter(|_| all.len() < count_max) {
            let (Some(seed), [a, b, c]) = (self.seeds[triangle], self.surface.triangles[triangle]) else {
                continue;
            };
            for (from, to) in [(a, b), (b, c), (c, a)] {
                let free = self.fans.of(from).find(|other| {
                    self.seeds[*other].is_none() && self.surface.triangles[*other].contains(&to)
                });
                if let Some(other) = free
                    && self.normals[other].dot(self.normals[seed]) >= cosine
                    && self.add(other, seed)
                {
                    queue.push_back(other);
                    all.push(other);
                }
            }
        }
        all
    }
}
