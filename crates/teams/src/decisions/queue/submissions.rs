//! Extends the commits that receive and settle a submission with the records of an on-demand network.

use sn17_core::policy::OnDemandRules;
use sn17_core::settle::{self, Settled, Settlement};
use sn17_core::state::{Assignment, Key, Submission, Task};
use sn17_core::submit::{self, Receipt, ReceivedSubmission, Submit, SubmitReply};
use sn17_core::transaction::event::Event;
use sn17_core::transaction::{Decision, Transaction};
use sn17_core::{Hotkey, TaskId};
use sn17_wire::v1::Warning;

use crate::decisions::source_meshes::{self, AnnouncedMesh};
use crate::decisions::{ratings, warnings};
use crate::model::keys;
use crate::model::queue::parking::is_unfinished_holder;
use crate::model::queue::performance::Performance;
use crate::model::queue::presence::kind_of;
use crate::model::task::TaskWithMetadata;
use crate::model::task::metadata::MinerWarning;

/// What a miner reports with a submission.
#[derive(Clone, Debug)]
pub struct SubmissionReport {
    pub source_mesh: Option<AnnouncedMesh>,
    /// Why the submission is empty.
    pub error: Option<String>,
    pub warnings: Vec<Warning>,
}

/// Receives a submission. The same commit frees the miner and stores its report.
pub fn receive(
    tx: &mut Transaction<'_>,
    received: &ReceivedSubmission,
    report: &SubmissionReport,
    rules: &OnDemandRules,
) -> Decision<SubmitReply> {
    let submit = &received.submit;
    let Submit { hotkey, task: id, .. } = *submit;
    prefetch_records(tx, submit, report)?;
    let Receipt { reply, ended, task } = submit::receive(tx, received)?;
    if let Some(ended) = &ended {
        free_miner(tx, submit, ended, rules)?;
        store_report(tx, submit, report)?;
        // A job that has expired says nothing about the generator, so it causes neither a backoff nor a loss (OD-7).
        let has_expired = submit.payload.is_none()
            && report.warnings.iter().any(|warning| warning.code == warnings::JOB_GONE);
        if let SubmitReply::Taken { submission, again: false, .. } = &reply
            && !has_expired
        {
            update_performance(tx, (id, hotkey), submission, task.as_ref())?;
        }
    }
    if !submit.needs_scoring() {
        tx.emit(Event::TaskNeedsReview(id));
    }
    Ok(reply)
}

/// Commits the verdict on a submission, and adds the verdict to the miner's performance.
pub fn settle(tx: &mut Transaction<'_>, settlement: &Settlement) -> Decision<Option<Settled>> {
    let Settlement { task: id, hotkey, .. } = *settlement;
    tx.prefetch([keys::performance(hotkey).name()])?;
    let settled = settle::settle(tx, settlement)?;
    if let Some(Settled { submission, task, .. }) = &settled {
        update_performance(tx, (id, hotkey), submission, task.as_ref())?;
    }
    tx.emit(Event::TaskNeedsReview(id));
    Ok(settled)
}

/// Loads the records ahead of the items, so that the items are read once.
fn prefetch_records(tx: &Transaction<'_>, submit: &Submit, report: &SubmissionReport) -> Decision<()> {
    let Submit { hotkey, task: id, .. } = *submit;
    let mut names = vec![keys::miner_status(hotkey).name()];
    if submit.needs_scoring() {
        names.extend(report.source_mesh.map(|_| keys::source_meshes(id).name()));
    } else {
        names.push(keys::performance(hotkey).name());
        names.extend(report.error.as_ref().map(|_| keys::generator_errors(id).name()));
    }
    tx.prefetch(names)?;
    if !report.warnings.is_empty() {
        TaskWithMetadata::load(tx, id)?;
    }
    Ok(())
}

fn free_miner(
    tx: &mut Transaction<'_>,
    request: &Submit,
    assignment: &Assignment,
    rules: &OnDemandRules,
) -> Decision<()> {
    let key = keys::miner_status(request.hotkey);
    let Some(status) = tx.get(&key)? else { return Ok(()) };
    let mut status = status.done_with(request.task, tx.now, rules);
    status.failures.note_finished(request.task);
    status.attempts.note(request.payload.is_none());
    if request.payload.is_some() {
        status.failures.note_object(kind_of(&assignment.prompt));
        status.last_object = Some(tx.now);
    }
    tx.put(&key, &status)
}

fn store_report(tx: &mut Transaction<'_>, submit: &Submit, report: &SubmissionReport) -> Decision<()> {
    let Submit { hotkey, task: id, .. } = *submit;
    if let Some(mesh) = report.source_mesh.filter(|_| submit.needs_scoring()) {
        source_meshes::announce(tx, id, hotkey, mesh)?;
    }
    if let Some(error) = report.error.clone().filter(|_| submit.payload.is_none()) {
        let errors = tx.get(&keys::generator_errors(id))?.unwrap_or_default();
        tx.put(&keys::generator_errors(id), &errors.with(hotkey, error, tx.now))?;
    }
    if report.warnings.is_empty() || !tx.task(id)?.is_some_and(|item| is_unfinished_holder(item, hotkey)) {
        return Ok(());
    }
    let Some(mut task) = TaskWithMetadata::load(tx, id)? else { return Ok(()) };
    task.metadata.warnings.retain(|earlier| earlier.hotkey != hotkey);
    for Warning { code, message, .. } in report.warnings.iter().cloned() {
        warnings::record(&mut task, MinerWarning { hotkey, code, message });
    }
    task.save_metadata(tx)
}

/// Adds a submission to the miner's performance, if the submission counts. `changed` is the task as the submission has left it.
fn update_performance(
    tx: &mut Transaction<'_>,
    (id, hotkey): (TaskId, Hotkey),
    submission: &Submission,
    changed: Option<&Task>,
) -> Decision<()> {
    let view = tx.load_keys([Key::Session(hotkey)])?;
    let has_left = view.session(&hotkey).is_none();
    if has_left || !Performance::counts(view.task(id).map(|(_, task)| task), submission) {
        return Ok(());
    }
    let performance = tx.get(&keys::performance(hotkey))?.unwrap_or_default().with(submission);
    ratings::finish_attempt(tx, id, changed, hotkey, performance)
}
