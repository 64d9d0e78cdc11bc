//! The files of a mesh.

mod base;
mod glb;
pub(crate) mod obj;
pub(crate) mod printing;
pub(crate) mod usdz;

use std::io::{self, Cursor, Write as _};

use glam::{Vec2, Vec3};
use image::DynamicImage;
use image::codecs::jpeg::JpegDecoder;
use sn17_splat::{MeshFormat, Origin, Scale};
use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, ZipWriter};

use crate::mesh::atlas::SIDE;
use crate::mesh::{Mesh, Options};

const METRE_MM: f32 = 1000.0;

pub(crate) fn encode(mesh: &Mesh, format: MeshFormat) -> io::Result<Vec<u8>> {
    match format {
        MeshFormat::Stl => printing::stl(mesh),
        _ if mesh.jpeg.is_empty() => Err(io::Error::other("it was made without a texture")),
        MeshFormat::Glb => glb::encode(mesh),
        MeshFormat::Obj => obj::encode(mesh, None),
        MeshFormat::ObjZip => write_zip(
            obj::files(mesh, "object")?.map(|(extension, file)| (format!("object.{extension}"), file)),
        ),
        MeshFormat::ThreeMf => printing::three_mf(mesh),
        MeshFormat::Usdz => usdz::encode(mesh),
        _ => Err(io::ErrorKind::Unsupported.into()),
    }
}

impl Mesh {
    /// The vertices for formats that need no size: in the splats' units, or in metres if there is a scale.
    fn placed(&self) -> Vec<Vec3> {
        self.placed_with(self.options.scale)
    }

    fn placed_with(&self, scale: Option<Scale>) -> Vec<Vec3> {
        let vertices = &self.surface.vertices;
        let (low, high) = bounds(vertices);
        let factor = scale.map_or(self.cell, |scale| scale_factor(high - low, scale, METRE_MM));
        let pivot = match self.options.origin.unwrap_or(Origin::default_for(scale)) {
            Origin::Base => low.midpoint(high).with_y(low.y),
            Origin::Center => low.midpoint(high),
            Origin::Source => {
                let origin = self.origin * (factor / self.cell);
                return vertices.iter().map(|vertex| origin + *vertex * factor).collect();
            }
        };
        vertices.iter().map(|vertex| (*vertex - pivot) * factor).collect()
    }

    /// The scale for formats that need a size.
    fn scale_or_default(&self) -> Scale {
        self.options.scale.unwrap_or(Scale::LongestSide(Options::SIZE_DEFAULT_MM))
    }

    /// For each vertex the mean of the texture near it, from 0 to 1.
    fn vertex_colours(&self) -> io::Result<Vec<Vec3>> {
        let texture = JpegDecoder::new(Cursor::new(&self.jpeg))
            .and_then(DynamicImage::from_decoder)
            .map_err(io::Error::other)?
            .into_rgb8();
        let mut sums = vec![(Vec3::ZERO, 0.0); self.surface.vertices.len()];
        for triangle in &self.atlas.triangles {
            let corners = triangle.map(|corner| self.atlas.corners[corner as usize]);
            let middle = corners.iter().map(|corner| Vec2::from(corner.uv)).sum::<Vec2>() / 3.0;
            for corner in corners {
                let [x, y] = Vec2::from(corner.uv)
                    .lerp(middle, 0.3)
                    .to_array()
                    .map(|at| ((at * SIDE as f32) as u32).min(SIDE - 1));
                let (sum, full) = &mut sums[corner.vertex as usize];
                (*sum, *full) = (*sum + Vec3::from(texture.get_pixel(x, y).0.map(f32::from)), *full + 255.0);
            }
        }
        Ok(sums.into_iter().map(|(sum, full)| sum / full).collect())
    }
}

/// The factor that gives a box the requested length, in units of `unit_mm`. A closed surface always has a height.
fn scale_factor(extent: Vec3, scale: Scale, unit_mm: f32) -> f32 {
    match scale {
        Scale::LongestSide(millimetres) => millimetres / unit_mm / extent.max_element(),
        Scale::Height(millimetres) => millimetres / unit_mm / extent.y,
    }
}

pub(crate) fn bounds(points: &[Vec3]) -> (Vec3, Vec3) {
    points.iter().fold((Vec3::MAX, Vec3::MIN), |(low, high), point| (low.min(*point), high.max(*point)))
}

/// Writes a compressed archive of named files.
///
/// # Errors
/// If the encoder fails.
pub(crate) fn write_zip(files: impl IntoIterator<Item = (String, Vec<u8>)>) -> io::Result<Vec<u8>> {
    let options = SimpleFileOptions::default()
        .compression_method(CompressionMethod::Deflated)
        .compression_level(Some(3));
    let mut archive = ZipWriter::new(Cursor::new(Vec::new()));
    for (name, content) in files {
        archive.start_file(name, options)?;
        archive.write_all(&content)?;
    }
    Ok(archive.finish()?.into_inner())
}
