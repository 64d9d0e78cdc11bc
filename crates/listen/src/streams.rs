//! The streams of a QUIC connection, as `h3` wants them. They are those of `h3_quinn`, except for the requests' own: a client
//! that gives up waiting for an answer says so to the half that sends it, and `h3_quinn` tells nobody.

use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, ready};

use axum::body::Bytes;
use bytes::Buf;
use futures_util::future::BoxFuture;
use futures_util::stream::{self, BoxStream};
use futures_util::{FutureExt as _, StreamExt as _};
use h3::error::Code;
use h3::quic::{self, ConnectionErrorIncoming, StreamErrorIncoming, StreamId, WriteBuf};
use parking_lot::Mutex;
use quinn::{ConnectionError, ReadError, StoppedError, VarInt, WriteError};

use crate::frames::CheckedFrames;

/// Resolves when the client has received all of an answer, or with an error when it does not want it any more.
pub(crate) type Taken = BoxFuture<'static, Result<(), NotWanted>>;

/// The client has cancelled its request, or is gone.
#[derive(Clone, Copy, Debug, thiserror::Error)]
#[error("the client no longer waits for the response")]
pub(crate) struct NotWanted;

/// The streams of one connection.
pub(crate) struct Streams {
    /// The client's streams that are no requests.
    others: h3_quinn::Connection,
    requests: BoxStream<'static, Result<(quinn::SendStream, quinn::RecvStream), ConnectionError>>,
    opener: Opener,
    last: LastRequest,
}

/// The fate of the answer to the request that was accepted last.
#[derive(Clone, Default)]
pub(crate) struct LastRequest {
    taken: Arc<Mutex<Option<Taken>>>,
    /// Whether no other request is accepted.
    is_final: Arc<AtomicBool>,
}

impl LastRequest {
    /// Refuses all requests after it, in a way by which clients know that nobody has looked at them.
    pub(crate) fn refuse_others(&self) {
        self.is_final.store(true, Ordering::Relaxed);
    }

    /// Takes it. None if it was taken before.
    pub(crate) fn take(&self) -> Option<Taken> {
        self.taken.lock().take()
    }

    fn set(&self, taken: Taken) {
        *self.taken.lock() = Some(taken);
    }
}

impl Streams {
    pub(crate) fn new(connection: quinn::Connection) -> (Self, LastRequest) {
        let others = h3_quinn::Connection::new(connection.clone());
        let opener = Opener(quic::Connection::<Bytes>::opener(&others));
        let requests = stream::unfold(connection, |connection| async {
            let accepted = connection.accept_bi().await;
            Some((accepted, connection))
        });
        let last = LastRequest::default();
        (Self { others, requests: requests.boxed(), opener, last: last.clone() }, last)
    }
}

impl quic::Connection<Bytes> for Streams {
    type RecvStream = CheckedFrames<h3_quinn::RecvStream>;
    type OpenStreams = Opener;

    fn poll_accept_recv(
        &mut self,
        context: &mut Context<'_>,
    ) -> Poll<Result<Self::RecvStream, ConnectionErrorIncoming>> {
        quic::Connection::<Bytes>::poll_accept_recv(&mut self.others, context)
            .map_ok(CheckedFrames::of_unidirectional)
    }

    fn poll_accept_bidi(
        &mut self,
        context: &mut Context<'_>,
    ) -> Poll<Result<Exchange, ConnectionErrorIncoming>> {
        let (sending, receiving) = loop {
            let accepted = ready!(self.requests.poll_next_unpin(context));
            let accepted = accepted.unwrap_or(Err(ConnectionError::LocallyClosed));
            let (mut sending, mut receiving) = accepted.map_err(of_connection)?;
            if !self.last.is_final.load(Ordering::Relaxed) {
                break (sending, receiving);
            }
            let rejected = number(Code::H3_REQUEST_REJECTED.value());
            // An error means that the client has given it up.
            let _ = (sending.reset(rejected), receiving.stop(rejected));
        };
        self.last.set(sending.stopped().map(taken).boxed());
        let receiving = CheckedFrames::of_request(Receiving::new(receiving));
        Poll::Ready(Ok(Exchange { sending: Sending::new(sending), receiving }))
    }

    fn opener(&self) -> Opener {
        self.opener.clone()
    }
}

fn taken(stopped: Result<Option<VarInt>, StoppedError>) -> Result<(), NotWanted> {
    match stopped {
        Ok(None) => Ok(()),
        Ok(Some(_)) | Err(_) => Err(NotWanted),
    }
}

impl quic::OpenStreams<Bytes> for Streams {
    type BidiStream = Exchange;
    type SendStream = h3_quinn::SendStream<Bytes>;

    fn poll_open_bidi(&mut self, context: &mut Context<'_>) -> Poll<Result<Exchange, StreamErrorIncoming>> {
        self.opener.poll_open_bidi(context)
    }

    fn poll_open_send(
        &mut self,
        context: &mut Context<'_>,
    ) -> Poll<Result<Self::SendStream, StreamErrorIncoming>> {
        self.opener.poll_open_send(context)
    }

    fn close(&mut self, code: Code, reason: &[u8]) {
        self.opener.close(code, reason);
    }
}

/// Opens the streams that a server needs.
#[derive(Clone)]
pub(crate) struct Opener(h3_quinn::OpenStreams);

impl quic::OpenStreams<Bytes> for Opener {
    type BidiStream = Exchange;
    type SendStream = h3_quinn::SendStream<Bytes>;

    fn poll_open_bidi(&mut self, _: &mut Context<'_>) -> Poll<Result<Exchange, StreamErrorIncoming>> {
        Poll::Ready(Err(StreamErrorIncoming::Unknown("a server sends no requests".into())))
    }

    fn poll_open_send(
        &mut self,
        context: &mut Context<'_>,
    ) -> Poll<Result<Self::SendStream, StreamErrorIncoming>> {
        quic::OpenStreams::<Bytes>::poll_open_send(&mut self.0, context)
    }

    fn close(&mut self, code: Code, reason: &[u8]) {
        quic::OpenStreams::<Bytes>::close(&mut self.0, code, reason);
    }
}

/// A request and its answer.
pub(crate) struct Exchange {
    sending: Sending,
    receiving: CheckedFrames<Receiving>,
}

impl quic::BidiStream<Bytes> for Exchange {
    type SendStream = Sending;
    type RecvStream = CheckedFrames<Receiving>;

    fn split(self) -> (Sending, Self::RecvStream) {
        (self.sending, self.receiving)
    }
}

impl quic::SendStream<Bytes> for Exchange {
    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), StreamErrorIncoming>> {
        self.sending.poll_ready(context)
    }

    fn send_data<T: Into<WriteBuf<Bytes>>>(&mut self, data: T) -> Result<(), StreamErrorIncoming> {
        self.sending.send_data(data)
    }

    fn poll_finish(&mut self, context: &mut Context<'_>) -> Poll<Result<(), StreamErrorIncoming>> {
        self.sending.poll_finish(context)
    }

    fn reset(&mut self, code: u64) {
        self.sending.reset(code);
    }

    fn send_id(&self) -> StreamId {
        self.sending.send_id()
    }
}

impl quic::RecvStream for Exchange {
    type Buf = Bytes;

    fn poll_data(&mut self, context: &mut Context<'_>) -> Poll<Result<Option<Bytes>, StreamErrorIncoming>> {
        self.receiving.poll_data(context)
    }

    fn stop_sending(&mut self, code: u64) {
        self.receiving.stop_sending(code);
    }

    fn recv_id(&self) -> StreamId {
        self.receiving.recv_id()
    }
}

/// The half that an answer is sent on.
pub(crate) struct Sending {
    stream: quinn::SendStream,
    /// What is being sent, as far as QUIC has not taken it yet.
    left: Option<WriteBuf<Bytes>>,
}

impl Sending {
    const fn new(stream: quinn::SendStream) -> Self {
        Self { stream, left: None }
    }
}

impl quic::SendStream<Bytes> for Sending {
    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), StreamErrorIncoming>> {
        while let Some(left) = self.left.as_mut().filter(|left| left.has_remaining()) {
            let written = ready!(Pin::new(&mut self.stream).poll_write(context, left.chunk()));
            left.advance(written.map_err(of_write)?);
        }
        self.left = None;
        Poll::Ready(Ok(()))
    }

    fn send_data<T: Into<WriteBuf<Bytes>>>(&mut self, data: T) -> Result<(), StreamErrorIncoming> {
        if self.left.is_some() {
            return Err(StreamErrorIncoming::Unknown("the data before is not sent yet".into()));
        }
        self.left = Some(data.into());
        Ok(())
    }

    fn poll_finish(&mut self, _: &mut Context<'_>) -> Poll<Result<(), StreamErrorIncoming>> {
        Poll::Ready(self.stream.finish().map_err(|error| StreamErrorIncoming::Unknown(error.into())))
    }

    fn reset(&mut self, code: u64) {
        // An error means that the stream has ended.
        let _ = self.stream.reset(number(code));
    }

    fn send_id(&self) -> StreamId {
        id(self.stream.id())
    }
}

/// The half that a request arrives on.
pub(crate) struct Receiving {
    id: StreamId,
    /// None once it is read.
    unread: Option<quinn::RecvStream>,
    /// None before it is read, and when the client was told to stop.
    pieces: Option<BoxStream<'static, Result<Bytes, ReadError>>>,
}

impl Receiving {
    fn new(stream: quinn::RecvStream) -> Self {
        Self { id: id(stream.id()), unread: Some(stream), pieces: None }
    }
}

impl quic::RecvStream for Receiving {
    type Buf = Bytes;

    fn poll_data(&mut self, context: &mut Context<'_>) -> Poll<Result<Option<Bytes>, StreamErrorIncoming>> {
        if let Some(stream) = self.unread.take() {
            self.pieces = Some(pieces(stream));
        }
        let Some(pieces) = &mut self.pieces else { return Poll::Ready(Ok(None)) };
        Poll::Ready(ready!(pieces.poll_next_unpin(context)).transpose().map_err(of_read))
    }

    fn stop_sending(&mut self, code: u64) {
        if let Some(mut stream) = self.unread.take() {
            // An error means that all has arrived.
            let _ = stream.stop(number(code));
        }
        // Dropping what is being read tells the client, too.
        self.pieces = None;
    }

    fn recv_id(&self) -> StreamId {
        self.id
    }
}

fn pieces(stream: quinn::RecvStream) -> BoxStream<'static, Result<Bytes, ReadError>> {
    let next = |mut stream: quinn::RecvStream| async {
        let piece = stream.read_chunk(usize::MAX, true).await?;
        Ok(piece.map(|piece| (piece.bytes, stream)))
    };
    stream::try_unfold(stream, next).boxed()
}

fn id(id: quinn::StreamId) -> StreamId {
    StreamId::try_from(VarInt::from(id).into_inner()).expect("both have the same range")
}

/// A code as QUIC sends it.
pub(crate) fn number(code: u64) -> VarInt {
    VarInt::from_u64(code).unwrap_or(VarInt::MAX)
}

fn of_connection(error: ConnectionError) -> ConnectionErrorIncoming {
    match error {
        ConnectionError::ApplicationClosed(close) => {
            ConnectionErrorIncoming::ApplicationClose { error_code: close.error_code.into_inner() }
        }
        ConnectionError::TimedOut => ConnectionErrorIncoming::Timeout,
        ConnectionError::VersionMismatch
        | ConnectionError::TransportError(_)
        | ConnectionError::ConnectionClosed(_)
        | ConnectionError::Reset
        | ConnectionError::LocallyClosed
        | ConnectionError::CidsExhausted => ConnectionErrorIncoming::Undefined(Arc::new(error)),
    }
}

fn of_read(error: ReadError) -> StreamErrorIncoming {
    match error {
        ReadError::Reset(code) => StreamErrorIncoming::StreamTerminated { error_code: code.into_inner() },
        ReadError::ConnectionLost(error) => {
            StreamErrorIncoming::ConnectionErrorIncoming { connection_error: of_connection(error) }
        }
        ReadError::ClosedStream | ReadError::IllegalOrderedRead | ReadError::ZeroRttRejected => {
            StreamErrorIncoming::Unknown(error.into())
        }
    }
}

fn of_write(error: WriteError) -> StreamErrorIncoming {
    match error {
        WriteError::Stopped(code) => StreamErrorIncoming::StreamTerminated { error_code: code.into_inner() },
        WriteError::ConnectionLost(error) => {
            StreamErrorIncoming::ConnectionErrorIncoming { connection_error: of_connection(error) }
        }
        WriteError::ClosedStream | WriteError::ZeroRttRejected => StreamErrorIncoming::Unknown(error.into()),
    }
}
