//! USDZ, for AR on phones: a layer of USD as text and its texture, in an archive without compression.

use std::fmt::Write as _;
use std::io::{self, Cursor, Write as _};

use glam::Vec3;
use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, ZipWriter};

use super::bounds;
use crate::mesh::Mesh;

/// Readers map the files straight from the archive, so the format asks for this.
const ALIGNMENT: u16 = 64;
const TEXTURE: &str = "colours.jpg";

pub(super) fn encode(mesh: &Mesh) -> io::Result<Vec<u8>> {
    write_usdz(layer(mesh), [(TEXTURE.to_owned(), mesh.jpeg.clone())])
}

/// Packs a USD layer with the textures that it names.
///
/// # Errors
/// If the encoder fails.
pub(crate) fn write_usdz(
    layer: String,
    textures: impl IntoIterator<Item = (String, Vec<u8>)>,
) -> io::Result<Vec<u8>> {
    let options =
        SimpleFileOptions::default().compression_method(CompressionMethod::Stored).with_alignment(ALIGNMENT);
    let mut archive = ZipWriter::new(Cursor::new(Vec::new()));
    for (name, content) in [("object.usda".to_owned(), layer.into_bytes())].into_iter().chain(textures) {
        archive.start_file(name, options)?;
        archive.write_all(&content)?;
    }
    Ok(archive.finish()?.into_inner())
}

/// Laid out as USD itself writes it, since three.js reads it line by line.
fn layer(mesh: &Mesh) -> String {
    // In metres, since not every reader heeds `metersPerUnit`.
    let vertices = mesh.placed_with(Some(mesh.scale_or_default()));
    let point = |Vec3 { x, y, z }| format!("({x},{y},{z})");
    let extent = list(<[Vec3; 2]>::from(bounds(&vertices)).map(point));
    let points = list(vertices.into_iter().map(point));
    let normals = list(
        mesh.atlas
            .triangles
            .as_flattened()
            .iter()
            .map(|corner| mesh.atlas.corners[*corner as usize].normal)
            .map(|[x, y, z]| format!("({x:.3},{y:.3},{z:.3})")),
    );
    let counts = list(mesh.atlas.triangles.iter().map(|_| 3));
    let (indices, corners) =
        (list(mesh.surface.triangles.as_flattened()), list(mesh.atlas.triangles.as_flattened()));
    // USD counts from the lower left corner.
    let uvs = list(
        mesh.atlas.corners.iter().map(|corner| format!("({:.5},{:.5})", corner.uv[0], 1.0 - corner.uv[1])),
    );
    format!(
        r#"#usda 1.0
(
    defaultPrim = "Object"
    metersPerUnit = 1
    upAxis = "Y"
)

def Xform "Object" (
    kind = "component"
)
{{
    def Mesh "Mesh" (
        prepend apiSchemas = ["MaterialBindingAPI"]
    )
    {{
        float3[] extent = [{extent}]
        int[] faceVertexCounts = [{counts}]
        int[] faceVertexIndices = [{indices}]
        point3f[] points = [{points}]
        normal3f[] normals = [{normals}] (
            interpolation = "faceVarying"
        )
        texCoord2f[] primvars:st = [{uvs}] (
            interpolation = "faceVarying"
        )
        int[] primvars:st:indices = [{corners}]
        uniform token subdivisionScheme = "none"
        rel material:binding = </Object/Colours>
    }}

    def Material "Colours"
    {{
        token outputs:surface.connect = </Object/Colours/Surface.outputs:surface>

        def Shader "Surface"
        {{
            uniform token info:id = "UsdPreviewSurface"
            color3f inputs:diffuseColor.connect = </Object/Colours/Texture.outputs:rgb>
            float inputs:roughness = 1
            token outputs:surface
        }}

        def Shader "Coordinates"
        {{
            uniform token info:id = "UsdPrimvarReader_float2"
            string inputs:varname = "st"
            float2 outputs:result
        }}

        def Shader "Texture"
        {{
            uniform token info:id = "UsdUVTexture"
            asset inputs:file = @{TEXTURE}@
            token inputs:sourceColorSpace = "sRGB"
            float2 inputs:st.connect = </Object/Colours/Coordinates.outputs:result>
            token inputs:wrapS = "clamp"
            token inputs:wrapT = "clamp"
            float3 outputs:rgb
        }}
    }}
}}
"#
    )
}

fn list(items: impl IntoIterator<Item = impl std::fmt::Display>) -> String {
    let mut list = String::new();
    for item in items {
        write!(list, "{item},").expect("a string takes any text");
    }
    list.pop();
    list
}
