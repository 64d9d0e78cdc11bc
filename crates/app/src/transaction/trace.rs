//! Logs the stages of tasks. `docs/operators/monitoring.md` defines the stages and their durations.
//!
//! A decision reports a stage only if its commit reaches the stage, so a retry or a duplicate message logs nothing twice.

use sn17_core::state::{DuelNonce, TaskKind};
use sn17_core::transaction::event::{Event, Judging, Stage};
use sn17_core::{Hotkey, TaskId, ss58};
use sn17_wire::status::SettledSubmission;

use crate::App;

/// Operators' log filters may name this target, so it does not follow the module's path.
const TARGET: &str = "sn17_app::transact::trace";

/// Logs the stages of a durable commit in the order in which they follow each other.
pub(super) fn log_stages(app: &App, events: &[Event]) {
    let mut stages = Vec::new();
    for event in events {
        if let Event::Stage { task, kind, stage } = event {
            stages.push((*task, *kind, stage));
        }
    }
    stages.sort_by_key(|(_, _, stage)| name_and_order(stage).1);
    let mut address = LastAddress::default();
    for (task, kind, stage) in stages {
        log_stage(app, task, kind, stage, &mut address);
    }
}

const fn name_and_order(stage: &Stage) -> (&'static str, u8) {
    match stage {
        Stage::Created { .. } => ("created", 0),
        Stage::Assigned { .. } => ("assigned", 1),
        Stage::Submitted { .. } => ("submitted", 2),
        Stage::Scored { .. } => ("scored", 3),
        Stage::Judged { .. } => ("judged", 4),
        Stage::Ended { .. } => ("ended", 5),
        Stage::Delivered { .. } => ("delivered", 6),
    }
}

/// A commit may assign many tasks to one hotkey, whose address takes longer to compute than a line to log.
#[derive(Default)]
struct LastAddress(Option<(Hotkey, String)>);

impl LastAddress {
    fn of(&mut self, hotkey: &Hotkey) -> &str {
        self.0.take_if(|(last, _)| last != hotkey);
        &self.0.get_or_insert_with(|| (*hotkey, ss58::encode(hotkey))).1
    }
}

/// The messages with an outcome also have the field `task.id`, so that one filter finds them together with a task's warnings.
fn log_stage(app: &App, id: TaskId, kind: TaskKind, stage: &Stage, address: &mut LastAddress) {
    let now = app.now();
    let (name, _) = name_and_order(stage);
    let has_own_prompt = kind != TaskKind::Organic;
    let (kind, duel) = match kind {
        TaskKind::Organic => ("client", None),
        TaskKind::Synthetic => ("synthetic", None),
        TaskKind::Duel(DuelNonce(nonce)) => ("duel", Some(nonce)),
    };
    macro_rules! line {
            ($duration_ms:expr, $($rest:tt)+) => {
                tracing::info!(target: TARGET, stage = name, trace_id = %id, duration_ms = $duration_ms, kind, duel, $($rest)+)
            };
        }
    match stage {
        Stage::Created { began } => line!(now.ms_since(*began), "a task was created"),
        Stage::Assigned { to, duration_ms } => {
            line!(duration_ms, miner.hotkey = address.of(to), "a task was assigned");
        }
        Stage::Submitted { by, bytes, duration_ms } => {
            line!(duration_ms, miner.hotkey = address.of(by), bytes, "a result was submitted");
        }
        Stage::Scored { began, queue_ms, at, maker, state } => {
            if has_own_prompt && state.is_unchecked() {
                tracing::warn!(task.id = %id, "one of the network's own prompts cannot be checked; review its prompt sets");
            }
            let Some(settled) = SettledSubmission::new(*at, id.to_string(), maker, state) else { return };
            let SettledSubmission { miner, verdict, score, models, reason, .. } = &settled;
            line!(
                now.ms_since(*began),
                queue_ms,
                task.id = settled.task,
                miner.hotkey = miner,
                verdict,
                score,
                models,
                reason,
                "a verdict"
            );
            app.memory.note(settled);
        }
        Stage::Judged(Judging { began, reason, outcome }) => {
            let told = outcome.map_or_else(|| "no verdict".to_owned(), |outcome| format!("{outcome:?}"));
            let message = if duel.is_some() { "a duel has ended" } else { "two results were compared" };
            line!(now.ms_since(*began), task.id = %id, outcome = %told, reason, "{message}");
        }
        Stage::Ended { reason, miners, results, duration_ms } => {
            let outcome = if reason.is_some() { "failure" } else { "success" };
            let message = if duel.is_some() { "a duel's task has ended" } else { "a task has ended" };
            let open_secs = duration_ms / 1000;
            line!(duration_ms, task.id = %id, outcome, reason, miners, results, open_secs, "{message}");
        }
        Stage::Delivered { file: None, duration_ms } => line!(duration_ms, "a webhook was delivered"),
        Stage::Delivered { file: Some(file), duration_ms } => {
            line!(duration_ms, file, "a file was delivered");
        }
    }
}
