//! Ends a task once no miner can add to it, or its wait is over (OD-3).

use sn17_core::ledger::View;
use sn17_core::policy::Policy;
use sn17_core::state::{Holder, Key, Prompt, SubmissionState, Task, TaskState};
use sn17_core::task::ending::{self, Ending};
use sn17_core::transaction::{Decision, Transaction};
use sn17_core::{TaskId, verdicts};

use crate::model::generator_errors::GeneratorErrors;
use crate::model::queue::chosen::names_of;
use crate::model::queue::crowd::{Crowd, Progress};
use crate::model::queue::presence::{Activity, Presence};

impl Crowd {
    /// Whether an open task has nobody left to wait for. With a result in hand it waits for no miner that is away, late or backs off.
    pub fn is_done_with(&self, id: TaskId, task: &Task, policy: &Policy) -> bool {
        let route = policy.tasks.organic_route;
        let waits_for_validators = task.loans.iter().any(|loan| !loan.finished)
            || route.has_validators() && !task.is_fully_lent(policy);
        let is_time_up = self.is_time_up(task, policy);
        if task.state_at(self.now) != TaskState::Open || (task.judging || waits_for_validators) && !is_time_up
        {
            return false;
        }
        let mut unfinished = task.holders.iter().filter(|holder| !holder.finished);
        if unfinished.any(|holder| self.awaits(id, task, holder, is_time_up)) {
            return false;
        }
        if is_time_up {
            return true;
        }
        let has_place = route.has_miners() && self.places(id, task) > 0;
        !(has_place && self.may_find_a_miner(id, task))
    }

    /// Whether a task without a clock has waited long enough: for a miner, or with a result for further ones.
    fn is_time_up(&self, task: &Task, policy: &Policy) -> bool {
        let Some(queued) = task.queued() else { return false };
        match queued.reviewed_from().filter(|_| !task.results.is_empty()) {
            Some(since) => self.now >= since.plus_secs(policy.tasks.first_result_secs),
            None => self.now >= queued.timeout,
        }
    }

    fn awaits(&self, id: TaskId, task: &Task, holder: &Holder, is_time_up: bool) -> bool {
        let lacks_results = task.results.len() < usize::from(task.copies);
        let has_result = !task.results.is_empty();
        let is_within_wait = task.queued().is_none_or(|queued| self.now < queued.timeout);
        match self.progress(id, holder) {
            Progress::OnTime => lacks_results,
            // Ending the task would cancel a job that has cost money.
            Progress::Paying => true,
            Progress::Paused | Progress::Parked => is_within_wait,
            Progress::ParkedTooLong => is_within_wait && !has_result,
            // Once the time is up, the decision looks whether there is a submission indeed.
            Progress::HandedIn => lacks_results && !is_time_up,
            Progress::Late => !has_result,
            Progress::Absent => !has_result && !is_time_up && self.find(holder.hotkey).is_some(),
            Progress::Overdue => false,
        }
    }

    fn may_find_a_miner(&self, id: TaskId, task: &Task) -> bool {
        if !task.results.is_empty() {
            return self.miners.iter().any(|miner| self.suits(id, task, miner) && self.comes_soon(miner));
        }
        if !task.is_too_old(self.now) && self.takers(id, task).next().is_some() {
            return true;
        }
        // Its miners were removed before they had tried. The operator is probably about to add others.
        let was_tried = task.holders.iter().any(|holder| self.find(holder.hotkey).is_some());
        task.schedule.is_queued() && !was_tried
    }

    fn comes_soon(&self, miner: &Presence) -> bool {
        match miner.activity {
            Activity::Free => true,
            Activity::Working { late_at, .. } => self.now < late_at || miner.abilities.paid,
            Activity::BackingOff { .. } | Activity::Expected { .. } => false,
        }
    }

    /// Ends a task that the crowd [is done with](Self::is_done_with), unless a result is being scored. The reason of a failure quotes
    /// the generators. Returns whether the task has ended.
    pub fn end(&self, tx: &mut Transaction<'_>, id: TaskId, errors: &GeneratorErrors) -> Decision<bool> {
        let Some(task) = tx.task(id)?.filter(|task| self.is_done_with(id, task, tx.policy)) else {
            return Ok(false);
        };
        let view = tx.load_keys(task.holders.iter().map(|holder| Key::Submission(id, holder.hotkey)))?;
        let is_being_scored =
            |holder: &Holder| !holder.finished && view.submission(id, &holder.hotkey).is_some();
        if task.holders.iter().any(is_being_scored) {
            return Ok(false);
        }
        let ending = if task.results.is_empty() && task.loans.is_empty() {
            Ending::Failed(self.why_failed(view, id, task, errors))
        } else {
            Ending::BY_RESULTS
        };
        ending::end(tx, id, task.clone(), ending)?;
        Ok(true)
    }

    fn why_failed(&self, view: &View, id: TaskId, task: &Task, errors: &GeneratorErrors) -> String {
        let outcomes: Vec<String> =
            task.holders.iter().map(|holder| self.outcome(view, id, holder, errors)).collect();
        let last_error = errors.latest_first().find(|(hotkey, _)| !task.has_holder(hotkey));
        let reason = match &outcomes[..] {
            [] if last_error.is_some() => "no generator made an object in time".to_string(),
            [] => self.why_untaken(id, task),
            [only] => format!("its only generator {only}"),
            all => format!("none of its {} generators succeeded: one {}", all.len(), all.join("; one ")),
        };
        match last_error {
            Some((_, error)) => format!("{reason}; a generator's last error for this task: {error}"),
            None => reason,
        }
    }

    /// Whether no miner of the network could ever take a task that has just been accepted.
    pub fn is_hopeless(&self, id: TaskId, task: &Task) -> bool {
        let is_untouched = task.state == TaskState::Open && task.holders.is_empty();
        is_untouched && task.schedule.is_queued() && self.takers(id, task).next().is_none()
    }

    /// Fails a task that [is hopeless](Self::is_hopeless).
    pub fn refuse(&self, tx: &mut Transaction<'_>, id: TaskId) -> Decision<()> {
        let Some(task) = tx.task(id)?.filter(|task| self.is_hopeless(id, task)) else { return Ok(()) };
        ending::end(tx, id, task.clone(), Ending::Failed(self.why_untaken(id, task)))
    }

    fn why_untaken(&self, id: TaskId, task: &Task) -> String {
        let mut present_takers = self.takers(id, task).filter(|miner| self.now < miner.until);
        if let Some(cause) = present_takers.find_map(|miner| self.pause_cause(miner.hotkey, id)) {
            return format!("no generator took the task in time; one is paused: {cause}");
        }
        let mut takers = self.takers(id, task).peekable();
        let has_takers = takers.peek().is_some();
        let chosen = self.chosen.of(id);
        if !chosen.is_empty() {
            let outcome = if has_takers { "took it in time" } else { "is still available" };
            return format!("none of the selected generators ({}) {outcome}", names_of(chosen));
        }
        let reason = match task.prompt {
            _ if has_takers && takers.all(|miner| self.now >= miner.until) => {
                "no generator took the task in time: every generator for this kind of prompt is offline"
            }
            _ if has_takers || task.is_too_old(self.now) => "no generator took the task in time",
            _ if self.registered().next().is_none() => {
                "no generator is online: ask the operator to start or check the generators"
            }
            Prompt::Text(_) => {
                "no online generator accepts text prompts: send an image, or ask the operator for a generator \
                 that accepts text (such as fal or meshy) or for --image-server"
            }
            Prompt::Image { .. } => "no online generator accepts images: send a text prompt",
        };
        reason.to_string()
    }

    fn outcome(&self, view: &View, id: TaskId, holder: &Holder, errors: &GeneratorErrors) -> String {
        let state = view.submission(id, &holder.hotkey).map(|(_, submission)| &submission.state);
        let progress = self.progress(id, holder);
        let is_parked = matches!(progress, Progress::Parked | Progress::ParkedTooLong);
        match (state, errors.of(holder.hotkey).filter(|_| !is_parked)) {
            (Some(SubmissionState::Rejected { reason, .. }), _) => {
                format!("had its result rejected ({})", verdicts::short(reason))
            }
            (Some(SubmissionState::Empty) | None, Some(error)) => {
                format!("failed: {error}")
            }
            (Some(SubmissionState::Empty), None) => "made nothing".to_string(),
            (Some(_), _) => "made a result that could not be scored".to_string(),
            (None, None) => match progress {
                Progress::Parked | Progress::ParkedTooLong => {
                    let outcome = "is still retrying a paid job, whose object will be added if it arrives";
                    match errors.parking_reason(holder.hotkey) {
                        Some(reason) => format!("{outcome}: {reason}"),
                        None => outcome.to_string(),
                    }
                }
                Progress::Overdue => format!("has not finished within {} s", self.work_secs),
                Progress::Paused => match self.pause_cause(holder.hotkey, id) {
                    Some(cause) => format!("was paused until the task timed out: {cause}"),
                    None => "was paused until the task timed out".to_string(),
                },
                Progress::HandedIn | Progress::OnTime | Progress::Paying | Progress::Late => {
                    "submitted nothing".to_string()
                }
                Progress::Absent => "went offline".to_string(),
            },
        }
    }
}
