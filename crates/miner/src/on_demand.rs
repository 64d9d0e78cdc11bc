//! A miner's rounds in a network on demand. It says why it cannot work, and hands back a task that it cannot begin.

use std::time::Duration;

use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use sn17_core::TaskId;
use sn17_core::alerts::{Alert, IN_A_ROW, Watch};
use sn17_core::on_demand::attendance::Pause;
use sn17_core::on_demand::paid_job::Demand;
use sn17_core::scoring::PromptKind as Kind;
use sn17_core::spending::Spent;
use sn17_generator::{Failure, Generator, Made, Order, without_public_addresses, words_for_clients};
use sn17_wire::report::Report;
use sn17_wire::synapse::{PromptKind, ProtocolTask};
use tokio::sync::{Semaphore, watch};
use tokio::time::Instant;

use crate::ending::Ending;
use crate::events::Event;
use crate::link::{Link, LinkError, Pulled, SubmitNotes, now_secs};
use crate::outbox::Outbox;
use crate::requests::{pull_in_turn, submit, tell};
use crate::rules::Rules;
use crate::setbacks::Setbacks;
use crate::wanted::send_heartbeats;
use crate::{precheck, troubles};

/// Minimum time between the starts of two pulls that bring no task.
const IDLE_PULL_GAP: Duration = Duration::from_millis(500);
/// A paused miner checks its generator this often, and says that it is still there.
const PAUSED_PULL_GAP: Duration = Duration::from_secs(4);
/// An idle miner tries this often to cancel a job that its service has not confirmed as cancelled.
const CANCEL_AGAIN_AFTER: Duration = Duration::from_secs(30);
/// For a network that has stopped being on demand during a task.
const HEARTBEAT_USUAL: Duration = Duration::from_secs(5);

/// What a round has come to.
#[derive(Default)]
pub(crate) struct Round {
    /// The time until the next one.
    pub(crate) rest: Duration,
    pub(crate) has_submitted: bool,
}

/// What the work on a task has come to.
enum Outcome {
    /// With the reason, if there is no object.
    Submit(Ending, Option<String>),
    /// The next pull reports the setback.
    Setback,
    Withdrawn,
}

/// One miner's work for one network.
pub(crate) struct Shift<'a> {
    pub(crate) link: &'a Link,
    pub(crate) generator: &'a Generator,
    pub(crate) outbox: &'a Outbox,
    pub(crate) turns: &'a Semaphore,
    /// The longest that one attempt at a task may take.
    pub(crate) within: Duration,
    /// Keeps this miner's paid jobs apart from those of others.
    pub(crate) prefix: &'a str,
    pub(crate) report: &'a (dyn Fn(Event<'_>) + Sync),
}

/// What a miner remembers from one round to the next.
#[derive(Default)]
pub(crate) struct Memory {
    /// Since when its pulls have brought no task, though it could work. It calls no generator then.
    idle_since: Option<Instant>,
    setbacks: Setbacks,
    failed_checks: u32,
    /// The cause of its pause, as last logged.
    logged: Option<String>,
    watch: Watch,
    /// The paid calls of a job that the generator has forgotten, until a pull has reported them.
    unreported: Option<Spent>,
}

impl Memory {
    pub(crate) const fn is_waiting(&self) -> bool {
        self.idle_since.is_some() || self.logged.is_some()
    }
}

impl Shift<'_> {
    /// What the miner says with its next pull.
    pub(crate) async fn prepare(&self, memory: &mut Memory) -> Report {
        let keeps = self.paid_task();
        let pause = self.obstacle(memory, keeps.is_some()).await;
        let cause = pause.as_ref().map(|pause| pause.cause.clone());
        if cause != memory.logged {
            match &cause {
                Some(cause) => (self.report)(Event::Failed(format!("paused: {cause}"))),
                None => tracing::info!("no longer paused"),
            }
            memory.logged = cause;
        }
        let pause = pause.map(|pause| Pause { cause: without_public_addresses(&pause.cause), ..pause });
        let spent = memory.unreported.or_else(|| self.spent_on(&keeps?.to_string()));
        Report { pause, keeps, failed: memory.setbacks.take_failed(), spent, ..Report::default() }
    }

    /// Pulls with this report. The result is for [`Self::act_on`].
    pub(crate) async fn pull(
        &self,
        report: &Report,
    ) -> Result<(Option<tokio::sync::SemaphorePermit<'_>>, Pulled), LinkError> {
        pull_in_turn(self.turns, self.link, self.generator, is_stopped(report), report, &self.report).await
    }

    /// `began` is when the pull began. `turn` is dropped once the generator is free.
    pub(crate) async fn act_on(
        &self,
        pulled: Pulled,
        turn: impl Sized,
        report: &Report,
        began: Instant,
        memory: &mut Memory,
        rules: &Rules,
    ) -> Result<Round, LinkError> {
        memory.unreported = None;
        let Some(task) = pulled.reply.task.clone() else {
            return Ok(self.without_task(&pulled, report, began, memory).await);
        };
        let was_idle = memory.idle_since.take().is_some();
        let own = ProtocolTask { id: self.own_id(&task.id), ..task.clone() };
        let demand = self.demand_of(&pulled, &task.id, &own.id);
        self.generator.release(self.prefix, Some(&*own.id).filter(|_| demand != Demand::Gone)).await;
        if is_stopped(report) || demand == Demand::Gone {
            return Ok(Round { rest: self.paused_rest(memory, began), has_submitted: false });
        }

        (self.report)(Event::Pulled(&task));
        // Else a generator that has gone down meanwhile would seem to have failed on this task.
        if was_idle && let Some(pause) = self.check(memory).await {
            memory.setbacks.note_unavailable(pause.cause);
            return Ok(Round::default());
        }
        match self.work(&task, &own, demand, memory, rules).await {
            Outcome::Submit(ending, error) => {
                drop(turn);
                self.hand_in(&task, ending, error, memory, rules).await
            }
            Outcome::Setback => Ok(Round::default()),
            Outcome::Withdrawn => {
                (self.report)(Event::Failed("the task is gone, so nothing more is paid for it".to_owned()));
                memory.unreported = self.spent_on(&task.id);
                self.generator.release(self.prefix, None).await;
                Ok(Round::default())
            }
        }
    }

    /// The task that a service has been asked to work on.
    pub(crate) fn paid_task(&self) -> Option<TaskId> {
        let own_id = self.generator.open_task(self.prefix)?;
        own_id.strip_prefix(self.prefix)?.trim_end_matches('/').parse().ok()
    }

    /// What the generator calls a task.
    fn own_id(&self, task_id: &str) -> String {
        format!("{}{task_id}/", self.prefix)
    }

    /// The paid calls for a task while none is under way. One whose answer was lost counts. None if the generator is free.
    fn spent_on(&self, task_id: &str) -> Option<Spent> {
        let task = task_id.parse().ok().filter(|_| self.generator.is_paid())?;
        Some(Spent { task, calls: self.generator.sent_calls(&self.own_id(task_id)).all })
    }

    /// What a heartbeat says. It leaves out a call that is under way, since the service may still refuse that.
    fn report_at_work(&self, task_id: &str) -> Report {
        let keeps = task_id.parse().ok();
        let calls = self.generator.sent_calls(&self.own_id(task_id)).answered;
        let spent = keeps.filter(|_| calls > 0).map(|task| Spent { task, calls });
        Report { keeps, spent, ..Report::default() }
    }

    /// What keeps the miner from working, or from one kind of task.
    async fn obstacle(&self, memory: &mut Memory, has_job: bool) -> Option<Pause> {
        let shortage = if has_job { None } else { self.shortage() };
        if shortage.as_ref().is_some_and(|pause| pause.only.is_none()) && !memory.setbacks.has_failed() {
            return shortage;
        }
        if let Some(cause) = memory.setbacks.cause() {
            return Some(Pause { cause, ..Pause::default() });
        }
        if !has_job && let Some(cause) = self.outbox.backlog() {
            return Some(Pause { cause, is_backlog: true, ..Pause::default() });
        }
        // A job that is paid for is resumed whatever the check says, until that has failed.
        let needs_check = if has_job { memory.logged.is_some() } else { memory.idle_since.is_none() };
        if needs_check && let Some(pause) = self.check(memory).await {
            return Some(pause);
        }
        shortage
    }

    fn shortage(&self) -> Option<Pause> {
        let of = |kind| self.generator.shortage(kind);
        let wants = |kind| self.generator.wants(kind);
        let only = |kind, pause| Pause { only: Some(kind), ..pause };
        match (of(PromptKind::Text), of(PromptKind::Image)) {
            (Some(pause), None) if wants(PromptKind::Image) => Some(only(Kind::Text, pause)),
            (None, Some(pause)) if wants(PromptKind::Text) => Some(only(Kind::Image, pause)),
            (text, picture) => picture.or(text),
        }
    }

    async fn check(&self, memory: &mut Memory) -> Option<Pause> {
        let Err(error) = self.generator.check_running().await else {
            memory.failed_checks = 0;
            return None;
        };
        let cause = format!("{error:#}");
        memory.failed_checks = memory.failed_checks.saturating_add(1);
        memory.setbacks.note_outage();
        // A generator that is only restarted is back before.
        if memory.failed_checks > IN_A_ROW {
            tell(Some(Alert::GeneratorAway { reason: cause.clone() }), &self.report);
        }
        Some(Pause { cause, ..Pause::default() })
    }

    async fn without_task(
        &self,
        pulled: &Pulled,
        report: &Report,
        began: Instant,
        memory: &mut Memory,
    ) -> Round {
        let is_stopped = is_stopped(report);
        let was_cleared_lately = memory.idle_since.is_some_and(|since| since.elapsed() < CANCEL_AGAIN_AFTER);
        if !was_cleared_lately {
            self.generator.release(self.prefix, None).await;
            memory.idle_since = Some(Instant::now());
        }
        let asked = Duration::from_secs(pulled.reply.cooldown_until.saturating_sub(now_secs()));
        let rest = if is_stopped {
            memory.idle_since = None;
            self.paused_rest(memory, began)
        } else {
            IDLE_PULL_GAP.saturating_sub(began.elapsed())
        };
        Round { rest: rest.max(asked), has_submitted: false }
    }

    fn paused_rest(&self, memory: &Memory, began: Instant) -> Duration {
        if memory.logged.is_none() {
            return IDLE_PULL_GAP.saturating_sub(began.elapsed());
        }
        let gap = PAUSED_PULL_GAP.min(self.heartbeat_interval());
        memory.setbacks.time_left().map_or(gap, |left| left.min(gap))
    }

    /// One attempt at a task, with heartbeats beside it.
    async fn work(
        &self,
        task: &ProtocolTask,
        own: &ProtocolTask,
        demand: Demand,
        memory: &mut Memory,
        rules: &Rules,
    ) -> Outcome {
        let (latest, receiver) = watch::channel(demand);
        let ask = || -> BoxFuture<'_, Option<Demand>> {
            async {
                let report = self.report_at_work(&task.id);
                let pulled = self.link.pull_for(self.generator, true, &report).await.ok()?;
                let demand = self.demand_of(&pulled, &task.id, &own.id);
                latest.send_replace(demand);
                Some(demand)
            }
            .boxed()
        };
        let heartbeats = async {
            loop {
                tokio::time::sleep(self.heartbeat_interval()).await;
                // A network that does not answer may still want the object.
                ask().await;
            }
        };
        let order = Order { latest: Some(receiver), ask: Some(&ask) };
        let started = Instant::now();
        let made = tokio::select! {
            made = tokio::time::timeout(self.within, self.generator.make_for(own, &order)) => made,
            never = heartbeats => never,
        };
        let has_job = self.generator.open_task(&own.id).is_some();
        let (error, failure) = match made {
            Ok(Ok(Some(Made { spz, original, .. }))) => {
                memory.setbacks = Setbacks::default();
                let spz = precheck::fitted(spz, &rules.submissions).await;
                return Outcome::Submit(Ending::Object(spz, original), None);
            }
            // A server that catches its own errors answers so, too.
            Ok(Ok(None)) => (anyhow::anyhow!(self.generator.why_nothing(task.kind)), unless_paid(has_job)),
            Ok(Err(error)) if started.elapsed() < self.within => {
                let failure = Failure::of(&error);
                (error, failure)
            }
            Ok(Err(_)) | Err(_) => {
                let secs = self.within.as_secs();
                let error =
                    anyhow::anyhow!("the generator has not answered within {secs} s; --timeout allows more");
                (error, unless_paid(has_job))
            }
        };
        self.after_failure(task, words_for_clients(&error, task), failure, has_job, &mut memory.setbacks)
    }

    fn after_failure(
        &self,
        task: &ProtocolTask,
        cause: String,
        failure: Failure,
        has_job: bool,
        setbacks: &mut Setbacks,
    ) -> Outcome {
        let is_final = match failure {
            Failure::Withdrawn => return Outcome::Withdrawn,
            _ if !self.generator.may_differ() => true,
            Failure::Final => true,
            Failure::LostAnswer => {
                setbacks.note_lost_answer(cause.clone());
                true
            }
            Failure::Unavailable => {
                setbacks.note_unavailable(cause.clone());
                false
            }
            Failure::Uncertain if has_job => !setbacks.note_failure_of_job(cause.clone()),
            Failure::Uncertain => {
                setbacks.note_failure(cause.clone(), task.id.parse().ok());
                false
            }
        };
        if !is_final {
            return Outcome::Setback;
        }
        (self.report)(Event::Failed(format!("skipping the task with an empty result: {cause}")));
        let ending = if self.generator.is_built_in() { Ending::Passed } else { Ending::Failed };
        Outcome::Submit(ending, Some(without_public_addresses(&cause)))
    }

    async fn hand_in(
        &self,
        task: &ProtocolTask,
        mut ending: Ending,
        error: Option<String>,
        memory: &mut Memory,
        rules: &Rules,
    ) -> Result<Round, LinkError> {
        let original = ending.take_original().map(|glb| self.outbox.store(&task.id, glb));
        let spent = self.spent_on(&task.id);
        // The next pull says it again, since the network takes a submission even if it cannot count its calls.
        memory.unreported = spent;
        let notes =
            SubmitNotes { original: original.as_ref().map(|original| original.announcement()), error, spent };
        let answer = tokio::select! {
            answer = submit(self.link, task, &mut ending, &notes, &rules.submissions, &self.report) => answer,
            never = send_heartbeats(self.link, self.generator, &task.id) => match never {},
        };
        if let Some(original) = original {
            self.outbox.submitted(original, answer.as_ref().ok().and_then(|answer| answer.ticket.clone()));
        }
        let answer = answer?;
        // Until the network has taken it, a restart or a refusal brings the same task again, and the object is paid for.
        if !answer.is_ignored() {
            self.generator.release(self.prefix, None).await;
        }
        tell(troubles::note(&mut memory.watch, &ending, &answer), &self.report);
        let cooldown = Duration::from_secs(answer.cooldown_until.saturating_sub(now_secs()));
        // The next pull tells of a longer cooldown, and lifts one that comes of a clock that was set back.
        let rest = if answer.is_ignored() { PAUSED_PULL_GAP } else { cooldown.min(PAUSED_PULL_GAP) };
        Ok(Round { rest, has_submitted: true })
    }

    /// An object that has cost nothing is not worth finishing after its task's end.
    fn demand_of(&self, pulled: &Pulled, task_id: &str, own_id: &str) -> Demand {
        let is_held = pulled.reply.task.as_ref().is_some_and(|held| held.id == task_id);
        if is_held && pulled.is_withdrawn != Some(true) {
            Demand::Wanted
        } else if is_held && pulled.takes_late_object && self.generator.open_task(own_id).is_some() {
            Demand::Late
        } else {
            Demand::Gone
        }
    }

    fn heartbeat_interval(&self) -> Duration {
        self.link.heartbeat_interval().unwrap_or(HEARTBEAT_USUAL)
    }
}

/// Whether the miner takes no task at all.
fn is_stopped(report: &Report) -> bool {
    report.pause.as_ref().is_some_and(|pause| pause.only.is_none())
}

/// A job at a service is not started again for the same task.
const fn unless_paid(has_job: bool) -> Failure {
    if has_job { Failure::Final } else { Failure::Uncertain }
}
