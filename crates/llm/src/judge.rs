//! The judge of duels: a vision-language model that decides which of two splats is worse.

mod answer;
mod args;
mod question;
mod single;

use std::sync::Arc;

use async_trait::async_trait;
use sn17_app::{Judge, JudgeError, JudgeKind, Question};
use sn17_core::judging::{Answer, by_yes};
use sn17_core::policy::JudgeRules;
use tokio::sync::Semaphore;

use crate::chat::{Chat, ChatError};

pub use args::{JudgeArgs, QuestionForm};

/// A judge behind an OpenAI-compatible endpoint.
///
/// Requests about a pair are built as the original's are. A system message comes first. For a text prompt, the
/// text, the two grids of views (each with a caption) and the question follow; for a picture prompt, the picture, the
/// two grids and the question. The wording is our own, and so is the defence against instructions hidden in prompts and
/// pictures. Requests contain nothing that a miner wrote, neither a hotkey nor a name.
#[derive(Debug)]
pub struct OpenAiJudge {
    chat: Arc<Chat>,
    /// The rules by which answers about single results are compared; none if the model compares them itself.
    single: Option<JudgeRules>,
    /// Questions wait here, before their timeout begins.
    at_once: Semaphore,
}

impl OpenAiJudge {
    /// A judge that uses `chat`, and shares its limits with all other users of it.
    pub fn new(chat: Arc<Chat>) -> Self {
        Self { at_once: Semaphore::new(chat.endpoint().max_in_flight), chat, single: None }
    }

    /// Shows the model one result at a time, and asks for a yes or a no.
    #[must_use]
    pub fn one_at_a_time(self, rules: JudgeRules) -> Self {
        Self { single: Some(rules), ..self }
    }

    async fn yes(&self, question: &Question, grid: &[u8]) -> Result<single::Yes, JudgeError> {
        let request = single::request(&question.prompt, grid).map_err(invalid)?;
        let completion = self.chat.complete(&request).await.map_err(|error| match error {
            // Servers refuse them in more ways than can be recognised.
            ChatError::Refused(reason) => ChatError::Refused(format!(
                "{reason}; if the URL, key and model are right, it may give no probabilities: try --judge-omit logprobs"
            )),
            ChatError::Invalid(_) | ChatError::Away(_) | ChatError::Unavailable(_) | ChatError::Throttled { .. } => error,
        })?;
        single::yes(&completion).ok_or_else(|| invalid("the response is neither yes nor no"))
    }
}

#[async_trait]
impl Judge for OpenAiJudge {
    async fn ask(&self, question: &Question) -> Result<Answer, JudgeError> {
        let _turn = self.at_once.acquire().await;
        if let Some(rules) = &self.single {
            let yes =
                [self.yes(question, &question.first).await?, self.yes(question, &question.second).await?];
            return Ok(by_yes(single::comparable(yes), rules));
        }
        let request = question::request(question).map_err(invalid)?;
        let completion = self.chat.complete(&request).await?;
        answer::parse(&completion.text).map_err(invalid)
    }

    fn kind(&self) -> JudgeKind {
        if self.single.is_some() { JudgeKind::Single } else { JudgeKind::Pair }
    }

    fn cost(&self) -> Option<f64> {
        self.chat.cost()
    }

    fn tokens(&self) -> u64 {
        self.chat.tokens_total()
    }
}

fn invalid(reason: impl ToString) -> JudgeError {
    JudgeError::Invalid(reason.to_string())
}

impl From<ChatError> for JudgeError {
    fn from(error: ChatError) -> Self {
        match error {
            ChatError::Invalid(reason) => Self::Invalid(reason),
            ChatError::Away(reason) => Self::Away(reason),
            // A refusal means that the judge is misconfigured. Once the operator has fixed that, the same question can
            // be answered.
            ChatError::Unavailable(reason) | ChatError::Refused(reason) => Self::Unavailable(reason),
            ChatError::Throttled { retry_after_secs, reason } => Self::Throttled { retry_after_secs, reason },
        }
    }
}
