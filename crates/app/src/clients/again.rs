//! Builds a request that repeats a task with the same settings.

use std::collections::BTreeMap;

use bytes::Bytes;
use sn17_core::state::{Prompt, Task};
use sn17_core::{TaskId, ss58};
use sn17_teams::decisions::asset::repeats;
use sn17_teams::decisions::asset::versions::Predecessor;
use sn17_teams::decisions::warnings;
use sn17_teams::model::id::AssetId;
use sn17_teams::model::task::metadata::TaskMetadata;
use sn17_wire::inputs::View;

use crate::files::blobs::whole;
use crate::library::metadata::metadata_of;
use crate::ports::PortError;
use crate::transaction::transact;
use crate::{AddTask, App, Caller, LoadedPrompt};

/// The seed of a repeated task.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AgainSeed {
    /// The seed of the best result, or the first miner's seed if there is no result.
    Same,
    New,
    /// The seed in the task's request, if the request had a seed.
    Requested,
}

/// Why a task cannot be repeated.
#[derive(Debug, thiserror::Error)]
pub enum AgainError {
    #[error("there is no such task")]
    NoTask,
    #[error("the task's image has expired: create a new task with the image")]
    NoPicture,
    #[error(
        "the generator of the task's best result did not use a known seed: repeat the task with a new seed"
    )]
    NoSeed,
    #[error(transparent)]
    Port(#[from] PortError),
}

impl App {
    /// A request with the task's prompt, views, options, number of results, labels and allowed miners. The webhook and the deliveries are
    /// omitted: they may belong to another API key, and the deliveries would overwrite the first task's files.
    pub async fn request_like(
        &self,
        caller: &Caller,
        id: TaskId,
        seed: AgainSeed,
    ) -> Result<AddTask, AgainError> {
        let task = self.task_of(caller, id).await?.ok_or(AgainError::NoTask)?;
        let metadata = metadata_of(self, id, &task).await?;
        let seed = match seed {
            AgainSeed::Same => used_seed(id, &task, &metadata)?,
            AgainSeed::New => None,
            AgainSeed::Requested => task.seed,
        };
        let prompt = match &task.prompt {
            Prompt::Text(text) => LoadedPrompt::Text(text.clone()),
            Prompt::Image { .. } => LoadedPrompt::Image(load_view(self, &task, View::Front).await?),
        };
        let mut views = BTreeMap::new();
        for view in metadata.inputs.views.keys().copied() {
            views.insert(view, load_view(self, &task, view).await?);
        }
        let has_default_count =
            metadata.requested_results.is_none() && task.copies == self.policy.tasks.copies;
        let mut request = AddTask {
            views,
            generator_options: metadata.inputs.options.clone(),
            results: (!has_default_count).then_some(task.copies),
            seed,
            ..AddTask::new(prompt, task.origin)
        };
        if self.policy.has_entries() {
            request.options.miners =
                metadata.requested_miners().iter().map(|miner| ss58::encode(&miner.hotkey)).collect();
            request.options.labels = metadata.labels;
            request.predecessor = Some(Predecessor { task: id, asset: None, retry: None });
        }
        Ok(request)
    }

    /// Makes a request of [`Self::request_like`] the next version of an asset. `None` selects the task's first asset.
    pub async fn repeat_for_asset(
        &self,
        caller: &Caller,
        request: &mut AddTask,
        asset: Option<AssetId>,
    ) -> Result<(), AgainError> {
        let Some(predecessor) = &mut request.predecessor else { return Ok(()) };
        predecessor.asset = asset;
        let (caller, predecessor) = (caller.clone(), predecessor.clone());
        let generators =
            transact(self, move |tx| repeats::generators_of_repeat(tx, &caller, &predecessor)).await?;
        if let Some(generators) = generators {
            request.results = u8::try_from(generators.len()).ok();
            request.options.miners = generators;
        }
        Ok(())
    }

    /// The most memory that the images of [`Self::request_like`] take.
    pub async fn image_bytes_like(&self, caller: &Caller, id: TaskId) -> Result<usize, AgainError> {
        let task = self.task_of(caller, id).await?.ok_or(AgainError::NoTask)?;
        let images = match task.prompt {
            Prompt::Text(_) => 0,
            Prompt::Image { .. } => 1 + metadata_of(self, id, &task).await?.inputs.views.len(),
        };
        Ok(images * self.policy.tasks.image_bytes_max)
    }
}

async fn load_view(app: &App, task: &Task, view: View) -> Result<Bytes, AgainError> {
    let image = app.view_image(task, view).await?.ok_or(AgainError::NoPicture)?;
    Ok(whole(image, view.name(), app.policy.tasks.image_bytes_max as u64, |_| true).await?)
}

pub(super) fn used_seed(id: TaskId, task: &Task, metadata: &TaskMetadata) -> Result<Option<u32>, AgainError> {
    match task.best() {
        Some(best) => {
            warnings::used_seed(id, task, metadata, &best.hotkey).map(Some).ok_or(AgainError::NoSeed)
        }
        // Without a result there is nothing to reproduce, so any seed will do.
        None => Ok(task.holders.first().map_or(task.seed, |first| task.seed_for(id, &first.hotkey))),
    }
}
