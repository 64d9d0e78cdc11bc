//! The lines of the log that follow a task from stage to stage; docs/tracing.md says what their durations mean.
//!
//! A stage is read from the difference that a commit makes. So a decision that is retried, or a message that comes twice,
//! logs nothing again, and no process needs to be told what another one has logged.

use sn17_core::glicko::Outcome;
use sn17_core::ledger::{Change, View, Write};
use sn17_core::state::{
    Assignment, Duel, DuelNonce, DuelState, Entry, Item, Key, Submission, Task, TaskKind, TaskState, Try,
};
use sn17_core::{Hotkey, TaskId, UnixMs};
use sn17_wire::history::verdict_of;
use sn17_wire::ss58;
use sn17_wire::status::SettledSubmission;

use crate::Ground;

/// The work whose outcome a decision commits.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Work {
    /// None that is timed: a request, or a timer.
    Other,
    Scoring {
        began: UnixMs,
    },
    Judging {
        began: UnixMs,
        ground: Ground,
        outcome: Outcome,
    },
}

/// A stage that a task has reached.
pub(super) struct Reached {
    task: TaskId,
    kind: TaskKind,
    stage: Stage,
}

enum Stage {
    Created {
        began: UnixMs,
    },
    Assigned {
        to: Hotkey,
        duration_ms: u64,
    },
    Submitted {
        by: Hotkey,
        bytes: u64,
        duration_ms: u64,
    },
    Scored {
        began: UnixMs,
        queue_ms: u64,
        settled: SettledSubmission,
    },
    Judged {
        began: UnixMs,
        ground: Ground,
        outcome: Outcome,
    },
    Ended {
        reason: Option<String>,
        miners: usize,
        results: usize,
        duration_ms: u64,
    },
    /// The file's name, or none for the webhook.
    Delivered {
        file: Option<String>,
        duration_ms: u64,
    },
}

/// The stages that these writes reach, in the order in which they follow each other.
pub(super) fn reached(view: &View, writes: &[Write], work: Work, now: UnixMs) -> Vec<Reached> {
    let mut all = Vec::new();
    for write in writes {
        let Change::Put(item, _) = &write.change else { continue };
        let mut add = |task, kind, stage| all.push(Reached { task, kind, stage });
        match (write.key, item) {
            (Key::Task(id), Item::Task(task)) => {
                let before = view.task(id).map(|(_, before)| before);
                of_task(before, task, work, |stage| add(id, TaskKind::Organic, stage));
            }
            (Key::Duel(nonce), Item::Duel(duel)) => {
                let before = view.duel(nonce).map(|(_, before)| before);
                of_duel(before, duel, work, |stage| add(duel.task, TaskKind::Duel(nonce), stage));
            }
            (Key::Session(to), Item::Session(session)) => {
                let before = view.session(&to).and_then(|(_, before)| before.assignment.as_ref());
                if let Some(new) = session.assignment.as_ref().filter(|held| Some(*held) != before) {
                    add(new.task, new.kind, Stage::Assigned { to, duration_ms: waited_ms(view, new) });
                }
            }
            (Key::Submission(id, by), Item::Submission(submission)) => {
                let before = view.submission(id, &by).map(|(_, before)| before);
                if before.is_none() {
                    let duration_ms = submission.submitted_at.ms_since(submission.assigned_at);
                    add(id, submission.kind, Stage::Submitted { by, bytes: submission.bytes, duration_ms });
                }
                if before.is_none_or(|before| verdict_of(&before.state).is_none())
                    && let Some(settled) = settled(view, id, by, submission, now)
                {
                    let began = if let Work::Scoring { began } = work { began } else { now };
                    let queue_ms = began.ms_since(submission.submitted_at);
                    add(id, submission.kind, Stage::Scored { began, queue_ms, settled });
                }
            }
            _ => {}
        }
    }
    all.sort_by_key(|reached| reached.stage.name_and_order().1);
    all
}

fn of_task(before: Option<&Task>, task: &Task, work: Work, mut add: impl FnMut(Stage)) {
    let Some(before) = before else { return add(Stage::Created { began: task.created }) };
    for loan in task.loans.iter().skip(before.loans.len()) {
        add(Stage::Assigned { to: loan.validator, duration_ms: loan.lent_at.ms_since(task.created) });
    }
    if let Work::Judging { began, ground, outcome } = work {
        add(Stage::Judged { began, ground, outcome });
    }
    let Some(ended) = task.state.ended() else { return };
    // What has ended may be written again, as when a task is shared.
    if before.state == TaskState::Open {
        add(Stage::Ended {
            reason: task.state.failure().map(str::to_owned),
            miners: task.holders.len(),
            results: task.results.len(),
            duration_ms: ended.ms_since(task.created),
        });
    }
    for (before, delivery) in before.extras().deliveries.iter().zip(&task.extras().deliveries) {
        if let Some(tried) =
            delivery.tried.as_ref().filter(|_| delivery.has_arrived() && !before.has_arrived())
        {
            add(Stage::Delivered {
                file: Some(delivery.file.clone()),
                duration_ms: tried.at.ms_since(ended),
            });
        }
    }
    if let (None, Some(tried)) = (taken_webhook(before), taken_webhook(task)) {
        add(Stage::Delivered { file: None, duration_ms: tried.at.ms_since(ended) });
    }
}

fn taken_webhook(task: &Task) -> Option<&Try> {
    task.extras().webhook_tries.iter().find(|tried| matches!(tried.answer, Ok(200..300)))
}

fn of_duel(before: Option<&Duel>, duel: &Duel, work: Work, mut add: impl FnMut(Stage)) {
    if before.is_none() {
        return add(Stage::Created { began: duel.created });
    }
    if let Work::Judging { began, ground, outcome } = work {
        add(Stage::Judged { began, ground, outcome });
    }
    // A duel that has ended is never written again.
    let (ended, reason) = match &duel.state {
        DuelState::Open | DuelState::Awaiting { .. } => return,
        DuelState::Judged { ended, .. } => (ended, None),
        DuelState::Void { ended, reason } => (ended, Some(reason.clone())),
    };
    let sides = duel.sides();
    add(Stage::Ended {
        reason,
        miners: sides.iter().filter(|side| side.pulled.is_some()).count(),
        results: sides.iter().filter(|side| matches!(side.entry, Entry::Delivered { .. })).count(),
        duration_ms: ended.ms_since(duel.created),
    });
}

/// How long a task has waited for this miner. A synthetic one is made when it is assigned.
fn waited_ms(view: &View, assignment: &Assignment) -> u64 {
    let created = match assignment.kind {
        TaskKind::Organic => view.task(assignment.task).map(|(_, task)| task.created),
        TaskKind::Duel(nonce) => view.duel(nonce).map(|(_, duel)| duel.created),
        TaskKind::Synthetic => None,
    };
    created.map_or(0, |created| assignment.assigned_at.ms_since(created))
}

fn settled(
    view: &View,
    task: TaskId,
    hotkey: Hotkey,
    submission: &Submission,
    now: UnixMs,
) -> Option<SettledSubmission> {
    let (verdict, reason) = verdict_of(&submission.state)?;
    let scored = submission.state.verdict();
    // A validator hands in what a miner of its own has made.
    let maker = view.task(task).and_then(|(_, task)| task.loan(&hotkey)?.miner).unwrap_or(hotkey);
    Some(SettledSubmission {
        time: now.secs(),
        task: task.to_string(),
        miner: ss58::encode(&maker),
        verdict: verdict.to_owned(),
        score: scored.map(|scored| scored.score),
        models: scored.map(|scored| scored.models.name().to_owned()),
        reason: reason.cloned(),
    })
}

impl Stage {
    const fn name_and_order(&self) -> (&'static str, u8) {
        match self {
            Self::Created { .. } => ("created", 0),
            Self::Assigned { .. } => ("assigned", 1),
            Self::Submitted { .. } => ("submitted", 2),
            Self::Scored { .. } => ("scored", 3),
            Self::Judged { .. } => ("judged", 4),
            Self::Ended { .. } => ("ended", 5),
            Self::Delivered { .. } => ("delivered", 6),
        }
    }
}

/// A commit may assign many tasks to one hotkey, whose address takes longer to compute than a line to log.
#[derive(Default)]
pub(super) struct LastAddress(Option<(Hotkey, String)>);

impl LastAddress {
    fn of(&mut self, hotkey: &Hotkey) -> &str {
        self.0.take_if(|(last, _)| last != hotkey);
        &self.0.get_or_insert_with(|| (*hotkey, ss58::encode(hotkey))).1
    }
}

impl Reached {
    /// The verdict, if this stage is one.
    pub(super) fn into_settled(self) -> Option<SettledSubmission> {
        if let Stage::Scored { settled, .. } = self.stage { Some(settled) } else { None }
    }

    /// Logs the stage, whose commit was durable at `now`. Three lines also name the task as `task.id`, since operators'
    /// filters may be older than `trace_id`.
    pub(super) fn log(&self, now: UnixMs, address: &mut LastAddress) {
        let (id, stage) = (self.task, self.stage.name_and_order().0);
        let (kind, duel) = match self.kind {
            TaskKind::Organic => ("client", None),
            TaskKind::Synthetic => ("synthetic", None),
            TaskKind::Duel(DuelNonce(nonce)) => ("duel", Some(nonce)),
        };
        macro_rules! line {
            ($duration_ms:expr, $($rest:tt)+) => {
                tracing::info!(stage, trace_id = %id, duration_ms = $duration_ms, kind, duel, $($rest)+)
            };
        }
        match &self.stage {
            Stage::Created { began } => line!(now.ms_since(*began), "a task was created"),
            Stage::Assigned { to, duration_ms } => {
                line!(duration_ms, miner.hotkey = address.of(to), "a task was assigned");
            }
            Stage::Submitted { by, bytes, duration_ms } => {
                line!(duration_ms, miner.hotkey = address.of(by), bytes, "a result was submitted");
            }
            Stage::Scored { began, queue_ms, settled } => {
                let SettledSubmission { miner, verdict, score, models, reason, .. } = settled;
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
            }
            Stage::Judged { began, ground, outcome } => {
                let told =
                    if *ground == Ground::Failed { "no verdict".to_owned() } else { format!("{outcome:?}") };
                let message = if duel.is_some() { "a duel has ended" } else { "two results were compared" };
                line!(now.ms_since(*began), task.id = %id, outcome = %told, reason = ground.label(), "{message}");
            }
            Stage::Ended { reason, miners, results, duration_ms } => {
                let outcome = if reason.is_some() { "failure" } else { "success" };
                let message = if duel.is_some() { "a duel's task has ended" } else { "a task has ended" };
                let open_secs = duration_ms / 1000;
                line!(duration_ms, task.id = %id, outcome, reason, miners, results, open_secs, "{message}");
            }
            Stage::Delivered { file: None, duration_ms } => line!(duration_ms, "a webhook was taken"),
            Stage::Delivered { file: Some(file), duration_ms } => {
                line!(duration_ms, file, "a file was taken");
            }
        }
    }
}
