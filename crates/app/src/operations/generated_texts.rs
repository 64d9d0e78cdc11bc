//! When the network's language models write text prompts, and what the status says about those models.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use sn17_core::UnixMs;

use crate::App;
use crate::operations::switches::Mode;
use crate::ports::PortResult;
use crate::prompts::collector::prompt_shelf;
use crate::prompts::prompt_set::PromptSet;
use crate::records::Record;
use crate::roster::find_sessions;

/// The status forgets models that have not been called for this long.
const NOTE_SECS: u64 = 24 * 3600;

/// The state of the language models after their last calls.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct PromptModelsNote {
    pub at: UnixMs,
    /// The tokens that were used on the UTC day of `at`.
    pub tokens: u64,
    pub tokens_per_day: u64,
    /// What keeps a model from writing prompts, by the model's name.
    pub problems: BTreeMap<String, String>,
}

impl Record for PromptModelsNote {
    const KIND: &'static str = "prompt-models";

    fn expires(&self) -> Option<UnixMs> {
        Some(self.at.plus_secs(NOTE_SECS))
    }
}

impl App {
    /// False on an on-demand network, and during a pause.
    pub async fn gives_synthetic_tasks(&self) -> PortResult<bool> {
        Ok(self.policy.makes_duels() && self.switches().await?.mode == Mode::Running)
    }

    /// Whether more text prompts are worth paying for. Without miners, one full batch is enough.
    pub async fn wants_text_prompts(&self) -> PortResult<bool> {
        if !self.gives_synthetic_tasks().await? {
            return Ok(false);
        }
        Ok(count_active_miners(self, 1).await? > 0 || !has_full_batch(self).await?)
    }
}

/// Whether the built-in grammar writes some or all text prompts.
pub(crate) async fn uses_grammar(app: &App) -> PortResult<bool> {
    let has_own_texts = if app.prompt_set.is_some() {
        PromptSet(&*app.ports.blobs).index().await?.texts.count > 0
    } else {
        app.prompts.has_own_texts()
    };
    Ok(!has_own_texts && !has_full_batch(app).await?)
}

/// The grammar fills a smaller batch up to the policy's minimum.
async fn has_full_batch(app: &App) -> PortResult<bool> {
    let batch = prompt_shelf(app).await?.current;
    Ok(batch.is_some_and(|batch| batch.prompts as usize > app.policy.collector.batch_prompts_min))
}

/// Stops counting soon after `enough` miners.
pub(super) async fn count_active_miners(app: &App, enough: usize) -> PortResult<u64> {
    let now = app.now();
    let inactive_ms = app.policy.duels.inactive_secs.saturating_mul(1000);
    let active =
        find_sessions(app, enough, &|_, session| now.ms_since(session.last_pull) < inactive_ms).await?;
    Ok(active.len() as u64)
}
