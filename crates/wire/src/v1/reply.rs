//! A task with the members that its frozen body has no place for.

use std::collections::BTreeMap;
use std::ops::Deref;

use serde::{Deserialize, Serialize};
use sn17_core::Hotkey;
use sn17_core::state::{Task, Verdict};

use super::choices::ChoiceBody;
use super::generators::Cost;
use super::meshes::Original;
use super::task::{Pictures, Splats, TaskBody};
use super::waiting::Waiting;
use super::warning::Warning;
use crate::ss58;

/// The frozen [`TaskBody`], and what came after it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct TaskReply {
    /// The members of every network.
    #[serde(flatten)]
    pub body: TaskBody,
    /// Results that the network has refused.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub refused: Vec<RefusedResult>,
    /// The names of the task's miners, by hotkey.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub miner_names: BTreeMap<String, String>,
    /// The generators' own meshes, by the hotkeys of their results.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub originals: BTreeMap<String, Original>,
    /// What an open task waits for.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub waiting: Option<Waiting>,
    /// The name that a client has given it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// Its tags.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tags: Vec<String>,
    /// The owner of the key that has asked for it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub asked_by: Option<String>,
    /// The names of the miners that may answer it, if its request has named some.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub miners: Vec<String>,
    /// The seeds that its miners have got, by hotkey. Only in the library.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub seeds: BTreeMap<String, u32>,
    /// What it has cost so far. None without a paid call.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cost: Option<Cost>,
    /// What people think of its results, the oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub choices: Vec<ChoiceBody>,
    /// The hotkey of the result that was preferred last. That is its best one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub preferred: Option<String>,
    /// The hotkey of the result that was the best before anybody chose. None without choices.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub judges_best: Option<String>,
    /// Whether the judge cannot tell its best result from another.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub too_close: bool,
    /// What was substituted, thinned or dropped.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<Warning>,
}

/// A result that the network has refused, and that its client may fetch all the same.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct RefusedResult {
    /// Its miner's address.
    pub hotkey: String,
    /// Why it was refused.
    pub reason: String,
    /// None if it could not be rendered.
    pub score: Option<f64>,
    /// Whether synthetic models made the score, which then means nothing.
    pub synthetic: bool,
    /// The address of the file as its miner sent it.
    pub file: String,
    /// None if it could not be rendered.
    pub pictures: Option<Pictures>,
    /// None if it could not be rendered.
    pub splats: Option<Splats>,
    /// The generator's own mesh, if it has made one.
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
