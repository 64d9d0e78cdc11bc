//! STL and 3MF, for slicers: in millimetres, with z up, standing on the bed.

use std::io::{self, Write as _};

use glam::Vec3;
use stl_io::{Triangle, Vector};

use super::{base, bounds, scale_factor, write_zip};
use crate::mesh::Mesh;

const CONTENT_TYPES: &str = r#"<?xml version="1.0" encoding="UTF-8"?>
<Types xmlns="http://schemas.openxmlformats.org/package/2006/content-types">
<Default Extension="rels" ContentType="application/vnd.openxmlformats-package.relationships+xml"/>
<Default Extension="model" ContentType="application/vnd.ms-package.3dmanufacturing-3dmodel+xml"/>
</Types>"#;
const RELATIONSHIPS: &str = r#"<?xml version="1.0" encoding="UTF-8"?>
<Relationships xmlns="http://schemas.openxmlformats.org/package/2006/relationships">
<Relationship Id="model" Target="/3D/3dmodel.model" Type="http://schemas.microsoft.com/3dmanufacturing/2013/01/3dmodel"/>
</Relationships>"#;
const MODEL_START: &str = r#"<?xml version="1.0" encoding="UTF-8"?>
<model unit="millimeter" xml:lang="en" xmlns="http://schemas.microsoft.com/3dmanufacturing/core/2015/02"
 xmlns:m="http://schemas.microsoft.com/3dmanufacturing/material/2015/02">
<resources><m:colorgroup id="2">"#;
const OBJECT_START: &str =
    r#"</m:colorgroup><object id="1" type="model" name="Object" pid="2" pindex="0"><mesh><vertices>"#;
const MODEL_END: &str =
    r#"</triangles></mesh></object></resources><build><item objectid="1"/></build></model>"#;

pub(super) fn stl(mesh: &Mesh) -> io::Result<Vec<u8>> {
    write_stl(&levelled(mesh), &mesh.surface.triangles)
}

pub(super) fn three_mf(mesh: &Mesh) -> io::Result<Vec<u8>> {
    write_3mf(&levelled(mesh), &mesh.surface.triangles, &mesh.vertex_colours()?)
}

/// Writes a closed surface whose vertices are in millimetres, with y up.
///
/// # Errors
/// If the encoder fails.
pub(crate) fn write_stl(vertices: &[Vec3], triangles: &[[u32; 3]]) -> io::Result<Vec<u8>> {
    let (vertices, mut file) = (on_bed(vertices), Vec::new());
    let triangles = triangles.iter().map(|triangle| {
        let [a, b, c] = triangle.map(|vertex| vertices[vertex as usize]);
        let normal = (b - a).cross(c - a).normalize_or_zero();
        Triangle { normal: Vector(normal.into()), vertices: [a, b, c].map(|corner| Vector(corner.into())) }
    });
    stl_io::write_stl(&mut file, triangles)?;
    Ok(file)
}

/// Like [`write_stl`], with an sRGB colour from 0 to 1 for each vertex.
///
/// # Errors
/// If the encoder fails.
pub(crate) fn write_3mf(vertices: &[Vec3], triangles: &[[u32; 3]], colours: &[Vec3]) -> io::Result<Vec<u8>> {
    let mut model = format!("{MODEL_START}\n").into_bytes();
    for colour in colours {
        let [red, green, blue] = colour.to_array().map(|channel| (255.0 * channel + 0.5) as u8);
        writeln!(model, r##"<m:color color="#{red:02X}{green:02X}{blue:02X}"/>"##)?;
    }
    writeln!(model, "{OBJECT_START}")?;
    for Vec3 { x, y, z } in on_bed(vertices) {
        writeln!(model, r#"<vertex x="{x}" y="{y}" z="{z}"/>"#)?;
    }
    writeln!(model, "</vertices><triangles>")?;
    for [a, b, c] in triangles {
        writeln!(model, r#"<triangle v1="{a}" v2="{b}" v3="{c}" pid="2" p1="{a}" p2="{b}" p3="{c}"/>"#)?;
    }
    writeln!(model, "{MODEL_END}")?;
    let files = [
        ("[Content_Types].xml", CONTENT_TYPES.into()),
        ("_rels/.rels", RELATIONSHIPS.into()),
        ("3D/3dmodel.model", model),
    ];
    write_zip(files.map(|(name, content)| (name.to_owned(), content)))
}

fn levelled(mesh: &Mesh) -> Vec<Vec3> {
    let vertices = base::levelled(&mesh.surface);
    let (low, high) = bounds(&vertices);
    let factor = scale_factor(high - low, mesh.scale_or_default(), 1.0);
    vertices.into_iter().map(|vertex| (vertex - low) * factor).collect()
}

/// The object's front faces -y, as in a slicer. 3MF wants no coordinate below 0.
fn on_bed(vertices: &[Vec3]) -> Vec<Vec3> {
    let (low, high) = bounds(vertices);
    let turned = |Vec3 { x, y, z }| Vec3::new(x - low.x, high.z - z, y - low.y).max(Vec3::ZERO);
    vertices.iter().copied().map(turned).collect()
}
