//! The calls about people's choices and the ratings that come of them.

use reqwest::Method;
use sn17_wire::v1::{ChoiceRequest, TaskReply};

use super::Api;
use super::error::CallError;
use crate::ratings::Ratings;

impl Api {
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
