//! Store formats up to 7 kept the rankings and the depths of a task's results in the task's `entry` record.
//!
//! Nothing rewrites these records. A reader that depends on the order completes the results, which changes no newer task.

use serde::{Deserialize, Serialize};

use crate::policy::Policy;
use crate::record::keys::short_hex;
use crate::record::{Record, RecordKey};
use crate::state::{Ranking, Task};
use crate::transaction::{Decision, Transaction};
use crate::{Hotkey, TaskId};

pub type OldRankings = Vec<(Hotkey, Ranking)>;
pub type OldDepths = Vec<(Hotkey, u8)>;

/// The part of the record that orders the results. This type is never written.
#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
struct OldEntry {
    rankings: OldRankings,
    depths: OldDepths,
}

impl Record for OldEntry {
    const KIND: &'static str = "entry";
}

/// Gives each result the ranking and the depth that its task's record has.
pub fn complete(task: &mut Task, rankings: &[(Hotkey, Ranking)], depths: &[(Hotkey, u8)]) {
    for result in &mut task.results {
        if let Some((_, ranking)) = rankings.iter().find(|(miner, _)| *miner == result.hotkey) {
            result.ranking.get_or_insert_with(|| ranking.clone());
        }
        // A depth only grows.
        if let Some((_, depth)) = depths.iter().find(|(miner, _)| *miner == result.hotkey) {
            result.depth = result.depth.max(*depth);
        }
    }
}

/// Whether the task's record may have a ranking that a result lacks.
pub fn may_lack_rankings(task: &Task, policy: &Policy) -> bool {
    policy.judges_by_stored_metrics() && task.results.iter().any(|result| result.ranking.is_none())
}

/// Completes a task whose best result is about to be chosen. Rankings only break the judge's tie, so other tasks save the read.
pub(crate) fn complete_rankings(tx: &Transaction<'_>, id: TaskId, task: &mut Task) -> Decision<()> {
    let best = task.results.iter().map(|result| result.standing).min();
    let has_tie = task.results.iter().filter(|result| Some(result.standing) == best).count() > 1;
    if has_tie && may_lack_rankings(task, tx.policy) { complete_from_record(tx, id, task) } else { Ok(()) }
}

/// Completes a task whose depths are about to grow. A record has a depth only once three results are judged, so the depth can grow
/// again only with a fourth result.
pub(crate) fn complete_depths(tx: &Transaction<'_>, id: TaskId, task: &mut Task) -> Decision<()> {
    if task.results.len() > 3 { complete_from_record(tx, id, task) } else { Ok(()) }
}

fn complete_from_record(tx: &Transaction<'_>, id: TaskId, task: &mut Task) -> Decision<()> {
    let key = RecordKey::<OldEntry>::new(format!("{}/{:032x}", short_hex(task.owner), !id.0));
    let OldEntry { rankings, depths } = tx.get(&key)?.unwrap_or_default();
    complete(task, &rankings, &depths);
    Ok(())
}
