//! The sweeper, a Lambda function. The timers' queue invokes it to end tasks when they are due. A schedule invokes it
//! every minute to make the duels that are due, and to repair what lost timers, effects, messages or uploads have left
//! behind.

use std::sync::Arc;

use lambda_runtime::{Error, LambdaEvent, service_fn};
use serde_json::Value;
use sn17_aws::backlog::Snapshots;
use sn17_aws::native;
use sn17_aws::queue::generators::GeneratorQueue;
use sn17_aws::settings::Role;
use sn17_aws::stack_settings::{SettingsRow, StackSettings};
use sn17_functions::{FOLLOW_COLLECTOR, OwnPrompts, Started, Sweeper, fleet_rules};
use sn17_lists::prompt_set::FollowedCollector;

pub(crate) async fn run() -> Result<(), Error> {
    let started = Started::from_env(Role::Sweeper).await?;
    let sweeper = Sweeper::new(
        started.app_for_clients(None)?.into(),
        native::queue(&started.settings, &started.clients, &started.host),
        native::blobs(&started.settings.deployment()?.bucket, &started.clients, &started.host),
        Snapshots::new(started.clients.dynamodb(), &started.settings.table),
        OwnPrompts::new(started.settings.deployment()?.refused_words.clone(), started.outside.outbound()?),
    );
    let sweeper = sweeper.with_generators(GeneratorQueue::from_env(&started.clients));
    // A mistyped URL must not stop the sweeper's other duties.
    let collector = std::env::var(FOLLOW_COLLECTOR).ok().and_then(|url| {
        FollowedCollector::new(&url)
            .inspect_err(|error| tracing::error!("check CollectorUrl: {error:#}"))
            .ok()
    });
    let sweeper = sweeper.with_collector(collector);
    let queues = native::priority_queue(&started.settings, &started.clients, &started.host);
    let sweeper =
        sweeper.with_clients_queues(queues).with_fleet(fleet_rules(|name| std::env::var(name).ok()));
    let row = SettingsRow::new(started.clients.dynamodb(), &started.settings.table);
    let sweeper =
        sweeper.with_edge_settings(row, StackSettings::from_lookup(|name| std::env::var(name).ok()));
    let sweeper =
        if std::env::var_os("SN17_NO_SLOWDOWN").is_some() { sweeper.without_slowdown() } else { sweeper };
    let sweeper = Arc::new(sweeper.with_moderation(std::env::var_os("SN17_MODERATED").is_some()));
    lambda_runtime::run(service_fn(move |event: LambdaEvent<Value>| {
        let sweeper = Arc::clone(&sweeper);
        // The future holds the state of all duties at once, which is too large for the stack.
        Box::pin(async move { sweeper.handle(event.payload).await })
    }))
    .await
}
