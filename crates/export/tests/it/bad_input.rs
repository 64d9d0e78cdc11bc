//! A damaged or hostile file gives an error that names the cause, and never a panic.

use image::{ImageFormat, RgbImage};
use serde_json::{Value, json};
use sn17_export::{Request, from_source};
use sn17_glb::Document;
use sn17_splat::MeshFormat::{self, Glb, Obj};
use sn17_teams::model::mesh_export::{ExportOptions, Origin};

use crate::meshes::{PLAIN, Shape, Source, cuboid, encoded, sphere};

const MOVED: ExportOptions = ExportOptions { origin: Some(Origin::Base), ..PLAIN };

#[test]
fn an_unknown_required_extension_is_named_and_metadata_is_removed() {
    let mut source = Source::of(&cuboid([1.0; 3]));
    source.0.json["asset"]["extras"] = json!({ "api_key": "made-up" });
    source.0.json["extensionsUsed"] = json!(["ACME_voxels"]);
    let document = Document::parse(&source.export(Glb, MOVED).file).unwrap().json.to_string();
    assert!(!document.contains("made-up") && !document.contains("ACME"));

    source.0.json["extensionsRequired"] = json!(["ACME_voxels"]);
    assert!(source.error(Glb, MOVED).contains("`ACME_voxels`"));
}

fn repeated(mut source: Source, copies: usize) -> Source {
    let translations =
        source.0.push("accessors", json!({ "componentType": 5126, "type": "VEC3", "count": copies }));
    source.0.json["nodes"][0]["extensions"] =
        json!({ "EXT_mesh_gpu_instancing": { "attributes": { "TRANSLATION": translations } } });
    source
}

#[test]
fn a_small_file_cannot_describe_unlimited_work() {
    let crates = |copies| repeated(Source::of(&cuboid([1.0; 3])), copies);
    assert_eq!(crates(1000).export(Glb, MOVED).triangles, 12_000);
    assert!(crates(1_000_001).error(Glb, MOVED).contains("over 1000000 parts"));
    assert!(repeated(Source::of(&sphere(40)), 50_000).error(Glb, MOVED).contains("counting every instance"));
    assert!(repeated(Source::of(&sphere(40)), 938).error(Obj, PLAIN).contains("over 3000000 triangles"));
}

#[test]
fn a_cycle_and_an_index_out_of_range_are_errors() {
    let mut cyclic = Source::of(&cuboid([1.0; 3]));
    cyclic.0.json["nodes"][0]["children"] = json!([0]);
    assert!(cyclic.error(Glb, MOVED).contains("cycle"));
    let mut shape = cuboid([1.0; 3]);
    shape.indices[5] = 8;
    assert!(Source::of(&shape).error(Obj, PLAIN).contains("a vertex that does not exist"));
}

fn pointers(value: &Value, path: &str, found: &mut Vec<String>) {
    let fields = value.as_object().into_iter().flatten().map(|(name, field)| (name.clone(), field));
    let items =
        value.as_array().into_iter().flatten().enumerate().map(|(index, item)| (index.to_string(), item));
    for (step, child) in fields.chain(items) {
        found.push(format!("{path}/{step}"));
        pointers(child, &format!("{path}/{step}"), found);
    }
}

/// The same file with other JSON, which the writer might refuse.
fn with_json(glb: &[u8], json: &Value) -> Vec<u8> {
    let old_length = u32::from_le_bytes(glb[12..16].try_into().unwrap()) as usize;
    let text = json.to_string();
    let length = u32::try_from(text.len()).unwrap().to_le_bytes();
    [&glb[..12], &length, b"JSON", text.as_bytes(), &glb[20 + old_length..]].concat()
}

#[test]
fn no_wrong_value_in_the_json_causes_a_panic() {
    let shape = sphere(8);
    let mut source = Source::of(&shape);
    source.add_rig(shape.positions.len(), json!({ "rotation": [0, 0, 0, 1] }));
    let texture = source.add_texture(encoded(RgbImage::new(2, 2), ImageFormat::WebP));
    source.set_material(json!({ "pbrMetallicRoughness": { "baseColorTexture": texture } }));
    let glb = source.0.to_glb().unwrap();
    let json = Document::parse(&glb).unwrap().json;
    let mut places = Vec::new();
    pointers(&json, "", &mut places);
    let wrong_values =
        [json!(null), json!(0), json!(1), json!(u64::MAX), json!(-1e300), json!([]), json!({})];
    let options = ExportOptions { triangles: Some(100), ..MOVED };
    let mut formats = MeshFormat::ALL.iter().copied().cycle();
    let mut errors = 0;
    for place in &places {
        for wrong in &wrong_values {
            let mut damaged = json.clone();
            *damaged.pointer_mut(place).unwrap() = wrong.clone();
            let file = with_json(&glb, &damaged);
            let request = Request { format: formats.next().unwrap(), options, obj_name: None };
            let outcome = std::panic::catch_unwind(|| from_source(&file, request).is_err());
            errors += usize::from(outcome.unwrap_or_else(|_| panic!("{place} = {wrong}")));
        }
    }
    assert!((places.len()..places.len() * wrong_values.len()).contains(&errors), "{errors} errors");
}

#[test]
fn many_vertices_at_one_point_are_not_simplified() {
    let uvs: Vec<[f32; 2]> = (0..30_000_u16).map(|number| [number.into(), 0.0]).collect();
    let mut source =
        Source::of(&Shape { positions: vec![[0.5; 3]; 30_000], uvs, indices: (0..30_000).collect() });
    source.add_part("Crate", &cuboid([1.0; 3]), json!({}));
    let options = ExportOptions { triangles: Some(100), ..PLAIN };
    assert!(format!("{:?}", source.rebuild(Glb, options)).contains("Budget(100)"));
}

#[test]
fn a_vertex_attribute_cannot_be_a_matrix_or_declare_any_length() {
    for (shape, count, cause) in [("MAT4", 8, "is a matrix"), ("VEC3", 16_000_001, "over 16000000 vertices")]
    {
        let mut source = Source::of(&cuboid([1.0; 3]));
        source.0.json["accessors"][0] = json!({ "componentType": 5126, "type": shape, "count": count });
        assert!(source.error(Glb, MOVED).contains(cause), "{cause}");
    }
}
