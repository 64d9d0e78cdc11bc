//! The choices that people have made among the results of one task.

use serde::{Deserialize, Serialize};
use sn17_core::state::{KeyHash, Task, TaskState};
use sn17_core::{Hotkey, UnixMs, ss58};
use sn17_wire::v1::{ChoiceBody, ChoiceVerdict, timestamp};

/// Maximum number of keys that choose in one task. Their choices are all in one record.
pub const CHOOSERS_MAX: usize = 200;

/// What somebody thinks of a task's results.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Opinion {
    /// That of this miner is the best.
    Prefer(Hotkey),
    /// They are equally good.
    Equal,
    /// None is of use.
    Neither,
}

/// One person's choice.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Choice {
    /// Whose it is. A replaced key hands its account on.
    pub account: KeyHash,
    /// The name of that key's owner.
    pub owner: String,
    /// What was chosen.
    pub opinion: Opinion,
    /// Whether names and scores were hidden, by the client's word.
    pub is_blind: bool,
    /// When it was made.
    pub at: UnixMs,
    /// The number of results that the person has seen. One that has come later has not lost.
    pub candidates: usize,
    /// Whether it is in the [tally](super::tally::Tally). A network may change its kind between a choice and its withdrawal.
    pub rates_miners: bool,
}

/// The choices of a task that has some.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Choices {
    /// The miner whose result was the best before anybody chose.
    pub judges_best: Hotkey,
    /// One for each account, the oldest first.
    pub made: Vec<Choice>,
}

/// Why a choice is refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NotChosen {
    /// More results may come.
    #[error("the task is still open: vote after it has ended")]
    Open,
    /// It has failed or was cancelled.
    #[error("the task has not succeeded, so there is nothing to vote on: generate it again")]
    NotSucceeded,
    /// There is nothing to compare.
    #[error("the task has only one accepted result: request two or more results to vote on")]
    OneResult,
    /// The miner has had the task, but has no accepted result.
    #[error("that generator's result was rejected or is missing: only an accepted result can be preferred")]
    NotAccepted,
    /// The miner has never had the task.
    #[error(
        "no result of this task is by that generator: give the name or the `hotkey` of one of its results"
    )]
    UnknownMiner,
    /// See [`CHOOSERS_MAX`].
    #[error(
        "{CHOOSERS_MAX} keys have voted on this task, which is the limit: one of them must withdraw its vote first"
    )]
    TooManyChoosers,
}

impl Opinion {
    /// The miner that it prefers, if any.
    pub const fn preferred(self) -> Option<Hotkey> {
        match self {
            Self::Prefer(hotkey) => Some(hotkey),
            Self::Equal | Self::Neither => None,
        }
    }
}

impl Choices {
    /// The miner of the latest preference.
    pub fn preferred(&self) -> Option<Hotkey> {
        self.made.iter().rev().find_map(|choice| choice.opinion.preferred())
    }
}

/// Whether people can choose among the results of a task.
pub const fn can_be_chosen(task: &Task) -> bool {
    matches!(task.state, TaskState::Success { .. }) && task.results.len() > 1
}

/// The number of results that a choice compares, in the order of their arrival. One may arrive while a person looks at the others,
/// so the client's word counts as far as it can be true.
pub fn candidates(task: &Task, opinion: Opinion, results_seen: Option<usize>) -> usize {
    let preferred = task.scored_results().position(|result| Some(result.hotkey) == opinion.preferred());
    let least = preferred.map_or(0, |position| position + 1).max(2);
    results_seen.unwrap_or(usize::MAX).max(least).min(task.scored_results().count())
}

/// The choices without that of an account. None may be left.
pub fn without_choice(before: &Choices, account: KeyHash) -> Choices {
    let mut after = before.clone();
    after.made.retain(|choice| choice.account != account);
    after
}

impl Choice {
    /// A stored choice as an account sees it.
    pub fn body(&self, task: &Task, viewer: KeyHash) -> ChoiceBody {
        let verdict = match self.opinion {
            Opinion::Prefer(_) => ChoiceVerdict::Prefer,
            Opinion::Equal => ChoiceVerdict::Equal,
            Opinion::Neither => ChoiceVerdict::Neither,
        };
        ChoiceBody {
            by: self.owner.clone(),
            mine: self.account == viewer,
            verdict,
            hotkey: self.opinion.preferred().as_ref().map(ss58::encode),
            blind: self.is_blind,
            at: timestamp(self.at),
            unseen: task
                .scored_results()
                .skip(self.candidates)
                .map(|late| ss58::encode(&late.hotkey))
                .collect(),
        }
    }
}
