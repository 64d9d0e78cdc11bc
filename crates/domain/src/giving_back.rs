//! What changes when a paused miner gives its task back.

use sn17_core::index::OpenPosition;
use sn17_core::ledger::{Step, View};
use sn17_core::on_demand::attendance::kind_of;
use sn17_core::on_demand::{self, GeneratorErrors, Performance};
use sn17_core::policy::{OnDemandRules, Policy};
use sn17_core::state::TaskState;
use sn17_core::{TaskId, UnixMs};

use crate::miner::failures::{Blame, Failure};
use crate::miner::status::MinerStatus;

/// The records that are written in the same commit as the task.
#[derive(Clone, Debug)]
pub struct Records {
    pub miner: MinerStatus,
    pub performance: Performance,
    pub errors: GeneratorErrors,
}

/// The generator's error, if the miner pauses because the generator has failed on the task.
#[derive(Clone, Debug)]
pub struct TaskError {
    pub message: String,
    pub is_rejection: bool,
}

/// Takes the task from the miner, and updates `records`. The miner's attempt is used up only if the task is to blame.
///
/// `view` has the task and the miner's session.
pub fn decide(
    view: &View,
    id: TaskId,
    error: Option<&TaskError>,
    records: &mut Records,
    now: UnixMs,
    policy: &Policy,
    rules: &OnDemandRules,
) -> Step<()> {
    let Records { miner, performance, errors } = records;
    let hotkey = miner.presence.hotkey;
    *miner = miner.done_with(id, now, rules);
    // Deletion cancels a task first, and must leave no message behind.
    let Some((_, task)) =
        view.task(id).filter(|(_, task)| !matches!(task.state, TaskState::Cancelled { .. }))
    else {
        return on_demand::give_back(view, id, hotkey, now, policy);
    };
    let position = OpenPosition { created: task.created, task: id };
    miner.cursors.rewind_to(position);

    let mut strikes = errors.strikes(hotkey).unwrap_or_default();
    let mut blame = Blame::Generator;
    if let Some(error) = error {
        let failure = Failure { position, kind: kind_of(&task.prompt), is_rejection: error.is_rejection };
        blame = miner.failures.note_failure(failure, &mut strikes, rules);
        *errors = errors.clone().with(hotkey, error.message.clone(), now);
    }
    if errors.strikes(hotkey) != Some(strikes) {
        *errors = errors.clone().with_strikes(hotkey, strikes, now);
    }
    if blame == Blame::Generator {
        return on_demand::give_back(view, id, hotkey, now, policy);
    }
    let step = on_demand::release(view, id, hotkey, now, policy);
    *performance = performance.clone().with_failure(now).with_forfeits(&step, id, hotkey);
    errors.blame(hotkey);
    step
}
