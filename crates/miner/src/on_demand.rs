//! A miner's rounds in a network on demand. It says why it cannot work, and hands back a task that it cannot begin.

mod attempt;
mod images;
pub(crate) mod network;
mod readiness;
mod running;
mod shift;

use std::time::Duration;

use sn17_core::TaskId;
use sn17_teams::decisions::failure::Failure;
use sn17_teams::model::paid_job::Demand;
use sn17_teams::model::report::Report;
use sn17_wire::synapse::ProtocolTask;
use tokio::time::Instant;

use crate::ending::Ending;
use crate::events::Event;
use crate::link::{LinkError, Pulled, SubmitNotes, now_secs};
use crate::moment::Moment;
use crate::open_jobs::Purpose;
use crate::requests::tell;
use crate::rules::Rules;
use crate::thinning::FullObject;
use crate::{precheck, troubles};
use attempt::Outcome;
use network::{Delivery, Network};
use readiness::NextPull;
use shift::assigned_task;

pub(crate) use shift::{Memory, Shift, task_ids};

/// Minimum time between the starts of two pulls that bring no task.
const IDLE_PULL_GAP: Duration = Duration::from_millis(500);
/// A paused miner checks its generator this often, and says that it is still there.
const PAUSED_PULL_GAP: Duration = Duration::from_secs(4);
/// An idle miner tries this often to cancel a job that its service has not confirmed as cancelled.
const CANCEL_AGAIN_AFTER: Duration = Duration::from_secs(30);

/// What a round has come to.
pub(crate) struct Round {
    /// The time until the next one.
    pub(crate) rest: Duration,
    pub(crate) has_submitted: bool,
    /// Whether the miner has worked on a task, as opposed to waiting for a task or for the end of a pause.
    pub(crate) had_task: bool,
}

impl Round {
    const AFTER_WORK: Self = Self { rest: Duration::ZERO, has_submitted: false, had_task: true };

    const fn idle(rest: Duration) -> Self {
        Self { rest, has_submitted: false, had_task: false }
    }
}

impl<N: Network> Shift<'_, N> {
    /// The result is for [`Self::act_on`].
    pub(crate) async fn pull(
        &self,
        pull: &NextPull,
    ) -> Result<(Option<tokio::sync::SemaphorePermit<'_>>, Pulled), LinkError> {
        self.link.pull_in_turn(self.turns, self.generator, pull.is_heartbeat, &pull.report, self.report).await
    }

    /// `began` is when the pull began. `turn` is dropped once the generator is free.
    pub(crate) async fn act_on(
        &self,
        pulled: Pulled,
        turn: impl Sized,
        pull: &NextPull,
        began: Instant,
        memory: &mut Memory,
        rules: &Rules,
    ) -> Result<Round, LinkError> {
        let report = &pull.report;
        memory.unreported = None;
        let assigned = assigned_task(&pulled);
        memory.jobs.note_response(report, assigned, &pulled.withdrawn_jobs);
        let Some((id, task)) = assigned.zip(pulled.reply.task.as_ref()) else {
            if let Some(id) = report.resumes.filter(|_| pulled.is_withdrawn == Some(true)) {
                // The network may have forgotten the task without anybody cancelling it.
                self.generator.keep_fetched_files(&self.own_id(id));
                self.withdraw(id, memory).await;
            }
            let rest = self.without_task(&pulled, pull, began, memory).await;
            return Ok(self.idle_round(rest, pull.purpose, memory));
        };
        let is_resumed = report.resumes == Some(id);
        let demand = self.demand_of(&pulled, id);
        if demand == Demand::Gone {
            self.withdraw(id, memory).await;
        }
        let waits_for_end_of_pause = is_stopped(report) && !is_resumed;
        // The response to a heartbeat has no prompt.
        let only_keeps = pull.is_heartbeat || memory.jobs.holds(id) || waits_for_end_of_pause;
        if demand == Demand::Gone || only_keeps {
            memory.idle_since = None;
            return Ok(self.idle_round(self.paused_rest(memory, began), pull.purpose, memory));
        }
        let was_idle = memory.idle_since.take().is_some();
        self.generator.release_unpaid(self.prefix, Some(&self.own_id(id))).await;

        (self.report)(Event::Pulled(task));
        // Else a generator that has gone down meanwhile would seem to have failed on this task.
        if was_idle
            && !is_resumed
            && let Some(pause) = self.check(memory).await
        {
            memory.setbacks.note(id, Failure::NotStarted, pause);
            return Ok(Round::AFTER_WORK);
        }
        match self.attempt(id, task, &pulled.inputs, demand, memory).await {
            Outcome::Submit(ending, notes) => {
                drop(turn);
                return self.hand_in(id, task, ending, notes, memory, rules).await;
            }
            Outcome::Running => {
                memory.jobs.hold(id);
                memory.unreported = self.spent_on(id);
            }
            Outcome::Unfinished => {
                memory.unreported = self.spent_on(id).filter(|spent| spent.calls > 0);
                self.generator.release_unpaid(&self.own_id(id), None).await;
            }
            Outcome::Withdrawn => self.withdraw(id, memory).await,
        }
        Ok(Round::AFTER_WORK)
    }

    /// Cancels and forgets the job of a task that takes no object.
    async fn withdraw(&self, id: TaskId, memory: &mut Memory) {
        (self.report)(Event::Failed("the task is gone, so nothing more is paid for it".to_owned()));
        memory.unreported = self.spent_on(id);
        self.generator.release(&self.own_id(id), None).await;
        memory.jobs.close(id);
    }

    /// `rest` is the time until a pull for a new task. Running jobs need heartbeats meanwhile.
    fn idle_round(&self, rest: Duration, purpose: Purpose, memory: &mut Memory) -> Round {
        if !memory.jobs.has_running() {
            return Round::idle(rest);
        }
        if purpose == Purpose::NewTask {
            memory.jobs.ask_queue_in(rest);
        }
        let until_pull =
            if memory.jobs.is_full(self.room(memory)) { Duration::MAX } else { memory.jobs.queue_due_in() };
        Round::idle(until_pull.min(self.heartbeat_interval()))
    }

    /// Returns the time until the next pull for a new task.
    async fn without_task(
        &self,
        pulled: &Pulled,
        pull: &NextPull,
        began: Instant,
        memory: &mut Memory,
    ) -> Duration {
        let is_stopped = is_stopped(&pull.report);
        let was_cleared_lately = memory.idle_since.is_some_and(|since| since.elapsed() < CANCEL_AGAIN_AFTER);
        if !was_cleared_lately {
            self.generator.release_unpaid(self.prefix, None).await;
            memory.idle_since = Some(Moment::now());
        }
        let asked = Duration::from_secs(pulled.reply.cooldown_until.saturating_sub(now_secs()));
        let rest = if is_stopped {
            memory.idle_since = None;
            self.paused_rest(memory, began)
        } else {
            IDLE_PULL_GAP.saturating_sub(began.elapsed())
        };
        rest.max(asked)
    }

    fn paused_rest(&self, memory: &Memory, began: Instant) -> Duration {
        if memory.logged.is_none() {
            return IDLE_PULL_GAP.saturating_sub(began.elapsed());
        }
        let gap = PAUSED_PULL_GAP.min(self.heartbeat_interval());
        memory.setbacks.time_left().map_or(gap, |left| left.min(gap))
    }

    async fn hand_in(
        &self,
        id: TaskId,
        task: &ProtocolTask,
        mut ending: Ending,
        mut notes: SubmitNotes,
        memory: &mut Memory,
        rules: &Rules,
    ) -> Result<Round, LinkError> {
        let original = ending.take_original().map(|glb| self.outbox.store(&task.id, glb));
        if N::IS_STEPWISE
            && let Some(original) = original.as_ref().filter(|original| !original.is_saved())
        {
            // The journal keeps the paid file, so that a later step can store the mesh.
            self.outbox.remove(original);
            memory.jobs.resume_in(id, PAUSED_PULL_GAP);
            return Ok(Round { rest: PAUSED_PULL_GAP, ..Round::AFTER_WORK });
        }
        notes.source_mesh = original.as_ref().map(|original| original.announcement());
        notes.spent = self.spent_on(id);
        // The next pull says it again, since the network takes a submission even if it cannot count its calls.
        memory.unreported = notes.spent;
        let mut full_spz = Vec::new();
        if let Ending::Object(spz, _) = &mut ending {
            full_spz = std::mem::take(spz);
            *spz = precheck::fitted(full_spz.clone(), &rules.submissions).await;
        }
        let has_source_mesh = original.is_some();
        let full =
            FullObject { generator: self.generator, task_id: &task.id, spz: &full_spz, has_source_mesh };
        let delivery = Delivery { task, ending: &mut ending, notes, full: &full, rules: &rules.submissions };
        let submission = self.link.deliver(delivery, self.report);
        let answer = self.with_heartbeats(&self.report_keeping(Some(id)), Box::pin(submission)).await;
        if let Some(original) = original {
            self.outbox.submitted(original, answer.as_ref().ok().and_then(|answer| answer.ticket.clone()));
        }
        let answer = answer?;
        // Until the network has taken it, a restart or a refusal brings the same task again, and the object is paid for.
        if !answer.is_ignored() {
            self.generator.release(&self.own_id(id), None).await;
            memory.jobs.close(id);
        } else if self.has_paid_job(id) {
            memory.jobs.resume_in(id, PAUSED_PULL_GAP);
        }
        tell(troubles::note(&mut memory.watch, &ending, &answer), &self.report);
        let cooldown = Duration::from_secs(answer.cooldown_until.saturating_sub(now_secs()));
        // The next pull tells of a longer cooldown, and lifts one that comes of a clock that was set back.
        let rest = if answer.is_ignored() { PAUSED_PULL_GAP } else { cooldown.min(PAUSED_PULL_GAP) };
        Ok(Round { rest, has_submitted: true, had_task: true })
    }
}

/// Whether the miner takes no task at all.
fn is_stopped(report: &Report) -> bool {
    report.pause.as_ref().is_some_and(|pause| pause.only.is_none())
}
