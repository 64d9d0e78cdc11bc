//! The leaderboard: each miner's rating, accepted results, reward and weight.

use crate::bans::Bans;
use crate::clock_jumps::rollback_ms;
use crate::ledger::View;
use crate::policy::Policy;
use crate::state::{Item, Key, Neuron};
use crate::transaction::{Decision, Transaction};
use crate::weights::weights;
use crate::{Hotkey, UnixMs};

pub use crate::state::{Leaderboard, Standings};

/// When a miner who earns now had its last synthetic result, in Unix seconds.
fn synthetic_until(view: &View, hotkey: &Hotkey, now: UnixMs, policy: &Policy) -> Option<u64> {
    let (_, record) = view.record(hotkey)?;
    let earns =
        record.accepted.accepted_secs().last()?.saturating_add(policy.rewards.window_secs) > now.secs();
    record.last_synthetic.filter(|secs| earns && *secs > 0)
}

impl Leaderboard {
    /// The histories that [`Self::of`] looks at if they are loaded: those of miners who earn, and have had synthetic scores.
    pub fn histories(view: &View, neurons: &[Neuron], now: UnixMs, policy: &Policy) -> Vec<Key> {
        let suspects =
            neurons.iter().filter(|neuron| synthetic_until(view, &neuron.hotkey, now, policy).is_some());
        suspects.map(|neuron| Key::History(neuron.hotkey)).collect()
    }

    /// The standings of `neurons`, computed from their records in `view`. A neuron without a record is left out. A banned
    /// neuron keeps its row, but has no reward, and so no weight (AU-8).
    ///
    /// Equal rewards are ordered by rating, and equal ratings by a random order that changes every day. On the
    /// original's weight curve one rank can earn up to 2.6 times as much as another, and uids must not decide that
    /// while all miners are new. `synthetic` says whether a reward may come from synthetic scores, also through a rating: from a
    /// duel in the miner's history that is no later than its last synthetic result.
    pub fn of(view: &View, neurons: &[Neuron], bans: &Bans, now: UnixMs, policy: &Policy) -> Self {
        let synthetic = neurons
            .iter()
            .filter_map(|neuron| view.record(&neuron.hotkey))
            .any(|(_, record)| record.has_synthetic_reward(now, &policy.rewards));
        let row = |neuron: &Neuron| {
            let (_, record) = view.record(&neuron.hotkey)?;
            let accepted = record.accepted.count(now, &policy.rewards);
            let rating = record.paid_rating(now, policy);
            let reward = record.accepted.reward(rating, now, &policy.rewards);
            Some(Standings {
                hotkey: neuron.hotkey,
                uid: neuron.uid,
                rating,
                deviation: record.rating.deviation,
                accepted: u32::try_from(accepted).unwrap_or(u32::MAX),
                reward: if bans.covers(neuron) { 0.0 } else { reward },
                weight: 0.0,
                duels: record.duels,
                wins: record.wins,
                draws: record.draws,
            })
        };
        let mut rows: Vec<Standings> = neurons.iter().filter_map(row).collect();
        rows.sort_by(|a, b| {
            let by_merit = b.reward.total_cmp(&a.reward).then(b.rating.total_cmp(&a.rating));
            by_merit.then_with(|| lot(&a.hotkey, now).cmp(&lot(&b.hotkey, now)))
        });
        let rewards: Vec<f64> = rows.iter().map(|row| row.reward).collect();
        for (row, weight) in rows.iter_mut().zip(weights(&rewards, &policy.weights)) {
            row.weight = weight;
        }
        let has_synthetic_rating = |Neuron { hotkey, .. }: &Neuron| {
            let found = view.history(hotkey).zip(synthetic_until(view, hotkey, now, policy));
            found.is_some_and(|((_, history), secs)| {
                history.points.iter().any(|point| point.nonce.secs() <= secs)
            })
        };
        Self { taken: now, synthetic: synthetic || neurons.iter().any(has_synthetic_rating), rows }
    }
}

/// The sort key that orders equal miners on this day (UTC): BLAKE3 of day and hotkey, so that no hotkey is first every
/// day.
fn lot(hotkey: &Hotkey, now: UnixMs) -> [u8; 32] {
    const DAY_SECS: u64 = 24 * 3600;
    let mut hasher = blake3::Hasher::new();
    hasher.update(&(now.secs() / DAY_SECS).to_be_bytes()).update(&hotkey.0);
    *hasher.finalize().as_bytes()
}

impl View {
    /// The standings as last stored.
    pub fn leaderboard(&self) -> Option<&Leaderboard> {
        let Item::Leaderboard(leaderboard) = &self.get(&Key::Leaderboard)?.item else {
            return None;
        };
        Some(leaderboard)
    }
}

/// Stores the standings, unless the stored ones are as recent or newer. Standings from the future are replaced, because no
/// weights are set from them (CD-5).
pub fn note(tx: &mut Transaction<'_>, leaderboard: &Leaderboard) -> Decision<()> {
    let is_newer = |noted: &Leaderboard| {
        noted.taken >= leaderboard.taken && rollback_ms(noted.taken, leaderboard.taken).is_none()
    };
    if !tx.load_keys([Key::Leaderboard])?.leaderboard().is_some_and(is_newer) {
        tx.put_item(Key::Leaderboard, Item::Leaderboard(leaderboard.clone()));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ledger::{DecisionId, Stored};
    use crate::policy::WeightScheme;
    use crate::state::{DuelNonce, History, RatingPoint, Record};

    const START: UnixMs = UnixMs::from_secs(1_750_000_000);

    /// The first byte of each row's hotkey, of these miners who have all earned the same, but number 9 more.
    fn order(miners: &[u8], now: UnixMs) -> Vec<u8> {
        let mut policy = Policy::default();
        policy.weights.scheme = WeightScheme::RankCurve;
        let mut view = View::default();
        let mut neurons = Vec::new();
        for (uid, &number) in (0..).zip(miners) {
            let hotkey = Hotkey([number; 32]);
            let results = if number == 9 { 3 } else { 2 };
            let accepted = (0..results).map(|age| now.secs() - age).collect();
            let item = Item::Record(Record { accepted, ..Record::fresh(&policy) });
            let stored = Stored { rev: 1, decision: DecisionId(0), expires: None, item };
            view.insert(Key::Record(hotkey), Some(stored));
            neurons.push(Neuron { uid, hotkey, coldkey: None, stake: 0.0, incentive: 0.0 });
        }
        let rows = Leaderboard::of(&view, &neurons, &Bans::default(), now, &policy).rows;
        assert!(rows.is_sorted_by(|above, below| above.weight > below.weight), "{rows:?}");
        rows.iter().map(|row| row.hotkey.0[0]).collect()
    }

    #[test]
    fn a_rating_from_synthetic_duels_marks_the_leaderboard_while_it_earns() {
        let (policy, hotkey, now) = (Policy::default(), Hotkey([1; 32]), START.plus_secs(100_000));
        let is_synthetic = |duel: UnixMs, result: UnixMs| {
            let stored = |item| Some(Stored { rev: 1, decision: DecisionId(0), expires: None, item });
            let neurons = [Neuron { uid: 0, hotkey, coldkey: None, stake: 0.0, incentive: 0.0 }];
            let accepted = [result.secs()].into_iter().collect();
            let record = Record { accepted, last_synthetic: Some(START.secs()), ..Record::fresh(&policy) };
            let nonce = DuelNonce(duel.secs());
            let point = RatingPoint {
                nonce,
                at: now,
                opponent: hotkey,
                owner: None,
                score: 1.0,
                rating: 1600.0,
                deviation: 90.0,
                moved: 100.0,
            };
            let mut view = View::default();
            view.insert(Key::Record(hotkey), stored(Item::Record(record)));
            for key in Leaderboard::histories(&view, &neurons, now, &policy) {
                view.insert(key, stored(Item::History(History { points: [point].into() })));
            }
            Leaderboard::of(&view, &neurons, &Bans::default(), now, &policy).synthetic
        };
        assert!(is_synthetic(START, now));
        assert!(!is_synthetic(START.plus_secs(1), now) && !is_synthetic(START, START));
    }

    #[test]
    fn equals_are_ranked_by_lot_and_not_by_uid() {
        let rows = order(&[1, 2, 3, 4, 5, 9], START);
        assert_eq!(rows[0], 9, "whoever has earned more is no equal");
        assert_eq!(order(&[9, 5, 4, 3, 2, 1], START), rows, "a uid is no merit");
        let days = (0..100).map(|day| order(&[1, 2], START.plus_secs(day * 24 * 3600)));
        let first = days.filter(|rows| rows[0] == 1).count();
        assert!((30..=70).contains(&first), "{first} of 100 days");
    }
}
