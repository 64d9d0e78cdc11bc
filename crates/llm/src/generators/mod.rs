//! Generates prompts for synthetic tasks with language models.
//!
//! There are two methods. [`Method::Lists`] asks for lists of phrases, one category after the other, which is
//! fast. [`Method::Sentences`] lets the model choose a category and an object by random initials and write one
//! sentence, which is slower and reads more naturally. A [`Generator`] uses one of them. When a model fails, it is
//! paused, and the next one takes over.

mod answers;
mod ask;
mod instructions;
mod models;

use std::sync::Arc;
use std::time::Duration;

use sn17_app::Host;
use sn17_core::prompts::{Batch, Origin, Outcome, PromptRules, Seen, Similar, Statistics, grammar};

use crate::chat::{Chat, ChatError};
pub use instructions::Instructions;
use models::Models;

/// After this many answers in a row without a new prompt, a model is paused as if it had refused: each answer costs
/// money.
const FRUITLESS_MAX: u32 = 30;
/// How many sets of words are remembered to recognise near-duplicates, at some 30 bytes each.
const SIMILAR_MAX: usize = 2_000_000;
/// Maximum number of refused lines that a batch keeps as examples.
const EXAMPLES_MAX: usize = 32;

/// The method of generating prompts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Method {
    /// Lists of phrases, category by category, like the original's first generator.
    Lists,
    /// One sentence per call about an object that the model chooses by random initials, like the original's second
    /// generator.
    Sentences,
}

/// A generator's settings. `Default` has the values of the original's first generator, except for `list_prompts`.
#[derive(Clone, Debug, PartialEq)]
pub struct Settings {
    /// The instructions for the models.
    pub instructions: Instructions,
    /// The categories that lists are requested for, in turn; thirty by default.
    pub categories: Vec<String>,
    /// Number of prompts requested per list; 20 by default. The original asks for 150, but its token limit has room for
    /// only a dozen.
    pub list_prompts: usize,
    /// Number of iterations before the next model takes its turn; 500 by default. An iteration is one list for each
    /// category, or one sentence.
    pub iterations_per_model: u64,
    /// Number of prompts that complete a batch; 1,000 by default.
    pub batch_min: usize,
    /// The filters for generated prompts.
    pub rules: PromptRules,
}

impl Default for Settings {
    fn default() -> Self {
        Self {
            instructions: Instructions::default(),
            categories: grammar::categories().map(str::to_owned).collect(),
            list_prompts: 20,
            iterations_per_model: 500,
            batch_min: 1_000,
            rules: PromptRules::default(),
        }
    }
}

/// Why a generator cannot be created.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum GeneratorError {
    #[error("a generator of prompts needs a model")]
    NoModel,
    #[error("a generator of lists needs a category")]
    NoCategory,
    /// A setting is 0, so the generator could never finish a batch.
    #[error("{0} must be at least 1")]
    Zero(&'static str),
}

/// Counts a generator's calls by their result.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Calls {
    /// All calls.
    pub asked: u64,
    /// Calls with an answer in the requested format.
    pub answered: u64,
    /// Calls whose answer had another format, was empty or was withheld.
    pub invalid: u64,
    /// Calls without an answer: the endpoint was not reachable, too slow or failing.
    pub unavailable: u64,
    /// Calls that the endpoint refuses permanently, for a wrong key or an unknown model.
    pub refused: u64,
    /// Calls that exceeded a rate limit or the budget.
    pub throttled: u64,
    /// Sentences whose category or object begins with a letter other than the requested one. They are used all the
    /// same, but show how well a model follows instructions.
    pub other_initials: u64,
}

/// A batch of prompts and its statistics.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Harvest {
    /// Distinct prompts that passed the filters and were not in an earlier batch.
    pub prompts: Vec<String>,
    /// Statistics of the generated lines.
    pub statistics: Statistics,
    /// The calls made for the batch.
    pub calls: Calls,
    /// The first lines that were refused, each behind the reason.
    pub refused: Vec<(String, String)>,
    /// Why the last call that failed did so.
    pub error: Option<ChatError>,
}

/// Generates prompts for as long as one of its models answers.
#[derive(Debug)]
pub struct Generator {
    method: Method,
    models: Models,
    settings: Settings,
    host: Host,
    seen: Seen,
    batch: Batch,
    similar: Similar,
    refused: Vec<(String, String)>,
    error: Option<ChatError>,
    calls: Calls,
    /// Number of lists or sentences requested so far, including those that were given up.
    turn: u64,
    /// Number of language models that have been asked in the current turn and have failed.
    failures: usize,
}

impl Generator {
    /// Creates a generator that uses these models in turn. `seen` has the prompts of earlier batches; `host` provides
    /// randomness.
    ///
    /// # Errors
    /// [`GeneratorError`] for settings with which it could never complete a batch.
    pub fn new(
        method: Method,
        chats: Vec<Arc<Chat>>,
        settings: Settings,
        seen: Seen,
        host: Host,
    ) -> Result<Self, GeneratorError> {
        let figures = [
            ("list_prompts", settings.list_prompts as u64),
            ("iterations_per_model", settings.iterations_per_model),
            ("batch_min", settings.batch_min as u64),
        ];
        if chats.is_empty() {
            return Err(GeneratorError::NoModel);
        }
        if method == Method::Lists && settings.categories.is_empty() {
            return Err(GeneratorError::NoCategory);
        }
        if let Some((name, _)) = figures.iter().find(|(_, figure)| *figure == 0) {
            return Err(GeneratorError::Zero(name));
        }
        let models = Models::new(chats);
        let (batch, calls) = (Batch::default(), Calls::default());
        Ok(Self {
            method,
            models,
            settings,
            host,
            similar: Similar::new(SIMILAR_MAX),
            refused: Vec::new(),
            error: None,
            seen,
            batch,
            calls,
            turn: 0,
            failures: 0,
        })
    }

    /// Starts with another category and model than the first, for a process that restarts often.
    #[must_use]
    pub fn starting_at(self, turn: u32) -> Self {
        Self { turn: turn.into(), ..self }
    }

    /// Pauses the model at a position that [`Generator::step`] has returned.
    pub fn pause(&mut self, model: usize, duration: Duration) {
        self.models.pause(model, duration);
    }

    /// Whether all models are paused, so that [`Generator::step`] would wait.
    pub fn is_paused(&self) -> bool {
        self.models.are_paused()
    }

    /// Leaves out prompts that are nearly the same as this one, which an earlier run has written.
    pub fn avoid(&mut self, prompt: &str) {
        self.similar.insert(prompt, &self.settings.rules);
    }

    /// Asks models until a batch is complete.
    ///
    /// If the future is dropped, only the call in flight is lost: [`Generator::take`] returns the prompts collected so
    /// far.
    pub async fn next_batch(&mut self) -> Harvest {
        while self.batch.prompts().len() < self.settings.batch_min {
            self.step().await;
        }
        self.take()
    }

    /// Ends the current batch, however small, and returns it.
    pub fn take(&mut self) -> Harvest {
        let (prompts, statistics) = std::mem::take(&mut self.batch).finish();
        Harvest {
            prompts,
            statistics,
            calls: std::mem::take(&mut self.calls),
            refused: std::mem::take(&mut self.refused),
            error: self.error.take(),
        }
    }

    /// The prompts of this and earlier batches, for the caller to store beyond the life of the process.
    pub const fn seen(&self) -> &Seen {
        &self.seen
    }

    /// Makes one call to one model. If all models are paused, waits for the first to resume. Returns the model's position.
    pub async fn step(&mut self) -> usize {
        self.step_within(Duration::MAX).await
    }

    /// Like [`Self::step`], but the call fails after `limit`. A call to a reasoning model can consist of several requests.
    pub async fn step_within(&mut self, limit: Duration) -> usize {
        let planned = self.iteration() / self.settings.iterations_per_model;
        let model = self.models.awake(planned).await;
        let chat = Arc::clone(self.models.chat(model));
        let random = (self.host.random)();
        let call = async {
            match self.method {
                Method::Lists => self.ask_list(&chat, random).await,
                Method::Sentences => self.ask_sentence(&chat, random).await,
            }
        };
        let (kept, error) = tokio::time::timeout(limit, call).await.unwrap_or_else(|_| {
            (0, Some(ChatError::Unavailable(format!("the model did not finish within {limit:?}"))))
        });
        match error {
            None => {
                self.calls.answered += 1;
                self.models.answered(model, kept, FRUITLESS_MAX);
                self.go_on();
            }
            Some(error) => {
                self.count(&error);
                let rest = self.models.failed(model, &error, (self.host.random)());
                let name = &chat.endpoint().model;
                tracing::warn!(llm.model = name, %error, rest_secs = rest.as_secs(), "a model wrote no prompts");
                self.error = Some(error);
                self.failures += 1;
                if self.failures >= self.models.len() {
                    // If no model answers this request, skip it, so that it does not block the following ones.
                    self.go_on();
                }
            }
        }
        model
    }

    async fn ask_list(&mut self, chat: &Chat, random: u128) -> (usize, Option<ChatError>) {
        let categories = &self.settings.categories;
        let category = categories[usize::try_from(self.turn).unwrap_or(0) % categories.len()].clone();
        let request = ask::list(&category, &self.settings, random);
        self.calls.asked += 1;
        let text = match chat.complete(&request).await {
            Ok(completion) => completion.text,
            Err(error) => return (0, Some(error)),
        };
        let Some(lines) = answers::list(&text) else { return (0, Some(malformed())) };
        let origin = Origin { category: &category, model: &chat.endpoint().model };
        let kept = lines.iter().filter(|line| self.offer(line, None, origin)).count();
        (kept, None)
    }

    async fn ask_sentence(&mut self, chat: &Chat, random: u128) -> (usize, Option<ChatError>) {
        let initials = ask::initials(random);
        let request = ask::sentence(initials, &self.settings.instructions, random);
        self.calls.asked += 1;
        let text = match chat.complete(&request).await {
            Ok(completion) => completion.text,
            Err(error) => return (0, Some(error)),
        };
        let Some(written) = answers::written(&text) else { return (0, Some(malformed())) };
        let chosen = [written.category.chars().next(), written.object.chars().next()];
        self.calls.other_initials += u64::from(chosen != initials.map(Some));
        let origin = Origin { category: &written.category, model: &chat.endpoint().model };
        (usize::from(self.offer(&written.prompt, Some(&written.object), origin)), None)
    }

    fn offer(&mut self, line: &str, object: Option<&str>, origin: Origin<'_>) -> bool {
        let Self { batch, settings, seen, similar, .. } = self;
        let reason = match batch.offer_generated(line, object, origin, &settings.rules, seen, similar) {
            Ok(Outcome::Kept) => return true,
            Ok(Outcome::RepeatedInBatch | Outcome::RepeatedEarlier) => return false,
            Ok(Outcome::Refused(refused)) => refused.to_string(),
            Err(unfit) => unfit.to_string(),
        };
        if self.refused.len() < EXAMPLES_MAX {
            self.refused.push((reason, line.to_owned()));
        }
        false
    }

    const fn go_on(&mut self) {
        self.turn += 1;
        self.failures = 0;
    }

    const fn count(&mut self, error: &ChatError) {
        let counter = match error {
            ChatError::Invalid(_) => &mut self.calls.invalid,
            ChatError::Away(_) | ChatError::Unavailable(_) => &mut self.calls.unavailable,
            ChatError::Refused(_) => &mut self.calls.refused,
            ChatError::Throttled { .. } => &mut self.calls.throttled,
        };
        *counter += 1;
    }

    fn iteration(&self) -> u64 {
        match self.method {
            Method::Lists => self.turn / self.settings.categories.len() as u64,
            Method::Sentences => self.turn,
        }
    }
}

fn malformed() -> ChatError {
    ChatError::Invalid(
        "the response is not the requested JSON object with plain text: use a server that enforces `response_format`, or a \
         larger model"
            .to_owned(),
    )
}
