//! One object that a miner hands in for unrelated prompts counts once in its window (RW-1).
//!
//! A host keeps each miner's [`Recent`] results beside the items. They only say which results are alike. Whether one of
//! them counts stands in the miner's record, which [`settle`](crate::settle::settle) looks at. So an entry
//! whose verdict was never committed harms nobody.

mod meaning;
mod profile;
mod subject;

use crate::state::{Prompt, SubmissionState};
use crate::window::RewardRules;
use crate::{TaskId, UnixMs};

pub use meaning::Meaning;
pub use profile::Profile;
use subject::Subject;

/// The reason for which a repeat is refused.
pub const REASON: &str = "repeat: the same object already counts for an unrelated prompt; it earns nothing more, and costs no penalty";

/// Maximum number of results that are remembered of one miner; beyond it the oldest is dropped.
pub const RECENT_MAX: usize = 1024;

/// The first byte of [`Recent::to_bytes`]. It changes with the layout, and with what a profile measures.
const FORMAT: u8 = 2;
/// The first byte of stored data whose entries end before the meaning.
const FORMAT_WITHOUT_MEANING: u8 = 1;
const ENTRY_BYTES: usize = 16 + 8 + Subject::BYTES + Profile::BYTES + Meaning::BYTES;

/// What is remembered of one result.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    task: TaskId,
    received_secs: u64,
    subject: Subject,
    profile: Profile,
    meaning: Option<Meaning>,
}

/// The results of one miner that were good enough to count, in the order of their receipt.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Recent(Vec<Entry>);

impl Entry {
    /// Of the prompt it keeps only hashes of some words.
    pub fn new(task: TaskId, received: UnixMs, prompt: &Prompt, profile: Profile) -> Self {
        Self { task, received_secs: received.secs(), subject: Subject::of(prompt), profile, meaning: None }
    }

    /// Two entries that both have a meaning are compared by that, and not by their words.
    #[must_use]
    pub const fn with_meaning(mut self, meaning: Option<Meaning>) -> Self {
        self.meaning = meaning;
        self
    }

    fn is_related(&self, other: &Self) -> bool {
        match self.meaning.zip(other.meaning) {
            Some((one, other)) => one.is_related(&other),
            None => self.subject.is_related(&other.subject),
        }
    }

    fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let (task, rest) = bytes.split_first_chunk()?;
        let (secs, rest) = rest.split_first_chunk()?;
        let (subject, rest) = rest.split_first_chunk()?;
        let (profile, meaning) = rest.split_first_chunk()?;
        Some(Self {
            task: TaskId(u128::from_le_bytes(*task)),
            received_secs: u64::from_le_bytes(*secs),
            subject: Subject::from_bytes(subject),
            profile: Profile(*profile),
            meaning: Meaning::from_bytes(meaning),
        })
    }
}

impl Recent {
    /// Maximum length of [`Recent::to_bytes`].
    pub const BYTES_MAX: usize = 1 + RECENT_MAX * ENTRY_BYTES;

    /// Adds a result, in place of an earlier entry for its task (SB-1), and drops those that are too old to matter.
    ///
    /// Returns when the results were received that it repeats, in Unix seconds: those of the same object, for an unrelated
    /// prompt, less than a window before or after it.
    pub fn add(&mut self, new: Entry, rules: &RewardRules) -> Vec<u64> {
        self.0.retain(|old| {
            old.task != new.task && old.received_secs.saturating_add(rules.window_secs) > new.received_secs
        });
        let is_repeated = |old: &&Entry| {
            old.received_secs.abs_diff(new.received_secs) < rules.window_secs
                && old.profile.is_same(&new.profile)
                && !old.is_related(&new)
        };
        let repeated = self.0.iter().filter(is_repeated).map(|old| old.received_secs).collect();
        self.0.insert(self.0.partition_point(|old| old.received_secs <= new.received_secs), new);
        self.0.drain(..self.0.len().saturating_sub(RECENT_MAX));
        repeated
    }

    /// The form in which it is stored.
    pub fn to_bytes(&self) -> Vec<u8> {
        let mut bytes = vec![FORMAT];
        for Entry { task, received_secs, subject, profile, meaning } in &self.0 {
            bytes.extend(task.0.to_le_bytes());
            bytes.extend(received_secs.to_le_bytes());
            bytes.extend(subject.bytes());
            bytes.extend(profile.0);
            bytes.extend(Meaning::bytes(*meaning));
        }
        bytes
    }

    /// Reads [`Recent::to_bytes`]. None for anything else, such as the format of a later release.
    pub fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let entries = match bytes.split_first()? {
            (&FORMAT, entries) => entries.chunks_exact(ENTRY_BYTES),
            (&FORMAT_WITHOUT_MEANING, entries) => entries.chunks_exact(ENTRY_BYTES - Meaning::BYTES),
            _ => return None,
        };
        if entries.len() > RECENT_MAX || !entries.remainder().is_empty() {
            return None;
        }
        entries.map(Entry::from_bytes).collect::<Option<_>>().map(Self)
    }
}

impl SubmissionState {
    /// Whether the result was refused with the words for a repeat. It is for display: no rule depends on it.
    pub fn is_repeat(&self) -> bool {
        matches!(self, Self::Rejected { reason, verdict: Some(_), .. } if reason == REASON)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const WINDOW: u64 = 4 * 3600;

    fn add(recent: &mut Recent, task: u128, secs: u64, prompt: &str, object: u8) -> Vec<u64> {
        let (prompt, profile) = (Prompt::Text(prompt.into()), Profile([object; Profile::BYTES]));
        recent.add(Entry::new(TaskId(task), UnixMs(secs * 1000), &prompt, profile), &RewardRules::default())
    }

    #[test]
    fn rw_1_the_same_object_for_an_unrelated_prompt_is_a_repeat_within_the_window() {
        let table: [(u64, &str, u8, &[u64]); 7] = [
            (WINDOW + 1, "a red chair", 0, &[WINDOW]),
            (WINDOW + 1, "a blue car", 0, &[]),
            (WINDOW + 1, "a red chair", 100, &[]),
            (2 * WINDOW - 1, "a red chair", 0, &[WINDOW]),
            (2 * WINDOW, "a red chair", 0, &[]),
            (1, "a red chair", 0, &[WINDOW]),
            (0, "a red chair", 0, &[]),
        ];
        for (secs, prompt, object, expected) in table {
            let mut recent = Recent::default();
            add(&mut recent, 1, WINDOW, "a red car", 0);
            assert_eq!(add(&mut recent, 2, secs, prompt, object), expected, "{secs} {prompt} {object}");
        }
    }

    #[test]
    fn a_prompt_for_two_things_does_not_relate_them() {
        let mut recent = Recent::default();
        add(&mut recent, 1, 1, "a car", 0);
        assert!(add(&mut recent, 2, 2, "a dog in a car", 0).is_empty());
        assert_eq!(add(&mut recent, 3, 3, "a dog", 0), [1]);
    }

    #[test]
    fn meanings_decide_where_both_results_have_one() {
        let entry = |task, prompt: &str, degrees: Option<f32>| {
            let wave =
                |degrees: f32| (0..360_u16).map(move |at| libm::sinf((f32::from(at) + degrees).to_radians()));
            let meaning = degrees.map(|degrees| Meaning::new(&wave(degrees).collect::<Vec<_>>(), 0.5));
            Entry::new(TaskId(task), UnixMs(0), &Prompt::Text(prompt.into()), Profile([0; _]))
                .with_meaning(meaning)
        };
        let stored = Recent([entry(1, "a sofa", Some(0.0))].into()).to_bytes();
        for (prompt, degrees, repeats) in
            [("a couch", Some(45.0), 0), ("a sofa", Some(75.0), 1), ("a couch", None, 1), ("a sofa", None, 0)]
        {
            let repeated =
                Recent::from_bytes(&stored).unwrap().add(entry(2, prompt, degrees), &RewardRules::default());
            assert_eq!(repeated.len(), repeats, "{prompt} {degrees:?}");
        }
        let released = [&[FORMAT_WITHOUT_MEANING], &stored[1..198]].concat();
        assert_eq!(Recent::from_bytes(&released).unwrap().0, [entry(1, "a sofa", None)]);
    }

    #[test]
    fn sb_1_a_second_delivery_changes_nothing() {
        let mut recent = Recent::default();
        add(&mut recent, 1, 1, "a car", 0);
        let first = (add(&mut recent, 2, 2, "a dog", 0), recent.clone());
        assert_eq!((add(&mut recent, 2, 2, "a dog", 0), recent), first);
    }

    #[test]
    fn what_is_stored_is_bounded_and_comes_back() {
        let mut recent = Recent::default();
        for number in 0..=RECENT_MAX as u64 {
            add(&mut recent, number.into(), number, "a car", number.to_le_bytes()[0]);
        }
        let bytes = recent.to_bytes();
        assert_eq!((bytes.len(), recent.0[0].received_secs), (Recent::BYTES_MAX, 1));
        assert_eq!(Recent::from_bytes(&bytes).as_ref(), Some(&recent));
        let longer = [&bytes[..], &bytes[1..=ENTRY_BYTES]].concat();
        for other in [&bytes[..100], &bytes[..9], &[], &[FORMAT + 1], &longer] {
            assert_eq!(Recent::from_bytes(other), None);
        }
        add(&mut recent, 5000, 2 * WINDOW, "a car", 0);
        assert_eq!(recent.0.len(), 1, "the others have left the window");
    }
}
