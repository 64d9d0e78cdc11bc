//! Runs the on-demand loop in steps, for the generators of an AWS stack's function. See `docs/design/generators.md`.
//!
//! ```text
//! queue message ─▶ lease ─▶ pull ─▶ pay, poll or download ─▶ submit ─▶ release the lease ─▶ delayed message
//! ```

mod files;
pub mod handover;
mod lease;
mod local_network;
mod registration;
mod setup;
mod step;
mod uploads;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use secrecy::SecretString;
use sn17_app::{App, Mode, records};
use sn17_generator::hosted;
use sn17_teams::decisions::stack_generator::schedule::{Admission, Message, admit};
use sn17_teams::model::stack_generator::{Definition, GeneratorState, Phase};

use lease::{Claim, Lease};
use step::Step;

/// The start of the task IDs in a stack's journals. Each generator has journals of its own, so the prefix names no miner.
const TASK_PREFIX: &str = "stack/";
/// The delay of a message that arrives while a step is about to end.
const REPEAT_AFTER: Duration = Duration::from_secs(2);

/// The services' API keys, by the name of their environment variable, or why the keys cannot be read.
pub type Keys = Result<BTreeMap<String, SecretString>, String>;

/// A message that the host must send to the generators' queue.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outgoing {
    pub message: Message,
    pub delay: Duration,
}

/// The hosted generators of one stack. Needs a multi-threaded Tokio runtime.
#[derive(Debug)]
pub struct StackGenerators {
    app: Arc<App>,
    definitions: BTreeMap<String, Definition>,
    bucket: String,
    /// Changes with each deployment.
    deployment: String,
}

impl StackGenerators {
    /// `definitions` is the value of the template parameter `Generators`.
    pub fn new(app: Arc<App>, definitions: &str, bucket: String, deployment: String) -> anyhow::Result<Self> {
        let definitions = Definition::parse_list(definitions).map_err(anyhow::Error::msg)?;
        let definitions = hosted::names(&definitions)?.into_iter().zip(definitions).collect();
        Ok(Self { app, definitions, bucket, deployment })
    }

    /// Handles one queue message. `keys` is called only if a step runs. After an error, the sweep wakes the generator again.
    pub async fn handle(
        &self,
        message: &Message,
        keys: impl AsyncFnOnce() -> Keys,
    ) -> anyhow::Result<Vec<Outgoing>> {
        let mode = self.app.switches().await?.mode;
        if mode == Mode::Restoring {
            return Ok(Vec::new());
        }
        if self.app.on_demand().is_none() {
            tracing::error!(
                "the generators do not run, because a competition would pay for synthetic tasks; deploy with --policy on-demand"
            );
            return Ok(Vec::new());
        }
        let name = match &message.generator {
            Some(name) => name.clone(),
            None => match <[String; 1]>::try_from(self.recipients(message).await?) {
                Ok([only]) => only,
                // Each generator gets an invocation of its own, with all of its memory.
                Err(names) => {
                    return Ok(names
                        .into_iter()
                        .map(|name| addressed(message, name, Duration::ZERO))
                        .collect());
                }
            },
        };
        let wanted = self.definitions.get(&name);
        // During a pause, a step only fetches the files of open jobs.
        let has_work = |state: &GeneratorState| match mode {
            Mode::Paused | Mode::Restoring => state.has_jobs(),
            Mode::Running | Mode::Draining => wanted.is_some() || state.definition.is_some(),
        };
        let lease = match Lease::claim(&self.app, &name, message, has_work).await? {
            Claim::Held(lease) => lease,
            Claim::Needless => return Ok(Vec::new()),
            Claim::Busy => return Ok(vec![addressed(message, name, REPEAT_AFTER)]),
        };
        let keys = keys().await;
        let step = Step { stack: self, name: &name, lease: &lease, wanted, keys: &keys, message };
        let state = lease.renewed_during(Box::pin(step.run(mode))).await?;
        let Phase::Scheduled { at } = state.phase else { return Ok(Vec::new()) };
        let timer = Message { generator: Some(name), turn: Some(state.turn), is_routine: false };
        Ok(vec![Outgoing { message: timer, delay: Duration::from_millis(at.ms_since(self.app.now())) }])
    }

    /// The configured generators, and removed generators that have not stopped yet.
    async fn recipients(&self, message: &Message) -> anyhow::Result<Vec<String>> {
        let now = self.app.now();
        let mut states = records::list::<GeneratorState>(&*self.app.ports().ledger, now).await?;
        states.retain(|name, state| state.phase != Phase::Stopped || self.definitions.contains_key(name));
        for name in self.definitions.keys() {
            states.entry(name.clone()).or_default();
        }
        states.retain(|_, state| admit(state, message, now) != Admission::Discard);
        Ok(states.into_keys().collect())
    }
}

fn addressed(message: &Message, name: String, delay: Duration) -> Outgoing {
    Outgoing { message: Message { generator: Some(name), ..message.clone() }, delay }
}
