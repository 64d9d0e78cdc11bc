//! The tools for batches and for the versions of their assets.

use std::path::PathBuf;
use std::sync::Arc;

use anyhow::Context as _;
use serde::Deserialize;
use sn17_program::terminal::printable;
use sn17_teams::model::batch::responses::RetryResponse;
use tokio::time::Instant;

use super::folder::Folder;
use super::several::{Advice, WORK, work_until};
use crate::api::Api;
use crate::api::batches::shorten_retries;
use crate::batches::{describe_batch, describe_batches};
use crate::list::run::{ListRun, Settings};
use crate::mesh::MeshArgs;
use crate::picture::path_of;
use crate::saved::Saved;
use crate::wording::counted;

const LISTED_BY_DEFAULT: usize = 20;

/// The arguments of `download_batch`.
#[derive(Debug, Deserialize)]
pub(super) struct BatchDownload {
    batch: String,
    folder: PathBuf,
    format: Option<String>,
    #[serde(flatten)]
    shape: MeshArgs,
}

impl BatchDownload {
    pub(super) async fn run(
        self,
        api: &Api,
        allowed: &Folder,
        cancelled: impl Future<Output = ()>,
    ) -> anyhow::Result<String> {
        let deadline = Instant::now() + WORK;
        let out = path_of(&self.folder).and_then(|path| allowed.inside(&path)).context("`folder`")?;
        let format = Saved::of_named(self.format.as_deref(), None, false, self.shape).context("`format`")?;
        let batch = api.find_batch(&self.batch).await.context("`batch`")?;
        let keeps_format = self.format.is_none() && self.shape == MeshArgs::default();
        let settings = Settings { keeps_format, ..Settings::default() };
        let saving = Arc::clone(&settings.saving);
        let mut run = ListRun::of_batch(api, batch, &out, format, settings).await?;
        let advice = Advice {
            tool: "download_batch",
            after_failures: "Some assets have no object; retry_batch tries them again.",
        };
        work_until(&mut run, &saving, deadline, cancelled, advice).await
    }
}

pub(super) async fn list(api: &Api, limit: Option<usize>) -> anyhow::Result<String> {
    Ok(describe_batches(&api.batches(limit.unwrap_or(LISTED_BY_DEFAULT)).await?))
}

pub(super) async fn show(api: &Api, batch: &str) -> anyhow::Result<String> {
    let batch = api.find_batch(batch).await.context("`batch`")?;
    Ok(describe_batch(&batch, &api.assets(batch.id, 0).await?))
}

pub(super) async fn cancel(api: &Api, batch: &str, running: bool) -> anyhow::Result<String> {
    let batch = api.find_batch(batch).await.context("`batch`")?;
    let batch = api.cancel_batch(batch.id, running).await?.batch;
    let note = if batch.counts.open > 0 { " Tasks that a generator has started will finish." } else { "" };
    Ok(format!("The batch is cancelled.{note}\n{}", describe_batches(&[batch])))
}

/// Creates no task unless `paid_calls` covers the first attempts. Retries get what is left of `paid_calls`.
pub(super) async fn retry(api: &Api, batch: &str, paid_calls: u64) -> anyhow::Result<String> {
    let id = api.find_batch(batch).await.context("`batch`")?.id;
    let RetryResponse { estimate, mut limit, .. } = api.estimate_retry(id).await?;
    if estimate.tasks == 0 {
        return Ok("No asset of this batch needs a retry.".to_owned());
    }
    let calls = estimate.at_most.calls;
    let excess = calls.saturating_sub(paid_calls);
    anyhow::ensure!(
        limit.as_mut().map_or(excess == 0, |limit| shorten_retries(limit, excess)),
        "nothing was retried. If the user agrees to the cost, call again with `paid_calls`: {calls}.\n{}: {}\n{}",
        counted(estimate.tasks, "asset"),
        printable(&estimate.summary),
        printable(&estimate.warnings.join(" "))
    );
    let rows = api.retry_batch(id, limit).await?;
    let retried = rows.iter().filter(|row| row.problem.is_none()).count();
    let mut lines = vec![format!("Retrying {}. show_batch reports the progress.", counted(retried, "asset"))];
    for row in &rows {
        if let Some(problem) = &row.problem {
            lines.push(printable(&format!("not retried: {}: {}", row.name, problem.detail)).into_owned());
        }
    }
    Ok(lines.join("\n"))
}
