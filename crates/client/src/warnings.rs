//! What was substituted, thinned or dropped, by the network or by this client.

use sn17_program::terminal::printable;
use sn17_teams::decisions::warnings::{SEED_IGNORED, SEED_UNSUPPORTED, SOURCE_MESH_MISSING};
use sn17_wire::v1::{Original, TaskReply, Warning};

use crate::api::Api;
use crate::wording::maker;

pub(crate) const EXPORT_FAILED: &str = "export_failed";
pub(crate) const INPUT_IGNORED: &str = "input_ignored";

/// The message, after the name of the generator that it concerns.
pub(crate) fn attributed(task: &TaskReply, warning: &Warning) -> String {
    match &warning.hotkey {
        Some(hotkey) => format!("{}: {}", maker(task, hotkey), warning.message),
        None => warning.message.clone(),
    }
}

/// A warning as one line without terminal escapes.
pub(crate) fn line(message: &str) -> String {
    format!("warning: {}", printable(message))
}

pub(crate) fn lines<'a>(task: &TaskReply, warnings: impl IntoIterator<Item = &'a Warning>) -> Vec<String> {
    warnings.into_iter().map(|warning| line(&attributed(task, warning))).collect()
}

pub(crate) fn print<'a>(task: &TaskReply, warnings: impl IntoIterator<Item = &'a Warning>) {
    for line in lines(task, warnings) {
        eprintln!("{line}");
    }
}

/// Whether a source mesh is still being uploaded or checked. Its refusal would add a warning to a task that has ended.
pub(crate) fn may_grow(task: &TaskReply) -> bool {
    let of_refused = task.refused.iter().filter_map(|refused| refused.original.as_ref());
    task.originals.values().chain(of_refused).any(|Original { ready, .. }| !ready)
}

/// The task's current warnings. Falls back to the known warnings, because a failed request must not fail a finished download.
pub(crate) async fn latest(api: &Api, task: &TaskReply) -> Vec<Warning> {
    if may_grow(task)
        && let Ok(current) = api.task_now(&task.id).await
    {
        return current.warnings;
    }
    task.warnings.clone()
}

/// The seed of this miner's result. `None` if its generator did not use the task's seed.
pub(crate) fn used_seed(task: &TaskReply, hotkey: &str) -> Option<u32> {
    let is_unused = task.warnings.iter().any(|warning| {
        [SEED_IGNORED, SEED_UNSUPPORTED].contains(&warning.code.as_str())
            && warning.hotkey.as_deref() == Some(hotkey)
    });
    task.seeds.get(hotkey).copied().or(task.seed).filter(|_| !is_unused)
}

/// Whether this miner's generator made a source mesh that the network does not have.
pub(crate) fn lacks_source_mesh(task: &TaskReply, hotkey: &str) -> bool {
    task.warnings.iter().any(|warning| {
        warning.code == SOURCE_MESH_MISSING
            && warning.hotkey.as_ref().is_none_or(|affected| affected == hotkey)
    })
}
