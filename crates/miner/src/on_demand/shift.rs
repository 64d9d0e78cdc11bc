//! What the parts of an on-demand miner's loop share.

use std::collections::BTreeSet;
use std::convert::Infallible;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use sn17_core::TaskId;
use sn17_core::alerts::Watch;
use sn17_generator::Generator;
use sn17_teams::model::paid_job::Demand;
use sn17_teams::model::pause::Pause;
use sn17_teams::model::report::Report;
use sn17_teams::model::spending::Spent;
use tokio::sync::Semaphore;

use super::network::{Network, Reporter};
use crate::link::{Link, Pulled};
use crate::moment::Moment;
use crate::open_jobs::OpenJobs;
use crate::outbox::Outbox;
use crate::setbacks::Setbacks;

/// For a network that has stopped being on demand during a task.
const HEARTBEAT_USUAL: Duration = Duration::from_secs(5);
const FIRST_HEARTBEAT_RETRY: Duration = Duration::from_secs(1);

/// One miner's work for one network.
pub(crate) struct Shift<'a, N = Link> {
    pub(crate) link: &'a N,
    pub(crate) generator: &'a Generator,
    pub(crate) outbox: &'a Outbox,
    pub(crate) turns: &'a Semaphore,
    /// The longest that one attempt at a task may take.
    pub(crate) within: Duration,
    /// Keeps this miner's paid jobs apart from those of others.
    pub(crate) prefix: &'a str,
    pub(crate) report: Reporter<'a>,
    /// Set if the miner only finishes its paid jobs, and takes no new task.
    pub(crate) hold: Option<Pause>,
}

/// What a miner remembers from one round to the next.
#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Memory {
    /// Since when its pulls have brought no task, though it could work. It calls no generator then.
    pub(super) idle_since: Option<Moment>,
    pub(super) setbacks: Setbacks,
    #[serde(rename = "parked")]
    pub(crate) jobs: OpenJobs,
    /// The lowered concurrency, as last logged.
    pub(super) throttle_logged: Option<u32>,
    /// Set if the miner ends after this many more submissions, and so must not start more jobs.
    #[serde(skip)]
    pub(crate) submissions_left: Option<u32>,
    /// Set if the process may have run out of memory before, and so downloads one file at a time.
    #[serde(skip)]
    pub(crate) saves_memory: bool,
    /// The last task that the miner asked for because its image is paid for.
    pub(super) last_image_task: Option<TaskId>,
    /// The task whose paid file has killed the process several times.
    pub(crate) unconvertible: Option<TaskId>,
    pub(super) failed_checks: u32,
    /// The cause of its pause, as last logged.
    pub(super) logged: Option<String>,
    #[serde(skip)]
    pub(super) watch: Watch,
    /// The paid calls of the last task, until a pull has reported them.
    pub(super) unreported: Option<Spent>,
}

impl Memory {
    pub(crate) fn is_waiting(&self) -> bool {
        let only_watches = self.jobs.has_running() && !self.jobs.has_resumable_job();
        self.idle_since.is_some() || self.logged.is_some() || only_watches
    }

    /// The time until a job is due or a backoff ends.
    pub(crate) fn next_retry_in(&self) -> Option<Duration> {
        self.jobs.next_due_in().into_iter().chain(self.setbacks.time_left()).min()
    }

    /// Forgets the failures, as a restart does.
    pub(crate) fn restart(&mut self) {
        *self = Self { unreported: self.unreported, ..Self::default() };
    }
}

impl<N: Network> Shift<'_, N> {
    /// The tasks that have an open paid job.
    pub(crate) fn paid_tasks(&self) -> Vec<TaskId> {
        self.task_ids(&self.generator.paid_tasks(self.prefix))
    }

    pub(crate) fn task_ids(&self, own_ids: &BTreeSet<String>) -> Vec<TaskId> {
        task_ids(self.prefix, own_ids)
    }

    pub(super) fn has_paid_job(&self, task: TaskId) -> bool {
        self.paid_tasks().contains(&task)
    }

    /// What the generator calls a task.
    pub(super) fn own_id(&self, task: TaskId) -> String {
        format!("{}{task}/", self.prefix)
    }

    /// The paid calls for a task while none is under way. One whose answer was lost counts. None if the generator is free.
    pub(super) fn spent_on(&self, task: TaskId) -> Option<Spent> {
        self.generator
            .is_paid()
            .then(|| Spent { task, calls: self.generator.sent_calls(&self.own_id(task)).all })
    }

    /// A report with the task that the miner works on, and all others that it has paid for.
    pub(crate) fn report_keeping(&self, keeps: Option<TaskId>) -> Report {
        let parked = self.paid_tasks().into_iter().filter(|task| Some(*task) != keeps).collect();
        Report { keeps, parked, ..Report::default() }
    }

    /// An object that has cost nothing is not worth finishing after its task's end.
    pub(super) fn demand_of(&self, pulled: &Pulled, task: TaskId) -> Demand {
        let is_held = assigned_task(pulled) == Some(task);
        if is_held && pulled.is_withdrawn != Some(true) {
            Demand::Wanted
        } else if is_held && pulled.takes_late_object && self.has_paid_job(task) {
            Demand::Late
        } else {
            Demand::Gone
        }
    }

    pub(super) fn heartbeat_interval(&self) -> Duration {
        self.link.heartbeat_interval().unwrap_or(HEARTBEAT_USUAL)
    }

    /// Keeps the miner online during `work`.
    pub(super) async fn with_heartbeats<T>(&self, report: &Report, work: impl Future<Output = T>) -> T {
        tokio::select! {
            done = work => done,
            never = self.send_heartbeats(report) => match never {},
        }
    }

    /// Only keeps the miner online until `start` is ready.
    pub(crate) async fn stand_by(&self, start: impl Future<Output = ()>) {
        let heartbeats = async {
            let report = self.report_keeping(None);
            while self.link.send_heartbeat(self.generator, &report).await.is_err() {
                tokio::time::sleep(FIRST_HEARTBEAT_RETRY).await;
            }
            self.send_heartbeats(&report).await
        };
        tokio::select! {
            biased;
            () = start => {}
            never = heartbeats => match never {},
        }
    }

    async fn send_heartbeats(&self, report: &Report) -> Infallible {
        while let Some(interval) = self.link.heartbeat_interval() {
            tokio::time::sleep(interval).await;
            // The next pull reports a network that does not respond.
            let _ = self.link.send_heartbeat(self.generator, report).await;
        }
        std::future::pending().await
    }
}

/// The tasks that a generator knows by `own_ids`.
pub(crate) fn task_ids(prefix: &str, own_ids: &BTreeSet<String>) -> Vec<TaskId> {
    own_ids.iter().filter_map(|id| id.strip_prefix(prefix)?.trim_end_matches('/').parse().ok()).collect()
}

pub(super) fn assigned_task(pulled: &Pulled) -> Option<TaskId> {
    pulled.reply.task.as_ref()?.id.parse().ok()
}
