//! Whether a network keeps its objects, and how much room they have.

use serde::{Deserialize, Serialize};
use sn17_wire::v1::LibraryState;

/// The operator's settings, and the size of the files of all teams.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Library {
    /// Whether new tasks stay until they are deleted.
    pub keeps: bool,
    /// From this size on no task is accepted. Tasks that were accepted before are filed all the same.
    pub room_bytes: u64,
    /// The size of all filed tasks.
    pub used_bytes: u64,
}

/// How close a library is to its limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fullness {
    /// Nobody needs to act.
    Roomy,
    /// The operator and the clients are warned.
    NearlyFull,
    /// New tasks are refused.
    Full,
}

impl Library {
    /// The room until the operator sets another: 100 GB, for some 10,000 textured meshes with their splats.
    const FIRST_ROOM_BYTES: u64 = 100_000_000_000;
    const WARNING_PERCENT: u64 = 80;

    /// An empty one.
    pub const fn new(keeps: bool) -> Self {
        Self { keeps, room_bytes: Self::FIRST_ROOM_BYTES, used_bytes: 0 }
    }

    /// What clients and operators are shown.
    pub fn state(&self) -> LibraryState {
        let Self { keeps, room_bytes, used_bytes } = *self;
        let mut state = LibraryState { keeps, used_bytes, room_bytes, warning: None };
        let trouble = match self.fullness() {
            Fullness::Roomy => return state,
            Fullness::NearlyFull => "is nearly full",
            Fullness::Full => "is full and accepts no new tasks",
        };
        state.warning = Some(format!(
            "the library {trouble} ({}): delete objects, or have the operator run `sn17 storage --quota SIZE`",
            state.size_in_words()
        ));
        state
    }

    /// A library that takes no new tasks stands in nobody's way, however large it is.
    pub const fn fullness(&self) -> Fullness {
        let is_nearly_full =
            self.used_bytes.saturating_mul(100) >= self.room_bytes.saturating_mul(Self::WARNING_PERCENT);
        if !self.keeps || !is_nearly_full {
            Fullness::Roomy
        } else if self.used_bytes < self.room_bytes {
            Fullness::NearlyFull
        } else {
            Fullness::Full
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Fullness::{Full, NearlyFull, Roomy};
    use super::*;

    #[test]
    fn the_warning_comes_at_four_fifths() {
        let fullness = |keeps, used_bytes| Library { keeps, room_bytes: 1000, used_bytes }.fullness();
        assert_eq!(
            [799, 800, 999, 1000].map(|used| fullness(true, used)),
            [Roomy, NearlyFull, NearlyFull, Full]
        );
        assert_eq!(fullness(false, 2000), Roomy);
    }
}
