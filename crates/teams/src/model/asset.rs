//! An asset: one named object with its versions, each of which is an ordinary task. Also the rule that selects the current version.

pub mod editing;
pub mod field;
mod fulfilment;
mod migrate;
pub mod request;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use sn17_core::state::KeyHash;
use sn17_core::{TaskId, UnixMs};
use sn17_wire::v1::Cost;

use crate::model::asset::field::{Digest, Field};
use crate::model::asset::request::{GeneratorSettings, Request};
use crate::model::id::{AssetId, Fingerprint};
use crate::model::mesh_export::{ExportOptions, Origin, Scale};

/// Maximum number of versions that an asset lists. The tasks of older versions stay in the library.
const VERSIONS_MAX: usize = 100;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Asset {
    pub id: AssetId,
    /// Set only outside a batch. The assets of a batch belong to the batch's owner.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub owner: Option<KeyHash>,
    pub name: String,
    /// False if the name is the first prompt.
    pub is_named: bool,
    /// A colleague's older copy of the list may still use these names.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub former_names: Vec<String>,
    /// The values that the settings have had before. A list with such a value may be an old copy.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub earlier_values: Vec<(Field, Digest)>,
    /// For the fields that a client without receipts has edited last: a digest of that client's account.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub edited_by: BTreeMap<Field, Digest>,
    /// The file name without an extension, unique within the batch.
    pub file: String,
    /// The asset's line in the list that added the asset.
    pub position: u32,
    /// Whether a list other than the batch's own list has added the asset.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_addition: bool,
    /// The prompt or image that the asset asks for, and the hash of `settings`.
    pub listed: Fingerprint,
    /// The row's own generator settings. A stored asset may lack them until it is [upgraded](Self::upgrade).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub settings: Option<GeneratorSettings>,
    /// The flags with which a list last ordered the asset. A stored asset may lack this field.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub flags: Option<GeneratorSettings>,
    /// The row's own tags, which the list may remove again.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tags: Vec<String>,
    /// The tags that requests gave to all rows. Colleagues pass different tags, so these are never removed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub common_tags: Vec<String>,
    #[serde(default)]
    pub mesh: MeshSettings,
    /// A copy of the mesh settings in the list's row, which a stored asset may have until it is upgraded.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) listed_mesh: Option<MeshSettings>,
    /// Ordered by when each version was added or selected.
    pub versions: Vec<Version>,
    /// The cost of all versions that were generated for this asset, including deleted versions.
    pub cost: Cost,
    /// Whether somebody has taken the asset out of its batch. A list that names the asset brings it back.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_removed: bool,
    /// The batch's revision at the asset's last change.
    pub revision: u64,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Version {
    pub number: u32,
    pub task: TaskId,
    pub fingerprint: Fingerprint,
    pub created: UnixMs,
    pub created_by: String,
    pub order: Order,
    /// What the task was asked for, by the row and by flags. A stored version may have only the `fingerprint` and the `order`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub settings: Option<GeneratorSettings>,
    /// The batch's `run` when the asset last chose this version. A later cancellation withdraws the wish.
    #[serde(default)]
    pub run: u32,
    /// Whether the asset no longer wants the task.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_withdrawn: bool,
    /// Whether another version was chosen before this version had finished. The version then replaces no object.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_overtaken: bool,
    /// Whether another asset requested the task, and bears its cost.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_reused: bool,
    /// The asset's own generators, if the version was chosen because they had made its object. A later vote for another
    /// generator's result then buys nothing.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub chosen_for: Vec<String>,
    // The remaining fields are copies from the task, so that a batch can be read without its tasks.
    pub status: Status,
    /// Whether the task is also a version of another asset.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_shared: bool,
    /// The start of the text prompt. `None` for an image, and after the task is deleted.
    pub prompt: Option<String>,
    /// The number of the task's best result.
    pub result: Option<u32>,
    /// The SS58 address of that result's miner.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hotkey: Option<String>,
    /// The names of the generators with a result, the best result's generator first. A stored version may lack them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub makers: Vec<String>,
    pub failure: Option<String>,
    pub cost: Cost,
    /// Whether a paid job may still deliver a result, although the task has ended.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_awaited: bool,
    /// Whether nobody wants the task, which only finishes the jobs that have begun.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_stopped: bool,
    /// Whether a cancellation has left the task with fewer results than were requested.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_cut_short: bool,
}

/// The parts of a request that determine its cost.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Order {
    pub is_image: bool,
    /// `None` selects the policy's number of results.
    pub results: Option<u8>,
    /// Empty if any generator may work on the task.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub generators: Vec<String>,
}

/// The status of an asset or a version.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = AssetStatus))]
#[serde(rename_all = "snake_case")]
pub enum Status {
    Open,
    Done,
    Failed,
    Cancelled,
    /// A person has voted that none of the results is usable.
    Rejected,
    /// The task is in the trash, or is deleted.
    Deleted,
}

/// How an asset's mesh is exported. Changing these settings generates nothing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct MeshSettings {
    /// The triangle budget.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(minimum = 100, maximum = 10_000_000))]
    pub triangles: Option<u32>,
    /// The length of the longest side, in millimetres.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(minimum = 1, maximum = 1_000_000))]
    pub size: Option<f32>,
    /// The height in millimetres. Cannot be combined with `size`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(minimum = 1, maximum = 1_000_000))]
    pub height: Option<f32>,
    /// The pivot: `base`, `center` or `source`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = Option<String>, pattern = "^(base|center|source)$"))]
    pub origin: Option<Origin>,
}

impl MeshSettings {
    /// These settings take precedence over the options that apply to all rows.
    pub fn applied_to(self, common: ExportOptions) -> ExportOptions {
        ExportOptions {
            triangles: self.triangles.or(common.triangles),
            scale: self.size.map(Scale::LongestSide).or(self.height.map(Scale::Height)).or(common.scale),
            origin: self.origin.or(common.origin),
            ..common
        }
    }
}

impl Version {
    /// Whether the task has an object, or may still get an object.
    pub fn is_promising(&self) -> bool {
        matches!(self.status, Status::Open | Status::Done) || self.is_awaited
    }

    /// Whether a list leaves the version alone. After a vote against every result, a person decides what to try next.
    pub(crate) fn is_usable(&self) -> bool {
        self.is_promising() || self.status == Status::Rejected
    }

    /// The status for this version's asset. An unwanted task that continues for another batch counts as cancelled.
    pub(crate) fn own_status(&self) -> Status {
        let is_given_up = self.status == Status::Open && self.is_withdrawn && !self.is_stopped;
        if is_given_up { Status::Cancelled } else { self.status }
    }

    /// Whether the task is deleted. False for a version in the trash, which still has its prompt or its result.
    pub(crate) fn is_forgotten(&self) -> bool {
        self.status == Status::Deleted && self.prompt.is_none() && self.result.is_none()
    }

    /// Whether the version has no object, and a new task would not pay for the same job twice.
    fn can_be_retried(&self) -> bool {
        matches!(self.own_status(), Status::Failed | Status::Cancelled) && !self.is_awaited
    }
}

impl Asset {
    /// An asset without versions, which is never stored.
    pub fn new(id: AssetId, name: String, is_named: bool, file: String) -> Self {
        Self {
            id,
            owner: None,
            name,
            is_named,
            former_names: Vec::new(),
            earlier_values: Vec::new(),
            edited_by: BTreeMap::new(),
            file,
            position: 0,
            is_addition: false,
            listed: Fingerprint::default(),
            settings: Some(GeneratorSettings::default()),
            flags: None,
            tags: Vec::new(),
            common_tags: Vec::new(),
            mesh: MeshSettings::default(),
            listed_mesh: None,
            versions: Vec::new(),
            cost: Cost::default(),
            is_removed: false,
            revision: 0,
        }
    }

    /// The version that clients download. A new version becomes current only when it has an object.
    pub fn current(&self) -> Option<&Version> {
        let done = self.versions.iter().filter(|version| version.status == Status::Done);
        done.max_by_key(|version| !version.is_overtaken)
    }

    /// The version that was last added or selected, apart from the versions that people have discarded.
    pub fn latest(&self) -> Option<&Version> {
        let is_kept = |version: &&Version| !matches!(version.status, Status::Deleted | Status::Rejected);
        self.versions.iter().rfind(is_kept)
    }

    pub fn status(&self) -> Status {
        let is_awaited = |version: &Version| version.own_status() == Status::Open && !version.is_overtaken;
        match self.latest() {
            _ if self.versions.iter().any(is_awaited) => Status::Open,
            Some(latest) => latest.own_status(),
            None if self.versions.iter().any(|version| version.status == Status::Rejected) => {
                Status::Rejected
            }
            None => Status::Deleted,
        }
    }

    /// The highest version number so far. Numbers are never used twice.
    pub fn last_number(&self) -> u32 {
        self.versions.iter().map(|version| version.number).max().unwrap_or(0)
    }

    pub fn version(&self, number: u32) -> Option<&Version> {
        self.versions.iter().find(|version| version.number == number)
    }

    pub(crate) fn has_content(&self, content: &str) -> bool {
        self.versions.iter().any(|version| version.fingerprint.content == content)
    }

    /// The last chosen version that fulfils a request, and that has an object or may still get an object.
    pub(crate) fn usable_version(&self, request: &Request) -> Option<&Version> {
        self.versions.iter().rfind(|version| version.is_usable() && version.fulfils(request))
    }

    /// The version that a retry of the whole batch repeats.
    pub fn version_to_retry(&self) -> Option<&Version> {
        self.latest()
            .filter(|latest| latest.can_be_retried() && !self.is_removed && self.status() != Status::Open)
    }

    pub fn has_task(&self, task: TaskId) -> bool {
        self.versions.iter().any(|version| version.task == task)
    }

    pub fn add_version(&mut self, version: Version) {
        if self.versions.len() >= VERSIONS_MAX {
            let kept = [self.current().map(|current| current.number), Some(self.last_number())];
            // The first version stays, or the list that added the asset would order its row again.
            let is_spare = |old: &Version| !kept.contains(&Some(old.number)) && old.number != 1;
            if let Some(oldest) = self.versions.iter().position(is_spare) {
                self.versions.remove(oldest);
            }
        }
        self.versions.push(version);
    }

    /// Makes a version the last one, which the asset wants from the batch's run `run` on.
    pub(crate) fn wish_for(&mut self, number: u32, run: u32) {
        let Some(place) = self.versions.iter().position(|version| version.number == number) else { return };
        let chosen = self.versions.remove(place);
        self.versions.push(Version { run, is_withdrawn: false, is_overtaken: false, ..chosen });
    }

    /// Like [`Self::wish_for`], and gives up the other versions. Outside a batch, each task's client still waits for its task.
    pub(crate) fn choose(&mut self, number: u32, run: u32) {
        if self.id.batch.is_some() {
            for version in self.versions.iter_mut().filter(|version| version.status == Status::Open) {
                (version.is_withdrawn, version.is_overtaken) = (true, true);
            }
        }
        self.wish_for(number, run);
    }

    pub(crate) fn withdraw_wishes(&mut self) {
        for version in self.versions.iter_mut().filter(|version| version.status == Status::Open) {
            version.is_withdrawn = true;
        }
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;

    pub(crate) fn version(number: u32, content: &str, status: Status) -> Version {
        Version {
            number,
            task: TaskId(u128::from(crate::model::id::short_hash(&[
                content.as_bytes(),
                &number.to_le_bytes(),
            ]))),
            fingerprint: Fingerprint {
                content: Fingerprint::content_of_prompt(content),
                settings: String::new(),
            },
            created: UnixMs(0),
            created_by: "ann".to_owned(),
            order: Order::default(),
            settings: Some(GeneratorSettings::default()),
            run: 1,
            is_withdrawn: false,
            is_overtaken: false,
            is_reused: false,
            is_shared: false,
            status,
            prompt: Some(content.to_owned()),
            result: None,
            hotkey: None,
            makers: Vec::new(),
            chosen_for: Vec::new(),
            failure: None,
            cost: Cost::default(),
            is_awaited: false,
            is_stopped: false,
            is_cut_short: false,
        }
    }

    pub(crate) fn asset_with(statuses: &[Status]) -> Asset {
        let id = AssetId { batch: Some(crate::model::id::BatchId::new(1)), key: 1 };
        let mut asset = Asset::new(id, "chair".into(), true, "chair".into());
        for (number, status) in (1..).zip(statuses) {
            asset.add_version(version(number, "a chair", *status));
        }
        asset
    }

    fn current(asset: &Asset) -> Option<u32> {
        asset.current().map(|version| version.number)
    }

    #[test]
    fn the_current_version_is_the_last_with_an_object() {
        use Status::{Deleted, Done, Failed, Open, Rejected};
        let cases: [(&[Status], _, _); 6] = [
            (&[Done, Done], Some(2), Done),
            (&[Done, Open], Some(1), Open),
            (&[Done, Failed], Some(1), Failed),
            (&[Done, Deleted], Some(1), Done),
            (&[Rejected, Deleted], None, Rejected),
            (&[Deleted], None, Deleted),
        ];
        for (statuses, number, status) in cases {
            let asset = asset_with(statuses);
            assert_eq!((current(&asset), asset.status()), (number, status), "{statuses:?}");
        }
    }

    #[test]
    fn a_selected_version_stays_current_until_a_later_version_has_an_object() {
        let mut asset = asset_with(&[Status::Done, Status::Done, Status::Failed]);
        asset.choose(1, 1);
        asset.add_version(version(4, "a chair", Status::Open));
        assert_eq!(current(&asset), Some(1));
        asset.versions[3].status = Status::Done;
        assert_eq!(current(&asset), Some(4));
    }

    #[test]
    fn an_overtaken_version_replaces_no_object_and_keeps_nobody_waiting() {
        let mut asset = asset_with(&[Status::Done, Status::Open, Status::Failed]);
        asset.choose(3, 1);
        asset.versions[1].is_stopped = true;
        assert_eq!(asset.status(), Status::Failed);
        asset.versions[1].status = Status::Done;
        assert_eq!(current(&asset), Some(1));
        asset.versions[0].status = Status::Deleted;
        assert_eq!(current(&asset), Some(2));
    }

    #[test]
    fn a_full_asset_forgets_its_oldest_version_but_not_the_current_version() {
        let mut statuses = vec![Status::Failed; VERSIONS_MAX + 1];
        statuses[0] = Status::Done;
        let asset = asset_with(&statuses);
        assert_eq!(
            (asset.versions.len(), current(&asset), asset.versions[1].number),
            (VERSIONS_MAX, Some(1), 3)
        );
    }
}
