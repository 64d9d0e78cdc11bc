//! Which tasks a search finds. The frozen [`Filter`] has no place for the conditions on votes and the trash.

use sn17_core::choices::{Opinion, can_be_chosen};
use sn17_core::library::Filter;
use sn17_core::state::{KeyHash, Task};
use sn17_core::task::metadata::TaskMetadata;

/// A task is found if it meets every condition.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TaskFilter {
    pub basic: Filter,
    pub votes: Option<VoteFilter>,
    /// Whether to search the trash instead of the other tasks.
    pub is_trash: bool,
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
        self.accepts_metadata(metadata)
            && (!needs_candidates || can_be_chosen(task))
            && self.basic.finds(task, &metadata.search_entry())
    }

    /// Whether a task in the library is worth reading.
    pub fn may_find(&self, metadata: &TaskMetadata) -> bool {
        self.accepts_metadata(metadata) && self.basic.may_find(&metadata.search_entry())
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
        has_wanted_votes && self.is_trash == metadata.trashed.is_some()
    }
}

impl From<Filter> for TaskFilter {
    fn from(basic: Filter) -> Self {
        Self { basic, ..Self::default() }
    }
}
