//! Decides which body gets memory, which waits, and which is evicted.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use sn17_core::{Hotkey, UnixMs};

use super::entry::{ABANDONED_WAITING_SECS, Entry, Phase};
use super::log::Log;
use super::{NotKept, NotStored, Overflow};

/// A body is not kept if its hotkey's other verified bodies hold more than the capacity divided by this. Nothing evicts them.
const VERIFIED_SHARE_DIVISOR: u64 = 8;
/// One stranger's body may wait for each this many bytes of the capacity. A waiting request polls, and its connection holds about a
/// megabyte outside the pool.
const BYTES_PER_WAITER: u64 = 2 << 20;
const WAITERS_MIN: u64 = 16;

#[derive(Debug)]
pub(super) struct Bodies {
    capacity: u64,
    /// Oldest first.
    by_number: BTreeMap<u64, Entry>,
    next_number: u64,
    /// The sums of the entries' fields. They spare the ordinary chunk a search through all bodies.
    bytes: u64,
    sizes: u64,
    /// The seconds in which these searches last ran. Each runs once per second at most.
    swept_second: u64,
    holder_logged_second: u64,
    log: Arc<Log>,
}

impl Bodies {
    pub(super) const fn new(capacity: u64, log: Arc<Log>) -> Self {
        Self {
            capacity,
            by_number: BTreeMap::new(),
            next_number: 0,
            bytes: 0,
            sizes: 0,
            swept_second: 0,
            holder_logged_second: 0,
            log,
        }
    }

    /// The bytes that the bodies have once they have arrived.
    pub(super) const fn sizes(&self) -> u64 {
        self.sizes
    }

    pub(super) fn insert(&mut self, entry: Entry) -> u64 {
        self.next_number += 1;
        self.sizes += entry.size;
        self.by_number.insert(self.next_number, entry);
        self.next_number
    }

    pub(super) fn remove(&mut self, number: u64) -> Option<Entry> {
        let entry = self.by_number.remove(&number)?;
        self.bytes -= entry.bytes;
        self.sizes -= entry.size;
        Some(entry)
    }

    pub(super) fn contains(&self, number: u64) -> bool {
        self.by_number.contains_key(&number)
    }

    pub(super) fn has_known_body(&self, hotkey: Hotkey) -> bool {
        let mut unverified = self.by_number.values().filter(|entry| entry.phase != Phase::Verified);
        unverified.any(|entry| entry.is_known && entry.sender.hotkey == hotkey)
    }

    pub(super) fn push(&mut self, number: u64, chunk: &[u8], now: UnixMs) -> Result<(), NotStored> {
        self.sweep(now);
        let needed = self.by_number.get(&number).ok_or(NotStored::Evicted)?.bytes_needed_for(chunk);
        let room = if needed == 0 { Ok(()) } else { self.make_room(number, needed, now) };
        let own = self.by_number.get_mut(&number).ok_or(NotStored::Evicted)?;
        match room {
            Ok(()) => {
                self.bytes -= own.bytes;
                own.append(chunk, now);
                self.bytes += own.bytes;
            }
            Err(shortage) => {
                let is_new = own.phase != Phase::Waiting;
                if shortage == NotStored::Busy {
                    own.pause(now);
                }
                if is_new {
                    self.log_largest_holder(now);
                    self.limit_waiters(now);
                }
            }
        }
        room
    }

    /// If too many strangers wait, drops the newest waiting body of the address that has the most.
    fn limit_waiters(&mut self, now: UnixMs) {
        let mut by_network = BTreeMap::<_, Vec<u64>>::new();
        for (number, entry) in
            self.by_number.iter().filter(|(_, entry)| entry.phase == Phase::Waiting && !entry.is_known)
        {
            by_network.entry(entry.sender.address.map(crate::network)).or_default().push(*number);
        }
        let waiters: usize = by_network.values().map(Vec::len).sum();
        if waiters as u64 <= (self.capacity / BYTES_PER_WAITER).max(WAITERS_MIN) {
            return;
        }
        let newest = by_network.into_values().max_by_key(Vec::len).and_then(|mut numbers| numbers.pop());
        if let Some(entry) = newest.and_then(|number| self.remove(number)) {
            self.log.warn(
                entry.sender,
                entry.bytes,
                "dropped an unverified upload, because too many wait",
                now,
            );
        }
    }

    fn make_room(&mut self, number: u64, needed: u64, now: UnixMs) -> Result<(), NotStored> {
        let own = self.by_number.get(&number).ok_or(NotStored::Evicted)?;
        let (overflow, is_known) = (own.overflow, own.is_known);
        let (may_grow, shortage) = match overflow {
            Overflow::Forward => (self.may_stay(needed, now), NotStored::Full),
            Overflow::Wait => (self.has_turn(number, own, now), NotStored::Busy),
            Overflow::Evict | Overflow::Small => (true, NotStored::Evicted),
        };
        if !may_grow {
            return Err(shortage);
        }
        while self.bytes + needed > self.capacity {
            let victim = self.victim(number, overflow, is_known, now).ok_or(shortage)?;
            if let Some(entry) = self.remove(victim) {
                self.log.warn(entry.sender, entry.bytes, "dropped an unverified upload to make room", now);
            }
        }
        Ok(())
    }

    /// Whether a forwardable body may stay. An eighth of the pool is left for the bodies that are being forwarded. Otherwise all
    /// bodies would leave before the first one has freed its memory.
    fn may_stay(&self, needed: u64, now: UnixMs) -> bool {
        let room = self.capacity - self.capacity / 8;
        let staying = self
            .by_number
            .values()
            .filter(|entry| entry.phase != Phase::Forwarding && !entry.is_lagging(now));
        self.sizes <= room || staying.map(|entry| entry.claimed_bytes(now)).sum::<u64>() + needed <= room
    }

    /// Whether the whole body fits beside what older bodies claim and newer bodies hold. Bodies that yield count for half of the
    /// pool at most. That rules out a deadlock, and a sender cannot fill the pool with bodies that wait for each other.
    fn has_turn(&self, number: u64, own: &Entry, now: UnixMs) -> bool {
        if self.sizes <= self.capacity {
            return true;
        }
        let (mut firm, mut yielding) = (0, 0);
        for (other, entry) in self.others(number).filter(|(_, entry)| !entry.is_lagging(now)) {
            let sum = if yields(entry, own.is_known) { &mut yielding } else { &mut firm };
            *sum += if other < number { entry.claimed_bytes(now) } else { entry.bytes };
        }
        own.size + firm + yielding.min(self.capacity / 2) <= self.capacity
    }

    /// The slowest lagging body. If there is none, the oldest body that the newcomer may evict, and preferably a stranger's.
    fn victim(&self, number: u64, overflow: Overflow, is_known: bool, now: UnixMs) -> Option<u64> {
        let candidates =
            || self.others(number).filter(|(_, entry)| entry.phase != Phase::Verified && entry.bytes > 0);
        if overflow == Overflow::Small {
            return candidates().next().map(|(number, _)| number);
        }
        let may_evict = |entry: &Entry| match overflow {
            Overflow::Forward => false,
            // A forwardable body leaves by itself, without a loss.
            Overflow::Wait => entry.overflow != Overflow::Forward && yields(entry, is_known),
            Overflow::Evict | Overflow::Small => true,
        };
        let lagging = candidates().filter(|(_, entry)| entry.is_lagging(now));
        let slowest = lagging.min_by_key(|(_, entry)| 1_000 * entry.earned_bytes(now) / entry.bytes);
        let oldest = || {
            let is_evictable = |(_, entry): &(u64, &Entry)| may_evict(entry);
            let evictable_bytes: u64 = candidates().filter(is_evictable).map(|(_, entry)| entry.bytes).sum();
            let is_protected = overflow == Overflow::Wait && evictable_bytes <= self.capacity / 2;
            candidates()
                .filter(is_evictable)
                .min_by_key(|(_, entry)| entry.is_known)
                .filter(|_| !is_protected)
        };
        slowest.or_else(oldest).map(|(number, _)| number)
    }

    fn others(&self, number: u64) -> impl Iterator<Item = (u64, &Entry)> {
        self.by_number.iter().map(|(other, entry)| (*other, entry)).filter(move |(other, _)| *other != number)
    }

    pub(super) fn mark_verified(&mut self, number: u64) -> Result<(), NotKept> {
        let hotkey = self.by_number.get(&number).ok_or(NotKept::Evicted)?.sender.hotkey;
        let verified = self.by_number.values().filter(|entry| entry.phase == Phase::Verified);
        let held: u64 = verified.filter(|entry| entry.sender.hotkey == hotkey).map(|entry| entry.bytes).sum();
        let own = self.by_number.get_mut(&number).ok_or(NotKept::Evicted)?;
        // A forwardable body leaves within seconds.
        if own.overflow != Overflow::Forward && held > self.capacity / VERIFIED_SHARE_DIVISOR {
            return Err(NotKept::TooMany);
        }
        own.phase = Phase::Verified;
        Ok(())
    }

    pub(super) fn mark_forwarding(&mut self, number: u64) {
        if let Some(own) = self.by_number.get_mut(&number) {
            own.phase = Phase::Forwarding;
        }
    }

    pub(super) fn keep_waiting(&mut self, number: u64, now: UnixMs) -> bool {
        if let Some(own) = self.by_number.get_mut(&number) {
            own.abandoned_at = now.plus_secs(ABANDONED_WAITING_SECS);
        }
        self.by_number.values().any(|entry| entry.phase == Phase::Waiting && entry.is_polling(now))
    }

    pub(super) fn pop(&mut self, number: u64, now: UnixMs) -> Result<Option<Bytes>, NotStored> {
        let own = self.by_number.get_mut(&number).ok_or(NotStored::Evicted)?;
        self.bytes -= own.bytes;
        let block = own.pop(now);
        self.bytes += own.bytes;
        Ok(block.map(Bytes::from))
    }

    /// Frees abandoned bodies. Logs each lagging body once, if more than half of the pool is in use.
    fn sweep(&mut self, now: UnixMs) {
        if std::mem::replace(&mut self.swept_second, now.secs()) == now.secs() {
            return;
        }
        let abandoned = self.by_number.iter().filter(|(_, entry)| now >= entry.abandoned_at);
        for number in Vec::from_iter(abandoned.map(|(number, _)| *number)) {
            self.remove(number);
        }
        if self.bytes <= self.capacity / 2 {
            return;
        }
        for entry in self.by_number.values_mut().filter(|entry| !entry.is_logged && entry.is_lagging(now)) {
            entry.is_logged = true;
            self.log.warn(
                entry.sender,
                entry.bytes,
                "an unverified upload has stalled while memory is short",
                now,
            );
        }
    }

    /// Names the address that causes a shortage, which is rarely the address of the body that suffers from it.
    fn log_largest_holder(&mut self, now: UnixMs) {
        if std::mem::replace(&mut self.holder_logged_second, now.secs()) == now.secs() {
            return;
        }
        let mut by_network = BTreeMap::new();
        for entry in self.by_number.values().filter(|entry| !entry.is_lagging(now)) {
            let network = entry.sender.address.map(crate::network);
            by_network.entry(network).or_insert((entry.sender, 0)).1 += entry.claimed_bytes(now);
        }
        if let Some((sender, bytes)) = by_network.into_values().max_by_key(|(_, bytes)| *bytes) {
            self.log.warn(sender, bytes, "memory for uploads is short, and this address takes the most", now);
        }
    }
}

/// Whether a body that is not lagging must share half of the pool with its like: it waits, it can be forwarded, or it is a
/// stranger's and the newcomer is known.
fn yields(entry: &Entry, is_newcomer_known: bool) -> bool {
    let is_outranked = is_newcomer_known && !entry.is_known;
    entry.phase != Phase::Verified
        && (entry.phase == Phase::Waiting || entry.overflow == Overflow::Forward || is_outranked)
}
