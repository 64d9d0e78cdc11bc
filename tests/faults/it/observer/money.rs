//! What a studio gets for its time and its money (OD-5, OD-6).

use std::collections::{BTreeMap, BTreeSet};

use sn17_core::state::{SubmissionState, TaskState};
use sn17_core::{Hotkey, TaskId, UnixMs};

use super::Observer;
use crate::studio::CALLS_PER_OBJECT;
use crate::world::KEYS;

/// A miner that was heard within so long before a task's end was present then. That is `absent_secs`, less the third after which
/// a presence is renewed, and less the difference of two clocks.
const PRESENT_MS: u64 = 15_000;

/// The bills of the rented generators.
#[derive(Default)]
pub(super) struct Bills {
    calls: BTreeMap<(TaskId, Hotkey), u32>,
    lost_answers: BTreeSet<(TaskId, Hotkey)>,
    /// The originals that the network has confirmed.
    confirmed: BTreeSet<(TaskId, Hotkey)>,
    /// When each miner sent the pulls that were answered.
    pulls: BTreeSet<(Hotkey, UnixMs)>,
}

impl Observer {
    pub(crate) fn billed(&mut self, task: TaskId, hotkey: Hotkey) {
        self.count("paid calls");
        let calls = self.bills.calls.entry((task, hotkey)).or_default();
        *calls += 1;
        let is_once = *calls <= CALLS_PER_OBJECT;
        self.expect("OD-6", is_once, || format!("{hotkey:?} pays twice for {task}"));
    }

    pub(crate) fn lost_answer(&mut self, task: TaskId, hotkey: Hotkey) {
        self.count("lost answers");
        self.bills.lost_answers.insert((task, hotkey));
    }

    pub(crate) fn parked(&mut self, task: TaskId, hotkey: Hotkey) {
        self.count("parked jobs");
        self.laws.parked.insert((task, hotkey));
    }

    pub(crate) fn generator_failed(&mut self, task: TaskId, hotkey: Hotkey) {
        self.count("failures of a generator");
        self.laws.failed.insert((task, hotkey));
    }

    pub(crate) fn confirmed(&mut self, task: TaskId, hotkey: Hotkey) {
        if self.bills.confirmed.insert((task, hotkey)) {
            self.count("confirmed originals");
        }
    }

    pub(crate) fn heard_from(&mut self, hotkey: Hotkey, sent_at: UnixMs) {
        self.bills.pulls.insert((hotkey, sent_at));
    }

    /// OD-5: a task whose generator comes back in time succeeds. In a studio's run they all do.
    pub(super) fn check_deliveries(&mut self) {
        let ids: Vec<TaskId> = self.created.keys().copied().collect();
        for id in ids {
            let state = self.task(id).map(|task| task.state.clone());
            if matches!(state, Some(TaskState::Success { .. })) {
                self.count("tasks succeeded");
                continue;
            }
            // Each miner has had its one try, and lost it to something else than an outage.
            let has_lost_its_try = |hotkey: Hotkey| {
                let is_unscorable = self
                    .submission(id, hotkey)
                    .is_some_and(|one| matches!(one.state, SubmissionState::Failed { .. }));
                is_unscorable || self.bills.lost_answers.contains(&(id, hotkey))
            };
            let is_excused = self.cancelled.contains(&id)
                || KEYS[..crate::studio::GENERATORS].iter().all(|key| has_lost_its_try(key.hotkey()));
            self.expect("OD-5", is_excused, || format!("{id} ends as {state:?}"));
        }
    }

    /// OD-6: every paid call belongs to an object that its client can fetch with its original, to a task that was cancelled, or to a
    /// lost answer. Or it was part of a job that is cancelled, since its task has ended while its miner was away, or had
    /// parked the job for longer than `failing_secs`.
    pub(super) fn check_bills(&mut self) {
        let jobs: Vec<_> = self.bills.calls.iter().map(|(job, calls)| (*job, *calls)).collect();
        for ((id, hotkey), calls) in jobs {
            if self.cancelled.contains(&id) || self.bills.lost_answers.contains(&(id, hotkey)) {
                continue;
            }
            let Some(task) = self.task(id) else {
                return self.expect("OD-6", false, || format!("{id} is paid for and gone"));
            };
            let is_result = task.results.iter().any(|result| result.hotkey == hotkey);
            let is_finished = task.holders.iter().any(|holder| holder.hotkey == hotkey && holder.finished);
            let is_refused = is_finished && self.submission(id, hotkey).is_some_and(|one| one.blob.is_some());
            let is_delivered = (is_result || is_refused) && self.bills.confirmed.contains(&(id, hotkey));
            let was_away = task.state.ended().is_some_and(|ended| {
                let before =
                    (hotkey, UnixMs(ended.0 - PRESENT_MS))..(hotkey, UnixMs(ended.0 - PRESENT_MS / 3));
                self.bills.pulls.range(before).next().is_none()
            });
            let reserved_secs = self.policy.on_demand.unwrap().failing_secs;
            let was_parked_too_long = self.laws.parked.contains(&(id, hotkey))
                && task.holders.iter().any(|holder| {
                    holder.hotkey == hotkey
                        && task.state.ended() >= Some(holder.assigned_at.plus_secs(reserved_secs))
                });
            let is_cut_short = calls < CALLS_PER_OBJECT && (was_away || was_parked_too_long);
            if is_cut_short {
                self.count("jobs cancelled half way");
            }
            self.expect("OD-6", is_delivered || is_cut_short, || {
                format!("{hotkey:?} has paid {calls} calls for {id} in vain")
            });
        }
    }
}
