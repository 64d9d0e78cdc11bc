//! The kinds, ids and lifetimes of the teams' records. Kinds and ids are part of the storage format.

use sn17_core::record::keys::short_hex;
use sn17_core::record::{ONLY, Record, RecordKey};
use sn17_core::state::KeyHash;
use sn17_core::{Hotkey, TaskId, UnixMs, ss58};

use crate::model::access::LoginLink;
use crate::model::asset::Asset;
use crate::model::batch::{Batch, BatchListing, DeletedBatch, OrderedRow};
use crate::model::bill::Bill;
use crate::model::file_name::stem_of_prompt;
use crate::model::generator_errors::GeneratorErrors;
use crate::model::id::{AssetId, BatchId, Fingerprint, hex_hash};
use crate::model::library::filing::Round;
use crate::model::library::room::Library;
use crate::model::mesh_variants::MeshVariants;
use crate::model::miner::member::Member;
use crate::model::miner::signers::Signers;
use crate::model::miner::status::MinerStatus;
use crate::model::queue::performance::Performance;
use crate::model::spending::{MinerBill, Spending};
use crate::model::task::call_limit::{CallLimit, RetryAllowance};
use crate::model::task::metadata::{DeletedTask, TaskMetadata};
use crate::model::task::source_mesh::SourceMeshes;
use crate::model::team::{Membership, Team};
use crate::model::uptime::Uptime;
use crate::model::votes::tally::Tally;

pub fn mesh_variants(task: TaskId) -> RecordKey<MeshVariants> {
    RecordKey::new(task.to_string())
}

impl Record for MeshVariants {
    const KIND: &'static str = "mesh-choices";

    fn expires(&self) -> Option<UnixMs> {
        self.until
    }
}

pub fn asset(id: AssetId) -> RecordKey<Asset> {
    RecordKey::new(id.to_string())
}

impl Record for Asset {
    const KIND: &'static str = "asset";
}

pub fn batch(id: BatchId) -> RecordKey<Batch> {
    RecordKey::new(id.to_string())
}

impl Record for Batch {
    const KIND: &'static str = "batch";
}

pub(crate) fn deleted_batch(id: BatchId) -> RecordKey<DeletedBatch> {
    RecordKey::new(id.to_string())
}

impl Record for DeletedBatch {
    const KIND: &'static str = "deleted-batch";

    fn expires(&self) -> Option<UnixMs> {
        Some(self.until)
    }
}

/// The listings of one owner are adjacent, latest first.
pub fn batch_listing(owner: KeyHash, created: UnixMs, id: BatchId) -> RecordKey<BatchListing> {
    RecordKey::new(format!("{}{:016x}{id}", batch_listings_of(owner), !created.0))
}

/// The common start of the ids of an owner's listings.
pub fn batch_listings_of(owner: KeyHash) -> String {
    format!("{}/", short_hex(owner))
}

impl Record for BatchListing {
    const KIND: &'static str = "batch-listing";
}

/// Rows with different names ask for different objects, even if they have the same prompt. The name is reduced to lower-case
/// words, because a list's folder may have the name only in that form.
pub fn ordered_row(owner: KeyHash, name: &str, row: &Fingerprint) -> RecordKey<OrderedRow> {
    RecordKey::new(hex_hash(&[
        &owner.0,
        stem_of_prompt(name).as_bytes(),
        row.content.as_bytes(),
        row.settings.as_bytes(),
    ]))
}

impl Record for OrderedRow {
    const KIND: &'static str = "ordered-row";
}

pub fn miner_status(hotkey: Hotkey) -> RecordKey<MinerStatus> {
    RecordKey::new(ss58::encode(&hotkey))
}

impl Record for MinerStatus {
    const KIND: &'static str = "presence";
}

pub fn miner_bill(hotkey: Hotkey) -> RecordKey<Bill<MinerBill>> {
    RecordKey::new(ss58::encode(&hotkey))
}

impl Record for Bill<MinerBill> {
    const KIND: &'static str = "miner-bill";
}

pub fn member(name: &str) -> RecordKey<Member> {
    RecordKey::new(name)
}

impl Record for Member {
    const KIND: &'static str = "member";

    fn expires(&self) -> Option<UnixMs> {
        if let Self::Invited { until, .. } = self { Some(*until) } else { None }
    }
}

pub fn signers() -> RecordKey<Signers> {
    RecordKey::new(ONLY)
}

impl Record for Signers {
    const KIND: &'static str = "signers";
}

pub fn account_bill(account: KeyHash) -> RecordKey<Bill<Spending>> {
    RecordKey::new(short_hex(account))
}

impl Record for Bill<Spending> {
    const KIND: &'static str = "key-bill";
}

pub fn login_link(id: &str) -> RecordKey<LoginLink> {
    RecordKey::new(id)
}

impl Record for LoginLink {
    const KIND: &'static str = "login-link";

    fn expires(&self) -> Option<UnixMs> {
        Some(self.until)
    }
}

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

pub fn source_meshes(task: TaskId) -> RecordKey<SourceMeshes> {
    RecordKey::new(task.to_string())
}

impl Record for SourceMeshes {
    const KIND: &'static str = "originals";

    fn expires(&self) -> Option<UnixMs> {
        self.0.iter().map(|mesh| mesh.expiry).max()?.time()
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

impl Record for Round {
    const KIND: &'static str = "filing-round";
}
