//! A generator's GLB loses its metadata, wherever that lies, and nothing else.

use std::borrow::Cow;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use gltf::Glb;
use image::ImageFormat;
use serde_json::{Value, json};
use sn17_glb::source_mesh::glb_without_metadata;

use crate::read::{read, texture};

const WORKFLOW: &str = r#"{"2": {"inputs": {"api_key": "made-up-4711"}}}"#;
/// A part of it that JSON does not escape.
const KEY: &[u8] = b"made-up-4711";
const FORMATS: [ImageFormat; 3] = [ImageFormat::Png, ImageFormat::Jpeg, ImageFormat::WebP];

/// A GLB before it is written.
#[derive(Clone)]
struct Parts {
    document: Value,
    binary: Vec<u8>,
}

impl Parts {
    /// A square with this texture. Its views have the vertices, the indices and the texture.
    fn square(texture: &[u8]) -> Self {
        let floats = |offset: u8, shape: &str| json!({ "bufferView": 0, "byteOffset": offset, "componentType": 5126, "count": 4, "type": shape });
        let indices = json!({ "bufferView": 1, "componentType": 5121, "count": 6, "type": "SCALAR" });
        let document = json!({
            "asset": { "version": "2.0" }, "scenes": [{ "nodes": [0] }], "nodes": [{ "mesh": 0 }],
            "meshes": [{ "primitives": [{ "attributes": { "POSITION": 0, "TEXCOORD_0": 1 }, "indices": 2, "material": 0 }] }],
            "materials": [{ "pbrMetallicRoughness": { "baseColorTexture": { "index": 0 } } }],
            "textures": [{ "source": 0 }], "images": [{ "bufferView": 2, "mimeType": "image/png" }],
            "accessors": [floats(0, "VEC3"), floats(12, "VEC2"), indices],
            "bufferViews": [], "buffers": [{}],
        });
        let corners = [[0.0_f32, 0.0], [1.0, 0.0], [1.0, 1.0], [0.0, 1.0]];
        let vertices = corners.into_iter().flat_map(|[x, y]| [x, y, 9.0, x, 1.0 - y]);
        Self { document, binary: Vec::new() }
            .with_view(&vertices.flat_map(f32::to_le_bytes).collect::<Vec<_>>())
            .with("/bufferViews/0/byteStride", json!(20))
            .with_view(&[0, 1, 2, 0, 2, 3])
            .with_view(texture)
    }

    fn plain() -> Self {
        Self::square(&texture(ImageFormat::Png))
    }

    /// Sets a member, or inserts an item into a list.
    fn with(mut self, pointer: &str, value: Value) -> Self {
        let (parent, name) = pointer.rsplit_once('/').unwrap();
        let parent = self.document.pointer_mut(parent).unwrap();
        match parent.as_array_mut() {
            Some(items) => items.insert(name.parse().unwrap(), value),
            None => parent[name] = value,
        }
        self
    }

    fn with_view(mut self, bytes: &[u8]) -> Self {
        let view = json!({ "buffer": 0, "byteOffset": self.binary.len(), "byteLength": bytes.len() });
        self.document["bufferViews"].as_array_mut().unwrap().push(view);
        self.binary.extend(bytes);
        self.binary.resize(self.binary.len().next_multiple_of(4), 0);
        let length = self.binary.len();
        self.with("/buffers/0/byteLength", json!(length))
    }

    /// The JSON is indented, so that a file that was written again differs.
    fn glb(&self) -> Vec<u8> {
        glb_of(&format!("{:#}", self.document), &self.binary, &[])
    }

    fn of(file: &[u8]) -> Self {
        let glb = Glb::from_slice(file).unwrap();
        Self {
            document: serde_json::from_slice(&glb.json).unwrap(),
            binary: glb.bin.unwrap_or_default().into(),
        }
    }
}

fn length(bytes: usize) -> [u8; 4] {
    u32::try_from(bytes).unwrap().to_le_bytes()
}

fn chunk(kind: &[u8], content: &[u8]) -> Vec<u8> {
    let mut content = content.to_vec();
    content.resize(content.len().next_multiple_of(4), b' ');
    [&length(content.len()), kind, &content].concat()
}

fn glb_of(json: &str, binary: &[u8], further_chunks: &[u8]) -> Vec<u8> {
    let chunks = [&chunk(b"JSON", json.as_bytes()), &chunk(b"BIN\0", binary), further_chunks].concat();
    [&b"glTF\x02\0\0\0"[..], &length(12 + chunks.len()), &chunks].concat()
}

fn data_uri(media_type: &str, bytes: &[u8]) -> Value {
    json!(format!("data:{media_type};base64,{}", BASE64_STANDARD.encode(bytes)))
}

/// The texture with the workflow in a chunk or segment for text.
fn texture_with_workflow(format: ImageFormat) -> Vec<u8> {
    let plain = texture(format);
    let text = format!("{WORKFLOW:64}").into_bytes();
    if format == ImageFormat::Jpeg {
        return [&plain[..2], b"\xff\xfe\0\x42", &text, &plain[2..]].concat();
    }
    if format == ImageFormat::WebP {
        return [b"RIFF", &length(plain.len() + 64), &plain[8..], b"EXIF", &length(64), &text].concat();
    }
    let (header, rest) = plain.split_at(33);
    [header, b"\0\0\0\x40tEXt", &text, &[0; 4], rest].concat()
}

fn has_key(file: &[u8]) -> bool {
    file.windows(KEY.len()).any(|bytes| bytes == KEY)
}

#[track_caller]
fn cleaned(file: &[u8]) -> Parts {
    let cleaned = glb_without_metadata(file).unwrap();
    assert!(!has_key(&cleaned), "{}", String::from_utf8_lossy(&cleaned));
    assert_unchanged(&cleaned);
    Parts::of(&cleaned)
}

#[track_caller]
fn assert_unchanged(file: &[u8]) {
    assert!(matches!(glb_without_metadata(file).unwrap(), Cow::Borrowed(same) if same == file));
}

#[track_caller]
fn assert_becomes_plain(file: &[u8]) {
    let cleaned = cleaned(file);
    assert_eq!(cleaned.document, Parts::plain().document);
    assert_eq!(cleaned.binary, Parts::plain().binary);
}

/// The JSON pointer of every object in a value.
fn objects(value: &Value, pointer: &str) -> Vec<String> {
    let items =
        value.as_array().into_iter().flatten().enumerate().map(|(index, item)| (index.to_string(), item));
    let members = value.as_object().into_iter().flatten().map(|(name, member)| (name.clone(), member));
    let below = items.chain(members).flat_map(|(step, child)| objects(child, &format!("{pointer}/{step}")));
    below.chain(value.is_object().then(|| pointer.to_owned())).collect()
}

/// The square with much that viewers use and our own reader does not.
fn rich() -> Parts {
    let floats = |count: u8, shape: &str| json!({ "bufferView": 3, "componentType": 5126, "count": count, "type": shape });
    let sparse = json!({ "count": 1, "indices": { "bufferView": 4, "componentType": 5123 }, "values": { "bufferView": 5 } });
    let moved = json!({ "index": 0, "extensions": { "KHR_texture_transform": { "offset": [0.5, 0], "rotation": 1 } } });
    let sheen = json!({ "sheenRoughnessFactor": 0.300_000_011_920_928_96, "sheenColorTexture": moved });
    let channel = json!({ "sampler": 0, "target": { "node": 0, "path": "weights" } });
    let sampler = json!({ "input": 5, "output": 6, "interpolation": "STEP" });
    let sun = json!({ "name": "Sun", "type": "directional", "intensity": 2 });
    Parts::plain()
        .with_view(&[7; 64])
        .with_view(&[1, 0])
        .with_view(&[7; 12])
        .with("/accessors/3", floats(1, "MAT4"))
        .with("/accessors/4", json!({ "componentType": 5126, "count": 4, "type": "VEC3", "sparse": sparse }))
        .with("/accessors/5", floats(2, "SCALAR"))
        .with("/accessors/6", floats(2, "SCALAR"))
        .with("/skins", json!([{ "joints": [0], "inverseBindMatrices": 3 }]))
        .with(
            "/animations",
            json!([{ "name": "Armature|clip0", "channels": [channel], "samplers": [sampler] }]),
        )
        .with("/meshes/0/primitives/0/targets", json!([{ "POSITION": 4 }]))
        .with("/meshes/0/primitives/0/attributes/_OWN", json!(1))
        .with("/meshes/0/extras", json!({ "targetNames": ["Key 1"] }))
        .with("/materials/0/extensions", json!({ "KHR_materials_sheen": sheen, "KHR_materials_unlit": {} }))
        .with("/extensions", json!({ "KHR_lights_punctual": { "lights": [sun] } }))
        .with(
            "/extensionsUsed",
            json!(["KHR_materials_sheen", "KHR_materials_unlit", "KHR_texture_transform"]),
        )
        .with("/asset/generator", json!("https://github.com/mikedh/trimesh"))
        .with("/asset/copyright", json!("2026 Ann, CC BY 4.0"))
}

#[test]
fn a_file_without_metadata_stays_byte_for_byte() {
    assert_unchanged(&rich().with("/nodes/0/extras", json!({})).glb());
    for format in FORMATS {
        assert_unchanged(&Parts::square(&texture(format)).glb());
    }
    let padded_as_by_trimesh = [texture(ImageFormat::Png), vec![0; 3]].concat();
    assert_unchanged(&Parts::square(&padded_as_by_trimesh).glb());
}

#[test]
fn metadata_goes_from_every_object_and_the_rest_stays() {
    let rich = rich();
    let members = [
        ("extras", json!({ "prompt": WORKFLOW })),
        ("extras", json!(WORKFLOW)),
        ("extensions", json!({ "OWN_workflow": { "name": "made-up-4711" } })),
        ("workflow", json!("made-up-4711")),
        ("made-up-4711", json!([1])),
        ("uri", json!("data:,made-up-4711")),
    ];
    for object in objects(&rich.document, "") {
        for (name, value) in &members {
            let pointer = format!("{object}/{name}");
            let is_in_use = rich.document.pointer(&pointer).is_some();
            let embeds_data = *name == "uri" && ["/buffers/0", "/images/0"].contains(&object.as_str());
            if is_in_use || embeds_data {
                continue;
            }
            let cleaned = cleaned(&rich.clone().with(&pointer, value.clone()).glb());
            assert_eq!(cleaned.document, rich.document, "{pointer}");
            assert_eq!(cleaned.binary, rich.binary, "{pointer}");
        }
    }
}

#[test]
fn a_name_that_holds_settings_is_emptied() {
    for pointer in ["/asset/generator", "/asset/copyright", "/nodes/0/name", "/meshes/0/extras/targetNames/0"]
    {
        let cleaned = cleaned(&rich().with(pointer, json!(WORKFLOW)).glb());
        assert_eq!(cleaned.document, rich().with(pointer, json!("")).document);
    }
}

#[test]
fn xmp_goes_with_its_declaration() {
    let with_xmp = Parts::plain()
        .with("/extensions", json!({ "KHR_xmp_json_ld": { "packets": [{ "dc:description": WORKFLOW }] } }))
        .with("/asset/extensions", json!({ "KHR_xmp_json_ld": { "packet": 0 } }))
        .with("/extensionsUsed", json!(["KHR_xmp_json_ld"]))
        .with("/extensionsRequired", json!(["KHR_xmp_json_ld"]));
    assert_becomes_plain(&with_xmp.glb());
}

#[test]
fn what_a_parser_skips_goes() {
    let plain = Parts::plain();
    let json = plain.document.to_string();
    assert_becomes_plain(&glb_of(&json, &plain.binary, &chunk(b"FLOW", WORKFLOW.as_bytes())));
    assert_becomes_plain(&[plain.glb(), WORKFLOW.into()].concat());

    let with_two_assets = format!(r#"{{"asset": {WORKFLOW}, {}"#, &json[1..]);
    assert_becomes_plain(&glb_of(&with_two_assets, &plain.binary, &[]));
}

#[test]
fn data_that_nothing_draws_go() {
    let text = WORKFLOW.as_bytes();
    let with_text = Parts::plain().with_view(text);
    let accessor = json!({ "bufferView": 3, "componentType": 5121, "count": text.len(), "type": "SCALAR" });
    let buffer = json!({ "byteLength": text.len(), "uri": data_uri("text/plain", text) });
    let outside_of_views = Parts { binary: with_text.binary.clone(), ..Parts::plain() };
    let behind_an_accessor =
        with_text.clone().with("/bufferViews/1/byteLength", json!(with_text.binary.len() - 80));
    let expected = read(Parts::plain().glb());
    for parts in [
        outside_of_views,
        behind_an_accessor,
        with_text.clone(),
        with_text.clone().with("/accessors/3", accessor),
        with_text.with("/images/0", json!({ "bufferView": 3 })).with("/textures/0/source", json!(1)),
        Parts::plain().with("/buffers/1", buffer),
    ] {
        let cleaned = cleaned(&parts.glb());
        assert_eq!(cleaned.document["buffers"].as_array().unwrap().len(), 1);
        assert!(read(cleaned.glb()) == expected);
    }
}

#[test]
fn references_follow_when_an_item_goes() {
    let mut shifted = rich()
        .with("/accessors/0", json!({ "componentType": 5126, "count": 1, "type": "SCALAR" }))
        .with("/bufferViews/0", json!({ "buffer": 0, "byteLength": 4 }));
    for object in objects(&shifted.document, "") {
        for (name, member) in shifted.document.pointer_mut(&object).unwrap().as_object_mut().unwrap() {
            let references = "POSITION TEXCOORD_0 _OWN bufferView indices input inverseBindMatrices output";
            if let Some(index) = member.as_u64()
                && references.split(' ').any(|reference| reference == name)
            {
                *member = json!(index + 1);
            }
        }
    }
    assert_eq!(cleaned(&shifted.glb()).document, rich().document);
}

#[test]
fn textures_lose_their_metadata_in_each_format_and_place() {
    for format in FORMATS {
        let plain = texture(format);
        let dirty = texture_with_workflow(format);
        let square = Parts::square(&dirty);

        let in_chunk = cleaned(&square.glb());
        assert_eq!(in_chunk.document["bufferViews"][2]["byteLength"], plain.len());
        assert!(in_chunk.binary[88..].starts_with(&plain), "{format:?}");

        let buffer_uri = |bytes| data_uri("application/gltf-buffer", bytes);
        let in_buffer_uri = cleaned(&square.clone().with("/buffers/0/uri", buffer_uri(&square.binary)).glb());
        assert_eq!(in_buffer_uri.document["buffers"][0]["uri"], buffer_uri(&in_chunk.binary));
        assert!(in_buffer_uri.binary.is_empty());

        let image = json!({ "uri": data_uri("image/png;name=made-up-4711", &dirty) });
        let in_image_uri = cleaned(&Parts::plain().with("/images/0", image).glb());
        assert_eq!(in_image_uri.document["images"], json!([{ "uri": data_uri("image/png", &plain) }]));
    }
}

#[test]
fn a_file_that_cannot_be_cleaned_is_refused_with_the_reason() {
    let png = texture(ImageFormat::Png);
    let only_ktx = json!([{ "extensions": { "KHR_texture_basisu": { "source": 0 } } }]);
    for (parts, words) in [
        (
            Parts::plain().with("/extensionsRequired", json!(["OWN_graph"])),
            "requires the extension `OWN_graph`",
        ),
        (Parts::plain().with("/textures", only_ktx), "texture 0 has no PNG"),
        (Parts::square(b"GIF89a"), "image in view 2: it is not a complete PNG"),
        (Parts::square(&png[..png.len() - 1]), "not a complete PNG"),
        (Parts::plain().with("/images/0/uri", json!("/home/ann/a.png")), "outside of itself"),
        (Parts::plain().with("/bufferViews/1/byteOffset", json!(90)), "overlaps other data"),
        (Parts::plain().with("/accessors/2/count", json!(7)), "end too early"),
        (Parts::plain().with("/accessors/2/count", json!(u64::MAX)), "end too early"),
        (Parts::plain().with("/textures/0/source", json!(1)), "names none of its images"),
    ] {
        let reason = format!("{:#}", glb_without_metadata(&parts.glb()).unwrap_err());
        assert!(reason.contains(words), "{reason}");
    }
}

/// A change of one value of the JSON, which a change of bytes would seldom leave valid.
fn change_a_member(parts: &mut Parts, random: &mut fastrand::Rng) {
    let object = random.choice(objects(&parts.document, "")).unwrap();
    let members = parts.document.pointer_mut(&object).unwrap().as_object_mut().unwrap();
    let Some(name) = random.choice(members.keys()).cloned() else { return };
    let values = [
        json!(null),
        json!(random.u8(..8)),
        json!(random.u8(..)),
        json!(-1),
        json!(u64::MAX),
        json!(WORKFLOW),
        json!([[WORKFLOW, 0]]),
        json!({ "uri": WORKFLOW, WORKFLOW: 0 }),
    ];
    members.insert(name, random.choice(values).unwrap());
}

#[test]
fn in_1_a_changed_file_is_refused_or_comes_out_clean() {
    const CASES: u64 = 3000;
    let starts = FORMATS.map(|format| Parts::square(&texture_with_workflow(format)));
    let rich = rich().with("/asset/extras", json!({ "prompt": WORKFLOW }));
    let mut accepted = 0;
    for seed in 0..CASES {
        let mut random = fastrand::Rng::with_seed(seed);
        let mut parts = random.choice(starts.iter().chain([&rich]).collect::<Vec<_>>()).unwrap().clone();
        let changes_bytes = random.bool();
        if !changes_bytes {
            change_a_member(&mut parts, &mut random);
        }
        let mut file = glb_of(&parts.document.to_string(), &parts.binary, &[]);
        if changes_bytes {
            let at = random.usize(..file.len());
            file[at] = random.u8(..);
        }

        let Ok(cleaned) = glb_without_metadata(&file) else { continue };
        accepted += 1;
        let again = glb_without_metadata(&cleaned).unwrap();
        assert!(again == cleaned, "seed {seed}: a second cleaning finds more");
        // A changed length or marker can turn a comment into pixels or vertices, which stay.
        let json = Glb::from_slice(&cleaned).unwrap().json;
        assert!(!has_key(&json), "seed {seed}");
    }
    assert!(accepted > CASES / 4, "only {accepted} files got past the first checks");
}
