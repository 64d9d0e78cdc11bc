//! What the status says about the models that generate the prompts of synthetic tasks.

use serde::{Deserialize, Serialize};
use sn17_core::prompts::generated_images::GeneratedImages;

use crate::App;
use crate::operations::generated_texts::PromptModelsNote;
use crate::ports::PortResult;
use crate::records::ONLY;

const DAY_SECS: u64 = 24 * 3600;

/// The use of a daily budget, in tokens or in requests for images.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ModelUsage {
    pub used_today: u64,
    pub per_day: u64,
    pub problems: Vec<String>,
}

pub(super) async fn prompt_models(app: &App) -> PortResult<Option<ModelUsage>> {
    let Some(note) = app.record::<PromptModelsNote>(ONLY).await? else { return Ok(None) };
    let is_today = note.at.secs() / DAY_SECS == app.now().secs() / DAY_SECS;
    Ok(Some(ModelUsage {
        used_today: if is_today { note.tokens } else { 0 },
        per_day: note.tokens_per_day,
        problems: note.problems.iter().map(|(model, problem)| format!("{model}: {problem}")).collect(),
    }))
}

pub(super) async fn image_model(app: &App) -> PortResult<Option<ModelUsage>> {
    let Some(images) = app.record::<GeneratedImages>(ONLY).await? else { return Ok(None) };
    Ok(Some(ModelUsage {
        used_today: images.requests_today(app.now()).into(),
        per_day: images.requests_per_day.into(),
        problems: Vec::from_iter(images.problem),
    }))
}
