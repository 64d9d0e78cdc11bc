//! The stored form of an asset, and the rule that selects its current version.

use serde::{Deserialize, Serialize};
use sn17_core::state::KeyHash;
use sn17_core::{TaskId, UnixMs};
use sn17_wire::v1::Cost;

use super::id::{AssetId, Fingerprint};
use crate::file_name::folded;
use crate::mesh_export::{ExportOptions, Origin, Scale};

/// Maximum number of versions that an asset lists. The tasks of older versions stay in the library.
const VERSIONS_MAX: usize = 100;
/// Maximum number of former names by which a row still finds an asset.
const FORMER_NAMES_MAX: usize = 8;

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
    /// The account that last renamed the asset.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub renamed_by: Option<KeyHash>,
    /// The file name without an extension, unique within the batch.
    pub file: String,
    /// The asset's line in the list that added the asset.
    pub position: u32,
    /// The fingerprint of the row that last added a version.
    pub listed: Fingerprint,
    /// The row's own tags, which the list may remove again.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tags: Vec<String>,
    /// The tags that requests gave to all rows. Colleagues pass different tags, so these are never removed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub common_tags: Vec<String>,
    #[serde(default)]
    pub mesh: MeshSettings,
    /// The mesh settings in the list's row. Settings that a person has changed since stay until the row changes too.
    #[serde(default)]
    listed_mesh: MeshSettings,
    /// Ordered by when each version was added or selected. The last version that has an object is current.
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
    /// Whether another asset requested the task, and bears its cost.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_reused: bool,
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
    pub failure: Option<String>,
    pub cost: Cost,
    /// Whether a paid job may still deliver a result, although the task has ended.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_awaited: bool,
    /// Whether the batch was cancelled while a generator was working on the task.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_stopped: bool,
    /// Whether the task has outlived its batch's cancellation, because another batch has the same row.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_spared: bool,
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

    /// Whether the task has ended without an object, and a new task would not pay for the same job twice.
    pub fn can_be_retried(&self) -> bool {
        matches!(self.status, Status::Failed | Status::Cancelled) && !self.is_awaited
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
            renamed_by: None,
            file,
            position: 0,
            listed: Fingerprint::default(),
            tags: Vec::new(),
            common_tags: Vec::new(),
            mesh: MeshSettings::default(),
            listed_mesh: MeshSettings::default(),
            versions: Vec::new(),
            cost: Cost::default(),
            is_removed: false,
            revision: 0,
        }
    }

    /// The version that clients download. A new version becomes current only when it has an object.
    pub fn current(&self) -> Option<&Version> {
        self.versions.iter().rfind(|version| version.status == Status::Done)
    }

    /// The version that was last added or selected, apart from the versions that people have discarded.
    pub fn latest(&self) -> Option<&Version> {
        let is_kept = |version: &&Version| !matches!(version.status, Status::Deleted | Status::Rejected);
        self.versions.iter().rfind(is_kept)
    }

    pub fn status(&self) -> Status {
        let has = |status| self.versions.iter().any(|version| version.status == status);
        match self.latest() {
            _ if has(Status::Open) => Status::Open,
            Some(latest) => latest.status,
            None if has(Status::Rejected) => Status::Rejected,
            None => Status::Deleted,
        }
    }

    /// The highest version number so far. Numbers are never used twice.
    pub fn last_number(&self) -> u32 {
        self.versions.iter().map(|version| version.number).max().unwrap_or(0)
    }

    pub fn versions_with<'a>(
        &'a self,
        fingerprint: &'a Fingerprint,
    ) -> impl DoubleEndedIterator<Item = &'a Version> {
        self.versions.iter().filter(move |version| version.fingerprint == *fingerprint)
    }

    /// The task that best fulfils a row with this fingerprint.
    pub fn task_for(&self, fingerprint: &Fingerprint) -> Option<TaskId> {
        let done = self.versions_with(fingerprint).rfind(|version| version.status == Status::Done);
        let version =
            done.or_else(|| self.versions_with(fingerprint).rfind(|version| version.is_promising()));
        version.map(|version| version.task)
    }

    /// The version that a retry of the whole batch repeats.
    pub fn version_to_retry(&self) -> Option<&Version> {
        self.latest()
            .filter(|latest| latest.can_be_retried() && !self.is_removed && self.status() != Status::Open)
    }

    /// The open versions that have outlived their batch's cancellation.
    pub fn spared_versions(&self) -> impl Iterator<Item = &Version> {
        self.versions.iter().filter(|version| version.is_spared && version.status == Status::Open)
    }

    pub fn has_task(&self, task: TaskId) -> bool {
        self.versions.iter().any(|version| version.task == task)
    }

    /// A former name in a colleague's list means an old copy. In the list of the account that renamed the asset, a former name
    /// undoes the rename. `None` allows every former name.
    pub fn allow_renaming_back(&mut self, account: KeyHash, name: Option<&str>) {
        if self.renamed_by == Some(account) {
            self.former_names.retain(|former| name.is_some_and(|name| folded(name) != folded(former)));
        }
    }

    pub fn had_name(&self, name: &str) -> bool {
        let name = folded(name);
        folded(&self.name) != name && self.former_names.iter().any(|former| folded(former) == name)
    }

    pub fn rename(&mut self, name: &str) {
        if self.name == name {
            return;
        }
        let former = std::mem::replace(&mut self.name, name.to_owned());
        self.former_names.retain(|known| *known != former && known != name);
        self.former_names.push(former);
        if self.former_names.len() > FORMER_NAMES_MAX {
            self.former_names.remove(0);
        }
    }

    pub fn set_listed_mesh(&mut self, mesh: MeshSettings) {
        if self.listed_mesh != mesh {
            self.listed_mesh = mesh;
            self.mesh = mesh;
        }
    }

    pub fn add_version(&mut self, version: Version) {
        if self.versions.len() >= VERSIONS_MAX {
            let kept = [self.current().map(|current| current.number), Some(self.last_number())];
            // The first version with the row's fingerprint stays, or the list would order the row again.
            let of_row = self.versions_with(&self.listed).next().map(|version| version.number);
            let is_spare = |old: &Version| !kept.contains(&Some(old.number)) && of_row != Some(old.number);
            if let Some(oldest) = self.versions.iter().position(is_spare) {
                self.versions.remove(oldest);
            }
        }
        self.versions.push(version);
    }

    /// Makes a version current. Returns false unless the version exists and has an object.
    pub fn select(&mut self, number: u32) -> bool {
        let is_meant = |version: &Version| version.number == number && version.status == Status::Done;
        let Some(place) = self.versions.iter().position(is_meant) else { return false };
        self.versions[place..].rotate_left(1);
        true
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;

    pub(crate) fn version(number: u32, content: &str, status: Status) -> Version {
        Version {
            number,
            task: TaskId(u128::from(crate::asset::id::short_hash(&[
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
            is_reused: false,
            is_shared: false,
            status,
            prompt: Some(content.to_owned()),
            result: None,
            hotkey: None,
            failure: None,
            cost: Cost::default(),
            is_awaited: false,
            is_stopped: false,
            is_spared: false,
            is_cut_short: false,
        }
    }

    fn asset_with(statuses: &[Status]) -> Asset {
        let mut asset = Asset::new(AssetId { batch: None, key: 1 }, "chair".into(), true, "chair".into());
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
        assert!(!asset.select(3) && !asset.select(4) && asset.select(1));
        asset.add_version(version(4, "a chair", Status::Open));
        assert_eq!(current(&asset), Some(1));
        asset.versions[3].status = Status::Done;
        assert_eq!(current(&asset), Some(4));
    }

    #[test]
    fn an_asset_forgets_its_oldest_former_name() {
        let mut asset = asset_with(&[]);
        for number in 1..=FORMER_NAMES_MAX {
            asset.rename(&format!("chair {number}"));
        }
        assert!(asset.had_name("chair"));
        asset.rename("stool");
        assert!(!asset.had_name("chair") && asset.had_name("chair 1"));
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
