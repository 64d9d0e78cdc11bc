//! A miner's verdicts and alerts as everybody may know them: as JSON, as CSV and as a feed.

pub mod csv;
pub mod feed;

use serde::{Deserialize, Serialize};
use sn17_core::miner::activity::MinerActivity;
use sn17_core::state::{SubmissionState, TaskKind};
use sn17_core::verdicts::{DuelResult, Shown, Warning};

use crate::diagnosis::MinerDiagnosis;
use crate::v1::Measured;

/// A miner's recent submissions.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct MinerReply {
    /// The time from which verdicts are kept, in Unix seconds.
    pub since: u64,
    /// The latest first.
    pub verdicts: Vec<MinerVerdict>,
    /// The `before` of the next page, if there is one.
    pub next: Option<u64>,
    /// The alerts, latest first. Only on the first page.
    pub alerts: Vec<MinerAlert>,
    /// What the miner is doing. Only in a competition, and only on the first page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    // `sn17-core` derives no schemas, so `sn17-http` replaces this placeholder.
    #[cfg_attr(feature = "openapi", schema(value_type = Object))]
    pub status: Option<MinerActivity>,
}

/// The public outcome of a submission.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct MinerVerdict {
    /// Its number among the miner's verdicts.
    pub number: u64,
    /// When it was settled, in Unix seconds.
    pub time: u64,
    /// `synthetic`, `duel`, `open_duel` or `client`.
    pub task: String,
    /// `accepted`, `rejected`, `empty` or `failed`.
    pub verdict: String,
    /// The score, if it has one.
    pub score: Option<f64>,
    /// What the score is made of.
    pub metrics: Option<Measured>,
    /// The models that made the score: `original`, `open`, `synthetic` or `other`.
    pub models: Option<String>,
    /// Why it was not accepted.
    pub reason: Option<String>,
    /// The prompt of a `synthetic` task or a `duel`. A large network shows an accepted result's prompt and thumbnail after ten minutes.
    pub prompt: Option<String>,
    /// The URL of a thumbnail, while the thumbnail is stored.
    pub picture: Option<String>,
    /// The cooldown that followed.
    pub cooldown_secs: u64,
    /// The version of the rules.
    pub rules: String,
    /// The cause of a rejection or a lost duel, and the remedy.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub diagnosis: Option<MinerDiagnosis>,
    /// How the duel ended. Only after the duel is judged.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub duel: Option<MinerDuel>,
}

/// A judged duel from the view of one miner.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct MinerDuel {
    /// The duel's id, as in `/duels/{nonce}`.
    pub nonce: u64,
    /// `won`, `drawn` or `lost`.
    pub outcome: String,
    /// Why the result lost: the deciding values, its own first, and its largest flaw.
    pub reason: Option<String>,
}

/// What a miner's owner should know.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct MinerAlert {
    /// A stable identifier.
    pub id: String,
    /// The time of the last verdict up to it, in Unix seconds.
    pub time: u64,
    /// `unregistered`, `banned`, `refusals`, `cooldowns`, `generator_away`, `new_rules` or `poor_client_results`.
    pub kind: String,
    /// What has happened.
    pub message: String,
}

impl MinerVerdict {
    /// A verdict of the miner with this ss58 address.
    pub fn of(address: &str, shown: Shown) -> Self {
        let Shown { number, verdict: past, is_withheld, duel } = shown;
        let mut diagnosis = past.state.diagnosis();
        let duel = duel.map(|(nonce, result)| {
            let (outcome, reason) = match result {
                DuelResult::Won => ("won", None),
                DuelResult::Drawn => ("drawn", None),
                DuelResult::Lost(loss) => {
                    diagnosis.get_or_insert(loss.diagnosis);
                    ("lost", Some(loss.reason))
                }
            };
            MinerDuel { nonce: nonce.0, outcome: outcome.to_owned(), reason }
        });
        let task = match past.kind {
            TaskKind::Organic => "client",
            TaskKind::Synthetic => "synthetic",
            TaskKind::Duel(_) if is_withheld => "open_duel",
            TaskKind::Duel(_) => "duel",
        };
        let (verdict, reason) = verdict_of(&past.state).unwrap_or_default();
        let scored = past.state.verdict();
        Self {
            number,
            time: past.at.secs(),
            task: task.to_owned(),
            verdict: verdict.to_owned(),
            score: scored.map(|scored| scored.score),
            metrics: scored.map(Measured::of),
            models: scored.map(|scored| scored.models.name().to_owned()),
            reason: reason.cloned(),
            prompt: past.prompt,
            picture: past.thumbnail.map(|_| format!("/v1/miners/{address}/pictures/{number}")),
            cooldown_secs: past.cooldown_secs,
            rules: format!("{:016x}", past.rules),
            diagnosis: diagnosis.map(Into::into),
            duel,
        }
    }
}

impl From<Warning> for MinerAlert {
    fn from(Warning { id, at, alert }: Warning) -> Self {
        Self { id, time: at.secs(), kind: alert.kind().to_owned(), message: alert.words() }
    }
}

/// The verdict's name and the reason; none while there is no verdict.
pub const fn verdict_of(state: &SubmissionState) -> Option<(&'static str, Option<&String>)> {
    match state {
        SubmissionState::Submitted { .. } => None,
        SubmissionState::Accepted(_) => Some(("accepted", None)),
        SubmissionState::Rejected { reason, .. } => Some(("rejected", Some(reason))),
        SubmissionState::Empty => Some(("empty", None)),
        SubmissionState::Failed { reason } => Some(("failed", Some(reason))),
    }
}
