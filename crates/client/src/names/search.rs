//! Finds the objects that have a name.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::Context as _;
use sn17_teams::model::asset::Status;
use sn17_teams::model::batch::responses::AssetBody;
use sn17_teams::model::file_name::folded;
use sn17_teams::model::id::AssetId;
use sn17_teams::model::library::folding::fold;
use sn17_wire::v1::TaskReply;

use super::object::{Need, Object, name_of};
use crate::api::error::CallError;
use crate::api::{Api, is_open};

/// The search also finds the name's words in prompts and tags. A name is resolved only if there are at most this many such tasks.
const CANDIDATES_MAX: usize = 2_000;
/// An asset learns of its task's end a moment later. It is read again up to this many times, after this pause.
const REREADS_MAX: u32 = 10;
const REREAD_PAUSE: Duration = Duration::from_millis(500);

pub(super) async fn by_asset_id(api: &Api, id: AssetId, need: Need) -> anyhow::Result<Object> {
    let asset = api.asset(id).await?;
    if need != Need::TrashedTask {
        return Object::of_asset(asset).with_context(|| {
            format!("every version of this asset is deleted; `sn17 objects restore {id}` restores one from the trash")
        });
    }
    let mut trashed = Vec::new();
    for version in asset.versions.iter().filter(|version| version.status == Status::Deleted) {
        trashed.extend(api.task_if_any(&version.task).await?.filter(|task| task.trashed_at.is_some()));
    }
    sort_for_restoring(&mut trashed);
    let task = trashed.into_iter().next().context("no version of this asset is in the trash")?;
    Ok(Object::Task(Box::new(task)))
}

/// Has one entry for each object that the command could mean.
pub(super) async fn by_name(api: &Api, text: &str, need: Need) -> anyhow::Result<Vec<Object>> {
    let name = comparable(text);
    let tasks = tasks_named(api, &name, need).await?;
    if need == Need::TrashedTask {
        return Ok(to_restore(tasks));
    }
    let assets = assets_of(api, &tasks, &name, need).await?;
    let mut matches: Vec<Object> = assets.into_iter().filter_map(Object::of_asset).collect();
    // A stored version may have a name of its own, which must not stand for another version.
    matches.retain(|object| {
        object.asset().is_some_and(|asset| comparable(&asset.name) == name)
            || tasks.iter().any(|task| task.id == object.task())
    });
    for task in tasks {
        if !matches.iter().filter_map(Object::asset).any(|asset| has_task(asset, &task.id)) {
            matches.push(Object::Task(Box::new(task)));
        }
    }
    let mut distinct: Vec<Object> = Vec::new();
    for object in matches {
        if !distinct.iter().any(|known| known.is_same_as(&object, need)) {
            distinct.push(object);
        }
    }
    Ok(distinct)
}

/// The network stores a name with single spaces.
fn comparable(name: &str) -> String {
    folded(&name.split_whitespace().collect::<Vec<_>>().join(" "))
}

fn has_task(asset: &AssetBody, task: &str) -> bool {
    asset.versions.iter().any(|version| version.task == task)
}

async fn tasks_named(api: &Api, name: &str, need: Need) -> anyhow::Result<Vec<TaskReply>> {
    // A search without words lists the whole library.
    anyhow::ensure!(
        !fold(name).trim().is_empty(),
        "`{name}` is not a task ID, and has no letter or digit to search for; `sn17 objects list` shows the IDs"
    );
    let mut filters = vec![("q", name.to_owned())];
    if need == Need::TrashedTask {
        filters.push(("trash", "only".to_owned()));
    }
    let mut found = api.find(&filters, CANDIDATES_MAX).await?;
    anyhow::ensure!(
        !found.has_more,
        "more than {CANDIDATES_MAX} objects mention `{name}`, so the name may not be unique; use the ID from \
         `sn17 objects list` or `sn17 batches show`"
    );
    found.tasks.retain(|task| comparable(name_of(task)) == name);
    Ok(found.tasks)
}

/// The trash has no current version, so one task stands for each asset.
fn to_restore(mut tasks: Vec<TaskReply>) -> Vec<Object> {
    sort_for_restoring(&mut tasks);
    let mut assets = BTreeSet::new();
    tasks.retain(|task| task.asset.clone().is_none_or(|asset| assets.insert(asset)));
    tasks.into_iter().map(Box::new).map(Object::Task).collect()
}

/// Undoes the latest deletion first, but a failed version must not hide an object that was deleted with it.
fn sort_for_restoring(tasks: &mut [TaskReply]) {
    tasks.sort_by_cached_key(|task| {
        Reverse((!task.results.is_empty(), task.trashed_at.clone(), task.version))
    });
}

async fn assets_of(api: &Api, tasks: &[TaskReply], name: &str, need: Need) -> anyhow::Result<Vec<AssetBody>> {
    let ids: BTreeSet<&str> = tasks.iter().filter_map(|task| task.asset.as_deref()).collect();
    let mut assets = Vec::new();
    for id in &ids {
        assets.extend(settled_asset(api, id.parse()?, tasks).await?);
    }
    // A task names only one of its assets, and that asset's batch may be deleted. Only the batches know the other assets.
    if assets.len() < ids.len() || assets.iter().any(|asset| may_hide_another(asset, need)) {
        for batch in api.batches(usize::MAX).await? {
            for asset in api.assets(batch.id, 0).await? {
                let is_new = assets.iter().all(|known| known.id != asset.id);
                if is_new && !asset.removed && comparable(&asset.name) == name {
                    assets.push(asset);
                }
            }
        }
    }
    Ok(assets)
}

/// Whether an asset that shares a version with this asset could make a difference to the command.
fn may_hide_another(asset: &AssetBody, need: Need) -> bool {
    let mut shared =
        asset.versions.iter().filter(|version| version.shared && version.status != Status::Deleted);
    shared.any(|version| need != Need::Task || asset.current != Some(version.number))
}

/// Waits until the asset knows which of `tasks` have ended, or a script's next command would get the previous version.
/// None if the asset's batch is deleted.
async fn settled_asset(api: &Api, id: AssetId, tasks: &[TaskReply]) -> anyhow::Result<Option<AssetBody>> {
    let mut rereads = 0;
    loop {
        let asset = match api.asset(id).await {
            Err(error) if CallError::of(&error).is_some_and(|call| call.is("not-found")) => return Ok(None),
            response => response?,
        };
        if rereads == REREADS_MAX || !is_behind(&asset, tasks) {
            return Ok(Some(asset));
        }
        rereads += 1;
        tokio::time::sleep(REREAD_PAUSE).await;
    }
}

fn is_behind(asset: &AssetBody, tasks: &[TaskReply]) -> bool {
    let mut open = asset.versions.iter().filter(|version| version.status == Status::Open);
    open.any(|version| tasks.iter().any(|task| task.id == version.task && !is_open(task)))
}
