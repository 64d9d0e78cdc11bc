//! Reduces a glTF document to the members that viewers read.

use anyhow::ensure;
use serde_json::Value;

use super::label::is_label;

/// The members of glTF 2.0 and of [`DRAWN_EXTENSIONS`] that hold no text of their own.
const STRUCTURE: &str = "
    accessors animations asset buffers bufferViews cameras images materials meshes nodes samplers scene scenes skins textures
    extensions extensionsRequired extensionsUsed extras uri
    buffer bufferView byteLength byteOffset byteStride componentType count indices max min normalized sparse target values
    channels input node output sampler
    aspectRatio orthographic perspective xmag yfov ymag zfar znear
    alphaCutoff baseColorFactor baseColorTexture doubleSided emissiveFactor emissiveTexture index metallicFactor
    metallicRoughnessTexture normalTexture occlusionTexture pbrMetallicRoughness roughnessFactor strength texCoord
    attributes material mode primitives targets weights
    camera children inverseBindMatrices joints matrix mesh rotation scale skeleton skin translation visible
    magFilter minFilter offset source wrapS wrapT
    color innerConeAngle intensity light lights outerConeAngle range spot";
/// The members whose text stays if it is a label.
const LABELS: [&str; 10] = [
    "alphaMode",
    "copyright",
    "generator",
    "interpolation",
    "mimeType",
    "minVersion",
    "name",
    "path",
    "type",
    "version",
];
/// The extensions that stay, besides those of materials. Compressed copies of a mesh or a texture are not among them, since
/// they have metadata of their own.
const DRAWN_EXTENSIONS: [&str; 6] = [
    "EXT_mesh_gpu_instancing",
    "EXT_texture_webp",
    "KHR_lights_punctual",
    "KHR_mesh_quantization",
    "KHR_node_visibility",
    "KHR_texture_transform",
];
/// Nothing is drawn by these, even if a file requires them.
const METADATA_EXTENSIONS: [&str; 4] =
    ["EXT_mesh_features", "EXT_structural_metadata", "KHR_xmp", "KHR_xmp_json_ld"];
/// Part of the name of every extension of materials. New ones keep appearing, and all consist of numbers and textures.
const MATERIALS: &str = "_materials_";
/// The one member of `extras` that viewers read: the names of morph targets.
const TARGET_NAMES: &str = "targetNames";
/// These go with their last item. glTF forbids the lists to be empty.
const CONTAINERS: [&str; 4] = ["extensions", "extensionsRequired", "extensionsUsed", "extras"];

/// Removes unknown fields and extensions, and empties the texts that may hold settings or keys.
///
/// # Errors
/// If the document requires an unknown extension.
pub(crate) fn remove_unknown(document: &mut Value) -> anyhow::Result<()> {
    let required = document["extensionsRequired"].as_array().into_iter().flatten();
    for name in required.filter_map(Value::as_str) {
        ensure!(
            is_drawn_extension(name) || METADATA_EXTENSIONS.contains(&name),
            "it requires the extension `{}`, which is not supported; export it without that extension",
            name.escape_debug()
        );
    }
    ensure!(document.is_object(), "its JSON is not a glTF document; export it again");
    clean(document, "");
    Ok(())
}

fn is_drawn_extension(name: &str) -> bool {
    let is_material_extension = name.contains(MATERIALS) && is_label(name);
    is_material_extension || DRAWN_EXTENSIONS.contains(&name)
}

/// Returns whether the value stays. `path` has the members that lead to it and no indices, as in `/images/uri`.
fn clean(value: &mut Value, path: &str) -> bool {
    match value {
        Value::String(text) => return clean_text(text, path),
        Value::Array(items) => items.retain_mut(|item| clean(item, path)),
        Value::Object(members) => members.retain(|name, member| clean_member(name, member, path)),
        Value::Null | Value::Bool(_) | Value::Number(_) => {}
    }
    true
}

/// Returns whether the text stays.
fn clean_text(text: &mut String, path: &str) -> bool {
    match path {
        // What these embed is cleaned with the buffers.
        "/buffers/uri" | "/images/uri" => return true,
        "/extensionsRequired" | "/extensionsUsed" => return is_drawn_extension(text),
        _ => {}
    }
    let member = last_member(path);
    // It is emptied and not removed: a variant must have a name, and the names of morph targets go by their order.
    if !is_label(text) {
        text.clear();
    }
    LABELS.contains(&member) || member == TARGET_NAMES
}

/// Returns whether this member of the object at `path` stays.
fn clean_member(name: &str, value: &mut Value, path: &str) -> bool {
    if !is_known(name, value, path) {
        return false;
    }
    let was_empty = is_empty(value);
    let stays = clean(value, &format!("{path}/{name}"));
    let is_emptied = CONTAINERS.contains(&name) && !was_empty && is_empty(value);
    stays && !is_emptied
}

fn is_known(name: &str, value: &Value, path: &str) -> bool {
    match last_member(path) {
        "extensions" => is_drawn_extension(name),
        "extras" => name == TARGET_NAMES && value.is_array(),
        // A file chooses the names of its vertex attributes.
        "attributes" | "targets" => value.is_u64() && is_label(name),
        _ if name == "extras" => value.is_object(),
        _ if path.contains(MATERIALS) => {
            name.chars().all(|letter| letter.is_ascii_alphanumeric()) && is_label(name)
        }
        _ => LABELS.contains(&name) || STRUCTURE.split_ascii_whitespace().any(|known| known == name),
    }
}

fn last_member(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}

fn is_empty(value: &Value) -> bool {
    value.as_array().is_some_and(Vec::is_empty) || value.as_object().is_some_and(serde_json::Map::is_empty)
}
