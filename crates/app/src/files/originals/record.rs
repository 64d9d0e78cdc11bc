//! The record and the blobs of a task's originals.

use serde::{Deserialize, Serialize};
use sn17_core::{Hotkey, TaskId, UnixMs};
use sn17_domain::task::metadata::{MeshGap, TaskMetadata};
use sn17_wire::ss58;

use crate::App;
use crate::files::blobs::beside_kept;
use crate::ports::{BlobKey, PortResult};
use crate::records::{self, Record};

/// The `until` of an original in the library.
pub(super) const FOR_EVER: UnixMs = UnixMs(u64::MAX);

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Original {
    pub(super) hotkey: Hotkey,
    pub(super) bytes: u64,
    pub(super) ticket_sha256: [u8; 32],
    pub(super) stage: Stage,
    pub(super) until: UnixMs,
    /// When its check is asked for again.
    #[serde(default)]
    pub(super) check_due: Option<UnixMs>,
    /// When the mesh was announced. None in records of releases up to 0.6.0.
    #[serde(default)]
    pub(super) announced: Option<UnixMs>,
    /// Distinguishes a deleted task from an expired task, whose mesh the miner must keep.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) is_task_deleted: bool,
}

impl Original {
    /// None if the mesh is available.
    pub(super) fn gap(&self) -> Option<MeshGap> {
        match &self.stage {
            Stage::Announced | Stage::Uploaded => {
                Some(MeshGap::Pending(self.announced.max(self.check_due).unwrap_or_default()))
            }
            Stage::Refused(reason) => Some(MeshGap::Refused(reason.clone())),
            Stage::Checked | Stage::Kept => None,
        }
    }
}

/// Copies the state of these source meshes to the entry. Gaps of other miners stay, since their records may have expired.
pub(super) fn update_gaps(entry: &mut TaskMetadata, originals: &[Original]) {
    for original in originals {
        entry.mesh_gaps.retain(|(hotkey, _)| *hotkey != original.hotkey);
        entry.mesh_gaps.extend(original.gap().map(|gap| (original.hotkey, gap)));
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Stage {
    Announced,
    Uploaded,
    Checked,
    Kept,
    Refused(String),
}

/// By task.
impl Record for Vec<Original> {
    const KIND: &'static str = "originals";

    fn expires(&self) -> Option<UnixMs> {
        self.iter().map(|original| original.until).max().filter(|until| *until != FOR_EVER)
    }
}

/// Where a miner writes. Nothing is served from here, since the miner could replace it after its check.
pub(super) fn upload_key(task: TaskId, hotkey: Hotkey) -> BlobKey {
    BlobKey(format!("submissions/{task}.{}.glb", ss58::encode(&hotkey)))
}

pub(super) fn checked_key(task: TaskId, hotkey: Hotkey) -> BlobKey {
    BlobKey(format!("previews/{task}/{}.original.glb", ss58::encode(&hotkey)))
}

/// None unless the splat is kept or filed.
pub(crate) fn kept_original_key(splat: &str) -> Option<BlobKey> {
    beside_kept(splat, "original.glb")
}

impl App {
    pub(super) async fn stored_originals(&self, task: TaskId) -> PortResult<Vec<Original>> {
        let now = self.now();
        let found = records::read::<Vec<Original>>(&*self.ports.ledger, now, &task.to_string()).await?;
        Ok(found.into_iter().flat_map(|found| found.value).filter(|original| now < original.until).collect())
    }

    /// Changes nothing unless the original is in one of the stages `from`.
    pub(super) async fn advance_original(
        &self,
        task: TaskId,
        hotkey: Hotkey,
        from: &[Stage],
        to: Stage,
        until: UnixMs,
    ) -> PortResult<()> {
        let change = |all: Option<Vec<Original>>| {
            let mut all = all?;
            let own = all.iter_mut().find(|one| one.hotkey == hotkey && from.contains(&one.stage))?;
            (own.stage, own.until) = (to.clone(), own.until.max(until));
            Some(all)
        };
        records::update(&*self.ports.ledger, self.now(), &task.to_string(), change).await.map(drop)
    }
}
