//! Lists what a library contains: its tasks, batches and assets.

use std::collections::BTreeMap;

use sn17_teams::model::batch::responses::{AssetBody, BatchSummary};
use sn17_teams::model::id::AssetId;
use sn17_wire::v1::TaskReply;

use crate::api::Api;
use crate::api::error::CallError;

#[derive(Debug, Default)]
pub(super) struct Catalogue {
    /// Oldest first, so that the oldest of several objects with one name gets the plain name.
    pub(super) task_ids: Vec<String>,
    pub(super) batches: BTreeMap<String, BatchSummary>,
    pub(super) assets: BTreeMap<String, AssetBody>,
}

impl Catalogue {
    pub(super) async fn load(api: &Api, with_trash: bool) -> anyhow::Result<Self> {
        let mut tasks = api.find(&[], usize::MAX).await?.tasks;
        if with_trash {
            tasks.extend(api.find(&[("trash", "only".to_owned())], usize::MAX).await?.tasks);
        }
        tasks.sort_by(|one, other| (&one.created_at, &one.id).cmp(&(&other.created_at, &other.id)));
        // A task that is trashed between the two searches is in both.
        tasks.dedup_by(|one, other| one.id == other.id);
        let mut catalogue =
            Self { task_ids: tasks.iter().map(|task| task.id.clone()).collect(), ..Self::default() };
        // Only a network that stores batches gives a task an asset.
        if tasks.iter().any(|task| task.asset.is_some()) {
            catalogue.load_batches(api).await?;
            catalogue.load_other_assets(api, &tasks).await?;
        }
        Ok(catalogue)
    }

    async fn load_batches(&mut self, api: &Api) -> anyhow::Result<()> {
        for batch in api.batches(usize::MAX).await? {
            let assets = unless_deleted(api.assets(batch.id, 0).await)?.unwrap_or_default();
            self.assets.extend(assets.into_iter().map(|asset| (asset.id.to_string(), asset)));
            self.batches.insert(batch.id.to_string(), batch);
        }
        Ok(())
    }

    /// Loads the assets that began as single tasks.
    async fn load_other_assets(&mut self, api: &Api, tasks: &[TaskReply]) -> anyhow::Result<()> {
        let ids = tasks.iter().filter(|task| task.batch.is_none()).filter_map(|task| task.asset.as_ref());
        for id in ids {
            if let Ok(asset_id) = id.parse::<AssetId>()
                && !self.assets.contains_key(id)
                && let Some(asset) = unless_deleted(api.asset(asset_id).await)?
            {
                self.assets.insert(id.clone(), asset);
            }
        }
        Ok(())
    }

    pub(super) fn batch_of(&self, task: &TaskReply) -> Option<&BatchSummary> {
        self.batches.get(task.batch.as_ref()?)
    }

    pub(super) fn asset_of(&self, task: &TaskReply) -> Option<&AssetBody> {
        self.assets.get(task.asset.as_ref()?)
    }
}

fn unless_deleted<T>(response: anyhow::Result<T>) -> anyhow::Result<Option<T>> {
    match response {
        Err(error) if CallError::of(&error).is_some_and(|call| call.is("not-found")) => Ok(None),
        response => response.map(Some),
    }
}
