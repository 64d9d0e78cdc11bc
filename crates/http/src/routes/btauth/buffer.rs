//! Holds the bytes of one `btauth/1` request until its signature is verified.

use std::io;
use std::sync::Arc;

use bytes::Bytes;
use futures_util::{Stream, stream};

use crate::Server;
use crate::body::UNMETERED_BYTES;
use crate::patience::Patience;
use crate::unverified::{NotStored, Overflow, PooledBody, STALLED_SECS, Sender};

/// How long a body waits for others to finish before it starts to evict them. Forged announcements can cause this delay.
const TURN_SECS_MAX: u64 = 25;

pub(super) struct Buffer {
    sender: Sender,
    overflow: Overflow,
    /// The first bytes, which are outside the pool. A pull has no others.
    start: Vec<u8>,
    rest: Option<Arc<PooledBody>>,
}

impl Buffer {
    pub(super) const fn new(sender: Sender, overflow: Overflow) -> Self {
        Self { sender, overflow, start: Vec::new(), rest: None }
    }

    /// `None` while the body is small.
    pub(super) fn pooled(&self) -> Option<Arc<PooledBody>> {
        self.rest.clone()
    }

    /// Stores the whole chunk or nothing.
    pub(super) async fn push(&mut self, server: &Server, chunk: &[u8]) -> Result<(), NotStored> {
        let rest = match &self.rest {
            Some(rest) => rest,
            None if self.start.len() + chunk.len() <= UNMETERED_BYTES => {
                self.start.extend_from_slice(chunk);
                return Ok(());
            }
            None => {
                let rest = self.enter_pool(server).await;
                self.rest.insert(Arc::new(rest))
            }
        };
        let mut patience = Patience::new(server.options.sleep, STALLED_SECS);
        loop {
            match rest.push(chunk, server.app.now(), patience.is_left()) {
                Err(NotStored::Busy) => patience.pause().await,
                stored @ (Ok(()) | Err(NotStored::Full | NotStored::Evicted)) => return stored,
            };
        }
    }

    /// Waits for room first, so that a burst of honest bodies does not evict itself.
    async fn enter_pool(&self, server: &Server) -> PooledBody {
        let mut patience = Patience::new(server.options.sleep, TURN_SECS_MAX);
        loop {
            let now = server.app.now();
            match server.unverified.begin(self.sender, self.overflow, now, patience.is_left()) {
                Some(pooled) => return pooled,
                None => patience.pause().await,
            };
        }
    }

    /// Frees the memory as it is read. Fails if the body is evicted meanwhile.
    pub(super) fn into_stream(self) -> impl Stream<Item = io::Result<Bytes>> + Send + use<> {
        let Self { start, rest, .. } = self;
        let start = (!start.is_empty()).then(|| Ok(Bytes::from(start)));
        let rest = std::iter::from_fn(move || {
            rest.as_ref()?.pop().map_err(|_| io::ErrorKind::OutOfMemory.into()).transpose()
        });
        stream::iter(start.into_iter().chain(rest))
    }
}
