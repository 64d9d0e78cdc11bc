//! How a task shows that it is in the [library](crate::library).
//!
//! [`Task`] is frozen, so it counts as kept until one of two instants in the year 9999.

use super::Task;
use super::extras::Kept;
use crate::random::mix;
use crate::{Hotkey, TaskId, UnixMs};

/// For a task that was admitted after its creation.
const ADOPTED: UnixMs = UnixMs::from_secs(253_402_128_000);
/// For one that has been there from the start.
const CREATED_THERE: UnixMs = ADOPTED.plus_secs(1);

impl Kept {
    /// The mark of a new task in the library.
    pub const NEW_IN_LIBRARY: Self = Self { until: CREATED_THERE, bytes: 0 };
    /// The mark of a task that was added to the library after its creation.
    pub const ADOPTED_BY_LIBRARY: Self = Self { until: ADOPTED, bytes: 0 };
}

impl Task {
    /// Whether it stays until it is deleted.
    pub fn is_in_library(&self) -> bool {
        self.extras().kept.is_some_and(|kept| kept.until >= ADOPTED)
    }

    /// The size of its filed files.
    pub fn library_bytes(&self) -> u64 {
        self.extras().kept.filter(|_| self.is_in_library()).map_or(0, |kept| kept.bytes)
    }

    /// The seed that a miner gets: the client's, or in the library one that can be told again later. That differs between miners,
    /// since two with the same generator would make the same object.
    ///
    /// An adopted task gets none. A miner finds its paid job by task and seed, and would pay again if the seed changed.
    pub fn seed_for(&self, id: TaskId, hotkey: &Hotkey) -> Option<u32> {
        let is_created_there = self.extras().kept.is_some_and(|kept| kept.until == CREATED_THERE);
        self.extras().seed.or_else(|| is_created_there.then(|| derived_seed(id, hotkey)))
    }
}

/// It has 31 bits, which every service takes. Stored objects name their seeds by this function, so it must never change.
pub fn derived_seed(id: TaskId, hotkey: &Hotkey) -> u32 {
    let bytes = id.0.to_le_bytes().into_iter().chain(hotkey.0);
    let hash = bytes.fold(0, |hash, byte| mix(hash ^ u64::from(byte)));
    (hash >> 33) as u32
}
