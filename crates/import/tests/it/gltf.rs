//! glTF: textures, colours, materials and nodes.

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use glam::Vec3;
use image::ImageFormat;
use serde_json::{Value, json};

use crate::read::{BLUE, GREEN, RED, assert_colours, assert_refused, colour_at, read, read_in, texture};

fn uri(bytes: &[u8]) -> String {
    format!("data:application/octet-stream;base64,{}", BASE64_STANDARD.encode(bytes))
}

/// Interleaved positions, texture coordinates and colours, then indices.
fn data() -> Vec<u8> {
    let corners = [[0.0_f32, 0.0], [1.0, 0.0], [1.0, 1.0], [0.0, 1.0]];
    let vertices = corners.into_iter().flat_map(|[x, y]| [64.0 * x, 64.0 * y, 9.0, x, 1.0 - y, 0.5, x, 0.0]);
    vertices.flat_map(f32::to_le_bytes).chain([0, 1, 2, 0, 2, 3, 0, 0]).collect()
}

/// A textured square, with these members set.
fn square(changes: &[(&str, Value)]) -> String {
    let floats = |offset: u8, shape: &str| json!({ "bufferView": 0, "byteOffset": offset, "componentType": 5126, "count": 4, "type": shape });
    let indices = json!({ "bufferView": 1, "componentType": 5121, "count": 6, "type": "SCALAR" });
    let mut document = json!({
        "asset": { "version": "2.0" }, "scenes": [{ "nodes": [0] }], "nodes": [{ "mesh": 0 }],
        "meshes": [{ "primitives": [{ "attributes": { "POSITION": 0, "TEXCOORD_0": 1, "_OWN": 1 }, "indices": 3, "material": 0 }] }],
        "materials": [{ "pbrMetallicRoughness": { "baseColorTexture": { "index": 0 } } }],
        "textures": [{ "source": 0 }], "images": [{ "uri": uri(&texture(ImageFormat::Png)) }],
        "accessors": [floats(0, "VEC3"), floats(12, "VEC2"), floats(20, "VEC3"), indices],
        "bufferViews": [{ "buffer": 0, "byteLength": 128, "byteStride": 32 }, { "buffer": 0, "byteOffset": 128, "byteLength": 6 }],
        "buffers": [{ "byteLength": 136, "uri": uri(&data()) }],
    });
    for (pointer, value) in changes {
        let (parent, name) = pointer.rsplit_once('/').unwrap();
        document.pointer_mut(parent).unwrap()[name] = value.clone();
    }
    document.to_string()
}

#[test]
fn textures_are_read_in_each_format_and_place() {
    let image = |format| ("/images/0/uri", json!(uri(&texture(format))));
    let webp = ("/textures", json!([{ "extensions": { "EXT_texture_webp": { "source": 0 } } }]));
    let webp = [image(ImageFormat::WebP), webp, ("/extensionsRequired", json!(["EXT_texture_webp"]))];
    for changes in [&[][..], &[image(ImageFormat::Jpeg)], &webp] {
        assert_colours(&read(square(changes)), [RED, GREEN, BLUE]);
    }
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("grün 1.png"), texture(ImageFormat::Png)).unwrap();
    let beside = square(&[("/images/0/uri", json!("./gr%C3%BCn%201.png"))]);
    assert_colours(&read_in(Some(folder.path()), beside).unwrap().0, [RED, GREEN, BLUE]);
}

#[test]
fn a_glb_is_read_like_its_text() {
    let length = |bytes: usize| u32::try_from(bytes).unwrap().to_le_bytes();
    let text = format!("{:4096}", square(&[("/buffers/0/uri", Value::Null)]));
    let chunks = [&length(4096)[..], b"JSON", text.as_bytes(), &length(136), b"BIN\0", &data()].concat();
    let glb = [&b"glTF\x02\0\0\0"[..], &length(12 + chunks.len()), &chunks].concat();
    assert!(read(&glb) == read(square(&[])));
    assert_refused(&glb[..glb.len() - 9], "download or export it again");
}

#[test]
fn a_texture_is_moved_repeated_and_tinted() {
    let moved = json!({ "index": 0, "extensions": { "KHR_texture_transform": { "offset": [-1.5, 0] } } });
    let material = json!({ "baseColorTexture": moved, "baseColorFactor": [0.214, 1, 1, 1] });
    assert_colours(
        &read(square(&[("/materials/0/pbrMetallicRoughness", material)])),
        [GREEN, RED / 2.0, Vec3::ZERO],
    );
}

#[test]
fn alpha_counts_only_if_the_material_says_so() {
    for (mode, is_whole) in [("OPAQUE", true), ("MASK", false), ("BLEND", false)] {
        let splats = read(square(&[("/materials/0/alphaMode", json!(mode))]));
        assert_eq!(colour_at(&splats, 0.25, -0.25).is_some(), is_whole, "{mode}");
    }
}

#[test]
fn vertex_colours_are_linear_only_beside_a_material() {
    for (material, red) in [(Value::Null, 0.5), (json!(0), 0.735)] {
        let fan = json!([{ "attributes": { "POSITION": 0, "COLOR_0": 2 }, "mode": 6, "material": material }]);
        let splats = read(square(&[("/meshes/0/primitives", fan), ("/materials", json!([{}]))]));
        assert_colours(&splats, [0.25, 0.75, 0.25].map(|green| Vec3::new(red, green, 0.0)));
    }
}

#[test]
fn nodes_place_meshes_with_their_own_materials() {
    let mesh = |material: u8| json!({ "primitives": [{ "attributes": { "POSITION": 0 }, "indices": 3, "material": material }] });
    let material = |colour: Vec3| json!({ "pbrMetallicRoughness": { "baseColorFactor": colour.extend(1.0).to_array() } });
    let nodes = json!([
        { "mesh": 0, "children": [1], "scale": [3, 3, 3] },
        { "mesh": 1, "children": [2], "translation": [0, 64, 0] },
        { "mesh": 0, "translation": [128, 0, 0], "scale": [-1, 1, 1] },
        { "mesh": 1, "translation": [999, 0, 0] },
    ]);
    let changes = [
        ("/nodes", nodes),
        ("/meshes", json!([0, 1].map(mesh))),
        ("/materials", json!([RED, BLUE].map(material))),
    ];
    let splats = read(square(&changes));
    assert_colours(&splats, [BLUE, RED, RED]);
    assert_eq!(colour_at(&splats, 0.25, -0.25), None);
}

#[test]
fn what_cannot_be_read_is_refused_with_its_cause() {
    // The height and width in a JPEG's frame header.
    let mut huge = texture(ImageFormat::Jpeg);
    let frame = huge.windows(2).position(|marker| marker == [0xff, 0xc0]).unwrap();
    huge[frame + 5..frame + 9].copy_from_slice(&[0x20, 0x01, 0x20, 0x00]);
    for (pointer, value, words) in [
        ("/extensionsRequired", json!(["EXT_texture_avif"]), "AVIF"),
        ("/meshes/0/primitives/0/mode", json!(0), "no faces"),
        ("/nodes", json!([{ "children": [1] }, { "children": [0], "mesh": 0 }]), "cycle"),
        ("/nodes/0/scale", json!([1e38, 1, 1]), "NaN or infinite"),
        ("/images/0/uri", json!(uri(&huge)), "8192 x 8193 pixels"),
        ("/images/0/uri", json!(uri(b"GIF89a")), "not a readable PNG"),
        ("/images/0/uri", json!("%2E%2E/a.png"), "outside of its folder"),
        ("/buffers/0/uri", json!("http://127.0.0.1:1/a.bin"), "names a URL"),
        ("/buffers/0/uri", json!("a.bin"), "needs the file `a.bin`"),
        ("/accessors/0/count", json!(3), "vertex that does not exist"),
        ("/accessors/3/count", json!(120_000), "end too early"),
        ("/accessors/3/count", json!(120_003), "more than 40000 triangles"),
        ("/meshes/0/primitives/0/attributes/POSITION", json!(9), "accessor that does not exist"),
        ("/meshes/0/primitives/0/material", json!(9), "material` is invalid"),
    ] {
        assert_refused(square(&[(pointer, value)]), words);
    }
}

#[test]
fn primitives_that_share_an_accessor_take_only_the_vertices_that_they_use() {
    // Each of them names all vertices, which together would be twice the limit.
    let mut positions = data()[..128].to_vec();
    positions.resize(32 * 12_000, 0);
    let primitive = json!({ "attributes": { "POSITION": 0, "TEXCOORD_0": 1 }, "indices": 3, "material": 0 });
    let changes = [
        (
            "/buffers",
            json!([{ "byteLength": 136, "uri": uri(&data()) }, { "byteLength": positions.len(), "uri": uri(&positions) }]),
        ),
        ("/bufferViews/0/buffer", json!(1)),
        ("/bufferViews/0/byteLength", json!(positions.len())),
        ("/accessors/0/count", json!(12_000)),
        ("/meshes/0/primitives", json!(vec![primitive; 20])),
    ];
    let with_used_vertices_only = &changes[4..];
    assert!(read(square(&changes)) == read(square(with_used_vertices_only)));
}

#[test]
fn each_instance_is_drawn() {
    // The square's own corners place four of them, side by side.
    let instancing = json!({ "EXT_mesh_gpu_instancing": { "attributes": { "TRANSLATION": 0 } } });
    let splats = read(square(&[("/nodes/0/extensions", instancing)]));
    for (x, y) in [(-0.375, 0.375), (0.125, 0.375), (-0.375, -0.125), (0.125, -0.125)] {
        assert!(colour_at(&splats, x, y).unwrap().abs_diff_eq(RED, 0.04), "{x} {y}");
    }
    let unknown = json!({ "EXT_mesh_gpu_instancing": { "attributes": { "SCALE": 9 } } });
    assert_refused(square(&[("/nodes/0/extensions", unknown)]), "accessor that does not exist");
}

#[test]
fn morph_targets_count_by_their_weights_at_rest() {
    // The colours' accessor raises the right side by its weight, and so makes a slanted band of the square.
    let target = ("/meshes/0/primitives/0/targets", json!([{ "POSITION": 2 }]));
    let of_mesh = ("/meshes/0/weights", json!([64]));
    let slanted = read(square(&[target.clone(), of_mesh.clone()]));
    assert_eq!([-0.2, 0.2].map(|x| colour_at(&slanted, x, 0.3).is_some()), [false, true]);
    assert!(read(square(&[target, of_mesh, ("/nodes/0/weights", json!([0]))])) == read(square(&[])));
}

#[test]
fn a_node_in_map_coordinates_keeps_its_shape() {
    let far =
        [("/nodes/0/translation", json!([4e5, 5.3e6, 0])), ("/nodes/0/scale", json!([0.001, 0.001, 0.001]))];
    assert_colours(&read(square(&far)), [RED, GREEN, BLUE]);
}

const METALLIC_FACTOR: &str = "/materials/0/pbrMetallicRoughness/metallicFactor";
const ROUGHNESS_FACTOR: &str = "/materials/0/pbrMetallicRoughness/roughnessFactor";
const METAL_MAP: &str = "/materials/0/pbrMetallicRoughness/metallicRoughnessTexture";
/// What metal that faces the front keeps of its base colour.
const METAL: f32 = 0.75;

#[test]
fn metal_is_darker_than_its_base_colour_unless_it_is_only_the_default() {
    let polished = (ROUGHNESS_FACTOR, json!(0.3));
    let unlit = ("/materials/0/extensions", json!({ "KHR_materials_unlit": {} }));
    assert_colours(&read(square(&[(ROUGHNESS_FACTOR, json!(0.9))])), [RED, GREEN, BLUE]);
    assert_colours(&read(square(&[polished.clone(), (METALLIC_FACTOR, json!(0))])), [RED, GREEN, BLUE]);
    assert_colours(&read(square(&[polished.clone(), unlit])), [RED, GREEN, BLUE]);
    assert_colours(&read(square(&[polished])), [RED * METAL, GREEN * METAL, BLUE * METAL]);
    // The texture is its own map, in which blue means metal.
    assert_colours(&read(square(&[(METAL_MAP, json!({ "index": 0 }))])), [RED, GREEN, BLUE * METAL]);
}

#[test]
fn a_metal_map_that_cannot_be_read_is_left_out_with_a_warning() {
    let png = texture(ImageFormat::Png);
    for map in ["absent.png".to_owned(), uri(b"no picture"), uri(&png[..png.len() / 2])] {
        let changes = [
            ("/images", json!([{ "uri": uri(&png) }, { "uri": map }])),
            ("/textures", json!([{ "source": 0 }, { "source": 1 }])),
            (METAL_MAP, json!({ "index": 1 })),
        ];
        let (splats, notes) = read_in(None, square(&changes)).unwrap();
        assert_colours(&splats, [RED, GREEN, BLUE]);
        assert!(notes.contains("metal may look pale"), "{notes}");
    }
}

/// A nearly black square whose material has these further fields.
fn dark_square(mut material: Value) -> String {
    material["pbrMetallicRoughness"] = json!({ "baseColorFactor": [0.001, 0.001, 0.001, 1] });
    square(&[("/materials", json!([material]))])
}

#[test]
fn emission_is_added_with_its_map_and_strength() {
    let mapped = json!({ "emissiveFactor": [1, 1, 1], "emissiveTexture": { "index": 0 } });
    assert_colours(&read(dark_square(mapped)), [RED, GREEN, BLUE]);
    for (strength, red) in [(1.0, 0.35), (10.0, 1.0), (1e300, 1.0)] {
        let extensions = json!({ "KHR_materials_emissive_strength": { "emissiveStrength": strength } });
        let splats = read(dark_square(json!({ "emissiveFactor": [0.1, 0.02, 0], "extensions": extensions })));
        let found = colour_at(&splats, 0.0, 0.0).unwrap();
        assert!(
            (found.x - red).abs() < 0.1 && (0.4..0.5).contains(&(found.y / found.x)),
            "{strength}: {found}"
        );
    }
}

#[test]
fn a_white_glow_stands_out_from_a_white_background() {
    let found = colour_at(&read(dark_square(json!({ "emissiveFactor": [1, 1, 1] }))), 0.0, 0.0).unwrap();
    assert!((0.5..0.86).contains(&found.x), "{found}");
}

#[test]
fn an_unreadable_emissive_map_costs_only_the_glow() {
    let file = square(&[
        ("/materials/0/emissiveFactor", json!([1, 1, 1])),
        ("/materials/0/emissiveTexture", json!({ "index": 1 })),
        ("/textures", json!([{ "source": 0 }, { "source": 1 }])),
        ("/images", json!([{ "uri": uri(&texture(ImageFormat::Png)) }, { "uri": uri(b"damaged") }])),
    ]);
    let (splats, notes) = read_in(None, file).unwrap();
    assert_colours(&splats, [RED, GREEN, BLUE]);
    assert!(notes.contains("its glow is left out"), "{notes}");
}

#[test]
fn a_material_that_emits_its_base_colour_keeps_that_colour() {
    let self_lit = square(&[
        ("/materials/0/pbrMetallicRoughness/baseColorFactor", json!([0.214, 0.214, 0.214, 1])),
        ("/materials/0/emissiveFactor", json!([0.214, 0.214, 0.214])),
        ("/materials/0/emissiveTexture", json!({ "index": 0 })),
    ]);
    assert_colours(&read(self_lit), [RED / 2.0, GREEN / 2.0, BLUE / 2.0]);
}
