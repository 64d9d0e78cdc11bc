//! Cleans the binary data of a GLB: pictures lose their metadata, and the bytes that nothing reads become zeros.
//!
//! No data move, so every offset and alignment stays valid.

use std::collections::BTreeMap;

use anyhow::{Context as _, bail, ensure};
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde::Deserialize;
use serde_json::Value;
use sn17_picture::Picture;

use sn17_glb::EmbeddedFile;

const CUT_OFF: &str = "its data end too early; export it again";
/// The media types that a data URI keeps. The first replaces any other, whose parameters may name a file.
const MEDIA_TYPES: [&str; 5] =
    ["application/octet-stream", "application/gltf-buffer", "image/jpeg", "image/png", "image/webp"];

/// Where a document says that its data lie. Its indices were checked when unused items were removed.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Layout {
    #[serde(default)]
    accessors: Vec<Accessor>,
    #[serde(default)]
    buffers: Vec<Buffer>,
    #[serde(default)]
    buffer_views: Vec<View>,
    #[serde(default)]
    images: Vec<Image>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Accessor {
    buffer_view: Option<usize>,
    byte_offset: Option<usize>,
    component_type: u32,
    count: usize,
    #[serde(rename = "type")]
    shape: String,
    sparse: Option<Sparse>,
}

#[derive(Deserialize)]
struct Sparse {
    count: usize,
    indices: SparsePart,
    values: SparsePart,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct SparsePart {
    buffer_view: usize,
    byte_offset: Option<usize>,
    /// Only indices have their own.
    component_type: Option<u32>,
}

#[derive(Deserialize)]
struct Buffer {
    uri: Option<String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct View {
    buffer: usize,
    byte_offset: Option<usize>,
    byte_length: usize,
    byte_stride: Option<usize>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Image {
    buffer_view: Option<usize>,
    uri: Option<String>,
}

/// Elements of one size in a view.
struct Elements {
    view: usize,
    offset: Option<usize>,
    count: usize,
    bytes_each: usize,
}

/// Bytes of a buffer that something reads.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Span {
    start: usize,
    end: usize,
    is_picture: bool,
}

/// The spans of one buffer, each with the views whose length follows that of the picture in it.
type Spans = BTreeMap<Span, Vec<usize>>;

/// Cleans what the document embeds, and returns the cleaned binary chunk if a buffer still lies in it.
pub(super) fn clean(document: &mut Value, chunk: Option<&[u8]>) -> anyhow::Result<Option<Vec<u8>>> {
    let layout = Layout::deserialize(&*document).context("its JSON is no valid glTF 2.0; export it again")?;
    for (index, image) in layout.images.iter().enumerate() {
        let Some(uri) = &image.uri else { continue };
        let mut embedded = Embedded::of(uri)?;
        let length = clean_picture(&mut embedded.bytes).with_context(|| format!("its image {index}"))?;
        embedded.bytes.truncate(length);
        set(document, &format!("/images/{index}/uri"), embedded.to_uri().into())?;
    }

    let spans = layout.spans()?;
    let mut cleaned_chunk = None;
    for (index, buffer) in layout.buffers.iter().enumerate() {
        if let Some(uri) = &buffer.uri {
            let mut embedded = Embedded::of(uri)?;
            clean_buffer(&mut embedded.bytes, &spans[index], document)?;
            set(document, &format!("/buffers/{index}/uri"), embedded.to_uri().into())?;
        } else {
            ensure!(cleaned_chunk.is_none(), "its buffer {index} has no data; export it again");
            let mut bytes = chunk.context(CUT_OFF)?.to_vec();
            clean_buffer(&mut bytes, &spans[index], document)?;
            cleaned_chunk = Some(bytes);
        }
    }
    Ok(cleaned_chunk)
}

fn clean_buffer(buffer: &mut [u8], spans: &Spans, document: &mut Value) -> anyhow::Result<()> {
    let mut read_until = 0;
    let mut pictures_until = 0;
    for (span, views) in spans {
        ensure!(span.end <= buffer.len(), CUT_OFF);
        // A picture is rewritten in its place, which would change other data that lie there too.
        let taken_until = if span.is_picture { read_until } else { pictures_until };
        ensure!(span.start >= taken_until, "one of its images overlaps other data; export it again");

        if span.start > read_until {
            blank(&mut buffer[read_until..span.start]);
        }
        read_until = read_until.max(span.end);
        let Some(first_view) = views.first() else { continue };

        pictures_until = span.end;
        let length = clean_picture(&mut buffer[span.start..span.end])
            .with_context(|| format!("its image in view {first_view}"))?;
        for view in views {
            set(document, &format!("/bufferViews/{view}/byteLength"), length.into())?;
        }
    }
    blank(&mut buffer[read_until..]);
    Ok(())
}

/// Rewrites a picture in its place, and returns its new length.
fn clean_picture(place: &mut [u8]) -> anyhow::Result<usize> {
    let unknown = "it is no whole PNG, JPEG or WebP; export the mesh with such textures";
    let cleaned = Picture::new(place).ok().and_then(|picture| picture.without_metadata()).context(unknown)?;
    // trimesh counts its padding as a part of the picture.
    if place.strip_prefix(&*cleaned).is_some_and(is_blank) {
        return Ok(place.len());
    }
    let cleaned = cleaned.into_owned();
    let (picture, rest) = place.split_at_mut_checked(cleaned.len()).context(unknown)?;
    picture.copy_from_slice(&cleaned);
    rest.fill(0);
    Ok(cleaned.len())
}

/// Writers pad with zeros or with spaces.
fn is_blank(bytes: &[u8]) -> bool {
    bytes.iter().all(|byte| matches!(byte, 0 | b' '))
}

fn blank(bytes: &mut [u8]) {
    if !is_blank(bytes) {
        bytes.fill(0);
    }
}

fn set(document: &mut Value, pointer: &str, value: Value) -> anyhow::Result<()> {
    let member = document.pointer_mut(pointer);
    *member.with_context(|| format!("it has no `{pointer}`; export it again"))? = value;
    Ok(())
}

impl Layout {
    /// What is read of each buffer.
    fn spans(&self) -> anyhow::Result<Vec<Spans>> {
        let mut spans = vec![Spans::new(); self.buffers.len()];
        for accessor in &self.accessors {
            for elements in accessor.elements()? {
                let view = self.buffer_views.get(elements.view).context(CUT_OFF)?;
                let span = view.span_of(&elements).context(CUT_OFF)?;
                spans.get_mut(view.buffer).context(CUT_OFF)?.entry(span).or_default();
            }
        }
        for index in self.images.iter().filter_map(|image| image.buffer_view) {
            let view = self.buffer_views.get(index).context(CUT_OFF)?;
            let start = view.byte_offset.unwrap_or(0);
            let end = start.checked_add(view.byte_length).context(CUT_OFF)?;
            let span = Span { start, end, is_picture: true };
            spans.get_mut(view.buffer).context(CUT_OFF)?.entry(span).or_default().push(index);
        }
        Ok(spans)
    }
}

impl View {
    /// From the first element to the end of the last; `None` if they do not lie within this view.
    fn span_of(&self, elements: &Elements) -> Option<Span> {
        // Old writers put 0 for elements without gaps.
        let stride = self.byte_stride.filter(|stride| *stride > 0).unwrap_or(elements.bytes_each);
        let length = match elements.count.checked_sub(1) {
            Some(last) => last.checked_mul(stride)?.checked_add(elements.bytes_each)?,
            None => 0,
        };
        let view_start = self.byte_offset.unwrap_or(0);
        let start = view_start.checked_add(elements.offset.unwrap_or(0))?;
        let end = start.checked_add(length)?;
        let is_within = end <= view_start.checked_add(self.byte_length)?;
        is_within.then_some(Span { start, end, is_picture: false })
    }
}

impl Accessor {
    fn elements(&self) -> anyhow::Result<Vec<Elements>> {
        let bytes_each = element_bytes(&self.shape, self.component_type)?;
        let mut all = Vec::new();
        if let Some(view) = self.buffer_view {
            all.push(Elements { view, offset: self.byte_offset, count: self.count, bytes_each });
        }
        if let Some(sparse) = &self.sparse {
            let index_bytes = element_bytes("SCALAR", sparse.indices.component_type.unwrap_or(0))?;
            all.push(sparse.indices.elements(sparse.count, index_bytes));
            all.push(sparse.values.elements(sparse.count, bytes_each));
        }
        Ok(all)
    }
}

impl SparsePart {
    const fn elements(&self, count: usize, bytes_each: usize) -> Elements {
        Elements { view: self.buffer_view, offset: self.byte_offset, count, bytes_each }
    }
}

fn element_bytes(shape: &str, component_type: u32) -> anyhow::Result<usize> {
    let invalid = "one of its accessors has no valid type; export it again";
    let component_bytes: usize = match component_type {
        5120 | 5121 => 1,
        5122 | 5123 => 2,
        5125 | 5126 => 4,
        _ => bail!(invalid),
    };
    // Each column of a matrix begins at a multiple of four bytes.
    let matrix_bytes = |side: usize| side * (side * component_bytes).next_multiple_of(4);
    Ok(match shape {
        "SCALAR" => component_bytes,
        "VEC2" => 2 * component_bytes,
        "VEC3" => 3 * component_bytes,
        "VEC4" => 4 * component_bytes,
        "MAT2" => matrix_bytes(2),
        "MAT3" => matrix_bytes(3),
        "MAT4" => matrix_bytes(4),
        _ => bail!(invalid),
    })
}

/// The content of a data URI.
struct Embedded {
    media_type: &'static str,
    bytes: Vec<u8>,
}

impl Embedded {
    fn of(uri: &str) -> anyhow::Result<Self> {
        let outside = "it names a file or an address outside of itself; export it with everything embedded";
        let invalid = "its embedded data are no valid base64; export it again";
        ensure!(uri.starts_with("data:"), outside);
        let EmbeddedFile { media_type, bytes } = EmbeddedFile::from_data_url(uri).context(invalid)?;
        let known_type = MEDIA_TYPES.into_iter().find(|known| *known == media_type);
        Ok(Self { media_type: known_type.unwrap_or(MEDIA_TYPES[0]), bytes })
    }

    fn to_uri(&self) -> String {
        format!("data:{};base64,{}", self.media_type, BASE64_STANDARD.encode(&self.bytes))
    }
}
