//! Explains to a client what an open task is waiting for.

use std::collections::BTreeMap;

use sn17_core::state::Task;
use sn17_core::{Hotkey, TaskId, ss58};
use sn17_wire::v1::{MinerState, Waiting};

use crate::model::audience::Audience;
use crate::model::generator_errors::GeneratorErrors;
use crate::model::miner::availability::Availability;
use crate::model::miner::status::MinerStatus;
use crate::model::miner::waiting::Wait;
use crate::model::queue::crowd::Crowd;
use crate::model::queue::parking::is_unfinished_holder;
use crate::model::queue::presence::kind_of;

/// Maximum number of miners that an explanation lists.
const MINERS_MAX: usize = 8;

/// Explains open tasks to the team that owns them.
#[derive(Debug)]
pub struct Explainer<'a> {
    /// All registered miners.
    pub miners: &'a [MinerStatus],
    /// The same miners, with the allowed miners of the tasks.
    pub crowd: &'a Crowd,
    pub names: &'a BTreeMap<Hotkey, String>,
    pub reader: Audience<'a>,
}

impl Explainer<'_> {
    pub fn explain(&self, id: TaskId, task: &Task, errors: &GeneratorErrors) -> Waiting {
        let mut parked = Vec::new();
        let mut others = Vec::new();
        let mut working = Vec::new();
        for miner in self.miners {
            let hotkey = miner.presence.hotkey;
            let is_holder = is_unfinished_holder(task, hotkey);
            // A pause keeps the miner from new tasks, and not from its running jobs.
            if is_holder && miner.running.contains(&id) && self.crowd.now < miner.presence.until {
                working.push((hotkey, Availability::Working));
            } else if is_holder && miner.parked.contains(&id) {
                parked.push(miner);
            } else {
                others.push(miner);
            }
        }
        let mut wait = Wait::of(id, task, &others, self.crowd, self.reader);
        let is_covered = !parked.is_empty() && self.crowd.places(id, task) == 0;
        if is_covered || !working.is_empty() {
            wait.candidates.clear();
            wait.awaited = None;
        }
        wait.holders.extend(working);
        let fails_at = task.schedule.fails_at();
        let mut waiting =
            wait.explained(task.results.is_empty().then_some(fails_at), |hotkey| self.name_of(hotkey));
        let has_only_parked_jobs = !parked.is_empty() && waiting.miners.is_empty() && !wait.is_being_scored;

        let mut reasons = Vec::new();
        for miner in parked.iter().take(MINERS_MAX) {
            let hotkey = miner.presence.hotkey;
            let availability =
                miner.availability_for(Some(kind_of(&task.prompt)), self.reader, self.crowd.now);
            let state = availability.state_of(self.name_of(&hotkey));
            reasons.push(describe_parked_job(&state, errors.parking_reason(hotkey)));
            waiting.miners.insert(0, state);
        }
        waiting.miners.truncate(MINERS_MAX);
        if !has_only_parked_jobs {
            reasons.push(waiting.reason);
        }
        let without_result = others
            .iter()
            .map(|miner| miner.presence.hotkey)
            .filter(|hotkey| !has_submitted(task, &wait, *hotkey));
        for (hotkey, error) in
            without_result.filter_map(|hotkey| Some((hotkey, errors.of(hotkey)?))).take(MINERS_MAX)
        {
            // The miner may still be paused with the same message.
            if !reasons.iter().any(|reason| reason.contains(error)) {
                reasons.push(format!("{} failed on this task: {error}", self.name_of(&hotkey)));
            }
        }
        waiting.reason = reasons.join("; ");
        waiting
    }

    fn name_of(&self, hotkey: &Hotkey) -> String {
        self.names.get(hotkey).cloned().unwrap_or_else(|| ss58::encode(hotkey))
    }
}

/// Whether the miner has a result that is accepted or is being scored.
fn has_submitted(task: &Task, wait: &Wait, hotkey: Hotkey) -> bool {
    let is_working = wait.holders.iter().any(|(holder, _)| *holder == hotkey);
    let is_being_scored = is_unfinished_holder(task, hotkey) && !is_working;
    is_being_scored || task.results.iter().any(|result| result.hotkey == hotkey)
}

fn describe_parked_job(miner: &MinerState, why: Option<&str>) -> String {
    let detail = why.map(|why| format!(": {why}")).unwrap_or_default();
    let job = format!("{} is retrying a paid job{detail}", miner.name);
    let has_other_obstacle = miner.detail().is_some_and(|obstacle| Some(obstacle.as_str()) != why);
    if has_other_obstacle { format!("{job}; {}", miner.words()) } else { job }
}
