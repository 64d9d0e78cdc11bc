//! The calls about people's choices and the ratings that come of them.

use reqwest::Method;
use sn17_wire::v1::{ChoiceRequest, TaskReply};

use super::Api;
use super::error::CallError;
use super::library::Page;
use crate::ratings::Ratings;

impl Api {
    /// Whether the network keeps choices. One that does not either refuses the filter, or lists undecided tasks too.
    pub(crate) async fn has_choices(&self) -> anyhow::Result<bool> {
        let is_refusal = |call: &CallError| matches!(call.status, Some(400 | 422));
        let page: Page = match self.get("/v1/tasks?choice=decided&limit=1").await {
            Err(error) if CallError::of(&error).is_some_and(is_refusal) => return Ok(false),
            answer => answer?,
        };
        match page.tasks.first() {
            Some(task) => Ok(!task.choices.is_empty()),
            None => Ok(self.generators().await?.is_some()),
        }
    }

    pub(crate) async fn ensure_choices(&self) -> anyhow::Result<()> {
        // A wrong address is told at once, not after all tries.
        self.account().await?;
        anyhow::ensure!(
            self.has_choices().await?,
            "this network is an older release, and stores no votes: ask its operator to upgrade it"
        );
        Ok(())
    }

    /// Whether the network knows this value of the filter `choice`.
    pub(crate) async fn knows_vote_filter(&self, value: &str) -> anyhow::Result<bool> {
        self.accepts_search(&format!("choice={value}")).await
    }

    /// Replaces the key's earlier choice for this task.
    pub(crate) async fn choose(&self, id: &str, choice: &ChoiceRequest) -> anyhow::Result<TaskReply> {
        self.call(self.about(Method::POST, id, "/choice")?.json(choice)).await
    }

    pub(crate) async fn withdraw(&self, id: &str) -> anyhow::Result<TaskReply> {
        self.call(self.about(Method::DELETE, id, "/choice")?).await
    }

    /// Empty if the leaderboard is closed, as behind a proxy that passes only `/v1` on.
    pub(crate) async fn ratings(&self) -> anyhow::Result<Ratings> {
        match self.get("/leaderboard").await {
            Err(error) if !CallError::may_pass(&error) => Ok(Ratings::default()),
            answer => answer,
        }
    }
}
