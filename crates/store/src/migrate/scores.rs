//! Format 5: each stored score names the models that made it, right after `synthetic`, and a miner's record ends with the
//! time of its last synthetic result.
//!
//! The parts that format 4 shares with format 7 are read with the types of that format.

use std::collections::BTreeSet;

use serde::de::DeserializeOwned;
use sn17_app::ports::PortResult;
use sn17_core::ledger::{DecisionId, Stored};
use sn17_core::state::{Item, Key, KeyHash, SubmissionState, Verdict};
use sn17_core::{Hotkey, TaskId, UnixMs};

use super::format_7::{Holder, Likeness, Metrics, Origin, Prompt, Sha256, TaskKind, TaskRank};
use crate::codec::{
    DUEL, RECORD, SUBMISSION, TASK, Table, corrupt, decode_item, encode_item, item_key, item_row,
};
use crate::rows::{Rows, try_scan};

/// What comes before an item: revision, decision, expiry, and the number of the item's kind.
type Head = (u64, DecisionId, Option<UnixMs>, u32);

/// The format that this file leads to.
pub(super) const FORMAT: u8 = 5;

/// Finds out for each record which of its results synthetic models may have scored: all but those whose submission is still
/// stored and says otherwise. Submissions are kept for longer than their results are rewarded.
pub(super) fn find_synthetic_rewards(rows: &dyn Rows) -> PortResult<()> {
    let mut real = BTreeSet::new();
    for_each(rows, SUBMISSION, |key, stored| {
        if let (Key::Submission(_, hotkey), Item::Submission(submission)) = (key, &stored.item)
            && let SubmissionState::Accepted(Verdict { synthetic: false, .. }) = submission.state
        {
            real.insert((hotkey, submission.submitted_at.secs()));
        }
        Ok(())
    })?;
    let mut changes = Vec::new();
    for_each(rows, RECORD, |key, mut stored| {
        if let (Key::Record(hotkey), Item::Record(record)) = (key, &mut stored.item) {
            let results = record.accepted.accepted_secs().iter().rev();
            let last = results.copied().find(|secs| !real.contains(&(hotkey, *secs)));
            record.last_synthetic = Some(last.unwrap_or_default());
            changes.push((item_row(Table::Items, &key), Some(encode_item(&stored)?.into())));
        }
        Ok(())
    })?;
    Ok(rows.commit(changes)?)
}

/// Visits the items of one kind.
fn for_each(
    rows: &dyn Rows,
    kind: u8,
    mut visit: impl FnMut(Key, Stored) -> PortResult<()>,
) -> PortResult<()> {
    let table = Table::Items as u8;
    try_scan(&*rows.snapshot(), &[table, kind], &[table, kind + 1], |row, value| {
        visit(item_key(row)?, decode_item(value)?)?;
        Ok(true)
    })
}

/// Adds the models to the scores of a task, a submission or a duel, and to a record that its last synthetic result is not
/// known.
pub(super) fn with_models(row: &[u8], value: &[u8]) -> PortResult<Vec<u8>> {
    let mut row_value = Rewriter { rest: value, written: Vec::with_capacity(value.len() + 16) };
    match row {
        [table, TASK, ..] if *table == Table::Items as u8 => row_value.task()?,
        [table, SUBMISSION, ..] if *table == Table::Items as u8 => row_value.submission()?,
        [table, DUEL, ..] if *table == Table::Items as u8 => row_value.duel()?,
        // Postcard writes none as a zero.
        [table, RECORD, ..] if *table == Table::Items as u8 => return Ok([value, &[0]].concat()),
        _ => {}
    }
    Ok([row_value.written.as_slice(), row_value.rest].concat())
}

/// A value of format 4 that is being written in format 5.
struct Rewriter<'a> {
    rest: &'a [u8],
    written: Vec<u8>,
}

impl Rewriter<'_> {
    /// Copies the next field, or a tuple of fields, and returns it.
    fn copy<T: DeserializeOwned>(&mut self) -> PortResult<T> {
        let (field, rest) = postcard::take_from_bytes(self.rest)
            .map_err(|error| corrupt(format!("cannot read a value of format 4: {error}")))?;
        self.written.extend_from_slice(&self.rest[..self.rest.len() - rest.len()]);
        self.rest = rest;
        Ok(field)
    }

    /// Copies `synthetic` and adds the models. Postcard writes the number of a variant: 0 for `Original`, 1 for `Synthetic`.
    fn synthetic(&mut self) -> PortResult<()> {
        let synthetic: bool = self.copy()?;
        self.written.push(u8::from(synthetic));
        Ok(())
    }

    fn task(&mut self) -> PortResult<()> {
        self.copy::<(Head, Prompt, KeyHash, Origin, [UnixMs; 3], u8, Vec<Holder>)>()?;
        let results: usize = self.copy()?;
        for _ in 0..results {
            self.copy::<(Hotkey, u16, f64, f64, TaskRank, bool, i64, String, u64)>()?;
            self.synthetic()?;
        }
        Ok(())
    }

    fn submission(&mut self) -> PortResult<()> {
        self.copy::<(Head, TaskKind, Prompt, Option<String>, u64, [Sha256; 2], i64, String)>()?;
        self.copy::<([UnixMs; 2], f64, Option<Likeness>)>()?;
        let has_verdict = match self.copy::<u32>()? {
            // Accepted.
            1 => true,
            // Rejected.
            2 => self.copy::<(String, bool)>()?.1,
            _ => false,
        };
        if has_verdict {
            self.copy::<(f64, Metrics)>()?;
            self.synthetic()?;
        }
        Ok(())
    }

    fn duel(&mut self) -> PortResult<()> {
        self.copy::<(Head, TaskId, Prompt, u32, [UnixMs; 3])>()?;
        for _side in 0..2 {
            self.copy::<(Hotkey, Option<Hotkey>, u16, Option<UnixMs>)>()?;
            match self.copy::<u32>()? {
                // Delivered.
                1 => {
                    self.copy::<(f64, Sha256)>()?;
                    self.synthetic()?;
                }
                // Missing.
                2 => drop(self.copy::<String>()?),
                _ => {}
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use sn17_core::policy::Policy;
    use sn17_core::scoring;
    use sn17_core::state::{ModelSet, Record, Submission};

    use super::*;
    use crate::codec::encode;
    use crate::conformance::samples::{hotkey, score_effect, submission, task_id};
    use crate::migrate::format_7::tests::{SAMPLES, value};
    use crate::rows::memory::MemoryRows;

    const NOW: UnixMs = UnixMs(1_750_000_000_000);

    #[test]
    fn scores_of_format_4_name_their_models() {
        let mut added = 0;
        for (name, kind) in [("Task", TASK), ("Submission", SUBMISSION), ("Duel", DUEL)] {
            // Format 4 has no scores of the open models.
            let is_sample = |json: &&str| {
                json.starts_with(&format!("{{\"{name}\"")) && !json.contains(r#""models":"open""#)
            };
            for json in SAMPLES.lines().filter(is_sample) {
                // What depends on the models is what format 4 does not have.
                let (new, other) =
                    (value(json), value(&json.replace(r#""models":"synthetic""#, r#""models":"open""#)));
                let old: Vec<u8> = new
                    .iter()
                    .zip(&other)
                    .filter(|(one, other)| one == other)
                    .map(|(byte, _)| *byte)
                    .collect();
                added += new.len() - old.len();
                assert_eq!(with_models(&[Table::Items as u8, kind], &old).unwrap(), new, "{json}");
            }
        }
        assert_eq!(added, 9);
    }

    #[test]
    fn a_record_knows_its_last_result_that_may_be_synthetic() {
        let rows = MemoryRows::default();
        let put = |key: Key, item: Item| {
            let stored = Stored { rev: 1, decision: DecisionId(0), expires: None, item };
            rows.commit(vec![(item_row(Table::Items, &key), Some(encode_item(&stored).unwrap().into()))])
                .unwrap();
        };
        // The submission for the last result of miner 3 is gone.
        for (number, submissions, accepted) in [
            (1, &[(10, true), (20, false)][..], &[10, 20][..]),
            (2, &[(20, false)], &[20]),
            (3, &[(10, false)], &[10, 20]),
        ] {
            for (secs, synthetic) in submissions.iter().copied() {
                let models = ModelSet::known_by(synthetic);
                let verdict = Verdict { score: 0.8, metrics: scoring::Metrics::default(), synthetic, models };
                let state = SubmissionState::Accepted(verdict);
                let submission = Submission { state, ..submission(UnixMs::from_secs(secs), NOW) };
                put(Key::Submission(task_id(NOW, secs), hotkey(number)), Item::Submission(submission));
            }
            let accepted = accepted.iter().copied().collect();
            let fresh = Record::fresh(&Policy::default());
            let record = Record { accepted, last_synthetic: None, ..fresh };
            put(Key::Record(hotkey(number)), Item::Record(record));
        }
        find_synthetic_rewards(&rows).unwrap();
        let mut found = Vec::new();
        for_each(&rows, RECORD, |_, stored| {
            let Item::Record(record) = stored.item else { panic!("{stored:?}") };
            found.push(record.last_synthetic);
            Ok(())
        })
        .unwrap();
        assert_eq!(found, [Some(10), Some(0), Some(20)]);
    }

    #[test]
    fn other_rows_stay_as_they_are() {
        let message = encode(&score_effect(1)).unwrap();
        assert_eq!(with_models(b"ms", &message).unwrap(), message);
        assert_eq!(with_models(b"at123", b"").unwrap(), b"");
        assert!(with_models(b"it123", b"").is_err());
    }
}
