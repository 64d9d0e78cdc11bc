//! USDZ with `UsdPreviewSurface` materials. The layer has one statement per line, because three.js parses it line by line.

use std::fmt::{self, Write as _};

use glam::{Vec2, Vec3, Vec4};
use sn17_wire::v1::Warning;

use super::baked_colors::BakedColors;
use super::maps::{COLOR, Maps, Recipe};
use super::names::Names;
use crate::material::{Alpha, Map, Material, Wrap};
use crate::parts::{Part, Parts};

const HEADER: &str = r#"#usda 1.0
(
    defaultPrim = "Object"
    metersPerUnit = 1
    upAxis = "Y"
)

def Xform "Object" (
    kind = "component"
)
{
"#;

const UVS: &str = "texCoord2f[] primvars:st";
const PER_VERTEX: &str = "vertex";
const PER_CORNER: &str = "faceVarying";
const BAKED_FILE: &str = "vertex_colors.png";

/// The shaders of one material.
struct Network<'a, 'b> {
    maps: &'a mut Maps<'b>,
    /// The material's path in the layer.
    path: String,
    /// The inputs of the surface shader.
    inputs: String,
    /// The shaders that those inputs are connected to.
    shaders: String,
}

/// A texture shader, whose output is `texel * scale + bias`.
struct Texture {
    role: &'static str,
    map: Map,
    scale: Vec4,
    bias: Vec4,
    is_srgb: bool,
    needs_alpha: bool,
}

pub(super) fn write(
    parts: &Parts,
    baked: Option<&BakedColors>,
    mut maps: Maps<'_>,
    warnings: &mut Vec<Warning>,
) -> anyhow::Result<Vec<u8>> {
    let mut names = Names::default();
    let material_names: Vec<String> = parts
        .materials
        .iter()
        .map(|material| names.unique(&material.name, "Material", is_identifier))
        .collect();
    let mut has_vertex_colors = vec![false; parts.materials.len()];
    let mut layer = HEADER.to_owned();
    for (number, part) in parts.parts.iter().enumerate() {
        let baked_uvs = baked.map_or(&[][..], |baked| &baked.corner_uvs[number]);
        let name = names.unique(&part.name, "Mesh", is_identifier);
        write_mesh(
            &mut layer,
            &name,
            part,
            baked_uvs,
            &parts.materials[part.material],
            &material_names[part.material],
        )?;
        has_vertex_colors[part.material] |= !part.colors.is_empty();
    }
    for (number, (material, name)) in parts.materials.iter().zip(&material_names).enumerate() {
        let path = format!("/Object/{name}");
        let mut network = Network { maps: &mut maps, path, inputs: String::new(), shaders: String::new() };
        let is_baked = baked.is_some_and(|baked| baked.is_baked[number]);
        if is_baked {
            network.add_baked_color()?;
        } else {
            network.add_color(material, has_vertex_colors[number])?;
        }
        network.add_opacity_and_emission(material)?;
        network.add_finish(material)?;
        network.write(&mut layer, name, is_baked || material.has_maps())?;
    }
    layer.push_str("}\n");
    warnings.extend(maps.growth_warning());
    maps.files.extend(baked.map(|baked| (BAKED_FILE.to_owned(), baked.png.clone())));
    Ok(crate::mesh::write_usdz(layer, maps.files)?)
}

const fn is_identifier(letter: char) -> bool {
    letter.is_ascii_alphanumeric()
}

fn write_mesh(
    layer: &mut String,
    name: &str,
    part: &Part,
    baked_uvs: &[Vec2],
    material: &Material,
    material_name: &str,
) -> fmt::Result {
    writeln!(
        layer,
        "    def Mesh \"{name}\" (\n        prepend apiSchemas = [\"MaterialBindingAPI\"]\n    )\n    {{"
    )?;
    let min = part.positions.iter().copied().fold(Vec3::MAX, Vec3::min);
    let max = part.positions.iter().copied().fold(Vec3::MIN, Vec3::max);
    writeln!(layer, "        float3[] extent = [{},{}]", Tuple(&min.to_array()), Tuple(&max.to_array()))?;
    write_array(layer, "int[] faceVertexCounts", &part.triangles, None, |text, _| text.write_char('3'))?;
    let corners = part.triangles.as_flattened();
    write_array(layer, "int[] faceVertexIndices", corners, None, |text, corner| write!(text, "{corner}"))?;
    write_array(layer, "point3f[] points", &part.positions, None, |text, Vec3 { x, y, z }| {
        write!(text, "({x},{y},{z})")
    })?;
    write_array(layer, "normal3f[] normals", &part.normals, Some(PER_VERTEX), write_rounded)?;
    if baked_uvs.is_empty() {
        write_array(layer, UVS, &part.uvs, Some(PER_VERTEX), write_uv)?;
    } else {
        write_array(layer, UVS, baked_uvs, Some(PER_CORNER), write_uv)?;
        // Without indices, a reader that ignores the interpolation would look the coordinates up by vertex.
        let indices: Vec<usize> = (0..baked_uvs.len()).collect();
        write_array(layer, "int[] primvars:st:indices", &indices, None, |text, index| {
            write!(text, "{index}")
        })?;
    }
    let colors: Vec<Vec3> = part.colors.iter().map(|color| *color * material.color.truncate()).collect();
    write_array(layer, "color3f[] primvars:displayColor", &colors, Some(PER_VERTEX), write_rounded)?;
    if material.is_double_sided {
        writeln!(layer, "        uniform bool doubleSided = 1")?;
    }
    writeln!(layer, "        uniform token subdivisionScheme = \"none\"")?;
    writeln!(layer, "        rel material:binding = </Object/{material_name}>\n    }}\n")
}

/// USD's texture coordinates start at the bottom left corner.
fn write_uv(text: &mut String, Vec2 { x, y }: &Vec2) -> fmt::Result {
    write!(text, "({x:.5},{:.5})", 1.0 - y)
}

fn write_rounded(text: &mut String, Vec3 { x, y, z }: &Vec3) -> fmt::Result {
    write!(text, "({x:.4},{y:.4},{z:.4})")
}

/// Writes nothing for an empty array.
fn write_array<T>(
    layer: &mut String,
    declaration: &str,
    values: &[T],
    interpolation: Option<&str>,
    write_value: fn(&mut String, &T) -> fmt::Result,
) -> fmt::Result {
    if values.is_empty() {
        return Ok(());
    }
    write!(layer, "        {declaration} = [")?;
    for value in values {
        write_value(layer, value)?;
        layer.push(',');
    }
    layer.pop();
    match interpolation {
        Some(name) => writeln!(layer, "] (\n            interpolation = \"{name}\"\n        )"),
        None => writeln!(layer, "]"),
    }
}

fn reads_alpha(material: &Material) -> bool {
    material.alpha != Alpha::Opaque && material.color_map.is_some()
}

impl Texture {
    const fn data(role: &'static str, map: Map, scale: Vec4) -> Self {
        Self { role, map, scale, bias: Vec4::ZERO, is_srgb: false, needs_alpha: false }
    }
}

impl Network<'_, '_> {
    fn add_color(&mut self, material: &Material, has_vertex_colors: bool) -> anyhow::Result<()> {
        if let Some(map) = material.color_map {
            let texture = Texture::data(COLOR, map, material.color);
            self.add_texture(&Texture { is_srgb: true, needs_alpha: reads_alpha(material), ..texture })?;
            self.connect("color3f inputs:diffuseColor", COLOR, "rgb")?;
        } else if has_vertex_colors {
            self.add_reader("vertexColor", "float3", "displayColor")?;
            self.connect("color3f inputs:diffuseColor", "vertexColor", "result")?;
        } else {
            self.set("color3f inputs:diffuseColor", Tuple(&material.color.truncate().to_array()))?;
        }
        Ok(())
    }

    fn add_baked_color(&mut self) -> fmt::Result {
        // The file is not one of the document's images, so the image's index is unused.
        let map = Map { image: 0, wrap: [Wrap::Clamp; 2] };
        self.add_sampler(&Texture { is_srgb: true, ..Texture::data(COLOR, map, Vec4::ONE) }, BAKED_FILE)?;
        self.connect("color3f inputs:diffuseColor", COLOR, "rgb")
    }

    fn add_opacity_and_emission(&mut self, material: &Material) -> anyhow::Result<()> {
        if reads_alpha(material) {
            self.connect("float inputs:opacity", COLOR, "a")?;
        } else {
            self.set("float inputs:opacity", material.color.w)?;
        }
        if let Alpha::Mask { cutoff } = material.alpha {
            self.set("float inputs:opacityThreshold", cutoff)?;
        }
        match material.emission_map {
            Some(map) => {
                let texture = Texture::data("emission", map, material.emission.extend(1.0));
                self.add_texture(&Texture { is_srgb: true, ..texture })?;
                Ok(self.connect("color3f inputs:emissiveColor", "emission", "rgb")?)
            }
            None => Ok(self.set("color3f inputs:emissiveColor", Tuple(&material.emission.to_array()))?),
        }
    }

    fn add_finish(&mut self, material: &Material) -> anyhow::Result<()> {
        if let Some(map) = material.metallic_roughness_map {
            let scale = Vec4::new(1.0, material.roughness, material.metallic, 1.0);
            self.add_texture(&Texture::data("metallicRoughness", map, scale))?;
            self.connect("float inputs:roughness", "metallicRoughness", "g")?;
            self.connect("float inputs:metallic", "metallicRoughness", "b")?;
        } else {
            self.set("float inputs:roughness", material.roughness)?;
            self.set("float inputs:metallic", material.metallic)?;
        }
        if let Some(map) = material.normal_map {
            let texture = Texture::data("normal", map, Vec4::new(2.0, 2.0, 2.0, 1.0));
            self.add_texture(&Texture { bias: Vec4::new(-1.0, -1.0, -1.0, 0.0), ..texture })?;
            self.connect("normal3f inputs:normal", "normal", "rgb")?;
        }
        if let Some(map) = material.occlusion_map {
            self.add_texture(&Texture::data("occlusion", map, Vec4::ONE))?;
            self.connect("float inputs:occlusion", "occlusion", "r")?;
        }
        Ok(())
    }

    fn set(&mut self, input: &str, value: impl fmt::Display) -> fmt::Result {
        writeln!(self.inputs, "            {input} = {value}")
    }

    fn connect(&mut self, input: &str, shader: &str, output: &str) -> fmt::Result {
        writeln!(self.inputs, "            {input}.connect = <{}/{shader}.outputs:{output}>", self.path)
    }

    fn add_reader(&mut self, name: &str, value_type: &str, primvar: &str) -> fmt::Result {
        write!(
            self.shaders,
            r#"
        def Shader "{name}"
        {{
            uniform token info:id = "UsdPrimvarReader_{value_type}"
            string inputs:varname = "{primvar}"
            {value_type} outputs:result
        }}
"#
        )
    }

    fn add_texture(&mut self, texture: &Texture) -> anyhow::Result<()> {
        let Texture { role, map, needs_alpha, .. } = *texture;
        let file = self.maps.add(map.image, Recipe::Whole { needs_alpha }, role)?;
        Ok(self.add_sampler(texture, &file)?)
    }

    fn add_sampler(&mut self, texture: &Texture, file: &str) -> fmt::Result {
        let Texture { role, map, scale, bias, is_srgb, .. } = *texture;
        let color_space = if is_srgb { "sRGB" } else { "raw" };
        let [wrap_s, wrap_t] = map.wrap.map(|wrap| match wrap {
            Wrap::Repeat => "repeat",
            Wrap::Mirror => "mirror",
            Wrap::Clamp => "clamp",
        });
        write!(
            self.shaders,
            r#"
        def Shader "{role}"
        {{
            uniform token info:id = "UsdUVTexture"
            asset inputs:file = @{file}@
            token inputs:sourceColorSpace = "{color_space}"
            float2 inputs:st.connect = <{path}/coordinates.outputs:result>
            token inputs:wrapS = "{wrap_s}"
            token inputs:wrapT = "{wrap_t}"
            float4 inputs:scale = {scale}
            float4 inputs:bias = {bias}
            float outputs:r
            float outputs:g
            float outputs:b
            float outputs:a
            float3 outputs:rgb
        }}
"#,
            path = self.path,
            scale = Tuple(&scale.to_array()),
            bias = Tuple(&bias.to_array()),
        )
    }

    fn write(mut self, layer: &mut String, name: &str, has_maps: bool) -> fmt::Result {
        if has_maps {
            self.add_reader("coordinates", "float2", "st")?;
        }
        let Self { path, inputs, shaders, .. } = self;
        write!(
            layer,
            r#"    def Material "{name}"
    {{
        token outputs:surface.connect = <{path}/surface.outputs:surface>

        def Shader "surface"
        {{
            uniform token info:id = "UsdPreviewSurface"
{inputs}            token outputs:surface
        }}
{shaders}    }}
"#
        )
    }
}

/// A USD vector, such as `(1,0.5,0)`.
struct Tuple<'a>(&'a [f32]);

impl fmt::Display for Tuple<'_> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let components: Vec<String> = self.0.iter().map(f32::to_string).collect();
        write!(formatter, "({})", components.join(","))
    }
}
