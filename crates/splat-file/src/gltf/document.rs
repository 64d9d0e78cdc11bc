//! What of a glTF document matters for splats, and the data that it refers to.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::path::Path;

use anyhow::{Context as _, bail, ensure};
use serde::Deserialize;
use serde::de::IgnoredAny;
use sn17_splat::Limits;

use super::transform::Transform;
use crate::beside;
use sn17_glb::EmbeddedFile;

/// First bytes of the binary form.
pub(crate) const MAGIC: &[u8] = b"glTF";
/// Bytes of the binary form's header.
const HEADER_BYTES: usize = 12;
/// Bytes of the length and the type before each of its chunks.
const CHUNK_HEADER_BYTES: usize = 8;

#[derive(Default, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub(super) struct Document {
    scene: usize,
    scenes: Vec<Scene>,
    nodes: Vec<Node>,
    pub(super) meshes: Vec<Mesh>,
    pub(super) accessors: Vec<Accessor>,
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
#[serde(rename_all = "camelCase")]
pub(super) struct Accessor {
    pub(super) buffer_view: Option<usize>,
    #[serde(default)]
    pub(super) byte_offset: usize,
    pub(super) component_type: u32,
    #[serde(default)]
    pub(super) normalized: bool,
    pub(super) count: usize,
    #[serde(rename = "type")]
    pub(super) shape: String,
    pub(super) sparse: Option<IgnoredAny>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct View {
    buffer: usize,
    #[serde(default)]
    byte_offset: usize,
    byte_length: usize,
    byte_stride: Option<usize>,
    #[serde(default)]
    extensions: BTreeMap<String, IgnoredAny>,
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
            let (text, rest) = chunk(file.get(HEADER_BYTES..).unwrap_or_default())?;
            // There is no second chunk if all data lie elsewhere.
            (text, if rest.is_empty() { rest } else { chunk(rest)?.0 })
        } else {
            (file, &[][..])
        };
        Ok((serde_json::from_slice(text).context("its description in JSON is broken")?, data))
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
}

/// Splits the first chunk of the binary form from the rest.
fn chunk(bytes: &[u8]) -> anyhow::Result<(&[u8], &[u8])> {
    let cut = "it ends too early: fetch or export it again";
    let length = *bytes.first_chunk::<4>().context(cut)?;
    let rest = bytes.get(CHUNK_HEADER_BYTES..).context(cut)?;
    rest.split_at_checked(u32::from_le_bytes(length) as usize).context(cut)
}

/// The data of a document.
pub(super) struct Buffers<'a>(Vec<Cow<'a, [u8]>>);

impl<'a> Buffers<'a> {
    /// Loads the data that lie in the binary form, in the text, or in files beside it.
    pub(super) fn load(
        document: &Document,
        data: &'a [u8],
        folder: Option<&Path>,
        limits: &Limits,
    ) -> anyhow::Result<Self> {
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
        document.buffers.iter().map(load).collect::<anyhow::Result<_>>().map(Self)
    }

    /// The bytes of a view.
    pub(super) fn view(&self, document: &Document, view: usize) -> anyhow::Result<&[u8]> {
        Ok(self.strided_view(document, view)?.0)
    }

    /// The bytes of a view, and the distance between its elements if they do not follow each other closely.
    pub(super) fn strided_view(
        &self,
        document: &Document,
        view: usize,
    ) -> anyhow::Result<(&[u8], Option<usize>)> {
        let view = document.buffer_views.get(view).context("it refers to data that it does not describe")?;
        if let Some(name) = view.extensions.keys().find(|name| name.contains("compression")) {
            bail!("it is compressed by {name}, which is not read: export it without compression, or as PLY");
        }
        let bytes = self
            .0
            .get(view.buffer)
            .and_then(|buffer| buffer.get(view.byte_offset..)?.get(..view.byte_length));
        Ok((bytes.context("its data end too early: fetch or export it again")?, view.byte_stride))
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
