//! STL and 3MF, for slicers: in millimetres, with z up, standing on the bed.

use std::io::{self, BufWriter, Cursor, Write as _};

use glam::Vec3;
use stl_io::{Triangle, Vector};
use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, ZipWriter};

use crate::Mesh;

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
<model unit="millimeter" xml:lang="en" xmlns="http://schemas.microsoft.com/3dmanufacturing/core/2015/02">
<resources><object id="1" type="model" name="Object"><mesh><vertices>"#;
const MODEL_END: &str =
    r#"</triangles></mesh></object></resources><build><item objectid="1"/></build></model>"#;

pub(super) fn stl(mesh: &Mesh) -> io::Result<Vec<u8>> {
    let (vertices, mut file) = (on_bed(mesh), Vec::new());
    let triangles = mesh.surface.triangles.iter().map(|triangle| {
        let [a, b, c] = triangle.map(|vertex| vertices[vertex as usize]);
        let normal = (b - a).cross(c - a).normalize_or_zero();
        Triangle { normal: Vector(normal.into()), vertices: [a, b, c].map(|corner| Vector(corner.into())) }
    });
    stl_io::write_stl(&mut file, triangles)?;
    Ok(file)
}

pub(super) fn three_mf(mesh: &Mesh) -> io::Result<Vec<u8>> {
    let options = SimpleFileOptions::default().compression_method(CompressionMethod::Stored);
    let mut archive = ZipWriter::new(Cursor::new(Vec::new()));
    for (name, content) in [("[Content_Types].xml", CONTENT_TYPES), ("_rels/.rels", RELATIONSHIPS)] {
        archive.start_file(name, options)?;
        archive.write_all(content.as_bytes())?;
    }
    archive.start_file("3D/3dmodel.model", options)?;
    let mut model = BufWriter::new(&mut archive);
    writeln!(model, "{MODEL_START}")?;
    for Vec3 { x, y, z } in on_bed(mesh) {
        writeln!(model, r#"<vertex x="{x}" y="{y}" z="{z}"/>"#)?;
    }
    writeln!(model, "</vertices><triangles>")?;
    for [a, b, c] in &mesh.surface.triangles {
        writeln!(model, r#"<triangle v1="{a}" v2="{b}" v3="{c}"/>"#)?;
    }
    writeln!(model, "{MODEL_END}")?;
    model.into_inner().map_err(io::IntoInnerError::into_error)?;
    Ok(archive.finish()?.into_inner())
}

/// The object's front faces -y, as in a slicer. 3MF wants no coordinate below 0.
fn on_bed(mesh: &Mesh) -> Vec<Vec3> {
    let (vertices, size) = mesh.standing();
    let turned = |Vec3 { x, y, z }| Vec3::new(x + size.x / 2.0, size.z / 2.0 - z, y).max(Vec3::ZERO);
    vertices.into_iter().map(turned).collect()
}
