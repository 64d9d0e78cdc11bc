//! The kinds, ids and lifetimes of the competition's records. The kinds and ids are part of the storage format.

use crate::bans::Bans;
use crate::earnings::Earnings;
use crate::miner::track_record::TrackRecord;
use crate::prompts::collector::Refresh;
use crate::record::{ONLY, Record, RecordKey};
use crate::state::KeyHash;
use crate::task::mesh_mode::MeshMode;
use crate::{Hotkey, TaskId, UnixMs, ss58};

pub fn bans() -> RecordKey<Bans> {
    RecordKey::new(ONLY)
}

impl Record for Bans {
    const KIND: &'static str = "bans";
}

pub fn earnings(hotkey: Hotkey) -> RecordKey<Earnings> {
    RecordKey::new(ss58::encode(&hotkey))
}

impl Record for Earnings {
    const KIND: &'static str = "earnings";

    fn expires(&self) -> Option<UnixMs> {
        self.until()
    }
}

pub fn mesh_mode(task: TaskId) -> RecordKey<MeshMode> {
    RecordKey::new(task.to_string())
}

impl Record for MeshMode {
    const KIND: &'static str = "mesh-mode";

    fn expires(&self) -> Option<UnixMs> {
        Some(self.until)
    }
}

pub fn track_record(hotkey: Hotkey) -> RecordKey<TrackRecord> {
    RecordKey::new(ss58::encode(&hotkey))
}

impl Record for TrackRecord {
    const KIND: &'static str = "track-record";

    fn expires(&self) -> Option<UnixMs> {
        Some(self.until)
    }
}

/// The id is a hash of the followed collector's URL, so that a new URL is due at once.
impl Record for Refresh {
    const KIND: &'static str = "collector-refresh";
}

pub fn short_hex(hash: KeyHash) -> String {
    format!("{:032x}", hash.0.first_chunk().copied().map_or(0, u128::from_be_bytes))
}
