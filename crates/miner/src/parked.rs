//! When a miner retries the paid jobs that it has parked. The journal is the record of which jobs exist.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use sn17_core::TaskId;
use sn17_domain::report::Report;
use sn17_domain::retry::parked_delay;

use crate::moment::Moment;

#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct ParkedJobs {
    /// A job without a schedule, as after a restart, is due at once.
    schedules: BTreeMap<TaskId, Schedule>,
    /// The parked task that is still the miner's assignment. A network of 0.6.0 never frees the miner from it.
    held: Option<TaskId>,
    /// Whether the next pull is for a new task, so that retries cannot starve the queue.
    yields_to_queue: bool,
}

#[derive(Debug, Serialize, Deserialize)]
struct Schedule {
    since: Moment,
    due: Moment,
    cause: Option<String>,
}

impl ParkedJobs {
    pub(crate) fn contains(&self, task: TaskId) -> bool {
        self.schedules.contains_key(&task)
    }

    pub(crate) fn next_due_in(&self) -> Option<Duration> {
        self.schedules.values().map(|schedule| schedule.due.remaining()).min()
    }

    /// Parks the task that the miner holds, for at least `delay`.
    pub(crate) fn park(&mut self, task: TaskId, cause: String, delay: Duration) {
        self.yields_to_queue = self.contains(task);
        self.postpone(task, delay).cause = Some(cause);
        self.held = Some(task);
    }

    /// The part of the next pull's report that concerns the `open` paid jobs.
    pub(crate) fn report(&mut self, mut open: Vec<TaskId>) -> Report {
        self.schedules.retain(|task, _| open.contains(task));
        self.held = self.held.filter(|task| open.contains(task));
        let earliest = open.iter().map(|task| (self.schedules.get(task).map(|job| job.due), *task)).min();
        let due = earliest.filter(|(due, _)| *due <= Some(Moment::now()) && !self.yields_to_queue);
        let resumes = due.map(|(_, task)| task);
        open.retain(|task| Some(*task) != resumes);
        let newly_parked = self.held.filter(|task| open.contains(task));
        Report {
            keeps: self.held.or(resumes),
            parked_because: newly_parked.and_then(|task| self.schedules.get(&task)?.cause.clone()),
            parked: open,
            resumes,
            ..Report::default()
        }
    }

    /// Notes which task the network has assigned in response to `report`.
    pub(crate) fn note_response(&mut self, report: &Report, assigned: Option<TaskId>) {
        self.held = assigned.filter(|task| report.parked.contains(task));
        self.yields_to_queue = false;
        if let Some(task) = report.resumes.filter(|task| assigned != Some(*task)) {
            self.postpone(task, Duration::ZERO);
        }
    }

    fn postpone(&mut self, task: TaskId, delay: Duration) -> &mut Schedule {
        let now = Moment::now();
        let schedule = self.schedules.entry(task).or_insert(Schedule { since: now, due: now, cause: None });
        schedule.due = now + parked_delay(schedule.since.elapsed()).max(delay);
        schedule
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TASKS: [TaskId; 2] = [TaskId(1), TaskId(2)];

    #[tokio::test(start_paused = true)]
    async fn failing_retries_alternate_with_new_tasks() {
        let mut jobs = ParkedJobs::default();
        let mut resumed = Vec::new();
        for _ in 0..6 {
            let report = jobs.report(TASKS.into());
            jobs.note_response(&report, report.resumes);
            if let Some(task) = report.resumes {
                jobs.park(task, String::new(), Duration::ZERO);
            }
            resumed.push(report.resumes.map(|task| task.0));
            tokio::time::advance(Duration::from_secs(600)).await;
        }
        assert_eq!(resumed, [Some(1), Some(2), Some(1), None, Some(2), None]);
    }

    #[tokio::test(start_paused = true)]
    async fn a_parked_task_is_kept_for_as_long_as_the_network_repeats_it() {
        let [task, _] = TASKS;
        let mut jobs = ParkedJobs::default();
        jobs.park(task, String::new(), Duration::ZERO);
        for assigned in [Some(task), None] {
            let report = jobs.report(vec![task]);
            assert_eq!((report.keeps, &report.parked[..]), (Some(task), &[task][..]));
            jobs.note_response(&report, assigned);
        }
        assert_eq!(jobs.report(vec![task]).keeps, None);
    }
}
