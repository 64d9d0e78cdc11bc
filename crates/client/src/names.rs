//! Resolves what a user gives for an object: a task's ID or URL, an asset's ID, or a unique name.

mod ambiguity;
mod object;
mod search;

use anyhow::Context as _;
use sn17_program::terminal::printable;
use sn17_teams::model::asset::MeshSettings;
use sn17_teams::model::batch::responses::AssetBody;
use sn17_teams::model::file_name::folded;
use sn17_teams::model::id::AssetId;
use sn17_wire::v1::TaskReply;

use crate::api::error::CallError;
use crate::api::new_task::TaskRequest;
use crate::api::{Api, task_id};
use object::{Need, Object};

/// The task that a user's text stands for.
#[derive(Debug, Default)]
pub(crate) struct Target {
    pub(crate) task: String,
    /// The object's file name without an extension. None for a task's ID, whose download scripts rely on.
    pub(crate) file: Option<String>,
    /// None for a task's ID.
    mesh: Option<MeshSettings>,
    /// Tells the user which version the text stands for. None for a task's ID.
    pub(crate) note: Option<String>,
    asset: Option<AssetId>,
    given: String,
}

impl Target {
    /// For a command that saves the object.
    pub(crate) async fn to_save(api: &Api, text: &str) -> anyhow::Result<Self> {
        Self::find(api, text, Need::File).await
    }

    /// For a command that adds a version.
    pub(crate) async fn to_repeat(api: &Api, text: &str) -> anyhow::Result<Self> {
        Self::find(api, text, Need::Asset).await
    }

    async fn find(api: &Api, text: &str, need: Need) -> anyhow::Result<Self> {
        if task_id(text).is_ok() {
            return Ok(Self { task: text.to_owned(), ..Self::default() });
        }
        let object = Box::pin(find_object(api, text, need)).await?;
        let note = printable(&object.note()).into_owned();
        eprintln!("{note}");
        Ok(Self {
            task: object.task().to_owned(),
            file: Some(object.file()),
            mesh: Some(object.mesh()),
            note: Some(note),
            asset: object.asset().map(|asset| asset.id),
            given: text.to_owned(),
        })
    }

    /// The size and the other settings of the named asset, or else of the asset that `task` is a version of.
    pub(crate) async fn mesh_settings(&self, api: &Api, task: &TaskReply) -> anyhow::Result<MeshSettings> {
        let Some(asset) = task.asset.as_ref().filter(|_| self.mesh.is_none()) else {
            return Ok(self.mesh.unwrap_or_default());
        };
        match api.asset(asset.parse()?).await {
            // A deleted batch leaves tasks whose asset is gone.
            Err(error) if CallError::of(&error).is_some_and(|call| call.status == Some(404)) => {
                Ok(MeshSettings::default())
            }
            asset => Ok(asset?.mesh),
        }
    }

    /// The request for the next version.
    pub(crate) fn repetition(&self, same_seed: bool, prompt: Option<&str>) -> anyhow::Result<TaskRequest> {
        let request = TaskRequest::repeating(&self.task, same_seed, prompt)?;
        Ok(if self.file.is_some() { request.by_name(&self.given, self.asset) } else { request })
    }
}

/// For a command that concerns only the task. A task's ID or URL is returned as it is, without a request.
pub(crate) async fn find_task(api: &Api, text: &str) -> anyhow::Result<String> {
    Ok(Target::find(api, text, Need::Task).await?.task)
}

/// Resolves every text before the caller changes anything.
pub(crate) async fn find_tasks(api: &Api, texts: &[String]) -> anyhow::Result<Vec<String>> {
    find_each(api, texts, Need::Task).await
}

/// Like [`find_task`], but looks for a name in the trash.
pub(crate) async fn find_trashed_task(api: &Api, text: &str) -> anyhow::Result<String> {
    Ok(Target::find(api, text, Need::TrashedTask).await?.task)
}

pub(crate) async fn find_trashed_tasks(api: &Api, texts: &[String]) -> anyhow::Result<Vec<String>> {
    find_each(api, texts, Need::TrashedTask).await
}

async fn find_each(api: &Api, texts: &[String], need: Need) -> anyhow::Result<Vec<String>> {
    let mut tasks = Vec::new();
    for text in texts {
        let Target { task, file, .. } = Target::find(api, text, need).await?;
        if file.is_none() || !tasks.contains(&task) {
            tasks.push(task);
        }
    }
    Ok(tasks)
}

/// Within a batch, an asset is also found by its file name.
pub(crate) async fn find_asset(api: &Api, text: &str, batch: Option<&str>) -> anyhow::Result<AssetBody> {
    let text = text.trim();
    if let Ok(id) = text.parse() {
        return api.asset(id).await;
    }
    if let Some(batch) = batch {
        return find_in_batch(api, text, batch).await;
    }
    let task = if task_id(text).is_ok() {
        api.task_now(text).await?
    } else {
        match Box::pin(find_object(api, text, Need::Asset)).await? {
            Object::Asset { asset, .. } => return Ok(*asset),
            Object::Task(task) => *task,
        }
    };
    let asset = task
        .asset
        .context("this task is in no batch and has no other versions; `sn17 make --again` adds a version")?;
    api.asset(asset.parse()?).await
}

async fn find_in_batch(api: &Api, text: &str, batch: &str) -> anyhow::Result<AssetBody> {
    let batch = api.find_batch(batch).await?;
    let mut found = api.assets(batch.id, 0).await?;
    let name = folded(text);
    found.retain(|asset| {
        let has_task = asset.versions.iter().any(|version| version.task == text);
        folded(&asset.name) == name || folded(&asset.file) == name || has_task
    });
    if found.len() > 1 {
        let choices: Vec<String> =
            found.iter().map(|asset| format!("{} ({})", asset.id, asset.file)).collect();
        anyhow::bail!("several assets are named `{text}`; use one of these IDs: {}", choices.join(", "));
    }
    found.pop().with_context(|| {
        format!("the batch has no asset `{text}`; `sn17 batches show {}` lists its assets", batch.id)
    })
}

/// `text` is an asset's ID or a name.
async fn find_object(api: &Api, text: &str, need: Need) -> anyhow::Result<Object> {
    // Reports a wrong URL or key at once, without retries.
    anyhow::ensure!(
        api.account().await?.library.is_some(),
        "{text} is not a task ID, and this network has no names: it is a competition"
    );
    if let Ok(id) = text.trim().parse() {
        return search::by_asset_id(api, id, need).await;
    }
    let mut objects = search::by_name(api, text, need).await?;
    if objects.len() > 1 {
        anyhow::bail!(ambiguity::message(api, text, &objects, need).await);
    }
    if objects.is_empty() && need == Need::TrashedTask {
        // This search only improves the message, so its failure does not matter.
        let in_library = Box::pin(search::by_name(api, text, Need::Task)).await.unwrap_or_default();
        anyhow::ensure!(
            in_library.is_empty(),
            "{text} is in the library, not in the trash, so there is nothing to restore; to download it, pass its \
             name to `sn17 make --task`"
        );
    }
    objects.pop().with_context(|| not_found(text, need))
}

fn not_found(text: &str, need: Need) -> String {
    let advice = if need == Need::TrashedTask {
        "no object in the trash has that name; `sn17 objects list --trash` lists the trash"
    } else {
        "no object has that name; `sn17 objects list WORDS` searches the library, and with --trash the trash"
    };
    format!("{text} is not a task ID, and {advice}")
}
