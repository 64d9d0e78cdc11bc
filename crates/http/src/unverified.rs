//! Memory for bodies that must arrive before their signature can be verified (IN-1).
//!
//! A forgery looks like a miner's body until its last byte, so only its speed can tell what a body deserves. A body has a right to
//! the memory that it would fill in two minutes at its recent speed. Stalled and trickling bodies therefore have none, and bodies
//! that keep arriving wait for each other. `docs/design/overload.md` has the reasons.

mod bodies;
mod entry;
mod log;

use std::collections::HashMap;
use std::net::IpAddr;
use std::sync::Arc;

use bytes::Bytes;
use parking_lot::Mutex;
use sn17_core::{Hotkey, UnixMs};

use crate::body::UNMETERED_BYTES;
use bodies::Bodies;
use entry::Entry;
use log::Log;

/// Maximum number of miners whose address is remembered. Beyond that, all are forgotten until their next request.
const ADDRESSES_MAX: usize = 4_096;
/// The memory for small bodies is this many times smaller than the memory for large ones.
const SMALL_POOL_DIVISOR: u64 = 16;

/// Who a request claims to be from.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Sender {
    pub(crate) hotkey: Hotkey,
    pub(crate) address: Option<IpAddr>,
}

/// What a body does when the memory is short.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Overflow {
    /// An edge forwards the body to the stack.
    Forward,
    /// The body waits for the bodies that keep arriving.
    Wait,
    /// The body evicts others, because its host has no timer.
    Evict,
    /// The body is in the memory for small bodies, and evicts the oldest one there. A pull must never wait.
    Small,
}

/// Why bytes were not stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NotStored {
    /// The body must be forwarded.
    Full,
    /// The body must wait, and try again.
    Busy,
    Evicted,
}

/// Why a body with a correct signature is not kept.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NotKept {
    /// The hotkey's other verified bodies hold too much memory.
    TooMany,
    Evicted,
}

#[derive(Debug)]
pub(crate) struct UnverifiedPool {
    capacity: u64,
    large: Arc<Mutex<Bodies>>,
    small: Arc<Mutex<Bodies>>,
    log: Arc<Log>,
    /// The network from which each miner's latest successful request came.
    addresses: Mutex<HashMap<Hotkey, IpAddr>>,
}

impl UnverifiedPool {
    pub(crate) fn new(capacity: usize) -> Arc<Self> {
        let (capacity, log) = (capacity as u64, Arc::<Log>::default());
        let bodies = |capacity| Arc::new(Mutex::new(Bodies::new(capacity, Arc::clone(&log))));
        let small = bodies((capacity / SMALL_POOL_DIVISOR).max(2 * UNMETERED_BYTES as u64));
        Arc::new(Self { capacity, large: bodies(capacity), small, log, addresses: Mutex::default() })
    }

    /// One body may fill half of the pool, so that it always fits beside the bodies that wait.
    pub(crate) const fn body_bytes_max(&self) -> u64 {
        self.capacity / 2
    }

    /// Whether there are large bodies, and they do not fit beside `conversion_bytes`. An edge cannot afford a full pool and a large
    /// conversion at once, and forwards whichever comes second.
    pub(crate) fn conflicts_with(&self, conversion_bytes: usize) -> bool {
        let claimed = self.large.lock().sizes();
        claimed > 0 && conversion_bytes > 0 && claimed + conversion_bytes as u64 > self.capacity
    }

    /// Call this only after a request was verified and its nonce was new.
    pub(crate) fn remember(&self, sender: Sender) {
        let Some(address) = sender.address else { return };
        let mut addresses = self.addresses.lock();
        if addresses.len() >= ADDRESSES_MAX {
            addresses.clear();
        }
        addresses.insert(sender.hotkey, crate::network(address));
    }

    fn is_usual(&self, sender: Sender) -> bool {
        let usual = self.addresses.lock().get(&sender.hotkey).copied();
        usual.is_some() && usual == sender.address.map(crate::network)
    }

    /// Adds an empty body, which will have at most `size` bytes.
    pub(crate) fn begin(&self, sender: Sender, overflow: Overflow, size: u64, now: UnixMs) -> PooledBody {
        let is_small = overflow == Overflow::Small;
        let is_usual = !is_small && self.is_usual(sender);
        let home = if is_small { &self.small } else { &self.large };
        let mut bodies = home.lock();
        // A registered miner gets one known body, or it could flood the known bodies.
        let is_known = is_usual && !bodies.has_known_body(sender.hotkey);
        let number = bodies.insert(Entry::new(sender, is_known, overflow, size, now));
        PooledBody { bodies: Arc::clone(home), number }
    }

    /// Logs what has happened to a body, unless the log's limits are reached.
    pub(crate) fn warn(&self, sender: Sender, bytes: u64, event: &'static str, now: UnixMs) {
        self.log.warn(sender, bytes, event, now);
    }
}

/// A body in the pool. Dropping it frees its memory.
#[derive(Debug)]
pub(crate) struct PooledBody {
    bodies: Arc<Mutex<Bodies>>,
    number: u64,
}

impl PooledBody {
    /// Stores the whole chunk or nothing.
    pub(crate) fn push(&self, chunk: &[u8], now: UnixMs) -> Result<(), NotStored> {
        self.bodies.lock().push(self.number, chunk, now)
    }

    /// After this, no other body can evict this one.
    pub(crate) fn mark_verified(&self) -> Result<(), NotKept> {
        self.bodies.lock().mark_verified(self.number)
    }

    pub(crate) fn mark_forwarding(&self) {
        self.bodies.lock().mark_forwarding(self.number);
    }

    /// Notes that the request still waits for an upload slot. Returns whether another body waits for memory meanwhile.
    pub(crate) fn keep_waiting(&self, now: UnixMs) -> bool {
        self.bodies.lock().keep_waiting(self.number, now)
    }

    /// Takes the next block out of the pool.
    pub(crate) fn pop(&self, now: UnixMs) -> Result<Option<Bytes>, NotStored> {
        self.bodies.lock().pop(self.number, now)
    }

    pub(crate) fn is_evicted(&self) -> bool {
        !self.bodies.lock().contains(self.number)
    }
}

impl Drop for PooledBody {
    fn drop(&mut self) {
        self.bodies.lock().remove(self.number);
    }
}

#[cfg(test)]
mod tests;
