//! What a competition remembers about a miner besides its rating: its usual work, its recent form (DU-5), and its poor results for
//! clients (RW-2).

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::policy::{IncentiveRules, Policy};
use crate::state::Record;
use crate::{Hotkey, TaskId, UnixMs};

/// The record expires this long after the miner's last duel, so a departed miner needs no clean-up.
const LIFETIME_SECS: u64 = 30 * 24 * 3600;
/// Each duel counts this much less than the next one, so about ten duels make up a miner's form.
const FORM_DECAY: f64 = 0.9;
/// Even the judge of a foregone duel errs now and then, which must not count as a change.
const OUTCOME_VARIANCE_MIN: f64 = 0.1;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct TrackRecord {
    /// The miner's coldkey at its last duel.
    pub owner: Option<Hotkey>,
    /// `None` until the miner has delivered in a duel.
    pub usual: Option<UsualWork>,
    pub form: Form,
    /// The miner's poor results for clients, within the reward window.
    pub charges: Vec<Charge>,
    /// The charges on other miners for which this miner's results were the evidence, within the reward window.
    pub testimonies: Vec<Testimony>,
    pub deduction: Deduction,
    pub until: UnixMs,
}

/// Moving averages over a miner's duels. Clients' tasks are left out, because a miner can recognise them and even order them.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct UsualWork {
    pub score: f64,
    /// From the assignment to the submission.
    pub secs: f64,
}

/// How a miner's recent duels compare with what its rating predicted.
///
/// An established rating moves by a few points per duel, which ranks steady miners well but takes days to follow a new generator.
/// Glicko-2's volatility cannot tell the two apart, because it sees only one duel per rating period.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Form {
    /// The decaying sum of the outcomes minus the expected outcomes.
    surprise: f64,
    /// The variance of that sum, if the rating is right.
    variance: f64,
}

impl Form {
    /// Adds a duel. `outcome` is 1 for a win, and `lead` is the miner's rating minus its opponent's.
    pub fn note(&mut self, outcome: f64, lead: f64) {
        let expected = 1.0 / (1.0 + libm::pow(10.0, -lead / 400.0));
        self.surprise = FORM_DECAY * self.surprise + outcome - expected;
        self.variance =
            FORM_DECAY * FORM_DECAY * self.variance + (expected * (1.0 - expected)).max(OUTCOME_VARIANCE_MIN);
    }

    pub fn has_changed(self, rules: &IncentiveRules) -> bool {
        self.surprise.abs() > rules.change_deviations * libm::sqrt(self.variance)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Charge {
    pub task: TaskId,
    pub at: UnixMs,
    /// How poor the result was, up to 1.
    pub amount: f64,
    /// The owner of the result that showed that the prompt could be done better.
    pub witness: Hotkey,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Testimony {
    pub at: UnixMs,
    pub amount: f64,
}

/// The points by which the stored rating is below the miner's Glicko-2 rating.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Deduction {
    pub points: f64,
    /// The miner's number of duels when the points were deducted.
    pub duels: u32,
}

impl TrackRecord {
    /// The points that are deducted from this record's rating. A record with fewer duels has replaced the one that had the deduction.
    pub const fn deducted_from(&self, record: &Record) -> f64 {
        if self.deduction.duels <= record.duels { self.deduction.points } else { 0.0 }
    }

    /// The share of the rating to deduct, so that the charged results earn no weight. The witnesses' budgets thus limit the harm to
    /// a rival's weight, however steep the weights are.
    pub fn charged_share(&self, record: &Record, now: UnixMs, policy: &Policy) -> f64 {
        let rules = &policy.incentives;
        let accepted = u32::try_from(record.accepted.count(now, &policy.rewards)).unwrap_or(u32::MAX);
        let mut by_witness: BTreeMap<Hotkey, f64> = BTreeMap::new();
        for charge in self.charges.iter().filter(|charge| is_in_window(charge.at, now, policy)) {
            *by_witness.entry(charge.witness).or_default() += charge.amount / f64::from(accepted.max(1));
        }
        // A witness's budget assumes a full window, which a new, returning or slow miner does not have.
        let charged: f64 = by_witness.values().map(|share| share.min(rules.witness_pair_share)).sum();
        let kept_weight = 1.0 - (rules.shortfall_cost * charged).min(1.0);
        1.0 - libm::pow(kept_weight, policy.weights.scheme.exponent().recip())
    }

    pub fn note_duel_result(&mut self, latest: UsualWork, rules: &IncentiveRules) {
        let average = |usual: f64, latest: f64| usual + rules.usual_alpha * (latest - usual);
        let usual = self.usual.unwrap_or(latest);
        self.usual = Some(UsualWork {
            score: average(usual.score, latest.score),
            secs: average(usual.secs, latest.secs),
        });
    }

    /// Drops what has left the reward window, and postpones the record's expiry.
    pub fn renew(&mut self, now: UnixMs, policy: &Policy) {
        self.charges.retain(|charge| is_in_window(charge.at, now, policy));
        self.testimonies.retain(|testimony| is_in_window(testimony.at, now, policy));
        self.until = now.plus_secs(LIFETIME_SECS);
    }
}

pub const fn is_in_window(at: UnixMs, now: UnixMs, policy: &Policy) -> bool {
    at.plus_secs(policy.rewards.window_secs).0 > now.0
}
