//! Turns stored splats into other formats while they are sent, within the memory for conversions.

use axum::body::Body;
use bytes::{Buf as _, Bytes};
use futures_util::stream::{self, BoxStream};
use futures_util::{StreamExt as _, TryStreamExt as _};
use sn17_app::peek;
use sn17_app::ports::{BlobRead, PortError, PortErrorKind, PortResult};
use sn17_splat::{Conversion, Converted, Export, SplatError, Unpacker};

use crate::fair_use::Shortage;
use crate::refusal::Refusal;
use crate::{Holder, Reserved, Server};

/// Seconds after which to retry a conversion that found no memory.
const CONVERSION_RETRY_SECS: u64 = 2;

/// A converted file, and the memory that is reserved for it.
pub(crate) struct Held {
    pub(crate) file: Converted,
    pub(crate) share: Reserved,
}

impl Server {
    /// Converts an SPZ. It is read whole first, so whatever is wrong is said before the first byte.
    pub(crate) async fn convert(
        &self,
        splat: BlobRead,
        target: Export,
        holder: Holder,
    ) -> Result<Held, Refusal> {
        let held = self.convert_for_store(splat, target, holder).await?;
        self.check_sendable(held.file.bytes())?;
        Ok(held)
    }

    /// Like [`Self::convert`], but the file may be too large for a response.
    pub(crate) async fn convert_for_store(
        &self,
        mut splat: BlobRead,
        target: Export,
        holder: Holder,
    ) -> Result<Held, Refusal> {
        self.check_stored(&splat)?;
        let mut share = self.conversions.take(holder, self.allowed(splat.bytes)?).map_err(too_little)?;
        self.yield_to_uploads()?;
        let mut spz = Vec::with_capacity(saturated(splat.bytes));
        while let Some(chunk) = splat.stream.next().await {
            spz.extend_from_slice(&chunk?);
        }
        // Reading the header starts a decoder already.
        let opening = splat.bytes + Unpacker::memory_bytes(&spz).unwrap_or(0);
        share.grow(self.allowed(opening)?).map_err(too_little)?;
        let conversion = Conversion::new(target, spz).map_err(broken)?;
        share.grow(self.allowed(conversion.memory_bytes())?).map_err(too_little)?;
        self.yield_to_uploads()?;
        let limits = self.app.splat_limits();
        // The work keeps its share of memory, because it goes on even if the client disconnects.
        let convert = move || conversion.run(&limits).map(|file| Held { file, share });
        self.options.blocking.run(convert).await?.map_err(broken)
    }

    /// The content of an SPZ, unpacked while it is read from the store. Only its header is checked before the first byte:
    /// damage further on breaks the answer off.
    pub(crate) async fn unpack(&self, splat: BlobRead, holder: Holder) -> Result<Content, Refusal> {
        self.check_stored(&splat)?;
        let (splat, start) = peek(splat, Unpacker::START_BYTES).await?;
        let Some(memory_bytes) = Unpacker::memory_bytes(&start) else {
            return Ok(Content::Converted(self.convert(splat, Export::Unpacked, holder).await?));
        };
        let mut unpacking = Box::new(Unpacking {
            _share: self.conversions.take(holder, self.allowed(memory_bytes)?).map_err(too_little)?,
            unpacker: Unpacker::new(&self.app.splat_limits()),
            source: splat.stream.fuse().boxed(),
            input: Bytes::new(),
            unpacked_bytes: 0,
        });
        self.yield_to_uploads()?;
        let first = unpacking.next().await?.unwrap_or_default();
        let bytes = unpacking.unpacker.content_bytes().unwrap_or_default();
        self.check_sendable(bytes)?;
        let rest = stream::try_unfold(unpacking, async |mut unpacking| {
            Ok(unpacking.next().await?.map(|piece| (piece, unpacking)))
        });
        let rest = rest
            .inspect_err(|error| tracing::error!(%error, "the stream of an unpacked splat was interrupted"));
        Ok(Content::Blob(BlobRead { bytes, stream: stream::iter([Ok(first)]).chain(rest).boxed() }))
    }

    fn check_stored(&self, splat: &BlobRead) -> Result<(), Refusal> {
        if splat.bytes <= self.app.policy().submissions.splat_bytes_max {
            return Ok(());
        }
        tracing::error!(bytes = splat.bytes, "an accepted splat exceeds the size limit");
        Err(Refusal::internal("conversion"))
    }

    /// Refuses more memory than this host allows for a single conversion, even if no other is running.
    fn allowed(&self, needed_bytes: u64) -> Result<usize, Refusal> {
        let needed_bytes = saturated(needed_bytes);
        let is_allowed = self.options.conversion_bytes_max.is_none_or(|bytes_max| needed_bytes <= bytes_max);
        is_allowed.then_some(needed_bytes).ok_or_else(too_large)
    }

    /// Call this between reserving memory and using it. An edge forwards a conversion that is refused as too large.
    fn yield_to_uploads(&self) -> Result<(), Refusal> {
        let yields =
            self.options.upstream.is_some() && self.unverified.conflicts_with(self.conversions.used());
        if yields { Err(too_large()) } else { Ok(()) }
    }

    /// Refuses a file that this host's platform would cut off.
    fn check_sendable(&self, bytes: u64) -> Result<(), Refusal> {
        let is_sendable = self.options.answer_bytes_max.is_none_or(|bytes_max| bytes <= bytes_max);
        is_sendable.then_some(()).ok_or_else(too_large)
    }
}

impl Held {
    /// The bytes from `start` up to `end` as a body, made while it is sent. Memory that only the reading needed is freed
    /// now, the rest with the body.
    pub(crate) fn into_body(self, start: u64, end: u64) -> Body {
        Body::from_stream(self.into_blob(start, end).stream)
    }

    fn into_blob(mut self, mut start: u64, end: u64) -> BlobRead {
        self.share.shrink(saturated(self.file.memory_bytes()));
        let bytes = end.saturating_sub(start);
        let pieces = std::iter::from_fn(move || {
            // All of it, or the closure would leave the share behind.
            let held = &self;
            let left = saturated(end.checked_sub(start).filter(|left| *left > 0)?);
            Some(held.file.piece_at(start).map_err(corrupt).map(|mut piece| {
                piece.truncate(left);
                start += piece.len() as u64;
                Bytes::from(piece)
            }))
        });
        BlobRead { bytes, stream: stream::iter(pieces).boxed() }
    }

    /// The whole file, with all the memory that was reserved for making it.
    pub(crate) fn into_whole(self) -> Result<(Vec<u8>, Reserved), Refusal> {
        let mut whole = Vec::with_capacity(saturated(self.file.bytes()));
        while (whole.len() as u64) < self.file.bytes() {
            whole.extend(self.file.piece_at(whole.len() as u64).map_err(broken)?);
        }
        Ok((whole, self.share))
    }
}

struct Unpacking {
    source: BoxStream<'static, PortResult<Bytes>>,
    /// What the unpacker has not taken yet of the source's last piece.
    input: Bytes,
    unpacker: Unpacker,
    unpacked_bytes: u64,
    _share: Reserved,
}

impl Unpacking {
    /// The next piece of the content. The last one waits for the source's end, where stores compare their checksums: a
    /// client that has every byte takes the file for good.
    async fn next(&mut self) -> PortResult<Option<Bytes>> {
        let Some(piece) = self.read().await? else { return Ok(None) };
        self.unpacked_bytes += piece.len() as u64;
        if Some(self.unpacked_bytes) == self.unpacker.content_bytes() {
            self.read().await?;
        }
        Ok(Some(piece.into()))
    }

    async fn read(&mut self) -> PortResult<Option<Vec<u8>>> {
        loop {
            let mut rest = &self.input[..];
            let piece = self.unpacker.unpack(&mut rest).map_err(corrupt)?;
            let taken = self.input.len() - rest.len();
            self.input.advance(taken);
            if piece.is_some() {
                return Ok(piece);
            }
            match self.source.try_next().await? {
                Some(input) => self.input = input,
                None => return self.unpacker.finish().map(|()| None).map_err(corrupt),
            }
        }
    }
}

fn corrupt(error: SplatError) -> PortError {
    PortError::new(PortErrorKind::Corrupt, format!("cannot unpack an accepted splat: {error}"))
}

fn saturated(bytes: u64) -> usize {
    usize::try_from(bytes).unwrap_or(usize::MAX)
}

fn too_little(shortage: Shortage) -> Refusal {
    let message = "too many results are being converted";
    Refusal::short_of(shortage, "conversion_memory", message, CONVERSION_RETRY_SECS)
}

fn too_large() -> Refusal {
    let message = "the result is too large to convert on this host: download it as SPZ (format=spz, or splat.spz), and convert \
     it with `sn17 spz convert`";
    Refusal::bad_request("conversion_size", message).upholding("IN-1")
}

fn broken(error: SplatError) -> Refusal {
    tracing::error!(%error, "an accepted splat cannot be decoded");
    Refusal::internal("conversion")
}

/// What an answer with a file is made of.
pub(crate) enum Content {
    /// A blob, read while it is sent.
    Blob(BlobRead),
    /// A splat in another format, made while it is sent.
    Converted(Held),
    /// Bytes in memory that is reserved for them.
    Memory(Bytes, Reserved),
}

impl Content {
    pub(crate) fn bytes(&self) -> u64 {
        match self {
            Self::Blob(blob) => blob.bytes,
            Self::Converted(held) => held.file.bytes(),
            Self::Memory(bytes, _) => bytes.len() as u64,
        }
    }

    /// The whole content as a stream, which holds the reserved memory.
    pub(crate) fn into_blob(self) -> BlobRead {
        let bytes = self.bytes();
        match self {
            Self::Blob(blob) => blob,
            Self::Converted(held) => held.into_blob(0, bytes),
            Self::Memory(content, share) => {
                let stream = stream::iter([Ok(content)]).inspect(move |_| {
                    let _held = &share;
                });
                BlobRead { bytes, stream: stream.boxed() }
            }
        }
    }
}
