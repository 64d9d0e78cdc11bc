//! A listener with connection limits, in total and per address.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use sn17_http::{FairUse, Reserved};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use crate::Proxies;

/// Pause after a connection could not be accepted, for example for want of file descriptors.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

/// A listener with a connection limit. Further connections wait in the system's backlog. Once an address has so many
/// that too few slots would be left for others, its further connections are closed.
#[derive(Debug)]
pub(crate) struct LimitedListener {
    listener: TcpListener,
    places: Arc<Semaphore>,
    by_address: Arc<FairUse>,
    proxies: Proxies,
}

/// A connection's slot. Dropping it frees the slot.
#[derive(Debug)]
pub(crate) struct ConnectionSlot {
    _permit: Option<OwnedSemaphorePermit>,
    _share: Reserved,
}

impl LimitedListener {
    /// Allows `places` connections at once. Trusted proxies may use all of them.
    pub(crate) fn new(listener: TcpListener, places: usize, proxies: Proxies) -> Self {
        let places = places.min(Semaphore::MAX_PERMITS);
        Self { listener, places: Arc::new(Semaphore::new(places)), by_address: FairUse::new(places), proxies }
    }

    /// Waits for a free slot, and then for the next connection. A connection that cannot be accepted is logged and
    /// skipped.
    pub(crate) async fn next(&self) -> (TcpStream, SocketAddr, ConnectionSlot) {
        // This never fails, because nobody closes the semaphore.
        let permit = Arc::clone(&self.places).acquire_owned().await.ok();
        loop {
            match self.listener.accept().await {
                Ok((stream, peer)) => match self.by_address.take(self.proxies.holder(peer.ip()), 1) {
                    Ok(share) => return (stream, peer, ConnectionSlot { _permit: permit, _share: share }),
                    Err(_) => tracing::debug!(%peer, "too many connections from one IP address"),
                },
                Err(error) => {
                    tracing::warn!(%error, "cannot accept a connection");
                    tokio::time::sleep(ACCEPT_PAUSE).await;
                }
            }
        }
    }

    /// Stops listening. Open connections go on, and keep their permits of the semaphore that this returns.
    pub(crate) fn close(self) -> Arc<Semaphore> {
        self.places
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::AsyncReadExt as _;

    use super::*;

    #[tokio::test]
    async fn in_1_an_address_leaves_places_to_others() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let connections = LimitedListener::new(listener, 4, Proxies::default());
        let mut clients = Vec::new();
        for _ in 0..3 {
            clients.push(TcpStream::connect(address).await.unwrap());
        }
        let (first, _second) = (connections.next().await, connections.next().await);
        // The third connection gets no slot, and is closed while `next` waits for another one.
        let mut third = clients.pop().unwrap();
        let mut byte = [0];
        let ended = tokio::select! {
            _ = connections.next() => panic!("two of four are all that one address has"),
            ended = third.read(&mut byte) => ended,
        };
        assert_eq!(ended.unwrap_or_default(), 0);
        drop(first);
        let _fourth = TcpStream::connect(address).await.unwrap();
        connections.next().await;
    }
}
