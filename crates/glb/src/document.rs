//! A GLB file in memory: its JSON and its buffers.

use std::borrow::Cow;

use anyhow::{Context as _, bail, ensure};
use serde_json::{Value, json};

use crate::container::{Container, MAGIC};
use crate::embedded::EmbeddedFile;

/// The maximum size of a document's binary data after decompression, and of a written file.
pub const DECODED_BYTES_MAX: usize = 512 << 20;
/// Parsed JSON takes up to 32 times its size. The JSON of a generated mesh has a few kilobytes.
pub(crate) const JSON_BYTES_MAX: usize = 8 << 20;
pub(crate) const CUT_OFF: &str = "its data end too early; export it again";

/// A self-contained glTF document.
#[derive(Debug)]
pub struct Document<'a> {
    /// Always a JSON object.
    pub json: Value,
    /// Indexed like the JSON's `buffers`. A buffer without data, such as meshopt's fallback buffer, is empty.
    pub(crate) buffers: Vec<Cow<'a, [u8]>>,
}

/// How a renderer uses a buffer view.
#[derive(Clone, Copy, Debug)]
pub enum Target {
    Vertices {
        stride: usize,
    },
    Indices,
    /// Images, animations and inverse bind matrices.
    Other,
}

/// The items of a JSON array. A missing field has none.
pub fn items(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

/// A JSON index, size or offset.
pub fn index_of(value: &Value) -> Option<usize> {
    value.as_u64()?.try_into().ok()
}

impl Default for Document<'_> {
    fn default() -> Self {
        Self { json: json!({ "asset": { "version": "2.0" } }), buffers: Vec::new() }
    }
}

impl<'a> Document<'a> {
    /// Splits a file into its JSON and its buffers. Compressed data stay compressed.
    ///
    /// # Errors
    /// If the file is damaged, or refers to another file.
    pub fn parse(file: &'a [u8]) -> anyhow::Result<Self> {
        ensure!(file.starts_with(MAGIC), "it is not a GLB; export it as binary glTF");
        let Container { json, mut binary } = Container::parse_leniently(file)?;
        let json = parse_json_chunk(json)?;

        let mut buffers = Vec::new();
        for buffer in items(&json["buffers"]) {
            buffers.push(match buffer["uri"].as_str() {
                Some(uri) => Cow::Owned(embedded_bytes(uri)?),
                None => Cow::Borrowed(binary.take().unwrap_or_default()),
            });
        }
        Ok(Self { json, buffers })
    }

    /// The items of a top-level array, such as `meshes`.
    pub fn list(&self, name: &str) -> &[Value] {
        items(&self.json[name])
    }

    /// The object that `index` refers to in a top-level array.
    ///
    /// # Errors
    /// If there is no such object.
    pub fn item(&self, list: &str, index: &Value) -> anyhow::Result<&Value> {
        let item = index_of(index).and_then(|index| self.list(list).get(index));
        let item = item.filter(|item| item.is_object());
        item.with_context(|| format!("it refers to an item of `{list}` that does not exist; export it again"))
    }

    /// Appends an item to a top-level array, and returns the item's index.
    pub fn push(&mut self, list: &str, item: Value) -> usize {
        if let Some(all) = self.json[list].as_array_mut() {
            all.push(item);
            return all.len() - 1;
        }
        self.json[list] = Value::Array(vec![item]);
        0
    }

    /// The bytes that an object with `buffer`, `byteOffset` and `byteLength` describes, such as a buffer view.
    ///
    /// # Errors
    /// If the range lies outside its buffer.
    pub fn bytes(&self, range: &Value) -> anyhow::Result<&[u8]> {
        let buffer = index_of(&range["buffer"]).and_then(|index| self.buffers.get(index)).context(CUT_OFF)?;
        let offset = index_of(&range["byteOffset"]).unwrap_or(0);
        let length = index_of(&range["byteLength"]).context(CUT_OFF)?;
        buffer.get(offset..).and_then(|rest| rest.get(..length)).context(CUT_OFF)
    }

    /// The encoded file of one of the document's `images`.
    ///
    /// # Errors
    /// If the image has no data, or refers to another file.
    pub fn image_file(&self, image: &Value) -> anyhow::Result<Cow<'_, [u8]>> {
        match image["uri"].as_str() {
            Some(uri) => embedded_bytes(uri).map(Cow::Owned),
            None => self.bytes(self.item("bufferViews", &image["bufferView"])?).map(Cow::Borrowed),
        }
    }

    /// Returns the index of the new buffer.
    pub fn add_buffer(&mut self, bytes: Vec<u8>) -> usize {
        let index = self.push("buffers", json!({ "byteLength": bytes.len() }));
        self.buffers.push(Cow::Owned(bytes));
        index
    }

    /// Returns the index of the new buffer view.
    pub fn add_view(&mut self, bytes: Vec<u8>, target: Target) -> usize {
        const ARRAY_BUFFER: u32 = 34962;
        const ELEMENT_ARRAY_BUFFER: u32 = 34963;
        let mut view = json!({ "byteLength": bytes.len() });
        view["buffer"] = self.add_buffer(bytes).into();
        match target {
            Target::Vertices { stride } => {
                view["target"] = ARRAY_BUFFER.into();
                view["byteStride"] = stride.into();
            }
            Target::Indices => view["target"] = ELEMENT_ARRAY_BUFFER.into(),
            Target::Other => {}
        }
        self.push("bufferViews", view)
    }

    /// Whether `extensionsUsed` or `extensionsRequired` lists an extension.
    pub fn uses_extension(&self, name: &str) -> bool {
        self.list("extensionsUsed").iter().chain(self.list("extensionsRequired")).any(|used| used == name)
    }

    /// Removes an extension from `extensionsUsed` and `extensionsRequired`.
    pub fn unlist_extension(&mut self, name: &str) {
        let Some(root) = self.json.as_object_mut() else { return };
        for list in ["extensionsUsed", "extensionsRequired"] {
            let Some(names) = root.get_mut(list).and_then(Value::as_array_mut) else { continue };
            names.retain(|listed| listed != name);
            // glTF forbids empty arrays.
            if names.is_empty() {
                root.remove(list);
            }
        }
    }
}

/// # Errors
/// If the chunk is too large, or holds no JSON object.
pub(crate) fn parse_json_chunk(text: &[u8]) -> anyhow::Result<Value> {
    ensure!(
        text.len() <= JSON_BYTES_MAX,
        "its JSON has over {JSON_BYTES_MAX} bytes; export it with its data in the binary chunk"
    );
    parse_json(text)
}

pub(crate) fn parse_json(text: &[u8]) -> anyhow::Result<Value> {
    let json: Value = serde_json::from_slice(text).context("its JSON is damaged; export it again")?;
    ensure!(json.is_object(), "its JSON is not a glTF document; export it again");
    Ok(json)
}

fn embedded_bytes(uri: &str) -> anyhow::Result<Vec<u8>> {
    if !uri.starts_with("data:") {
        bail!("it names a file or a URL outside of itself; export it with everything embedded");
    }
    let file = EmbeddedFile::from_data_url(uri);
    Ok(file.context("its embedded data are not valid base64; export it again")?.bytes)
}
