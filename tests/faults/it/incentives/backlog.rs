//! What a competition gives up while scoring is behind (LD-1 to LD-3). The load test measures what the rules achieve.

use async_trait::async_trait;
use sn17_app::ports::Disposition;
use sn17_app::{
    AddTask, AddTaskError, Caller, Examined, KeyLimits, LoadedPrompt, OverloadResponse, Scored, Scorer,
    ScoringJob,
};
use sn17_core::TaskId;
use sn17_core::ledger::{Effect, QueueName};
use sn17_core::state::Origin;
use sn17_wire::status::Status;

use super::network::Network;
use crate::plan::Make;
use crate::workers::scripted_score;

/// The miners from this number on make the backlog. With fewer miners, first copies always go first.
const IDLE_MINERS: usize = 64;
const BACKLOG: usize = 40;
const SCORING_SECS: u64 = 4;

/// Accepts every result.
struct SlowScorer<'a>(&'a Network);

#[async_trait]
impl Scorer for SlowScorer<'_> {
    async fn score(&self, job: ScoringJob) -> Scored {
        self.0.pass(SCORING_SECS);
        scripted_score(&ScoringJob { splat: Make::Measured(92).file(0).into(), ..job })
    }
}

/// A network in which synthetic results wait, and no backlog is published yet.
async fn with_results_waiting(results: usize) -> Network {
    let network = Network::of(u8::try_from(IDLE_MINERS + results).unwrap()).await.with_slowdown();
    for miner in IDLE_MINERS..IDLE_MINERS + results {
        network.submit(miner, network.app.now()).await;
    }
    network
}

async fn behind() -> Network {
    let network = with_results_waiting(BACKLOG).await;
    score_next(&network).await;
    publish(&network, OverloadResponse::SlowDown).await;
    network
}

async fn publish(network: &Network, response: OverloadResponse) {
    let queued = network.app.ports().queue.backlog(QueueName::Scoring).await.unwrap();
    network.app.publish_backlog(queued, response).await.unwrap();
    // Until the cached slowdown has expired.
    network.pass(5);
}

/// Works until one result is scored, and returns the result's miner.
async fn score_next(network: &Network) -> usize {
    let (app, queue) = (&network.app, &network.app.ports().queue);
    loop {
        let delivery = queue.receive(QueueName::Scoring, 1, 60, 0).await.unwrap().remove(0);
        let examined = app.examine(&delivery, &SlowScorer(network)).await.unwrap();
        queue.ack(&delivery.receipt).await.unwrap();
        match (examined, delivery.effect) {
            (Examined::Over(Disposition::Demoted), effect) => queue.send_to_background(effect).await.unwrap(),
            (Examined::Over(Disposition::PutOff(0)), _) => {
                queue.send_again(&delivery, app.now()).await.unwrap();
            }
            (Examined::Concluded(conclusion), Effect::Score { hotkey, .. }) => {
                app.conclude(&conclusion).await.unwrap();
                return (0..).find(|miner| network.hotkey(*miner) == hotkey).unwrap();
            }
            unexpected => panic!("{unexpected:?}"),
        }
    }
}

async fn client(network: &Network, hourly: u32) -> Caller {
    let key =
        network.app.add_key("client", KeyLimits { hourly: Some(hourly), daily: None }).await.unwrap().text;
    network.app.authenticate(&key).await.unwrap().unwrap()
}

async fn add(
    network: &Network,
    caller: &Caller,
    idempotency_key: Option<&str>,
) -> Result<TaskId, AddTaskError> {
    let request = AddTask::new(LoadedPrompt::Text("a lamp".to_owned()), Origin::Api);
    network
        .app
        .add_task(caller, AddTask { idempotency_key: idempotency_key.map(str::to_owned), ..request })
        .await
}

async fn oldest_secs(network: &Network) -> Option<u64> {
    let status = network.app.full_status(Status::default()).await.unwrap();
    status.scoring_behind.map(|behind| behind.oldest_secs)
}

#[tokio::test]
async fn ld_1_first_copies_go_before_extra_copies_only_while_scoring_is_behind() {
    for (network, expected) in [(with_results_waiting(0).await, [0, 0, 0]), (behind().await, [0, 1, 0])] {
        let tasks = [network.add_task().await, {
            network.pass(1);
            network.add_task().await
        }];
        for (miner, task) in expected.into_iter().enumerate() {
            assert_eq!(network.pull(miner).await.id, tasks[task], "miner {miner}");
        }
    }
}

#[tokio::test]
async fn ld_1_first_results_pass_extra_results_and_those_of_cancelled_tasks_which_still_earn() {
    let network = behind().await;
    let caller = client(&network, 100).await;
    let cancelled = add(&network, &caller, None).await.unwrap();
    network.submit(0, network.app.now()).await;
    network.app.cancel_task(&caller, cancelled).await.unwrap();
    network.add_task().await;
    for miner in [1, 2] {
        network.submit(miner, network.app.now()).await;
    }
    network.add_task().await;
    network.submit(3, network.app.now()).await;
    network.pass(10);

    let mut order = Vec::new();
    for _ in 0..BACKLOG + 3 {
        order.push(score_next(&network).await);
    }
    assert_eq!((&order[..2], &order[BACKLOG + 1..]), (&[1, 3][..], &[0, 2][..]));
    for miner in 0..4 {
        assert_eq!(network.app.figures(network.hotkey(miner)).await.unwrap().unwrap().accepted, 1);
    }
}

#[tokio::test]
async fn ld_1_a_quiet_keys_result_passes_those_of_a_key_beyond_its_turn() {
    let network = behind().await;
    let greedy = client(&network, 100).await;
    for _ in 0..network.app.policy().tasks.turn_tasks {
        network.app.cancel_task(&greedy, add(&network, &greedy, None).await.unwrap()).await.unwrap();
    }
    network.pass(1);
    publish(&network, OverloadResponse::SlowDown).await;
    for miner in 0..3 {
        add(&network, &greedy, None).await.unwrap();
        network.submit(miner, network.app.now()).await;
    }
    network.add_task().await;
    network.submit(3, network.app.now()).await;
    network.pass(15);
    assert_eq!([score_next(&network).await, score_next(&network).await], [3, 0]);
}

#[tokio::test]
async fn a_result_keeps_its_failed_attempts() {
    let network = behind().await;
    let caller = client(&network, 100).await;
    let task = add(&network, &caller, None).await.unwrap();
    network.submit(0, network.app.now()).await;
    network.app.ports().queue.receive(QueueName::Scoring, 1, 1, 0).await.unwrap();
    network.app.cancel_task(&caller, task).await.unwrap();
    network.pass(2);
    assert_eq!(score_next(&network).await, 0);
}

#[tokio::test]
async fn ld_2_a_refusal_costs_no_quota_and_spares_repeated_requests_and_other_keys() {
    const QUOTA: u32 = 100;
    let network = behind().await;
    let greedy = client(&network, QUOTA).await;
    let first = add(&network, &greedy, Some("first")).await.unwrap();
    let mut refusals = 0;
    for _ in 0..2 * QUOTA {
        match add(&network, &greedy, None).await {
            Err(AddTaskError::ScoringBehind { .. }) => refusals += 1,
            added => drop(added.unwrap()),
        }
    }
    assert!((QUOTA..2 * QUOTA - 20).contains(&refusals), "{refusals}");
    assert!(network.app.has_room_to_borrow().await);
    publish(&network, OverloadResponse::SlowDown).await;
    assert!(!network.app.has_room_to_borrow().await);
    assert_eq!(add(&network, &greedy, Some("first")).await.unwrap(), first);
    network.add_task().await;
}

#[tokio::test]
async fn ld_2_a_stopped_scorer_refuses_tasks_unless_results_are_meant_to_wait() {
    for (response, is_refused) in [(OverloadResponse::SlowDown, true), (OverloadResponse::KeepQueuing, false)]
    {
        let network = with_results_waiting(4).await;
        let caller = client(&network, 100).await;
        network.pass(590);
        publish(&network, response).await;
        let mut accepted = 0;
        for _ in 0..10 {
            accepted += u32::from(add(&network, &caller, None).await.is_ok());
        }
        assert_eq!(accepted, if is_refused { 3 } else { 10 });
        network.pass(5);
        publish(&network, response).await;
        assert_eq!(add(&network, &caller, None).await.is_err(), is_refused);
        score_next(&network).await;
        publish(&network, response).await;
        add(&network, &caller, None).await.unwrap();
    }
}

#[tokio::test]
async fn ld_3_one_old_result_is_reported_and_outlasts_every_resend() {
    let network = with_results_waiting(1).await;
    network.pass(299);
    publish(&network, OverloadResponse::SlowDown).await;
    assert_eq!(oldest_secs(&network).await, None);
    for minute in 1..=180 {
        network.pass(55);
        network.app.sweep().await.unwrap();
        publish(&network, OverloadResponse::SlowDown).await;
        assert_eq!(oldest_secs(&network).await, Some(299 + 60 * minute));
    }
    assert_eq!(score_next(&network).await, IDLE_MINERS);
    assert_eq!(network.app.figures(network.hotkey(IDLE_MINERS)).await.unwrap().unwrap().accepted, 1);
    publish(&network, OverloadResponse::SlowDown).await;
    assert_eq!(oldest_secs(&network).await, None);
}

#[tokio::test]
async fn rw_2_a_late_second_copy_is_a_witness_only_while_miners_are_slowed() {
    for (network, charges) in [(with_results_waiting(0).await, 0), (behind().await, 1)] {
        network.add_task().await;
        for miner in [0, 1] {
            network.set_usual_work(miner, 0.9, 20.0).await;
            network.pull(miner).await;
        }
        network.deliver(0, 0.7).await;
        network.pass(120);
        network.deliver(1, 0.9).await;
        assert_eq!(network.track_record(0).await.charges.len(), charges);
    }
}
