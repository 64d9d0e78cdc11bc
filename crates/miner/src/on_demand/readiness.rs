//! What an on-demand miner reports with a pull: whether it can take a new task, and why not.

use sn17_core::TaskId;
use sn17_core::alerts::{Alert, IN_A_ROW};
use sn17_core::scoring::PromptKind as Kind;
use sn17_generator::{Diagnosis, Order, without_public_addresses};
use sn17_teams::decisions::failure::Failure;
use sn17_teams::model::category::Category;
use sn17_teams::model::pause::Pause;
use sn17_teams::model::report::{PARKED_MAX, Report};
use sn17_wire::synapse::PromptKind;
use tokio::time::Instant;

use super::is_stopped;
use super::network::Network;
use super::shift::{Memory, Shift};
use crate::events::Event;
use crate::open_jobs::Purpose;
use crate::requests::tell;
use crate::sample;
use crate::setbacks::pause_of;

/// A pull that is about to be sent.
pub(crate) struct NextPull {
    pub(crate) report: Report,
    pub(super) purpose: Purpose,
    pub(super) is_heartbeat: bool,
}

impl<N: Network> Shift<'_, N> {
    pub(crate) async fn prepare(&self, memory: &mut Memory) -> NextPull {
        memory.jobs.sync(&self.paid_tasks());
        self.probe_due_jobs(memory).await;
        let room = self.room(memory);
        let purpose = memory.jobs.next_purpose(room);
        let mut report = memory.jobs.report(purpose, room);
        let failed = memory.setbacks.failed.take();
        report.failed = failed.map(|(task, _)| task);
        report.rejected =
            matches!(failed, Some((_, Failure::Rejected | Failure::BadOutput | Failure::JobFailed { .. })));
        report.spent = memory.unreported.or_else(|| self.spent_on(report.keeps?));

        let pause = self.obstacle(memory, &report, purpose).await;
        if pause.as_ref().is_none_or(|pause| pause.only.is_some()) && report.keeps.is_none() {
            report.verified = Box::pin(self.run_control(memory)).await;
            if pause.as_ref().is_some_and(|pause| pause.only == Some(Kind::Text)) {
                report.resumes = self.next_task_with_paid_image(memory);
                report.keeps = report.resumes;
            }
        }
        let cause = pause.as_ref().map(|pause| pause.cause.clone());
        if cause != memory.logged {
            match &cause {
                Some(cause) => (self.report)(Event::Failed(format!("paused: {cause}"))),
                None => tracing::info!("no longer paused"),
            }
            memory.logged = cause;
        }
        report.pause = pause.map(for_network);
        // A heartbeat neither parks nor resumes a job, nor returns the parked tasks that a miner on hold has dropped.
        let only_waits =
            purpose == Purpose::Wait && !memory.jobs.holds_parked_job() && report.resumes.is_none();
        let is_only_paused = is_stopped(&report) && report.keeps.is_none();
        let is_heartbeat = (only_waits || is_only_paused) && self.hold.is_none();
        NextPull { report, purpose, is_heartbeat }
    }

    /// What keeps the miner from new tasks, or from one kind of task.
    async fn obstacle(&self, memory: &mut Memory, report: &Report, purpose: Purpose) -> Option<Pause> {
        let backoff = memory.setbacks.take_pause();
        if self.hold.is_some() && report.failed.is_none() {
            return self.hold.clone();
        }
        let shortage = self.shortage();
        if shortage.as_ref().is_some_and(|pause| pause.only.is_none()) && report.failed.is_none() {
            return shortage;
        }
        if backoff.is_some() {
            return backoff;
        }
        if report.parked.iter().filter(|task| memory.jobs.is_parked(**task)).count() >= PARKED_MAX {
            let cause = format!(
                "{PARKED_MAX} paid jobs are not delivered yet; wait for them, or end their tasks with `sn17 objects delete` or `sn17 batches cancel --running`"
            );
            return Some(pause_of(Category::Timeout, cause));
        }
        if let Some(cause) = self.outbox.backlog() {
            return Some(Pause { cause, is_backlog: true, ..Pause::default() });
        }
        // A paid job is resumed whatever the check says.
        let needs_check = purpose == Purpose::NewTask && memory.idle_since.is_none();
        if needs_check && let Some(pause) = self.check(memory).await {
            return Some(pause);
        }
        shortage
    }

    /// The network assigns no text while the picture server is at its daily limit, but these tasks need no further call.
    fn next_task_with_paid_image(&self, memory: &mut Memory) -> Option<TaskId> {
        // Another miner may have the task by now, and a paid generator would then buy a second object.
        if self.generator.is_hosted() {
            return None;
        }
        let tasks = self.task_ids(&self.generator.tasks_with_paid_image(self.prefix));
        // After the last of them comes an ordinary pull, so that image tasks get their turn.
        memory.last_image_task = tasks.into_iter().find(|task| Some(*task) > memory.last_image_task);
        memory.last_image_task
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

    pub(super) async fn check(&self, memory: &mut Memory) -> Option<Pause> {
        let Err(error) = self.generator.check_running().await else {
            memory.failed_checks = 0;
            return None;
        };
        let cause = format!("{error:#}");
        memory.failed_checks = memory.failed_checks.saturating_add(1);
        // A generator that is only restarted is back before.
        if memory.failed_checks > IN_A_ROW {
            tell(Some(Alert::GeneratorAway { reason: cause.clone() }), &self.report);
        }
        Some(pause_of(Diagnosis::of(&error).category, cause))
    }

    /// Sends the control request, if one is due. Returns the kind of task that the generator is now known to work for.
    async fn run_control(&self, memory: &mut Memory) -> Option<Kind> {
        let control = memory.setbacks.control.take()?;
        tracing::info!("testing the generator with a control prompt, since it keeps failing on a task");
        let report = Report { pause: Some(for_network(control.pause)), ..self.report_keeping(None) };
        let has_passed = self.with_heartbeats(&report, self.passes_control(control.prompt_kind)).await;
        memory.setbacks.streak.record_control(has_passed);
        has_passed.then_some(match control.task_kind {
            PromptKind::Text => Kind::Text,
            PromptKind::Image => Kind::Image,
        })
    }

    async fn passes_control(&self, kind: PromptKind) -> bool {
        let _turn = self.turns.acquire().await;
        let id = format!("{}control/", self.prefix);
        let Ok(Ok(mut task)) = tokio::task::spawn_blocking(move || sample::task(id, kind)).await else {
            return false;
        };
        // The request differs from a real one only in its prompt. A new seed also keeps ComfyUI from using its cache.
        task.seed = Some(sn17_generator::random_seed());
        let order = Order { parks_at: Some(Instant::now()), ..Order::default() };
        let made = self.generator.make_for(&task, &order).await;
        self.generator.release(&task.id, None).await;
        matches!(made, Ok(Some(_)))
    }
}

fn for_network(pause: Pause) -> Pause {
    Pause { cause: without_public_addresses(&pause.cause), ..pause }
}
