//! Reads the measurements of results that releases up to 0.9.0 have scored.
//!
//! Those releases stored a measurement as a private PNG chunk in the result's neutral picture. If the scorer had made no such
//! picture, a placeholder of one pixel carried the chunk.

use sn17_core::state::Measurement;
use sn17_core::{Hotkey, TaskId};

use crate::App;
use crate::files::pictures::{Picture, whole_picture};
use crate::ports::{PortErrorKind, PortResult};

/// The placeholder's signature and `IHDR` chunk. They have the same length in every PNG file.
const PLACEHOLDER_HEADER: &[u8] =
    b"\x89PNG\r\n\x1a\n\0\0\0\x0dIHDR\0\0\0\x01\0\0\0\x01\x08\0\0\0\0\x3a\x7e\x9b\x55";
const CHUNK_TYPE: &[u8; 4] = b"raNk";

pub(super) fn is_placeholder(neutral: &[u8]) -> bool {
    neutral.starts_with(PLACEHOLDER_HEADER)
}

pub(super) async fn measurement(app: &App, task: TaskId, hotkey: Hotkey) -> PortResult<Option<Measurement>> {
    match whole_picture(app, task, hotkey, Picture::Neutral).await {
        Ok(png) => Ok(png.as_deref().and_then(read_chunk)),
        Err(error) if error.kind == PortErrorKind::Corrupt => Ok(None),
        Err(error) => Err(error),
    }
}

/// Ignores the chunk's CRC, because the bundle has a hash of the whole picture.
fn read_chunk(png: &[u8]) -> Option<Measurement> {
    let (length, rest) = png.get(PLACEHOLDER_HEADER.len()..)?.split_first_chunk()?;
    let json = rest.strip_prefix(CHUNK_TYPE)?.get(..usize::try_from(u32::from_be_bytes(*length)).ok()?)?;
    serde_json::from_slice(json).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    const JSON: &[u8] =
        br#"{"model_version":"open-6","ranking":{"alignment":0.9,"agreement":1.1,"quality":0.6}}"#;

    /// A placeholder up to the end of its measurement.
    fn stored() -> Vec<u8> {
        [PLACEHOLDER_HEADER, &u32::try_from(JSON.len()).unwrap().to_be_bytes(), b"raNk", JSON].concat()
    }

    #[test]
    fn a_placeholder_carries_its_measurement() {
        assert_eq!(PLACEHOLDER_HEADER.len(), 33);
        assert_eq!(read_chunk(&stored()), Some(serde_json::from_slice(JSON).unwrap()));
        assert!(is_placeholder(&stored()) && !is_placeholder(b"\x89PNG\r\n\x1a\n\0\0\0\x0dIHDR\0\0\x02\0"));
    }

    #[test]
    fn a_truncated_picture_has_no_measurement() {
        let stored = stored();
        for length in 0..stored.len() {
            assert_eq!(read_chunk(&stored[..length]), None, "{length} bytes");
        }
    }
}
