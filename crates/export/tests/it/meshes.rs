//! Builds source meshes, and reads exports back.

use std::collections::BTreeMap;
use std::f32::consts::{PI, TAU};
use std::io::{Cursor, Read as _};

use glam::Vec3;
use image::{DynamicImage, ImageFormat};
use serde_json::{Value, json};
use sn17_export::{Export, Outcome, Rebuild, Request, from_source};
use sn17_glb::{Document, Target, items};
use sn17_splat::MeshFormat;
use sn17_teams::model::mesh_export::ExportOptions;

pub(crate) const PLAIN: ExportOptions = ExportOptions {
    triangles: None,
    scale: None,
    origin: None,
    texture_size: None,
    texture_format: sn17_teams::model::mesh_export::TextureFormat::Auto,
    rebuild: false,
};

#[derive(Clone, Default)]
pub(crate) struct Shape {
    pub(crate) positions: Vec<[f32; 3]>,
    pub(crate) uvs: Vec<[f32; 2]>,
    pub(crate) indices: Vec<u32>,
}

pub(crate) struct Source(pub(crate) Document<'static>);

/// A closed box of 12 triangles from the origin to `corner`, without texture coordinates.
pub(crate) fn cuboid(corner: [f32; 3]) -> Shape {
    let vertex = |bits: usize| [0, 1, 2].map(|axis| if (bits >> axis) & 1 == 1 { corner[axis] } else { 0.0 });
    let quads = [[0, 2, 3, 1], [4, 5, 7, 6], [0, 1, 5, 4], [2, 6, 7, 3], [0, 4, 6, 2], [1, 3, 7, 5]];
    let indices = quads.into_iter().flat_map(|[a, b, c, d]| [a, b, c, a, c, d]).collect();
    Shape { positions: (0..8).map(vertex).collect(), uvs: Vec::new(), indices }
}

pub(crate) fn on_sphere([u, v]: [f32; 2]) -> Vec3 {
    Vec3::new((PI * v).sin() * (TAU * u).cos(), (PI * v).cos(), (PI * v).sin() * (TAU * u).sin())
}

/// A unit sphere of `2 * segments²` triangles, with one UV seam.
pub(crate) fn sphere(segments: u32) -> Shape {
    let mut shape = Shape::default();
    for row in 0..=segments {
        for column in 0..=segments {
            let [u, v] = [column, row].map(|step| step as f32 / segments as f32);
            let is_pole = row % segments == 0;
            let position = on_sphere([u % 1.0, v]);
            shape.positions.push(if is_pole { [0.0, position.y, 0.0] } else { position.into() });
            shape.uvs.push([u, v]);
            let [a, b] = [row, row + 1].map(|row| row * (segments + 1) + column);
            if row < segments && column < segments {
                shape.indices.extend([a, a + 1, b, a + 1, b + 1, b]);
            }
        }
    }
    shape
}

pub(crate) fn encoded(image: impl Into<DynamicImage>, format: ImageFormat) -> Vec<u8> {
    let mut file = Vec::new();
    image.into().write_to(Cursor::new(&mut file), format).unwrap();
    file
}

impl Source {
    pub(crate) fn empty() -> Self {
        let mut document = Document::default();
        document.json["scenes"] = json!([{ "nodes": [] }]);
        Self(document)
    }

    pub(crate) fn of(shape: &Shape) -> Self {
        let mut source = Self::empty();
        source.add_part("Part", shape, json!({}));
        source
    }

    /// Adds a mesh, and a node with these fields that shows the mesh.
    pub(crate) fn add_part(&mut self, name: &str, shape: &Shape, mut node: Value) {
        let mut attributes = json!({ "POSITION": self.0.add_floats(&shape.positions) });
        if !shape.uvs.is_empty() {
            attributes["TEXCOORD_0"] = self.0.add_floats(&shape.uvs).into();
        }
        let primitive = json!({ "attributes": attributes, "indices": self.0.add_indices(&shape.indices) });
        node["mesh"] = self.0.push("meshes", json!({ "primitives": [primitive] })).into();
        node["name"] = name.into();
        self.add_root(node);
    }

    pub(crate) fn add_root(&mut self, node: Value) -> usize {
        let index = self.0.push("nodes", node);
        self.0.json["scenes"][0]["nodes"].as_array_mut().unwrap().push(index.into());
        index
    }

    /// Returns a material's reference to the new texture.
    pub(crate) fn add_texture(&mut self, file: Vec<u8>) -> Value {
        let format = image::guess_format(&file).unwrap();
        let view = self.0.add_view(file, Target::Other);
        let image = self.0.push("images", json!({ "bufferView": view, "mimeType": format.to_mime_type() }));
        let mut texture = json!({ "source": image });
        if format == ImageFormat::WebP {
            texture = json!({ "extensions": { "EXT_texture_webp": texture } });
            self.0.json["extensionsUsed"] = json!(["EXT_texture_webp"]);
            self.0.json["extensionsRequired"] = json!(["EXT_texture_webp"]);
        }
        json!({ "index": self.0.push("textures", texture) })
    }

    pub(crate) fn set_material(&mut self, material: Value) {
        self.first_primitive()["material"] = self.0.push("materials", material).into();
    }

    /// Binds the first part to one joint, and adds an animation of that joint.
    pub(crate) fn add_rig(&mut self, vertex_count: usize, joint: Value) {
        let layout = sn17_glb::Layout {
            component_type: sn17_glb::ComponentType::U8,
            components: 4,
            normalized: false,
        };
        let joints = self.0.add_attribute(layout, vec![0; 4 * vertex_count]);
        let weights = self.0.add_floats(&vec![[1.0, 0.0, 0.0, 0.0]; vertex_count]);
        self.first_primitive()["attributes"]["JOINTS_0"] = joints.into();
        self.first_primitive()["attributes"]["WEIGHTS_0"] = weights.into();
        let joint = self.add_root(joint);
        self.0.json["nodes"][0]["skin"] = self.0.push("skins", json!({ "joints": [joint] })).into();
        let sampler = json!({
            "input": self.0.add_floats(&[[0.0], [1.5]]),
            "output": self.0.add_floats(&[[0.0; 3], [0.0, 7.0, 0.0]]),
        });
        let channel = json!({ "sampler": 0, "target": { "node": joint, "path": "translation" } });
        self.0.push("animations", json!({ "name": "Jump", "samplers": [sampler], "channels": [channel] }));
    }

    pub(crate) fn first_primitive(&mut self) -> &mut Value {
        &mut self.0.json["meshes"][0]["primitives"][0]
    }

    pub(crate) fn outcome(&self, format: MeshFormat, options: ExportOptions) -> anyhow::Result<Outcome> {
        from_source(&self.0.to_glb()?, Request { format, options, obj_name: Some("my prop.obj") })
    }

    pub(crate) fn export(&self, format: MeshFormat, options: ExportOptions) -> Export {
        let outcome = self.outcome(format, options).unwrap();
        let Outcome::Exported(export) = outcome else { panic!("{outcome:?}") };
        export
    }

    pub(crate) fn rebuild(&self, format: MeshFormat, options: ExportOptions) -> Rebuild {
        let Outcome::NeedsRebuild(rebuild) = self.outcome(format, options).unwrap() else {
            panic!("no rebuild")
        };
        rebuild
    }

    pub(crate) fn error(&self, format: MeshFormat, options: ExportOptions) -> String {
        format!("{:#}", self.outcome(format, options).map(drop).unwrap_err())
    }
}

pub(crate) fn warning_codes(export: &Export) -> Vec<&str> {
    export.warnings.iter().map(|warning| warning.code.as_str()).collect()
}

/// The values of an accessor.
pub(crate) fn values<const N: usize>(document: &Document<'_>, index: &Value) -> Vec<[f32; N]> {
    let accessor = document.accessor(index).unwrap();
    (0..accessor.count).map(|element| accessor.get(element)).collect()
}

pub(crate) fn triangles_per_mesh(document: &Document<'_>) -> Vec<usize> {
    let count = |primitive: &Value| document.accessor(&primitive["indices"]).unwrap().count / 3;
    document.list("meshes").iter().map(|mesh| items(&mesh["primitives"]).iter().map(count).sum()).collect()
}

/// The numbers in the lines of an OBJ that start with `keyword`.
pub(crate) fn obj_values(obj: &[u8], keyword: &str) -> Vec<Vec<f32>> {
    let lines =
        str::from_utf8(obj).unwrap().lines().filter_map(|line| line.strip_prefix(keyword)?.strip_prefix(' '));
    lines.map(|line| line.split(' ').map(|number| number.parse().unwrap()).collect()).collect()
}

/// Asserts the bounds of a GLB's scene, which the OBJ writer flattens.
#[track_caller]
pub(crate) fn assert_bounds(glb: &[u8], expected: [[f32; 3]; 2], tolerance: f32) {
    let request = Request { format: MeshFormat::Obj, options: PLAIN, obj_name: None };
    let Ok(Outcome::Exported(obj)) = from_source(glb, request) else { panic!("the file cannot be read") };
    let points: Vec<Vec3> =
        obj_values(&obj.file, "v").iter().map(|values| Vec3::from_slice(values)).collect();
    let min = points.iter().copied().fold(Vec3::MAX, Vec3::min);
    let max = points.iter().copied().fold(Vec3::MIN, Vec3::max);
    let is_close =
        min.abs_diff_eq(expected[0].into(), tolerance) && max.abs_diff_eq(expected[1].into(), tolerance);
    assert!(is_close, "{min} to {max}");
}

pub(crate) fn unzip(archive: &[u8]) -> BTreeMap<String, Vec<u8>> {
    let mut archive = zip::ZipArchive::new(Cursor::new(archive)).unwrap();
    let names: Vec<String> = (0..archive.len()).map(|index| name_at(&mut archive, index)).collect();
    let read = |(index, name)| {
        let mut content = Vec::new();
        archive.by_index(index).unwrap().read_to_end(&mut content).unwrap();
        (name, content)
    };
    names.into_iter().enumerate().map(read).collect()
}

fn name_at(archive: &mut zip::ZipArchive<Cursor<&[u8]>>, index: usize) -> String {
    String::from_utf8_lossy(archive.by_index(index).unwrap().name_raw()).into_owned()
}
