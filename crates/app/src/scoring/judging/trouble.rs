//! Tells operators what is wrong with their judge.

use sn17_core::judging::{Health, Trouble};
use sn17_wire::status::JudgeTrouble;

use super::{Judge, JudgeError, Question, counting_judge};
use crate::App;

/// How the judge of this process is.
#[derive(Debug, Default)]
pub(crate) struct Condition {
    pub(crate) health: Health,
    /// Why the last question has failed, if it has.
    pub(super) failure: Option<JudgeError>,
}

impl Condition {
    pub(super) fn trouble(&self) -> Option<JudgeTrouble> {
        let trouble = self.failure.as_ref().map(JudgeError::trouble).or(self.health.trouble())?;
        let cause = self.failure.as_ref().map(|error| format!("{error}. ")).unwrap_or_default();
        Some(JudgeTrouble { kind: trouble.name().to_owned(), message: cause + advice(trouble) })
    }
}

impl JudgeError {
    /// What this says about the judge.
    pub const fn trouble(&self) -> Trouble {
        match self {
            Self::Invalid(_) => Trouble::Malformed,
            Self::Away(_) | Self::Unavailable(_) | Self::OutOfTime | Self::Throttled { .. } => {
                Trouble::Silent
            }
        }
    }
}

/// What an operator can do about a judge.
pub const fn advice(trouble: Trouble) -> &'static str {
    match trouble {
        Trouble::Silent => {
            "Check its server, --judge-url (up to /v1), --judge-model, the key and --judge-timeout-secs"
        }
        Trouble::Malformed => {
            "Pairs need a server that enforces JSON schemas, or a large model; --judge-question single needs a model that \
             answers yes or no"
        }
        Trouble::Constant => {
            "the judge gives the same verdict for every input. Small models need --judge-question single, and a \
             server that returns probabilities; or use --judge built-in"
        }
        Trouble::Wrong => {
            "the judge fails canaries, whose outcome is known. Use another model, or --judge built-in"
        }
    }
}

impl App {
    /// What is wrong with the judge that this process asks, if anything.
    pub fn judge_trouble(&self) -> Option<JudgeTrouble> {
        self.judging.condition().trouble()
    }

    /// Asks in both orders about a pair whose second result is plainly the worse one. [`App::judge_trouble`] then has the
    /// outcome.
    pub async fn try_judge(&self, judge: &dyn Judge, known: &Question) -> Result<(), JudgeError> {
        let judge = counting_judge(self, judge);
        let (forward, swapped) = (judge.ask(known).await?, judge.ask(&known.swapped()).await?);
        self.judging.change_condition(|condition| condition.health.tried(forward.worst, swapped.worst));
        Ok(())
    }
}
