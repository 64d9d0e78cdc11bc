//! The decisions on a duel, from the choice of its pair to the verdict.

pub mod duel_verdict;

use std::fmt::Write as _;

use serde::Serialize;

use crate::glicko::{self, Outcome, Rating};
use crate::ledger::{Contest, Effect, LoadSpec, Step, Stored, View, Write};
use crate::policy::{FairPlayRules, Policy};
use crate::state::{
    Duel, DuelNonce, DuelState, Entry, History, Item, Key, Prompt, RatingChange, RatingPoint, Record, Side,
};
use crate::{Hotkey, UnixMs};

/// The pair of a duel, as uids (DU-2): BLAKE3 of `{nonce}:{prompt}`, its first four bytes modulo `slots` for the left
/// side and the next four for the right, both big-endian, as the original computes it.
///
/// For a picture, `prompt` is the SHA-256 of its bytes in lower-case hexadecimal digits. Both uids may be the same;
/// they then form no pair. `slots` is at least 1.
pub fn pair(nonce: DuelNonce, prompt: &str, slots: u32) -> (u16, u16) {
    let mut hasher = blake3::Hasher::new();
    hasher.update(format!("{nonce}:").as_bytes()).update(prompt.as_bytes());
    pair_of_hash(&hasher.finalize(), slots)
}

pub(crate) fn pair_of_hash(digest: &blake3::Hash, slots: u32) -> (u16, u16) {
    let (words, _) = digest.as_bytes().as_chunks::<4>();
    let slot = |word: [u8; 4]| u16::try_from(u32::from_be_bytes(word) % slots.max(1)).unwrap_or(u16::MAX);
    (slot(words[0]), slot(words[1]))
}

/// The text that represents a prompt in [`pair`] and in published records: its words, or a picture's SHA-256.
pub fn published_prompt(prompt: &Prompt) -> String {
    match prompt {
        Prompt::Text(text) => text.clone(),
        Prompt::Image { sha256, .. } => sha256.iter().fold(String::with_capacity(64), |mut text, byte| {
            // Writing to a string cannot fail.
            let _ = write!(text, "{byte:02x}");
            text
        }),
    }
}

/// The decision on a duel, made by the judge or by a rule that needs no judge.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Ruling {
    /// The duel has a winner or is a draw.
    Decided {
        /// The outcome.
        outcome: Outcome,
        /// The reason.
        explanation: String,
    },
    /// The duel could not be judged, and will not be tried again.
    Failed {
        /// The reason.
        reason: String,
    },
}

/// Whether a ruling took effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum Ruled {
    /// It took effect.
    Now,
    /// It had no effect: the duel was not waiting for one, or no longer exists.
    Before,
}

impl View {
    /// A duel, with its stored row.
    pub fn duel(&self, nonce: DuelNonce) -> Option<(&Stored, &Duel)> {
        let stored = self.get(&Key::Duel(nonce))?;
        let Item::Duel(duel) = &stored.item else {
            return None;
        };
        Some((stored, duel))
    }

    /// A miner's last duels, with their stored row.
    pub fn history(&self, hotkey: &Hotkey) -> Option<(&Stored, &History)> {
        let stored = self.get(&Key::History(*hotkey))?;
        let Item::History(history) = &stored.item else {
            return None;
        };
        Some((stored, history))
    }
}

impl Duel {
    /// Both sides, the left one first.
    pub const fn sides(&self) -> [&Side; 2] {
        [&self.left, &self.right]
    }

    fn side_mut(&mut self, hotkey: &Hotkey) -> Option<&mut Side> {
        [&mut self.left, &mut self.right].into_iter().find(|side| side.hotkey == *hotkey)
    }

    /// Whether the duel's task can be assigned to this miner now.
    pub fn is_open_to(&self, hotkey: &Hotkey, now: UnixMs) -> bool {
        let is_open = self.state == DuelState::Open && now < self.pull_until;
        is_open && self.sides().into_iter().any(|side| side.hotkey == *hotkey && side.pulled.is_none())
    }

    /// The outcome, with its reason, if no judge is needed: a side without a result loses, two sides without one draw,
    /// and so do two copies of the same file. None while a result is awaited, or if the judge must compare the two.
    pub fn plain_outcome(&self) -> Option<(Outcome, &'static str)> {
        match (&self.left.entry, &self.right.entry) {
            (Entry::Awaited, _) | (_, Entry::Awaited) => None,
            (Entry::Missing { .. }, Entry::Missing { .. }) => {
                Some((Outcome::Draw, "neither miner has an accepted result"))
            }
            (Entry::Missing { .. }, Entry::Delivered { .. }) => {
                Some((Outcome::Right, "the left miner has no accepted result"))
            }
            (Entry::Delivered { .. }, Entry::Missing { .. }) => {
                Some((Outcome::Left, "the right miner has no accepted result"))
            }
            (Entry::Delivered { sha256: left, .. }, Entry::Delivered { sha256: right, .. }) => {
                (left == right).then_some((Outcome::Draw, "both miners sent the same file"))
            }
        }
    }

    /// The reason of [`Duel::plain_outcome`], followed by why each side without a result has none.
    pub fn explained(&self, plain: &str) -> String {
        let why = |side: &Side| match &side.entry {
            Entry::Missing { reason } if !reason.is_empty() => Some(crate::verdicts::short(reason)),
            Entry::Missing { .. } | Entry::Awaited | Entry::Delivered { .. } => None,
        };
        match (why(&self.left), why(&self.right)) {
            (Some(left), Some(right)) => format!("{plain} (left: {left}) (right: {right})"),
            (Some(one), None) | (None, Some(one)) => format!("{plain} ({one})"),
            (None, None) => plain.to_string(),
        }
    }
}

/// Records the result of one side, and when its miner got the task. Once both sides have a result, the duel is sent to the judge.
///
/// Returns none if nothing changes: the duel has ended or no longer exists, or the side already has a result.
pub(crate) fn enter(
    view: &View,
    nonce: DuelNonce,
    (hotkey, pulled): (&Hotkey, Option<UnixMs>),
    entry: Entry,
    now: UnixMs,
    policy: &Policy,
) -> Option<Write> {
    let (stored, duel) = view.duel(nonce)?;
    if duel.state != DuelState::Open {
        return None;
    }
    let mut duel = duel.clone();
    let side = duel.side_mut(hotkey).filter(|side| side.entry == Entry::Awaited)?;
    side.entry = entry;
    side.pulled = side.pulled.or(pulled);
    if duel.sides().into_iter().any(|side| side.entry == Entry::Awaited) {
        return Some(Write::replace(Key::Duel(nonce), stored, Item::Duel(duel)));
    }
    duel.state = DuelState::Awaiting { resends: 0, resend_at: now.plus_secs(policy.judge.resend_secs) };
    let judge = Effect::Judge(Contest::Duel(nonce));
    Some(Write::replace(Key::Duel(nonce), stored, Item::Duel(duel)).causing(judge))
}

/// Ends a duel without a verdict, so that an error on our side costs no rating. Returns none if it has ended already.
pub fn void(view: &View, nonce: DuelNonce, reason: String, now: UnixMs, policy: &Policy) -> Option<Write> {
    let (stored, duel) = view.duel(nonce)?;
    match duel.state {
        DuelState::Open | DuelState::Awaiting { .. } => {
            Some(voided(nonce, stored, duel, reason, now, policy))
        }
        DuelState::Judged { .. } | DuelState::Void { .. } => None,
    }
}

/// Handles an overdue duel. One that lacks a side's result is ended. One without a verdict is sent to the judge again,
/// up to `resends_max` times, and then ended.
pub fn look_after(view: &View, nonce: DuelNonce, now: UnixMs, policy: &Policy) -> Step<()> {
    let key = Key::Duel(nonce);
    if !view.has_loaded(&key) {
        return Step::Load(LoadSpec::keys([key]));
    }
    let Some((stored, duel)) = view.duel(nonce) else {
        return Step::Reply(());
    };
    let write = match duel.state {
        DuelState::Open if now >= duel.closes => {
            voided(nonce, stored, duel, "a side was missing".to_string(), now, policy)
        }
        DuelState::Awaiting { resends, resend_at } if now >= resend_at => {
            if resends >= policy.judge.resends_max {
                voided(nonce, stored, duel, "it could not be judged".to_string(), now, policy)
            } else {
                let resend_at = now.plus_secs(policy.judge.resend_secs);
                let state = DuelState::Awaiting { resends: resends + 1, resend_at };
                let item = Item::Duel(Duel { state, ..duel.clone() });
                Write::replace(key, stored, item).causing(Effect::Judge(Contest::Duel(nonce)))
            }
        }
        DuelState::Open | DuelState::Awaiting { .. } | DuelState::Judged { .. } | DuelState::Void { .. } => {
            return Step::Reply(());
        }
    };
    Step::Commit { writes: vec![write], reply: () }
}

/// What the miners' track records add to a ruling, for the left and the right miner.
#[derive(Clone, Copy, Debug, Default)]
pub struct RulingRule {
    /// Raises the rating deviation before Glicko-2 runs, because the miner has changed (DU-5).
    pub deviation_min: [f64; 2],
    /// The points that are deducted from the stored rating (RW-2). Glicko-2 runs on the rating without the deduction.
    pub deducted: [f64; 2],
    /// The share of the new rating to deduct.
    pub charged_share: [f64; 2],
}

impl RulingRule {
    /// Applies a ruling once (DU-1). It updates both ratings, or neither if the duel could not be judged or a miner has
    /// left the subnet.
    pub fn decide(
        self,
        view: &View,
        nonce: DuelNonce,
        ruling: &Ruling,
        now: UnixMs,
        policy: &Policy,
    ) -> Step<Ruled> {
        let key = Key::Duel(nonce);
        if !view.has_loaded(&key) {
            return Step::Load(LoadSpec::keys([key]));
        }
        let Some((stored, duel)) = view.duel(nonce) else {
            return Step::Reply(Ruled::Before);
        };
        if !matches!(duel.state, DuelState::Awaiting { .. }) {
            return Step::Reply(Ruled::Before);
        }
        let end = |reason: &str| {
            let write = voided(nonce, stored, duel, reason.to_string(), now, policy);
            Step::Commit { writes: vec![write], reply: Ruled::Now }
        };
        let (outcome, explanation) = match ruling {
            Ruling::Failed { reason } => return end(reason),
            Ruling::Decided { outcome, explanation } => (*outcome, explanation.clone()),
        };
        let hotkeys = duel.sides().map(|side| side.hotkey);
        if !view.has_loaded(&Key::Record(hotkeys[0])) {
            let keys = hotkeys.into_iter().flat_map(|hotkey| [Key::Record(hotkey), Key::History(hotkey)]);
            return Step::Load(LoadSpec::keys(keys));
        }
        let [Some((left_row, left)), Some((right_row, right))] = hotkeys.map(|hotkey| view.record(&hotkey))
        else {
            return end("a miner has left the subnet");
        };
        let (left, right) = (&self.before_duel(left, 0), &self.before_duel(right, 1));
        let (new_left, new_right) = glicko::duel(left.rating, right.rating, outcome, &policy.glicko);
        let new_left = held(new_left, left.rating, &duel.right, view.history(&hotkeys[0]), now, policy);
        let new_right = held(new_right, right.rating, &duel.left, view.history(&hotkeys[1]), now, policy);
        let state = DuelState::Judged {
            ended: now,
            outcome,
            explanation,
            left: RatingChange { before: left.rating, after: new_left },
            right: RatingChange { before: right.rating, after: new_right },
        };
        let write = Write::replace(key, stored, Item::Duel(Duel { state, ..duel.clone() }))
            .expiring(now.plus_secs(policy.duels.lifetime_secs));
        let score = outcome.left_score();
        let played = |opponent: &Side, score, rating, charged_share| Played {
            nonce,
            now,
            opponent: opponent.hotkey,
            owner: opponent.coldkey,
            score,
            rating,
            charged_share,
        };
        let left_played = played(&duel.right, score, new_left, self.charged_share[0]);
        let right_played = played(&duel.left, 1.0 - score, new_right, self.charged_share[1]);
        let mut writes = vec![write];
        writes.extend(left_played.writes(hotkeys[0], left_row, left, view, policy));
        writes.extend(right_played.writes(hotkeys[1], right_row, right, view, policy));
        Step::Commit { writes, reply: Ruled::Now }
    }

    /// The record of the left (0) or right (1) miner, as Glicko-2 gets it.
    fn before_duel(self, record: &Record, side: usize) -> Record {
        let Rating { rating, deviation, volatility } = record.rating;
        let rating = Rating {
            rating: rating + self.deducted[side],
            deviation: deviation.max(self.deviation_min[side]),
            volatility,
        };
        Record { rating, ..record.clone() }
    }
}

fn voided(
    nonce: DuelNonce,
    stored: &Stored,
    duel: &Duel,
    reason: String,
    now: UnixMs,
    policy: &Policy,
) -> Write {
    let state = DuelState::Void { ended: now, reason };
    Write::replace(Key::Duel(nonce), stored, Item::Duel(Duel { state, ..duel.clone() }))
        .expiring(now.plus_secs(policy.duels.lifetime_secs))
}

/// The new rating, with its change limited to what duels against this opponent, and against all miners of its owner,
/// may add up to.
fn held(
    new: Rating,
    old: Rating,
    opponent: &Side,
    history: Option<(&Stored, &History)>,
    now: UnixMs,
    policy: &Policy,
) -> Rating {
    let rules: &FairPlayRules = &policy.fair_play;
    let points = history.map_or(&[][..], |(_, history)| &history.points);
    let moved = |is_meant: &dyn Fn(&RatingPoint) -> bool| -> f64 {
        let since = UnixMs(now.0.saturating_sub(rules.movement_secs.saturating_mul(1000)));
        points.iter().filter(|point| point.at > since && is_meant(point)).map(|point| point.moved).sum()
    };
    let by_pair = moved(&|point| point.opponent == opponent.hotkey);
    let by_owner = opponent.coldkey.map_or(by_pair, |owner| moved(&|point| point.owner == Some(owner)));
    let mut change = new.rating - old.rating;
    for (before, points_max) in [(by_pair, rules.pair_points_max), (by_owner, rules.owner_points_max)] {
        // An earlier change beyond a limit that has since been lowered is not reversed.
        let (low, high) = ((-points_max - before).min(0.0), (points_max - before).max(0.0));
        change = change.max(low).min(high);
    }
    Rating { rating: old.rating + change, ..new }.clamped(&policy.glicko)
}

/// A judged duel from the view of one side.
pub(crate) struct Played {
    pub(crate) nonce: DuelNonce,
    pub(crate) now: UnixMs,
    pub(crate) opponent: Hotkey,
    /// The opponent's owner.
    pub(crate) owner: Option<Hotkey>,
    pub(crate) score: f64,
    pub(crate) rating: Rating,
    /// The share of the rating that the record does not get (RW-2). The history shows the whole rating.
    pub(crate) charged_share: f64,
}

impl Played {
    /// The writes of the side's new record and of its history with this duel added.
    pub(crate) fn writes(
        &self,
        hotkey: Hotkey,
        row: &Stored,
        record: &Record,
        view: &View,
        policy: &Policy,
    ) -> [Write; 2] {
        let mut points = view.history(&hotkey).map_or_else(Vec::new, |(_, history)| history.points.clone());
        points.push(RatingPoint {
            nonce: self.nonce,
            at: self.now,
            opponent: self.opponent,
            owner: self.owner,
            score: self.score,
            rating: self.rating.rating,
            deviation: self.rating.deviation,
            moved: self.rating.rating - record.rating.rating,
        });
        let surplus = points.len().saturating_sub(policy.duels.history_max);
        points.drain(..surplus);
        let history = Item::History(History { points });
        let key = Key::History(hotkey);
        let history = match view.get(&key) {
            Some(stored) => Write::replace(key, stored, history),
            None => Write::create(key, history, None),
        };
        let paid = policy.glicko.rating_bounds.clamp(self.rating.rating * (1.0 - self.charged_share));
        let record = Record {
            rating: Rating { rating: paid, ..self.rating },
            duels: record.duels.saturating_add(1),
            wins: record.wins.saturating_add(u32::from(self.score > 0.75)),
            draws: record.draws.saturating_add(u32::from(self.score > 0.25 && self.score < 0.75)),
            ..record.clone()
        };
        [Write::replace(Key::Record(hotkey), row, Item::Record(record)), history]
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// Computed with the original's pairing.
    #[test]
    fn du_2_the_pair_follows_from_nonce_and_prompt() {
        assert_eq!(pair(DuelNonce(1_735_691_400), "Monkey", 256), (248, 251));
        assert_ne!(pair(DuelNonce(1_735_691_401), "Monkey", 256), (248, 251));
        assert_eq!(pair(DuelNonce(1_735_691_400), "Monkey", 1), (0, 0));
    }

    #[test]
    fn du_2_a_picture_is_named_by_its_hash() {
        let picture = Prompt::Image { blob: String::from("x"), sha256: [0xa5; 32] };
        assert_eq!(published_prompt(&picture), "a5".repeat(32));
        assert_eq!(published_prompt(&Prompt::Text(String::from("a fox"))), "a fox");
    }

    proptest! {
        #[test]
        fn du_2_pairs_lie_within_the_slots(nonce: u64, prompt: String, slots in 1..=65_536_u32) {
            let (left, right) = pair(DuelNonce(nonce), &prompt, slots);
            prop_assert!(u32::from(left) < slots && u32::from(right) < slots);
            prop_assert_eq!(pair(DuelNonce(nonce), &prompt, slots), (left, right));
        }
    }
}
