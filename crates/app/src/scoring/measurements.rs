//! Stores what the scorer has measured for a competition's built-in judge (ADR 57).
//!
//! A measurement is a private PNG chunk in the result's neutral picture, which only judges read. A separate blob would cost one more
//! S3 upload per result, and released readers reject a bundle of previews that has a fifth part.

use bytes::Bytes;
use futures_util::future::try_join;
use sn17_core::judging::ranking::{Measurement, Ranking};
use sn17_core::{Hotkey, TaskId};

use crate::App;
use crate::files::pictures::{Picture, Previews, whole_picture};
use crate::ports::{PortErrorKind, PortResult};

/// The signature and the `IHDR` chunk, with which every PNG file starts.
const PNG_HEADER_BYTES: usize = 33;
/// The letters' cases mark the chunk as ancillary and private, so PNG decoders skip the chunk.
const CHUNK_TYPE: &[u8; 4] = b"raNk";

/// A PNG file of one grey pixel, which carries the chunk if the scorer has made no neutral picture.
const PLACEHOLDER: &[u8] = b"\x89PNG\r\n\x1a\n\
    \0\0\0\x0dIHDR\0\0\0\x01\0\0\0\x01\x08\0\0\0\0\x3a\x7e\x9b\x55\
    \0\0\0\x0aIDAT\x78\x9c\x63\x68\0\0\0\x82\0\x81\x77\xcd\x72\xb6\
    \0\0\0\0IEND\xae\x42\x60\x82";

/// Adds the measurement to a competition's previews, and a placeholder for a neutral picture that was not made.
pub(super) fn embed(previews: &Previews, measurement: Option<&Measurement>) -> Previews {
    let picture =
        if previews.neutral.is_empty() { Bytes::from_static(PLACEHOLDER) } else { previews.neutral.clone() };
    let neutral = measurement.and_then(|measurement| with_chunk(&picture, measurement)).unwrap_or(picture);
    Previews { neutral, ..previews.clone() }
}

/// Whether a stored neutral picture shows nothing, because the result was scored before the network had a vision judge.
pub(super) fn is_placeholder(neutral: &[u8]) -> bool {
    neutral.starts_with(&PLACEHOLDER[..PNG_HEADER_BYTES])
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
        let ranking =
            Ranking { alignment: 0.9, agreement: 1.1, quality: 0.6, damage: None, doubts: Vec::new() };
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
    fn without_a_neutral_picture_a_valid_placeholder_carries_the_measurement() {
        let [front, grid, neutral, turntable] = [const { Bytes::new() }; 4];
        let stored = embed(&Previews { front, grid, neutral, turntable }, Some(&measurement())).neutral;
        let mut pixels = [0];

        png::Decoder::new(Cursor::new(&stored)).read_info().unwrap().next_frame(&mut pixels).unwrap();

        assert_eq!((pixels, read_chunk(&stored)), ([128], Some(measurement())));
        assert!(is_placeholder(&stored) && !is_placeholder(&picture()));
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
