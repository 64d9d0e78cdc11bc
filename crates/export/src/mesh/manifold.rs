//! Makes a surface a manifold, as slicers need it: two triangles at each edge, and one fan of them around each vertex.
//!
//! Surface nets and edge collapses both leave places where two sheets touch. Each sheet gets vertices of its own there.
//! A *side* is one of a triangle's three directed edges, numbered as the corner at which it starts.

use crate::mesh::surface::Surface;

/// How far a vertex that was doubled moves towards its neighbours. Readers would join vertices at the same place again.
const APART: f32 = 0.05;

/// Returns the vertex that each added one is a copy of; none if the surface has a hole.
pub(crate) fn mend(surface: &mut Surface) -> Option<Vec<usize>> {
    drop_folds(&mut surface.triangles);
    let mut twins = vec![0; 3 * surface.triangles.len()];
    for edge in by_edge(&surface.triangles).chunk_by(is_same_edge) {
        let (forward, backward) = edge.split_at(edge.partition_point(|side| !side.is_backward));
        if forward.len() != backward.len() {
            return None;
        }
        for (one, other) in forward.iter().zip(backward) {
            (twins[one.number as usize], twins[other.number as usize]) = (other.number, one.number);
        }
    }
    let (first_added, mut originals) = (surface.vertices.len(), Vec::new());
    loop {
        split_fans(surface, &twins, &mut originals);
        if !exchange_twins(surface, &mut twins) {
            break;
        }
    }
    let surroundings = surface.surroundings();
    for vertex in originals.iter().copied().chain(first_added..surface.vertices.len()) {
        surface.vertices[vertex] = surface.vertices[vertex].lerp(surroundings[vertex], APART);
    }
    Some(originals)
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Side {
    /// Its vertices, the lower one first.
    edge: (u32, u32),
    is_backward: bool,
    number: u32,
}

fn is_same_edge(one: &Side, other: &Side) -> bool {
    one.edge == other.edge
}

fn by_edge(triangles: &[[u32; 3]]) -> Vec<Side> {
    let corners = triangles.as_flattened();
    let side = |number: usize| {
        let (from, to) = (corners[number], corners[next(number)]);
        Side { edge: (from.min(to), from.max(to)), is_backward: from > to, number: number as u32 }
    };
    let mut sides: Vec<Side> = (0..corners.len()).map(side).collect();
    sides.sort_unstable();
    sides
}

fn next(side: usize) -> usize {
    if side % 3 == 2 { side - 2 } else { side + 1 }
}

/// Removes pairs of triangles that lie back to back.
fn drop_folds(triangles: &mut Vec<[u32; 3]>) {
    // The corners in ascending order, and whether that has turned the triangle over.
    let mut keys: Vec<([u32; 3], bool)> = triangles
        .drain(..)
        .map(|mut triangle| {
            let lowest = (0..3).min_by_key(|corner| triangle[*corner]).unwrap_or(0);
            triangle.rotate_left(lowest);
            let [a, b, c] = triangle;
            ([a, b.min(c), b.max(c)], b > c)
        })
        .collect();
    keys.sort_unstable();
    for same in keys.chunk_by(|one, other| one.0 == other.0) {
        let ([a, b, c], turned) = (same[0].0, same.iter().filter(|key| key.1).count());
        let triangle = if 2 * turned > same.len() { [a, c, b] } else { [a, b, c] };
        triangles.extend(std::iter::repeat_n(triangle, same.len().abs_diff(2 * turned)));
    }
}

/// Gives each fan of triangles a vertex of its own.
fn split_fans(surface: &mut Surface, twins: &[u32], originals: &mut Vec<usize>) {
    let corners = surface.triangles.as_flattened_mut();
    let (mut is_seen, mut has_fan) = (vec![false; corners.len()], vec![false; surface.vertices.len()]);
    for first in 0..corners.len() {
        if is_seen[first] {
            continue;
        }
        let mut vertex = corners[first] as usize;
        if std::mem::replace(&mut has_fan[vertex], true) {
            originals.push(vertex);
            surface.vertices.push(surface.vertices[vertex]);
            vertex = surface.vertices.len() - 1;
        }
        let mut side = first;
        while !std::mem::replace(&mut is_seen[side], true) {
            corners[side] = vertex as u32;
            side = next(twins[side] as usize);
        }
    }
}

/// Pairs the sides anew where an edge still has more than two, which cuts the fans at both its ends in two. Returns whether
/// there was such an edge.
fn exchange_twins(surface: &Surface, twins: &mut [u32]) -> bool {
    // A second cut through the same fan could join it again, so that waits for the next round.
    let mut is_cut = vec![false; surface.vertices.len()];
    for edge in by_edge(&surface.triangles).chunk_by(is_same_edge).filter(|edge| edge.len() > 2) {
        let (from, to) = (edge[0].edge.0 as usize, edge[0].edge.1 as usize);
        if !is_cut[from] && !is_cut[to] {
            (is_cut[from], is_cut[to]) = (true, true);
            let (one, other) = (edge[0].number as usize, edge[1].number as usize);
            twins.swap(twins[one] as usize, twins[other] as usize);
            twins.swap(one, other);
        }
    }
    is_cut.contains(&true)
}
