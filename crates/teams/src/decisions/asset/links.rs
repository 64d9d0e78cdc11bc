//! Keeps a task's name, tags and links in step with the assets that have the task as a version.

use sn17_core::TaskId;
use sn17_core::state::{Key, TaskState};
use sn17_core::transaction::{Decision, Transaction};
use sn17_wire::labels::{TAGS_MAX, is_same_tag};

use crate::decisions::asset::store;
use crate::decisions::pending::{self, NewLabels, Work};
use crate::model::asset::{Asset, Status, Version};
use crate::model::id::AssetId;
use crate::model::keys;
use crate::model::task::TaskWithMetadata;
use crate::model::task::metadata::VersionLink;

/// Saves an asset that a client has changed, with the pending work that lets the asset's tasks follow. `batch_tags` are the
/// tags of every task of the batch.
pub(crate) fn save(tx: &mut Transaction<'_>, asset: Asset, batch_tags: &[String]) -> Decision<Asset> {
    let before = tx.get(&keys::asset(asset.id))?;
    let before = before.unwrap_or_else(|| Asset { versions: Vec::new(), ..asset.clone() });
    // A task that this commit creates has its labels already.
    let is_created = |version: &Version| tx.creates(Key::Task(version.task));
    let earlier: Vec<&Version> = asset.versions.iter().filter(|version| !is_created(version)).collect();
    let adopts = earlier.iter().any(|version| !before.has_task(version.task));

    let [old_tags, mut new_tags] = [&before, &asset].map(|own| [&own.tags[..], &own.common_tags].concat());
    let removed_tags = Vec::from_iter(old_tags.iter().filter(|tag| !has_tag(&new_tags, tag)).cloned());
    if adopts {
        new_tags = [batch_tags, &new_tags].concat();
    } else {
        new_tags.retain(|tag| !has_tag(&old_tags, tag));
    }
    let is_renamed = adopts || before.values().name != asset.values().name;
    let labels = NewLabels { is_renamed, added_tags: new_tags, removed_tags };

    let has_other_choice = before.versions != asset.versions || before.is_removed != asset.is_removed;
    let depends_on_choice = |version: &&Version| version.is_shared || version.status == Status::Open;
    let choice_affects_tasks = has_other_choice && earlier.iter().any(depends_on_choice);
    let changes_tasks = labels != NewLabels::default() || choice_affects_tasks;
    if changes_tasks && !earlier.is_empty() {
        let labels = after_unfinished(tx, asset.id, labels)?;
        pending::add(tx, Work::Asset(asset.id, labels))?;
    }
    store::save(tx, asset)
}

/// Combines new labels with those that have not reached the asset's tasks yet.
fn after_unfinished(tx: &Transaction<'_>, id: AssetId, new: NewLabels) -> Decision<NewLabels> {
    let Some(Work::Asset(_, mut labels)) = tx.get(&pending::asset_key(id))?.map(|pending| pending.work)
    else {
        return Ok(new);
    };
    labels.is_renamed |= new.is_renamed;
    labels.added_tags.retain(|tag| !has_tag(&new.removed_tags, tag));
    add_tags(&mut labels.added_tags, &new.added_tags);
    add_tags(&mut labels.removed_tags, &new.removed_tags);
    Ok(labels)
}

/// Lets a task follow a change of the asset `changed`. Returns the task's assets.
///
/// The task belongs first to an asset that has last chosen the task, and has that asset's name. Links to deleted assets go.
pub fn follow(
    tx: &mut Transaction<'_>,
    id: TaskId,
    changed: AssetId,
    labels: &NewLabels,
) -> Decision<Vec<AssetId>> {
    let Some(mut task) = TaskWithMetadata::load(tx, id)? else { return Ok(Vec::new()) };
    let before = task.metadata.clone();
    let mut linked: Vec<(VersionLink, Asset)> = Vec::new();
    for link in &before.versions {
        let asset = store::load(tx, link.asset)?.filter(|asset| asset.has_task(id));
        linked.extend(asset.map(|asset| (*link, asset)));
    }
    linked.sort_by_key(|(_, asset)| {
        asset.is_removed || asset.versions.last().is_none_or(|last| last.task != id)
    });
    let metadata = &mut task.metadata;
    // An open task without links would count as a single task, which is always wanted.
    if !linked.is_empty() || task.item.state != TaskState::Open || metadata.miners_before_stop.is_some() {
        metadata.versions = linked.iter().map(|(link, _)| *link).collect();
    }
    if let Some((link, first)) = linked.first().filter(|(_, first)| first.is_named) {
        let has_new_first = before.versions.first() != Some(link);
        let is_first_renamed = labels.is_renamed && first.id == changed;
        if has_new_first || is_first_renamed {
            metadata.labels.name = Some(first.name.clone());
        }
    }
    metadata.labels.tags.retain(|tag| !has_tag(&labels.removed_tags, tag));
    add_tags(&mut metadata.labels.tags, &labels.added_tags);
    if *metadata != before {
        metadata.index(&task.item.prompt);
        task.save(tx)?;
    }
    Ok(linked.into_iter().map(|(link, _)| link.asset).collect())
}

pub(crate) fn has_tag(tags: &[String], tag: &str) -> bool {
    tags.iter().any(|known| is_same_tag(known, tag))
}

/// Adds the tags that are missing, as far as the limit allows.
pub fn add_tags(tags: &mut Vec<String>, more: &[String]) {
    for tag in more {
        if !has_tag(tags, tag) && tags.len() < TAGS_MAX {
            tags.push(tag.clone());
        }
    }
}
