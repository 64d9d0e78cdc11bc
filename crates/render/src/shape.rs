//! Measures how much of an object is sheets, walls and separate parts, as cards, boxes and piles are.
#![expect(clippy::cast_precision_loss, reason = "numbers of points are small")]

use sn17_core::random::SplitMix;

use crate::surface::{Side, Surface};

/// Number of points of the surface that stand for all, roughly.
const POINTS: usize = 3_000;
/// Number of planes that are looked for: enough for a closed box.
const PLANES: usize = 6;
/// Planes through three points that are tried for each of them.
const TRIES: usize = 160;
/// How far a point may lie from its plane, in scene units. Depths are those of the splats' centres, and so about this exact.
const OFF_PLANE: f32 = 0.02;
/// Paper is thinner than this, in scene units: a fortieth of the object's size.
const PAPER: f32 = 0.0375;
/// A rod is narrower than this. It is more than [`PAPER`], or a rod that is a little oval would be a sheet.
const ROD: f32 = 0.06;
/// A board is thinner than this: a tenth of the object's size.
const BOARD: f32 = 0.15;
/// The least cosine between the normals of planes that are parallel.
const PARALLEL: f32 = 0.998;
/// Half the height over which a wall is straight, in pixels of a side: 0.09 scene units.
const WALL_PX: usize = 10;

/// Cells along an edge of the space in which parts are looked for, and their size in scene units.
const CELLS: usize = 64;
const CELL: f32 = 0.028;

type Point = [f32; 3];

/// Shares of an object's visible surface, 0 to 1. Colours and hidden splats play no part.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
#[non_exhaustive]
pub struct Shape {
    /// What lies in the six largest planes, whichever way they face.
    pub planes: f64,
    /// What lies in those planes, and is thinner than a fortieth of the object's size: front and back lie together there.
    /// Rods, which are narrow too, count only as far as there are sheets too, so a spear is no paper.
    pub paper: f64,
    /// What lies in the largest plane, or in one that is parallel to it within a tenth of the object's size: the faces of a board.
    pub board: f64,
    /// What is straight from top to bottom as seen from the sides, like the walls of a prism or a cylinder.
    pub walls: f64,
    /// What does not touch the largest part.
    pub apart: f64,
}

impl Shape {
    /// Measures a surface. One without any point has shares of 0.
    pub fn of(surface: &Surface) -> Self {
        let sides = surface.without_bottom();
        let points = sides.iter().flat_map(|side| side.points.iter().copied());
        let step = points.clone().count().div_ceil(POINTS) | 1;
        let mut left: Vec<Point> = points.step_by(step).collect();
        let is_empty = |place: Point| sides.iter().any(|side| side.sees_past(place, 0.0));
        let each = 1.0 / left.len().max(1) as f64;
        let mut shape = Self { walls: walls(surface), apart: apart(surface), ..Self::default() };
        let (mut sheets, mut rods) = (0.0, 0.0);
        let (mut random, mut largest) = (SplitMix(0), None);
        for _ in 0..PLANES {
            let Some(plane) = Plane::largest(&left, &mut random) else { break };
            let (along, facing) = (plane.directions(), plane.facing(sides));
            let largest: Plane = *largest.get_or_insert(plane);
            let is_parallel = dot(plane.normal, largest.normal).abs() > PARALLEL;
            // A place within a sheet may seem to lie a little before it, so this asks for more than that.
            let is_beside = |place: Point| facing.is_some_and(|side| side.sees_past(place, PAPER));
            left.retain(|&point| {
                if plane.has(point) {
                    shape.planes += each;
                    if is_parallel && largest.distance(point) < BOARD {
                        shape.board += each;
                    }
                    if around(point, plane.normal, PAPER).into_iter().all(is_empty) {
                        let is_rod =
                            along.iter().any(|&way| around(point, way, ROD).into_iter().all(is_beside));
                        *(if is_rod { &mut rods } else { &mut sheets }) += each;
                    }
                }
                !plane.has(point)
            });
        }
        Self { paper: sheets + f64::min(rods, sheets), ..shape }
    }
}

#[derive(Clone, Copy)]
struct Plane {
    normal: Point,
    offset: f32,
}

impl Plane {
    /// The plane with the most points, of some that are tried (RANSAC, Fischler and Bolles 1981).
    fn largest(points: &[Point], random: &mut SplitMix) -> Option<Self> {
        let mut below = |end: usize| usize::try_from(random.bits() % end.max(1) as u64).unwrap_or_default();
        // Points are listed side by side, so those that are near in the list are often in one plane.
        let near = points.len().div_ceil(6);
        let mut any = || {
            let first = below(points.len().checked_sub(2)?);
            Self::through([0, below(near), below(near)].map(|on| points[(first + on) % points.len()]))
        };
        let count = |plane: &Self| points.iter().filter(|&&point| plane.has(point)).count();
        let rough = (0..TRIES).filter_map(|_| any()).max_by_key(count)?;
        // Three of its own points that lie farther apart give a more exact one.
        let own: Vec<Point> = points.iter().copied().filter(|&point| rough.has(point)).collect();
        let finer = (0..TRIES / 4).filter_map(|_| {
            let [first, second, third] = [(); 3].map(|()| own.get(below(own.len())).copied());
            Self::through([first?, second?, third?])
        });
        finer.chain([rough]).max_by_key(count)
    }

    fn through([first, second, third]: [Point; 3]) -> Option<Self> {
        let [u, v] = [second, third].map(|point| [0, 1, 2].map(|axis| point[axis] - first[axis]));
        across(u, v).map(|normal| Self { normal, offset: dot(normal, first) })
    }

    fn distance(self, point: Point) -> f32 {
        (dot(self.normal, point) - self.offset).abs()
    }

    fn has(self, point: Point) -> bool {
        self.distance(point) <= OFF_PLANE
    }

    /// The side that looks at it most squarely.
    fn facing(self, sides: &[Side]) -> Option<&Side> {
        let squarely = |side: &Side| dot(side.toward, self.normal).abs();
        sides.iter().max_by(|one, other| squarely(one).total_cmp(&squarely(other)))
    }

    /// Directions within the plane.
    fn directions(self) -> Vec<Point> {
        let others = [[1.0, 0.0, 0.0], [0.0, 1.0, 0.0], [0.0, 0.0, 1.0], [1.0, 1.0, 1.0], [1.0, -1.0, 1.0]];
        others.into_iter().filter_map(|other| across(self.normal, other)).collect()
    }
}

/// The two places that are so far away from a point, along a direction.
fn around(point: Point, way: Point, distance: f32) -> [Point; 2] {
    [distance, -distance].map(|by| [0, 1, 2].map(|axis| point[axis] + by * way[axis]))
}

/// The direction at right angles to two others, unless they are parallel.
fn across(u: Point, v: Point) -> Option<Point> {
    let cross = [u[1] * v[2] - u[2] * v[1], u[2] * v[0] - u[0] * v[2], u[0] * v[1] - u[1] * v[0]];
    let length = dot(cross, cross).sqrt();
    (length > 1e-6).then(|| cross.map(|part| part / length))
}

fn dot(one: Point, other: Point) -> f32 {
    one[0] * other[0] + one[1] * other[1] + one[2] * other[2]
}

/// The share of the sides' pixels that lie on a straight line with those some way above or below them.
fn walls(surface: &Surface) -> f64 {
    let sides = surface.horizontal().into_iter().flatten();
    let (straight, all) = sides
        .fold((0, 0), |(straight, all), side| (straight + straight_pixels(side), all + side.points.len()));
    straight as f64 / all.max(1) as f64
}

fn straight_pixels(side: &Side) -> usize {
    let (depths, step) = (&side.depths, WALL_PX * side.size_px());
    // Four pixels, a step apart. Where one is empty, the sums are not finite, and the comparison is false.
    let is_straight = |top: usize| {
        let [first, second, third, fourth] = [0, 1, 2, 3].map(|steps| depths[top + steps * step]);
        (first - second - third + fourth).abs() < OFF_PLANE / 2.0
            && (first - 2.0 * second + third).abs() < OFF_PLANE
    };
    let mut straight = vec![false; depths.len()];
    for top in (0..depths.len().saturating_sub(3 * step)).filter(|&top| is_straight(top)) {
        (0..4).for_each(|steps| straight[top + steps * step] = true);
    }
    straight.into_iter().filter(|&is| is).count()
}

/// The share of the surface outside its largest group of touching cells.
fn apart(surface: &Surface) -> f64 {
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "the number of a cell")]
    let along = |at: f32| ((at / CELL + CELLS as f32 / 2.0) as usize).clamp(1, CELLS - 2);
    let mut points = vec![0_usize; CELLS.pow(3)];
    for [x, y, z] in surface.points() {
        points[(along(x) * CELLS + along(y)) * CELLS + along(z)] += 1;
    }
    // The outermost cells are empty, so every occupied one has all its neighbours.
    let corner = (CELLS + 1) * CELLS + 1;
    let steps: Vec<usize> =
        (0..27).map(|step| (step / 9 * CELLS + step / 3 % 3) * CELLS + step % 3).collect();
    let (mut all, mut largest) = (0, 0);
    let mut open = Vec::new();
    for first in 0..points.len() {
        let mut part = 0;
        open.extend((points[first] > 0).then_some(first));
        while let Some(cell) = open.pop() {
            if points[cell] > 0 {
                part += std::mem::take(&mut points[cell]);
                open.extend(steps.iter().map(|step| cell - corner + step).filter(|&next| points[next] > 0));
            }
        }
        (all, largest) = (all + part, largest.max(part));
    }
    (all - largest) as f64 / all.max(1) as f64
}
