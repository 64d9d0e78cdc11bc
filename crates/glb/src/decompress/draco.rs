//! Decodes primitives that Draco has compressed.

use std::collections::BTreeMap;

use anyhow::{Context as _, anyhow, ensure};
use draco_core::{
    DataType, DecodeLimits, DecoderBuffer, DracoError, ErrorKind, GeometryMetadata, Mesh, MeshDecoder,
    PointAttribute,
};
use serde_json::Value;

use super::{Budget, catch_panic, exceeded, items_mut, take_extension};
use crate::accessor::{ComponentType, Layout};
use crate::document::{Document, index_of, items};

pub(super) const EXTENSION: &str = "KHR_draco_mesh_compression";
/// Bounds the decoder's working memory: the triangles of a primitive, times the number of its connectivity tables. Positions have a
/// table, and so can every other attribute.
pub(super) const TABLE_ROWS_MAX: u64 = 16_000_000;
const WHAT: &str = "Draco data";
const DAMAGED: &str = "the data are damaged; export the mesh again";
const TRIANGLE_BYTES: usize = 3 * size_of::<u32>();
const TRIANGLES_MODE: u32 = 4;

/// A compressed stream, and the types that a primitive declares for its attributes.
pub(super) struct Stream {
    view: Value,
    attributes: Vec<Attribute>,
    /// The mesh index and primitive index of every primitive that uses the stream.
    users: Vec<(usize, usize)>,
}

struct Attribute {
    name: String,
    /// Identifies the attribute in the stream.
    id: u32,
    layout: Layout,
}

/// Removes the extension from all primitives, and returns the streams that have no uncompressed fallback. The declared sizes must
/// fit `budget`. Exporters get these sizes wrong, so [`decode`] spends the actual sizes.
pub(super) fn take_primitives(
    document: &mut Document<'_>,
    mut budget: Budget,
) -> anyhow::Result<Vec<Stream>> {
    let mut extensions = Vec::new();
    for (mesh_index, mesh) in items_mut(&mut document.json, "meshes").iter_mut().enumerate() {
        for (index, primitive) in items_mut(mesh, "primitives").iter_mut().enumerate() {
            extensions.extend(take_extension(primitive, EXTENSION).map(|taken| (mesh_index, index, taken)));
        }
    }
    let mut streams: BTreeMap<String, Stream> = BTreeMap::new();
    for (mesh, index, extension) in extensions {
        let primitive = &document.json["meshes"][mesh]["primitives"][index];
        let accessors = accessors_of(document, primitive)?;
        if accessors.iter().all(|accessor| accessor["bufferView"].is_u64()) {
            continue;
        }
        // Meshes that differ only in their materials share a stream.
        let key = format!("{extension}{}", primitive["attributes"]);
        if let Some(stream) = streams.get_mut(&key) {
            stream.users.push((mesh, index));
            continue;
        }
        for accessor in accessors {
            let count = index_of(&accessor["count"]).unwrap_or(0);
            budget.spend(count.saturating_mul(Layout::of(accessor)?.element_bytes()), WHAT)?;
        }
        let attributes = attributes_of(document, primitive, &extension)?;
        let view = extension["bufferView"].clone();
        streams.insert(key, Stream { view, attributes, users: vec![(mesh, index)] });
    }
    Ok(streams.into_values().collect())
}

fn accessors_of<'a>(document: &'a Document<'_>, primitive: &Value) -> anyhow::Result<Vec<&'a Value>> {
    let attributes = primitive["attributes"].as_object().into_iter().flat_map(serde_json::Map::values);
    let indices = attributes.chain(primitive.get("indices")).filter(|index| !index.is_null());
    indices.map(|index| document.item("accessors", index)).collect()
}

fn attributes_of(
    document: &Document<'_>,
    primitive: &Value,
    extension: &Value,
) -> anyhow::Result<Vec<Attribute>> {
    let mut attributes = Vec::new();
    for (name, id) in extension["attributes"].as_object().into_iter().flatten() {
        let Some(accessor) = primitive["attributes"].get(name) else { continue };
        let layout = Layout::of(document.item("accessors", accessor)?)?;
        let id = id.as_u64().and_then(|id| id.try_into().ok());
        let id = id.context("one of its Draco attributes has no valid id; export it again")?;
        attributes.push(Attribute { name: name.clone(), id, layout });
    }
    Ok(attributes)
}

pub(super) fn decode(
    document: &mut Document<'_>,
    streams: &[Stream],
    budget: &mut Budget,
) -> anyhow::Result<()> {
    for stream in streams {
        let (mesh, _) = stream.users[0];
        catch_panic(|| stream.decode(document, budget))
            .with_context(|| format!("its Draco mesh {mesh} cannot be decoded"))?;
    }
    Ok(())
}

impl Stream {
    fn decode(&self, document: &mut Document<'_>, budget: &mut Budget) -> anyhow::Result<()> {
        let bytes = document.bytes(document.item("bufferViews", &self.view)?)?;
        let mesh = decode_mesh(bytes, *budget)?;
        budget.spend(self.cost(&mesh).max(bytes.len()), WHAT)?;

        let indices: Vec<u32> = mesh.faces().as_flattened().iter().map(|point| point.0).collect();
        let are_in_range = indices.iter().all(|index| (*index as usize) < mesh.num_points());
        ensure!(are_in_range && !indices.is_empty(), DAMAGED);
        let indices = document.add_indices(&indices);
        let has_one_set_of_weights = self.attributes.iter().all(|attribute| attribute.name != "WEIGHTS_1");
        let mut accessors = Vec::new();
        for Attribute { name, id, layout } in &self.attributes {
            let attribute = mesh.attribute_by_unique_id(*id).context(DAMAGED)?;
            let mut values = values_of(attribute, mesh.num_points(), *layout);
            if layout.component_type == ComponentType::F32 && (name != "WEIGHTS_0" || has_one_set_of_weights)
            {
                values.chunks_exact_mut(layout.components).for_each(|element| renormalize(name, element));
            }
            accessors.push((name, document.add_attribute(*layout, to_bytes(&values, *layout))));
        }

        for &(mesh_index, index) in &self.users {
            let primitive = &mut document.json["meshes"][mesh_index]["primitives"][index];
            primitive["indices"] = indices.into();
            primitive["mode"] = TRIANGLES_MODE.into();
            for (name, accessor) in &accessors {
                primitive["attributes"][name.as_str()] = (*accessor).into();
            }
            check_morph_targets(document, (mesh_index, index), mesh.num_points())?;
        }
        Ok(())
    }

    /// The decoded size in bytes. Unused attributes count too, because decoding them takes time.
    fn cost(&self, mesh: &Mesh) -> usize {
        let stored: usize =
            (0..mesh.num_attributes()).map(|id| usize::from(mesh.attribute(id).num_components())).sum();
        let used: usize = self.attributes.iter().map(|attribute| attribute.layout.components).sum();
        let vertex_bytes = stored.max(used) * size_of::<f32>();
        mesh.num_points().saturating_mul(vertex_bytes).saturating_add(mesh.num_faces() * TRIANGLE_BYTES)
    }
}

/// Morph targets are not compressed, so they fit only if the encoder has kept the vertices.
fn check_morph_targets(
    document: &Document<'_>,
    (mesh, index): (usize, usize),
    vertices: usize,
) -> anyhow::Result<()> {
    let targets = items(&document.json["meshes"][mesh]["primitives"][index]["targets"]);
    for accessor in targets.iter().filter_map(Value::as_object).flat_map(serde_json::Map::values) {
        ensure!(
            index_of(&document.item("accessors", accessor)?["count"]) == Some(vertices),
            "its morph targets do not match its vertices; export the mesh without Draco"
        );
    }
    Ok(())
}

fn decode_mesh(stream: &[u8], budget: Budget) -> anyhow::Result<Mesh> {
    let rows = table_rows(stream).map_err(|error| explain(&error))?;
    ensure!(
        rows <= TABLE_ROWS_MAX,
        "its triangles times its attributes are {rows}, and the limit is {TABLE_ROWS_MAX}; use fewer triangles"
    );
    let limits = DecodeLimits::default()
        .with_max_faces((budget.bytes_left / TRIANGLE_BYTES) as u64)
        .with_max_decoded_bytes(budget.bytes_left as u64);
    let mut mesh = Mesh::new();
    let decoded = MeshDecoder::new().decode(&mut DecoderBuffer::new(stream).with_limits(limits), &mut mesh);
    decoded.map_err(|error| explain(&error))?;
    Ok(mesh)
}

/// Reads the product that [`TABLE_ROWS_MAX`] limits from the stream's header. The decoder limits only the triangles.
fn table_rows(stream: &[u8]) -> Result<u64, DracoError> {
    const EDGEBREAKER: u8 = 1;
    const HAS_METADATA: u16 = 0x8000;
    let mut buffer = DecoderBuffer::new(stream);
    // The magic number, the version that glTF requires, and the geometry type.
    if buffer.decode_slice(8)? != b"DRACO\x02\x02\x01" {
        return Err(DracoError::general("not a triangle mesh in Draco's format 2.2"));
    }
    buffer.set_version(2, 2);
    let method = buffer.decode_u8()?;
    if buffer.decode_u16()? & HAS_METADATA != 0 {
        GeometryMetadata::decode(&mut buffer)?;
    }
    if method != EDGEBREAKER {
        return buffer.decode_varint();
    }
    let _traversal = buffer.decode_u8()?;
    let _vertices = buffer.decode_varint()?;
    let triangles = buffer.decode_varint()?;
    Ok(triangles.saturating_mul(1 + u64::from(buffer.decode_u8()?)))
}

fn explain(error: &DracoError) -> anyhow::Error {
    if error.kind() == ErrorKind::LimitExceeded {
        return anyhow!(exceeded(WHAT));
    }
    anyhow!("the data are damaged ({}); export the mesh again", error.message())
}

/// The components of every vertex, in the accessor's range.
fn values_of(attribute: &PointAttribute, vertices: usize, layout: Layout) -> Vec<f32> {
    let mut values = attribute.read_f32s(vertices, layout.components);
    let is_stored_as_float = attribute.data_type() == DataType::Float32;
    if is_stored_as_float && layout.normalized {
        let largest = match layout.component_type {
            ComponentType::I8 => 127.0,
            ComponentType::U8 => 255.0,
            ComponentType::I16 => 32_767.0,
            ComponentType::U16 => 65_535.0,
            ComponentType::U32 | ComponentType::F32 => 1.0,
        };
        values.iter_mut().for_each(|value| *value = (*value * largest).round());
    }
    values
}

/// Restores what glTF requires of an attribute, and quantisation has broken.
fn renormalize(name: &str, element: &mut [f32]) {
    match (name, element) {
        ("TANGENT", [x, y, z, handedness]) => {
            let length = (*x * *x + *y * *y + *z * *z).sqrt();
            [*x, *y, *z] =
                if length > 0.0 { [*x / length, *y / length, *z / length] } else { [1.0, 0.0, 0.0] };
            *handedness = handedness.signum();
        }
        ("WEIGHTS_0", weights) => {
            let sum: f32 = weights.iter().sum();
            if sum > 0.0 {
                weights.iter_mut().for_each(|weight| *weight /= sum);
            }
        }
        ("COLOR_0", channels) => channels.iter_mut().for_each(|channel| *channel = channel.clamp(0.0, 1.0)),
        _ => {}
    }
}

#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "the values are integers, and casts saturate"
)]
fn to_bytes(values: &[f32], layout: Layout) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(values.len() / layout.components * layout.vertex_stride());
    for element in values.chunks_exact(layout.components) {
        for &value in element {
            match layout.component_type {
                ComponentType::I8 => bytes.extend((value as i8).to_le_bytes()),
                ComponentType::U8 => bytes.push(value as u8),
                ComponentType::I16 => bytes.extend((value as i16).to_le_bytes()),
                ComponentType::U16 => bytes.extend((value as u16).to_le_bytes()),
                ComponentType::U32 => bytes.extend((value as u32).to_le_bytes()),
                ComponentType::F32 => bytes.extend(value.to_le_bytes()),
            }
        }
        bytes.resize(bytes.len().next_multiple_of(4), 0);
    }
    bytes
}
