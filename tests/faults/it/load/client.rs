//! Clients that request tasks and poll for their ends: one quiet key, and greedy keys that make up the scenario's demand.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use sn17_app::{AddTask, AddTaskError, Caller, KeyLimits, LoadedPrompt, TaskStatus};
use sn17_core::state::Origin;
use tokio::task::JoinSet;

use super::network::{CLIENT_PROMPT, Network};
use super::report::Client;
use crate::world::pause;

pub(super) async fn request_tasks(network: Arc<Network>) {
    let demand = network.scenario.demand;
    pause(demand.start_minute * 60_000).await;
    let (quiet_ms, all_per_hour) =
        (demand.quiet_every_secs * 1000, 36_000 * demand.percent / network.scenario.result_ms());
    let greedy_ms = (3_600_000 * demand.burst).checked_div(all_per_hour.saturating_sub(3_600_000 / quiet_ms));
    tokio::join!(request_regularly(&network, Client::Quiet, 1, quiet_ms, 1), async {
        if let Some(greedy_ms) = greedy_ms {
            request_regularly(&network, Client::Greedy, demand.greedy_keys, greedy_ms, demand.burst).await;
        }
    });
}

async fn request_regularly(network: &Arc<Network>, client: Client, keys: usize, every_ms: u64, burst: u64) {
    let mut callers = Vec::new();
    for number in 0..keys {
        let limits = KeyLimits { hourly: Some(100_000), daily: Some(100_000) };
        let key = network.app.add_key(&format!("{client:?}-{number}"), limits).await.unwrap().text;
        callers.push(network.app.authenticate(&key).await.unwrap().unwrap());
    }
    let (mut requests, mut callers) = (JoinSet::new(), callers.iter().cycle());
    while network.is_running() {
        for caller in callers.by_ref().take(burst.try_into().unwrap()) {
            requests.spawn(request_task(Arc::clone(network), caller.clone(), client));
        }
        pause(every_ms).await;
    }
    requests.join_all().await;
}

async fn request_task(network: Arc<Network>, caller: Caller, client: Client) {
    let app = &network.app;
    let (created, minute) = (app.now(), network.minute());
    let request = AddTask::new(LoadedPrompt::Text(CLIENT_PROMPT.to_owned()), Origin::Api);
    let id = match app.add_task(&caller, request).await {
        Err(AddTaskError::ScoringBehind { .. }) => return network.report.lock().of(client).refusals += 1,
        added => added.unwrap(),
    };
    network.open_tasks.fetch_add(1, Ordering::Relaxed);
    let waited_secs = || app.now().ms_since(created) / 1000;
    loop {
        match app.status(&caller, id).await.unwrap() {
            TaskStatus::Success { .. } => {
                let mut report = network.report.lock();
                report.finished_in_run += u64::from(network.is_running());
                break report.of(client).latencies_secs.push(waited_secs());
            }
            TaskStatus::Failure { reason, .. } => {
                break network.report.lock().of(client).failures.push((minute, reason));
            }
            TaskStatus::NoResult | TaskStatus::Partial { .. } => {
                pause(if client == Client::Quiet && waited_secs() < 90 { 1000 } else { 10_000 }).await;
            }
        }
    }
    network.open_tasks.fetch_sub(1, Ordering::Relaxed);
}
