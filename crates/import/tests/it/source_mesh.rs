//! OBJ, PLY, `.gltf` and compressed files as source meshes.

use std::io::Cursor;
use std::path::Path;

use glam::Vec3;
use image::{ImageFormat, RgbImage, RgbaImage};
use serde_json::{Value, json};
use sn17_glb::Document;
use sn17_import::{Up, UpAxes, source_glb, source_glb_with_notes};
use tempfile::TempDir;

use crate::read::{BLUE, GREEN, RED, assert_colours, colour_at, read, read_in, texture};

const MAPPED_SQUARE: &str = "mtllib a.mtl\nv 0 0 0\nv 1 0 0\nv 1 1 0\nv 0 1 0\nvt 0 0\nvt 1 0\nvt 1 1\nvt 0 1\n\
                             usemtl wood\nf 1/1 2/2 3/3 4/4\n";

fn folder_with(files: &[(&str, &[u8])]) -> TempDir {
    let folder = tempfile::tempdir().unwrap();
    for (name, content) in files {
        std::fs::write(folder.path().join(name), content).unwrap();
    }
    folder
}

fn converted(file: impl AsRef<[u8]>, folder: Option<&Path>) -> Vec<u8> {
    source_glb(file.as_ref(), folder, UpAxes::default()).unwrap()
}

/// A PNG whose left and right halves have these colours.
fn halves(left: [u8; 3], right: [u8; 3]) -> Vec<u8> {
    let mut file = Vec::new();
    let image = RgbImage::from_fn(32, 32, |x, _| if x < 16 { left } else { right }.into());
    image.write_to(&mut Cursor::new(&mut file), ImageFormat::Png).unwrap();
    file
}

/// An attribute of a mesh's first primitive, for each corner.
fn corners(document: &Document<'_>, mesh: usize, attribute: &str) -> Vec<[f32; 3]> {
    let primitive = &document.json["meshes"][mesh]["primitives"][0];
    let values = document.accessor(&primitive["attributes"][attribute]).unwrap();
    let indices = document.accessor(&primitive["indices"]).unwrap().indices().unwrap();
    indices.into_iter().map(|index| values.get(index as usize)).collect()
}

fn image_of(document: &Document<'_>, texture: &Value) -> RgbaImage {
    let source = &document.item("textures", &texture["index"]).unwrap()["source"];
    let file = document.image_file(document.item("images", source).unwrap()).unwrap();
    image::load_from_memory(&file).unwrap().into_rgba8()
}

#[test]
fn an_obj_keeps_its_scale_origin_parts_and_normals_and_is_made_upright() {
    let obj = "v 0 0 1\nv 2 0 1\nv 0 0 4\nvn 0 -2 0\nvn 1 0 0\no seat\nf 1//1 2//1 3//1\ng back\nf 1//1 2//1 3//1\n\
               f 3//2 2//2 1//2\no seat\nf 1//1 2//1 3//1\n";
    let glb = source_glb(obj.as_bytes(), None, Some(Up::Z).into()).unwrap();
    let document = Document::parse(&glb).unwrap();
    assert_eq!(document.json["nodes"], json!([{ "mesh": 0, "name": "seat" }, { "mesh": 1, "name": "back" }]));
    assert_eq!(
        corners(&document, 0, "POSITION"),
        [[0.0, 1.0, 0.0], [2.0, 1.0, 0.0], [0.0, 4.0, 0.0]].repeat(2)
    );
    assert_eq!(corners(&document, 1, "NORMAL"), [[[0.0, 0.0, 1.0]; 3], [[1.0, 0.0, 0.0]; 3]].concat());
}

#[test]
fn incomplete_normals_are_left_out() {
    for faces in ["f 1//1 2//1 3//1\nf 3 2 1", "f 1//1 2//1 3//2"] {
        let glb = converted(format!("v 0 0 0\nv 1 0 0\nv 0 1 0\nvn 0 0 1\n{faces}"), None);
        let json = Document::parse(&glb).unwrap().json;
        assert_eq!(json["meshes"][0]["primitives"][0]["attributes"], json!({ "POSITION": 0 }));
    }
}

#[test]
fn vertex_colours_become_linear_and_look_the_same() {
    let obj = "v 0 0 0 0.5 0 1\nv 1 0 0 1 0 0\nv 1 1 0 1 1 0\nv 0 1 0 0 0.5 0\nf 1 2 3 4\n";
    let glb = converted(obj, None);
    let document = Document::parse(&glb).unwrap();
    assert!(Vec3::from(corners(&document, 0, "COLOR_0")[0]).abs_diff_eq(Vec3::new(0.214, 0.0, 1.0), 1e-3));
    assert_eq!(document.json["materials"][0]["pbrMetallicRoughness"]["metallicFactor"], 0.0);
    let splats = read(obj);
    let expected =
        [(-0.25, 0.25), (0.25, 0.25), (-0.25, -0.25)].map(|(x, y)| colour_at(&splats, x, y).unwrap());
    assert_colours(&read(&glb), expected);
}

#[test]
fn a_ply_in_map_coordinates_keeps_its_position_and_normals() {
    let properties =
        ["x", "y", "z", "nx", "ny", "nz"].map(|name| format!("property double {name}\n")).concat();
    let ply = format!(
        "ply\nformat ascii 1.0\nelement vertex 4\n{properties}element face 2\nproperty list uchar int vertex_indices\n\
         end_header\n5000000 0 0 0 0 1\n5000000.125 0 0 0 0 1\n5000000 1 0 0 0 0\nnan 0 0 0 0 1\n3 0 1 2\n3 0 1 3\n"
    );
    let glb = converted(ply, None);
    let document = Document::parse(&glb).unwrap();
    assert_eq!(document.json["nodes"][0]["translation"], json!([5e6, 0.0, 0.0]));
    assert_eq!(corners(&document, 0, "POSITION"), [[0.0, 0.0, 0.0], [0.125, 0.0, 0.0], [0.0, 1.0, 0.0]]);
    assert_eq!(corners(&document, 0, "NORMAL"), [[0.0, 0.0, 1.0]; 3]);
}

#[test]
fn the_maps_of_an_mtl_are_embedded_and_show_in_the_splats() {
    let mtl = "newmtl wood\nmap_Kd c.webp\nmap_Bump -bm 0.5 n.png\nmap_Ke e.png\nmap_d d.png\nmap_Pr d.png\nmap_Pm e.png\n";
    let folder = folder_with(&[
        ("a.mtl", mtl.as_bytes()),
        ("c.webp", &texture(ImageFormat::WebP)),
        ("n.png", &halves([128, 128, 255], [128, 128, 255])),
        ("e.png", &halves([0, 90, 9], [0; 3])),
        ("d.png", &halves([255; 3], [0; 3])),
    ]);
    let glb = converted(MAPPED_SQUARE, Some(folder.path()));
    let document = Document::parse(&glb).unwrap();
    let material = &document.json["materials"][0];
    let pbr = &material["pbrMetallicRoughness"];
    assert_eq!([&material["name"], &material["alphaMode"]], ["wood", "BLEND"]);
    assert_eq!(material["normalTexture"]["scale"], 0.5);
    assert_eq!(material["emissiveFactor"], json!([1.0, 1.0, 1.0]));
    assert_eq!(image_of(&document, &material["emissiveTexture"]).get_pixel(0, 0).0, [0, 90, 9, 255]);
    assert_eq!(image_of(&document, &pbr["baseColorTexture"]).get_pixel(31, 0).0, [0, 255, 0, 0]);
    assert_eq!(image_of(&document, &pbr["metallicRoughnessTexture"]).get_pixel(0, 0).0, [255, 255, 9, 255]);

    let (splats, notes) = read_in(Some(folder.path()), MAPPED_SQUARE).unwrap();
    assert!(splats == read(&glb) && notes.is_empty(), "{notes}");
    assert_eq!(colour_at(&splats, 0.25, 0.25), None);
}

#[test]
fn a_map_that_cannot_be_used_is_left_out_with_a_note() {
    for (statement, words) in [
        ("bump h.png", "`h.png` is not a normal map"),
        ("Ke 1 1 1\nmap_Ke ../lost.png", "`lost.png` is not beside the mesh"),
        ("map_d a.mtl", "not a readable PNG"),
    ] {
        let mtl = format!("newmtl wood\nmap_Kd c.png\n{statement}\n");
        let folder = folder_with(&[
            ("a.mtl", mtl.as_bytes()),
            ("c.png", &texture(ImageFormat::Png)),
            ("h.png", &halves([0; 3], [200; 3])),
        ]);
        let (glb, notes) =
            source_glb_with_notes(MAPPED_SQUARE.as_bytes(), Some(folder.path()), UpAxes::default()).unwrap();
        assert!(notes.concat().contains(words), "{notes:?}");
        assert_eq!(Document::parse(&glb).unwrap().list("images").len(), 1);
        assert_colours(&read(&glb), [RED, GREEN, BLUE]);
    }
}

#[test]
fn parts_beyond_the_limit_are_joined() {
    for (parts, nodes) in [(4096, 4096), (4097, 1)] {
        let groups: Vec<String> = (0..parts).map(|part| format!("g part{part}\nf 1 2 3\n")).collect();
        let glb = converted(format!("v 0 0 0\nv 1 0 0\nv 0 1 0\n{}", groups.concat()), None);
        assert_eq!(Document::parse(&glb).unwrap().list("nodes").len(), nodes);
    }
}

#[test]
fn a_compressed_gltf_with_side_files_is_read_and_becomes_a_plain_glb() {
    let stream = include_bytes!("../../../../tests/fixtures/compressed/square.drc");
    let ktx2 = include_bytes!("../../../../tests/fixtures/compressed/uastc.ktx2");
    let folder = folder_with(&[("a b.bin", stream), ("a.ktx2", ktx2)]);
    let attributes = json!({ "POSITION": 0, "TEXCOORD_0": 1 });
    let draco = json!({ "KHR_draco_mesh_compression": { "bufferView": 0, "attributes": attributes } });
    let gltf = json!({
        "asset": { "version": "2.0", "extras": { "api_key": "made-up" } },
        "extensionsUsed": ["KHR_draco_mesh_compression", "KHR_texture_basisu"],
        "scenes": [{ "nodes": [0] }], "nodes": [{ "mesh": 0 }],
        "meshes": [{ "primitives": [{ "attributes": attributes, "material": 0, "extensions": draco }] }],
        "materials": [{ "pbrMetallicRoughness": { "baseColorTexture": { "index": 0 } } }],
        "textures": [{ "extensions": { "KHR_texture_basisu": { "source": 0 } } }], "images": [{ "uri": "a.ktx2" }],
        "accessors": [{ "componentType": 5126, "type": "VEC3", "count": 4 }, { "componentType": 5126, "type": "VEC2", "count": 4 }],
        "bufferViews": [{ "buffer": 0, "byteLength": stream.len() }],
        "buffers": [{ "byteLength": stream.len(), "uri": "a%20b.bin" }],
    })
    .to_string();
    assert_colours(&read_in(Some(folder.path()), &gltf).unwrap().0, [RED, GREEN, BLUE]);

    let glb = converted(&gltf, Some(folder.path()));
    let json = Document::parse(&glb).unwrap().json.to_string();
    assert!(["KHR_", "made-up", "uri"].iter().all(|word| !json.contains(word)), "{json}");
    assert_colours(&read(&glb), [RED, GREEN, BLUE]);
    assert!(converted(&glb, None) == glb);

    let message = format!("{:#}", source_glb(gltf.as_bytes(), None, UpAxes::default()).unwrap_err());
    assert!(message.contains("needs the file `a b.bin`"), "{message}");
}

#[test]
fn other_files_are_rejected_with_the_cause() {
    let splats =
        json!({ "meshes": [{ "primitives": [{ "extensions": { "KHR_gaussian_splatting": {} } }] }] })
            .to_string();
    let unknown = json!({ "asset": { "version": "2.0" }, "extensionsRequired": ["OWN_graph"] }).to_string();
    for (file, words) in [
        ("hello", "not a mesh"),
        ("v 0 0 0\n", "no faces"),
        (&splats, "holds splats"),
        (&unknown, "`OWN_graph`"),
    ] {
        let message = format!("{:#}", source_glb(file.as_bytes(), None, UpAxes::default()).unwrap_err());
        assert!(message.contains(words), "{message}");
    }
}
