//! Stores what the scorer has measured for a competition's built-in judge (ADR 57).
//!
//! A measurement is a private PNG chunk in the result's neutral picture, which only judges read. A separate blob would cost one more
//! S3 upload per result, and released readers reject a bundle of previews that has a fifth part.

use bytes::Bytes;
use futures_util::future::try_join;
use sn17_core::{Hotkey, TaskId};
use sn17_domain::model::ranking::{Measurement, Ranking};

use crate::App;
use crate::files::pictures::{Picture, Previews, whole_picture};
use crate::ports::{PortErrorKind, PortResult};

/// The signature and the `IHDR` chunk, with which every PNG file starts.
const PNG_HEADER_BYTES: usize = 33;
/// The letters' cases mark the chunk as ancillary and private, so PNG decoders skip the chunk.
const CHUNK_TYPE: &[u8; 4] = b"raNk";

/// Adds the measurement to the previews. Previews without a neutral picture stay unchanged, and the judge measures their grid instead.
pub(super) fn embed(previews: &Previews, measurement: &Measurement) -> Previews {
    let neutral = with_chunk(&previews.neutral, measurement).unwrap_or_else(|| previews.neutral.clone());
    Previews { neutral, ..previews.clone() }
}

/// The stored rankings of two results. Returns `None` unless both exist and can be compared.
pub(super) async fn rankings(
    app: &App,
    task: TaskId,
    [left, right]: [Hotkey; 2],
) -> PortResult<Option<[Ranking; 2]>> {
    let (left, right) = try_join(load(app, task, left), load(app, task, right)).await?;
    Ok(left.zip(right).and_then(|(left, right)| left.paired_with(right)))
}

async fn load(app: &App, task: TaskId, hotkey: Hotkey) -> PortResult<Option<Measurement>> {
    match whole_picture(app, task, hotkey, Picture::Neutral).await {
        Ok(png) => Ok(png.as_deref().and_then(read_chunk)),
        Err(error) if error.kind == PortErrorKind::Corrupt => Ok(None),
        Err(error) => Err(error),
    }
}

fn with_chunk(png: &[u8], measurement: &Measurement) -> Option<Bytes> {
    let (header, rest) = png.split_at_checked(PNG_HEADER_BYTES)?;
    let json = serde_json::to_vec(measurement).ok()?;
    let length = u32::try_from(json.len()).ok()?.to_be_bytes();
    let typed = [CHUNK_TYPE.as_slice(), &json].concat();
    Some([header, &length, &typed, &crc32fast::hash(&typed).to_be_bytes(), rest].concat().into())
}

/// Ignores the chunk's CRC, because the bundle has a hash of the whole picture.
fn read_chunk(png: &[u8]) -> Option<Measurement> {
    let (length, rest) = png.get(PNG_HEADER_BYTES..)?.split_first_chunk()?;
    let json = rest.strip_prefix(CHUNK_TYPE)?.get(..usize::try_from(u32::from_be_bytes(*length)).ok()?)?;
    serde_json::from_slice(json).ok()
}

#[cfg(test)]
mod tests {
    use std::io::Cursor;

    use super::*;

    const PIXELS: [u8; 4] = [0, 80, 160, 240];

    fn picture() -> Vec<u8> {
        let mut bytes = Vec::new();
        png::Encoder::new(&mut bytes, 2, 2).write_header().unwrap().write_image_data(&PIXELS).unwrap();
        bytes
    }

    fn measurement() -> Measurement {
        let ranking = Ranking { alignment: 0.9, agreement: 1.1, quality: 0.6, doubts: Vec::new() };
        Measurement { model_version: "open-5".to_owned(), ranking }
    }

    /// Vision models get the picture with the chunk.
    #[test]
    fn a_strict_decoder_reads_the_same_pixels() {
        let mut options = png::DecodeOptions::default();
        options.set_skip_ancillary_crc_failures(false);
        let stored = with_chunk(&picture(), &measurement()).unwrap();
        let mut reader = png::Decoder::new_with_options(Cursor::new(&stored), options).read_info().unwrap();
        let mut pixels = [0; 4];

        reader.next_frame(&mut pixels).unwrap();

        assert_eq!(pixels, PIXELS);
        assert_eq!(read_chunk(&stored), Some(measurement()));
    }

    #[test]
    fn a_plain_or_truncated_picture_has_no_measurement() {
        let stored = with_chunk(&picture(), &measurement()).unwrap();
        let json_end = stored.iter().position(|&byte| byte == b'}').unwrap();

        assert_eq!(read_chunk(&picture()), None);
        for length in 0..=json_end {
            assert_eq!(read_chunk(&stored[..length]), None, "{length} bytes");
        }
    }
}
