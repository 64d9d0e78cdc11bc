//! When a miner looks at each of its open paid jobs, and when it asks for a new task. The journal is the record of
//! which jobs exist.

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use sn17_core::TaskId;
use sn17_teams::decisions::retry::parked_delay;
use sn17_teams::model::report::Report;

use crate::moment::Moment;

/// Probes that are due this soon are sent together, which saves a stack's function invocations.
const PROBED_EARLY_BY: Duration = Duration::from_millis(250);

#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct OpenJobs {
    schedules: BTreeMap<TaskId, Schedule>,
    /// The job's task that is still the miner's assignment.
    held: Option<TaskId>,
    /// Whether the next pull is for a new task, so that due jobs cannot starve the queue.
    yields_to_queue: bool,
    /// When to ask for a new task again, after the network had none.
    queue_due: Option<Moment>,
    throttle: Option<Throttle>,
}

#[derive(Debug, Serialize, Deserialize)]
struct Schedule {
    #[serde(default)]
    stage: Stage,
    /// When the job was first seen running, or when it was parked.
    since: Moment,
    due: Moment,
    /// Why the job is parked.
    cause: Option<String>,
    /// Since when the stepwise attempts at a job that is not parked yet have been failing.
    #[serde(default)]
    failing_since: Option<Moment>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Stage {
    /// The service is working, and a probe is due next.
    Probed,
    /// An attempt is due next, because the job may have ended.
    Resumable,
    /// The job is slow or failing, and does not count towards the concurrency. A stored job without a stage is parked.
    #[default]
    Parked,
}

/// The number of jobs that the service accepted before it responded with status 429.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
struct Throttle {
    jobs: u32,
    until: Moment,
}

/// How many jobs may run.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Room {
    pub(crate) limit: u32,
    /// Whether the miner may leave a running job's task for another task.
    pub(crate) can_switch: bool,
}

/// What a pull is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Purpose {
    Resume(TaskId),
    NewTask,
    /// Only keeps the miner online.
    Wait,
}

impl OpenJobs {
    /// Follows the journal. A job without a schedule, as after a restart, is due at once.
    pub(crate) fn sync(&mut self, open: &[TaskId]) {
        let closed = Vec::from_iter(self.schedules.keys().copied().filter(|task| !open.contains(task)));
        closed.into_iter().for_each(|task| self.close(task));
        for task in open {
            self.schedule(*task);
        }
    }

    /// Forgets a job. Its slot is refilled before the next file is converted, or else jobs that end together would stay in step,
    /// and each would wait for all of their conversions.
    pub(crate) fn close(&mut self, task: TaskId) {
        let was_running = self.schedules.remove(&task).is_some_and(|job| job.stage != Stage::Parked);
        self.held.take_if(|held| *held == task);
        self.yields_to_queue |= was_running && self.has_running();
    }

    pub(crate) fn holds(&self, task: TaskId) -> bool {
        self.held == Some(task)
    }

    pub(crate) fn holds_parked_job(&self) -> bool {
        self.held.is_some_and(|task| self.is_parked(task))
    }

    pub(crate) fn is_parked(&self, task: TaskId) -> bool {
        self.schedules.get(&task).is_some_and(|job| job.stage == Stage::Parked)
    }

    pub(crate) fn has_running(&self) -> bool {
        self.running().next().is_some()
    }

    /// The number of running jobs other than the job of `task`.
    pub(crate) fn running_beside(&self, task: TaskId) -> u32 {
        self.running().filter(|(other, _)| *other != task).map(|_| 1).sum()
    }

    pub(crate) fn running_since(&self, task: TaskId) -> Option<Moment> {
        self.running().find(|(other, _)| *other == task).map(|(_, job)| job.since)
    }

    pub(crate) fn is_full(&self, room: Room) -> bool {
        self.running().count() >= room.limit as usize
    }

    /// The time until any job is due.
    pub(crate) fn next_due_in(&self) -> Option<Duration> {
        self.schedules.values().map(|job| job.due.remaining()).min()
    }

    /// The time until a running job is due for a probe or an attempt.
    pub(crate) fn next_running_due_in(&self) -> Option<Duration> {
        self.running().map(|(_, job)| job.due.remaining()).min()
    }

    pub(crate) fn has_resumable_job(&self) -> bool {
        self.running().any(|(_, job)| job.stage == Stage::Resumable && job.due.has_passed())
    }

    /// The task among `tasks` whose job the miner attempts first.
    pub(crate) fn first_to_resume(&self, tasks: &[TaskId]) -> Option<TaskId> {
        // A job that needs a probe, or has no schedule, becomes due only in the next round.
        let due = |task: &TaskId| {
            let job =
                self.schedules.get(task).filter(|job| job.stage != Stage::Probed && job.due.has_passed());
            (job.is_none(), job.map(|job| job.due))
        };
        tasks.iter().copied().min_by_key(due)
    }

    pub(crate) fn due_for_probe(&self) -> Vec<TaskId> {
        let is_due = |job: &Schedule| job.stage == Stage::Probed && job.due.remaining() <= PROBED_EARLY_BY;
        self.running().filter(|(_, job)| is_due(job)).map(|(task, _)| task).collect()
    }

    pub(crate) fn probe_in(&mut self, task: TaskId, delay: Duration) {
        let job = self.schedule(task);
        job.stage = Stage::Probed;
        job.due = Moment::now() + delay;
        job.failing_since = None;
    }

    /// A parked job stays parked.
    pub(crate) fn resume_in(&mut self, task: TaskId, delay: Duration) {
        let job = self.schedule(task);
        job.due = Moment::now() + delay;
        if job.stage == Stage::Probed {
            job.stage = Stage::Resumable;
        }
    }

    /// Notes that an attempt has ended, and has left its task assigned to the miner.
    pub(crate) const fn hold(&mut self, task: TaskId) {
        self.held = Some(task);
    }

    /// Notes a failed attempt. Returns how long the job's attempts have been failing.
    pub(crate) fn note_failed_attempt(&mut self, task: TaskId) -> Duration {
        self.schedule(task).failing_since.get_or_insert_with(Moment::now).elapsed()
    }

    /// Parks the task that the miner holds, for at least `delay`.
    pub(crate) fn park(&mut self, task: TaskId, cause: String, delay: Duration) {
        self.yields_to_queue = self.is_parked(task);
        self.postpone(task, delay).cause = Some(cause);
        self.hold(task);
    }

    pub(crate) fn throttle(&mut self, jobs: u32, duration: Duration) {
        self.throttle = Some(Throttle { jobs, until: Moment::now() + duration });
    }

    pub(crate) fn throttled_to(&self) -> Option<u32> {
        self.throttle.filter(|throttle| !throttle.until.has_passed()).map(|throttle| throttle.jobs)
    }

    pub(crate) fn ask_queue_in(&mut self, delay: Duration) {
        self.queue_due = Some(Moment::now() + delay);
    }

    pub(crate) fn queue_due_in(&self) -> Duration {
        self.queue_due.map_or(Duration::ZERO, Moment::remaining)
    }

    pub(crate) fn next_purpose(&self, room: Room) -> Purpose {
        let is_idle = !self.has_running();
        let is_due = |job: &Schedule| match job.stage {
            Stage::Probed => false,
            Stage::Resumable => job.due.has_passed(),
            Stage::Parked => job.due.has_passed() && (room.can_switch || is_idle),
        };
        let due = self.schedules.iter().filter(|(_, job)| is_due(job)).min_by_key(|(_, job)| job.due);
        // Parking the held task takes an ordinary pull, to which the network may respond with a new task.
        let may_ask = is_idle || self.queue_due_in().is_zero() || self.holds_parked_job();
        let wants_task = may_ask && !self.is_full(room);
        match due {
            Some((task, _)) if !(self.yields_to_queue && wants_task) => Purpose::Resume(*task),
            _ if wants_task => Purpose::NewTask,
            _ => Purpose::Wait,
        }
    }

    /// The part of a pull's report that concerns the open jobs.
    pub(crate) fn report(&self, purpose: Purpose, room: Room) -> Report {
        let resumes = if let Purpose::Resume(task) = purpose { Some(task) } else { None };
        let stays = self.held.filter(|_| purpose == Purpose::Wait && !self.holds_parked_job());
        let in_hand = resumes.or(stays);
        let newly_parked = self.held.filter(|task| Some(*task) != in_hand);
        Report {
            keeps: self.held.or(resumes),
            parked: self.schedules.keys().copied().filter(|task| Some(*task) != in_hand).collect(),
            parked_because: newly_parked.and_then(|task| self.schedules.get(&task)?.cause.clone()),
            running: (!self.schedules.is_empty()).then(|| self.running().map(|(task, _)| task).collect()),
            is_full: self.is_full(room),
            resumes,
            ..Report::default()
        }
    }

    /// Notes which task the network has assigned in response to `report`, and which running tasks it has withdrawn.
    pub(crate) fn note_response(&mut self, report: &Report, assigned: Option<TaskId>, withdrawn: &[TaskId]) {
        self.held =
            assigned.filter(|task| self.schedules.contains_key(task) && report.resumes != Some(*task));
        self.yields_to_queue = false;
        for task in withdrawn {
            if self.running_since(*task).is_some() {
                self.resume_in(*task, Duration::ZERO);
            }
        }
        if let Some(task) = report.resumes.filter(|task| assigned != Some(*task)) {
            self.postpone(task, Duration::ZERO);
        }
    }

    fn running(&self) -> impl Iterator<Item = (TaskId, &Schedule)> {
        self.schedules.iter().filter(|(_, job)| job.stage != Stage::Parked).map(|(task, job)| (*task, job))
    }

    fn postpone(&mut self, task: TaskId, delay: Duration) -> &mut Schedule {
        let now = Moment::now();
        let job = self.schedule(task);
        if job.stage != Stage::Parked {
            job.stage = Stage::Parked;
            job.since = now;
        }
        job.due = now + parked_delay(job.since.elapsed()).max(delay);
        job
    }

    fn schedule(&mut self, task: TaskId) -> &mut Schedule {
        let now = Moment::now();
        let unknown =
            Schedule { stage: Stage::Resumable, since: now, due: now, cause: None, failing_since: None };
        self.schedules.entry(task).or_insert(unknown)
    }
}
