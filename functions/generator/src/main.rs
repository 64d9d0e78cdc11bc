//! The Lambda function that runs a stack's hosted generators, one step for each queue message.
//!
//! It is a package of its own, because it links the miner, which the other functions must not. The function `prompts` shares this
//! program, because it needs the same clients, and another program would lengthen every deployment's build.

mod keys;
mod prompts;

use std::time::Duration;

use anyhow::Context as _;
use aws_lambda_events::event::sqs::{SqsBatchResponse, SqsEvent};
use lambda_runtime::{Error, LambdaEvent, service_fn};
use sn17_aws::queue::generators::GeneratorQueue;
use sn17_aws::settings::Role;
use sn17_functions::{Started, init_telemetry};
use sn17_miner::stack::{Outgoing, StackGenerators};
use sn17_teams::decisions::stack_generator::schedule::Message;

use keys::KeyCache;

struct Function {
    generators: StackGenerators,
    queue: GeneratorQueue,
    keys: KeyCache,
}

#[tokio::main]
async fn main() -> Result<(), Error> {
    init_telemetry();
    if std::env::var("SN17_FUNCTION").is_ok_and(|function| function == "prompts") {
        return prompts::run().await;
    }
    let function = &Function::from_env().await?;
    lambda_runtime::run(service_fn(|event: LambdaEvent<SqsEvent>| Box::pin(function.handle(event.payload))))
        .await
}

impl Function {
    async fn from_env() -> anyhow::Result<Self> {
        let started = Started::from_env(Role::Miner).await?;
        let variable = |name| std::env::var(name).unwrap_or_default();
        let bucket = started.settings.deployment()?.bucket.clone();
        let version = variable("AWS_LAMBDA_FUNCTION_VERSION");
        Ok(Self {
            generators: StackGenerators::new(
                started.app(None)?,
                &variable("SN17_GENERATORS"),
                bucket,
                version,
            )?,
            queue: GeneratorQueue::from_env(&started.clients)
                .context("SN17_GENERATORS_QUEUE_URL is not set")?,
            keys: KeyCache::new(started.clients, variable("SN17_GENERATOR_KEYS_SECRET_ID")),
        })
    }

    async fn handle(&self, event: SqsEvent) -> Result<SqsBatchResponse, Error> {
        for record in event.records {
            let Ok(message) = serde_json::from_str::<Message>(record.body.as_deref().unwrap_or_default())
            else {
                tracing::error!(record.message_id, "a message cannot be parsed, and is dropped");
                continue;
            };
            let keys = async || self.keys.get(message.turn.is_none()).await;
            for Outgoing { message, delay } in self.generators.handle(&message, keys).await? {
                self.queue.send(&message, whole_seconds(delay)).await?;
            }
        }
        Ok(SqsBatchResponse::default())
    }
}

/// SQS takes whole seconds, and a service's `Retry-After` must not be undercut.
fn whole_seconds(delay: Duration) -> u64 {
    delay.as_secs() + u64::from(delay.subsec_nanos() > 0)
}
