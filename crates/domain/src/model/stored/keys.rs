//! The kinds, ids and lifetimes of the records that decisions use. The kinds and ids are part of the storage format.
//!
//! Only this crate can implement [`Record`] for a type of `sn17-core`, so some records here serve only teams.

use sn17_core::choices::Tally;
use sn17_core::library::Library;
use sn17_core::library::filing::Round;
use sn17_core::on_demand::uptime::Uptime;
use sn17_core::on_demand::{GeneratorErrors, Performance};
use sn17_core::prompts::collector::Refresh;
use sn17_core::state::KeyHash;
use sn17_core::teams::{Membership, Team};
use sn17_core::{Hotkey, TaskId, UnixMs};
use sn17_wire::ss58;

use crate::model::record::{ONLY, Record, RecordKey};
use crate::model::task::call_limit::{CallLimit, RetryAllowance};
use crate::model::task::metadata::{DeletedTask, MeshMode, TaskMetadata};
use crate::model::task::source_mesh::SourceMesh;
use crate::model::track_record::TrackRecord;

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
