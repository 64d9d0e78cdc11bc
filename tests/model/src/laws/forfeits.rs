//! OD-7: a failed answer loses to an accepted one of the same task, and at most once.

use std::collections::{BTreeMap, BTreeSet};

use sn17_core::ledger::Change;
use sn17_core::state::{Item, Key, Record, SubmissionState, Task, TaskState};
use sn17_core::{Hotkey, TaskId};

use super::commit::Commit;
use super::{Broken, Checked, broken};

/// By winner and loser.
#[derive(Debug, Default)]
pub(super) struct Forfeits(BTreeMap<[Hotkey; 2], Account>);

#[derive(Debug, Default)]
struct Account {
    /// Those in which the winner has a result, and the loser has failed.
    tasks: BTreeSet<TaskId>,
    rated: usize,
}

impl Forfeits {
    /// Returns whether the commit rates a forfeit.
    pub(super) fn check(
        &mut self,
        commit: &Commit<'_>,
        failed: &BTreeSet<(TaskId, Hotkey)>,
    ) -> Result<bool, Broken> {
        if commit.policy.on_demand.is_none() {
            return Ok(false);
        }
        for write in commit.writes {
            if let (Key::Task(id), Change::Put(Item::Task(task), _)) = (write.key, &write.change) {
                self.note_task(commit, id, task);
            }
        }
        let Some(pair) = winner_and_loser(commit) else { return Ok(false) };
        for (id, _) in failed.iter().filter(|(_, hotkey)| *hotkey == pair[1]) {
            if has_ended_with_winner_only(commit, *id, pair) {
                self.0.entry(pair).or_default().tasks.insert(*id);
            }
        }
        self.note_rating(pair).map(|()| true)
    }

    fn note_task(&mut self, commit: &Commit<'_>, id: TaskId, task: &Task) {
        if matches!(task.state, TaskState::Cancelled { .. }) {
            return;
        }
        for holder in task.holders.iter().filter(|holder| holder.finished) {
            let stored = commit.ledger.live(commit.now, &Key::Submission(id, holder.hotkey));
            if let Some(Item::Submission(submission)) = stored.map(|stored| &stored.item)
                && !matches!(submission.state, SubmissionState::Rejected { .. } | SubmissionState::Empty)
            {
                continue;
            }
            for result in &task.results {
                self.0.entry([result.hotkey, holder.hotkey]).or_default().tasks.insert(id);
            }
        }
    }

    fn note_rating(&mut self, pair: [Hotkey; 2]) -> Checked {
        let account = self.0.entry(pair).or_default();
        account.rated += 1;
        if account.rated > account.tasks.len() {
            return broken("OD-7", format!("{pair:?} are rated too often: {account:?}"));
        }
        Ok(())
    }
}

fn has_ended_with_winner_only(commit: &Commit<'_>, id: TaskId, pair: [Hotkey; 2]) -> bool {
    let item = commit.ledger.live(commit.now, &Key::Task(id)).map(|stored| &stored.item);
    let Some(Item::Task(task)) = item else { return false };
    let have_results = pair.map(|hotkey| task.results.iter().any(|result| result.hotkey == hotkey));
    matches!(task.state, TaskState::Success { .. } | TaskState::Failure { .. })
        && have_results == [true, false]
}

/// None unless the commit gives one miner a win and another a loss, and changes nothing else.
fn winner_and_loser(commit: &Commit<'_>) -> Option<[Hotkey; 2]> {
    let is_only_rating =
        commit.writes.iter().all(|write| matches!(write.key, Key::Record(_) | Key::History(_)));
    if commit.writes.len() != 4 || !is_only_rating {
        return None;
    }
    let miner_with = |wins: u32| {
        let has_played = |old: &Record, new: &Record| {
            new.duels == old.duels + 1 && new.wins == old.wins + wins && new.draws == old.draws
        };
        commit.writes.iter().find_map(|write| match (write.key, commit.before(&write.key), &write.change) {
            (Key::Record(hotkey), Some(Item::Record(old)), Change::Put(Item::Record(new), _)) => {
                has_played(old, new).then_some(hotkey)
            }
            _ => None,
        })
    };
    Some([miner_with(1)?, miner_with(0)?])
}
