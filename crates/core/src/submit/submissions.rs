//! Receives submissions, commits their verdicts, and sends overdue submissions to scoring again.

use crate::judging::ranking::Ranking;
use crate::ledger::{LoadSpec, View};
use crate::load::slowdown::Slowdown;
use crate::miner::shortfalls;
use crate::settle::{self, Finding, Remarks, ResendRule, SettleRule};
use crate::state::{Item, Key, Submission, SubmissionState};
use crate::submit::{self, Submit, SubmitReply, SubmitRule};
use crate::task::{Wait, first_result};
use crate::transaction::event::{Event, Stage};
use crate::transaction::{Decision, Transaction, written_by};
use crate::verdicts::{self, Note};
use crate::{Hotkey, TaskId, UnixMs};

/// A submission whose signature and payload the host has checked.
#[derive(Clone, Debug)]
pub struct ReceivedSubmission {
    pub submit: Submit,
    /// Added to the cooldown, because scoring is behind.
    pub delay_secs: u64,
    /// Moves the end of the cooldown, because the miner has returned in a crowd.
    pub shift_secs: i64,
    pub note: Note,
}

/// The outcome of scoring a submission.
#[derive(Clone, Debug)]
pub struct Settlement {
    pub task: TaskId,
    pub hotkey: Hotkey,
    /// When a worker started to score.
    pub began: UnixMs,
    /// Set while scoring is behind.
    pub slowdown: Option<Slowdown>,
    pub finding: Finding,
    pub remarks: Remarks,
    pub ranking: Option<Ranking>,
    pub note: Note,
}

/// Receives a submission (SB-1).
pub fn receive(tx: &mut Transaction<'_>, received: &ReceivedSubmission) -> Decision<SubmitReply> {
    let ReceivedSubmission { ref submit, delay_secs, shift_secs, ref note } = *received;
    let Submit { hotkey, task: id, .. } = *submit;
    let load = submit::load(hotkey, id);
    let view = tx.load(if submit.needs_scoring() { load } else { verdicts::load(load, hotkey) })?;
    let rule = SubmitRule { delay_secs, shift_secs };
    let step = rule.decide(view, submit, tx.now, tx.policy);
    let reply = tx.apply(verdicts::keeping(view, step, note, tx.now, tx.policy))?;
    if let SubmitReply::Taken { submission, again: false, .. } = &reply {
        tx.emit(Event::submitted(id, hotkey, submission));
        report_verdict(tx, view, id, hotkey, tx.now);
    }
    Ok(reply)
}

/// Commits the verdict on a submission. Returns false if the submission was settled before.
pub fn settle(tx: &mut Transaction<'_>, settlement: &Settlement) -> Decision<bool> {
    let Settlement { task: id, hotkey, began, ref slowdown, ref finding, ref remarks, ref ranking, ref note } =
        *settlement;
    let view = tx.load(verdicts::load(settle::load(id, hotkey), hotkey))?;
    let is_slowed = slowdown.as_ref().is_some_and(Slowdown::delays_miners);
    let rule = SettleRule {
        stacks_penalty: is_slowed,
        waives_threshold: remarks.is_placeholder && !tx.policy.rejects_by_placeholder_scores(),
        ..SettleRule::default()
    };
    let decide = |rule: SettleRule| rule.decide(view, (id, hotkey), finding, remarks, tx.now, tx.policy);
    let mut step = decide(rule);
    // Only the rule knows whether the result is accepted, and only then does the wait need the other miners' records.
    if let Some((Item::Task(task), (_, submission))) =
        written_by(&step, Key::Task(id)).zip(view.submission(id, &hotkey))
    {
        let extra_secs = first_result::extra_wait_secs(tx, task, hotkey, submission)?;
        let expects_no_more_miners = slowdown.as_ref().is_some_and(Slowdown::is_rationed)
            && first_result::is_trusted(tx, task, hotkey, submission);
        if extra_secs > 0 || expects_no_more_miners {
            let wait = Wait { extra_secs, expects_no_more_miners };
            step = decide(SettleRule { wait, ..rule });
        }
    }
    // The ranking is stored first, because the same step may end the task and pick its best result.
    if let Some(ranking) = ranking
        && tx.policy.judges_by_stored_metrics()
        && let Some(Item::Task(settled)) = written_by(&step, Key::Task(id))
        && settled.results.iter().any(|result| result.hotkey == hotkey)
        && let Some(mut task) = tx.task(id)?
    {
        task.metadata.rankings.insert(hotkey, ranking.clone());
        tx.put_metadata(&task)?;
    }
    let is_first = tx.apply(verdicts::keeping(view, step, note, tx.now, tx.policy))?;
    review_if_late(tx, view, id, hotkey, is_slowed)?;
    report_verdict(tx, view, id, hotkey, began);
    Ok(is_first)
}

/// Reviews the result that this decision has accepted, if its client's task no longer takes results.
fn review_if_late(
    tx: &mut Transaction<'_>,
    view: &View,
    id: TaskId,
    hotkey: Hotkey,
    is_slowed: bool,
) -> Decision<()> {
    let settled = tx.staged(Key::Submission(id, hotkey));
    let Some(Item::Submission(Submission { state: SubmissionState::Accepted(verdict), .. })) = settled else {
        return Ok(());
    };
    let Some((_, task)) = view.task(id).filter(|_| tx.staged(Key::Task(id)).is_none()) else { return Ok(()) };
    shortfalls::review_late_result(tx, id, task, (hotkey, verdict.score.min(1.0)), is_slowed)
}

/// Sends an overdue submission to scoring again. Returns false if the resend is postponed, or no longer needed.
pub fn resend(tx: &mut Transaction<'_>, id: TaskId, hotkey: Hotkey, is_behind: bool) -> Decision<bool> {
    let view = tx.load(LoadSpec::keys([Key::Submission(id, hotkey)]))?;
    let rule = ResendRule { is_behind, is_unlimited: !tx.policy.limits_wait_for_scores() };
    tx.apply(rule.decide(view, id, hotkey, tx.now, tx.policy))
}

/// Reports the verdict on the submission that this decision has settled, if any.
fn report_verdict(tx: &mut Transaction<'_>, view: &View, id: TaskId, hotkey: Hotkey, began: UnixMs) {
    let Some(Item::Submission(submission)) = tx.staged(Key::Submission(id, hotkey)) else { return };
    if matches!(submission.state, SubmissionState::Submitted { .. }) {
        return;
    }
    // A validator submits what one of its own miners has made.
    let maker = view.task(id).and_then(|(_, task)| task.loan(&hotkey)?.miner).unwrap_or(hotkey);
    let state = Box::new(submission.state.clone());
    let stage =
        Stage::Scored { began, queue_ms: began.ms_since(submission.submitted_at), at: tx.now, maker, state };
    tx.emit(Event::Stage { task: id, kind: submission.kind, stage });
}
