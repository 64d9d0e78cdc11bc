//! The judge of duels: a vision-language model that decides which of two splats is worse.

mod answer;
mod args;
mod question;

use std::sync::Arc;

use async_trait::async_trait;
use sn17_app::{Judge, JudgeError, Question};
use sn17_core::judging::Answer;

use crate::chat::{Chat, ChatError};

pub use args::JudgeArgs;

/// A judge behind an OpenAI-compatible endpoint. Each question is one call, with as many tries as the endpoint allows.
///
/// Requests have the structure of the original's rating judge. A system message comes first. For a text prompt, the
/// text, the two grids of views (each with a caption) and the question follow; for a picture prompt, the picture, the
/// two grids and the question. The wording is our own, and so is the defence against instructions hidden in prompts and
/// pictures. Requests contain nothing that a miner wrote, neither a hotkey nor a name.
#[derive(Clone, Debug)]
pub struct OpenAiJudge {
    chat: Arc<Chat>,
}

impl OpenAiJudge {
    /// A judge that uses `chat`, and shares its limits with all other users of it.
    pub const fn new(chat: Arc<Chat>) -> Self {
        Self { chat }
    }
}

#[async_trait]
impl Judge for OpenAiJudge {
    async fn ask(&self, question: &Question) -> Result<Answer, JudgeError> {
        let request = question::request(question).map_err(|error| JudgeError::Invalid(error.to_string()))?;
        let completion = self.chat.complete(&request).await?;
        answer::parse(&completion.text).map_err(|error| JudgeError::Invalid(error.to_string()))
    }

    fn tokens(&self) -> u64 {
        self.chat.tokens_total()
    }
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
