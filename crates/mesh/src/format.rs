//! The files of a mesh.

mod glb;
mod obj;
mod printing;
mod usdz;

use std::io;

use glam::Vec3;
use image::codecs::jpeg::JpegEncoder;
use sn17_splat::MeshFormat;

use crate::Mesh;

const JPEG_QUALITY: u8 = 90;

pub(crate) fn encode(mesh: &Mesh, format: MeshFormat) -> io::Result<Vec<u8>> {
    match format {
        MeshFormat::Glb => glb::encode(mesh),
        MeshFormat::Obj => obj::encode(mesh),
        MeshFormat::Stl => printing::stl(mesh),
        MeshFormat::ThreeMf => printing::three_mf(mesh),
        MeshFormat::Usdz => usdz::encode(mesh),
        _ => Err(io::ErrorKind::Unsupported.into()),
    }
}

impl Mesh {
    /// The vertices where the splats were.
    fn in_place(&self) -> Vec<Vec3> {
        self.surface.vertices.iter().map(|vertex| self.origin + *vertex * self.cell).collect()
    }

    /// The vertices in millimetres, standing on the origin with y up; and the size of their box.
    fn standing(&self) -> (Vec<Vec3>, Vec3) {
        let (low, high) = bounds(&self.surface.vertices);
        let (foot, scale) = (low.midpoint(high).with_y(low.y), self.size_mm / (high - low).max_element());
        (self.surface.vertices.iter().map(|vertex| (*vertex - foot) * scale).collect(), (high - low) * scale)
    }

    fn jpeg(&self) -> io::Result<Vec<u8>> {
        let mut file = Vec::new();
        JpegEncoder::new_with_quality(&mut file, JPEG_QUALITY)
            .encode_image(&self.texture)
            .map_err(io::Error::other)?;
        Ok(file)
    }
}

fn bounds(points: &[Vec3]) -> (Vec3, Vec3) {
    points.iter().fold((Vec3::MAX, Vec3::MIN), |(low, high), point| (low.min(*point), high.max(*point)))
}
