//! A task with the members that its frozen body has no place for.

use std::collections::BTreeMap;
use std::ops::Deref;

use serde::{Deserialize, Serialize};
use sn17_core::state::{Task, Verdict};
use sn17_core::{Hotkey, ss58};

use super::choices::ChoiceBody;
use super::generators::Cost;
use super::meshes::Original;
use super::task::{Pictures, Splats, TaskBody};
use super::waiting::Waiting;
use super::warning::Warning;

/// A task as the API returns it. This type defines both the JSON and the `OpenAPI` schema, so add new fields here.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct TaskReply {
    /// The fields of the frozen [`TaskBody`].
    #[serde(flatten)]
    pub body: TaskBody,
    /// The results that were rejected. Only on an on-demand network, and not in lists.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub refused: Vec<RefusedResult>,
    /// The names of the task's miners, by hotkey. Only on an on-demand network.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub miner_names: BTreeMap<String, String>,
    /// The source meshes, by the hotkeys of their results. Not in lists.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub originals: BTreeMap<String, Original>,
    /// What an open task is waiting for. Only on an on-demand network.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub waiting: Option<Waiting>,
    /// The name that a client gave the task.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    pub name: Option<String>,
    /// The task's tags.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tags: Vec<String>,
    /// The owner of the API key that requested the task. Only on an on-demand network.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    pub asked_by: Option<String>,
    /// The names of the miners to which the request restricted the task.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub miners: Vec<String>,
    /// The seed that each miner received, by hotkey. Only in the library.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    // Generated clients would overflow a signed 32-bit integer.
    #[cfg_attr(feature = "openapi", schema(value_type = BTreeMap<String, u64>))]
    pub seeds: BTreeMap<String, u32>,
    /// The task's cost so far. Absent without a paid call.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = Cost))]
    pub cost: Option<Cost>,
    /// The votes on the task's results, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub choices: Vec<ChoiceBody>,
    /// The hotkey of the result that a vote most recently preferred. That result is the task's best result.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    pub preferred: Option<String>,
    /// The hotkey of the best result before any vote. Absent without votes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    pub judges_best: Option<String>,
    /// Whether the judge cannot distinguish the best result from another result.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub too_close: bool,
    /// What was substituted, thinned or dropped. Only on an on-demand network.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<Warning>,
    /// The id of the asset in which this task is a version.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    pub asset: Option<String>,
    /// The task's version number in that asset.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    pub version: Option<u32>,
    /// The id of that asset's batch.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    pub batch: Option<String>,
    /// When the task was moved to the trash.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    pub trashed_at: Option<String>,
    /// The owner of the API key that moved the task to the trash.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    pub trashed_by: Option<String>,
    /// When the task is deleted from the trash.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    pub purge_at: Option<String>,
    /// The URLs of the task's input images, by view: `front`, `left`, `back` or `right`. Absent unless the task has several views.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub views: BTreeMap<String, String>,
    /// The generator options in the request.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[cfg_attr(feature = "openapi", schema(value_type = Object))]
    pub options: BTreeMap<String, serde_json::Value>,
    /// The URLs of the images that miners generated from the text prompt, by hotkey.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub generated_images: BTreeMap<String, String>,
}

/// A result that the network has rejected. The client can still download it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct RefusedResult {
    /// The miner's hotkey.
    pub hotkey: String,
    /// Why the result was rejected.
    pub reason: String,
    /// Null if the result could not be rendered.
    pub score: Option<f64>,
    /// Whether synthetic models made the score, which then means nothing.
    pub synthetic: bool,
    /// The URL of the file as the miner submitted it.
    pub file: String,
    /// Null if the result could not be rendered.
    pub pictures: Option<Pictures>,
    /// Null if the result could not be rendered.
    pub splats: Option<Splats>,
    /// The source mesh, if the generator returned one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub original: Option<Original>,
}

impl TaskReply {
    /// A reply with nothing added.
    pub const fn new(body: TaskBody) -> Self {
        Self {
            body,
            refused: Vec::new(),
            miner_names: BTreeMap::new(),
            originals: BTreeMap::new(),
            waiting: None,
            name: None,
            tags: Vec::new(),
            asked_by: None,
            miners: Vec::new(),
            seeds: BTreeMap::new(),
            cost: None,
            choices: Vec::new(),
            preferred: None,
            judges_best: None,
            too_close: false,
            warnings: Vec::new(),
            asset: None,
            version: None,
            batch: None,
            trashed_at: None,
            trashed_by: None,
            purge_at: None,
            views: BTreeMap::new(),
            options: BTreeMap::new(),
            generated_images: BTreeMap::new(),
        }
    }

    /// Gives the addresses of splats also while the task is open.
    pub fn offer_splats(&mut self, task: &Task) {
        for number in 1..=task.results.len() {
            let folder = format!("{}/results/{number}", self.body.url);
            let pictures = Pictures::in_folder(&folder);
            if let Some(result) = self.body.results.iter_mut().find(|result| result.pictures == pictures) {
                result.splats = Some(Splats::in_folder(&folder));
            }
        }
    }

    /// Adds the refused result of the task's miner with this number.
    pub fn add_refused(&mut self, number: usize, hotkey: &Hotkey, reason: &str, verdict: Option<&Verdict>) {
        let folder = format!("{}/refused/{number}", self.body.url);
        let splats = Splats::in_folder(&folder);
        self.refused.push(RefusedResult {
            hotkey: ss58::encode(hotkey),
            reason: reason.to_owned(),
            score: verdict.map(|verdict| verdict.score),
            synthetic: verdict.is_some_and(|verdict| verdict.synthetic),
            file: splats.spz.clone(),
            pictures: verdict.map(|_| Pictures::in_folder(&folder)),
            splats: verdict.map(|_| splats),
            original: None,
        });
    }
}

impl Deref for TaskReply {
    type Target = TaskBody;

    fn deref(&self) -> &TaskBody {
        &self.body
    }
}
