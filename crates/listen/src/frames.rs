//! Checks the length of each HTTP/3 frame before `h3` reads the frame (IN-1).
//!
//! `h3` buffers every frame except DATA whole, and applies its limit on headers only afterwards (hyperium/h3#294).

use std::task::{Context, Poll, ready};

use bytes::{BufMut as _, Bytes};
use h3::error::Code;
use h3::quic::{RecvStream, StreamErrorIncoming, StreamId};

use crate::HEADER_BUFFER_BYTES;

/// Maximum payload of a frame other than DATA.
const FRAME_BYTES_MAX: u64 = HEADER_BUFFER_BYTES as u64;

// Stream and frame types (RFC 9114, sections 6.2 and 7.2).
const CONTROL_STREAM: u64 = 0x0;
const DATA: u64 = 0x0;
const HEADERS: u64 = 0x1;
const PUSH_PROMISE: u64 = 0x5;
/// `CANCEL_PUSH`, `GOAWAY` and `MAX_PUSH_ID`, whose payload is one integer.
const WITH_ONE_INTEGER: [u64; 3] = [0x3, 0x7, 0xd];

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
enum FrameError {
    #[error("a frame of type {kind} has more than {FRAME_BYTES_MAX} bytes")]
    TooLarge { kind: u64 },
    /// `h3` would lose track of the frames' boundaries, or buffer the rest of the stream.
    #[error("a frame of type {kind} is malformed")]
    Malformed { kind: u64 },
}

/// What a stream's next bytes are.
#[derive(Clone, Copy, Debug)]
enum Position {
    StreamType,
    FrameHeader,
    /// The start of a payload that must be exactly one integer.
    Integer {
        kind: u64,
        bytes: u64,
    },
    Payload {
        kind: u64,
        left: u64,
    },
    /// The rest of a stream that has no frames. `h3` does not read it.
    Unframed,
    Refused,
}

/// A stream that ends at the first frame that `h3` must not buffer.
///
/// Each piece that it returns lies within one frame's header or payload. `h3` reads another piece for every frame that it
/// parses, so pieces with several frames would pile up in its buffer.
pub(crate) struct CheckedFrames<S> {
    stream: S,
    position: Position,
    /// What has arrived and has not been passed on.
    arrived: Bytes,
    /// The start of an incomplete stream type or frame header.
    header: Vec<u8>,
}

impl<S> CheckedFrames<S> {
    pub(crate) const fn of_request(stream: S) -> Self {
        Self { stream, position: Position::FrameHeader, arrived: Bytes::new(), header: Vec::new() }
    }

    pub(crate) const fn of_unidirectional(stream: S) -> Self {
        Self { stream, position: Position::StreamType, arrived: Bytes::new(), header: Vec::new() }
    }

    /// Returns `None` if more bytes must arrive first.
    fn next_piece(&mut self) -> Result<Option<Bytes>, FrameError> {
        while let Some(&first) = self.arrived.first() {
            match self.position {
                Position::StreamType | Position::FrameHeader => {
                    self.header.extend_from_slice(&self.arrived.split_to(1));
                    if let Some(position) = self.after_header()? {
                        self.position = position;
                        return Ok(Some(std::mem::take(&mut self.header).into()));
                    }
                }
                Position::Integer { kind, bytes } if integer_bytes(first) as u64 == bytes => {
                    self.position = Position::Payload { kind, left: bytes };
                }
                Position::Integer { kind, .. } => return Err(FrameError::Malformed { kind }),
                Position::Payload { kind, left } => return Ok(Some(self.take_payload(kind, left))),
                Position::Unframed => return Ok(Some(std::mem::take(&mut self.arrived))),
                Position::Refused => break,
            }
        }
        Ok(None)
    }

    /// Returns `None` while the header is incomplete.
    fn after_header(&self) -> Result<Option<Position>, FrameError> {
        let Some((kind, rest)) = split_integer(&self.header) else { return Ok(None) };
        if matches!(self.position, Position::StreamType) {
            return Ok(Some(if kind == CONTROL_STREAM { Position::FrameHeader } else { Position::Unframed }));
        }
        split_integer(rest).map(|(bytes, _)| start_of_payload(kind, bytes)).transpose()
    }

    fn take_payload(&mut self, kind: u64, left: u64) -> Bytes {
        let piece =
            self.arrived.split_to(self.arrived.len().min(usize::try_from(left).unwrap_or(usize::MAX)));
        self.position = within_payload(kind, left - piece.len() as u64);
        // While `h3` collects a frame, each piece would keep its whole packet in memory.
        if kind == DATA { piece } else { Bytes::copy_from_slice(&piece) }
    }
}

impl<S: RecvStream<Buf = Bytes>> CheckedFrames<S> {
    fn refuse(&mut self, error: FrameError) -> Result<Option<Bytes>, StreamErrorIncoming> {
        (self.position, self.arrived) = (Position::Refused, Bytes::new());
        self.stream.stop_sending(Code::H3_EXCESSIVE_LOAD.value());
        if error == (FrameError::TooLarge { kind: HEADERS }) {
            return Ok(Some(headers_beyond_limit()));
        }
        Err(StreamErrorIncoming::Unknown(error.into()))
    }
}

impl<S: RecvStream<Buf = Bytes>> RecvStream for CheckedFrames<S> {
    type Buf = Bytes;

    fn poll_data(&mut self, context: &mut Context<'_>) -> Poll<Result<Option<Bytes>, StreamErrorIncoming>> {
        while !matches!(self.position, Position::Refused) {
            match self.next_piece() {
                Ok(Some(piece)) => return Poll::Ready(Ok(Some(piece))),
                Ok(None) => {}
                Err(error) => return Poll::Ready(self.refuse(error)),
            }
            let Some(arrived) = ready!(self.stream.poll_data(context))? else { break };
            self.arrived = arrived;
        }
        // `h3` reports a stream that ends within a header.
        let rest = matches!(self.position, Position::FrameHeader).then(|| std::mem::take(&mut self.header));
        Poll::Ready(Ok(rest.filter(|rest| !rest.is_empty()).map(Bytes::from)))
    }

    fn stop_sending(&mut self, code: u64) {
        self.stream.stop_sending(code);
    }

    fn recv_id(&self) -> StreamId {
        self.stream.recv_id()
    }
}

fn start_of_payload(kind: u64, bytes: u64) -> Result<Position, FrameError> {
    let is_integer = WITH_ONE_INTEGER.contains(&kind);
    if kind != DATA && bytes > FRAME_BYTES_MAX {
        return Err(FrameError::TooLarge { kind });
    }
    if kind == PUSH_PROMISE || is_integer && bytes == 0 {
        return Err(FrameError::Malformed { kind });
    }
    Ok(if is_integer { Position::Integer { kind, bytes } } else { within_payload(kind, bytes) })
}

const fn within_payload(kind: u64, left: u64) -> Position {
    if left == 0 { Position::FrameHeader } else { Position::Payload { kind, left } }
}

/// The length of a variable-length integer with this first byte (RFC 9000, section 16).
const fn integer_bytes(first: u8) -> usize {
    1 << (first >> 6)
}

fn split_integer(bytes: &[u8]) -> Option<(u64, &[u8])> {
    let (integer, rest) = bytes.split_at_checked(integer_bytes(*bytes.first()?))?;
    let value =
        integer[1..].iter().fold(u64::from(integer[0] & 0x3f), |sum, &byte| sum << 8 | u64::from(byte));
    Some((value, rest))
}

/// A small HEADERS frame whose fields exceed the limit once decoded. It replaces a large one, so that `h3` responds with 431.
fn headers_beyond_limit() -> Bytes {
    /// A field counts 32 bytes more than its name and value (RFC 9114, section 4.2.2).
    const FIELDS: usize = HEADER_BUFFER_BYTES / 32;
    /// QPACK's prefix without a dynamic table, and the first entry of its static table (RFC 9204, section 4.5).
    const PREFIX: [u8; 2] = [0, 0];
    const FIELD: u8 = 0xc0;
    const EIGHT_BYTE_INTEGER: u64 = 0b11 << 62;
    let mut frame = Vec::new();
    frame.put_u64(EIGHT_BYTE_INTEGER | HEADERS);
    frame.put_u64(EIGHT_BYTE_INTEGER | (PREFIX.len() + FIELDS) as u64);
    frame.put_slice(&PREFIX);
    frame.put_bytes(FIELD, FIELDS);
    frame.into()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The pieces of a control stream whose frames arrive `step` bytes at a time.
    fn pieces(frames: &[u8], step: usize) -> Result<Vec<Bytes>, FrameError> {
        let (mut stream, mut pieces) = (CheckedFrames::of_unidirectional(()), Vec::new());
        for arrived in [&[0], frames].concat().chunks(step) {
            stream.arrived = Bytes::copy_from_slice(arrived);
            while let Some(piece) = stream.next_piece()? {
                pieces.push(piece);
            }
        }
        Ok(pieces.split_off(1))
    }

    #[test]
    fn in_1_only_data_may_exceed_the_limit() {
        for step in [1, 100] {
            for kind in [1, 4, 0x21] {
                assert_eq!(pieces(&[kind, 0x80, 1, 0, 0], step).unwrap().len(), 1);
                let error = FrameError::TooLarge { kind: kind.into() };
                assert_eq!(pieces(&[0, 1, 7, kind, 0x80, 1, 0, 1], step), Err(error));
            }
            assert!(pieces(&[0, 0xbf, 0xff, 0xff, 0xff, 1, 0x80, 1, 0, 1], step).is_ok());
        }
    }

    #[test]
    fn in_1_no_piece_has_more_than_one_header_or_payload() {
        let expected: [&[u8]; 5] = [&[0, 2], &[7, 7], &[0x21, 0], &[7, 2], &[0x40, 9]];
        assert_eq!(pieces(&expected.concat(), 100).unwrap(), expected);
    }

    #[test]
    fn in_1_a_frame_cannot_hide_in_another_frames_payload() {
        for frames in [&[0xd, 6, 0, 0x21, 0xbf, 0xff, 0xff, 0xff][..], &[7, 0], &[3, 1, 0x40], &[5, 0]] {
            assert_eq!(pieces(frames, 100), Err(FrameError::Malformed { kind: frames[0].into() }));
        }
    }
}
