//! The kinds, ids and lifetimes of the records that decisions use. The kinds and ids are part of the storage format.
//!
//! Only this crate can implement [`Record`] for a type of `sn17-core`, so some records here serve only teams.

use crate::choices::Tally;
use crate::library::Library;
use crate::library::filing::Round;
use crate::miner::track_record::TrackRecord;
use crate::on_demand::uptime::Uptime;
use crate::on_demand::{GeneratorErrors, Performance};
use crate::prompts::collector::Refresh;
use crate::record::{ONLY, Record, RecordKey};
use crate::state::KeyHash;
use crate::task::call_limit::{CallLimit, RetryAllowance};
use crate::task::metadata::{DeletedTask, MeshMode, TaskMetadata};
use crate::task::source_mesh::SourceMesh;
use crate::teams::{Membership, Team};
use crate::{Hotkey, TaskId, UnixMs, ss58};

/// The records of one owner are adjacent. A task id begins with its time, so the inverted id lists the latest task first.
pub fn metadata(owner: KeyHash, task: TaskId) -> RecordKey<TaskMetadata> {
    RecordKey::new(format!("{}/{:032x}", short_hex(owner), !task.0))
}

impl Record for TaskMetadata {
    const KIND: &'static str = "entry";

    fn expires(&self) -> Option<UnixMs> {
        Self::expires(self)
    }
}

/// The inverse of [`metadata`].
pub fn task_of_metadata(id: &str) -> Option<TaskId> {
    let (_, inverted) = id.split_once('/')?;
    Some(TaskId(!u128::from_str_radix(inverted, 16).ok()?))
}

pub fn source_meshes(task: TaskId) -> RecordKey<Vec<SourceMesh>> {
    RecordKey::new(task.to_string())
}

impl Record for Vec<SourceMesh> {
    const KIND: &'static str = "originals";

    fn expires(&self) -> Option<UnixMs> {
        self.iter().map(|mesh| mesh.expiry).max()?.time()
    }
}

pub fn generator_errors(task: TaskId) -> RecordKey<GeneratorErrors> {
    RecordKey::new(task.to_string())
}

impl Record for GeneratorErrors {
    const KIND: &'static str = "generator-errors";

    fn expires(&self) -> Option<UnixMs> {
        Some(self.until)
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

pub fn deleted_task(id: TaskId) -> RecordKey<DeletedTask> {
    RecordKey::new(id.to_string())
}

impl Record for DeletedTask {
    const KIND: &'static str = "deleted-task";

    fn expires(&self) -> Option<UnixMs> {
        Some(self.until)
    }
}

pub fn retry_allowance(limit: &CallLimit) -> RecordKey<RetryAllowance> {
    RecordKey::new(format!("{}/{:08x}", limit.batch, limit.plan))
}

impl Record for RetryAllowance {
    const KIND: &'static str = "retry-allowance";

    fn expires(&self) -> Option<UnixMs> {
        Some(self.until)
    }
}

pub fn performance(hotkey: Hotkey) -> RecordKey<Performance> {
    RecordKey::new(ss58::encode(&hotkey))
}

impl Record for Performance {
    const KIND: &'static str = "performance";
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

pub fn membership(key: KeyHash) -> RecordKey<Membership> {
    RecordKey::new(key.0.map(|byte| format!("{byte:02x}")).concat())
}

impl Record for Membership {
    const KIND: &'static str = "membership";
}

/// `Props` and `props` are the same team.
pub fn team(name: &str) -> RecordKey<Team> {
    RecordKey::new(name.to_lowercase())
}

impl Record for Team {
    const KIND: &'static str = "team";
}

pub fn library() -> RecordKey<Library> {
    RecordKey::new(ONLY)
}

impl Record for Library {
    const KIND: &'static str = "library";
}

pub fn vote_tally() -> RecordKey<Tally> {
    RecordKey::new(ONLY)
}

impl Record for Tally {
    const KIND: &'static str = "choices";
}

pub fn uptime() -> RecordKey<Uptime> {
    RecordKey::new(ONLY)
}

impl Record for Uptime {
    const KIND: &'static str = "uptime";

    fn expires(&self) -> Option<UnixMs> {
        self.ended
    }
}

/// The id is a hash of the followed collector's URL, so that a new URL is due at once.
impl Record for Refresh {
    const KIND: &'static str = "collector-refresh";
}

impl Record for Round {
    const KIND: &'static str = "filing-round";
}

pub fn short_hex(hash: KeyHash) -> String {
    format!("{:032x}", hash.0.first_chunk().copied().map_or(0, u128::from_be_bytes))
}
