//! Cleans the binary data of a GLB: pictures lose their metadata, and the bytes that nothing reads become zeros.
//!
//! No data move, so every offset and alignment stays valid.

use std::collections::BTreeMap;
use std::ops::Range;

use anyhow::{Context as _, ensure};
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde::Deserialize;
use serde_json::Value;
use sn17_picture::Picture;

use crate::{EmbeddedFile, Tables};

const CUT_OFF: &str = "its data end too early; export it again";
/// The media types that a data URI keeps. The first replaces any other, whose parameters may name a file.
const MEDIA_TYPES: [&str; 5] =
    ["application/octet-stream", "application/gltf-buffer", "image/jpeg", "image/png", "image/webp"];

/// Where a document says that its data lie. Its indices were checked when unused items were removed.
#[derive(Deserialize)]
struct Layout {
    #[serde(default)]
    buffers: Vec<Buffer>,
    #[serde(default)]
    images: Vec<Image>,
}

#[derive(Deserialize)]
struct Buffer {
    uri: Option<String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Image {
    buffer_view: Option<usize>,
    uri: Option<String>,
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
    let invalid = "its JSON is not valid glTF 2.0; export it again";
    let layout = Layout::deserialize(&*document).context(invalid)?;
    let tables = Tables::deserialize(&*document).context(invalid)?;
    for (index, image) in layout.images.iter().enumerate() {
        let Some(uri) = &image.uri else { continue };
        let mut embedded = Embedded::of(uri)?;
        let length = clean_picture(&mut embedded.bytes).with_context(|| format!("its image {index}"))?;
        embedded.bytes.truncate(length);
        set(document, &format!("/images/{index}/uri"), embedded.to_uri().into())?;
    }

    let spans = layout.spans(&tables)?;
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
    let unknown = "it is not a complete PNG, JPEG or WebP; export the mesh with such textures";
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
    fn spans(&self, tables: &Tables) -> anyhow::Result<Vec<Spans>> {
        let mut spans = vec![Spans::new(); self.buffers.len()];
        for (buffer, Range { start, end }) in tables.accessor_ranges()? {
            let span = Span { start, end, is_picture: false };
            spans.get_mut(buffer).context(CUT_OFF)?.entry(span).or_default();
        }
        for index in self.images.iter().filter_map(|image| image.buffer_view) {
            let (buffer, Range { start, end }) = tables.view(index)?.range()?;
            let span = Span { start, end, is_picture: true };
            spans.get_mut(buffer).context(CUT_OFF)?.entry(span).or_default().push(index);
        }
        Ok(spans)
    }
}

/// The content of a data URI.
struct Embedded {
    media_type: &'static str,
    bytes: Vec<u8>,
}

impl Embedded {
    fn of(uri: &str) -> anyhow::Result<Self> {
        let outside = "it names a file or a URL outside of itself; export it with everything embedded";
        let invalid = "its embedded data are not valid base64; export it again";
        ensure!(uri.starts_with("data:"), outside);
        let EmbeddedFile { media_type, bytes } = EmbeddedFile::from_data_url(uri).context(invalid)?;
        let known_type = MEDIA_TYPES.into_iter().find(|known| *known == media_type);
        Ok(Self { media_type: known_type.unwrap_or(MEDIA_TYPES[0]), bytes })
    }

    fn to_uri(&self) -> String {
        format!("data:{};base64,{}", self.media_type, BASE64_STANDARD.encode(&self.bytes))
    }
}
