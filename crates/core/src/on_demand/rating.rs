//! Ratings from the comparisons of clients' results.

use crate::Hotkey;
use crate::duel::rating::Played;
use crate::glicko::{self, Outcome};
use crate::state::{DuelNonce, Key};
use crate::transaction::{Decision, Transaction};

/// Changes the ratings of two miners, or neither if a miner has left. Call this in the decision that records the outcome, so that
/// the ratings change once (OD-4).
///
/// There is no duel that could be published. In a history, the comparison's nonce is its number among the miner's comparisons.
pub fn rate(tx: &mut Transaction<'_>, pair: [Hotkey; 2], outcome: Outcome) -> Decision<()> {
    let rules = &tx.policy.glicko;
    let view =
        tx.load_keys(pair.into_iter().flat_map(|hotkey| [Key::Record(hotkey), Key::History(hotkey)]))?;
    let [Some((_, left)), Some((_, right))] = pair.map(|hotkey| view.record(&hotkey)) else { return Ok(()) };
    let (new_left, new_right) = glicko::duel(left.rating, right.rating, outcome, rules);
    let score = outcome.left_score();
    let sides =
        [(pair[0], pair[1], left, new_left, score), (pair[1], pair[0], right, new_right, 1.0 - score)];
    for (hotkey, opponent, record, rating, score) in sides {
        let (nonce, rating) = (DuelNonce(u64::from(record.duels) + 1), rating.clamped(rules));
        Played { nonce, opponent, owner: None, score, rating, charged_share: 0.0 }
            .stage(tx, hotkey, record)?;
    }
    Ok(())
}
