//! The kinds, ids and lifetimes of the teams' records, in addition to the shared records. Kinds and ids are part of the storage format.

use sn17_core::library::id::{AssetId, BatchId, Fingerprint, hex_hash};
pub use sn17_core::record::keys::*;
use sn17_core::record::{ONLY, Record, RecordKey};
use sn17_core::spending::{MinerBill, Spending};
use sn17_core::state::KeyHash;
use sn17_core::{Hotkey, TaskId, UnixMs, ss58};

use crate::model::access::LoginLink;
use crate::model::asset::Asset;
use crate::model::batch::{Batch, BatchListing, DeletedBatch, OrderedRow};
use crate::model::bill::Bill;
use crate::model::file_name::stem_of_prompt;
use crate::model::mesh_variants::MeshVariants;
use crate::model::miner::member::Member;
use crate::model::miner::signers::Signers;
use crate::model::miner::status::MinerStatus;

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
/// words, because folders of release 0.6.0 have such names.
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
