//! Wavefront OBJ. A texture would need two more files, so the colours are at the vertices, as Blender reads them.

use std::io::{self, Write as _};

use glam::{Vec2, Vec3};

use crate::Mesh;

pub(super) fn encode(mesh: &Mesh) -> io::Result<Vec<u8>> {
    let mut file = b"# Made by sn17. y is up; colours are in sRGB.\no Object\n".to_vec();
    for (Vec3 { x, y, z }, colour) in mesh.in_place().into_iter().zip(colours(mesh)) {
        writeln!(file, "v {x} {y} {z} {:.3} {:.3} {:.3}", colour.x, colour.y, colour.z)?;
    }
    for Vec3 { x, y, z } in mesh.surface.normals() {
        writeln!(file, "vn {x:.4} {y:.4} {z:.4}")?;
    }
    for triangle in &mesh.surface.triangles {
        let [a, b, c] = triangle.map(|vertex| vertex + 1);
        writeln!(file, "f {a}//{a} {b}//{b} {c}//{c}")?;
    }
    Ok(file)
}

/// For each vertex the mean of the texture near it, from 0 to 1.
fn colours(mesh: &Mesh) -> Vec<Vec3> {
    let size = Vec2::new(mesh.texture.width() as f32, mesh.texture.height() as f32);
    let mut sums = vec![(Vec3::ZERO, 0.0); mesh.surface.vertices.len()];
    for triangle in &mesh.textured {
        let corners = triangle.map(|corner| mesh.corners[corner as usize]);
        let middle = corners.iter().map(|corner| corner.uv).sum::<Vec2>() / 3.0;
        for corner in corners {
            let texel = (corner.uv.lerp(middle, 0.3) * size).min(size - 1.0);
            let colour = mesh.texture.get_pixel(texel.x as u32, texel.y as u32).0.map(f32::from);
            let (sum, full) = &mut sums[corner.vertex as usize];
            (*sum, *full) = (*sum + Vec3::from(colour), *full + 255.0);
        }
    }
    sums.into_iter().map(|(sum, full)| sum / full).collect()
}
