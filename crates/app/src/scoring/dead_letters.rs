//! Submissions whose scoring failed so often that the queue gave them up.

use std::collections::{BTreeSet, VecDeque};

use futures_util::{StreamExt as _, stream};
use parking_lot::Mutex;
use sn17_core::ledger::{Effect, QueueName};
use sn17_core::settle::Finding;
use sn17_core::{Hotkey, TaskId};

use crate::App;
use crate::ports::PortResult;

/// Maximum number of dead letters read by one call, which is also the most that one call of an SQS queue finds.
pub(crate) const DEAD_LETTERS_MAX: usize = 1_000;
/// Number of dead letters settled at the same time.
const PARALLEL: usize = 8;
/// Maximum number of submissions remembered. Beyond it the oldest entry is forgotten, and its submission is handled
/// again.
const SUBMISSIONS_MAX: usize = 4_096;

/// The submissions whose dead letters this process has settled: a bounded set. The letters stay in their queue for days,
/// but need settling only once.
#[derive(Debug, Default)]
pub(crate) struct Settled(Mutex<Known>);

#[derive(Debug, Default)]
struct Known {
    submissions: BTreeSet<(TaskId, Hotkey)>,
    by_age: VecDeque<(TaskId, Hotkey)>,
}

impl Settled {
    fn has(&self, submission: &(TaskId, Hotkey)) -> bool {
        self.0.lock().submissions.contains(submission)
    }

    fn note(&self, submission: (TaskId, Hotkey)) {
        let mut known = self.0.lock();
        if !known.submissions.insert(submission) {
            return;
        }
        known.by_age.push_back(submission);
        if known.by_age.len() > SUBMISSIONS_MAX
            && let Some(oldest) = known.by_age.pop_front()
        {
            known.submissions.remove(&oldest);
        }
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DeadLetterSweep {
    /// Dead letters that this process had not looked at before.
    pub new: usize,
    /// Those of them whose submission had no verdict yet.
    pub settled: usize,
}

impl App {
    /// The submissions whose scoring was given up, oldest first, at most 1,000.
    pub async fn dead_letters(&self) -> PortResult<Vec<(TaskId, Hotkey)>> {
        let letters = self.ports.queue.dead_letters(QueueName::Scoring, DEAD_LETTERS_MAX).await?;
        let submission = |effect: Effect| match effect {
            Effect::Score { task, hotkey } => Some((task, hotkey)),
            Effect::Timer { .. } | Effect::Judge(_) | Effect::Notify { .. } => None,
        };
        Ok(letters.into_iter().filter_map(submission).collect())
    }

    /// Settles the submissions of dead letters as failures of ours, so that their tasks end (TK-1). Most were settled by
    /// the last attempt to score them; those of a scorer that was killed each time were not. One that cannot be settled is
    /// logged and left for the next call.
    ///
    /// # Errors
    /// Those of the queue. Those of the ledger if there were several letters and none could be settled.
    pub async fn settle_dead_letters(&self) -> PortResult<DeadLetterSweep> {
        let mut letters = self.dead_letters().await?;
        letters.retain(|letter| !self.settled_letters.has(letter));
        let new = letters.len();
        let reason = || "it could not be scored".to_owned();
        let mut outcomes = stream::iter(letters)
            .map(|(task, hotkey)| async move {
                ((task, hotkey), self.settle(task, hotkey, Finding::Failed { reason: reason() }).await)
            })
            .buffer_unordered(PARALLEL);
        let (mut settled, mut failed) = (0, Vec::new());
        while let Some((letter, outcome)) = outcomes.next().await {
            match outcome {
                Ok(is_first) => {
                    settled += usize::from(is_first);
                    self.settled_letters.note(letter);
                }
                Err(error) => {
                    tracing::error!(task.id = %letter.0, %error, "a dead letter could not be settled");
                    failed.push(error);
                }
            }
        }
        match failed.pop() {
            Some(error) if new > 1 && failed.len() + 1 == new => Err(error),
            Some(_) | None => Ok(DeadLetterSweep { new, settled }),
        }
    }

    /// Sends dead letters to scoring again, as many as the queue moves in one call, and returns how many. A submission
    /// settled in the meantime does not change, so nothing is paid twice (SB-1).
    pub async fn redrive(&self) -> PortResult<usize> {
        self.ports.queue.redrive(QueueName::Scoring).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_longest_known_is_forgotten_first() {
        let settled = Settled::default();
        let submission = |number: usize| (TaskId(number as u128), Hotkey([0; 32]));
        for number in 0..SUBMISSIONS_MAX {
            settled.note(submission(number));
        }
        settled.note(submission(0));
        assert!(settled.has(&submission(0)), "noting it again takes no room");
        settled.note(submission(SUBMISSIONS_MAX));
        assert!(!settled.has(&submission(0)));
        assert!(settled.has(&submission(1)) && settled.has(&submission(SUBMISSIONS_MAX)));
    }
}
