//! Which tasks a search finds.

use sn17_core::state::{KeyHash, Task};
use sn17_core::{Hotkey, UnixMs};
use sn17_wire::labels::is_same_tag;

use crate::model::library::catalogue::Progress;
use crate::model::task::metadata::TaskMetadata;
use crate::model::votes::choice::{Opinion, can_be_chosen};

/// A task is found if it meets every condition.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TaskFilter {
    /// [Folded](crate::model::library::folding::fold) words. Each may be a part of a word, since Chinese, Japanese and Thai have no spaces.
    pub words: Vec<String>,
    /// Whole tags.
    pub tags: Vec<String>,
    /// A miner that has or had the task.
    pub miner: Option<MinerFilter>,
    /// Its status.
    pub progress: Option<Progress>,
    /// It was accepted then or later.
    pub since: Option<UnixMs>,
    /// It was accepted earlier.
    pub before: Option<UnixMs>,
    pub votes: Option<VoteFilter>,
    /// Whether to search the trash instead of the other tasks.
    pub is_trash: bool,
}

/// A miner as a client has named it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MinerFilter {
    /// A name of today or of the past, or an address.
    pub name: String,
    /// The miner that it stands for today, if any.
    pub hotkey: Option<Hotkey>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum VoteFilter {
    /// The task has a vote.
    Decided,
    /// The task has several results and no vote.
    Undecided,
    /// The task has several results and no vote from this account.
    UndecidedBy(KeyHash),
    /// The latest vote is "neither".
    Rejected,
}

impl TaskFilter {
    /// `task` must have its current state.
    pub fn finds(&self, task: &Task, metadata: &TaskMetadata) -> bool {
        let needs_candidates = matches!(self.votes, Some(VoteFilter::Undecided | VoteFilter::UndecidedBy(_)));
        let is_in_period = self.since.is_none_or(|since| since <= task.created)
            && self.before.is_none_or(|before| task.created < before);
        self.accepts_metadata(metadata)
            && (!needs_candidates || can_be_chosen(task))
            && is_in_period
            && self.progress.is_none_or(|progress| progress == Progress::of(task))
            && self.miner.as_ref().is_none_or(|miner| miner.has_had(task, metadata))
            && (self.words.is_empty() || self.has_words_in(&metadata.searchable_text(&task.prompt)))
    }

    /// Whether a task in the library is worth reading.
    pub fn may_find(&self, metadata: &TaskMetadata) -> bool {
        self.accepts_metadata(metadata) && self.has_words_in(&metadata.search_text)
    }

    fn has_words_in(&self, folded: &str) -> bool {
        self.words.iter().all(|word| folded.contains(word.as_str()))
    }

    fn accepts_metadata(&self, metadata: &TaskMetadata) -> bool {
        let votes = metadata.votes.as_ref().map_or(&[][..], |votes| &votes.made);
        let has_wanted_votes = match self.votes {
            None => true,
            Some(VoteFilter::Decided) => !votes.is_empty(),
            Some(VoteFilter::Undecided) => votes.is_empty(),
            Some(VoteFilter::UndecidedBy(account)) => votes.iter().all(|vote| vote.account != account),
            Some(VoteFilter::Rejected) => votes.last().is_some_and(|vote| vote.opinion == Opinion::Neither),
        };
        let has_tag = |wanted: &String| metadata.labels.tags.iter().any(|tag| is_same_tag(tag, wanted));
        has_wanted_votes && self.tags.iter().all(has_tag) && self.is_trash == metadata.trashed.is_some()
    }
}

impl MinerFilter {
    fn has_had(&self, task: &Task, metadata: &TaskMetadata) -> bool {
        let had_that_name = metadata.makers.iter().any(|maker| maker.name == self.name);
        had_that_name || self.hotkey.is_some_and(|hotkey| task.has_holder(&hotkey))
    }
}
