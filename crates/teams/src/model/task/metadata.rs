//! What only teams know about a task. The library searches these records without reading the tasks.

use serde::{Deserialize, Serialize};
use sn17_core::migrate::order::{OldDepths, OldRankings};
use sn17_core::policy::Policy;
use sn17_core::state::{Prompt, Task};
use sn17_core::{Hotkey, UnixMs};
use sn17_wire::inputs::TaskInputs;
use sn17_wire::labels::Labels;

use crate::model::id::AssetId;
use crate::model::library::catalogue::{Asker, Maker, Progress, Shelving};
use crate::model::library::folding::fold;
use crate::model::spending::Charge;
use crate::model::task::call_limit::CallLimit;
use crate::model::votes::choice::Choices;

/// Stored as one JSON record beside the task. A new field needs `#[serde(default)]`, so that older records stay readable.
///
/// Every task of an on-demand network has this record. In a competition, only a task with several results can get the record.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct TaskMetadata {
    /// The name and the tags.
    #[serde(default)]
    pub labels: Labels,
    /// The API key that requested the task. `None` if the task is older than its metadata.
    #[serde(default, rename = "asker", skip_serializing_if = "Option::is_none")]
    pub requester: Option<Asker>,
    /// The miners that may work on the task. Empty if any miner may.
    #[serde(default, rename = "chosen_miners", skip_serializing_if = "Vec::is_empty")]
    pub allowed_miners: Vec<Maker>,
    /// Set if the task became unwanted while miners were working. `allowed_miners` then lists those miners, and this field
    /// keeps the client's own restriction for a retry.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub miners_before_stop: Option<Vec<Maker>>,
    /// The further views and the generator options in the request.
    #[serde(default, skip_serializing_if = "TaskInputs::is_empty")]
    pub inputs: TaskInputs,
    /// The miners that have stored an image which they generated from the text prompt.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub generated_images: Vec<Hotkey>,
    /// The assets in which the task is a version. The task is named after the first asset.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub versions: Vec<VersionLink>,
    /// Set while the task is in the trash.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub trashed: Option<Trashed>,
    /// The miners that had the task, with their names at the time of archiving. The names outlast a miner's removal.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub makers: Vec<Maker>,
    /// The paid calls for the task, at the prices that applied to each call.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub charges: Vec<Charge>,
    /// The calls among `charges` that have no price.
    #[serde(default, skip_serializing_if = "sn17_wire::v1::is_zero")]
    pub unpriced_calls: u64,
    /// The paid calls that the user has confirmed. `None` if the task's request had no limit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub call_limit: Option<CallLimit>,
    /// `None` while nobody has voted.
    #[serde(default, rename = "choices", skip_serializing_if = "Option::is_none")]
    pub votes: Option<Choices>,
    /// Why the task had failed, while a vote for one of its results makes the task count as succeeded.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub overruled_failure: Option<String>,
    /// The number of results in the request, if the client requested more than one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub requested_results: Option<u8>,
    /// The warnings that miners sent with their submissions.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<MinerWarning>,
    /// Only a migration reads this field. Each result has its own ranking.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub rankings: OldRankings,
    /// Only a migration reads this field. Each result has its own depth.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub depths: OldDepths,
    /// The miners whose generators did not use the seed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unseeded: Vec<Hotkey>,
    /// The source meshes that were announced and are not available. Lists read this copy instead of one more record per task.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub mesh_gaps: Vec<(Hotkey, MeshGap)>,
    /// The blobs to which the archived splats were uploaded. The blobs remain until they expire, so a deletion must find them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub uploads: Vec<String>,
    /// The normalised prompt, name, tags and requester. Empty outside the library, where the metadata may outlive its task.
    #[serde(default, rename = "words")]
    pub search_text: String,
    /// The final status, for searches. `None` until the task is first archived.
    #[serde(default, rename = "ending", skip_serializing_if = "Option::is_none")]
    pub final_status: Option<Progress>,
    /// Whether the task's files are archived, or else when the metadata expires.
    #[serde(rename = "shelving")]
    pub archival: Shelving,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct VersionLink {
    pub asset: AssetId,
    pub number: u32,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Trashed {
    pub at: UnixMs,
    /// The owner of the API key that moved the task to the trash.
    pub by: String,
}

/// A warning that a miner sent with a submission.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MinerWarning {
    /// The miner that signed the submission.
    pub hotkey: Hotkey,
    /// A stable identifier for programs.
    pub code: String,
    /// Plain text, which may quote the generator.
    pub message: String,
}

/// Why an announced source mesh is not available.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum MeshGap {
    /// The network has been waiting for the upload or the check since this time.
    Pending(UnixMs),
    /// The network rejected the mesh for this reason.
    Refused(String),
    /// The miner has not uploaded the mesh in time. This follows from the clock, and is never stored.
    Overdue,
}

impl TaskMetadata {
    /// When the metadata expires. `None` in the library.
    pub const fn expires(&self) -> Option<UnixMs> {
        match self.archival {
            Shelving::Expiring(at) => Some(at),
            Shelving::Unfiled | Shelving::Filed => None,
        }
    }

    /// The miners to which the client restricted the task. Empty if the client allowed any miner.
    pub fn requested_miners(&self) -> &[Maker] {
        self.miners_before_stop.as_ref().unwrap_or(&self.allowed_miners)
    }

    /// Rebuilds the search text after the name, tags, requester or retention change.
    pub fn index(&mut self, prompt: &Prompt) {
        if self.expires().is_none() {
            self.search_text = self.searchable_text(prompt);
        }
    }

    /// The prompt, name, tags and requester, [folded](fold).
    pub fn searchable_text(&self, prompt: &Prompt) -> String {
        let mut texts: Vec<&str> = Vec::new();
        if let Prompt::Text(text) = prompt {
            texts.push(text);
        }
        texts.extend(self.labels.name.as_deref());
        texts.extend(self.labels.tags.iter().map(String::as_str));
        texts.extend(self.requester.as_ref().map(|requester| requester.owner.as_str()));
        fold(&texts.join(" "))
    }
}

/// The assets in which a task is a version.
pub fn assets_of(metadata: &TaskMetadata) -> Vec<AssetId> {
    metadata.versions.iter().map(|link| link.asset).collect()
}

/// Outlives a task that was deleted during a job, so that the job's cost still reaches the task's assets.
#[derive(Debug, Serialize, Deserialize)]
pub struct DeletedTask {
    pub assets: Vec<AssetId>,
    pub until: UnixMs,
}

/// Whether a task can have a name and tags. A task in the library keeps both if the network becomes a competition.
pub const fn has_labels(task: &Task, policy: &Policy) -> bool {
    policy.has_entries() || task.retention.is_library()
}

/// False if the task certainly has no metadata, which saves a read in a competition. There, only a task with several results can have votes.
pub const fn may_have_metadata(task: &Task, policy: &Policy) -> bool {
    has_labels(task, policy) || task.results.len() > 1
}
