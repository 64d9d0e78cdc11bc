//! Reads request bodies and sends response bodies within memory limits (IN-1).

mod shape;

use std::convert::Infallible;
use std::sync::Arc;

use axum::body::Body;
use axum::http::HeaderMap;
use axum::http::header::CONTENT_LENGTH;
use axum::http::request::Parts;
use bytes::Bytes;
use futures_util::{StreamExt as _, stream};
use serde::de::DeserializeOwned;
use serde_json::Value;
use sn17_wire::json::{self, JsonError};
use sn17_wire::text;

use crate::endpoint::Endpoint;
use crate::fair_use::{FairUse, Holder, Reserved, Shortage};
use crate::refusal::{Refusal, Words};

/// Seconds after which to retry a request whose body found no memory.
pub(crate) const MEMORY_RETRY_SECS: u64 = 5;

/// Bytes of a body that an unverified sender may send outside every memory pool, as many as its headers may have. Such a
/// sender could otherwise fill the pool with small bodies, and block signed requests.
pub(crate) const UNMETERED_BYTES: usize = 16 << 10;

/// Why a body could not be read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum BodyError {
    /// It is larger than the route takes.
    TooLarge { bytes_max: u64 },
    /// There is no memory for it now.
    NoMemory(Shortage),
    /// It did not arrive completely, usually because the sender has disconnected.
    Broken,
}

impl From<BodyError> for Refusal {
    fn from(error: BodyError) -> Self {
        match error {
            BodyError::TooLarge { bytes_max } => {
                Self { words: Words::BodyLimit(bytes_max), ..Self::too_large("") }
            }
            BodyError::NoMemory(shortage) => {
                let message = "too many requests are being received";
                Self::short_of(shortage, "body_memory", message, MEMORY_RETRY_SECS)
            }
            BodyError::Broken => Self::bad_request("body_broken", "the body ended early"),
        }
    }
}

/// A body that was read completely, and the memory reserved for it.
#[derive(Debug)]
pub(crate) struct SmallBody {
    pub(crate) bytes: Bytes,
    pub(crate) share: Reserved,
}

/// Memory reserved for a body that has not arrived yet. The body may be as large as its sender announced, and never
/// larger than the route allows.
#[derive(Debug)]
pub(crate) struct BodyRoom {
    /// Maximum number of bytes that may arrive.
    pub(crate) bytes_max: u64,
    /// The memory reserved for them, with copies.
    pub(crate) share: Reserved,
}

/// The length that the headers announce, if they do.
pub(crate) fn announced_bytes(headers: &HeaderMap) -> Option<u64> {
    headers.get(CONTENT_LENGTH)?.to_str().ok()?.parse().ok()
}

/// Refuses a body whose announced length is above `bytes_max`.
pub(crate) fn check_announced(headers: &HeaderMap, bytes_max: u64) -> Result<(), BodyError> {
    match announced_bytes(headers) {
        Some(bytes) if bytes > bytes_max => Err(BodyError::TooLarge { bytes_max }),
        Some(_) | None => Ok(()),
    }
}

/// Reserves memory for `copies` of a body of at most `bytes_max`, before any of it is read. A sender that is slow on
/// purpose holds no more than it announced.
pub(crate) fn room(
    headers: &HeaderMap,
    bytes_max: u64,
    copies: u64,
    memory: &Arc<FairUse>,
    sender: Holder,
) -> Result<BodyRoom, BodyError> {
    check_announced(headers, bytes_max)?;
    let bytes_max = announced_bytes(headers).unwrap_or(bytes_max);
    let needed = usize::try_from(bytes_max.saturating_mul(copies)).unwrap_or(usize::MAX);
    let share = memory.take(sender, needed).map_err(BodyError::NoMemory)?;
    Ok(BodyRoom { bytes_max, share })
}

/// Reads a body of at most what its route allows.
pub(crate) async fn read(
    parts: &Parts,
    body: Body,
    memory: &Arc<FairUse>,
    sender: Holder,
) -> Result<SmallBody, BodyError> {
    read_within(&parts.headers, body, Endpoint::body_bytes_max_of(&parts.extensions), memory, sender).await
}

/// Reads the body of a sender that is not verified yet. The route must allow at most [`UNMETERED_BYTES`].
pub(crate) async fn read_unverified(parts: &Parts, body: Body) -> Result<Bytes, BodyError> {
    let bytes_max = Endpoint::body_bytes_max_of(&parts.extensions).min(UNMETERED_BYTES as u64);
    check_announced(&parts.headers, bytes_max)?;
    collect(body, announced_bytes(&parts.headers).unwrap_or(bytes_max)).await
}

/// Reads a body of at most `bytes_max`, counted as it arrives if its length is not announced.
pub(crate) async fn read_within(
    headers: &HeaderMap,
    body: Body,
    bytes_max: u64,
    memory: &Arc<FairUse>,
    sender: Holder,
) -> Result<SmallBody, BodyError> {
    let BodyRoom { bytes_max, share } = room(headers, bytes_max, 1, memory, sender)?;
    Ok(SmallBody { bytes: collect(body, bytes_max).await?, share })
}

async fn collect(body: Body, bytes_max: u64) -> Result<Bytes, BodyError> {
    let mut chunks = body.into_data_stream();
    let mut whole = Bytes::new();
    let mut several = Vec::new();
    while let Some(chunk) = chunks.next().await {
        let chunk = chunk.map_err(|_| BodyError::Broken)?;
        if (whole.len() + several.len() + chunk.len()) as u64 > bytes_max {
            return Err(BodyError::TooLarge { bytes_max });
        }
        // A body that comes in one piece, as most do, is not copied.
        if whole.is_empty() && several.is_empty() {
            whole = chunk;
            continue;
        }
        if several.is_empty() {
            several.reserve_exact(usize::try_from(bytes_max).unwrap_or_default());
            several.extend_from_slice(&std::mem::take(&mut whole));
        }
        several.extend_from_slice(&chunk);
    }
    Ok(if several.is_empty() { whole } else { several.into() })
}

/// Parses JSON, in UTF-8 or UTF-16, with or without a byte-order mark.
pub(crate) fn parse<T: DeserializeOwned>(body: &[u8]) -> Result<T, Refusal> {
    let text = text::decode(body).map_err(|error| malformed(&error.to_string()))?;
    json::from_slice(text.as_bytes()).map_err(|error| malformed_json(&error, text.as_bytes()))
}

/// The refusal of a body that a parser outside this module has failed on. Like [`parse`], it repeats no value of the wrong type.
pub(crate) fn malformed_json(error: &JsonError, body: &[u8]) -> Refusal {
    malformed(&shape::describe(error, body))
}

fn malformed(cause: &str) -> Refusal {
    Refusal::bad_request("malformed_body", format!("malformed JSON: {cause}"))
}

/// Like [`parse`], but also takes `5000.0` for an integer. JSON has one kind of number, and data frames export integers that way.
pub(crate) fn parse_with_whole_floats<T: DeserializeOwned>(body: &[u8]) -> Result<T, Refusal> {
    // Only the first attempt's error has a position in the text, but it may blame a whole float.
    parse(body).or_else(|refusal| {
        let mut value = parse(body)?;
        let converted = convert_whole_floats(&mut value);
        json::from_value(&value)
            .map_err(|error| if converted == 0 { refusal } else { malformed_json(&error, body) })
    })
}

/// Returns how many numbers it has converted.
fn convert_whole_floats(json: &mut Value) -> usize {
    match json {
        Value::Array(items) => items.iter_mut().map(convert_whole_floats).sum(),
        Value::Object(fields) => fields.values_mut().map(convert_whole_floats).sum(),
        Value::Number(number) if number.is_f64() => {
            // Rust prints a whole float without a fraction or an exponent.
            if let Some(whole) = number.as_f64().and_then(|float| float.to_string().parse::<i64>().ok()) {
                *number = whole.into();
                return 1;
            }
            0
        }
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => 0,
    }
}

/// Reads a body of at most what its route allows to its end, and discards it.
pub(crate) async fn discard(parts: &Parts, body: Body) -> Result<(), BodyError> {
    let bytes_max = Endpoint::body_bytes_max_of(&parts.extensions);
    check_announced(&parts.headers, bytes_max)?;
    let mut chunks = body.into_data_stream();
    let mut bytes = 0;
    while let Some(chunk) = chunks.next().await {
        bytes += chunk.map_err(|_| BodyError::Broken)?.len() as u64;
        if bytes > bytes_max {
            return Err(BodyError::TooLarge { bytes_max });
        }
    }
    Ok(())
}

/// A response body that keeps its memory reserved until the last byte is sent. Memory that only the work on it needed
/// is freed now. The caller has to set the response's length.
pub(crate) fn held(bytes: Bytes, mut share: Reserved) -> Body {
    share.shrink(bytes.len());
    let pieces = stream::iter(Pieces { bytes, _share: share });
    Body::from_stream(pieces.map(Ok::<_, Infallible>))
}

struct Pieces {
    bytes: Bytes,
    _share: Reserved,
}

impl Iterator for Pieces {
    type Item = Bytes;

    fn next(&mut self) -> Option<Self::Item> {
        const PIECE_BYTES: usize = 64 << 10;
        let piece = self.bytes.split_to(self.bytes.len().min(PIECE_BYTES));
        (!piece.is_empty()).then_some(piece)
    }
}
