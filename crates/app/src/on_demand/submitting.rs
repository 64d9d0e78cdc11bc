//! The records that change with a submission, and with its verdict.

use futures_util::future::try_join;
use sn17_core::ledger::{LoadSpec, Step, View};
use sn17_core::on_demand::{GeneratorErrors, Performance};
use sn17_core::policy::OnDemandRules;
use sn17_core::spending::Spent;
use sn17_core::submit::{Submit, SubmitReply};
use sn17_core::{Hotkey, TaskId, UnixMs};
use sn17_domain::miner::status::MinerStatus;
use sn17_wire::v1::Warning;

use crate::App;
use crate::files::originals::Announcement;
use crate::ports::{Joined, PortResult};
use crate::records::{RecordWrite, Slot, retrying};
use crate::transact::Work;

/// What a miner says with a submission.
#[derive(Clone, Debug, Default)]
pub struct SubmitNotes {
    /// The generator's own mesh, if that will follow.
    pub original: Option<Announcement>,
    /// Why the submission is empty.
    pub error: Option<String>,
    /// Its paid calls, if it keeps track of them.
    pub spent: Option<Spent>,
    /// What was substituted, thinned or dropped.
    pub warnings: Vec<Warning>,
}

impl App {
    /// Runs the decision on a submission. If that takes it, the same commit frees the miner and keeps its notes.
    pub(crate) async fn submit_on_demand(
        &self,
        request: &Submit,
        notes: &SubmitNotes,
        now: UnixMs,
        load: LoadSpec,
        decide: impl Fn(&View) -> Step<SubmitReply> + Clone + Send + Sync + 'static,
        rules: &OnDemandRules,
    ) -> PortResult<SubmitReply> {
        let (hotkey, task) = (request.hotkey, request.task);
        let attempt = || async {
            let records = self.records_of_submission(request, notes, now, rules);
            let (records, performance) = try_join(records, self.miner_slot(hotkey)).await?;
            let decide = decide.clone();
            let joined = move |view: &View| {
                join_performance(decide(view), records.clone(), &performance, view, task, hotkey)
            };
            self.transact_joined(Work::Other, now, load.clone(), joined).await
        };
        let Noted { reply, has_forfeits } = retrying(attempt).await?;
        let reported = notes.spent.filter(|spent| spent.task == task).map(|spent| spent.calls);
        let may_have_paid = reported.is_some() || request.payload.is_some();
        if may_have_paid && matches!(reply, SubmitReply::Taken { .. }) {
            self.count_calls(hotkey, task, reported, true).await;
        }
        if has_forfeits {
            self.rate_forfeits_after_commit(hotkey).await;
        }
        if !request.needs_scoring() {
            self.review_after_commit(task).await;
        }
        Ok(reply)
    }

    /// Runs the decision that settles a submission. The same commit adds it to its miner's performance.
    pub(crate) async fn settle_on_demand(
        &self,
        work: Work,
        (task, hotkey): (TaskId, Hotkey),
        now: UnixMs,
        load: LoadSpec,
        decide: impl Fn(&View) -> Step<bool> + Clone + Send + Sync + 'static,
    ) -> PortResult<bool> {
        let attempt = || async {
            let performance = self.miner_slot(hotkey).await?;
            let decide = decide.clone();
            let joined = move |view: &View| {
                join_performance(decide(view), Vec::new(), &performance, view, task, hotkey)
            };
            self.transact_joined(work, now, load.clone(), joined).await
        };
        let Noted { reply: is_first, has_forfeits } = retrying(attempt).await?;
        if has_forfeits {
            self.rate_forfeits_after_commit(hotkey).await;
        }
        self.review_after_commit(task).await;
        Ok(is_first)
    }

    async fn records_of_submission(
        &self,
        request: &Submit,
        notes: &SubmitNotes,
        now: UnixMs,
        rules: &OnDemandRules,
    ) -> PortResult<Vec<RecordWrite>> {
        let (hotkey, task) = (request.hotkey, request.task);
        let mut records = Vec::new();
        let attendance = self.miner_slot::<MinerStatus>(hotkey).await?;
        if let Some(old) = &attendance.value {
            let mut new = old.done_with(task, now, rules);
            self.note_submission(&mut new.failures, request).await?;
            records.push(attendance.put(&new));
        }
        if let Some(original) = notes.original.as_ref().filter(|_| request.needs_scoring()) {
            records.extend(self.announcing_write(task, hotkey, original).await?);
        }
        if let Some(error) = notes.error.clone().filter(|_| request.payload.is_none()) {
            let errors: Slot<GeneratorErrors> = self.slot(task.to_string()).await?;
            records.push(errors.put(&errors.value.clone().unwrap_or_default().with(hotkey, error, now)));
        }
        records.extend(self.warnings_write(task, hotkey, &notes.warnings).await?);
        Ok(records)
    }
}

/// A decision's reply, and whether its commit leaves forfeits to rate.
struct Noted<R> {
    reply: R,
    has_forfeits: bool,
}

/// Joins `records` to a step, and the miner's performance if the step adds to that.
fn join_performance<R>(
    step: Step<R>,
    mut records: Vec<RecordWrite>,
    performance: &Slot<Performance>,
    view: &View,
    task: TaskId,
    hotkey: Hotkey,
) -> Step<Joined<Noted<R>>> {
    let new = performance.value.clone().unwrap_or_default().after(&step, view, task, hotkey);
    let has_forfeits = new.as_ref().is_some_and(Performance::has_forfeits);
    records.extend(new.map(|new| performance.put(&new)));
    step.map(|reply| Joined { reply: Noted { reply, has_forfeits }, records })
}
