//! Follows another prompt collector.
//!
//! The fetched prompts join this network's own collector. Its batches already reach every host, survive a restart, and are
//! rewritten before their blobs expire.

use sn17_core::prompts::collector::{CollectorRules, Refresh};
use sn17_core::record::RecordKey;
use sn17_teams::model::id::hex_hash;

use crate::App;
use crate::ports::PortResult;
use crate::prompts::collector::{prompt_shelf, publish_batch, sift};
use crate::transaction::transact;

/// Maximum length of a logged error, which can quote the collector's response.
const ERROR_CHARS_MAX: usize = 500;

impl App {
    /// Awaits `fetch` if a request to the collector at `url` is due, and publishes a batch with the fetched prompts. Call it
    /// just before [`App::refresh_prompts`], which then has no second batch to write.
    ///
    /// # Errors
    /// Those of the ports. A failure of the collector is only logged.
    pub async fn follow_collector(
        &self,
        url: &str,
        fetch: impl Future<Output = Result<Vec<String>, String>> + Send,
    ) -> PortResult<()> {
        let (now, rules) = (self.now(), self.policy.collector);
        let id = hex_hash(&[url.as_bytes()]);
        let refresh: Refresh = self.record(&id).await?.unwrap_or_default();
        if !refresh.is_due(now, &rules) || !claim_attempt(self, &id).await? {
            return Ok(());
        }
        let published = match fetch.await.and_then(|received| usable_prompts(self, &received)) {
            Ok(prompts) => publish_fetched(self, &prompts).await?,
            Err(error) => {
                let error: String = error.chars().take(ERROR_CHARS_MAX).collect();
                tracing::warn!(
                    error,
                    rules.retry_secs,
                    "cannot follow the collector; the current prompts stay in use"
                );
                0
            }
        };
        if rules.takes(published) {
            self.update_record(&id, move |stored: Option<Refresh>| {
                let stored = stored.unwrap_or_default();
                Some(Refresh { received_at: stored.received_at.max(Some(now)), ..stored })
            })
            .await?;
        }
        Ok(())
    }
}

/// Records an attempt if one is still due. Returns `true` to only one of several overlapping sweeps.
async fn claim_attempt(app: &App, id: &str) -> PortResult<bool> {
    let (now, rules) = (app.now(), app.policy.collector);
    let key = RecordKey::new(id);
    transact(app, move |tx| {
        let stored: Option<Refresh> = tx.get(&key)?;
        let refresh = stored.unwrap_or_default();
        let is_due = refresh.is_due(now, &rules);
        if is_due {
            tx.put(&key, &Refresh { tried_at: Some(now), ..refresh })?;
        }
        Ok(is_due)
    })
    .await
}

/// The collector is not trusted, so its prompts pass the same filters as a generator's.
fn usable_prompts(app: &App, received: &[String]) -> Result<Vec<String>, String> {
    let rules = app.policy.collector;
    let whole_batch = CollectorRules { submission_prompts_max: rules.batch_prompts_max, ..rules };
    let (usable, _) = sift(received, &whole_batch, &app.policy.prompts);
    if usable.is_empty() || !rules.takes(usable.len()) {
        return Err(format!(
            "{} of {} received prompts are usable, and the policy's collector.batch_prompts_min is {}",
            usable.len(),
            received.len(),
            rules.batch_prompts_min
        ));
    }
    Ok(usable)
}

/// Returns the number of prompts, or 0 if another process published a batch first.
async fn publish_fetched(app: &App, prompts: &[String]) -> PortResult<usize> {
    tracing::info!(prompts = prompts.len(), "fetched prompts from the collector");
    let shelf = prompt_shelf(app).await?;
    Ok(publish_batch(app, shelf, prompts).await?.map_or(0, |_| prompts.len()))
}
