//! Finds the saved rows about which people have chosen, or changed their minds, since the last run.

use std::collections::{BTreeMap, BTreeSet};

use sn17_core::UnixMs;
use sn17_wire::v1::{TaskReply, timestamp};

use super::item::Item;
use super::journal::Choice;
use crate::api::{Api, task_id};

/// The tasks of those rows. A list may have thousands, so it searches for decided tasks instead of asking about each.
pub(super) async fn changed_tasks(api: &Api, items: &[Item]) -> anyhow::Result<BTreeSet<String>> {
    let saved: BTreeMap<&String, &Choice> = items
        .iter()
        .filter_map(|item| item.job.object.as_ref())
        .map(|object| (&object.task, &object.choice))
        .collect();
    let mut changed = BTreeSet::new();
    // An id begins with its task's time.
    let Some(oldest) = saved.keys().next() else {
        return Ok(changed);
    };
    let mut decided = decided_since(api, oldest).await?;
    for (id, noted) in saved {
        let task = match decided.remove(id) {
            // Either its choices were withdrawn, or the task is gone and the row stays as it is.
            None if noted.is_made => api.task_if_any(id).await?,
            found => found,
        };
        if task.is_some_and(|task| Choice::of(&task) != *noted) {
            changed.insert(id.clone());
        }
    }
    Ok(changed)
}

/// The decided tasks from the day of this one on, by id.
async fn decided_since(api: &Api, oldest: &str) -> anyhow::Result<BTreeMap<String, TaskReply>> {
    // The first 48 bits of a UUID of version 7.
    let created_ms = u64::try_from(task_id(oldest)?.0 >> 80)?;
    let time = timestamp(UnixMs(created_ms));
    let day = time.split('T').next().unwrap_or_default();
    let found = api.find(&[("choice", "decided".to_owned()), ("since", day.to_owned())], usize::MAX).await?;
    Ok(found.tasks.into_iter().map(|task| (task.id.clone(), task)).collect())
}
