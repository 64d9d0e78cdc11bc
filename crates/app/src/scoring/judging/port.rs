//! What a judge is asked, and how it can fail.

use async_trait::async_trait;
use bytes::Bytes;
use sn17_core::judging::Answer;

use crate::LoadedPrompt;

/// One question to a judge: which of two results is the worse one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Question {
    pub prompt: LoadedPrompt,
    /// The first result: a PNG grid of four views.
    pub first: Bytes,
    pub second: Bytes,
    /// The seed for a judge that decides at random.
    pub seed: u64,
}

impl Question {
    /// The same question with the results in the other order.
    #[must_use]
    pub fn swapped(&self) -> Self {
        Self { first: self.second.clone(), second: self.first.clone(), ..self.clone() }
    }
}

/// How a judge comes to its answers, which decides how they are checked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum JudgeKind {
    /// A vision model sees both results at once, so their order may sway it.
    Pair,
    /// A vision model sees one result at a time.
    Single,
    /// The networks that score see one result at a time. They follow no instructions, and are trusted as their scores are.
    BuiltIn,
}

#[async_trait]
pub trait Judge: Send + Sync {
    /// Asks once. Whatever the pictures show, the judge MUST return an error or one of the three answers: the first,
    /// the second or neither is worse.
    async fn ask(&self, question: &Question) -> Result<Answer, JudgeError>;

    /// How it comes to its answers.
    fn kind(&self) -> JudgeKind {
        JudgeKind::Pair
    }

    /// What its answers have cost so far, in its server's currency; none if that does not say.
    fn cost(&self) -> Option<f64> {
        None
    }

    /// The tokens used in this process so far; never decreases. 0 for a judge that uses none.
    fn tokens(&self) -> u64 {
        0
    }
}

/// Why a judge has not answered.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum JudgeError {
    /// Its answer is not of the requested form.
    #[error("the judge's response cannot be used: {0}")]
    Invalid(String),
    /// Its server is not there, as during a restart.
    #[error("the judge is offline: {0}")]
    Away(String),
    /// It fails, or does not answer in time.
    #[error("the judge does not respond: {0}")]
    Unavailable(String),
    /// The comparison takes longer than a function may run. A retry would be paid for and cut off again.
    #[error("the judge is too slow for one invocation of the function; use a faster model, or containers")]
    OutOfTime,
    /// It must not be asked for a while: it is rate-limited, over its budget, or has failed too many test questions.
    #[error("the judge is rate-limited; retry in {retry_after_secs} s: {reason}")]
    Throttled {
        /// Seconds until it may be asked again.
        retry_after_secs: u64,
        reason: String,
    },
}

impl JudgeError {
    /// Whether the comparison is given up. A judge that is throttled or away has not been asked, so no attempt is used.
    pub(super) const fn is_final(&self, is_last_attempt: bool) -> bool {
        match self {
            Self::Invalid(_) | Self::Unavailable(_) => is_last_attempt,
            Self::OutOfTime => true,
            Self::Away(_) | Self::Throttled { .. } => false,
        }
    }

    /// Whether a client's two results draw. Unlike a duel, a client does not wait for an unreachable judge.
    pub(super) const fn is_final_for_client(&self, is_last_attempt: bool) -> bool {
        self.is_final(is_last_attempt) || matches!(self, Self::Away(_))
    }
}
