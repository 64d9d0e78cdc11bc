//! The switches of a stack. They are a record in its table, so that edges obey them without being deployed again.

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use sn17_core::UnixMs;

use crate::App;
use crate::ports::PortResult;
use crate::process::freshness::is_fresh;
use crate::records::{ONLY, Record};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Switches {
    pub mode: Mode,
    /// Whether the stack asks a moderation service, which an edge cannot.
    pub moderated: bool,
}

/// Each mode stops what those before it stop.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Mode {
    #[default]
    Running,
    /// No task or duel begins, and miners finish the open ones.
    Draining,
    /// Only operators change anything.
    Paused,
    /// Only the restore writes.
    Restoring,
}

impl Mode {
    pub const fn name(self) -> &'static str {
        match self {
            Self::Running => "running",
            Self::Draining => "draining",
            Self::Paused => "paused",
            Self::Restoring => "restoring",
        }
    }
}

impl Switches {
    /// Seconds within which every process sees a change.
    pub const CACHE_SECS: u64 = 5;
}

impl Record for Switches {
    const KIND: &'static str = "switches";
}

/// The switches as last read, and until when they count.
pub(crate) type Cache = Mutex<(Switches, UnixMs)>;

impl App {
    /// Obeys the switches in the ledger. A single process needs none: it can be stopped.
    #[must_use]
    pub fn with_switches(mut self) -> Self {
        self.switches = Some(Cache::default());
        self
    }

    pub const fn has_switches(&self) -> bool {
        self.switches.is_some()
    }

    pub async fn switches(&self) -> PortResult<Switches> {
        let Some(cache) = &self.switches else { return Ok(Switches::default()) };
        let (now, (cached, until)) = (self.now(), *cache.lock());
        if is_fresh(until, Switches::CACHE_SECS * 1000, now) {
            return Ok(cached);
        }
        let switches = self.record(ONLY).await?.unwrap_or_default();
        *cache.lock() = (switches, now.plus_secs(Switches::CACHE_SECS));
        Ok(switches)
    }
}
