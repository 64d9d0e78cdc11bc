//! How a judged duel changes a miner's record and history.

use crate::glicko::Rating;
use crate::policy::{FairPlayRules, Policy};
use crate::state::{DuelNonce, History, Item, Key, RatingPoint, Record, Side};
use crate::transaction::{Decision, Transaction};
use crate::{Hotkey, UnixMs};

/// The new rating, with its change limited to what duels against this opponent, and against all miners of its owner,
/// may add up to.
pub(super) fn limited(
    new: Rating,
    old: Rating,
    opponent: &Side,
    history: Option<&History>,
    now: UnixMs,
    policy: &Policy,
) -> Rating {
    let rules: &FairPlayRules = &policy.fair_play;
    let points = history.map_or(&[][..], |history| &history.points);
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
#[derive(Clone, Copy, Debug)]
pub struct Played {
    pub nonce: DuelNonce,
    pub opponent: Hotkey,
    /// The opponent's owner.
    pub owner: Option<Hotkey>,
    pub score: f64,
    pub rating: Rating,
    /// The share of the rating that the record does not get (RW-2). The history shows the whole rating.
    pub charged_share: f64,
}

impl Played {
    /// Writes the miner's new record, and its history with this duel added. Returns the record.
    pub fn stage(&self, tx: &mut Transaction<'_>, hotkey: Hotkey, record: &Record) -> Decision<Record> {
        let (view, policy) = (tx.load_keys([Key::Record(hotkey), Key::History(hotkey)])?, tx.policy);
        let mut points = view.history(&hotkey).map_or_else(Vec::new, |(_, history)| history.points.clone());
        points.push(RatingPoint {
            nonce: self.nonce,
            at: tx.now,
            opponent: self.opponent,
            owner: self.owner,
            score: self.score,
            rating: self.rating.rating,
            deviation: self.rating.deviation,
            moved: self.rating.rating - record.rating.rating,
        });
        let surplus = points.len().saturating_sub(policy.duels.history_max);
        points.drain(..surplus);
        let paid = policy.glicko.rating_bounds.clamp(self.rating.rating * (1.0 - self.charged_share));
        let record = Record {
            rating: Rating { rating: paid, ..self.rating },
            duels: record.duels.saturating_add(1),
            wins: record.wins.saturating_add(u32::from(self.score > 0.75)),
            draws: record.draws.saturating_add(u32::from(self.score > 0.25 && self.score < 0.75)),
            ..record.clone()
        };
        tx.put_item(Key::Record(hotkey), Item::Record(record.clone()));
        // The first history of an absent miner must expire with the record.
        let expiry = view.get(&Key::Record(hotkey)).and_then(|stored| stored.expires);
        tx.put_item(Key::History(hotkey), Item::History(History { points })).with_expiry(expiry);
        Ok(record)
    }
}
