//! A mesh as a slicer sees it.

use std::collections::BTreeMap;
use std::io::Cursor;

use glam::Vec3;
use sn17_export::mesh::{Mesh, MeshError, Options};
use sn17_splat::{MeshFormat, Splats};

/// An STL that was read back: 100 mm long, with z up.
pub(crate) struct Printed {
    pub(crate) vertices: Vec<Vec3>,
    pub(crate) triangles: Vec<[usize; 3]>,
}

impl Printed {
    /// Checks what holds for every mesh: it is closed, faces outwards, has no more triangles than allowed, and stands on the bed.
    pub(crate) fn of(splats: Splats, triangles_max: u32) -> Result<Self, MeshError> {
        let mesh = Mesh::of(splats, Options::default().with_triangles_max(triangles_max))?;
        let stl = stl_io::read_stl(&mut Cursor::new(mesh.encode(MeshFormat::Stl)?)).unwrap();
        let vertices = stl.vertices.iter().map(|vertex| Vec3::from(vertex.0)).collect();
        let printed = Self { vertices, triangles: stl.faces.iter().map(|face| face.vertices).collect() };
        let mut sides = BTreeMap::new();
        for &[a, b, c] in &printed.triangles {
            [(a, b), (b, c), (c, a)].into_iter().for_each(|side| *sides.entry(side).or_insert(0) += 1);
        }
        assert!(
            sides
                .iter()
                .all(|((from, to), count)| *count == 1 && from != to && sides.contains_key(&(*to, *from)))
        );
        assert!(printed.volume() > 0.0 && printed.triangles.len() <= triangles_max as usize);
        let low = printed.vertices.iter().copied().fold(Vec3::MAX, Vec3::min);
        assert!(low.abs().max_element() < 1e-3 && (printed.size().max_element() - 100.0).abs() < 1e-3);
        Ok(printed)
    }

    pub(crate) fn size(&self) -> Vec3 {
        self.vertices.iter().copied().fold(Vec3::MIN, Vec3::max)
    }

    pub(crate) fn volume(&self) -> f32 {
        let corners = self.triangles.iter().map(|triangle| triangle.map(|vertex| self.vertices[vertex]));
        corners.map(|[a, b, c]| a.dot(b.cross(c)) / 6.0).sum()
    }

    /// Vertices less edges plus triangles: 2 for each part, less 2 for each hole through one.
    pub(crate) fn euler_characteristic(&self) -> isize {
        self.vertices.len().cast_signed() - self.triangles.len().cast_signed() / 2
    }
}
