//! Converts bodies from workerd's streams, and back to them.

use std::future::ready;
use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready as come};

use axum::http::HeaderMap;
use axum::http::header::CONTENT_LENGTH;
use bytes::Bytes;
use futures_util::Stream;
use futures_util::StreamExt as _;
use futures_util::io::AsyncRead;
use http_body::{Body, Frame};
use wasm_bindgen::{JsCast as _, JsValue};
use wasm_streams::ReadableStream;
use wasm_streams::readable::IntoAsyncRead;
use worker::js_sys::Uint8Array;
use worker::send::SendWrapper;
use worker::wasm_bindgen_futures::JsFuture;
use worker::web_sys;
use worker::worker_sys::FixedLengthStream;

/// Number of bytes requested in one read. Unless asked for more, workerd gives 4 KiB at a time; a body of 27 MB then
/// takes 6,600 promises and ten times the processor time.
const PIECE_BYTES: usize = 64 << 10;
/// The first read asks for less, so that a sender that stays silent holds little memory.
const FIRST_PIECE_BYTES: usize = 4 << 10;

/// A body from workerd. Dropping it cancels the stream.
pub(crate) struct Reading {
    /// `None` once the body has ended.
    source: Option<SendWrapper<IntoAsyncRead<'static>>>,
    /// The size of the next read, which grows with the pieces that arrive.
    piece_bytes: usize,
}

impl Reading {
    /// Reads the body of a request or of an answer.
    ///
    /// # Errors
    /// If the stream has another reader, or is not a stream of bytes. Bodies of requests and answers always are.
    pub(crate) fn new(stream: web_sys::ReadableStream) -> worker::Result<Self> {
        let source = ReadableStream::from_raw(stream.unchecked_into()).try_into_async_read();
        let source = source.map_err(|(error, _)| worker::Error::from(error))?;
        Ok(Self { source: Some(SendWrapper::new(source)), piece_bytes: FIRST_PIECE_BYTES })
    }
}

impl Body for Reading {
    type Data = Bytes;
    type Error = io::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<io::Result<Frame<Bytes>>>> {
        let Self { source, piece_bytes } = &mut *self;
        let Some(reader) = source else { return Poll::Ready(None) };
        // A pending read fills a buffer of JavaScript, so a body that waits needs none in WASM's memory.
        let mut piece = vec![0; *piece_bytes];
        let read = come!(Pin::new(&mut reader.0).poll_read(context, &mut piece));
        let frame = match read {
            Ok(0) => None,
            Ok(bytes) => {
                *piece_bytes = (2 * bytes).clamp(*piece_bytes, PIECE_BYTES);
                return Poll::Ready(Some(Ok(Frame::data(Bytes::copy_from_slice(&piece[..bytes])))));
            }
            Err(error) => Some(Err(error)),
        };
        *source = None;
        Poll::Ready(frame)
    }
}

pub(crate) fn announced_bytes(headers: &HeaderMap) -> Option<u64> {
    headers.get(CONTENT_LENGTH)?.to_str().ok()?.parse().ok()
}

/// A body for workerd, and the future that fills it.
pub(crate) struct Sending {
    /// The stream that workerd reads.
    pub(crate) stream: web_sys::ReadableStream,
    /// Fills the stream, and ends with it. The caller MUST run this future, for example by `wait_until`.
    pub(crate) piping: Pin<Box<dyn Future<Output = ()>>>,
}

/// Makes a stream for workerd from these pieces. workerd sends a length to the receiver only if `bytes` gives it.
///
/// # Errors
/// If workerd cannot make the stream.
pub(crate) fn sending<E: std::fmt::Display>(
    pieces: impl Stream<Item = Result<Bytes, E>> + 'static,
    bytes: Option<u64>,
) -> worker::Result<Sending> {
    let pieces = pieces.map(|piece| match piece {
        Ok(piece) => Ok(Uint8Array::from(&piece[..]).into()),
        Err(error) => Err(JsValue::from(error.to_string())),
    });
    let stream: web_sys::ReadableStream = ReadableStream::from_stream(pieces).into_raw().unchecked_into();
    let Some(bytes) = bytes else { return Ok(Sending { stream, piping: Box::pin(ready(())) }) };
    let fixed = FixedLengthStream::new_big_int(bytes.into())?;
    let piped = JsFuture::from(stream.pipe_to(&fixed.writable()));
    // The reader of the stream gets the error of a failure.
    let piping = Box::pin(async { drop(piped.await) });
    Ok(Sending { stream: fixed.readable(), piping })
}
