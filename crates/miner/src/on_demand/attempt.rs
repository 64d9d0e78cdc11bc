//! One attempt of an on-demand miner at a task, and what follows a failure.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use sn17_core::TaskId;
use sn17_core::alerts::Alert;
use sn17_generator::{
    Diagnosis, Made, Order, StillRunning, request_hash, without_public_addresses, words_for_clients,
};
use sn17_teams::decisions::failure::{Failure, Reaction, chosen_seed, react};
use sn17_teams::decisions::warnings::JOB_GONE;
use sn17_teams::model::category::Category;
use sn17_teams::model::paid_job::Demand;
use sn17_teams::model::pause::Pause;
use sn17_teams::model::report::Report;
use sn17_teams::model::spending::Spent;
use sn17_wire::inputs::TaskInputs;
use sn17_wire::synapse::ProtocolTask;
use sn17_wire::v1::Warning;
use tokio::sync::watch;
use tokio::time::Instant;

use super::network::Network;
use super::running::DOWNLOAD_CHECK_GAP;
use super::shift::{Memory, Shift, assigned_task};
use crate::ending::Ending;
use crate::events::Event;
use crate::link::SubmitNotes;
use crate::requests::tell;
use crate::setbacks::{Control, pause_of};

/// The backoff is this long only after several failures in a row.
const ALERT_FROM_BACKOFF: Duration = Duration::from_secs(8);
/// A stepwise miner parks a paid job once its requests have failed for this long. Other miners retry within one attempt.
const STEPS_FAIL_FOR: Duration = Duration::from_secs(15);
const FAILED_STEP_DELAY: Duration = Duration::from_secs(2);

pub(super) enum Outcome {
    Submit(Ending, SubmitNotes),
    /// The miner keeps the task, and has scheduled its paid job.
    Running,
    /// The next pull returns the task to the queue, or parks it.
    Unfinished,
    Withdrawn,
}

impl<N: Network> Shift<'_, N> {
    /// One attempt at a task, with heartbeats beside it.
    pub(super) async fn attempt(
        &self,
        id: TaskId,
        task: &ProtocolTask,
        inputs: &TaskInputs,
        demand: Demand,
        memory: &mut Memory,
    ) -> Outcome {
        let task = ProtocolTask { id: self.own_id(id), ..task.clone() };
        if memory.unconvertible.take_if(|unconvertible| *unconvertible == id).is_some() {
            let cause = format!(
                "the function ran out of memory or time whenever it converted the paid file; {}",
                self.generator.keep_fetched_files(&task.id).join("; ")
            );
            let pause = Pause { task: Some(id), ..pause_of(Category::UnusableOutput, cause) };
            return self.give_up(id, Failure::UnusableFile, pause, memory);
        }
        let (latest, receiver) = watch::channel(demand);
        let is_assigned = AtomicBool::new(true);
        let send_heartbeat = async |pays| {
            let report = Report { pays, ..self.report_at_work(id) };
            let pulled = self.link.send_heartbeat(self.generator, &report).await.ok()?;
            is_assigned.fetch_and(assigned_task(&pulled) == Some(id), Ordering::Relaxed);
            let demand = self.demand_of(&pulled, id);
            latest.send_replace(demand);
            Some(demand)
        };
        // The generator asks only before a paid call.
        let ask = || -> BoxFuture<'_, Option<Demand>> { send_heartbeat(true).boxed() };
        let heartbeats = async {
            loop {
                tokio::time::sleep(self.heartbeat_interval()).await;
                // A network that does not answer may still want the object.
                send_heartbeat(false).await;
            }
        };
        // A parked job is polled once, since other tasks are waiting.
        let patience = if memory.jobs.is_parked(id) { Duration::ZERO } else { self.within };
        let parks_at = Some(Instant::now() + patience);
        let is_stepwise = self.is_stepwise();
        let mut order = Order {
            latest: Some(receiver),
            ask: Some(&ask),
            parks_at,
            is_stepwise,
            downloads_in_background: self.is_concurrent() && !memory.saves_memory,
            ..Order::default()
        };
        let made = tokio::select! {
            made = Box::pin(self.generate(id, &task, inputs, &mut order)) => made,
            never = heartbeats => never,
        };
        let error = match made {
            Ok(Some(Made { spz, original, .. })) => {
                memory.setbacks.note_delivery(memory.jobs.running_since(id), memory.jobs.is_parked(id));
                self.note_usable_file();
                let notes = SubmitNotes { warnings: order.warnings.into_inner(), ..SubmitNotes::default() };
                return Outcome::Submit(Ending::Object(spz, original), notes);
            }
            // A server that catches its own errors answers so, too.
            Ok(None) => anyhow::anyhow!(self.generator.why_nothing(task.kind)),
            Err(error) => error,
        };
        let retry_after = *order.retry_after.lock();
        if let Some(&StillRunning { age, is_downloading }) = error.downcast_ref() {
            if is_downloading {
                memory.jobs.resume_in(id, DOWNLOAD_CHECK_GAP);
            } else {
                memory.jobs.probe_in(id, Self::probe_delay(age, retry_after));
            }
            return Outcome::Running;
        }
        if is_stepwise
            && let Some(outcome) = self.retry_quietly(id, &Diagnosis::of(&error), retry_after, memory)
        {
            return outcome;
        }
        let outcome = self.after_failure(id, &task, &error, memory);
        if is_stepwise {
            memory.setbacks.prolong_pause(retry_after);
        }
        match outcome {
            // Losing the assignment, as in a restore from a backup, is not a cancellation. The next pull asks for the task.
            Outcome::Withdrawn if !is_assigned.load(Ordering::Relaxed) => Outcome::Unfinished,
            Outcome::Submit(..) | Outcome::Running | Outcome::Unfinished | Outcome::Withdrawn => outcome,
        }
    }

    /// Handles an error of a stepwise attempt that is no failure of the generator yet.
    fn retry_quietly(
        &self,
        id: TaskId,
        diagnosis: &Diagnosis,
        retry_after: Duration,
        memory: &mut Memory,
    ) -> Option<Outcome> {
        if memory.jobs.is_parked(id) || !diagnosis.may_pass() {
            return None;
        }
        let is_throttled = diagnosis.is_throttled() && self.throttle(id, retry_after, memory);
        if !self.has_paid_job(id) {
            // The miner is full now, so its next pull returns the task to the queue.
            return is_throttled.then_some(Outcome::Unfinished);
        }
        let patience = if is_throttled { self.within } else { STEPS_FAIL_FOR };
        if memory.jobs.note_failed_attempt(id) >= patience {
            return None;
        }
        memory.jobs.resume_in(id, FAILED_STEP_DELAY.max(retry_after));
        Some(Outcome::Running)
    }

    async fn generate(
        &self,
        id: TaskId,
        task: &ProtocolTask,
        inputs: &TaskInputs,
        order: &mut Order<'_>,
    ) -> anyhow::Result<Option<Made>> {
        order.inputs = self.load_inputs(id, inputs).await?;
        if self.generator.is_paid() {
            let seed = chosen_seed(task.seed, id, &self.link.miner());
            order.request = Some(request_hash(self.prefix, task, seed, &order.inputs));
        }
        let had_paid_job = self.has_paid_job(id);
        let made = self.generator.make_for(task, order).await;
        // The attempt that finishes a paid job may no longer have the image from which the job was started.
        if matches!(made, Ok(Some(_))) || !had_paid_job && self.has_paid_job(id) {
            self.submit_generated_image(id, order).await;
        }
        made
    }

    /// What a heartbeat says. It leaves out a call that is under way, since the service may still refuse that.
    fn report_at_work(&self, task: TaskId) -> Report {
        let calls = self.generator.sent_calls(&self.own_id(task)).answered;
        Report { spent: (calls > 0).then_some(Spent { task, calls }), ..self.report_keeping(Some(task)) }
    }

    fn after_failure(
        &self,
        id: TaskId,
        task: &ProtocolTask,
        error: &anyhow::Error,
        memory: &mut Memory,
    ) -> Outcome {
        let diagnosis = Diagnosis::of(error);
        // A folder or a built-in generator would fail in the same way again.
        let failure = if self.generator.may_differ() { diagnosis.failure } else { Failure::InvalidTask };
        let pause = Pause { task: Some(id), ..pause_of(diagnosis.category, words_for_clients(error, task)) };
        let reaction = react(failure, self.has_paid_job(id));
        let is_newly_parked = reaction == Reaction::Park && !memory.jobs.is_parked(id);
        if failure.has_cost_money() || is_newly_parked {
            self.note_paid_failure();
        }
        match reaction {
            Reaction::Drop => return Outcome::Withdrawn,
            Reaction::GiveUp => return self.give_up(id, failure, pause, memory),
            Reaction::Park => self.park(id, failure, pause, memory),
            Reaction::Requeue => self.requeue(id, task, failure, pause, memory),
        }
        Outcome::Unfinished
    }

    fn is_part_of_last_failure(&self, id: TaskId, failure: Failure, memory: &Memory) -> bool {
        let is_parked_crash = matches!(failure, Failure::JobFailed { .. }) && memory.jobs.is_parked(id);
        if is_parked_crash {
            memory.setbacks.precedes_failed_job(self.generator.job_age(&self.own_id(id)))
        } else {
            memory.setbacks.is_part_of_last_failure(memory.jobs.running_since(id))
        }
    }

    fn requeue(&self, id: TaskId, task: &ProtocolTask, failure: Failure, pause: Pause, memory: &mut Memory) {
        if failure.has_cost_money() && self.is_part_of_last_failure(id, failure, memory) {
            return memory.setbacks.repeat(id, failure, pause);
        }
        let setbacks = &mut memory.setbacks;
        let backoff = setbacks.note(id, failure, pause.clone());
        if backoff.suspects_task {
            setbacks.failed = Some((id, failure));
        }
        if backoff.delay >= ALERT_FROM_BACKOFF {
            tell(Some(Alert::GeneratorAway { reason: pause.cause.clone() }), &self.report);
        }
        if backoff.needs_control
            && let Some(prompt_kind) = self.generator.control_kind(task)
        {
            setbacks.control = Some(Control { prompt_kind, task_kind: task.kind, pause });
        }
    }

    fn park(&self, id: TaskId, failure: Failure, pause: Pause, memory: &mut Memory) {
        let cause = without_public_addresses(&pause.cause);
        let mut delay = Duration::ZERO;
        let counts = !self.is_part_of_last_failure(id, failure, memory);
        if let Failure::JobFailed { .. } = failure {
            delay = if counts {
                memory.setbacks.note(id, failure, pause).delay
            } else {
                memory.setbacks.time_left().unwrap_or_default()
            };
        } else if !memory.jobs.is_parked(id) {
            (self.report)(Event::Failed(format!(
                "the paid job of task {id} will be retried: {}",
                pause.cause
            )));
            if counts {
                memory.setbacks.note_parked_job(pause);
            }
        }
        memory.jobs.park(id, cause, delay);
    }

    fn give_up(&self, id: TaskId, failure: Failure, pause: Pause, memory: &mut Memory) -> Outcome {
        (self.report)(Event::Failed(format!("skipping the task with an empty result: {}", pause.cause)));
        let error = without_public_addresses(&pause.cause);
        let setbacks = &mut memory.setbacks;
        // Jobs that have expired together, as during a stop, say nothing about the next job.
        let age = self.generator.job_age(&self.own_id(id));
        if failure != Failure::JobGone || !setbacks.precedes_failed_job(age) {
            setbacks.note_given_up(id, failure, pause, memory.jobs.running_since(id));
        }
        if setbacks.streak.stops_paying() {
            let reason =
                "its paid files are unusable, so the miner buys no more until it is restarted".to_owned();
            tell(Some(Alert::GeneratorAway { reason }), &self.report);
        }
        // Unlike the error, a warning also shows if another miner completes the task.
        let codes = [(Failure::UnusableFile, "unusable_file"), (Failure::JobGone, JOB_GONE)];
        let code = codes.into_iter().find(|(cause, _)| *cause == failure);
        let warnings = Vec::from_iter(code.map(|(_, code)| Warning::new(code, &error)));
        let ending = if self.generator.is_built_in() { Ending::Passed } else { Ending::Failed };
        Outcome::Submit(ending, SubmitNotes { error: Some(error), warnings, ..SubmitNotes::default() })
    }
}
