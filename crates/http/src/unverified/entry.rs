//! One body in the pool: its bytes, and the speed at which they arrive.

use std::collections::VecDeque;

use sn17_core::UnixMs;

use super::{Overflow, Sender};

/// Memory is taken block by block, so that announcing a large body takes nothing. Keeping the transport's chunks instead could
/// keep much larger allocations alive.
pub(super) const BLOCK_BYTES: u64 = 64 << 10;
/// Blocks double from this size, so that a few bytes take little memory.
const FIRST_BLOCK_BYTES: u64 = 1 << 10;
/// A body's speed is measured over this time.
pub(super) const RECENT_SECS: usize = 5;
/// A body has a right to the memory that it would fill in this time. A longer time would protect slower miners, and would make a
/// flood cheaper.
const PACE_SECS: u64 = 120;
/// A body is freed after this long without progress. Cloudflare may end a request without dropping its future.
pub(super) const ABANDONED_SECS: u64 = 600;
/// The same for a request that was polling for an upload slot, because a live request polls all the time.
pub(super) const ABANDONED_WAITING_SECS: u64 = 60;

#[derive(Debug)]
pub(super) struct Entry {
    pub(super) sender: Sender,
    /// Whether the body comes from its miner's usual address.
    pub(super) is_known: bool,
    pub(super) overflow: Overflow,
    pub(super) phase: Phase,
    /// The memory that the whole body will take.
    pub(super) size: u64,
    /// The memory that the blocks take.
    pub(super) bytes: u64,
    pub(super) abandoned_at: UnixMs,
    pub(super) is_logged: bool,
    received: u64,
    recent: Recent,
    /// The pool owns the bytes, so that an eviction frees them without waking their request. Edges forbid that.
    blocks: VecDeque<Vec<u8>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Phase {
    Arriving,
    /// The pool has paused the body.
    Waiting,
    Verified,
    Forwarding,
}

impl Entry {
    pub(super) fn new(sender: Sender, is_known: bool, overflow: Overflow, size: u64, now: UnixMs) -> Self {
        Self {
            sender,
            is_known,
            overflow,
            phase: Phase::Arriving,
            size: memory_for(size),
            bytes: 0,
            abandoned_at: now.plus_secs(ABANDONED_SECS),
            is_logged: false,
            received: 0,
            recent: Recent::new(now),
            blocks: VecDeque::new(),
        }
    }

    /// The memory that the body would fill in [`PACE_SECS`] at its recent speed.
    pub(super) fn earned_bytes(&self, now: UnixMs) -> u64 {
        self.recent.bytes(now) * PACE_SECS / RECENT_SECS as u64
    }

    /// Whether the body holds more memory than it has earned. Any other body may then evict it.
    pub(super) fn is_lagging(&self, now: UnixMs) -> bool {
        self.phase != Phase::Verified && self.earned_bytes(now) < self.bytes
    }

    /// The memory that newer bodies leave to this one. A forwardable body needs no promise, because it can leave.
    pub(super) fn claimed_bytes(&self, now: UnixMs) -> u64 {
        if self.phase == Phase::Arriving && self.overflow != Overflow::Forward {
            self.earned_bytes(now).min(self.size).max(self.bytes)
        } else {
            self.bytes
        }
    }

    /// The additional memory that `chunk` takes.
    pub(super) fn bytes_needed_for(&self, chunk: &[u8]) -> u64 {
        memory_for(self.received + chunk.len() as u64).saturating_sub(self.bytes)
    }

    /// The body keeps the right to what it holds, because the pause is not its sender's fault. It loses any further claim, or a
    /// sender could save claims up, and use them later without sending.
    pub(super) fn pause(&mut self, now: UnixMs) {
        let sufficient = (self.bytes * RECENT_SECS as u64).div_ceil(PACE_SECS);
        let kept = self.recent.bytes(now).min(sufficient);
        self.phase = Phase::Waiting;
        self.recent = Recent::new(now);
        self.recent.add(kept, now);
    }

    /// Whether the request has been heard of lately. An abandoned request stays in its phase.
    pub(super) fn is_polling(&self, now: UnixMs) -> bool {
        self.recent.expired_secs(now) < RECENT_SECS
    }

    pub(super) fn append(&mut self, mut chunk: &[u8], now: UnixMs) {
        self.phase = Phase::Arriving;
        self.received += chunk.len() as u64;
        self.note_progress(chunk.len(), now);
        while !chunk.is_empty() {
            let has_spare = self.blocks.back().is_some_and(|last| last.len() < last.capacity());
            let last = if has_spare { self.blocks.pop_back() } else { None };
            let mut block = last.unwrap_or_else(|| self.new_block());
            let (fitting, rest) = chunk.split_at(chunk.len().min(block.capacity() - block.len()));
            block.extend_from_slice(fitting);
            self.blocks.push_back(block);
            chunk = rest;
        }
    }

    fn new_block(&mut self) -> Vec<u8> {
        let bytes = self.bytes.clamp(FIRST_BLOCK_BYTES, BLOCK_BYTES);
        let block = Vec::with_capacity(usize::try_from(bytes).unwrap_or(usize::MAX));
        self.bytes += block.capacity() as u64;
        block
    }

    pub(super) fn pop(&mut self, now: UnixMs) -> Option<Vec<u8>> {
        let block = self.blocks.pop_front()?;
        self.bytes -= block.capacity() as u64;
        self.note_progress(block.len(), now);
        Some(block)
    }

    fn note_progress(&mut self, bytes: usize, now: UnixMs) {
        self.recent.add(bytes as u64, now);
        self.abandoned_at = now.plus_secs(ABANDONED_SECS);
    }
}

/// The size of the blocks that hold this many bytes.
fn memory_for(bytes: u64) -> u64 {
    if bytes > BLOCK_BYTES {
        bytes.next_multiple_of(BLOCK_BYTES)
    } else {
        bytes.next_power_of_two().max(FIRST_BLOCK_BYTES)
    }
}

/// The bytes of each of the last seconds.
#[derive(Debug)]
struct Recent {
    /// The second that `bytes[0]` counts. Earlier seconds follow.
    second: u64,
    bytes: [u64; RECENT_SECS],
}

impl Recent {
    const fn new(now: UnixMs) -> Self {
        Self { second: now.secs(), bytes: [0; RECENT_SECS] }
    }

    fn expired_secs(&self, now: UnixMs) -> usize {
        usize::try_from(now.secs().saturating_sub(self.second)).unwrap_or(usize::MAX).min(RECENT_SECS)
    }

    fn bytes(&self, now: UnixMs) -> u64 {
        self.bytes[..RECENT_SECS - self.expired_secs(now)].iter().sum()
    }

    fn add(&mut self, bytes: u64, now: UnixMs) {
        let expired = self.expired_secs(now);
        self.bytes.rotate_right(expired);
        self.bytes[..expired].fill(0);
        self.bytes[0] += bytes;
        self.second = now.secs();
    }
}
