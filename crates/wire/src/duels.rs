//! The published record of a duel. It lets anyone check how the pair was drawn, the verdict and the ratings.

use serde::{Deserialize, Serialize};
use sn17_core::duel::published_prompt;
use sn17_core::glicko::Outcome;
use sn17_core::state::{Duel, DuelNonce, DuelState, Entry, Prompt, RatingChange, Side};
use sn17_core::{Hotkey, ss58};

use crate::diagnosis::MinerDiagnosis;

/// A duel that has ended with a verdict. Field names follow the original's record; `slots`, `uid`, `score`, `synthetic`,
/// `models` and `loss` are additions.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct DuelRecord {
    /// The ss58 address of the validator that ran the duel.
    pub validator_hotkey: String,
    /// When the verdict took effect, Unix seconds.
    pub finish_time: f64,
    /// The nonce. Together with `prompt` and `slots` it determines the pair (DU-2).
    pub timestamp_nonce: u64,
    /// Number of slots that the pair was drawn from.
    pub slots: u32,
    /// The prompt: its text, or a picture's SHA-256 in hexadecimal digits.
    pub prompt: String,
    /// `text` or `image`.
    pub task_type: String,
    /// 1 for the left side, 2 for the right one, 0 for a draw.
    pub winner: u8,
    /// The reason for the verdict, from the judge or from this program.
    pub explanation: String,
    /// Why the loser has lost. Absent for a draw.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub loss: Option<LossRecord>,
    /// The left side.
    pub left: SideRecord,
    /// The right side.
    pub right: SideRecord,
}

/// Why the loser of a [`DuelRecord`] has lost.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LossRecord {
    /// The deciding values, the loser's first, and its largest flaw.
    pub reason: String,
    /// The cause and the remedy.
    pub diagnosis: MinerDiagnosis,
}

/// One side of a [`DuelRecord`].
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct SideRecord {
    /// Its ss58 address.
    pub hotkey: String,
    /// Its owner's ss58 address, if known.
    pub coldkey: Option<String>,
    /// Its uid when the duel was made.
    pub uid: u16,
    /// The score of its result; `None` if it delivered none.
    pub score: Option<f64>,
    /// Whether the score was computed with synthetic model weights.
    pub synthetic: bool,
    /// The models that made the score, see `ModelSet::name` in `sn17_core`; `None` if there is no score, or the record names none.
    pub models: Option<String>,
    /// Its rating before the duel.
    pub glicko_before: f64,
    /// Its rating after it.
    pub glicko_after: f64,
    /// The deviation after it.
    pub glicko_rd: f64,
    /// The volatility after it.
    pub glicko_vol: f64,
}

impl DuelRecord {
    /// The record of a duel; `None` unless the duel has ended with a verdict.
    pub fn of(nonce: DuelNonce, duel: &Duel, validator: &Hotkey) -> Option<Self> {
        let DuelState::Judged { ended, outcome, explanation, left, right, .. } = &duel.state else {
            return None;
        };
        Some(Self {
            validator_hotkey: ss58::encode(validator),
            finish_time: std::time::Duration::from_millis(ended.0).as_secs_f64(),
            timestamp_nonce: nonce.0,
            slots: duel.slots,
            prompt: published_prompt(&duel.prompt),
            task_type: match duel.prompt {
                Prompt::Text(_) => "text".to_owned(),
                Prompt::Image { .. } => "image".to_owned(),
            },
            winner: match outcome {
                Outcome::Left => 1,
                Outcome::Right => 2,
                Outcome::Draw => 0,
            },
            explanation: explanation.clone(),
            loss: duel
                .loss()
                .map(|(_, loss)| LossRecord { reason: loss.reason, diagnosis: loss.diagnosis.into() }),
            left: SideRecord::of(&duel.left, left),
            right: SideRecord::of(&duel.right, right),
        })
    }

    /// The record as JSON.
    pub fn to_json(&self) -> Vec<u8> {
        serde_json::to_vec(self).expect("a record has no figure that JSON cannot write")
    }
}

impl SideRecord {
    fn of(side: &Side, change: &RatingChange) -> Self {
        let (score, synthetic, models) = match side.entry {
            Entry::Delivered { score, synthetic, models, .. } => (Some(score), synthetic, Some(models)),
            Entry::Awaited | Entry::Missing { .. } => (None, false, None),
        };
        Self {
            hotkey: ss58::encode(&side.hotkey),
            coldkey: side.coldkey.as_ref().map(ss58::encode),
            uid: side.uid,
            score,
            synthetic,
            models: models.map(|models| models.name().to_owned()),
            glicko_before: change.before.rating,
            glicko_after: change.after.rating,
            glicko_rd: change.after.deviation,
            glicko_vol: change.after.volatility,
        }
    }
}
