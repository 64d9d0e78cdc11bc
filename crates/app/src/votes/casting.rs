//! Casts and withdraws votes. The task's best result, its metadata and the tally change in one commit (CH-1).

use sn17_core::TaskId;
use sn17_teams::decisions::votes::{self, Ballot, VoteRejection};
use sn17_teams::model::votes::choice::Opinion;

use crate::assets::update_assets;
use crate::ports::PortResult;
use crate::transaction::transact;
use crate::{App, Caller};

impl App {
    /// Stores the caller's vote on a task that the caller [owns](App::owns). Does nothing if the task no longer exists.
    pub async fn vote(
        &self,
        caller: &Caller,
        id: TaskId,
        opinion: Opinion,
        is_blind: bool,
        results_seen: Option<usize>,
    ) -> PortResult<Result<(), VoteRejection>> {
        let caller = caller.clone();
        let ballot = Ballot { opinion, is_blind, results_seen };
        let outcome = transact(self, move |tx| votes::cast(tx, &caller, id, ballot)).await?;
        update_assets(self, id).await.map(|()| outcome)
    }

    /// Removes the caller's vote, if there is one.
    pub async fn withdraw_vote(&self, caller: &Caller, id: TaskId) -> PortResult<()> {
        let caller = caller.clone();
        transact(self, move |tx| votes::withdraw(tx, &caller, id)).await?;
        update_assets(self, id).await
    }
}
