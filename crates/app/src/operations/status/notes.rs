//! What workers in other processes know, left as records for the status: their pace, and trouble with the judge.

use parking_lot::Mutex;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use sn17_core::UnixMs;
use sn17_core::ledger::QueueName;
use sn17_wire::status::JudgeTrouble;

use super::scoring_ms;
use crate::App;
use crate::files::migrate::former_blob;
use crate::process::freshness::is_fresh;
use crate::process::pace::{Pace, results_per_sec};
use crate::records::Record;

const PACE: &str = "scoring-ms";
const TROUBLE: &str = "judge-trouble";
/// Seconds after which a worker writes its note again: each write is paid for.
const NOTE_SECS: u64 = 300;
/// The share of the noted speed that clients can count on. A job's time leaves out its download and its commit, and on Lambda some
/// executions take only background work.
const USABLE_SHARE: f64 = 0.75;
/// Seconds after which a note expires if nobody works.
const LIFETIME_SECS: u64 = 30 * 24 * 3600;

#[derive(Clone, Serialize, Deserialize)]
struct WorkerNote {
    at: UnixMs,
    value: Value,
}

impl Record for WorkerNote {
    const KIND: &'static str = "worker-note";

    fn expires(&self) -> Option<UnixMs> {
        Some(self.at.plus_secs(LIFETIME_SECS))
    }
}

/// What this process has left.
#[derive(Debug, Default)]
pub(crate) struct Notes {
    pace: Mutex<Left>,
    trouble: Mutex<Left>,
}

#[derive(Debug, Default)]
struct Left {
    again_at: UnixMs,
    /// The kind of trouble that the note had. Another one is written at once.
    kind: Option<String>,
}

impl App {
    /// Shares what workers know with the processes that answer the status.
    #[must_use]
    pub fn with_worker_notes(mut self) -> Self {
        self.worker_notes = Some(Notes::default());
        self
    }

    /// Leaves a note after a job of this queue, if one is due. A failure is only logged.
    pub async fn leave_note(&self, queue: QueueName) {
        let Some(notes) = &self.worker_notes else { return };
        let (name, left, kind, note) = match (queue, scoring_ms(self)) {
            (QueueName::Scoring, Some(ms)) => (PACE, &notes.pace, None, json!(ms)),
            (QueueName::Judging, _) => {
                let trouble = self.judge_trouble();
                (
                    TROUBLE,
                    &notes.trouble,
                    trouble.as_ref().map(|trouble| trouble.kind.clone()),
                    json!(trouble),
                )
            }
            (QueueName::Scoring, None) | (QueueName::Timers, _) => return,
        };
        {
            let (now, mut left) = (self.now(), left.lock());
            if is_fresh(left.again_at, NOTE_SECS * 1000, now) && left.kind == kind {
                return;
            }
            *left = Left { again_at: now.plus_secs(NOTE_SECS), kind };
        }
        let at = self.now();
        let replace = move |_| Some(WorkerNote { at, value: note.clone() });
        if let Err(error) = self.update_record(name, replace).await {
            tracing::warn!(%error, "cannot record a status note");
        }
    }
}

pub(super) async fn noted_scoring_ms(app: &App) -> Option<u64> {
    read_note(app, PACE, "previews").await
}

/// The speed of other processes, which have leased `in_progress` results.
pub(crate) async fn noted_pace(app: &App, in_progress: u64) -> Pace {
    match app.record::<WorkerNote>(PACE).await {
        Ok(Some(WorkerNote { at, value })) => Pace {
            results_per_sec: results_per_sec(in_progress, value.as_u64().unwrap_or(0))
                .map(|speed| USABLE_SHARE * speed),
            last_scored: at.plus_secs(NOTE_SECS),
        },
        Ok(None) => Pace::default(),
        // A failed read is no sign that scoring has stopped.
        Err(_) => Pace { results_per_sec: None, last_scored: app.now() },
    }
}

/// None without a judge: the note may be about one that the network has had.
pub(super) async fn noted_trouble(app: &App) -> Option<JudgeTrouble> {
    if app.policy.judge.enabled { read_note(app, TROUBLE, "duels").await } else { None }
}

/// None if there is no such note, or if it cannot be read.
async fn read_note<T: DeserializeOwned>(app: &App, name: &str, former_folder: &str) -> Option<T> {
    if let Some(WorkerNote { value, .. }) = app.record(name).await.ok()? {
        return serde_json::from_value(value).ok();
    }
    let former = former_blob(&*app.ports.blobs, &format!("{former_folder}/{name}.json")).await.ok()??;
    serde_json::from_slice(&former).ok()
}
