//! Decides which warnings a task has. `docs/clients/reference.md` lists the codes.

use sn17_core::policy::Policy;
use sn17_core::state::{Priority, Task, TaskResult, TaskState};
use sn17_core::{Hotkey, TaskId, UnixMs};

use crate::model::generator_errors::GeneratorErrors;
use crate::model::library::filing::LATE_SECS_MAX;
use crate::model::queue::parking::takes_late_object;
use crate::model::spending::has_paid;
use crate::model::task::TaskWithMetadata;
use crate::model::task::metadata::{MeshGap, MinerWarning, TaskMetadata};

/// With an empty submission: the service has deleted the paid job.
pub const JOB_GONE: &str = "job_gone";
pub const RESULT_PENDING: &str = "result_pending";
pub const SEED_IGNORED: &str = "seed_ignored";
pub const SEED_UNSUPPORTED: &str = "seed_unsupported";
pub const SOURCE_MESH_MISSING: &str = "source_mesh_missing";
const SOURCE_MESH_DELAYED: &str = "source_mesh_delayed";
const FEWER_RESULTS: &str = "fewer_results";
const GENERATOR_FAILED: &str = "generator_failed";
const RESULT_MISSING: &str = "result_missing";

/// A source mesh usually follows its result within seconds, but its check shares the scoring queue.
const MESH_DELAYED_SECS: u64 = 3600;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TaskWarning {
    pub code: String,
    pub message: String,
    /// `None` if the warning applies to the whole task.
    pub hotkey: Option<Hotkey>,
}

/// Adds a miner's warning to a task. An ignored seed is worth a warning only if the client chose the seed.
pub(crate) fn record(task: &mut TaskWithMetadata, warning: MinerWarning) {
    let metadata = &mut task.metadata;
    let is_about_seed = [SEED_IGNORED, SEED_UNSUPPORTED].contains(&warning.code.as_str());
    if is_about_seed && !metadata.unseeded.contains(&warning.hotkey) {
        metadata.unseeded.push(warning.hotkey);
    }
    let is_relevant = !is_about_seed || task.item.seed.is_some();
    if is_relevant && !metadata.warnings.contains(&warning) {
        metadata.warnings.push(warning);
    }
}

/// Records why miners added no result to a task that is ending, if the client counted on their results.
pub(crate) fn record_missing_results(
    task: &mut TaskWithMetadata,
    missing: Vec<(Hotkey, String)>,
    policy: &Policy,
) {
    let requested = requested_results(task.item.copies, &task.metadata);
    let lacks_requested = requested.is_some_and(|requested| {
        task.item.results.len() < requested && !is_open_ended(requested, &task.metadata, policy)
    });
    // A batch's estimate counts a result from every generator.
    if !lacks_requested && task.item.priority != Priority::Batch {
        return;
    }
    for (hotkey, obstacle) in missing {
        // A paid job has the warning `result_pending`.
        if !has_paid(&task.metadata.charges, hotkey) {
            let message = missing_result_message(&obstacle);
            record(task, MinerWarning { hotkey, code: RESULT_MISSING.to_owned(), message });
        }
    }
}

fn missing_result_message(obstacle: &str) -> String {
    format!("the task has no result from this generator, which {obstacle}")
}

/// The seed that a miner was given, unless its generator ignored the seed.
pub fn used_seed(id: TaskId, task: &Task, metadata: &TaskMetadata, hotkey: &Hotkey) -> Option<u32> {
    task.seed_for(id, hotkey).filter(|_| !metadata.unseeded.contains(hotkey))
}

/// Whether a pending source mesh is at least `secs` late. Time before the task's end does not count, because the upload waits
/// for the score.
pub fn is_mesh_late(task: &Task, pending_since: UnixMs, secs: u64, now: UnixMs) -> bool {
    task.state.ended().is_some_and(|ended| now >= ended.max(pending_since).plus_secs(secs))
}

/// Whether [`of_task`] needs the generators' errors. Ordinary tasks save that read.
pub fn needs_generator_errors(task: &Task, metadata: &TaskMetadata) -> bool {
    unmet_request(task, metadata).is_some() && failed_miners(task).next().is_some()
}

pub fn of_task(
    task: &Task,
    metadata: &TaskMetadata,
    errors: &GeneratorErrors,
    now: UnixMs,
    policy: &Policy,
) -> Vec<TaskWarning> {
    let mut warnings = shortfall_warnings(task, metadata, errors, policy);
    for MinerWarning { hotkey, code, message } in metadata.warnings.iter().cloned() {
        let came_late = code == RESULT_MISSING && task.results.iter().any(|result| result.hotkey == hotkey);
        if !came_late {
            warnings.push(TaskWarning { code, message, hotkey: Some(hotkey) });
        }
    }
    warnings.extend(doubts(task));
    warnings
        .extend(metadata.mesh_gaps.iter().filter_map(|(hotkey, gap)| mesh_warning(task, *hotkey, gap, now)));
    warnings.extend(pending_results(task, metadata, now));
    warnings
}

fn doubts(task: &Task) -> Vec<TaskWarning> {
    let mut warnings = Vec::new();
    for &TaskResult { hotkey, ref ranking, .. } in &task.results {
        for doubt in ranking.iter().flat_map(|ranking| &ranking.doubts) {
            let (code, message) = (doubt.code().to_owned(), doubt.message());
            warnings.push(TaskWarning { code, message, hotkey: Some(hotkey) });
        }
    }
    warnings
}

pub fn has_pending_result(task: &Task, metadata: &TaskMetadata, now: UnixMs) -> bool {
    pending_results(task, metadata, now).next().is_some()
}

/// The paid jobs that may still add a result to an ended task. Ordering the task again would pay twice.
fn pending_results(task: &Task, metadata: &TaskMetadata, now: UnixMs) -> impl Iterator<Item = TaskWarning> {
    let is_recent = task.state.ended().is_some_and(|ended| now < ended.plus_secs(LATE_SECS_MAX));
    let may_grow = is_recent && takes_late_object(task);
    let unfinished = task.holders.iter().filter(move |holder| may_grow && !holder.finished);
    unfinished.filter(|holder| has_paid(&metadata.charges, holder.hotkey)).map(|holder| TaskWarning {
        code: RESULT_PENDING.to_owned(),
        message: "a paid job has not delivered yet; its result is added to this task if it arrives"
            .to_owned(),
        hotkey: Some(holder.hotkey),
    })
}

fn mesh_warning(task: &Task, hotkey: Hotkey, gap: &MeshGap, now: UnixMs) -> Option<TaskWarning> {
    let (code, message) = match gap {
        MeshGap::Refused(reason) => (
            SOURCE_MESH_MISSING,
            format!("the network rejected the source mesh ({reason}); ask the miner's operator for the file"),
        ),
        MeshGap::Overdue => (
            SOURCE_MESH_MISSING,
            "the miner has not uploaded the source mesh in time; use the mesh that is rebuilt from the splats".to_owned(),
        ),
        MeshGap::Pending(since) if is_mesh_late(task, *since, MESH_DELAYED_SECS, now) => (
            SOURCE_MESH_DELAYED,
            "the source mesh was announced over an hour ago and is not available; check that its miner is running".to_owned(),
        ),
        MeshGap::Pending(_) => return None,
    };
    Some(TaskWarning { code: code.to_owned(), message, hotkey: Some(hotkey) })
}

fn shortfall_warnings(
    task: &Task,
    metadata: &TaskMetadata,
    errors: &GeneratorErrors,
    policy: &Policy,
) -> Vec<TaskWarning> {
    let Some(requested) = unmet_request(task, metadata) else { return Vec::new() };
    let failures = failed_miners(task).count();
    let cause = match failures {
        0 if is_open_ended(requested, metadata, policy) => return Vec::new(),
        0 => "no other generator delivered before the task ended".to_owned(),
        1 => "1 generator failed or had its result rejected".to_owned(),
        _ => format!("{failures} generators failed or had their results rejected"),
    };
    let message = format!("the task has {} of {requested} requested results: {cause}", task.results.len());
    let mut warnings = vec![TaskWarning { code: FEWER_RESULTS.to_owned(), message, hotkey: None }];
    for hotkey in failed_miners(task) {
        let (code, message) = match errors.of(hotkey) {
            Some(error) => (GENERATOR_FAILED, format!("the generator failed: {error}")),
            None => (RESULT_MISSING, missing_result_message("delivered no object that was accepted")),
        };
        warnings.push(TaskWarning { code: code.to_owned(), message, hotkey: Some(hotkey) });
    }
    warnings
}

/// Clients send the maximum to mean "every generator", however few the network has.
fn is_open_ended(requested: usize, metadata: &TaskMetadata, policy: &Policy) -> bool {
    metadata.allowed_miners.is_empty() && requested >= usize::from(policy.tasks.copies)
}

/// The number of results that the client requested, by count or by naming miners.
fn requested_results(copies: u8, metadata: &TaskMetadata) -> Option<usize> {
    let requested = match metadata.allowed_miners.len() {
        0 => usize::from(metadata.requested_results?),
        named => named,
    };
    Some(requested.min(usize::from(copies)))
}

/// The number of requested results, if the task succeeded with fewer.
fn unmet_request(task: &Task, metadata: &TaskMetadata) -> Option<usize> {
    let requested = requested_results(task.copies, metadata)?;
    (matches!(task.state, TaskState::Success { .. }) && task.results.len() < requested).then_some(requested)
}

fn failed_miners(task: &Task) -> impl Iterator<Item = Hotkey> {
    let finished = task.holders.iter().filter(|holder| holder.finished).map(|holder| holder.hotkey);
    finished.filter(|hotkey| task.results.iter().all(|result| result.hotkey != *hotkey))
}
