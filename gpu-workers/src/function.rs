//! `scorer function`: the Lambda function that the scoring queue and the judging queue invoke.

mod bucket;
mod event;
mod judge_check;
mod models;

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use anyhow::Context as _;
use aws_lambda_events::event::sqs::{SqsBatchResponse, SqsEvent};
use clap::Args;
use lambda_runtime::{LambdaEvent, service_fn};
use serde_json::Value;
use sn17_app::ports::{Delivery, PortResult};
use sn17_app::{App, Judge};
use sn17_aws::clients::Clients;
use sn17_aws::native;
use sn17_aws::queue::consumers::{Consumer, Consumers};
use sn17_aws::settings::{JudgeChoice, Role, Settings};
use sn17_bedrock::Bedrock;
use sn17_core::ledger::QueueName;
use sn17_jobs::{DeviceArgs, Message, Work};
use sn17_llm::JudgeArgs;
use tracing::Instrument as _;

pub use models::{AGAIN_SECS, Models, NO_MODELS};

/// Time that is kept back from a job, to return its message before Lambda stops the function.
const RESERVE: Duration = Duration::from_secs(10);

/// How the function runs. The queues, the table and the rest come from the environment ([`sn17_aws::settings`]).
#[derive(Args, Clone, Debug)]
pub struct FunctionArgs {
    /// The folder in the network's S3 bucket that contains the scoring models, such as `models/open-7`. The folder's
    /// name is the version of the models.
    #[arg(long, env = "SN17_MODELS_PREFIX", value_name = "PREFIX")]
    models_prefix: String,
    #[command(flatten)]
    devices: DeviceArgs,
    #[command(flatten)]
    judge: JudgeArgs,
    /// The ID of the Secrets Manager secret that contains the judge's API key.
    #[arg(long, env = "SN17_JUDGE_KEY_SECRET_ID", value_name = "ID")]
    judge_key_secret_id: Option<String>,
    /// Call --judge-model on Amazon Bedrock with the function's IAM role, instead of at --judge-url.
    #[arg(long, env = "SN17_JUDGE_BEDROCK")]
    judge_bedrock: bool,
    /// Announce that the queue of clients' comparisons invokes the function even with the built-in judge.
    #[arg(long, env = "SN17_READS_CLIENTS_PAIRS")]
    reads_clients_pairs: bool,
}

/// The function's state between invocations.
#[derive(Debug)]
pub struct Function {
    app: Arc<App>,
    models: Arc<Models>,
    scoring: Work,
    judging: Work,
    /// `None` if the network does not use the clients' queue.
    consumers: Option<Consumers>,
    /// Whether the template also feeds the function from the clients' judging queue.
    reads_clients_pairs: bool,
}

impl Function {
    /// A function that scores with `models`. Without a judge, results are compared by their metrics.
    pub fn new(app: Arc<App>, models: Arc<Models>, judge: Option<Arc<dyn Judge>>) -> Self {
        let scoring = Work::Scoring(Arc::clone(&models) as _);
        Self {
            app,
            models,
            scoring,
            judging: Work::Judging(judge),
            consumers: None,
            reads_clients_pairs: false,
        }
    }

    /// Makes one attempt at a delivery of either queue, for at most the time `within`.
    pub async fn work_on(&self, delivery: &Delivery, within: Duration) -> PortResult<Message> {
        let work = if delivery.effect.queue() == QueueName::Judging { &self.judging } else { &self.scoring };
        let invocation = sn17_jobs::work_on(&self.app, work, delivery, within).await?;
        if invocation.is_cut_off {
            // The next job would wait behind the one that nobody waits for.
            self.models.unload().await;
        }
        Ok(invocation.message)
    }

    /// Answers an event of a queue, or the event `{"check": true}`.
    async fn answer(&self, event: Value, deadline: SystemTime, judge_model: &str) -> anyhow::Result<Value> {
        if let (true, Work::Judging(Some(judge))) = (event["check"] == true, &self.judging) {
            return judge_check::check(&**judge, judge_model).await;
        }
        Ok(serde_json::to_value(self.handle(serde_json::from_value(event)?, deadline).await?)?)
    }

    /// Answers an event with the messages that stay in their queue. After an error all of them do, and Lambda counts it.
    async fn handle(&self, event: SqsEvent, deadline: SystemTime) -> anyhow::Result<SqsBatchResponse> {
        if let Some(consumers) = &self.consumers {
            consumers.announce(Consumer::Function).await;
            if self.reads_clients_pairs {
                consumers.announce(Consumer::Judge).await;
            }
        }
        let mut answer = SqsBatchResponse::default();
        for record in event.records {
            let delivery = event::delivery(&record)?;
            let left = deadline.duration_since(SystemTime::now()).unwrap_or_default();
            if self.work_on(&delivery, left.saturating_sub(RESERVE)).await? == Message::Returned {
                answer.add_failure(record.message_id.unwrap_or_default());
            }
        }
        Ok(answer)
    }
}

/// Answers Lambda's invocations until Lambda ends the process.
///
/// # Errors
/// Fails if a setting is missing or invalid, or if this is not Lambda.
pub fn run(args: &FunctionArgs) -> anyhow::Result<()> {
    let settings = Settings::from_env(Role::Scorer)?;
    anyhow::ensure!(
        std::env::var_os("AWS_LAMBDA_RUNTIME_API").is_some(),
        "`scorer function` runs on Lambda only; elsewhere run `scorer`, which asks the queues itself"
    );
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    runtime.context("cannot start the async runtime")?.block_on(async {
        let function = &start(args, &settings).await?;
        let handler = service_fn(|LambdaEvent { payload, context }: LambdaEvent<Value>| {
            let span = tracing::info_span!("invocation", aws.request_id = context.request_id);
            let answer = async move {
                let answer = function.answer(payload, context.deadline(), &args.judge.judge_model).await;
                answer.map_err(|error| lambda_runtime::Error::from(format!("{error:#}")))
            };
            Box::pin(answer.instrument(span))
        });
        lambda_runtime::run(handler).await.map_err(anyhow::Error::from_boxed)
    })
}

/// Loads no models yet: Lambda allows ten seconds for a start, and some jobs need none.
async fn start(args: &FunctionArgs, settings: &Settings) -> anyhow::Result<Function> {
    let (clients, host) = (Clients::load().await, native::host());
    let app = Arc::new(native::app(settings, &clients, &host, None)?);
    let folder = std::env::temp_dir().join("sn17-models");
    let program = std::env::current_exe().context("cannot find this program's own file")?;
    let models = Arc::new(Models::new(Arc::clone(&app), &args.models_prefix, folder, program, args.devices));
    let judge: Option<Arc<dyn Judge>> = match settings.deployment()?.judge {
        JudgeChoice::BuiltIn => Some(Arc::clone(&models) as _),
        JudgeChoice::Model => {
            let mut options = args.judge.clone();
            if let Some(id) = &args.judge_key_secret_id {
                options.judge_api_key = Some(clients.any_secret(id).await?.trim().into());
            }
            if args.judge_bedrock {
                let bedrock = Bedrock::new(clients.config(), None)?;
                options.judge_url = Some(bedrock.url().to_owned());
                options.transport = Some(bedrock.chat(&options.judge_model));
            }
            // An invocation compares one pair, in both orders at once.
            let judge = options.judge(host, Arc::clone(&app.ports().ledger), &app.policy().judge, 2)?;
            Some(Arc::new(judge.context("SN17_JUDGE is `model`, but SN17_JUDGE_URL is not set")?))
        }
        JudgeChoice::None => None,
    };
    let is_competition = app.on_demand().is_none();
    let consumers =
        is_competition.then(|| Consumers::new(clients.dynamodb(), &settings.table, native::host()));
    let reads_clients_pairs = args.reads_clients_pairs || settings.deployment()?.judge == JudgeChoice::Model;
    Ok(Function { consumers, reads_clients_pairs, ..Function::new(app, models, judge) })
}
