//! Holds the bytes of one `btauth/1` request until its signature is verified.

use std::io;
use std::sync::Arc;

use bytes::Bytes;
use futures_util::{Stream, stream};

use crate::Server;
use crate::body::UNMETERED_BYTES;
use crate::patience::{MEMORY_WAIT_SECS_MAX, Patience};
use crate::unverified::{NotKept, NotStored, Overflow, PooledBody, Sender};

pub(super) struct Buffer {
    server: Arc<Server>,
    sender: Sender,
    overflow: Overflow,
    /// The announced size, or else the largest allowed size.
    size: u64,
    /// How many more bytes the body may have and still be small. Zero if it is announced as large.
    small_bytes_left: usize,
    patience: Patience,
    /// The body while it is small. A pull never has another part.
    small: Option<PooledBody>,
    /// The bytes of `small`, once they are verified or on their way to `large`.
    start: Vec<u8>,
    large: Option<Arc<PooledBody>>,
}

impl Buffer {
    pub(super) fn new(
        server: Arc<Server>,
        sender: Sender,
        overflow: Overflow,
        announced_bytes: Option<u64>,
        bytes_max: u64,
    ) -> Self {
        let is_large = announced_bytes.is_some_and(|bytes| bytes > UNMETERED_BYTES as u64);
        Self {
            patience: Patience::new(server.options.sleep, MEMORY_WAIT_SECS_MAX),
            server,
            sender,
            overflow,
            size: announced_bytes.unwrap_or(bytes_max),
            small_bytes_left: if is_large { 0 } else { UNMETERED_BYTES },
            small: None,
            start: Vec::new(),
            large: None,
        }
    }

    /// `None` while the body is small.
    pub(super) fn pooled(&self) -> Option<Arc<PooledBody>> {
        self.large.clone()
    }

    /// Stores the whole chunk or nothing. Returns [`NotStored::Busy`] only when the body may wait no longer.
    pub(super) async fn push(&mut self, chunk: &[u8]) -> Result<(), NotStored> {
        let (pool, now) = (Arc::clone(&self.server.unverified), self.server.app.now());
        let (sender, size) = (self.sender, self.size);
        if let Some(left) = self.small_bytes_left.checked_sub(chunk.len()) {
            self.small_bytes_left = left;
            let small = self.small.get_or_insert_with(|| pool.begin(sender, Overflow::Small, size, now));
            return small.push(chunk, now);
        }
        self.small_bytes_left = 0;
        self.take_small()?;
        let large = self.large.get_or_insert_with(|| Arc::new(pool.begin(sender, self.overflow, size, now)));
        if self.overflow == Overflow::Forward && pool.conflicts_with(self.server.conversions.used()) {
            return Err(NotStored::Full);
        }
        if !self.start.is_empty() {
            push_in_turn(&self.server, large, &self.start, &mut self.patience).await?;
            self.start = Vec::new();
        }
        push_in_turn(&self.server, large, chunk, &mut self.patience).await
    }

    fn take_small(&mut self) -> Result<(), NotStored> {
        let Some(small) = self.small.take() else { return Ok(()) };
        while let Some(block) = small.pop(self.server.app.now())? {
            self.start.extend_from_slice(&block);
        }
        Ok(())
    }

    /// Puts the body out of the reach of unverified bodies.
    pub(super) fn mark_verified(&mut self) -> Result<(), NotKept> {
        self.take_small().map_err(|_| NotKept::Evicted)?;
        self.large.as_deref().map_or(Ok(()), PooledBody::mark_verified)
    }

    /// Frees the memory as it is read. Fails if the body is evicted meanwhile.
    pub(super) fn into_stream(self) -> impl Stream<Item = io::Result<Bytes>> + Send + use<> {
        let Self { server, start, large, .. } = self;
        let start = (!start.is_empty()).then(|| Ok(Bytes::from(start)));
        let rest = std::iter::from_fn(move || {
            large.as_ref()?.pop(server.app.now()).map_err(|_| io::ErrorKind::OutOfMemory.into()).transpose()
        });
        stream::iter(start.into_iter().chain(rest))
    }
}

async fn push_in_turn(
    server: &Server,
    body: &PooledBody,
    chunk: &[u8],
    patience: &mut Patience,
) -> Result<(), NotStored> {
    loop {
        let stored = body.push(chunk, server.app.now());
        if stored != Err(NotStored::Busy) || !patience.pause().await {
            return stored;
        }
    }
}
