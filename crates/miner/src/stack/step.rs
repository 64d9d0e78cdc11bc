//! One step of a stack's generator: everything that can be done without waiting.

use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use sn17_app::{App, Mode};
use sn17_core::{Hotkey, TaskId};
use sn17_generator::{
    Generator, Inputs, KeyUse, Order, StateFolder, without_public_addresses, words_for_clients,
};
use sn17_program::terminal::printable;
use sn17_teams::decisions::stack_generator::intervention::{Intervention, LOG_FIELD, REMIND_EVERY};
use sn17_teams::decisions::stack_generator::schedule::{INTERRUPTIONS_MAX, Message, Outlook, next_phase};
use sn17_teams::model::category::Category;
use sn17_teams::model::paid_job::Demand;
use sn17_teams::model::pause::Pause;
use sn17_teams::model::report::Report;
use sn17_teams::model::spending::MicroUsd;
use sn17_teams::model::stack_generator::{Definition, GeneratorState, Phase};
use sn17_wire::synapse::ProtocolTask;
use tokio::sync::Semaphore;
use tokio::time::Instant;

use super::lease::Lease;
use super::local_network::{LocalNetwork, protocol_task};
use super::registration::{self, Claimant, Registration};
use super::{Keys, StackGenerators, TASK_PREFIX, files, setup, uploads};
use crate::events::Event;
use crate::moment::Moment;
use crate::on_demand::{Memory, Round, Shift};
use crate::outbox::{self, Outbox};
use crate::rules::Rules;
use crate::setbacks::pause_of;

/// A step starts no further round after this time, so that every paid request has most of the function's timeout left.
const ROUNDS_WITHIN: Duration = Duration::from_secs(20);
/// The delay after an error of the table or the bucket.
const RETRY_AFTER: Duration = Duration::from_secs(5);
/// Keeps work that stays overdue from invoking the function without a break.
const STEP_GAP_MIN: Duration = Duration::from_secs(1);
/// A generator that always has a task tidies its journal this often.
const TIDY_EVERY_STEPS: u64 = 64;
/// The delay before another try at an unconfirmed cancellation, or at paid jobs whose generator cannot be built.
const RARE_RETRY_AFTER: Duration = Duration::from_secs(60);

/// The part of a generator's record that only this crate reads.
#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
struct Remembered {
    miner: Memory,
    /// When the generator last made progress or heard of a new task.
    active_at: Option<Moment>,
    /// The keys of the last definition that was wanted, each with its host.
    key_uses: Vec<KeyUse>,
}

pub(super) struct Step<'a> {
    pub(super) stack: &'a StackGenerators,
    pub(super) name: &'a str,
    pub(super) lease: &'a Arc<Lease>,
    /// `None` if the generator has been removed from the stack.
    pub(super) wanted: Option<&'a Definition>,
    pub(super) keys: &'a Keys,
    pub(super) message: &'a Message,
}

/// The generator that a step works with.
struct Chosen {
    definition: Definition,
    generator: Result<Generator, Pause>,
    /// Set if the definition is no longer wanted.
    hold: Option<Pause>,
}

/// How the rounds of a step have ended.
#[derive(Default)]
struct Ended {
    work_in: Option<Duration>,
    has_task: bool,
    is_paused: bool,
    intervention: Option<Intervention>,
    open_jobs: Vec<TaskId>,
}

impl Ended {
    /// Notes other work that is due in `delay`. While the generator has a task, that task's polls set the pace.
    fn add_work(&mut self, delay: Option<Duration>) {
        let delay = delay.filter(|_| !self.has_task).map(|delay| delay.max(STEP_GAP_MIN));
        self.work_in = self.work_in.into_iter().chain(delay).min();
    }
}

impl Step<'_> {
    fn app(&self) -> &App {
        &self.stack.app
    }

    /// Runs the step, and ends the lease. Returns the stored state.
    pub(super) async fn run(&self, mode: Mode) -> anyhow::Result<GeneratorState> {
        let folder = files::state_folder(self.lease, &self.stack.bucket);
        let error = match self.try_run(mode, &folder).await {
            Ok(state) => return Ok(state),
            Err(error) => error,
        };
        tracing::error!(generator = self.name, "the step has failed, and is tried again: {error:#}");
        let phase = Phase::Standby { until: Some(self.app().now()) };
        self.lease.update(|state| state.release(phase)).await?;
        Err(error)
    }

    async fn try_run(&self, mode: Mode, folder: &StateFolder) -> anyhow::Result<GeneratorState> {
        let before = self.lease.read(GeneratorState::clone);
        // A memory in another format costs only the current backoffs.
        let mut remembered: Remembered = serde_json::from_value(before.memory.clone()).unwrap_or_default();
        let Some(chosen) = self.choose(&before, &remembered.key_uses, folder).await else {
            return self.end_without_miner(Phase::Stopped, None).await;
        };
        if mode == Mode::Paused {
            if let Ok(generator) = &chosen.generator {
                Box::pin(fetch_paid_files(self.app(), generator)).await?;
            }
            // The sweep also runs during a pause, and wakes the generator every minute.
            let phase = Phase::Standby { until: Some(self.app().now()) };
            return self.lease.update(|state| state.release(phase)).await;
        }
        if let (Ok(generator), None) = (&chosen.generator, &chosen.hold) {
            remembered.key_uses = generator.key_uses();
        }
        let hotkey = match self.register(&before, &chosen, &mut remembered).await? {
            Registration::Own(hotkey) => hotkey,
            Registration::Postponed(reason) => {
                let phase = Phase::Standby { until: Some(self.app().now()) };
                return self.end_without_miner(phase, Some(reason)).await;
            }
            Registration::Lost(reason) => return self.end_without_miner(Phase::Stopped, Some(reason)).await,
        };
        if self.message.announces_task() {
            remembered.active_at = Some(Moment::now());
            remembered.miner.jobs.ask_queue_in(Duration::ZERO);
        }
        let network = LocalNetwork { app: self.app(), hotkey };
        let outbox = Outbox::open(Some(outbox::folder_of(folder, TASK_PREFIX)));
        let mut ended = match &chosen.generator {
            Ok(generator) => {
                Box::pin(self.work(&network, generator, chosen.hold, &outbox, &mut remembered)).await?
            }
            Err(pause) => self.report_misconfiguration(&network, pause, &before).await?,
        };
        Box::pin(uploads::advance(self.app(), &outbox)).await;
        ended.add_work(uploads::next_due_in(&outbox));
        if self.wanted.is_none() && ended.open_jobs.is_empty() && ended.work_in.is_none() {
            self.lease.update(|state| state.open_jobs.clear()).await?;
            return self.end_without_miner(Phase::Stopped, None).await;
        }
        if let Some(intervention) = ended.intervention {
            tracing::warn!(
                generator = self.name,
                { LOG_FIELD } = intervention.code(),
                "the generator stays paused until the operator acts"
            );
            ended.add_work(Some(REMIND_EVERY));
        }
        self.schedule(hotkey, ended, &remembered).await
    }

    /// Keeps the previous definition for as long as only that definition can finish the open jobs.
    async fn choose(
        &self,
        state: &GeneratorState,
        known_keys: &[KeyUse],
        folder: &StateFolder,
    ) -> Option<Chosen> {
        let is_outdated =
            |previous: &&Definition| self.wanted.is_none_or(|wanted| !wanted.has_same_services(previous));
        if let Some(previous) = state.definition.as_ref().filter(is_outdated) {
            let generator = setup::build(self.app(), previous, self.keys, folder).await;
            let has_open_jobs = match &generator {
                Ok(generator) => {
                    generator.forget_failed_jobs(TASK_PREFIX);
                    !generator.paid_tasks(TASK_PREFIX).is_empty()
                }
                Err(_) => !state.open_jobs.is_empty(),
            };
            if has_open_jobs || self.wanted.is_none() {
                let change = if self.wanted.is_none() { "removed" } else { "changed" };
                let cause = format!(
                    "the generator has been {change}, and first finishes its paid jobs; wait for them, or delete their tasks"
                );
                return Some(Chosen {
                    definition: previous.clone(),
                    generator: match generator {
                        Ok(generator) => self.with_own_keys(generator, known_keys, folder).await,
                        failed => failed,
                    },
                    hold: Some(pause_of(Category::Busy, cause)),
                });
            }
        }
        let definition = self.wanted?.clone();
        let generator = setup::build(self.app(), &definition, self.keys, folder).await;
        Some(Chosen { definition, generator, hold: None })
    }

    /// Fails if the previous definition would send a key that the deployment has stored for the new definition's host.
    async fn with_own_keys(
        &self,
        previous: Generator,
        known_keys: &[KeyUse],
        folder: &StateFolder,
    ) -> Result<Generator, Pause> {
        let mut new_keys = previous.key_uses();
        new_keys.retain(|key| !known_keys.contains(key));
        let Some(wanted) = self.wanted.filter(|_| !new_keys.is_empty()) else { return Ok(previous) };
        let wanted_keys = setup::build(self.app(), wanted, self.keys, folder).await?.key_uses();
        let is_for_other_host = |key: &KeyUse| {
            !wanted_keys.contains(key) && wanted_keys.iter().any(|other| other.has_same_key(key))
        };
        if new_keys.iter().any(is_for_other_host) {
            let cause = "the generator's URL and key have both changed, and its paid jobs need the earlier key; deploy the \
                         earlier generator and its key until the jobs are done, or delete their tasks";
            return Err(pause_of(Category::AccessDenied, cause.to_owned()));
        }
        Ok(previous)
    }

    /// Finds the generator's miner, and applies a new deployment, definition or key.
    async fn register(
        &self,
        before: &GeneratorState,
        chosen: &Chosen,
        remembered: &mut Remembered,
    ) -> anyhow::Result<Registration> {
        let definition = &chosen.definition;
        let setup = match self.keys {
            Ok(keys) => setup::fingerprint(&self.stack.deployment, definition, keys),
            Err(_) => before.setup.clone(),
        };
        let is_new = before.hotkey.is_none() || setup != before.setup;
        let journalled = chosen.generator.iter().flat_map(|generator| generator.paid_tasks(TASK_PREFIX));
        let claimant = Claimant {
            name: self.name,
            is_newly_added: before.hotkey.is_none() && self.wanted.is_some(),
            is_redeployed: is_new && self.wanted.is_some(),
            open_jobs: &journalled.filter_map(|own_id| task_of(&own_id)).collect::<Vec<_>>(),
        };
        let registration = registration::register(self.app(), claimant).await?;
        let (Registration::Own(hotkey), true) = (&registration, is_new) else { return Ok(registration) };
        let hotkey = *hotkey;
        // A price that `sn17 miners price` has set stays until the definition's price changes.
        let applied_price =
            before.definition.as_ref().filter(|_| before.hotkey == Some(hotkey)).and_then(|old| old.price);
        let price = definition.price.and_then(|usd| MicroUsd::price(usd).ok());
        if price != applied_price.and_then(|usd| MicroUsd::price(usd).ok()) {
            self.app().set_price(self.name, price).await?;
        }
        remembered.miner.restart();
        remembered.active_at = Some(Moment::now());
        let memory = serde_json::to_value(&*remembered)?;
        let definition = Some(definition.clone());
        let apply = |state: &mut GeneratorState| {
            *state = GeneratorState { definition, hotkey: Some(hotkey), setup, memory, ..state.clone() };
        };
        self.lease.update(apply).await?;
        Ok(registration)
    }

    async fn work(
        &self,
        network: &LocalNetwork<'_>,
        generator: &Generator,
        hold: Option<Pause>,
        outbox: &Outbox,
        remembered: &mut Remembered,
    ) -> anyhow::Result<Ended> {
        let log = StepLog { generator: self.name, task: Mutex::default() };
        let shift = Shift {
            link: network,
            generator,
            outbox,
            turns: &Semaphore::new(1),
            within: generator.timeout(),
            prefix: TASK_PREFIX,
            report: &|event| log.write(event),
            hold,
        };
        let interruptions = self.lease.read(|state| state.interruptions);
        remembered.miner.saves_memory = interruptions > 0;
        if interruptions >= INTERRUPTIONS_MAX {
            let fetched = &generator.paid_tasks(TASK_PREFIX) - &generator.unfetched_tasks(TASK_PREFIX);
            remembered.miner.unconvertible = remembered.miner.jobs.first_to_resume(&shift.task_ids(&fetched));
        }
        let mut intervention = None;
        let mut ended = Box::pin(self.run_rounds(&shift, remembered, &mut intervention)).await;
        // Lambda freezes the function once the step has ended.
        generator.store_downloads().await;
        ended.intervention = intervention;
        if !ended.has_task || self.lease.read(|state| state.turn).is_multiple_of(TIDY_EVERY_STEPS) {
            self.forget_ended_tasks(generator).await?;
        }
        ended.add_work(remembered.miner.next_retry_in());
        ended.add_work(generator.is_cancelling().then_some(RARE_RETRY_AFTER));
        ended.open_jobs = shift.paid_tasks();
        Ok(ended)
    }

    /// Removes what the journal still knows of tasks that other miners have finished, which would fill the record in time.
    async fn forget_ended_tasks(&self, generator: &Generator) -> anyhow::Result<()> {
        for own_id in generator.dormant_tasks(TASK_PREFIX) {
            let Some(id) = task_of(&own_id) else { continue };
            if self.wanted.is_none() || !self.app().is_task_open(id).await? {
                generator.release(&own_id, None).await;
            }
        }
        Ok(())
    }

    /// Sets `intervention` if the pause of any pull needs the operator. The last pull may be a retry, which reports no pause.
    async fn run_rounds(
        &self,
        shift: &Shift<'_, LocalNetwork<'_>>,
        remembered: &mut Remembered,
        intervention: &mut Option<Intervention>,
    ) -> Ended {
        let started = Instant::now();
        let mut rules = Rules::default();
        rules.submissions = self.app().policy().submissions;
        loop {
            let began = Instant::now();
            let pull = shift.prepare(&mut remembered.miner).await;
            *intervention = pull.report.pause.as_ref().and_then(Intervention::for_pause).or(*intervention);
            let round = match shift.pull(&pull).await {
                Ok((turn, pulled)) => {
                    shift.act_on(pulled, turn, &pull, began, &mut remembered.miner, &rules).await
                }
                Err(error) => Err(error),
            };
            let Round { rest, had_task, has_submitted } = match round {
                Ok(round) => round,
                Err(error) => {
                    tracing::warn!(generator = self.name, "trying again: {error}");
                    return Ended { work_in: Some(RETRY_AFTER), ..Ended::default() };
                }
            };
            let jobs = &remembered.miner.jobs;
            // Retries during an outage are no progress, so that the steps become rare.
            if has_submitted || had_task && (jobs.has_running() || !rest.is_zero()) {
                remembered.active_at = Some(Moment::now());
            }
            if let Some(due_in) = jobs.next_running_due_in() {
                let has_work = rest.is_zero() || jobs.has_resumable_job();
                if has_work && started.elapsed() < ROUNDS_WITHIN {
                    continue;
                }
                // The step has to wait for its downloads anyway, so the other jobs go on meanwhile.
                if !shift.downloading_tasks().is_empty() && started.elapsed() < ROUNDS_WITHIN {
                    shift.watch_jobs(&mut remembered.miner, rest.max(STEP_GAP_MIN)).await;
                    continue;
                }
                // A new task wakes the generator by a message, so only the jobs set the pace.
                let work_in = Some(if has_work { Duration::ZERO } else { due_in.max(STEP_GAP_MIN) });
                let has_task = jobs.is_full(shift.room(&remembered.miner));
                return Ended {
                    work_in,
                    has_task,
                    is_paused: pull.report.pause.is_some(),
                    ..Ended::default()
                };
            }
            if !had_task {
                return self.after_idle_round(&pull.report, rest);
            }
            if !rest.is_zero() || started.elapsed() >= ROUNDS_WITHIN {
                return Ended { work_in: Some(rest), has_task: true, ..Ended::default() };
            }
        }
    }

    fn after_idle_round(&self, report: &Report, rest: Duration) -> Ended {
        // A longer rest than an idle miner's is the network's backoff after rejected results.
        let idle_secs = self.app().on_demand().map_or(0, |rules| rules.idle_secs);
        let backoff = Some(rest).filter(|rest| report.pause.is_none() && rest.as_secs() > idle_secs);
        let pause_ends = report.pause.as_ref().and_then(|pause| pause.until);
        let pause = pause_ends.map(|until| Duration::from_millis(until.ms_since(self.app().now())));
        Ended { work_in: backoff.or(pause), is_paused: report.pause.is_some(), ..Ended::default() }
    }

    /// Pauses the miner, and parks its paid jobs until the generator can be built again.
    async fn report_misconfiguration(
        &self,
        network: &LocalNetwork<'_>,
        pause: &Pause,
        state: &GeneratorState,
    ) -> anyhow::Result<Ended> {
        tracing::error!(generator = self.name, "paused: {}", printable(&pause.cause));
        let intervention = Some(Intervention::for_failed_setup(pause));
        let pause = Pause { cause: without_public_addresses(&pause.cause), ..pause.clone() };
        let report = Report {
            pause: Some(pause),
            parked: state.open_jobs.clone(),
            running: Some(Vec::new()),
            ..Report::default()
        };
        network.pull(None, false, &report).await?;
        let work_in = (!state.open_jobs.is_empty()).then_some(RARE_RETRY_AFTER);
        Ok(Ended {
            work_in,
            is_paused: true,
            intervention,
            open_jobs: state.open_jobs.clone(),
            has_task: false,
        })
    }

    async fn schedule(
        &self,
        hotkey: Hotkey,
        ended: Ended,
        remembered: &Remembered,
    ) -> anyhow::Result<GeneratorState> {
        let Ended { work_in, has_task, is_paused, open_jobs, .. } = ended;
        let quiet_for = remembered.active_at.map_or(Duration::MAX, Moment::elapsed);
        let has_open_tasks = is_paused && !has_task && self.app().has_open_tasks().await?;
        let phase =
            next_phase(Outlook { work_in, has_task, quiet_for, is_paused, has_open_tasks }, self.app().now());
        if let Phase::Standby { .. } = phase {
            self.app().enter_standby(hotkey).await?;
        }
        let memory = serde_json::to_value(remembered)?;
        let release = |state: &mut GeneratorState| {
            *state = GeneratorState { has_task, open_jobs, memory, notice: None, ..state.clone() };
            state.release(phase);
        };
        self.lease.update(release).await
    }

    /// Ends a step after which the generator does not keep its miner online.
    async fn end_without_miner(
        &self,
        phase: Phase,
        notice: Option<String>,
    ) -> anyhow::Result<GeneratorState> {
        if let Some(hotkey) = self.lease.read(|state| state.hotkey) {
            self.app().end_standby(hotkey, self.app().now()).await?;
        }
        let notice = notice.filter(|_| self.wanted.is_some());
        if let Some(reason) = &notice {
            tracing::warn!(generator = self.name, "the generator does not run: {reason}");
        }
        let release = |state: &mut GeneratorState| {
            // A generator that is added again takes its miner over again.
            state.hotkey = state.hotkey.filter(|_| self.wanted.is_some());
            state.notice = notice;
            state.has_task = false;
            state.release(phase);
        };
        self.lease.update(release).await
    }
}

fn task_of(own_id: &str) -> Option<TaskId> {
    own_id.strip_prefix(TASK_PREFIX)?.trim_end_matches('/').parse().ok()
}

/// Downloads the files of finished jobs while the network is paused, because a service deletes its files after a while.
async fn fetch_paid_files(app: &App, generator: &Generator) -> anyhow::Result<()> {
    for own_id in generator.unfetched_tasks(TASK_PREFIX) {
        let Some(id) = task_of(&own_id) else { continue };
        let Some(task) = app.task_without_pull(id).await? else { continue };
        // No image is sent, but the names of the views select the job's steps.
        let views = task.inputs.views.keys().map(|view| (*view, Vec::new())).collect();
        let inputs = Inputs { views, options: task.inputs.options.clone() };
        let task = ProtocolTask { id: own_id, ..protocol_task(task) };
        // A paid request needs the network's confirmation, which this never gives.
        let never_confirms = || -> BoxFuture<'_, Option<Demand>> { std::future::ready(None).boxed() };
        let parks_at = Some(Instant::now());
        let order =
            Order { ask: Some(&never_confirms), parks_at, is_stepwise: true, inputs, ..Order::default() };
        // The journal has the file or the failure, for the first step after the pause.
        let _ = generator.make_for(&task, &order).await;
    }
    Ok(())
}

/// Writes a miner's events without prompts, which could not be removed from the log if a task is taken down.
struct StepLog<'a> {
    generator: &'a str,
    task: Mutex<Option<ProtocolTask>>,
}

impl StepLog<'_> {
    fn write(&self, event: Event<'_>) {
        let generator = self.generator;
        match event {
            Event::Pulled(task) => *self.task.lock() = Some(task.clone()),
            Event::Answered(task, answer) => {
                tracing::info!(generator, task.id, answer = answer.message, "submitted");
            }
            Event::Failed(mut reason) | Event::Refused(mut reason) => {
                if let Some(task) = &*self.task.lock() {
                    reason = words_for_clients(&anyhow::anyhow!(reason), task);
                }
                tracing::warn!(generator, "{}", printable(&reason));
            }
            Event::LateVerdict(..) | Event::Duel(..) | Event::Waiting(_) | Event::Alert(_) => {}
        }
    }
}
