//! Binary glTF 2.0 with one textured primitive and no extension.

use std::io;

use serde_json::json;
use sn17_glb::Container;

use super::bounds;
use crate::mesh::Mesh;

// The specification's numbers.
const FLOAT: u32 = 5126;
const UNSIGNED_INT: u32 = 5125;
const VERTICES: u32 = 34962;
const INDICES: u32 = 34963;
const LINEAR: u32 = 9729;
const LINEAR_MIPMAP_LINEAR: u32 = 9987;
const CLAMP_TO_EDGE: u32 = 33071;

pub(super) fn encode(mesh: &Mesh) -> io::Result<Vec<u8>> {
    let places = mesh.placed();
    let mut parts: [Vec<u8>; 5] = Default::default();
    for corner in &mesh.atlas.corners {
        let vertex = corner.vertex as usize;
        let numbers: [&[f32]; 3] = [places[vertex].as_ref(), &corner.normal, &corner.uv];
        for (part, numbers) in parts.iter_mut().zip(numbers) {
            numbers.iter().for_each(|number| part.extend(number.to_le_bytes()));
        }
    }
    mesh.atlas.triangles.as_flattened().iter().for_each(|corner| parts[3].extend(corner.to_le_bytes()));
    parts[4].clone_from(&mesh.jpeg);

    let mut views = Vec::new();
    let mut offset = 0;
    for (part, target) in
        parts.iter().zip([Some(VERTICES), Some(VERTICES), Some(VERTICES), Some(INDICES), None])
    {
        let mut view = json!({ "buffer": 0, "byteOffset": offset, "byteLength": part.len() });
        if let Some(target) = target {
            view["target"] = target.into();
        }
        views.push(view);
        offset += part.len();
    }
    let ((low, high), count) = (bounds(&places), mesh.atlas.corners.len());
    let mut description = json!({
        "asset": { "version": "2.0", "generator": "sn17" },
        "scene": 0,
        "scenes": [{ "nodes": [0] }],
        "nodes": [{ "name": "Object", "mesh": 0 }],
        "meshes": [{ "name": "Object", "primitives": [
            { "attributes": { "POSITION": 0, "NORMAL": 1, "TEXCOORD_0": 2 }, "indices": 3, "material": 0 },
        ] }],
        // The default is metal, which looks black without an environment to mirror.
        "materials": [{ "name": "Colours", "pbrMetallicRoughness": {
            "baseColorTexture": { "index": 0 }, "metallicFactor": 0, "roughnessFactor": 1,
        } }],
        "textures": [{ "source": 0, "sampler": 0 }],
        "samplers": [
            { "magFilter": LINEAR, "minFilter": LINEAR_MIPMAP_LINEAR, "wrapS": CLAMP_TO_EDGE, "wrapT": CLAMP_TO_EDGE },
        ],
        "images": [{ "name": "Colours", "bufferView": 4, "mimeType": "image/jpeg" }],
        "accessors": [
            { "bufferView": 0, "componentType": FLOAT, "count": count, "type": "VEC3",
              "min": low.to_array(), "max": high.to_array() },
            { "bufferView": 1, "componentType": FLOAT, "count": count, "type": "VEC3" },
            { "bufferView": 2, "componentType": FLOAT, "count": count, "type": "VEC2" },
            { "bufferView": 3, "componentType": UNSIGNED_INT, "count": 3 * mesh.atlas.triangles.len(), "type": "SCALAR" },
        ],
        "bufferViews": views,
        "buffers": [{ "byteLength": offset }],
    });
    if let Some(warning) = mesh.warning() {
        description["asset"]["extras"] = json!({ "warning": warning });
    }
    let (json, binary) = (description.to_string(), parts.concat());
    Container { json: json.as_bytes(), binary: Some(&binary) }.to_glb().map_err(io::Error::other)
}
