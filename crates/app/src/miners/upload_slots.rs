//! Limits concurrent uploads per miner, and frees what an abandoned upload holds.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use futures_util::lock::{Mutex as AsyncMutex, OwnedMutexGuard};
use parking_lot::Mutex;
use sn17_core::{Hotkey, UnixMs};

use crate::App;

/// Maximum number of requests of one miner that may queue for its single upload, the one being received included.
const WAITING_MAX: usize = 16;
/// Maximum number of parallel uploads of one miner, on hosts where they do not queue. A miner that sends one
/// result this many times at once is answered as on every other host.
const PARALLEL_MAX: usize = 6;
/// How long a parallel upload keeps its slot and its memory. Cloudflare may end a request without dropping its future. Twice the
/// longest timeout of a miner's request.
const LEASE_SECS: u64 = 600;

impl App {
    /// Reserves an upload's memory with `take`, after freeing what abandoned uploads hold. Dropping the result frees the memory.
    /// Where uploads run in parallel, the memory is also freed when its lease expires.
    ///
    /// # Errors
    /// The error of `take`.
    pub fn lease_upload_memory<Memory: Send + 'static, E>(
        &self,
        take: impl FnOnce() -> Result<Memory, E>,
    ) -> Result<Box<dyn Send>, E> {
        self.uploads.lease_memory(self.now(), take)
    }
}

/// Upload slots per miner in this process: one upload at a time, or a few in parallel on hosts where requests cannot
/// wait for each other.
#[derive(Debug, Default)]
pub(crate) struct UploadSlots {
    by_miner: Mutex<BTreeMap<Hotkey, Arc<AsyncMutex<()>>>>,
    /// Whether uploads run in parallel instead of queueing.
    is_parallel: bool,
    leases: Arc<Mutex<Leases>>,
}

/// Owns what parallel uploads have reserved, so that another request can free it without waking its holder.
#[derive(Default)]
struct Leases {
    by_number: BTreeMap<u64, Leased>,
    last_number: u64,
}

struct Leased {
    /// Set by the first search for expired leases, because slots are taken without a clock.
    expires: Option<UnixMs>,
    _reserved: Box<dyn Send>,
}

impl fmt::Debug for Leases {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Leases").field("count", &self.by_number.len()).finish_non_exhaustive()
    }
}

/// Dropping it frees what was leased.
pub(crate) struct Lease {
    leases: Arc<Mutex<Leases>>,
    number: u64,
}

impl Drop for Lease {
    fn drop(&mut self) {
        self.leases.lock().by_number.remove(&self.number);
    }
}

/// An upload slot of a miner. Dropping it frees the slot.
#[expect(dead_code, reason = "a slot is held, not read")]
pub(crate) enum UploadSlot {
    /// The miner's only slot.
    Alone(OwnedMutexGuard<()>),
    /// One of several parallel slots. The reference count of the miner's `Arc` tells how many are in use.
    Parallel(Lease),
}

impl UploadSlots {
    /// Slots for parallel uploads, without queueing.
    pub(crate) fn parallel() -> Self {
        Self { is_parallel: true, ..Self::default() }
    }

    pub(crate) const fn is_parallel(&self) -> bool {
        self.is_parallel
    }

    /// Waits for an upload slot of this miner; in parallel mode it never waits. None if the miner has too many
    /// requests here already.
    pub(crate) async fn enter(&self, hotkey: Hotkey) -> Option<UploadSlot> {
        let slot = {
            let mut slots = self.by_miner.lock();
            slots.retain(|_, slot| Arc::strong_count(slot) > 1);
            let slot = slots.entry(hotkey).or_default();
            // The map itself holds one reference.
            if Arc::strong_count(slot) > self.requests_max() {
                return None;
            }
            Arc::clone(slot)
        };
        Some(if self.is_parallel {
            UploadSlot::Parallel(self.lease(Box::new(slot)))
        } else {
            UploadSlot::Alone(slot.lock_owned().await)
        })
    }

    fn lease_memory<Memory: Send + 'static, E>(
        &self,
        now: UnixMs,
        take: impl FnOnce() -> Result<Memory, E>,
    ) -> Result<Box<dyn Send>, E> {
        let expires = now.plus_secs(LEASE_SECS);
        self.leases.lock().by_number.retain(|_, leased| now < *leased.expires.get_or_insert(expires));
        let memory: Box<dyn Send> = Box::new(take()?);
        Ok(if self.is_parallel { Box::new(self.lease(memory)) } else { memory })
    }

    fn lease(&self, reserved: Box<dyn Send>) -> Lease {
        let mut leases = self.leases.lock();
        leases.last_number += 1;
        let number = leases.last_number;
        leases.by_number.insert(number, Leased { expires: None, _reserved: reserved });
        Lease { leases: Arc::clone(&self.leases), number }
    }

    /// Maximum number of requests of one miner, queueing or uploading.
    const fn requests_max(&self) -> usize {
        if self.is_parallel { PARALLEL_MAX } else { WAITING_MAX }
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;

    use super::*;

    const MINER: Hotkey = Hotkey([1; 32]);

    #[test]
    fn uploads_of_a_miner_queue_or_run_in_parallel() {
        let slots = UploadSlots::default();
        let first = slots.enter(MINER).now_or_never().flatten();
        assert!(first.is_some());
        assert!(slots.enter(MINER).now_or_never().is_none(), "the second waits");
        assert!(slots.enter(Hotkey([2; 32])).now_or_never().is_some(), "another miner does not");
        drop(first);
        assert!(slots.enter(MINER).now_or_never().is_some());

        let slots = UploadSlots::parallel();
        let enter = |hotkey| slots.enter(hotkey).now_or_never().expect("nobody waits");
        let mut held: Vec<UploadSlot> = (0..=PARALLEL_MAX).filter_map(|_| enter(MINER)).collect();
        assert_eq!(held.len(), PARALLEL_MAX, "no more than the maximum");
        assert!(enter(Hotkey([2; 32])).is_some(), "another miner has its own slots");
        held.pop();
        assert!(enter(MINER).is_some(), "who leaves makes room");
    }

    #[test]
    fn an_abandoned_parallel_upload_loses_its_slot_and_its_memory() {
        let (slots, memory) = (UploadSlots::parallel(), Arc::new(AsyncMutex::new(())));
        let lease = |secs| slots.lease_memory(UnixMs::from_secs(secs), || memory.try_lock_owned().ok_or(()));
        let enter = || slots.enter(MINER).now_or_never().flatten();
        let _abandoned = (lease(0).unwrap(), Vec::from_iter((0..PARALLEL_MAX).map(|_| enter())));
        for (secs, is_freed) in [(0, false), (LEASE_SECS - 1, false), (LEASE_SECS, true)] {
            assert_eq!((lease(secs).is_ok(), enter().is_some()), (is_freed, is_freed));
        }
        assert!(lease(LEASE_SECS).is_ok(), "a dropped lease is free at once");
    }

    #[test]
    fn a_miner_may_have_sixteen_requests_in_line() {
        let slots = UploadSlots::default();
        let mut line: Vec<_> = (0..16).map(|_| Box::pin(slots.enter(MINER))).collect();
        let first = line.remove(0).now_or_never().flatten();
        assert!(first.is_some());
        assert!(line.iter_mut().all(|waiting| waiting.now_or_never().is_none()), "fifteen wait");
        assert!(slots.enter(MINER).now_or_never().is_some_and(|slot| slot.is_none()), "one more is refused");
    }
}
