//! How long a task waits after its first result.

use sn17_core::UnixMs;
use sn17_core::ledger::Contest;
use sn17_core::state::TaskState;

use super::network::Network;

/// The seconds for which a task waits, after the first of its four miners has delivered. `others_secs` is the others' usual time.
async fn wait_after(took_secs: u64, score: f64, others_secs: Option<f64>) -> u64 {
    let network = Network::of(4).await;
    let id = network.add_task().await;
    for miner in 0..4 {
        network.pull(miner).await;
        if let Some(secs) = others_secs {
            network.set_usual_work(miner, 0.9, secs).await;
        }
    }
    network.pass(took_secs);
    network.deliver(0, score).await;
    network.task(id).await.due().unwrap().ms_since(network.app.now()) / 1000
}

#[tokio::test]
async fn tk_3_a_good_result_in_a_plausible_time_changes_nothing() {
    assert_eq!(wait_after(15, 0.81, None).await, 30);
    assert_eq!(wait_after(20, 0.81, Some(40.0)).await, 30);
}

#[tokio::test]
async fn tk_3_a_weak_or_fast_result_waits_for_the_other_miners_usual_time() {
    assert_eq!(
        wait_after(20, 0.79, Some(40.0)).await,
        55,
        "1.5 times 40 s from the assignment, and 15 s for the judge"
    );
    assert_eq!(wait_after(14, 0.95, Some(40.0)).await, 61);
    assert_eq!(wait_after(19, 0.95, Some(40.0)).await, 56, "less than half of the others' time");
    assert_eq!(wait_after(1, 0.62, Some(10.0)).await, 30, "the wait never gets shorter");
}

#[tokio::test]
async fn tk_3_the_extra_wait_is_a_minute_at_most() {
    assert_eq!(wait_after(1, 0.62, Some(500.0)).await, 90);
    assert_eq!(wait_after(1, 0.62, None).await, 90);
}

#[tokio::test]
async fn tk_3_the_client_gets_the_good_result_as_soon_as_everybody_is_done() {
    let network = Network::of(2).await;
    let id = network.add_task().await;
    network.pull(1).await;
    network.deliver(0, 0.62).await;
    network.pass(35);
    network.deliver(1, 0.95).await;
    network.judge(Contest::Task(id)).await;
    let state = network.task(id).await.state;
    assert_eq!(state, TaskState::Success { ended: network.app.now(), best: network.hotkey(1) });
}

#[tokio::test]
async fn tk_3_a_miner_that_comes_after_an_instant_result_gets_its_time_too() {
    let network = Network::of(3).await;
    network.play_round(0.9).await;
    let (id, start) = (network.add_task().await, network.app.now());
    let due_secs = async || network.task(id).await.due().unwrap().ms_since(start) / 1000;
    network.deliver(0, 0.62).await;
    assert_eq!(due_secs().await, 30, "nobody else works on the task");
    network.pass(10);
    network.set_usual_work(1, 0.9, 30.0).await;
    network.pull(1).await;
    assert_eq!(due_secs().await, 70);
    network.pass(5);
    network.deliver(1, 0.9).await;
    network.judge(Contest::Task(id)).await;
    assert_eq!(due_secs().await, 45, "the extra wait was only for that miner");
}

#[tokio::test]
async fn tk_3_neither_a_second_instant_result_nor_a_backdated_one_shuts_out_a_later_miner() {
    let network = Network::of(3).await;
    network.play_round(0.9).await;
    let (id, start) = (network.add_task().await, network.app.now());
    network.deliver_signed_at(0, 0.62, UnixMs(start.0 - 55_000)).await;
    network.deliver(1, 0.62).await;
    network.pass(12);
    network.pull(2).await;
    assert_eq!(network.task(id).await.due().unwrap(), start.plus_secs(90));
}

#[tokio::test]
async fn tk_3_neither_holding_a_result_nor_signing_ahead_uses_up_the_wait() {
    for (held_secs, score) in [(70, 0.62), (0, 0.82)] {
        let network = Network::of(3).await;
        network.play_round(0.9).await;
        let id = network.add_task().await;
        network.pull(0).await;
        network.pass(held_secs);
        let delivered = network.app.now();
        network.deliver_signed_at(0, score, delivered.plus_secs(55)).await;
        network.pass(24);
        network.pull(1).await;
        assert_eq!(network.task(id).await.due().unwrap(), delivered.plus_secs(90), "held for {held_secs} s");
    }
}
