//! What of a glTF document matters for splats, and the data that it refers to.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::mem::take;
use std::path::Path;

use anyhow::{Context as _, ensure};
use serde::Deserialize;
use sn17_glb::{AccessorEntry, Container, EmbeddedFile, MAGIC, Reader, Tables, View};
use sn17_splat::Limits;

use super::transform::Transform;
use crate::beside;

#[derive(Default, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub(super) struct Document {
    scene: usize,
    scenes: Vec<Scene>,
    nodes: Vec<Node>,
    pub(super) meshes: Vec<Mesh>,
    accessors: Vec<AccessorEntry>,
    buffer_views: Vec<View>,
    buffers: Vec<Buffer>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Scene {
    nodes: Vec<usize>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct Node {
    children: Vec<usize>,
    mesh: Option<usize>,
    pub(super) matrix: Option<[f64; 16]>,
    pub(super) translation: Option<[f64; 3]>,
    pub(super) rotation: Option<[f64; 4]>,
    pub(super) scale: Option<[f64; 3]>,
}

#[derive(Deserialize)]
pub(super) struct Mesh {
    pub(super) primitives: Vec<Primitive>,
}

#[derive(Deserialize)]
pub(super) struct Primitive {
    #[serde(default)]
    pub(super) attributes: BTreeMap<String, usize>,
    #[serde(default)]
    extensions: PrimitiveExtensions,
}

#[derive(Default, Deserialize)]
struct PrimitiveExtensions {
    #[serde(rename = "KHR_gaussian_splatting")]
    splatting: Option<Splatting>,
}

/// The extension's members for one primitive.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Splatting {
    color_space: Option<String>,
    #[serde(default)]
    extensions: SplattingExtensions,
}

#[derive(Default, Deserialize)]
struct SplattingExtensions {
    #[serde(
        rename = "KHR_gaussian_splatting_compression_spz_2",
        alias = "KHR_gaussian_splatting_compression_spz"
    )]
    spz: Option<Spz>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Spz {
    buffer_view: usize,
}

#[derive(Deserialize)]
struct Buffer {
    uri: Option<String>,
}

impl Primitive {
    /// The extension's members, if this primitive consists of splats.
    pub(super) fn splatting(&self) -> Option<&Splatting> {
        self.extensions.splatting.as_ref()
    }
}

impl Splatting {
    /// The place of the splats' data if they are packed as SPZ.
    pub(super) fn spz(&self) -> Option<usize> {
        self.extensions.spz.as_ref().map(|spz| spz.buffer_view)
    }

    /// Whether the colours are those of linear light.
    pub(super) fn is_linear(&self) -> bool {
        self.color_space.as_deref().is_some_and(|name| name.starts_with("lin"))
    }
}

impl Document {
    pub(super) fn has_splats(&self) -> bool {
        self.meshes.iter().flat_map(|mesh| &mesh.primitives).any(|primitive| primitive.splatting().is_some())
    }

    /// Reads the text form, or the binary form with the data in it.
    pub(super) fn open(file: &[u8]) -> anyhow::Result<(Self, &[u8])> {
        let (text, data) = if file.starts_with(MAGIC) {
            let container = Container::parse_by_position(file)?;
            (container.json, container.binary.unwrap_or_default())
        } else {
            (file, &[][..])
        };
        Ok((serde_json::from_slice(text).context("its JSON is invalid")?, data))
    }

    /// The meshes of the scene, each with the place where a node puts it.
    pub(super) fn placed_meshes(&self) -> anyhow::Result<Vec<(&Mesh, Transform)>> {
        let mut is_visited = vec![false; self.nodes.len()];
        let mut placed = Vec::new();
        let roots = self.scenes.get(self.scene).map(|scene| &scene.nodes[..]).unwrap_or_default();
        let mut next: Vec<(usize, Transform)> = roots.iter().map(|node| (*node, Transform::NONE)).collect();
        while let Some((at, parent)) = next.pop() {
            let node = self.nodes.get(at).context("its scene has a node that does not exist")?;
            ensure!(!std::mem::replace(&mut is_visited[at], true), "its scene has a node in two places");
            let place = parent.after(&node.transform());
            if let Some(mesh) = node.mesh {
                placed.push((self.meshes.get(mesh).context("a node has a mesh that does not exist")?, place));
            }
            next.extend(node.children.iter().map(|child| (*child, place)));
        }
        Ok(placed)
    }

    /// Loads the data that lie in the binary form, in the text, or in files beside it. The accessors and views move to the reader.
    pub(super) fn take_reader<'a>(
        &mut self,
        data: &'a [u8],
        folder: Option<&Path>,
        limits: &Limits,
    ) -> anyhow::Result<Reader<'a>> {
        let load = |buffer: &Buffer| match buffer.uri.as_deref() {
            None => Ok(Cow::Borrowed(data)),
            Some(uri) if uri.starts_with("data:") => {
                let file =
                    EmbeddedFile::from_data_url(uri).context("its embedded data are not valid base64")?;
                Ok(Cow::Owned(file.bytes))
            }
            Some(uri) => {
                let name = uri.replace("%20", " ");
                Ok(Cow::Owned(beside::read(folder, &name, limits.compressed_bytes_max)?))
            }
        };
        let buffers = self.buffers.iter().map(load).collect::<anyhow::Result<_>>()?;
        let tables =
            Tables { accessors: take(&mut self.accessors), buffer_views: take(&mut self.buffer_views) };
        Ok(Reader { tables, buffers })
    }
}

impl Node {
    fn transform(&self) -> Transform {
        let (rotation, scale) =
            (self.rotation.unwrap_or([0.0, 0.0, 0.0, 1.0]), self.scale.unwrap_or([1.0; 3]));
        let of_parts = || Transform::of_parts(self.translation.unwrap_or_default(), rotation, scale);
        self.matrix.map_or_else(of_parts, Transform::of_matrix)
    }
}
