//! Wavefront OBJ. Its colours are also at the vertices, as Blender reads them, for a file that comes without its texture.

use std::io::{self, Write as _};

use glam::Vec3;

use crate::mesh::Mesh;
use crate::mesh::atlas::Corner;

pub(crate) fn files(mesh: &Mesh, stem: &str) -> io::Result<[(&'static str, Vec<u8>); 3]> {
    let material = format!("newmtl Colours\nKd 1 1 1\nKs 0 0 0\nillum 1\nmap_Kd {stem}.jpg\n");
    Ok([("obj", encode(mesh, Some(stem))?), ("mtl", material.into()), ("jpg", mesh.jpeg.clone())])
}

/// With `stem` it has texture coordinates, and names the material's file.
pub(super) fn encode(mesh: &Mesh, stem: Option<&str>) -> io::Result<Vec<u8>> {
    let mut file = b"# Made by sn17. y is up; colours are in sRGB.\n".to_vec();
    match stem {
        Some(stem) => writeln!(file, "mtllib {stem}.mtl\no Object\nusemtl Colours")?,
        None => writeln!(file, "o Object")?,
    }
    for (Vec3 { x, y, z }, colour) in mesh.placed().into_iter().zip(mesh.vertex_colours()?) {
        writeln!(file, "v {x} {y} {z} {:.3} {:.3} {:.3}", colour.x, colour.y, colour.z)?;
    }
    for Corner { normal: [x, y, z], .. } in &mesh.atlas.corners {
        writeln!(file, "vn {x:.4} {y:.4} {z:.4}")?;
    }
    for Corner { uv: [u, v], .. } in mesh.atlas.corners.iter().filter(|_| stem.is_some()) {
        writeln!(file, "vt {u:.6} {:.6}", 1.0 - v)?;
    }
    for triangle in &mesh.atlas.triangles {
        file.push(b'f');
        for (vertex, corner) in
            triangle.map(|corner| (mesh.atlas.corners[corner as usize].vertex + 1, corner + 1))
        {
            match stem {
                Some(_) => write!(file, " {vertex}/{corner}/{corner}")?,
                None => write!(file, " {vertex}//{corner}")?,
            }
        }
        file.push(b'\n');
    }
    Ok(file)
}
