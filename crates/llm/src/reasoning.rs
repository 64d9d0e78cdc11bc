//! The tokens that a reasoning model gets for its chain of thought, in addition to the limit of the answer.

/// The first steps are small, so that they fit into the context of a self-hosted model.
const STEPS: [u32; 4] = [0, 2_048, 4_096, 16_384];
/// Seconds for which no allowance grows beyond the first step, after even the largest one was too small.
pub(crate) const GROWTH_PAUSE_SECS: u64 = 600;
/// Phrases of errors that say that a token limit exceeds what the model supports.
const LIMIT_PHRASES: [&str; 7] = [
    "max_tokens",
    "max_completion_tokens",
    "max_new_tokens",
    "context length",
    "context limit",
    "context size",
    "context window",
];

/// The allowance of one call. It moves in only one direction, which bounds the number of requests.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Allowance {
    initial: u32,
    pub(crate) tokens: u32,
}

impl Allowance {
    pub(crate) const fn new(tokens: u32) -> Self {
        Self { initial: tokens, tokens }
    }

    pub(crate) const fn has_grown(self) -> bool {
        self.tokens > self.initial
    }

    pub(crate) fn is_largest(self) -> bool {
        STEPS.last() == Some(&self.tokens)
    }

    pub(crate) fn larger(self) -> Option<Self> {
        let tokens = STEPS.into_iter().find(|&step| step > self.tokens)?;
        (self.tokens >= self.initial).then_some(Self { tokens, ..self })
    }

    pub(crate) fn smaller(self) -> Option<Self> {
        let tokens = STEPS.into_iter().rfind(|&step| step < self.tokens)?;
        (!self.has_grown()).then_some(Self { tokens, ..self })
    }
}

pub(crate) fn is_about_token_limit(message: &str) -> bool {
    let message = message.to_lowercase();
    LIMIT_PHRASES.iter().any(|phrase| message.contains(phrase))
}
