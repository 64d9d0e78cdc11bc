//! Edge collapses by quadric errors (Garland and Heckbert, 1997) that keep a surface connected.
//!
//! If an edge is part of a loop of three that is no triangle, its collapse pinches the surface. That may close a hole through
//! the object, but must not cut a stem.

use glam::{DMat3, DMat4, DVec3, Vec3};
use rayon::prelude::*;

use crate::mesh::manifold;
use crate::mesh::surface::{Fans, Surface};

/// The share of the edges that one pass considers, not counting those that cannot collapse.
const PASS_SHARE: f32 = 0.2;
/// How much a vertex prefers the middle of its edge, where the planes leave it a choice.
const MIDDLE_WEIGHT: f64 = 0.01;
/// The cost of an edge's squared length, which keeps slivers out of flat areas.
const LENGTH_WEIGHT: f32 = 2e-4;
/// The cosine of the largest angle by which a triangle may turn.
const TURN_COSINE: f32 = 0.3;

struct Collapse {
    cost: f32,
    edge: [u32; 2],
    place: Vec3,
}

/// What a collapse does to the surface.
#[derive(PartialEq, Eq)]
enum Change {
    Shrinks,
    ClosesHole,
    Breaks,
}

/// Simplifies a manifold. None if no edge can collapse before it has so few triangles. Vertices keep their indices, and the
/// result lists the vertex that each added vertex is a copy of.
pub(crate) fn within(surface: &mut Surface, triangles_max: usize) -> Option<Vec<usize>> {
    // For each vertex the sum of its planes' squared distances, weighted by area.
    let mut quadrics = vec![DMat4::ZERO; surface.vertices.len()];
    for triangle in &surface.triangles {
        let facing = surface.facing(*triangle).as_dvec3();
        let normal = facing.normalize_or_zero();
        let plane = normal.extend(-normal.dot(surface.vertices[triangle[0] as usize].as_dvec3()));
        let quadric = DMat4::from_cols(plane * plane.x, plane * plane.y, plane * plane.z, plane * plane.w)
            * facing.length();
        triangle.iter().for_each(|vertex| quadrics[*vertex as usize] += quadric);
    }
    let mut originals = Vec::new();
    while surface.triangles.len() > triangles_max {
        let before = surface.triangles.len();
        if pass(surface, &mut quadrics, triangles_max) {
            for original in manifold::mend(surface)? {
                quadrics.push(quadrics[original]);
                originals.push(original);
            }
        }
        if surface.triangles.len() > triangles_max.max(before - 1 - before / 1000) {
            return None;
        }
    }
    Some(originals)
}

/// Collapses the cheapest edges, each vertex once. Returns whether a hole was closed, which leaves sheets that touch.
fn pass(surface: &mut Surface, quadrics: &mut [DMat4], triangles_max: usize) -> bool {
    let edges = surface
        .triangles
        .par_iter()
        .flat_map_iter(|&[a, b, c]| [[a, b], [b, c], [c, a]])
        .filter(|[from, to]| from < to);
    let mut collapses: Vec<Collapse> = edges.map(|edge| priced(surface, quadrics, edge)).collect();
    collapses.sort_unstable_by_key(|collapse| (collapse.cost.to_bits(), collapse.edge));
    let (fans, mut is_moved) = (surface.fans(), vec![false; surface.vertices.len()]);
    let (mut left, mut tries, mut has_closed) =
        (surface.triangles.len(), (collapses.len() as f32 * PASS_SHARE) as usize, false);
    for Collapse { edge: edge @ [kept, gone], place, .. } in collapses {
        if left <= triangles_max || tries == 0 {
            break;
        }
        if edge.iter().all(|vertex| !is_moved[*vertex as usize]) {
            let change = change(surface, &fans, edge, place);
            if change == Change::Breaks {
                continue;
            }
            has_closed |= change == Change::ClosesHole;
            for triangle in fans.of(gone) {
                surface.triangles[triangle] =
                    surface.triangles[triangle].map(|vertex| if vertex == gone { kept } else { vertex });
            }
            let (kept, gone) = (kept as usize, gone as usize);
            (surface.vertices[kept], quadrics[kept]) = (place, quadrics[kept] + quadrics[gone]);
            (is_moved[kept], is_moved[gone], left) = (true, true, left - 2);
        }
        tries -= 1;
    }
    surface.triangles.retain(is_triangle);
    has_closed
}

fn is_triangle([a, b, c]: &[u32; 3]) -> bool {
    a != b && b != c && c != a
}

fn priced(surface: &Surface, quadrics: &[DMat4], edge: [u32; 2]) -> Collapse {
    let ([from, to], quadric) = (
        edge.map(|vertex| surface.vertices[vertex as usize]),
        quadrics[edge[0] as usize] + quadrics[edge[1] as usize],
    );
    let (planes, middle) = (DMat3::from_mat4(quadric), from.midpoint(to).as_dvec3());
    let area = planes.diagonal().element_sum().max(1e-9);
    let slope = (quadric * middle.extend(1.0)).truncate();
    let place = (middle
        - (planes + DMat3::from_diagonal(DVec3::splat(MIDDLE_WEIGHT * area))).inverse() * slope)
        .extend(1.0);
    // The mean and not the sum, or small parts would go first.
    let squared_distance = (place.dot(quadric * place).abs() / area) as f32;
    Collapse {
        cost: squared_distance + LENGTH_WEIGHT * from.distance_squared(to),
        edge,
        place: place.truncate().as_vec3(),
    }
}

fn change(surface: &Surface, fans: &Fans, [a, b]: [u32; 2], place: Vec3) -> Change {
    let fan = |vertex| fans.of(vertex).map(|triangle| surface.triangles[triangle]).filter(is_triangle);
    let is_at_edge = |triangle: &[u32; 3]| triangle.contains(&a) && triangle.contains(&b);
    let is_turned = |triangle: [u32; 3]| {
        let [p, q, r] = triangle
            .map(|vertex| if vertex == a || vertex == b { place } else { surface.vertices[vertex as usize] });
        let (before, after) = (surface.facing(triangle), (q - p).cross(r - p));
        before.dot(after) < TURN_COSINE * before.length() * after.length() || after == Vec3::ZERO
    };
    let others = fan(a).chain(fan(b)).filter(|triangle| !is_at_edge(triangle));
    // Two others make a tetrahedron.
    if others.clone().count() <= 2 || others.clone().any(is_turned) {
        return Change::Breaks;
    }
    let closes_loop = |third: &u32| {
        let has_it = |triangle: [u32; 3]| triangle.contains(third);
        fan(b).any(has_it) && !fan(b).filter(is_at_edge).any(has_it)
    };
    let mut thirds = fan(a).flatten().filter(closes_loop).peekable();
    if thirds.peek().is_none() {
        return Change::Shrinks;
    }
    // Around a hole, the triangles at each of the loop's edges face its middle.
    let is_hole = |third: u32| {
        [[a, b, third], [b, third, a], [a, third, b]].into_iter().all(|corners @ [from, to, _]| {
            let [start, end, across] = surface.corners(corners);
            let inwards = (across - start).reject_from(end - start);
            let sides = fan(from).filter(|triangle| triangle.contains(&to));
            sides.map(|triangle| surface.facing(triangle).normalize_or_zero()).sum::<Vec3>().dot(inwards)
                > 0.0
        })
    };
    if thirds.all(is_hole) { Change::ClosesHole } else { Change::Breaks }
}
