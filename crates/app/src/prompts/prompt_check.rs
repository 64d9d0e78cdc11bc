//! What the network's operator does not want made.

use std::sync::Arc;

use futures_util::future::BoxFuture;
use sn17_wire::prompt::RefusedWords;

use crate::LoadedPrompt;

/// The operator's own rules for prompts; by default there are none.
#[derive(Clone, Default)]
pub struct PromptCheck {
    words: RefusedWords,
    service: Option<Service>,
}

/// Asks a service. It is a function because only some hosts can ask one.
type Service = Arc<dyn Fn(LoadedPrompt) -> BoxFuture<'static, Result<(), PromptRefusal>> + Send + Sync>;

/// Why a prompt is not taken.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PromptRefusal {
    /// It breaks a rule, in words for the client.
    #[error("{0}")]
    Refused(String),
    /// Nobody can tell at the moment whether it breaks one.
    #[error("prompts cannot be checked at the moment")]
    Unchecked {
        /// Seconds after which to try again.
        retry_after_secs: u64,
    },
}

impl PromptCheck {
    /// Refuses texts with these words.
    #[must_use]
    pub fn new(words: RefusedWords) -> Self {
        Self { words, service: None }
    }

    /// Also asks a service about each prompt that has none of the words.
    #[must_use]
    pub fn asking<F>(self, service: impl Fn(LoadedPrompt) -> F + Send + Sync + 'static) -> Self
    where
        F: Future<Output = Result<(), PromptRefusal>> + Send + 'static,
    {
        Self { service: Some(Arc::new(move |prompt| Box::pin(service(prompt)))), ..self }
    }

    /// Whether a text has none of the words.
    pub(crate) fn allows(&self, text: &str) -> bool {
        self.words.find(text).is_none()
    }

    /// Checks the prompt of somebody's task.
    pub(crate) async fn check(&self, prompt: &LoadedPrompt) -> Result<(), PromptRefusal> {
        self.check_words(prompt)?;
        match &self.service {
            Some(service) => service(prompt.clone()).await,
            None => Ok(()),
        }
    }

    /// The part of the check that costs nothing.
    pub(crate) fn check_words(&self, prompt: &LoadedPrompt) -> Result<(), PromptRefusal> {
        let LoadedPrompt::Text(text) = prompt else { return Ok(()) };
        self.words
            .find(text)
            .map_or(Ok(()), |word| Err(PromptRefusal::Refused(format!("it contains `{word}`"))))
    }
}

impl std::fmt::Debug for PromptCheck {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("PromptCheck").field("words", &self.words).finish_non_exhaustive()
    }
}
