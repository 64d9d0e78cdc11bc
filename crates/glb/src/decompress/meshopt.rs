//! Decodes buffer views that meshoptimizer has compressed.

use std::collections::BTreeSet;

use anyhow::{Context as _, bail, ensure};
use optimesh::indexcodec::{IndexWrite, decode_index_buffer, decode_index_sequence};
use optimesh::vertexcodec::decode_vertex_buffer;
use optimesh::vertexfilter as filters;
use serde_json::Value;

use super::{Budget, catch_panic, items_mut, take_extension};
use crate::accessor::Layout;
use crate::document::{DECODED_BYTES_MAX, Document, index_of};

pub(super) const EXTENSIONS: [&str; 2] = ["EXT_meshopt_compression", "KHR_meshopt_compression"];
const DAMAGED: &str = "the data are damaged; export the mesh again";
const VERTEX_BYTES_MAX: usize = 256;
/// Filters work on typed copies of this many values. Every filter's element has one or four values.
const FILTER_BATCH: usize = 4096;

pub(super) struct CompressedView {
    index: usize,
    extension: Value,
    count: usize,
    stride: usize,
}

/// Removes the extension from all buffers and views, and returns the views that have no uncompressed fallback.
pub(super) fn take_views(
    document: &mut Document<'_>,
    budget: &mut Budget,
) -> anyhow::Result<Vec<CompressedView>> {
    for buffer in items_mut(&mut document.json, "buffers") {
        take_either_extension(buffer);
    }
    let mut views = Vec::new();
    for index in 0..document.list("bufferViews").len() {
        let Some(extension) = take_either_extension(&mut document.json["bufferViews"][index]) else {
            continue;
        };
        if document.bytes(&document.json["bufferViews"][index]).is_ok() {
            continue;
        }
        let sizes = index_of(&extension["count"]).zip(index_of(&extension["byteStride"]));
        let (count, stride) =
            sizes.with_context(|| format!("its meshopt buffer view {index} has no size; export it again"))?;
        budget.spend(count.saturating_mul(stride), "meshopt data")?;
        views.push(CompressedView { index, extension, count, stride });
    }
    Ok(views)
}

fn take_either_extension(object: &mut Value) -> Option<Value> {
    let [older, newer] = EXTENSIONS.map(|name| take_extension(object, name));
    newer.or(older)
}

pub(super) fn decode(document: &mut Document<'_>, views: &[CompressedView]) -> anyhow::Result<()> {
    for view in views {
        let bytes = catch_panic(|| view.decode(document.bytes(&view.extension)?))
            .with_context(|| format!("its meshopt buffer view {} cannot be decoded", view.index))?;
        let length = bytes.len();
        let buffer = document.add_buffer(bytes);
        let plain = &mut document.json["bufferViews"][view.index];
        plain["buffer"] = buffer.into();
        plain["byteOffset"] = 0.into();
        plain["byteLength"] = length.into();
    }
    let rounded = views.iter().filter(|view| view.extension["filter"] == "EXPONENTIAL");
    correct_bounds(document, &rounded.map(|view| view.index).collect())
}

/// Recomputes the bounds of the floats in these views. gltfpack declares the bounds from before the filter's rounding.
fn correct_bounds(document: &mut Document<'_>, views: &BTreeSet<usize>) -> anyhow::Result<()> {
    // Any number of accessors can read the same view.
    let mut budget = Budget { bytes_left: DECODED_BYTES_MAX };
    for index in 0..document.list("accessors").len() {
        let declared = &document.json["accessors"][index];
        let is_in_view = index_of(&declared["bufferView"]).is_some_and(|view| views.contains(&view));
        if !is_in_view || declared["min"].is_null() {
            continue;
        }
        let accessor = document.accessor(&index.into())?;
        let components = accessor.layout.components;
        if accessor.layout != Layout::floats(components) || components > 4 {
            continue;
        }
        budget.spend(accessor.count * accessor.layout.element_bytes(), "meshopt data")?;
        let mut min = [f32::MAX; 4];
        let mut max = [f32::MIN; 4];
        for element in 0..accessor.count {
            for (component, value) in accessor.get::<4>(element).into_iter().enumerate() {
                min[component] = min[component].min(value);
                max[component] = max[component].max(value);
            }
        }
        document.json["accessors"][index]["min"] = min[..components].into();
        document.json["accessors"][index]["max"] = max[..components].into();
    }
    Ok(())
}

impl CompressedView {
    fn decode(&self, stream: &[u8]) -> anyhow::Result<Vec<u8>> {
        match (self.extension["mode"].as_str(), self.stride) {
            (Some("ATTRIBUTES"), _) => self.vertices(stream),
            (Some("TRIANGLES" | "INDICES"), 2) => self.indices(stream, u16::to_le_bytes),
            (Some("TRIANGLES" | "INDICES"), 4) => self.indices(stream, u32::to_le_bytes),
            _ => bail!("its mode or stride is invalid; export the mesh again"),
        }
    }

    fn vertices(&self, stream: &[u8]) -> anyhow::Result<Vec<u8>> {
        ensure!(
            (4..=VERTEX_BYTES_MAX).contains(&self.stride) && self.stride.is_multiple_of(4),
            "its stride is invalid; export the mesh again"
        );
        let mut bytes = vec![0; self.count * self.stride];
        decode_vertex_buffer(&mut bytes, self.count, self.stride, stream).ok().context(DAMAGED)?;
        apply_filter(&mut bytes, self.extension["filter"].as_str().unwrap_or("NONE"), self.stride)?;
        Ok(bytes)
    }

    fn indices<T: IndexWrite, const N: usize>(
        &self,
        stream: &[u8],
        to_bytes: fn(T) -> [u8; N],
    ) -> anyhow::Result<Vec<u8>> {
        // A triangle takes at least one byte.
        ensure!(self.count / 3 <= stream.len(), DAMAGED);
        let mut indices = vec![T::from_u32(0); self.count];
        let decoded = if self.extension["mode"] == "TRIANGLES" {
            ensure!(self.count.is_multiple_of(3), DAMAGED);
            decode_index_buffer(&mut indices, stream)
        } else {
            decode_index_sequence(&mut indices, stream)
        };
        decoded.ok().context(DAMAGED)?;
        Ok(indices.into_iter().map(to_bytes).collect::<Vec<_>>().into_flattened())
    }
}

fn apply_filter(bytes: &mut [u8], name: &str, stride: usize) -> anyhow::Result<()> {
    match (name, stride) {
        ("NONE", _) => {}
        ("OCTAHEDRAL", 4) => filter(bytes, i8::from_le_bytes, filters::decode_filter_oct8, i8::to_le_bytes),
        ("OCTAHEDRAL", 8) => {
            filter(bytes, i16::from_le_bytes, filters::decode_filter_oct16, i16::to_le_bytes);
        }
        ("QUATERNION", 8) => filter(bytes, i16::from_le_bytes, filters::decode_filter_quat, i16::to_le_bytes),
        ("EXPONENTIAL", _) => filter(bytes, u32::from_le_bytes, filters::decode_filter_exp, u32::to_le_bytes),
        ("COLOR", 4) => filters::decode_filter_color8(bytes),
        ("COLOR", 8) => filter(bytes, u16::from_le_bytes, filters::decode_filter_color16, u16::to_le_bytes),
        _ => bail!("its filter is unknown or does not fit its stride; export the mesh again"),
    }
    Ok(())
}

fn filter<T: Copy, const N: usize>(
    bytes: &mut [u8],
    from_bytes: impl Fn([u8; N]) -> T,
    decode: fn(&mut [T]),
    to_bytes: impl Fn(T) -> [u8; N],
) {
    for batch in bytes.as_chunks_mut().0.chunks_mut(FILTER_BATCH) {
        let mut values: Vec<T> = batch.iter().copied().map(&from_bytes).collect();
        decode(&mut values);
        for (slot, value) in batch.iter_mut().zip(values) {
            *slot = to_bytes(value);
        }
    }
}
