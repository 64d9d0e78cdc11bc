//! A team's network on demand: miners with rented generators, which are limited, go down and are killed.
//!
//! The miners follow `sn17_teams::model::paid_job`, as the real one does. What they have written to disk is in the world, and
//! outlasts a kill.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use futures_util::stream;
use parking_lot::Mutex;
use sn17_app::{Announcement, AssignedTask, PullAnswer, PullOptions, SourceMeshError, SubmitNotes};
use sn17_core::{TaskId, UnixMs};
use sn17_teams::model::paid_job::{Action, Demand, JobState, Remaining, next};
use sn17_teams::model::pause::Pause;
use sn17_teams::model::report::Report;
use sn17_wire::originals::Next;
use tokio::sync::Notify;

use crate::miners;
use crate::plan::{Make, Studio};
use crate::world::{KEYS, World, pause};

pub(crate) const GENERATORS: usize = 2;
/// A shape and its texture.
pub(crate) const CALLS_PER_OBJECT: u32 = 2;
const ROUND_MS: u64 = 5000;
const DAY_SECS: u64 = 86_400;

/// A rented generator with its miner.
#[derive(Default)]
pub(crate) struct Rig {
    pub(crate) state: Mutex<State>,
    pub(crate) killed: Notify,
}

#[derive(Default)]
pub(crate) struct State {
    /// Until when the service does not answer, in elapsed milliseconds.
    pub(crate) outage_until_ms: u64,
    /// Until when the account is empty.
    pub(crate) paused_until_ms: u64,
    /// Until when the generator fails on every new task.
    pub(crate) failing_until_ms: u64,
    /// Until when running jobs are unreachable.
    pub(crate) stuck_until_ms: u64,
    /// For how long the miner stays down after it is killed.
    pub(crate) down_secs: u64,
    job: Option<Job>,
    parked: Vec<Job>,
    /// By day.
    calls: BTreeMap<u64, u32>,
}

#[derive(Clone, Copy)]
struct Job {
    task: TaskId,
    state: JobState,
    paid: u32,
    /// The miner asks for such a job's task with each pull.
    is_resumed: bool,
    /// When the service has finished the last paid step.
    done_at_ms: u64,
}

struct Miner<'a> {
    world: &'a Arc<World>,
    number: usize,
    studio: Studio,
}

/// Runs a miner, and starts it again after each kill.
pub(crate) async fn keep_mining(world: Arc<World>, number: usize, studio: Studio) {
    let miner = Miner { world: &world, number, studio };
    let rig = &world.rigs[number];
    loop {
        let rounds = async {
            loop {
                Box::pin(miner.round()).await;
                pause(ROUND_MS).await;
            }
        };
        tokio::select! {
            biased;
            () = rig.killed.notified() => world.count("kills of a miner"),
            never = rounds => never,
        }
        let down_secs = rig.state.lock().down_secs;
        pause(down_secs * 1000).await;
    }
}

impl Miner<'_> {
    fn state(&self) -> parking_lot::MutexGuard<'_, State> {
        self.world.rigs[self.number].state.lock()
    }

    /// One pull, and the steps that its answer allows.
    async fn round(&self) {
        let obstacle = self.obstacle();
        let is_paused = obstacle.is_some();
        if !is_paused {
            self.park_or_resume();
        }
        let Some(answer) = self.pull(obstacle, None).await else { return };
        let is_withdrawn = matches!(answer, PullAnswer::Wait { is_withdrawn: true, .. });
        let task = if let PullAnswer::Task(task) = answer { Some(task) } else { None };
        let stale = self.state().job.filter(|job| task.as_ref().is_none_or(|task| task.id != job.task));
        match stale {
            Some(job) if job.is_resumed && !is_withdrawn => self.park(job),
            Some(_) => self.forget(),
            None => {}
        }
        let is_parked = |task: &AssignedTask| self.state().parked.iter().any(|job| job.task == task.id);
        let Some(task) = task.filter(|task| !is_paused && !is_parked(task)) else { return };
        let demand = match (task.is_withdrawn, task.takes_late_object) {
            (false, _) => Demand::Wanted,
            (true, true) => Demand::Late,
            (true, false) => Demand::Gone,
        };
        let stored = self.state().job;
        if stored.is_none() && self.world.elapsed_ms() < self.state().failing_until_ms {
            self.world.observer.lock().generator_failed(task.id, KEYS[self.number].hotkey());
            self.pull(Some(Pause::default()), Some(task.id)).await;
            return;
        }
        let Some(job) = stored.or_else(|| self.reserve(task.id)) else { return };
        self.step(&task, job, demand).await;
    }

    fn park_or_resume(&self) {
        let is_stuck = self.world.elapsed_ms() < self.state().stuck_until_ms;
        let current = self.state().job;
        match current {
            Some(job) if is_stuck && job.state == JobState::Running => self.park(job),
            None if !is_stuck => {
                let mut state = self.state();
                state.job = state.parked.pop().map(|job| Job { is_resumed: true, ..job });
            }
            Some(_) | None => {}
        }
    }

    fn park(&self, job: Job) {
        self.world.observer.lock().parked(job.task, KEYS[self.number].hotkey());
        let mut state = self.state();
        state.job = None;
        state.parked.push(job);
    }

    fn obstacle(&self) -> Option<Pause> {
        let (state, now_ms) = (self.state(), self.world.elapsed_ms());
        let today = self.world.now().secs() / DAY_SECS;
        let used = state.calls.get(&today).copied().unwrap_or(0);
        let (cause, until) = if now_ms < state.outage_until_ms {
            ("outages of a generator", None)
        } else if state.job.is_some() {
            return None;
        } else if now_ms < state.paused_until_ms {
            ("empty accounts", None)
        } else if used + CALLS_PER_OBJECT > self.studio.calls_per_day {
            ("daily limits", Some(UnixMs::from_secs((today + 1) * DAY_SECS)))
        } else {
            return None;
        };
        self.world.count(cause);
        Some(Pause { cause: cause.to_owned(), until, ..Pause::default() })
    }

    async fn pull(&self, pause: Option<Pause>, failed: Option<TaskId>) -> Option<PullAnswer> {
        let keeps = self.state().job.filter(|job| job.state != JobState::Reserved).map(|job| job.task);
        let mut options = PullOptions { is_heartbeat: pause.is_some(), ..PullOptions::default() };
        options.abilities.heartbeats = true;
        options.abilities.paid = true;
        let resumes = self.state().job.filter(|job| job.is_resumed).map(|job| job.task);
        let parked = self.state().parked.iter().map(|job| job.task).collect();
        options.report = Report { pause, keeps, failed, parked, resumes, ..Report::default() };
        let process = self.world.process(self.world.dice(20).index(3))?;
        let hotkey = KEYS[self.number].hotkey();
        let sent_at = self.world.now();
        let answer = process.run(Box::pin(process.app.pull_within(hotkey, options, |_| true))).await?.ok()?;
        self.world.observer.lock().heard_from(hotkey, sent_at);
        Some(answer)
    }

    fn reserve(&self, task: TaskId) -> Option<Job> {
        let mut state = self.state();
        let used = state.calls.entry(self.world.now().secs() / DAY_SECS).or_default();
        if *used + CALLS_PER_OBJECT > self.studio.calls_per_day {
            return None;
        }
        *used += CALLS_PER_OBJECT;
        Some(*state.job.insert(Job {
            task,
            state: JobState::Reserved,
            paid: 0,
            is_resumed: false,
            done_at_ms: 0,
        }))
    }

    async fn step(&self, task: &AssignedTask, job: Job, demand: Demand) {
        let is_step_done = self.world.elapsed_ms() >= job.done_at_ms;
        let remaining = match (job.paid < CALLS_PER_OBJECT, is_step_done) {
            (true, true) => Remaining::PaidNext,
            (true, false) => Remaining::PaidLater,
            (false, _) => Remaining::Free,
        };
        let hotkey = KEYS[self.number].hotkey();
        match next(job.state, demand, remaining) {
            Action::Pay => {
                self.state().job = Some(Job { state: JobState::Starting, paid: job.paid + 1, ..job });
                self.world.observer.lock().billed(job.task, hotkey);
                pause(3000).await;
                let done_at_ms =
                    self.world.elapsed_ms() + self.studio.object_ms / u64::from(CALLS_PER_OBJECT);
                self.state().job =
                    Some(Job { state: JobState::Running, paid: job.paid + 1, done_at_ms, ..job });
            }
            Action::Continue if is_step_done => {
                self.state().job = Some(Job { state: JobState::Fetched, ..job });
            }
            Action::Continue | Action::ConfirmOriginal => {}
            Action::Abandon => {
                self.world.observer.lock().lost_answer(job.task, hotkey);
                if miners::submit_once(self.world, self.number, task, &[], &SubmitNotes::default()).await {
                    self.forget();
                }
            }
            Action::HandIn => self.hand_in(task).await,
            Action::Cancel => {
                if job.state == JobState::Starting {
                    self.world.observer.lock().lost_answer(job.task, hotkey);
                }
                self.forget();
            }
        }
    }

    async fn hand_in(&self, task: &AssignedTask) {
        let variant = u64::try_from(task.id.0 & u128::from(u64::MAX)).unwrap();
        let file = Make::Measured(if self.number == 0 { 88 } else { 96 }).file(variant);
        let ticket = format!("{}-{}", task.id, self.number);
        let original = Announcement { bytes: file.len() as u64, ticket: ticket.clone() };
        self.world.spawn(confirm_original(
            Arc::clone(self.world),
            self.number,
            task.id,
            ticket,
            file.clone(),
        ));
        let notes = SubmitNotes { source_mesh: Some(original), ..SubmitNotes::default() };
        if miners::submit_once(self.world, self.number, task, &file, &notes).await {
            self.forget();
        }
    }

    fn forget(&self) {
        let mut state = self.state();
        let Some(job) = state.job.take() else { return };
        let used = state.calls.entry(self.world.now().secs() / DAY_SECS).or_default();
        *used = used.saturating_sub(CALLS_PER_OBJECT - job.paid);
    }
}

/// The mesh and its ticket are on disk before the submission, so no kill ends this.
async fn confirm_original(world: Arc<World>, number: usize, task: TaskId, ticket: String, file: Vec<u8>) {
    loop {
        pause(ROUND_MS).await;
        let Some(process) = world.process(number) else { continue };
        match process.run(Box::pin(process.app.next_for_source_mesh(task, &ticket))).await {
            Some(Ok(Next::Done)) => return world.observer.lock().confirmed(task, KEYS[number].hotkey()),
            Some(Ok(Next::Upload { .. })) => {
                let body = stream::iter([Ok::<_, ()>(Bytes::from(file.clone()))]);
                process
                    .run(Box::pin(process.app.receive_source_mesh(task, &ticket, body, |_| Some(()))))
                    .await;
            }
            Some(Err(SourceMeshError::TaskGone | SourceMeshError::Refused(_))) => return,
            Some(Ok(_) | Err(_)) | None => {}
        }
    }
}
