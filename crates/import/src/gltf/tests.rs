use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde_json::{Value, json};
use sn17_glb::MAGIC;
use sn17_splat::{SpzDialect, encode_spz};

use super::*;

/// Three splats: numbers for positions, rotations, sizes, opacities and colours, one kind after the other.
const POSITIONS: [f32; 9] = [0.0, 0.0, 0.0, 1.0, 2.0, 3.0, -1.0, 0.5, 0.25];
const ROTATIONS: [f32; 12] = [0.0, 0.0, 0.0, 1.0, 0.5, 0.5, 0.5, 0.5, 0.0, 0.6, 0.0, 0.8];
const SIZES: [f32; 9] = [0.1, 0.2, 0.3, 0.1, 0.1, 0.1, 0.5, 0.25, 0.0];
const OPACITIES: [f32; 3] = [0.5, 0.2, 1.0];
const COLORS: [f32; 9] = [0.0, 1.0, -1.0, 0.5, 0.5, 0.5, 1.0, 1.0, 1.0];

fn floats(numbers: &[f32]) -> Vec<u8> {
    numbers.iter().flat_map(|number| number.to_le_bytes()).collect()
}

/// Name, type of component, type, distance between elements, data.
type Attribute<'a> = (&'a str, u32, &'a str, Option<usize>, Vec<u8>);

/// A document with these attributes.
fn document(attributes: &[Attribute<'_>]) -> (Value, Vec<u8>) {
    let mut data = Vec::new();
    let (mut accessors, mut views, mut named) = (Vec::new(), Vec::new(), serde_json::Map::new());
    for (place, (name, component, shape, stride, bytes)) in attributes.iter().enumerate() {
        named.insert((*name).to_owned(), json!(place));
        accessors.push(json!({
            "bufferView": place, "componentType": component, "count": 3, "type": shape,
            "normalized": *component != 5126,
        }));
        let mut view = json!({"buffer": 0, "byteOffset": data.len(), "byteLength": bytes.len()});
        if let Some(stride) = stride {
            view["byteStride"] = json!(stride);
        }
        views.push(view);
        data.extend(bytes);
    }
    let document = json!({
        "asset": {"version": "2.0"}, "scene": 0, "scenes": [{"nodes": [0]}], "nodes": [{"mesh": 0}],
        "meshes": [{"primitives": [{"mode": 0, "attributes": named, "extensions": {EXTENSION: {"kernel": "ellipse"}}}]}],
        "accessors": accessors, "bufferViews": views, "buffers": [{"byteLength": data.len()}],
    });
    (document, data)
}

fn plain_document() -> (Value, Vec<u8>) {
    document(&[
        ("POSITION", 5126, "VEC3", None, floats(&POSITIONS)),
        ("KHR_gaussian_splatting:ROTATION", 5126, "VEC4", None, floats(&ROTATIONS)),
        ("KHR_gaussian_splatting:SCALE", 5126, "VEC3", None, floats(&SIZES)),
        ("KHR_gaussian_splatting:OPACITY", 5126, "SCALAR", None, floats(&OPACITIES)),
        ("KHR_gaussian_splatting:SH_DEGREE_0_COEF_0", 5126, "VEC3", None, floats(&COLORS)),
    ])
}

fn glb(document: &Value, data: &[u8]) -> Vec<u8> {
    let text = document.to_string();
    let mut file = [MAGIC, &2_u32.to_le_bytes(), &0_u32.to_le_bytes()].concat();
    for (kind, content) in [(b"JSON", text.as_bytes()), (b"BIN\0", data)] {
        file.extend(u32::try_from(content.len()).unwrap().to_le_bytes());
        file.extend(kind);
        file.extend(content);
    }
    file
}

fn splats(file: &[u8]) -> Splats {
    read(file, None, &Limits::default()).unwrap().expect("it has splats")
}

fn said(file: &[u8], limits: &Limits) -> String {
    format!("{:#}", read(file, None, limits).unwrap_err())
}

#[track_caller]
fn check(found: &[f32], expected: &[f32]) {
    let is_near = |(found, expected): (&f32, &f32)| {
        found.total_cmp(expected).is_eq() || (found - expected).abs() < 0.01
    };
    assert!(found.len() == expected.len() && found.iter().zip(expected).all(is_near), "{found:?}");
}

#[test]
fn both_forms_are_read() {
    let (mut document, data) = plain_document();
    let found = splats(&glb(&document, &data));
    assert_eq!(found.positions.as_flattened(), POSITIONS);
    assert_eq!(found.colors.as_flattened(), COLORS);
    check(found.scales.as_flattened(), &SIZES.map(f32::ln));
    check(&found.opacities, &[0.0, -1.386, f32::INFINITY]);
    // The real part comes last in the file.
    assert_eq!(found.rotations, [[1.0, 0.0, 0.0, 0.0], [0.5; 4], [0.8, 0.0, 0.6, 0.0]]);

    document["buffers"][0]["uri"] =
        json!(format!("data:application/octet-stream;base64,{}", BASE64_STANDARD.encode(&data)));
    assert_eq!(splats(document.to_string().as_bytes()), found);

    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("a mug.bin"), &data).unwrap();
    document["buffers"][0]["uri"] = json!("a%20mug.bin");
    let text = document.to_string();
    assert_eq!(read(text.as_bytes(), Some(folder.path()), &Limits::default()).unwrap(), Some(found));
    assert!(said(text.as_bytes(), &Limits::default()).contains("needs the file `a mug.bin` beside it"));
}

#[test]
fn integers_and_drafts_are_read() {
    let bytes = |numbers: &[f32], whole: f32| -> Vec<u8> {
        #[expect(
            clippy::cast_possible_truncation,
            clippy::cast_sign_loss,
            reason = "none is negative or above 255"
        )]
        numbers.iter().map(|number| (number * whole).round() as u8).collect()
    };
    // Four bytes an element, of which three are used.
    let sizes: Vec<u8> = SIZES.chunks(3).flat_map(|size| [bytes(size, 255.0), vec![9]].concat()).collect();
    let seen = [0.5, 1.0, 0.0, 0.5, 0.5, 0.5, 0.5, 0.2, 1.0, 1.0, 1.0, 1.0];
    let (document, data) = document(&[
        ("POSITION", 5126, "VEC3", None, floats(&POSITIONS)),
        ("_ROTATION", 5120, "VEC4", None, bytes(&ROTATIONS, 127.0)),
        ("_SCALE", 5121, "VEC3", Some(4), sizes),
        ("COLOR_0", 5121, "VEC4", None, bytes(&seen, 255.0)),
    ]);
    let found = splats(&glb(&document, &data));
    check(found.rotations.as_flattened(), &[1.0, 0.0, 0.0, 0.0, 0.5, 0.5, 0.5, 0.5, 0.8, 0.0, 0.6, 0.0]);
    check(&found.scales.as_flattened()[6..], &[0.5_f32.ln(), 0.25_f32.ln(), f32::NEG_INFINITY]);
    check(&found.opacities, &[0.0, -1.386, f32::INFINITY]);
    check(&found.colors[0], &[0.0, 0.5 / SH_C0, -0.5 / SH_C0]);
}

#[test]
fn logarithms_and_linear_light_are_told_by_what_only_they_have() {
    let (mut document, mut data) = plain_document();
    data[84..120].copy_from_slice(&floats(&SIZES.map(|size| size - 3.0)));
    document["meshes"][0]["primitives"][0]["extensions"][EXTENSION]["colorSpace"] =
        json!("lin_rec709_display");
    let found = splats(&glb(&document, &data));
    check(found.scales.as_flattened(), &SIZES.map(|size| size - 3.0));
    // Half of the light is nearly three quarters of the way from black to white.
    check(&found.colors[0][..1], &[(0.735 - 0.5) / SH_C0]);
}

#[test]
fn nodes_place_their_splats() {
    let (mut document, data) = plain_document();
    let half = std::f64::consts::FRAC_1_SQRT_2;
    // Up by 10 after a quarter turn around z and twice the size.
    document["nodes"] = json!([
        {"children": [1], "translation": [0, 10, 0]},
        {"mesh": 0, "rotation": [0, 0, half, half], "scale": [2, 2, 2]},
    ]);
    let found = splats(&glb(&document, &data));
    check(&found.positions[1], &[-4.0, 12.0, 6.0]);
    check(&found.scales[0], &[0.2_f32.ln(), 0.4_f32.ln(), 0.6_f32.ln()]);
    check(&found.rotations[0], &[0.707, 0.0, 0.0, 0.707]);
    // The same by a matrix, in columns.
    document["nodes"] = json!([{"mesh": 0, "matrix": [0, 2, 0, 0, -2, 0, 0, 0, 0, 0, 2, 0, 0, 10, 0, 1]}]);
    let same = splats(&glb(&document, &data));
    check(same.positions.as_flattened(), found.positions.as_flattened());
    check(same.rotations.as_flattened(), found.rotations.as_flattened());

    // A ball that is turned by 45° stays a ball; drawn out along x, it is as long and not turned.
    document["nodes"] = json!([{"mesh": 0, "scale": [3, 1, 1]}]);
    let mut sizes = splats(&glb(&document, &data)).scales[1].map(f32::exp);
    sizes.sort_by(f32::total_cmp);
    check(&sizes, &[0.1, 0.1, 0.3]);

    document["nodes"] = json!([{"mesh": 0, "children": [0]}]);
    assert!(said(&glb(&document, &data), &Limits::default()).contains("a node in two places"));
}

#[test]
fn harmonics_are_kept_unless_the_object_is_turned() {
    let (mut document, mut data) = plain_document();
    for order in 0..3_u8 {
        let accessor = document["accessors"].as_array().unwrap().len();
        let name = format!("KHR_gaussian_splatting:SH_DEGREE_1_COEF_{order}");
        document["meshes"][0]["primitives"][0]["attributes"][name] = json!(accessor);
        document["accessors"]
            .as_array_mut()
            .unwrap()
            .push(json!({"bufferView": accessor, "componentType": 5126, "count": 3, "type": "VEC3"}));
        document["bufferViews"]
            .as_array_mut()
            .unwrap()
            .push(json!({"buffer": 0, "byteOffset": data.len(), "byteLength": 36}));
        data.extend(floats(&[f32::from(order); 9]));
    }
    let found = splats(&glb(&document, &data));
    assert_eq!((found.sh_degree, &found.sh[..9]), (1, &[0.0, 0.0, 0.0, 1.0, 1.0, 1.0, 2.0, 2.0, 2.0][..]));
    document["nodes"] =
        json!([{"mesh": 0, "scale": [2, 2, 2], "children": [1]}, {"mesh": 0, "rotation": [0, 1, 0, 0]}]);
    let both = splats(&glb(&document, &data));
    assert_eq!((both.len(), both.sh_degree, both.sh.len()), (6, 1, 54));
    assert_eq!(
        both.sh.iter().filter(|number| **number == 0.0).count(),
        27 + 9,
        "one is filled up with zeros"
    );
}

#[test]
fn splats_packed_as_spz_are_read() {
    let (mut document, data) = plain_document();
    let found = splats(&glb(&document, &data));
    let spz = encode_spz(&Splats { scales: vec![[-2.0; 3]; 3], ..found }, SpzDialect::NianticV3, 6).unwrap();
    document["bufferViews"] = json!([{"buffer": 0, "byteLength": spz.len()}]);
    document["meshes"][0]["primitives"][0]["extensions"][EXTENSION] =
        json!({"extensions": {"KHR_gaussian_splatting_compression_spz_2": {"bufferView": 0}}});
    // From right, up, back to left, up, front.
    check(&splats(&glb(&document, &spz)).positions[1], &[-1.0, 2.0, -3.0]);
    document["bufferViews"][0]["extensions"] = json!({"EXT_meshopt_compression": {"buffer": 0}});
    assert!(
        said(&glb(&document, &spz), &Limits::default()).contains("compressed by EXT_meshopt_compression")
    );
}

#[test]
fn what_cannot_be_read_is_named() {
    let (document, data) = plain_document();
    let file = glb(&document, &data);
    let limits = Limits::default();
    assert!(said(&file, &limits.with_splats_max(2)).contains("announces 3 splats, more than 2"));
    assert!(read(&file, None, &limits.with_splats_max(3)).is_ok());
    for length in [13, 40, file.len() - 1] {
        assert!(said(&file[..length], &limits).contains("ends too early"), "{length}");
    }
    let with = |change: fn(&mut Value)| {
        let mut document = document.clone();
        change(&mut document);
        said(&glb(&document, &data), &limits)
    };
    for (words, said) in [
        ("data end too early", with(|document| document["accessors"][0]["count"] = json!(4))),
        ("data end too early", with(|document| document["accessors"][0]["count"] = json!(u64::MAX))),
        ("more numbers of one kind", with(|document| document["accessors"][0]["count"] = json!(2))),
        (
            "component type 7 does not exist",
            with(|document| document["accessors"][0]["componentType"] = json!(7)),
        ),
        ("4 numbers instead of 3", with(|document| document["accessors"][0]["type"] = json!("VEC4"))),
        ("no node of its scene", with(|document| document["nodes"] = json!([{}]))),
        ("its JSON is invalid", with(|document| document["accessors"] = json!(1))),
    ] {
        assert!(said.contains(words), "{said}");
    }
    let mut mesh = document.clone();
    mesh["meshes"][0]["primitives"][0]["extensions"] = json!({});
    assert_eq!(read(&glb(&mesh, &data), None, &limits).unwrap(), None, "a mesh of another kind");
}
