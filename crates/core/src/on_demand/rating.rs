//! Ratings from the comparisons of clients' results.

use crate::Hotkey;
use crate::UnixMs;
use crate::duel::Played;
use crate::glicko::{self, Outcome};
use crate::ledger::{LoadSpec, Step, View};
use crate::policy::Policy;
use crate::state::{DuelNonce, Key};

/// Extends a step of [`task::compared`](crate::task::compared): the commit that records the comparison also changes both
/// ratings, so they change once (OD-4). Neither changes if a miner has left.
///
/// There is no duel that could be published. In a history the comparison's nonce is its number among those of the miner.
pub fn rated(
    view: &View,
    step: Step<()>,
    pair: [Hotkey; 2],
    outcome: Outcome,
    now: UnixMs,
    policy: &Policy,
) -> Step<()> {
    let Step::Commit { mut writes, reply } = step else { return step };
    if !view.has_loaded(&Key::History(pair[0])) {
        let keys = pair.into_iter().flat_map(|hotkey| [Key::Record(hotkey), Key::History(hotkey)]);
        return Step::Load(LoadSpec::keys(keys));
    }
    // A validator's result was made by somebody else.
    let is_lent = |key: Key| {
        let Key::Task(id) = key else { return false };
        view.task(id).is_some_and(|(_, task)| pair.iter().any(|hotkey| task.has_loan(hotkey)))
    };
    if let [Some(left), Some(right)] = pair.map(|hotkey| view.record(&hotkey))
        && !writes.iter().any(|write| is_lent(write.key))
    {
        let (ratings, score) =
            (glicko::duel(left.1.rating, right.1.rating, outcome, &policy.glicko), outcome.left_score());
        let sides =
            [(pair[0], pair[1], left, ratings.0, score), (pair[1], pair[0], right, ratings.1, 1.0 - score)];
        for (hotkey, opponent, (row, record), rating, score) in sides {
            let (nonce, rating) = (DuelNonce(u64::from(record.duels) + 1), rating.clamped(&policy.glicko));
            let played = Played { nonce, now, opponent, owner: None, score, rating, charged_share: 0.0 };
            writes.extend(played.writes(hotkey, row, record, view, policy));
        }
    }
    Step::Commit { writes, reply }
}
