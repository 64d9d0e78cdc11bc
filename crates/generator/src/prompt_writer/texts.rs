//! Runs both generators of `sn17 prompts generate` at the pace of a daily budget, and fills the network's own collector.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use futures_util::future::{join, try_join_all};
use sn17_app::ports::PortResult;
use sn17_app::records::ONLY;
use sn17_app::{App, Host, PromptModelsNote, SubmitPromptsError};
use sn17_core::UnixMs;
use sn17_core::prompts::Seen;
use sn17_llm::generators::{Generator, Harvest, Method, Settings};
use sn17_llm::{BUDGET_USED_UP, Chat, DailyBudget, Endpoint, Transport};
use tokio::time::{Instant, timeout_at};

use crate::Environment;
use crate::prompt_writer::args::{Model, RUN_TIME, WriterArgs};

const KEY_VARIABLE: &str = "SN17_LLM_API_KEY";
const DAY_SECS: u64 = 24 * 3600;
/// Spending may be this far ahead of an even pace, so that a new network soon has a full batch.
const HEAD_START_SECS: u64 = 3 * 3600;
/// The collector finds older repeats.
const SEEN_MAX: usize = 100_000;
/// A single sentence is often rejected, so only this many responses in a row without a new prompt are reported.
const FRUITLESS_REPORTED: u32 = 10;
/// A model that has timed out is paused for this many timeouts, so that the other models get most of the time.
const TIMEOUTS_PAUSED: u32 = 5;
/// All requests of one call may take this many timeouts, so that a function ends its run before its host does.
const TIMEOUTS_PER_CALL: u32 = 2;

/// Returns the base URL and the adapter for a model of the host's own provider.
pub type Provider<'a> = &'a dyn Fn(&str) -> (String, Arc<dyn Transport>);

#[derive(Debug)]
pub struct TextWriter {
    network: Network,
    host: Host,
    /// The generator that makes the next call comes first.
    generators: [Generator; 2],
    /// For each model, its responses in a row without a new prompt.
    fruitless: Vec<u32>,
    timeout: Duration,
}

/// Where prompts and problems go, and what the models have spent.
#[derive(Debug)]
struct Network {
    app: Arc<App>,
    budget: DailyBudget,
    chats: Vec<Arc<Chat>>,
}

/// What calls have yielded, and the network does not have yet.
#[derive(Debug, Default)]
struct Results {
    prompts: Vec<String>,
    /// The problem of each called model by its name, or `None` for a model that works.
    problems: BTreeMap<String, Option<String>>,
}

impl TextWriter {
    pub fn new(
        app: Arc<App>,
        host: Host,
        args: &WriterArgs,
        environment: Environment<'_>,
        provider: Option<Provider<'_>>,
    ) -> anyhow::Result<Self> {
        let budget = DailyBudget::for_prompts(Arc::clone(&app.ports().ledger), args.prompt_tokens_per_day);
        let mut chats: Vec<Arc<Chat>> = Vec::new();
        for model in &args.prompt_models {
            let chat = chat(model, args, &host, environment, provider)?;
            chats.push(Arc::new(chat.sharing(budget.clone())));
        }
        let [lists, sentences] =
            [Method::Lists, Method::Sentences].map(|method| generator(method, &chats, &app, &host));
        Ok(Self {
            generators: [lists?, sentences?],
            fruitless: vec![0; chats.len()],
            timeout: args.timeout(),
            network: Network { app, budget, chats },
            host,
        })
    }

    /// Writes and submits the prompts that the budget's pace allows. The models' failures are recorded for the status.
    pub async fn run(&mut self) -> PortResult<()> {
        let end = Instant::now() + RUN_TIME;
        if !self.network.is_within_pace().await? || !self.network.app.wants_text_prompts().await? {
            return Ok(());
        }
        let mut results = Results::default();
        while let Some((model, harvest)) = self.call(end, &mut results).await? {
            self.add(model, harvest, &mut results);
            // After a failed read, the prompts that are paid for must still be submitted.
            if Instant::now() >= end || !self.network.is_within_pace().await.unwrap_or(false) {
                break;
            }
        }
        self.network.publish(results).await
    }

    /// Asks all models for one list each, whatever the pace. Returns the error of each called model, or `None`, by the model's
    /// name. Calls no model if the network gives no synthetic tasks, or the day's budget is used up.
    pub async fn check(&self) -> anyhow::Result<BTreeMap<String, Option<String>>> {
        let Network { app, chats, .. } = &self.network;
        if !app.gives_synthetic_tasks().await? {
            return Ok(BTreeMap::new());
        }
        let ask = |chat| async move {
            let mut generator = generator(Method::Lists, std::slice::from_ref(chat), app, &self.host)?;
            generator.step_within(TIMEOUTS_PER_CALL * self.timeout).await;
            anyhow::Ok(generator.take())
        };
        let mut results = Results::default();
        for (model, harvest) in try_join_all(chats.iter().map(ask)).await?.into_iter().enumerate() {
            let unusable = harvest.prompts.is_empty().then(|| "its response had no usable prompt".to_owned());
            let error = harvest.error.map(|error| error.to_string()).or(unusable);
            if error.as_deref() != Some(BUDGET_USED_UP) {
                results.problems.insert(self.network.model_name(model), error);
            }
            results.prompts.extend(harvest.prompts);
        }
        let checked = results.problems.clone();
        self.network.publish(results).await?;
        Ok(checked)
    }

    /// Makes the next call. A call that outlasts the run does not hold back the earlier `results`. `None` if all models are
    /// paused, because waiting for them would cost a function money.
    async fn call(&mut self, end: Instant, results: &mut Results) -> PortResult<Option<(usize, Harvest)>> {
        if self.generators[0].is_paused() {
            self.generators.reverse();
        }
        if self.generators[0].is_paused() {
            return Ok(None);
        }
        let start = Instant::now();
        let (published, model) = {
            let mut step = Box::pin(self.generators[0].step_within(TIMEOUTS_PER_CALL * self.timeout));
            match timeout_at(end, &mut step).await {
                Ok(model) => (Ok(()), model),
                Err(_) => join(self.network.publish(std::mem::take(results)), step).await,
            }
        };
        let harvest = self.generators[0].take();
        let has_other_model = self.network.chats.len() > 1;
        if harvest.error.is_some() && start.elapsed() >= self.timeout && has_other_model {
            for generator in &mut self.generators {
                generator.pause(model, TIMEOUTS_PAUSED * self.timeout);
            }
        }
        self.generators.reverse();
        published.map(|()| Some((model, harvest)))
    }

    fn add(&mut self, model: usize, harvest: Harvest, results: &mut Results) {
        let name = self.network.model_name(model);
        if let Some(error) = harvest.error {
            results.problems.insert(name, Some(error.to_string()));
        } else if harvest.prompts.is_empty() {
            self.fruitless[model] += 1;
            if let count @ FRUITLESS_REPORTED.. = self.fruitless[model] {
                let problem =
                    format!("its last {count} responses had no new, usable prompt; try a larger model");
                results.problems.insert(name, Some(problem));
            }
        } else {
            self.fruitless[model] = 0;
            results.problems.insert(name, None);
            results.prompts.extend(harvest.prompts);
        }
    }
}

impl Network {
    async fn is_within_pace(&self) -> PortResult<bool> {
        Ok(self.used_tokens().await? <= paced_tokens(self.budget.tokens_per_day(), self.app.now()))
    }

    async fn used_tokens(&self) -> PortResult<u64> {
        self.budget.spent(self.app.now()).await
    }

    async fn publish(&self, results: Results) -> PortResult<()> {
        let submitted = self.submit(&results.prompts).await;
        submitted.and(self.note(results.problems).await)
    }

    async fn submit(&self, prompts: &[String]) -> PortResult<()> {
        match self.app.submit_prompts(prompts).await {
            Ok(receipt) if receipt.taken > 0 => {
                tracing::info!(prompts = receipt.taken, "the models wrote prompts");
            }
            Ok(_) => {}
            Err(SubmitPromptsError::Full { .. }) => {
                tracing::warn!("the collector is full, so new prompts are dropped");
            }
            Err(SubmitPromptsError::Port(error)) => return Err(error),
        }
        Ok(())
    }

    async fn note(&self, found: BTreeMap<String, Option<String>>) -> PortResult<()> {
        if found.is_empty() {
            return Ok(());
        }
        let (at, tokens, tokens_per_day) =
            (self.app.now(), self.used_tokens().await?, self.budget.tokens_per_day());
        let names: Vec<String> = (0..self.chats.len()).map(|model| self.model_name(model)).collect();
        let update = move |note: Option<PromptModelsNote>| {
            let mut problems = note.unwrap_or_default().problems;
            problems.retain(|name, _| names.contains(name) && !found.contains_key(name));
            problems
                .extend(found.iter().filter_map(|(name, problem)| Some((name.clone(), problem.clone()?))));
            Some(PromptModelsNote { at, tokens, tokens_per_day, problems })
        };
        self.app.update_record(ONLY, update).await.map(drop)
    }

    fn model_name(&self, model: usize) -> String {
        self.chats[model].endpoint().model.clone()
    }
}

fn chat(
    model: &Model,
    args: &WriterArgs,
    host: &Host,
    environment: Environment<'_>,
    provider: Option<Provider<'_>>,
) -> anyhow::Result<Chat> {
    let endpoint = |url: &str| Endpoint {
        plain_http: args.prompt_plain_http,
        timeout: args.timeout(),
        extra_body: args.prompt_extra_body.clone(),
        // The generator pauses a failing model, and turns to the next model.
        tries: 1,
        ..Endpoint::new(url, &model.name)
    };
    let chat = if let Some(url) = &model.url {
        let api_key = environment(KEY_VARIABLE).filter(|key| !key.is_empty()).map(Into::into);
        Chat::new(Endpoint { api_key, ..endpoint(url) }, host.clone())
    } else {
        let (url, transport) = provider.with_context(|| model.missing_url())?(&model.name);
        Chat::new(endpoint(&url), host.clone()).map(|chat| chat.via(transport))
    };
    chat.with_context(|| format!("the model `{}` cannot be used", model.name))
}

fn generator(method: Method, chats: &[Arc<Chat>], app: &App, host: &Host) -> anyhow::Result<Generator> {
    // At the pace of a budget, the usual 500 iterations would keep one model for weeks.
    let settings = Settings { iterations_per_model: 1, rules: app.policy().prompts, ..Settings::default() };
    let generator = Generator::new(method, chats.to_vec(), settings, Seen::new(SEEN_MAX), host.clone())?;
    Ok(generator.starting_at(u32::try_from(app.random() >> 96)?))
}

/// The tokens that may be spent by `now`.
fn paced_tokens(tokens_per_day: u64, now: UnixMs) -> u64 {
    let secs = (now.secs() % DAY_SECS + HEAD_START_SECS).min(DAY_SECS);
    tokens_per_day * secs / DAY_SECS
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_budget_is_spread_over_the_day() {
        let at = |hour: u64| paced_tokens(240_000, UnixMs::from_secs(20_000 * DAY_SECS + 3600 * hour));
        assert_eq!([0, 9, 21, 23, 24].map(at), [30_000, 120_000, 240_000, 240_000, 30_000]);
    }
}
