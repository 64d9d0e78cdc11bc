//! Memory for bodies that must arrive before their signature can be verified (IN-1).
//!
//! A forgery looks like a miner's body until its last byte, so a full pool cannot refuse the newcomer. It evicts another
//! body instead, which makes stalled and trickling uploads useless to their sender. ADR 66 has the reasons.

use std::collections::{BTreeMap, HashMap, VecDeque};
use std::net::IpAddr;
use std::sync::Arc;

use bytes::Bytes;
use parking_lot::Mutex;
use sn17_core::{Hotkey, UnixMs};
use sn17_wire::ss58;

/// Memory is taken block by block, so that announcing a large body takes nothing. Keeping the transport's chunks instead could
/// keep much larger allocations alive.
const BLOCK_BYTES: usize = 64 << 10;
/// A body counts as stalled if it has not begun a new block for this long.
pub(crate) const STALLED_SECS: u64 = 5;
/// A body is freed after this long without a new block. Cloudflare may end a request without dropping its future.
const ABANDONED_SECS: u64 = 600;
/// Maximum number of miners whose address is remembered. Beyond that, all are forgotten until their next request.
const ADDRESSES_MAX: usize = 4_096;

/// Who a request claims to be from.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Sender {
    pub(crate) hotkey: Hotkey,
    pub(crate) address: Option<IpAddr>,
}

impl Sender {
    /// Logs what has happened to a body, with the address that the operator can block.
    pub(crate) fn warn(&self, bytes: u64, event: &'static str) {
        let address = self.address.map(|address| tracing::field::display(address.to_canonical()));
        tracing::warn!(address, claimed_hotkey = ss58::encode(&self.hotkey), bytes, "{event}");
    }
}

/// How a body gets memory that is short.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Overflow {
    /// It does not: an edge forwards the body to the stack.
    Forward,
    /// It evicts older bodies. Other bodies leave room for its announced size while it keeps arriving.
    Evict { announced_bytes: usize },
}

/// Why bytes were not stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NotStored {
    /// The body must be forwarded.
    Full,
    /// The next body to be evicted is about to be forwarded, which frees its memory without a loss.
    Busy,
    Evicted,
}

#[derive(Debug)]
pub(crate) struct UnverifiedPool {
    capacity: usize,
    bodies: Mutex<Bodies>,
    /// The network from which each miner's latest successful request came.
    addresses: Mutex<HashMap<Hotkey, IpAddr>>,
}

#[derive(Debug, Default)]
struct Bodies {
    /// Oldest first.
    by_number: BTreeMap<u64, Entry>,
    next_number: u64,
}

#[derive(Debug)]
struct Entry {
    sender: Sender,
    /// Whether the body is verified, or comes from its miner's usual address.
    is_known: bool,
    overflow: Overflow,
    phase: Phase,
    grown_at: UnixMs,
    is_logged: bool,
    /// The pool owns the bytes, so that an eviction frees them without waking their request. Edges forbid that.
    blocks: VecDeque<Vec<u8>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Phase {
    Arriving,
    Verified,
    Forwarding,
}

impl UnverifiedPool {
    pub(crate) fn new(capacity: usize) -> Arc<Self> {
        Arc::new(Self { capacity, bodies: Mutex::default(), addresses: Mutex::default() })
    }

    /// One body may fill half of the pool, which is what known senders and strangers can each rely on.
    pub(crate) const fn body_bytes_max(&self) -> u64 {
        self.capacity as u64 / 2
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

    /// Adds an empty body. If the caller `can_wait`, returns `None` while the bodies that keep arriving leave no room for it.
    pub(crate) fn begin(
        self: &Arc<Self>,
        sender: Sender,
        overflow: Overflow,
        now: UnixMs,
        can_wait: bool,
    ) -> Option<PooledBody> {
        let is_usual = self.is_usual(sender);
        let mut bodies = self.bodies.lock();
        bodies.by_number.retain(|_, entry| now < entry.grown_at.plus_secs(ABANDONED_SECS));
        // A registered miner gets one known body, or it could flood the known group.
        let is_known = is_usual && !bodies.by_number.values().any(|entry| entry.is_known_as(sender.hotkey));
        let blocks = VecDeque::new();
        let entry = Entry {
            sender,
            is_known,
            overflow,
            phase: Phase::Arriving,
            grown_at: now,
            is_logged: false,
            blocks,
        };
        if can_wait && overflow != Overflow::Forward && !bodies.has_room(&entry, self.capacity, now) {
            return None;
        }
        let number = bodies.next_number;
        bodies.next_number += 1;
        bodies.by_number.insert(number, entry);
        Some(PooledBody { pool: Arc::clone(self), number })
    }

    /// Logs each stalled body once, if more than half of the pool is in use.
    pub(crate) fn log_stalled(&self, now: UnixMs) {
        let mut bodies = self.bodies.lock();
        if bodies.bytes() <= self.capacity / 2 {
            return;
        }
        for entry in bodies.by_number.values_mut().filter(|entry| !entry.is_active(now) && !entry.is_logged) {
            entry.is_logged = true;
            entry.sender.warn(entry.bytes() as u64, "an unverified upload has stalled while memory is short");
        }
    }
}

impl Bodies {
    fn bytes_where(&self, counts: impl Fn(&Entry) -> bool) -> usize {
        self.by_number.values().filter(|entry| counts(entry)).map(Entry::bytes).sum()
    }

    fn bytes(&self) -> usize {
        self.bytes_where(|_| true)
    }

    /// Whether a forwardable body may stay. An eighth of the pool is left for the bodies that are being forwarded. Otherwise all
    /// bodies would leave before the first one has freed its memory.
    fn may_stay(&self, needed: usize, capacity: usize, now: UnixMs) -> bool {
        let staying = self.by_number.values().filter(|entry| entry.phase != Phase::Forwarding);
        let expected: usize = staying.map(|entry| entry.expected_bytes(now)).sum();
        expected + needed <= capacity - capacity / 8 && self.bytes() + needed <= capacity
    }

    /// Strangers' bodies do not delay a known sender.
    fn has_room(&self, new: &Entry, capacity: usize, now: UnixMs) -> bool {
        let others =
            self.by_number.values().filter(|entry| entry.is_active(now) && (entry.is_known || !new.is_known));
        others.chain([new]).map(|entry| entry.expected_bytes(now)).sum::<usize>() <= capacity
    }

    /// A body of the group that holds more memory. Strangers can open any number of small uploads, so their oldest body goes.
    /// Known senders have one body each, so their largest body goes.
    fn victim(&self) -> Option<(u64, &Entry)> {
        let is_known = 2 * self.bytes_where(|entry| entry.is_known) > self.bytes();
        let entries = self.by_number.iter().map(|(number, entry)| (*number, entry));
        let mut group = entries.filter(|(_, entry)| entry.is_known == is_known && entry.bytes() > 0);
        if is_known { group.max_by_key(|(_, entry)| entry.bytes()) } else { group.next() }
    }

    fn evict(&mut self, number: u64) {
        if let Some(entry) = self.by_number.remove(&number) {
            entry.sender.warn(entry.bytes() as u64, "dropped an unverified upload to make room");
        }
    }
}

impl Entry {
    fn bytes(&self) -> usize {
        self.blocks.len() * BLOCK_BYTES
    }

    fn is_known_as(&self, hotkey: Hotkey) -> bool {
        self.is_known && self.sender.hotkey == hotkey
    }

    fn is_active(&self, now: UnixMs) -> bool {
        self.phase == Phase::Verified || now < self.grown_at.plus_secs(STALLED_SECS)
    }

    fn expected_bytes(&self, now: UnixMs) -> usize {
        match self.overflow {
            Overflow::Evict { announced_bytes } if self.phase == Phase::Arriving && self.is_active(now) => {
                self.bytes().max(whole_blocks(announced_bytes))
            }
            Overflow::Evict { .. } | Overflow::Forward => self.bytes(),
        }
    }

    fn spare_bytes(&self) -> usize {
        self.blocks.back().map_or(0, |block| BLOCK_BYTES - block.len())
    }

    fn append(&mut self, chunk: &[u8], now: UnixMs) {
        let (fitting, rest) = chunk.split_at(chunk.len().min(self.spare_bytes()));
        if let Some(last) = self.blocks.back_mut() {
            last.extend_from_slice(fitting);
        }
        for piece in rest.chunks(BLOCK_BYTES) {
            let mut block = Vec::with_capacity(BLOCK_BYTES);
            block.extend_from_slice(piece);
            self.blocks.push_back(block);
            self.grown_at = now;
        }
    }
}

const fn whole_blocks(bytes: usize) -> usize {
    bytes.next_multiple_of(BLOCK_BYTES)
}

/// A body in the pool. Dropping it frees its memory.
#[derive(Debug)]
pub(crate) struct PooledBody {
    pool: Arc<UnverifiedPool>,
    number: u64,
}

impl PooledBody {
    /// Stores the whole chunk or nothing. Returns [`NotStored::Busy`] only if the caller `can_wait`.
    pub(crate) fn push(&self, chunk: &[u8], now: UnixMs, can_wait: bool) -> Result<(), NotStored> {
        let (mut bodies, capacity) = (self.pool.bodies.lock(), self.pool.capacity);
        let own = bodies.by_number.get(&self.number).ok_or(NotStored::Evicted)?;
        let needed = whole_blocks(chunk.len().saturating_sub(own.spare_bytes()));
        if needed > 0 && own.overflow == Overflow::Forward && !bodies.may_stay(needed, capacity, now) {
            return Err(NotStored::Full);
        }
        while needed > 0 && bodies.bytes() + needed > capacity {
            let (number, victim) = bodies.victim().ok_or(NotStored::Evicted)?;
            if can_wait && victim.overflow == Overflow::Forward && victim.is_active(now) {
                return Err(NotStored::Busy);
            }
            bodies.evict(number);
            if number == self.number {
                break;
            }
        }
        bodies.by_number.get_mut(&self.number).ok_or(NotStored::Evicted)?.append(chunk, now);
        Ok(())
    }

    pub(crate) fn mark_verified(&self) {
        let mut bodies = self.pool.bodies.lock();
        let Some(own) = bodies.by_number.get_mut(&self.number) else { return };
        own.phase = Phase::Verified;
        let hotkey = own.sender.hotkey;
        for (number, entry) in bodies.by_number.iter_mut().filter(|(_, entry)| entry.sender.hotkey == hotkey)
        {
            entry.is_known = *number == self.number;
        }
    }

    pub(crate) fn mark_forwarding(&self) {
        if let Some(entry) = self.pool.bodies.lock().by_number.get_mut(&self.number) {
            entry.phase = Phase::Forwarding;
        }
    }

    /// Takes the next block out of the pool.
    pub(crate) fn pop(&self) -> Result<Option<Bytes>, NotStored> {
        let mut bodies = self.pool.bodies.lock();
        let entry = bodies.by_number.get_mut(&self.number).ok_or(NotStored::Evicted)?;
        Ok(entry.blocks.pop_front().map(Bytes::from))
    }

    pub(crate) fn is_evicted(&self) -> bool {
        !self.pool.bodies.lock().by_number.contains_key(&self.number)
    }
}

impl Drop for PooledBody {
    fn drop(&mut self) {
        self.pool.bodies.lock().by_number.remove(&self.number);
    }
}

#[cfg(test)]
mod tests;
