//! The sweeper, which handles two kinds of events: messages of the timers' queue, and the schedule's event each minute.

use std::sync::Arc;

use aws_lambda_events::event::sqs::{SqsBatchResponse, SqsEvent, SqsMessage};
use futures_util::future::join_all;
use lambda_runtime::Error;
use serde_json::Value;
use sn17_app::ports::{PortResult, Queue as _};
use sn17_app::records::ONLY;
use sn17_app::{App, DeadLetterSweep, FleetRules, Mode, OverloadResponse, Switches};
use sn17_aws::backlog::{Snapshot, Snapshots};
use sn17_aws::blobs::{S3Blobs, UPLOAD_STALE_SECS};
use sn17_aws::queue::generators::GeneratorQueue;
use sn17_aws::queue::priority::PriorityQueue;
use sn17_aws::queue::{SqsQueue, effect_in};
use sn17_aws::stack_settings::{SettingsRow, StackSettings};
use sn17_core::ledger::QueueName;
use sn17_lists::prompt_set::FollowedCollector;

use crate::OwnPrompts;
use crate::collector_requests::current_request;
use crate::waking::GeneratorSweep;

/// Minutes between two computations of the standings, counted from the Unix epoch. Reading every miner's record costs
/// some 300 read units.
const LEADERBOARD_MINUTES: u64 = 5;
/// The seconds that a worker needs to start and to affect the backlog, on a GPU instance and on Fargate.
const GPU_START_SECS: u64 = 600;
const FARGATE_START_SECS: u64 = 180;

/// The rules for the stack's containers, from the parameters `Worker`, `WorkerMin` and `WorkerMax`. `None` for a stack without containers.
pub fn fleet_rules(lookup: impl Fn(&str) -> Option<String>) -> Option<FleetRules> {
    let number = |name| lookup(name)?.parse().ok();
    let (worker, workers_min, workers_max) =
        (lookup("SN17_WORKER")?, number("SN17_WORKERS_MIN")?, number("SN17_WORKERS_MAX")?);
    let start_secs = if worker.starts_with("GPU") { GPU_START_SECS } else { FARGATE_START_SECS };
    Some(FleetRules { workers_min, workers_max, start_secs, has_function: worker == "GPU" })
}

/// The function's state between events.
#[derive(Debug)]
pub struct Sweeper {
    app: Arc<App>,
    queue: SqsQueue,
    blobs: S3Blobs,
    snapshots: Snapshots,
    own_prompts: OwnPrompts,
    collector: Option<FollowedCollector>,
    is_moderated: bool,
    overload_response: OverloadResponse,
    generators: GeneratorSweep,
    clients_queues: Option<PriorityQueue>,
    edge_settings: Option<(SettingsRow, StackSettings)>,
    fleet: Option<FleetRules>,
}

impl Sweeper {
    /// A sweeper over the function's ports.
    pub const fn new(
        app: Arc<App>,
        queue: SqsQueue,
        blobs: S3Blobs,
        snapshots: Snapshots,
        own_prompts: OwnPrompts,
    ) -> Self {
        Self {
            app,
            queue,
            blobs,
            snapshots,
            own_prompts,
            collector: None,
            is_moderated: false,
            overload_response: OverloadResponse::SlowDown,
            generators: GeneratorSweep::new(None),
            clients_queues: None,
            edge_settings: None,
            fleet: None,
        }
    }

    /// Publishes the stack's release, and the settings that the edges follow.
    #[must_use]
    pub fn with_edge_settings(self, row: SettingsRow, settings: StackSettings) -> Self {
        Self { edge_settings: Some((row, settings)), ..self }
    }

    #[must_use]
    pub fn with_generators(self, queue: Option<GeneratorQueue>) -> Self {
        Self { generators: GeneratorSweep::new(queue), ..self }
    }

    #[must_use]
    pub fn with_collector(self, collector: Option<FollowedCollector>) -> Self {
        Self { collector, ..self }
    }

    /// Empties the clients' queues when no worker reads them.
    #[must_use]
    pub fn with_clients_queues(self, queues: PriorityQueue) -> Self {
        Self { clients_queues: Some(queues), ..self }
    }

    /// Publishes the wanted number of scoring containers.
    #[must_use]
    pub const fn with_fleet(mut self, fleet: Option<FleetRules>) -> Self {
        self.fleet = fleet;
        self
    }

    /// Tells the edges whether the gateway asks a moderation service.
    #[must_use]
    pub const fn with_moderation(mut self, is_moderated: bool) -> Self {
        self.is_moderated = is_moderated;
        self
    }

    /// Reports a scoring backlog, but does not slow the miners down.
    #[must_use]
    pub const fn without_slowdown(mut self) -> Self {
        self.overload_response = OverloadResponse::ReportOnly;
        self
    }

    /// The stack's mode. Also corrects the switch that tells of moderation.
    async fn mode(&self) -> PortResult<Mode> {
        let moderated = self.is_moderated;
        let correct = move |old: Option<Switches>| {
            let old = old.unwrap_or_default();
            (old.moderated != moderated).then_some(Switches { moderated, ..old })
        };
        Ok(self.app.update_record(ONLY, correct).await?.unwrap_or_default().mode)
    }

    /// Handles messages of the timers' queue, or the schedule's event. Returns which messages must be delivered again.
    ///
    /// # Errors
    /// If a duty of the schedule's event has failed, or if all messages have. Lambda counts the error, and the next
    /// event does the rest.
    pub async fn handle(&self, event: Value) -> Result<Value, Error> {
        if event.get("Records").is_none() {
            Box::pin(self.sweep()).await?;
            return Ok(Value::Null);
        }
        let messages = serde_json::from_value::<SqsEvent>(event)?.records;
        let outcomes = join_all(messages.iter().map(|message| self.timer(message))).await;
        let mut answer = SqsBatchResponse::default();
        let mut last_error = None;
        for (message, outcome) in messages.iter().zip(outcomes) {
            if let Err(error) = outcome {
                tracing::warn!(%error, "a timer could not be handled, it will be delivered again");
                answer.add_failure(message.message_id.clone().unwrap_or_default());
                last_error = Some(error);
            }
        }
        match last_error {
            // All messages are delivered again either way, but Lambda counts only errors, not partial answers.
            Some(error) if answer.batch_item_failures.len() == messages.len() => Err(error.into()),
            Some(_) | None => Ok(serde_json::to_value(answer)?),
        }
    }

    async fn timer(&self, message: &SqsMessage) -> PortResult<()> {
        let effect = effect_in(QueueName::Timers, message.body.as_deref().unwrap_or_default())?;
        // SQS delays a message by 15 minutes at most, so a later timer is sent again until its time has come.
        if self.queue.send_on_if_early(effect).await? {
            return Ok(());
        }
        self.app.timer(effect).await
    }

    /// Repairs what was lost, makes duels and batches of prompts, computes the standings, and leaves the length of the
    /// scoring queue for the edges. The duties run concurrently, so that one that fails or takes all the function's
    /// time does not prevent the others.
    async fn sweep(&self) -> Result<(), Error> {
        let mut failed = Vec::new();
        if let Some((row, settings)) = &self.edge_settings
            && let Err(error) = row.publish(settings).await
        {
            failed.push(format!("the edges' settings: {error}"));
        }
        // The duties that need no table go on while that fails.
        let mode =
            self.mode().await.map_err(|error| failed.push(format!("switches: {error}"))).unwrap_or_default();
        // Paid files are also fetched during a pause.
        if mode != Mode::Restoring
            && let Err(error) = Box::pin(self.generators.run(&self.app)).await
        {
            failed.push(format!("generators: {error}"));
        }
        // Scoring continues during a pause.
        if let Some(queues) = &self.clients_queues
            && let Err(error) = queues.return_stranded().await
        {
            failed.push(format!("the clients' queues: {error}"));
        }
        if mode != Mode::Restoring
            && let Err(error) = Box::pin(self.publish_wanted_workers()).await
        {
            failed.push(format!("the wanted workers: {error}"));
        }
        if mode >= Mode::Paused {
            tracing::info!("not swept: the network is {}", mode.name());
            if mode == Mode::Paused {
                Box::pin(self.app.preserve_open_tasks()).await?;
            }
            return Ok(());
        }
        let (overdue, letters, uploads, backlog, duels, standings, health, prompts) = tokio::join!(
            self.app.sweep(),
            Box::pin(self.settle_dead_letters()),
            self.blobs.abort_stale(UPLOAD_STALE_SECS),
            self.leave_backlog(),
            async { if mode == Mode::Running { self.app.make_duels().await } else { Ok(0) } },
            self.note_leaderboard(),
            Box::pin(self.measure_health()),
            Box::pin(self.refresh_prompts())
        );
        match overdue {
            Ok(done) => tracing::info!(
                done.tasks_ended,
                done.submissions_resent,
                done.duels,
                "swept what was overdue"
            ),
            Err(error) => failed.push(format!("overdue items: {error}")),
        }
        match letters {
            Ok(DeadLetterSweep { new, settled }) => tracing::info!(new, settled, "looked at dead letters"),
            Err(error) => failed.push(format!("dead letters: {error}")),
        }
        match uploads {
            Ok(aborted) => tracing::info!(aborted, "swept stale uploads"),
            Err(error) => failed.push(format!("stale uploads: {error}")),
        }
        match backlog {
            Ok(count) => tracing::info!(count, "left the backlog for the edges"),
            Err(error) => failed.push(format!("backlog: {error}")),
        }
        match duels {
            Ok(made) => tracing::info!(made, "made duels"),
            Err(error) => failed.push(format!("duels: {error}")),
        }
        match standings {
            Ok(Some(miners)) => tracing::info!(miners, "noted the standings"),
            Ok(None) => {}
            Err(error) => failed.push(format!("standings: {error}")),
        }
        if let Err(error) = health {
            failed.push(format!("the operator's history: {error}"));
        }
        // `refresh_prompts` itself logs a new batch.
        if let Err(error) = prompts {
            failed.push(format!("prompts: {error}"));
        }
        // Last, so that whatever the operator has uploaded takes neither time nor memory from the duties above.
        if let Err(error) = Box::pin(self.own_prompts.import(&self.app, &self.blobs)).await {
            failed.push(format!("the operator's prompts: {error}"));
        }
        if failed.is_empty() { Ok(()) } else { Err(failed.join("; ").into()) }
    }

    async fn publish_wanted_workers(&self) -> PortResult<()> {
        let (Some(rules), Some(queues)) = (self.fleet, &self.clients_queues) else { return Ok(()) };
        let workers = self.app.wanted_workers(rules, queues.has_scoring_container().await?).await?;
        // The template's metric filter matches this message and its field.
        tracing::info!(workers, "wanted workers");
        Ok(())
    }

    /// Once in a period, because each measurement adds to an idle stack's bill.
    async fn measure_health(&self) -> PortResult<()> {
        if !self.app.has_gauges().await? && self.app.measure_gauges().await? {
            // The template's metric filter matches this message.
            tracing::warn!("no miner is online");
        }
        Ok(())
    }

    async fn refresh_prompts(&self) -> PortResult<()> {
        if let Some(collector) = &self.collector {
            collector.follow(&self.app, current_request(&self.app)).await?;
        }
        self.app.refresh_prompts().await.map(drop)
    }

    /// Counts first: the second that reading an empty queue takes would be a tenth of an idle stack's bill.
    async fn settle_dead_letters(&self) -> PortResult<DeadLetterSweep> {
        if self.queue.count_dead_letters(QueueName::Scoring, 1).await? == 0 {
            return Ok(DeadLetterSweep::default());
        }
        self.app.settle_dead_letters().await
    }

    /// Computes and stores the standings if they are due this minute; returns how many miners are in them.
    async fn note_leaderboard(&self) -> PortResult<Option<usize>> {
        if !(self.app.now().secs() / 60).is_multiple_of(LEADERBOARD_MINUTES) {
            return Ok(None);
        }
        Ok(Some(Box::pin(self.app.note_leaderboard_and_earnings()).await?.rows.len()))
    }

    /// Stores how many submissions wait for a score in the table, for hosts that cannot ask the queue, and updates the
    /// slowdown. Returns the count.
    async fn leave_backlog(&self) -> PortResult<u64> {
        let taken = self.app.now();
        let count = self.app.ports().queue.backlog(QueueName::Scoring).await?;
        self.snapshots.leave(Snapshot { taken, count }).await?;
        self.app.publish_backlog(count, self.overload_response).await?;
        Ok(count)
    }
}
