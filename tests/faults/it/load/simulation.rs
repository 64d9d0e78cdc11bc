//! Runs a scenario to its end, and checks that every result has earned its reward.

use std::sync::Arc;

use sn17_core::ledger::QueueName;
use sn17_jobs::{Work, work_off};
use sn17_wire::status::Status;
use tokio::sync::watch;
use tokio::task::JoinSet;

use super::client::request_tasks;
use super::miner::{Conduct, Miner};
use super::network::Network;
use super::report::Report;
use super::scenario::{MINERS, Scenario};
use crate::digest;
use crate::workers::timers;
use crate::world::pause;

pub(super) fn simulate(scenario: Scenario) -> Report {
    let runtime =
        tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build().unwrap();
    let report = runtime.block_on(run(scenario));
    eprintln!("{scenario:?}\n{report}");
    report
}

async fn run(scenario: Scenario) -> Report {
    let network = Network::start(scenario);
    let app = &network.app;
    let miners: Vec<_> = (0..MINERS).map(|uid| Miner::new(Arc::clone(&network), uid)).collect();
    app.apply_roster(miners.iter().map(|miner| miner.neuron.clone()).collect()).await.unwrap();
    let (_running, stop) = watch::channel(false);
    for _ in 0..scenario.scorers {
        tokio::spawn(work_off(Arc::clone(app), Work::Scoring(network.clone()), stop.clone()));
    }
    tokio::spawn(work_off(Arc::clone(app), Work::Judging(Some(network.clone())), stop));
    tokio::select! {
        biased;
        () = Box::pin(timers(app)) => unreachable!(),
        () = Box::pin(sweep_every_minute(&network)) => unreachable!(),
        () = Box::pin(compete(&network, miners)) => std::mem::take(&mut *network.report.lock()),
    }
}

async fn compete(network: &Arc<Network>, miners: Vec<Miner>) {
    let miners: JoinSet<_> = miners.into_iter().map(Miner::run).collect();
    request_tasks(Arc::clone(network)).await;
    let miners = miners.join_all().await;
    while backlog(network).await > 0 {
        pause(10_000).await;
    }
    digest::report(&format!("{:?}", network.scenario), network.digest.lock().value());
    for miner in miners.iter().filter(|miner| miner.conduct == Conduct::Obedient) {
        check_reward(network, miner).await;
    }
    assert!(!network.app.settled_submissions().contains_key("failed"));
    let duels = judged_duels(network).await;
    let ratings = [
        mean_rating(network, &miners, Conduct::Neglectful).await,
        mean_rating(network, &miners, Conduct::Obedient).await,
    ];
    let Scenario { minutes, demand, .. } = network.scenario;
    let mut report = network.report.lock();
    report.capacity = (minutes - demand.start_minute) * 60_000 / network.scenario.result_ms();
    (report.duels, report.ratings) = (duels, ratings);
}

/// 0 if no miner has this conduct.
async fn mean_rating(network: &Network, miners: &[Miner], conduct: Conduct) -> f64 {
    let (mut sum, mut count) = (0.0, 0.0_f64);
    for miner in miners.iter().filter(|miner| miner.conduct == conduct) {
        sum += network.app.figures(miner.neuron.hotkey).await.unwrap().unwrap().rating;
        count += 1.0;
    }
    sum / count.max(1.0)
}

async fn check_reward(network: &Network, miner: &Miner) {
    let app = &network.app;
    let window_start = app.now().secs() - app.policy().rewards.window_secs;
    let expected = miner.submissions.iter().filter(|received| received.secs() > window_start).count();
    assert_eq!(app.figures(miner.neuron.hotkey).await.unwrap().unwrap().accepted, expected);
    network.report.lock().results.push(miner.submissions.len().try_into().unwrap());
}

async fn judged_duels(network: &Network) -> usize {
    let mut sides = 0;
    for neuron in network.app.roster().await.unwrap() {
        sides += network.app.history(neuron.hotkey).await.unwrap().points.len();
    }
    sides / 2
}

async fn sweep_every_minute(network: &Network) {
    let app = &network.app;
    loop {
        let backlog = backlog(network).await;
        app.publish_backlog(backlog, network.scenario.response).await.unwrap();
        app.sweep().await.unwrap();
        if network.is_running() {
            app.make_duels().await.unwrap();
            let behind = app.full_status(Status::default()).await.unwrap().scoring_behind;
            let mut report = network.report.lock();
            report.backlog_max = report.backlog_max.max(backlog);
            report.final_backlog = backlog;
            report.oldest_secs_max =
                report.oldest_secs_max.max(behind.as_ref().map_or(0, |behind| behind.oldest_secs));
            report.advice = behind.map(|behind| behind.message);
        }
        pause(60_000).await;
    }
}

async fn backlog(network: &Network) -> u64 {
    network.app.ports().queue.backlog(QueueName::Scoring).await.unwrap()
}
