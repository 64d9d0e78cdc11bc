//! The calls about a network's library, its generators and its login links.

use reqwest::{Method, Url};
use secrecy::SecretString;
use serde::Deserialize;
use serde_json::json;
use sn17_wire::v1::{GeneratorList, TaskReply, Usage};

use super::Api;
use super::error::CallError;

/// The largest page of `GET /v1/tasks`.
const PAGE_TASKS_MAX: usize = 100;

#[derive(Deserialize)]
struct Page {
    tasks: Vec<TaskReply>,
    next_cursor: Option<String>,
}

/// The latest tasks that a search finds.
pub(crate) struct Found {
    pub(crate) tasks: Vec<TaskReply>,
    pub(crate) has_more: bool,
}

/// What a login link is exchanged for.
#[derive(Deserialize)]
pub(crate) struct Admission {
    pub(crate) key: SecretString,
    pub(crate) owner: String,
    pub(crate) team: Option<String>,
}

/// The filter for tasks with all these tags. A script's unset variable must not stand for all tasks.
pub(crate) fn tag_filter(tags: &[String]) -> anyhow::Result<Option<(&'static str, String)>> {
    anyhow::ensure!(
        tags.iter().all(|tag| !tag.trim().is_empty()),
        "a tag is empty: give a tag, or leave the option out"
    );
    Ok((!tags.is_empty()).then(|| ("tag", tags.join(","))))
}

impl Api {
    /// Asks what the key may do. It tries again only if the server says when, so a wrong address is told at once.
    pub async fn account(&self) -> anyhow::Result<Usage> {
        self.parse(&self.send_often(self.request(Method::GET, "/v1/usage")?, 1).await?)
    }

    /// Reports a wrong URL or key at once, where another call would first use up its retries.
    pub(crate) async fn check_access(&self) -> anyhow::Result<()> {
        self.account().await.map(drop)
    }

    /// Empty in a competition.
    pub(crate) async fn generators(&self) -> anyhow::Result<GeneratorList> {
        self.get("/v1/generators").await
    }

    /// A task as it is now. The request is not held open, which costs money on AWS.
    pub(crate) async fn task_now(&self, id: &str) -> anyhow::Result<TaskReply> {
        self.call(self.about(Method::GET, id, "")?).await
    }

    /// None if the network says that this key has no such task.
    pub(crate) async fn task_if_any(&self, id: &str) -> anyhow::Result<Option<TaskReply>> {
        match self.task_now(id).await {
            Err(error) if CallError::of(&error).is_some_and(|call| call.is("not-found")) => Ok(None),
            answer => answer.map(Some),
        }
    }

    /// None if it was deleted or lost.
    pub(crate) async fn file_if_any(&self, path: &str) -> anyhow::Result<Option<Vec<u8>>> {
        match self.file(path).await {
            Err(error) if CallError::is_about_one_task(&error) => Ok(None),
            answer => answer.map(Some),
        }
    }

    /// Follows the pages of a search until it has `limit` tasks.
    pub(crate) async fn find(&self, filters: &[(&str, String)], limit: usize) -> anyhow::Result<Found> {
        let mut tasks = Vec::new();
        let mut cursor: Option<String> = None;
        // One more tells whether there are more.
        let page_tasks = limit.saturating_add(1).min(PAGE_TASKS_MAX).to_string();
        loop {
            let mut url = Url::parse_with_params(&self.url, filters)?;
            url.query_pairs_mut()
                .append_pair("limit", &page_tasks)
                .extend_pairs(cursor.iter().map(|cursor| ("cursor", cursor)));
            let path = format!("/v1/tasks?{}", url.query().unwrap_or_default());
            let page: Page = self.get(&path).await?;
            tasks.extend(page.tasks);
            let has_more = tasks.len() > limit;
            if has_more || page.next_cursor.is_none() {
                tasks.truncate(limit);
                return Ok(Found { tasks, has_more });
            }
            anyhow::ensure!(page.next_cursor != cursor, "{} responds with the same page again", self.shown);
            cursor = page.next_cursor;
        }
    }

    /// Changes the name and the tags in one step. Other tags stay, and an empty name removes the name.
    pub(crate) async fn relabel(
        &self,
        id: &str,
        name: Option<&str>,
        added: &[String],
        removed: &[String],
    ) -> anyhow::Result<TaskReply> {
        let change = json!({ "name": name, "add_tags": added, "remove_tags": removed });
        self.call(self.about(Method::PATCH, id, "")?.json(&change)).await
    }

    pub(crate) async fn trash(&self, id: &str) -> anyhow::Result<TaskReply> {
        self.call(self.about(Method::POST, id, "/trash")?).await
    }

    pub(crate) async fn restore(&self, id: &str) -> anyhow::Result<TaskReply> {
        self.call(self.about(Method::POST, id, "/restore")?).await
    }

    /// Deletes a task only if the task is still in the trash.
    pub(crate) async fn purge(&self, id: &str) -> anyhow::Result<()> {
        self.send_often(self.about(Method::POST, id, "/purge")?, 0).await.map(drop)
    }

    pub(crate) async fn delete(&self, id: &str) -> anyhow::Result<()> {
        self.send_often(self.about(Method::DELETE, id, "")?, 0).await.map(drop)
    }

    /// Uses a login link up. It needs no key.
    pub(crate) async fn redeem(&self, token: &str) -> anyhow::Result<Admission> {
        let request = self.client.post(format!("{}/v1/login", self.url)).json(&json!({ "token": token }));
        self.parse(&self.send_often(request, 1).await?)
    }
}
