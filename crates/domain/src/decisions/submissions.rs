//! Receives and settles submissions, together with the records of the miner and the task.

use sn17_core::internal::{ResendRule, SettleRule, SubmitRule};
use sn17_core::ledger::{Change, Step, View, Write};
use sn17_core::on_demand::Performance;
use sn17_core::on_demand::attendance::kind_of;
use sn17_core::on_demand::parking::is_unfinished_holder;
use sn17_core::policy::OnDemandRules;
use sn17_core::settle::{self, Finding, Remarks};
use sn17_core::state::{Assignment, Item, Key};
use sn17_core::submit::{self, Submit, SubmitReply};
use sn17_core::verdicts::{self, Note};
use sn17_core::{Hotkey, TaskId, UnixMs};
use sn17_wire::history::verdict_of;
use sn17_wire::ss58;
use sn17_wire::status::SettledSubmission;
use sn17_wire::v1::Warning;

use crate::decisions::source_meshes::{self, AnnouncedMesh};
use crate::decisions::{ratings, warnings};
use crate::model::event::{Event, Stage};
use crate::model::ranking::Ranking;
use crate::model::stored::keys;
use crate::model::task::metadata::MinerWarning;
use crate::transaction::{Decision, Transaction, is_commit};

/// A submission with what its miner reported.
#[derive(Clone, Debug)]
pub struct ReceivedSubmission {
    pub submit: Submit,
    pub source_mesh: Option<AnnouncedMesh>,
    /// Why the submission is empty.
    pub error: Option<String>,
    pub warnings: Vec<Warning>,
    /// Added to the cooldown, because scoring is behind.
    pub delay_secs: u64,
    pub note: Note,
}

/// The outcome of scoring a submission.
#[derive(Clone, Debug)]
pub struct Settlement {
    pub task: TaskId,
    pub hotkey: Hotkey,
    /// When a worker started to score.
    pub began: UnixMs,
    /// Whether cooldowns currently include a delay.
    pub is_slowed: bool,
    pub finding: Finding,
    pub remarks: Remarks,
    pub ranking: Option<Ranking>,
    pub note: Note,
}

/// Receives a submission (SB-1). On demand, the same commit frees the miner and stores its report.
pub fn receive(tx: &mut Transaction<'_>, received: &ReceivedSubmission) -> Decision<SubmitReply> {
    let request = &received.submit;
    let Submit { hotkey, task: id, .. } = *request;
    let rules = tx.regime.presence_rules();
    if rules.is_some() {
        prefetch_records(tx, received)?;
    }
    let load = submit::load(hotkey, id);
    let view = tx.load(if request.needs_scoring() { load } else { verdicts::load(load, hotkey) })?;
    let held = view.session(&hotkey).and_then(|(_, session)| session.assignment.as_ref());
    let rule = SubmitRule { delay_secs: received.delay_secs, tolerates_clock_rollback: rules.is_some() };
    let step = rule.decide(view, request, tx.now, tx.policy);
    let step = verdicts::keeping(view, step, &received.note, tx.now, tx.policy);
    let ended_assignment = held.filter(|_| is_commit(&step));
    let reply = tx.apply(step)?;

    if let SubmitReply::Taken { submission, again: false, .. } = &reply {
        tx.emit(Event::submitted(id, hotkey, submission));
        report_verdict(tx, view, id, hotkey, tx.now);
    }
    let Some(rules) = rules else { return Ok(reply) };
    if let Some(assignment) = ended_assignment {
        free_miner(tx, request, assignment, rules)?;
        store_report(tx, received)?;
        update_performance(tx, view, id, hotkey)?;
    }
    if !request.needs_scoring() {
        tx.emit(Event::TaskNeedsReview(id));
    }
    Ok(reply)
}

/// Commits the verdict on a submission. Returns false if the submission was settled before.
pub fn settle(tx: &mut Transaction<'_>, settlement: &Settlement) -> Decision<bool> {
    let Settlement { task: id, hotkey, began, is_slowed, ref finding, ref remarks, ref ranking, ref note } =
        *settlement;
    let tracks_miners = tx.regime.presence_rules().is_some();
    tx.prefetch(tracks_miners.then(|| keys::performance(hotkey).name()))?;
    let view = tx.load(verdicts::load(settle::load(id, hotkey), hotkey))?;
    let rule = SettleRule {
        stacks_penalty: is_slowed,
        waives_threshold: remarks.is_placeholder && !tx.regime.rejects_by_placeholder_scores(),
    };
    let step = rule.decide(view, (id, hotkey), finding, remarks, tx.now, tx.policy);
    // The ranking is stored first, because the same step may end the task and pick its best result.
    if let Some(ranking) = ranking
        && tx.regime.judges_by_stored_metrics()
        && adds_result(&step, hotkey)
        && let Some(mut task) = tx.task(id)?
    {
        task.metadata.rankings.insert(hotkey, ranking.clone());
        tx.put_metadata(&task)?;
    }
    let is_first = tx.apply(verdicts::keeping(view, step, note, tx.now, tx.policy))?;
    report_verdict(tx, view, id, hotkey, began);
    if tracks_miners {
        update_performance(tx, view, id, hotkey)?;
        tx.emit(Event::TaskNeedsReview(id));
    }
    Ok(is_first)
}

/// Whether a settling step accepts this miner's result for a client's task.
fn adds_result(step: &Step<bool>, hotkey: Hotkey) -> bool {
    let has_result = |write: &Write| matches!(&write.change, Change::Put(Item::Task(task), _) if task.results.iter().any(|result| result.hotkey == hotkey));
    matches!(step, Step::Commit { writes, .. } if writes.iter().any(has_result))
}

/// Sends an overdue submission to scoring again, or gives up on the submission. Returns whether it did either.
/// No submission is given up while scoring `is_behind`.
pub fn resend(
    tx: &mut Transaction<'_>,
    id: TaskId,
    hotkey: Hotkey,
    note: &Note,
    is_behind: bool,
) -> Decision<bool> {
    let view = tx.load(verdicts::load(settle::load(id, hotkey), hotkey))?;
    let rule = ResendRule { is_behind, is_unlimited: !tx.regime.limits_wait_for_scores() };
    let step = rule.decide(view, id, hotkey, tx.now, tx.policy);
    let was_overdue = tx.apply(verdicts::keeping(view, step, note, tx.now, tx.policy))?;
    report_verdict(tx, view, id, hotkey, tx.now);
    Ok(was_overdue)
}

/// Loads the records ahead of the items, so that the items are read once.
fn prefetch_records(tx: &Transaction<'_>, received: &ReceivedSubmission) -> Decision<()> {
    let Submit { hotkey, task: id, .. } = received.submit;
    let mut names = vec![keys::miner_status(hotkey).name()];
    if received.submit.needs_scoring() {
        names.extend(received.source_mesh.map(|_| keys::source_meshes(id).name()));
    } else {
        names.push(keys::performance(hotkey).name());
        names.extend(received.error.as_ref().map(|_| keys::generator_errors(id).name()));
    }
    tx.prefetch(names)?;
    if !received.warnings.is_empty() {
        tx.task(id)?;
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

fn store_report(tx: &mut Transaction<'_>, received: &ReceivedSubmission) -> Decision<()> {
    let Submit { hotkey, task: id, .. } = received.submit;
    if let Some(mesh) = received.source_mesh.filter(|_| received.submit.needs_scoring()) {
        source_meshes::announce(tx, id, hotkey, mesh)?;
    }
    if let Some(error) = received.error.clone().filter(|_| received.submit.payload.is_none()) {
        let errors = tx.get(&keys::generator_errors(id))?.unwrap_or_default();
        tx.put(&keys::generator_errors(id), &errors.with(hotkey, error, tx.now))?;
    }
    if received.warnings.is_empty()
        || !tx.task_item(id)?.is_some_and(|item| is_unfinished_holder(item, hotkey))
    {
        return Ok(());
    }
    let Some(mut task) = tx.task(id)? else { return Ok(()) };
    task.metadata.warnings.retain(|earlier| earlier.hotkey != hotkey);
    for Warning { code, message, .. } in received.warnings.iter().cloned() {
        warnings::record(&mut task, MinerWarning { hotkey, code, message });
    }
    tx.put_metadata(&task)
}

/// Adds the submission that this decision has settled, if any, to the miner's performance.
fn update_performance(tx: &mut Transaction<'_>, view: &View, id: TaskId, hotkey: Hotkey) -> Decision<()> {
    let Some(Item::Submission(submission)) = tx.staged(Key::Submission(id, hotkey)) else { return Ok(()) };
    let has_left = view.session(&hotkey).is_none();
    if has_left || !Performance::counts(view, id, submission) {
        return Ok(());
    }
    let performance = tx.get(&keys::performance(hotkey))?.unwrap_or_default().with(submission);
    ratings::finish_attempt(tx, id, hotkey, performance)
}

/// Reports the verdict on the submission that this decision has settled, if any.
fn report_verdict(tx: &mut Transaction<'_>, view: &View, id: TaskId, hotkey: Hotkey, began: UnixMs) {
    let Some(Item::Submission(submission)) = tx.staged(Key::Submission(id, hotkey)) else { return };
    let Some((verdict, reason)) = verdict_of(&submission.state) else { return };
    let scored = submission.state.verdict();
    // A validator submits what one of its own miners has made.
    let maker = view.task(id).and_then(|(_, task)| task.loan(&hotkey)?.miner).unwrap_or(hotkey);
    let settled = Box::new(SettledSubmission {
        time: tx.now.secs(),
        task: id.to_string(),
        miner: ss58::encode(&maker),
        verdict: verdict.to_owned(),
        score: scored.map(|scored| scored.score),
        models: scored.map(|scored| scored.models.name().to_owned()),
        reason: reason.cloned(),
    });
    let stage = Stage::Scored { began, queue_ms: began.ms_since(submission.submitted_at), settled };
    tx.emit(Event::Stage { task: id, kind: submission.kind, stage });
}
