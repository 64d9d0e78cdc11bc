//! Commits a submission with what its miner has reported.

use sn17_core::UnixMs;
use sn17_core::submit::{self, ReceivedSubmission, Submit, SubmitReply};
use sn17_teams::decisions::billing::PaidCalls;
use sn17_teams::decisions::queue::submissions as on_demand;
use sn17_teams::decisions::queue::submissions::SubmissionReport;
use sn17_teams::model::spending::Spent;
use sn17_wire::v1::Warning;

use crate::App;
use crate::billing::charge_calls;
use crate::miners::source_meshes::Announcement;
use crate::miners::verdicts::verdict_note;
use crate::ports::PortResult;
use crate::queue::follow_up::follow_up;
use crate::slowdown::current_slowdown;
use crate::transaction::{Committed, commit};

/// What a miner reports with a submission.
#[derive(Clone, Debug, Default)]
pub struct SubmitNotes {
    /// Set if a source mesh follows the submission.
    pub source_mesh: Option<Announcement>,
    /// Why the submission is empty.
    pub error: Option<String>,
    /// The paid calls, if the miner counts them.
    pub spent: Option<Spent>,
    /// What was substituted, thinned or dropped.
    pub warnings: Vec<Warning>,
}

pub(crate) async fn commit_submission(
    app: &App,
    submit: Submit,
    notes: &SubmitNotes,
    shift_secs: i64,
    now: UnixMs,
) -> PortResult<SubmitReply> {
    let Submit { hotkey, task, .. } = submit;
    let reported = notes.spent.filter(|spent| spent.task == task).map(|spent| spent.calls);
    let may_have_paid = reported.is_some() || submit.payload.is_some();
    // A scorer can end the task as soon as the submission is committed, and the waiting client then reads the cost.
    if may_have_paid && app.policy.presence_rules().is_some() {
        charge_calls(app, PaidCalls { hotkey, task, reported }).await;
    }
    let slowdown = current_slowdown(app).await;
    let delay_secs = slowdown.map_or(0, |slowdown| slowdown.delay_secs(app.random(), &app.policy));
    let received = ReceivedSubmission { submit, delay_secs, shift_secs, note: verdict_note(app, None) };
    let report = SubmissionReport {
        source_mesh: notes.source_mesh.as_ref().map(Announcement::hashed),
        error: notes.error.clone(),
        warnings: notes.warnings.clone(),
    };
    let Committed { reply, events } = commit(app, now, move |tx| match tx.policy.presence_rules() {
        Some(rules) => on_demand::receive(tx, &received, &report, rules),
        None => Ok(submit::receive(tx, &received)?.reply),
    })
    .await?;
    Box::pin(follow_up(app, events)).await;
    Ok(reply)
}
