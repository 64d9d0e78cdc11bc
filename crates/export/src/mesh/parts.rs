//! Removes the parts of a surface that nobody wants: crumbs that float beside the object, and hollows inside of it.

use crate::mesh::surface::Surface;

/// A part with less than this share of the largest one's area is a crumb.
const CRUMB_SHARE: f32 = 0.01;

/// Keeps the parts that enclose something and are not tiny, and only the vertices that those use. Returns their number.
pub(crate) fn drop_crumbs(surface: &mut Surface) -> usize {
    let mut parents: Vec<u32> = (0..surface.vertices.len() as u32).collect();
    for &[a, b, c] in &surface.triangles {
        let first = root(&mut parents, a);
        for other in [b, c] {
            let other = root(&mut parents, other);
            parents[other] = first as u32;
        }
    }
    // Twice the area and six times the volume of each part.
    let mut sums = vec![(0.0_f32, 0.0_f64); parents.len()];
    for triangle in &surface.triangles {
        let (part, facing) = (root(&mut parents, triangle[0]), surface.facing(*triangle));
        sums[part].0 += facing.length();
        sums[part].1 +=
            f64::from(facing.dot(surface.vertices[triangle[0] as usize] - surface.vertices[part]));
    }
    let encloses = |(area, volume): (f32, f64)| volume > 1e-3 * f64::from(area);
    let largest = sums.iter().filter(|sum| encloses(**sum)).map(|sum| sum.0).fold(0.0, f32::max);
    let is_kept = |sum: (f32, f64)| encloses(sum) && sum.0 >= CRUMB_SHARE * largest;
    surface.triangles.retain(|triangle| is_kept(sums[root(&mut parents, triangle[0])]));
    drop_unused(surface);
    sums.into_iter().filter(|sum| is_kept(*sum)).count()
}

fn root(parents: &mut [u32], vertex: u32) -> usize {
    let mut vertex = vertex as usize;
    while parents[vertex] as usize != vertex {
        parents[vertex] = parents[parents[vertex] as usize];
        vertex = parents[vertex] as usize;
    }
    vertex
}

fn drop_unused(surface: &mut Surface) {
    let (mut numbers, mut used) = (vec![u32::MAX; surface.vertices.len()], Vec::new());
    for vertex in surface.triangles.as_flattened_mut() {
        let number = &mut numbers[*vertex as usize];
        if *number == u32::MAX {
            *number = used.len() as u32;
            used.push(surface.vertices[*vertex as usize]);
        }
        *vertex = *number;
    }
    surface.vertices = used;
}
