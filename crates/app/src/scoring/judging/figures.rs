//! This process's statistics about its judge: questions, answers and verdicts.

use std::collections::BTreeMap;

use async_trait::async_trait;
use parking_lot::{Mutex, MutexGuard};
use sn17_core::UnixMs;
use sn17_core::glicko::Outcome;
use sn17_core::judging::Answer;
use sn17_core::policy::JudgeRules;

use super::trouble::Condition;
use super::{Judge, JudgeError, JudgeKind, Question};
use crate::Host;

/// Upper bounds of the histogram of question durations, in milliseconds. One more bucket counts longer ones.
pub const DURATION_MS_MAX: [u64; 11] =
    [250, 500, 1_000, 2_500, 5_000, 10_000, 20_000, 40_000, 80_000, 240_000, 600_000];

/// The outcome of a question.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Reply {
    /// The judge gave a valid answer.
    Answered,
    /// The judge's answer was not of the requested form.
    Invalid,
    /// The judge did not answer.
    Unavailable,
    /// The question could not be sent: too many at once, or no tokens left.
    Throttled,
}

/// The reason for a verdict.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Ground {
    /// The judge's answers, however often it was asked.
    Judge,
    /// The judge's answers in the two orders disagree, so it is a draw.
    Orders,
    /// Neutral pictures do not confirm the win, so it is a draw.
    Neutral,
    /// The winner is a flat object, so it is a draw.
    Sides,
    /// The results are duplicates, so it is a draw.
    Same,
    /// A side has no result.
    Missing,
    /// The judge failed on every attempt: a duel ends without a verdict, a client's results draw.
    Failed,
}

/// Counts since the process began.
#[derive(Clone, Debug, PartialEq)]
pub struct JudgeFigures {
    /// Questions by their outcome, including those with known answers.
    pub questions: BTreeMap<Reply, u64>,
    /// Questions by their duration, in the buckets of [`DURATION_MS_MAX`].
    pub durations: [u64; DURATION_MS_MAX.len() + 1],
    /// The duration of all questions together.
    pub duration_ms: u64,
    /// Comparisons by reason and outcome. Those that failed count as draws.
    pub verdicts: BTreeMap<(Ground, Outcome), u64>,
    /// Questions with known answers that were answered right.
    pub canaries_right: u64,
    /// Questions with known answers that were answered wrong.
    pub canaries_wrong: u64,
    /// The share of right answers to questions with known answers, 0 to 1, as a moving average; 1 before the first.
    pub canary_accuracy: f64,
    pub tokens: u64,
}

impl Reply {
    /// Its label in metrics.
    pub const fn label(self) -> &'static str {
        match self {
            Self::Answered => "answered",
            Self::Invalid => "invalid",
            Self::Unavailable => "unavailable",
            Self::Throttled => "throttled",
        }
    }

    const fn of(answer: &Result<Answer, JudgeError>) -> Self {
        match answer {
            Ok(_) => Self::Answered,
            Err(JudgeError::Invalid(_)) => Self::Invalid,
            Err(JudgeError::Away(_) | JudgeError::Unavailable(_) | JudgeError::OutOfTime) => {
                Self::Unavailable
            }
            Err(JudgeError::Throttled { .. }) => Self::Throttled,
        }
    }
}

impl Ground {
    /// Its label in metrics.
    pub const fn label(self) -> &'static str {
        match self {
            Self::Judge => "judge",
            Self::Orders => "orders",
            Self::Neutral => "neutral",
            Self::Sides => "sides",
            Self::Same => "same",
            Self::Missing => "missing",
            Self::Failed => "failed",
        }
    }
}

impl Default for JudgeFigures {
    fn default() -> Self {
        Self {
            questions: BTreeMap::new(),
            durations: [0; DURATION_MS_MAX.len() + 1],
            duration_ms: 0,
            verdicts: BTreeMap::new(),
            canaries_right: 0,
            canaries_wrong: 0,
            canary_accuracy: 1.0,
            tokens: 0,
        }
    }
}

impl JudgeFigures {
    /// The number of all questions.
    pub fn asked(&self) -> u64 {
        self.durations.iter().sum()
    }

    fn note_question(&mut self, reply: Reply, duration_ms: u64, tokens: u64) {
        *self.questions.entry(reply).or_default() += 1;
        self.durations[DURATION_MS_MAX.partition_point(|most| *most < duration_ms)] += 1;
        self.duration_ms = self.duration_ms.saturating_add(duration_ms);
        // The judge reports a running total. With several judges in one process this would keep the largest; there is
        // one.
        self.tokens = self.tokens.max(tokens);
    }
}

/// The statistics of a process, updated by several worker loops.
#[derive(Debug, Default)]
pub(crate) struct Tally {
    figures: Mutex<JudgeFigures>,
    condition: Mutex<Condition>,
    fastest_response_ms: Mutex<Option<u64>>,
}

impl Tally {
    pub(crate) fn figures(&self) -> JudgeFigures {
        self.figures.lock().clone()
    }

    /// 0 before the first response. Unlike a mean, the minimum is not raised by timeouts or by waiting for a free slot.
    pub(super) fn fastest_response_ms(&self) -> u64 {
        self.fastest_response_ms.lock().unwrap_or_default()
    }

    fn note_response(&self, duration_ms: u64) {
        let mut fastest = self.fastest_response_ms.lock();
        *fastest = Some(fastest.unwrap_or(u64::MAX).min(duration_ms));
    }

    pub(crate) fn note_verdict(&self, ground: Ground, outcome: Outcome) {
        *self.figures.lock().verdicts.entry((ground, outcome)).or_default() += 1;
    }

    pub(crate) fn note_canary(&self, is_right: bool, accuracy: f64, rules: &JudgeRules) {
        self.change_condition(|condition| condition.health.tested(is_right, accuracy, rules));
        let mut figures = self.figures.lock();
        if is_right {
            figures.canaries_right += 1;
        } else {
            figures.canaries_wrong += 1;
        }
        figures.canary_accuracy = accuracy;
    }

    pub(crate) fn condition(&self) -> MutexGuard<'_, Condition> {
        self.condition.lock()
    }

    /// Logs it if the judge is in other trouble afterwards, or in none any more.
    pub(super) fn change_condition(&self, change: impl FnOnce(&mut Condition)) {
        let mut condition = self.condition();
        let before = condition.trouble();
        change(&mut condition);
        match condition.trouble() {
            after if after == before => {}
            Some(trouble) => tracing::warn!(judge.trouble = trouble.kind, "{}", trouble.message),
            None => tracing::info!("the judge works again"),
        }
    }
}

/// Wraps a judge and counts its questions.
pub(crate) struct Counted<'a> {
    pub(crate) judge: &'a dyn Judge,
    pub(crate) tally: &'a Tally,
    pub(crate) host: &'a Host,
    pub(crate) rules: &'a JudgeRules,
}

#[async_trait]
impl Judge for Counted<'_> {
    async fn ask(&self, question: &Question) -> Result<Answer, JudgeError> {
        let now = || -> UnixMs { (self.host.now)() };
        let begun = now();
        let answer = self.judge.ask(question).await;
        let (reply, duration_ms) = (Reply::of(&answer), now().ms_since(begun));
        self.tally.figures.lock().note_question(reply, duration_ms, self.judge.tokens());
        if answer.is_ok() {
            self.tally.note_response(duration_ms);
        }
        let sees_both_orders = self.rules.both_orders && self.kind() == JudgeKind::Pair;
        self.tally.change_condition(|condition| match &answer {
            Ok(answer) => {
                condition.failure = None;
                condition.health.answered(answer.worst, sees_both_orders, self.rules);
            }
            Err(JudgeError::Throttled { .. }) => {}
            Err(error) => condition.failure = Some(error.clone()),
        });
        tracing::debug!(judge.reply = reply.label(), duration_ms, "the judge was called");
        answer
    }

    fn kind(&self) -> JudgeKind {
        self.judge.kind()
    }

    fn tokens(&self) -> u64 {
        self.judge.tokens()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_are_counted_by_their_upper_bounds() {
        let mut figures = JudgeFigures::default();
        for duration_ms in [0, 250, 251, 20_000, 80_000, 80_001, u64::MAX] {
            figures.note_question(Reply::Answered, duration_ms, 0);
        }
        assert_eq!(figures.durations, [2, 1, 0, 0, 0, 0, 1, 0, 1, 1, 0, 1]);
        assert_eq!((figures.asked(), figures.duration_ms), (7, u64::MAX));
    }
}
