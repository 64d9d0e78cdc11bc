//! A duel, from its miners' results to the verdict. [`crate::matchmaking`] creates duels.

mod loss;
pub mod rating;

use std::fmt::Write as _;
use std::time::Duration;

use serde::Serialize;

use crate::diagnosis::Loss;
use crate::glicko::{self, Outcome, Rating};
use crate::ledger::{Contest, Effect, Stored, View};
use crate::miner::shortfalls;
use crate::miner::track_record::{Deduction, TrackRecord, UsualWork};
use crate::record::keys;
use crate::state::{
    Duel, DuelNonce, DuelState, Entry, History, Item, Key, Prompt, RatingChange, Record, Side, TaskKind,
};
use crate::transaction::event::{Event, Judging, Stage};
use crate::transaction::{Decision, Transaction};
use crate::{Hotkey, UnixMs};
use rating::Played;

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
        /// Why the loser has lost, if the built-in judge has decided.
        loss: Option<Loss>,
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

    /// The [`plain_outcome`] of both sides.
    pub fn plain_outcome(&self) -> Option<(Outcome, &'static str)> {
        plain_outcome(&self.left.entry, &self.right.entry)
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

/// The outcome, with its reason, if no judge is needed: a side without a result loses, two sides without one draw,
/// and so do two copies of the same file. None while a result is awaited, or if the judge must compare the two.
pub fn plain_outcome(left: &Entry, right: &Entry) -> Option<(Outcome, &'static str)> {
    match (left, right) {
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

/// Records the result of one side, and when its miner got the task. Once both sides have a result, the duel is sent to the judge.
///
/// Changes nothing if the duel has ended, or the side already has a result.
pub(crate) fn enter(
    tx: &mut Transaction<'_>,
    nonce: DuelNonce,
    hotkey: Hotkey,
    pulled: UnixMs,
    entry: Entry,
) -> Decision<()> {
    let Some(mut duel) = tx.duel(nonce)?.filter(|duel| duel.state == DuelState::Open).cloned() else {
        return Ok(());
    };
    let Some(side) = duel.side_mut(&hotkey).filter(|side| side.entry == Entry::Awaited) else {
        return Ok(());
    };
    side.entry = entry;
    side.pulled.get_or_insert(pulled);
    if duel.sides().into_iter().any(|side| side.entry == Entry::Awaited) {
        tx.put_item(Key::Duel(nonce), Item::Duel(duel));
    } else {
        send_to_judge(tx, nonce, duel, 0);
    }
    Ok(())
}

/// Ends a duel without a verdict, so that the network's own error costs no rating. Changes nothing if the duel has ended.
pub(crate) fn void(tx: &mut Transaction<'_>, nonce: DuelNonce, reason: String) -> Decision<()> {
    if let Some(duel @ Duel { state: DuelState::Open | DuelState::Awaiting { .. }, .. }) = tx.duel(nonce)? {
        end(tx, nonce, duel, DuelState::Void { ended: tx.now, reason });
    }
    Ok(())
}

/// Handles an overdue duel. One that lacks a side's result is ended. One without a verdict is sent to the judge again,
/// up to `resends_max` times, and then ended.
pub fn look_after(tx: &mut Transaction<'_>, nonce: DuelNonce) -> Decision<()> {
    let Some(duel) = tx.duel(nonce)? else { return Ok(()) };
    match duel.state {
        DuelState::Open if tx.now >= duel.closes => void(tx, nonce, "a side was missing".to_owned())?,
        DuelState::Awaiting { resends, resend_at } if tx.now >= resend_at => {
            if resends < tx.policy.judge.resends_max {
                send_to_judge(tx, nonce, duel.clone(), resends + 1);
            } else {
                void(tx, nonce, "it could not be judged".to_owned())?;
            }
        }
        DuelState::Open | DuelState::Awaiting { .. } | DuelState::Judged { .. } | DuelState::Void { .. } => {}
    }
    Ok(())
}

/// Applies a ruling once (DU-1). Both ratings change, or neither if the duel could not be judged or a miner was removed.
/// The same commit renews the deductions for the miners' poor results for clients (RW-2).
pub fn rule(
    tx: &mut Transaction<'_>,
    nonce: DuelNonce,
    ruling: &Ruling,
    judging: Judging,
) -> Decision<Ruled> {
    let Some(duel @ Duel { state: DuelState::Awaiting { .. }, .. }) = tx.duel(nonce)? else {
        return Ok(Ruled::Before);
    };
    let hotkeys = duel.sides().map(|side| side.hotkey);
    tx.prefetch(hotkeys.map(|hotkey| keys::track_record(hotkey).name()))?;
    let items = |hotkey| [Key::Record(hotkey), Key::History(hotkey), Key::Submission(duel.task, hotkey)];
    let view = tx.load_keys(hotkeys.into_iter().flat_map(items))?;
    match (ruling, hotkeys.map(|hotkey| view.record(&hotkey))) {
        (Ruling::Failed { reason }, _) => void(tx, nonce, reason.clone())?,
        (Ruling::Decided { outcome, explanation, loss }, [Some((_, left)), Some((_, right))]) => {
            let left = Duellist::new(tx, &duel.left, left)?;
            let right = Duellist::new(tx, &duel.right, right)?;
            let (new_left, new_right) =
                glicko::duel(left.record.rating, right.record.rating, *outcome, &tx.policy.glicko);
            let left_change = left.change(tx, view, new_left, &duel.right);
            let right_change = right.change(tx, view, new_right, &duel.left);
            let state = DuelState::Judged {
                ended: tx.now,
                outcome: *outcome,
                explanation: explanation.clone(),
                loss: loss.clone().or_else(|| loss::by_rejection(view, duel, *outcome)),
                left: left_change,
                right: right_change,
            };
            end(tx, nonce, duel, state);
            let score = outcome.left_score();
            left.rate(tx, (nonce, duel), &duel.right, score, [left_change, right_change])?;
            right.rate(tx, (nonce, duel), &duel.left, 1.0 - score, [right_change, left_change])?;
        }
        (Ruling::Decided { .. }, _) => void(tx, nonce, "a miner has left the subnet".to_owned())?,
    }
    tx.emit(Event::Stage { task: duel.task, kind: TaskKind::Duel(nonce), stage: Stage::Judged(judging) });
    Ok(Ruled::Now)
}

/// A miner of a duel that is being ruled on.
struct Duellist<'a> {
    side: &'a Side,
    /// With the rating that Glicko-2 starts from.
    record: Record,
    track: TrackRecord,
    /// The share of the new rating to deduct (RW-2).
    charged_share: f64,
}

impl<'a> Duellist<'a> {
    fn new(tx: &Transaction<'_>, side: &'a Side, stored: &Record) -> Decision<Self> {
        let incentives = &tx.policy.incentives;
        let track = shortfalls::track_record(tx, side.hotkey)?;
        let mut record = stored.clone();
        // Glicko-2 runs on the rating without the deduction.
        record.rating.rating += track.deducted_from(stored);
        let mut charged_share = 0.0;
        // A duel can outlast its network's change to an on-demand network.
        if tx.policy.applies_incentives() {
            charged_share = track.charged_share(stored, tx.now, tx.policy);
            // DU-5: the rating of a miner that has changed is uncertain again.
            if track.form.has_changed(incentives) {
                record.rating.deviation = record.rating.deviation.max(incentives.changed_rating_deviation);
            }
        }
        Ok(Self { side, record, track, charged_share })
    }

    fn change(&self, tx: &Transaction<'_>, view: &View, new: Rating, opponent: &Side) -> RatingChange {
        let before = self.record.rating;
        let history = view.history(&self.side.hotkey).map(|(_, history)| history);
        RatingChange { before, after: rating::limited(new, before, opponent, history, tx.now, tx.policy) }
    }

    /// Writes the miner's record, history and track record. `score` is 1 if the miner has won.
    fn rate(
        self,
        tx: &mut Transaction<'_>,
        (nonce, duel): (DuelNonce, &Duel),
        opponent: &Side,
        score: f64,
        [own, opponents]: [RatingChange; 2],
    ) -> Decision<()> {
        let Self { side, record, mut track, charged_share } = self;
        let played = Played {
            nonce,
            opponent: opponent.hotkey,
            owner: opponent.coldkey,
            score,
            rating: own.after,
            charged_share,
        };
        let record = played.stage(tx, side.hotkey, &record)?;
        track.owner = side.coldkey;
        track.form.note(score, own.before.rating - opponents.before.rating);
        track.deduction = Deduction { points: own.after.rating - record.rating.rating, duels: record.duels };
        if let Entry::Delivered { score, .. } = side.entry
            && let Some(submission) = tx.submission(duel.task, side.hotkey)?
        {
            let took = Duration::from_millis(submission.submitted_at.ms_since(submission.assigned_at));
            track.note_duel_result(UsualWork { score, secs: took.as_secs_f64() }, &tx.policy.incentives);
        }
        tx.put(&keys::track_record(side.hotkey), &track)
    }
}

fn send_to_judge(tx: &mut Transaction<'_>, nonce: DuelNonce, duel: Duel, resends: u8) {
    let state = DuelState::Awaiting { resends, resend_at: tx.now.plus_secs(tx.policy.judge.resend_secs) };
    tx.put_item(Key::Duel(nonce), Item::Duel(Duel { state, ..duel }))
        .causing([Effect::Judge(Contest::Duel(nonce))]);
}

/// Ends a duel now, as judged or as void.
fn end(tx: &mut Transaction<'_>, nonce: DuelNonce, duel: &Duel, state: DuelState) {
    let sides = duel.sides();
    let stage = Stage::Ended {
        reason: if let DuelState::Void { reason, .. } = &state { Some(reason.clone()) } else { None },
        miners: sides.iter().filter(|side| side.pulled.is_some()).count(),
        results: sides.iter().filter(|side| matches!(side.entry, Entry::Delivered { .. })).count(),
        duration_ms: tx.now.ms_since(duel.created),
    };
    tx.emit(Event::Stage { task: duel.task, kind: TaskKind::Duel(nonce), stage });
    let expires = tx.now.plus_secs(tx.policy.duels.lifetime_secs);
    tx.put_item(Key::Duel(nonce), Item::Duel(Duel { state, ..duel.clone() })).expiring(expires);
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
