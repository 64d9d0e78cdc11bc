//! The shelf: which submissions to the prompt collector have yet to be merged into a batch, and which batch is served.
//!
//! It holds only the names of blobs. The prompts are in the blobs, which are written once and never changed, so a
//! reader of the shelf sees one consistent state of the collector even while others change it.

use super::collector::CollectorRules;
use crate::UnixMs;
use crate::ledger::{LoadSpec, Stored, View};
use crate::state::{Item, Key};
use crate::transaction::{Decision, Transaction};

pub use crate::state::{PromptBatch, PromptShelf};

/// Maximum number of submissions that wait to be merged; beyond it generators are asked to retry later. The original
/// has no such limit. It is enough for an hour at about four submissions a minute.
pub const SUBMISSIONS_MAX: usize = 256;

/// Whether a new batch is served.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Refreshed {
    /// The new batch is served from now on.
    Now {
        /// A batch that the shelf no longer names, so that its blobs can be deleted.
        retired: Option<PromptBatch>,
    },
    /// Another process has published a batch in the meantime; this one is not used.
    Before,
}

impl PromptShelf {
    /// Whether a new batch is due: at once for the first submission, then every
    /// [`refresh_secs`](CollectorRules::refresh_secs), or every [`retry_secs`](CollectorRules::retry_secs) while there
    /// is no room for further submissions.
    pub fn is_due(&self, now: UnixMs, rules: &CollectorRules) -> bool {
        let Some(current) = &self.current else { return !self.submitted.is_empty() };
        let is_full = self.submitted.len() >= SUBMISSIONS_MAX;
        now >= current.made.plus_secs(if is_full { rules.retry_secs } else { rules.refresh_secs })
    }
}

impl View {
    /// The collector's shelf, with its stored row.
    pub fn prompt_shelf(&self) -> Option<(&Stored, &PromptShelf)> {
        let stored = self.get(&Key::Prompts)?;
        let Item::Prompts(shelf) = &stored.item else {
            return None;
        };
        Some((stored, shelf))
    }
}

/// The shelf.
pub fn load() -> LoadSpec {
    LoadSpec::keys([Key::Prompts])
}

/// Adds a submission's blob to the shelf. Returns whether there was room.
pub fn submit(tx: &mut Transaction<'_>, blob: &str) -> Decision<bool> {
    let mut shelf = stored_shelf(tx)?;
    if shelf.submitted.len() >= SUBMISSIONS_MAX {
        return Ok(false);
    }
    shelf.submitted.push(blob.to_string());
    tx.put_item(Key::Prompts, Item::Prompts(shelf));
    Ok(true)
}

/// Publishes `batch`, which was made from the shelf state `basis`. Submissions that have arrived since then stay on the
/// shelf.
pub fn refresh(tx: &mut Transaction<'_>, basis: &PromptShelf, batch: &PromptBatch) -> Decision<Refreshed> {
    let mut shelf = stored_shelf(tx)?;
    if shelf.current != basis.current {
        return Ok(Refreshed::Before);
    }
    shelf.submitted.retain(|blob| !basis.submitted.contains(blob));
    let retired = std::mem::replace(&mut shelf.previous, shelf.current.replace(batch.clone()));
    tx.put_item(Key::Prompts, Item::Prompts(shelf));
    Ok(Refreshed::Now { retired })
}

fn stored_shelf(tx: &Transaction<'_>) -> Decision<PromptShelf> {
    Ok(tx.load(load())?.prompt_shelf().map(|(_, shelf)| shelf.clone()).unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ledger::{Change, DecisionId};
    use crate::policy::Policy;
    use crate::transaction::Snapshot;

    const NOW: UnixMs = UnixMs::from_secs(1_800_000_000);
    const RULES: CollectorRules = CollectorRules {
        batch_prompts_max: 10,
        batch_prompts_min: 1,
        submission_prompts_max: 10,
        archive_prompts_max: 10,
        refresh_secs: 3600,
        retry_secs: 60,
        stake_min: 1.0,
    };

    /// Runs a rule on a shelf. Returns the shelf that the rule has written, if any, and the reply.
    fn decide<R>(
        shelf: Option<&PromptShelf>,
        rule: impl Fn(&mut Transaction<'_>) -> Decision<R>,
    ) -> (Option<PromptShelf>, R) {
        let stored = |shelf: &PromptShelf| Stored {
            rev: 1,
            decision: DecisionId(1),
            expires: None,
            item: Item::Prompts(shelf.clone()),
        };
        let (mut snapshot, policy) = (Snapshot::default(), Policy::default());
        snapshot.items.insert(Key::Prompts, shelf.map(stored));
        let mut tx = Transaction::new(&snapshot, NOW, &policy);
        let reply = rule(&mut tx).unwrap();
        let written = tx.into_changes().items.pop().map(|write| {
            let Change::Put(Item::Prompts(shelf), None) = write.change else { panic!("not a shelf") };
            shelf
        });
        (written, reply)
    }

    fn batch(name: &str, made: UnixMs) -> PromptBatch {
        PromptBatch { folder: name.to_string(), made, prompts: 10, pages: 1 }
    }

    #[test]
    fn submissions_wait_in_order_and_within_bounds() {
        let mut shelf = None;
        for number in 0..SUBMISSIONS_MAX {
            let (next, taken) = decide(shelf.as_ref(), |tx| submit(tx, &format!("{number}")));
            assert!(taken, "{number}");
            shelf = next;
        }
        assert_eq!(shelf.as_ref().map(|shelf| shelf.submitted[255].clone()), Some("255".to_string()));
        assert_eq!(decide(shelf.as_ref(), |tx| submit(tx, "256")), (None, false));
    }

    #[test]
    fn a_batch_takes_the_place_of_the_one_it_was_made_of() {
        let waiting = |names: &[&str]| names.iter().map(|name| name.to_string()).collect();
        let basis = PromptShelf { submitted: waiting(&["a", "b"]), ..PromptShelf::default() };
        let later = PromptShelf { submitted: waiting(&["a", "b", "c"]), ..basis.clone() };
        let first = batch("first", NOW);
        let (shelf, refreshed) = decide(Some(&later), |tx| refresh(tx, &basis, &first));
        let shelf = shelf.unwrap();
        assert_eq!((shelf.submitted.clone(), refreshed), (waiting(&["c"]), Refreshed::Now { retired: None }));
        assert_eq!((&shelf.current, &shelf.previous), (&Some(first.clone()), &None));
        let late = decide(Some(&shelf), |tx| refresh(tx, &basis, &batch("late", NOW)));
        assert_eq!(late, (None, Refreshed::Before), "of two refreshes one counts");

        let (shelf, refreshed) = decide(Some(&shelf), |tx| refresh(tx, &shelf, &batch("second", NOW)));
        let shelf = shelf.unwrap();
        assert_eq!(refreshed, Refreshed::Now { retired: None });
        assert_eq!(shelf.previous, Some(first.clone()), "somebody may be reading it");
        let (_, refreshed) = decide(Some(&shelf), |tx| refresh(tx, &shelf, &batch("third", NOW)));
        assert_eq!(refreshed, Refreshed::Now { retired: Some(first) });
    }

    #[test]
    fn a_refresh_is_due_for_the_first_submission_every_hour_and_when_there_is_no_room() {
        let mut shelf = PromptShelf::default();
        assert!(!shelf.is_due(NOW, &RULES), "there is nothing to merge");
        shelf.submitted.push("a".to_string());
        assert!(shelf.is_due(NOW, &RULES));
        shelf.current = Some(batch("first", NOW));
        let due = |shelf: &PromptShelf, secs| shelf.is_due(NOW.plus_secs(secs), &RULES);
        assert_eq!([due(&shelf, 3599), due(&shelf, 3600)], [false, true]);
        shelf.submitted = (0..SUBMISSIONS_MAX).map(|number| format!("{number}")).collect();
        assert_eq!([due(&shelf, 59), due(&shelf, 60)], [false, true]);
        shelf.submitted.clear();
        assert!(due(&shelf, 3600), "what is kept is shuffled, and kept young");
    }
}
