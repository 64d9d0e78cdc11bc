use optimesh::{indexcodec, vertexcodec, vertexfilter};
use serde_json::{Value, json};

use super::draco::TABLE_ROWS_MAX;
use crate::{DECODED_BYTES_MAX, Document, Target};

const DRACO_SQUARE: &[u8] = include_bytes!("../../../../tests/fixtures/compressed/square.drc");
const ETC1S: &[u8] = include_bytes!("../../../../tests/fixtures/compressed/etc1s.ktx2");
const UASTC: &[u8] = include_bytes!("../../../../tests/fixtures/compressed/uastc.ktx2");
const OVER_THE_LIMIT: &str = "beyond the limit of 512 MiB";

fn requiring(extension: &str) -> Document<'static> {
    let mut document = Document::default();
    document.json["extensionsUsed"] = json!([extension]);
    document.json["extensionsRequired"] = json!([extension]);
    document
}

/// The decompressed file, which has no trace of an extension.
fn plain(mut document: Document<'_>) -> Vec<u8> {
    assert!(document.decompress().unwrap());
    assert!(!document.json.to_string().contains("extensions"), "{}", document.json);
    document.to_glb().unwrap()
}

#[track_caller]
fn assert_rejected(mut document: Document<'_>, words: &str) {
    let message = format!("{:#}", document.decompress().unwrap_err());
    assert!(message.contains(words), "{message}");
}

fn draco_square(stream: &[u8]) -> Document<'static> {
    let mut document = requiring("KHR_draco_mesh_compression");
    let view = document.add_view(stream.to_vec(), Target::Other);
    document.json["accessors"] = json!([
        { "componentType": 5126, "type": "VEC3", "count": 4 },
        { "componentType": 5123, "type": "VEC2", "count": 4, "normalized": true },
        { "componentType": 5123, "type": "SCALAR", "count": 6 },
    ]);
    let attributes = json!({ "POSITION": 0, "TEXCOORD_0": 1 });
    let extensions =
        json!({ "KHR_draco_mesh_compression": { "bufferView": view, "attributes": attributes } });
    let primitive = json!({ "attributes": attributes, "indices": 2, "extensions": extensions });
    document.json["meshes"] = json!([{ "primitives": [primitive, primitive] }]);
    document
}

/// A document whose only accessor reads the whole of a compressed view.
fn meshopt_view(stream: &[u8], mode: &str, filter: &str, count: usize, stride: usize) -> Document<'static> {
    let mut document = requiring("EXT_meshopt_compression");
    document.add_buffer(stream.to_vec());
    document.add_buffer(Vec::new());
    document.json["buffers"][1]["extensions"] = json!({ "EXT_meshopt_compression": { "fallback": true } });
    let extension = json!({
        "buffer": 0, "byteLength": stream.len(), "mode": mode, "filter": filter, "count": count, "byteStride": stride,
    });
    let bytes = count.saturating_mul(stride);
    document.json["bufferViews"] =
        json!([{ "buffer": 1, "byteLength": bytes, "extensions": { "EXT_meshopt_compression": extension } }]);
    document.json["accessors"] =
        json!([{ "bufferView": 0, "componentType": 5121, "type": "SCALAR", "count": bytes }]);
    document.json["meshes"] = json!([{ "primitives": [{ "attributes": { "_BYTES": 0 } }] }]);
    document
}

fn first_view(glb: &[u8]) -> Vec<u8> {
    let document = Document::parse(glb).unwrap();
    document.bytes(&document.list("bufferViews")[0]).unwrap().to_vec()
}

fn textured(files: &[&[u8]]) -> Document<'static> {
    let mut document = requiring("KHR_texture_basisu");
    for file in files {
        let view = document.add_view(file.to_vec(), Target::Other);
        let image = document.push("images", json!({ "bufferView": view, "mimeType": "image/ktx2" }));
        document.push("textures", json!({ "extensions": { "KHR_texture_basisu": { "source": image } } }));
    }
    document
}

fn with_fields(file: &[u8], fields: &[(usize, u32)]) -> Vec<u8> {
    let mut file = file.to_vec();
    for (offset, value) in fields {
        file[*offset..][..4].copy_from_slice(&value.to_le_bytes());
    }
    file
}

#[test]
fn a_plain_document_is_unchanged() {
    let mut document = Document::default();
    document.add_floats(&[[1.0]]);
    let before = document.json.clone();
    assert!(!document.decompress().unwrap());
    assert_eq!(document.json, before);
}

#[test]
fn draco_is_decoded_once_for_all_primitives_and_gets_its_actual_counts() {
    let mut document = draco_square(DRACO_SQUARE);
    document.json["accessors"][0]["count"] = 3.into();
    let glb = plain(document);

    let document = Document::parse(&glb).unwrap();
    assert_eq!(document.list("accessors").len(), 3);
    let primitive = &document.json["meshes"][0]["primitives"][1];
    assert_eq!(document.accessor(&primitive["indices"]).unwrap().indices().unwrap().len(), 6);
    let position_index = &primitive["attributes"]["POSITION"];
    assert_eq!(document.item("accessors", position_index).unwrap()["max"], json!([2.0, 2.0, 0.0]));
    let positions = document.accessor(position_index).unwrap();
    let uvs = document.accessor(&primitive["attributes"]["TEXCOORD_0"]).unwrap();
    assert_eq!(positions.count, 4);
    for vertex in 0..4 {
        let [x, y] = positions.get(vertex);
        let [u, v] = uvs.get(vertex);
        assert!((u - x / 2.0).abs() + (1.0 - v - y / 2.0).abs() < 1e-4, "{x} {y} {u} {v}");
    }
}

#[test]
fn a_draco_bomb_is_rejected_by_either_header() {
    let mut declared = draco_square(DRACO_SQUARE);
    declared.json["accessors"][0]["count"] = (DECODED_BYTES_MAX / 12 + 1).into();
    assert_rejected(declared, OVER_THE_LIMIT);

    // The stream has two connectivity tables, and its triangle count is a variable-length integer.
    let with_triangles = |count: u64| {
        let varint =
            [0, 7, 14, 21].map(|shift| (count >> shift & 0x7f) as u8 | if shift < 21 { 0x80 } else { 0 });
        draco_square(&[&DRACO_SQUARE[..13], &varint, &DRACO_SQUARE[14..]].concat())
    };
    assert_rejected(with_triangles(TABLE_ROWS_MAX / 2), "damaged");
    assert_rejected(with_triangles(TABLE_ROWS_MAX / 2 + 1), "the limit is 16000000");
}

#[test]
fn damaged_streams_are_errors() {
    for length in 0..DRACO_SQUARE.len() - 1 {
        assert_rejected(draco_square(&DRACO_SQUARE[..length]), "Draco mesh 0 cannot be decoded");
    }
    for file in [ETC1S, UASTC] {
        for length in 0..file.len() {
            assert_rejected(textured(&[&file[..length]]), "KTX2 image 0 cannot be decoded");
        }
    }
    assert_rejected(meshopt_view(b"\xa0abc", "ATTRIBUTES", "NONE", 4, 12), "damaged");
    assert_rejected(meshopt_view(b"", "ATTRIBUTES", "NONE", 4, 2), "stride");
    assert_rejected(meshopt_view(b"", "TRIANGLES", "NONE", 3, 3), "stride");
}

fn filtered(vertex: &[u8], filter: &str) -> Vec<u8> {
    // More values than one batch of the filter.
    let count = 5000;
    let mut stream = vec![0; vertexcodec::encode_vertex_buffer_bound(count, vertex.len())];
    let length = vertexcodec::encode_vertex_buffer(&mut stream, &vertex.repeat(count), count, vertex.len());
    let bytes =
        first_view(&plain(meshopt_view(&stream[..length], "ATTRIBUTES", filter, count, vertex.len())));
    assert_eq!(bytes, bytes[..vertex.len()].repeat(count));
    bytes[..vertex.len()].to_vec()
}

#[test]
fn meshopt_vertices_are_decoded_with_every_filter() {
    let shorts = |values: [i16; 4]| values.map(i16::to_le_bytes).concat();
    assert_eq!(filtered(b"abcd", "NONE"), b"abcd");

    let down = [0.0, 0.0, -1.0, 1.0];
    let mut narrow = [0; 4];
    vertexfilter::encode_filter_oct8(&mut narrow, 8, &down);
    assert_eq!(
        filtered(&narrow.map(i8::cast_unsigned), "OCTAHEDRAL"),
        [0, 0, -127, 127].map(i8::cast_unsigned)
    );
    let mut wide = [0; 4];
    vertexfilter::encode_filter_oct16(&mut wide, 16, &down);
    assert_eq!(filtered(&shorts(wide), "OCTAHEDRAL"), shorts([0, 0, -32_767, 32_767]));
    vertexfilter::encode_filter_quat(&mut wide, 12, &[0.0, 1.0, 0.0, 0.0]);
    assert_eq!(filtered(&shorts(wide), "QUATERNION"), shorts([0, 32_767, 0, 0]));

    // A mantissa of 3 and an exponent of -1.
    assert_eq!(filtered(&[3, 0, 0, 0xff], "EXPONENTIAL"), 1.5_f32.to_le_bytes());

    let mut narrow = [0; 4];
    vertexfilter::encode_filter_color8(&mut narrow, 8, &[1.0; 4]);
    assert_eq!(filtered(&narrow, "COLOR"), [0xff; 4]);
    let mut wide = [0; 4];
    vertexfilter::encode_filter_color16(&mut wide, 16, &[1.0; 4]);
    assert_eq!(filtered(&wide.map(u16::to_le_bytes).concat(), "COLOR"), [0xff; 8]);
}

#[test]
fn the_bounds_of_rounded_floats_are_corrected() {
    let mut stream = vec![0; vertexcodec::encode_vertex_buffer_bound(2, 4)];
    let length = vertexcodec::encode_vertex_buffer(&mut stream, &[3, 0, 0, 0xff, 2, 0, 0, 0], 2, 4);
    let mut document = meshopt_view(&stream[..length], "ATTRIBUTES", "EXPONENTIAL", 2, 4);
    document.json["accessors"][0] = json!({ "bufferView": 0, "componentType": 5126, "type": "SCALAR", "count": 2, "min": [1.51], "max": [1.99] });
    document.decompress().unwrap();
    let accessor = &document.json["accessors"][0];
    assert_eq!([&accessor["min"][0], &accessor["max"][0]], [1.5, 2.0]);
}

#[test]
fn meshopt_indices_are_decoded_in_both_modes() {
    let mut stream = [0; 64];
    let length = indexcodec::encode_index_buffer(&mut stream, &[0, 1, 2]);
    assert_eq!(
        first_view(&plain(meshopt_view(&stream[..length], "TRIANGLES", "NONE", 3, 2))),
        [0, 0, 1, 0, 2, 0]
    );
    let length = indexcodec::encode_index_sequence(&mut stream, &[7, 5]);
    assert_eq!(
        first_view(&plain(meshopt_view(&stream[..length], "INDICES", "NONE", 2, 4))),
        [7, 0, 0, 0, 5, 0, 0, 0]
    );
}

#[test]
fn a_meshopt_bomb_is_rejected() {
    let with_count = |count| meshopt_view(b"", "ATTRIBUTES", "NONE", count, 4);
    assert_rejected(with_count(DECODED_BYTES_MAX / 4), "damaged");
    assert_rejected(with_count(DECODED_BYTES_MAX / 4 + 1), OVER_THE_LIMIT);
    assert_rejected(with_count(usize::MAX), OVER_THE_LIMIT);
}

#[test]
fn ktx2_becomes_png() {
    for file in [ETC1S, UASTC] {
        let glb = plain(textured(&[file]));
        let json = Document::parse(&glb).unwrap().json;
        assert_eq!(json["textures"], json!([{ "source": 0 }]));
        assert_eq!(json["images"][0]["mimeType"], "image/png");
        let image = image::load_from_memory(&first_view(&glb)).unwrap().into_rgba8();
        for (x, y, expected) in [(1, 1, [255, 0, 0, 255]), (6, 1, [0, 255, 0, 255]), (1, 6, [0, 0, 255, 255])]
        {
            let found = image.get_pixel(x, y).0;
            assert!(
                found.iter().zip(expected).all(|(found, expected)| found.abs_diff(expected) < 16),
                "{found:?}"
            );
        }
        assert!(image.get_pixel(6, 6)[3] < 16);
    }
}

#[test]
fn a_fallback_is_preferred_to_ktx2() {
    let mut document = textured(&[b"never read"]);
    let view = document.add_view(b"fallback".to_vec(), Target::Other);
    document.json["textures"][0]["source"] = document.push("images", json!({ "bufferView": view })).into();
    assert_eq!(first_view(&plain(document)), b"fallback");
}

#[test]
fn a_ktx2_bomb_is_rejected() {
    let sized = |width, height| with_fields(UASTC, &[(20, width), (24, height)]);
    let largest = sized(8192, 8192);
    assert_rejected(textured(&[&sized(8192, 8193)]), "8192 x 8193 pixels; scale it");
    assert_rejected(textured(&[&largest, &largest]), "declared size does not match");
    assert_rejected(textured(&[&largest, &largest, UASTC]), OVER_THE_LIMIT);
    assert_rejected(textured(&[&with_fields(ETC1S, &[(32, 1 << 20)])]), "array");

    let frame = zstd::bulk::compress(&vec![0; 1 << 20], 1).unwrap();
    let level =
        [(80, UASTC.len()), (88, frame.len())].map(|(offset, value)| (offset, u32::try_from(value).unwrap()));
    assert_rejected(textured(&[&[with_fields(UASTC, &level), frame].concat()]), "damaged");
}

#[test]
fn values_of_the_wrong_type_never_panic() {
    let documents: [fn() -> Document<'static>; 3] =
        [|| draco_square(DRACO_SQUARE), || textured(&[UASTC]), || meshopt_view(b"", "INDICES", "NONE", 0, 2)];
    for make in documents {
        for pointer in pointers(&make().json, "") {
            for value in [json!(null), json!(7), json!("a"), json!([1]), json!({})] {
                let mut document = make();
                *document.json.pointer_mut(&pointer).unwrap() = value;
                let _ = document.decompress().and_then(|_| document.to_glb());
            }
        }
    }
}

/// The JSON pointers of all values below this one.
fn pointers(value: &Value, prefix: &str) -> Vec<String> {
    let items =
        crate::items(value).iter().enumerate().map(|(index, item)| (format!("{prefix}/{index}"), item));
    let fields =
        value.as_object().into_iter().flatten().map(|(name, field)| (format!("{prefix}/{name}"), field));
    items
        .chain(fields)
        .flat_map(|(pointer, child)| pointers(child, &pointer).into_iter().chain([pointer]))
        .collect()
}
