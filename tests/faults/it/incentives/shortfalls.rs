//! What poor results for clients cost.

use sn17_core::TaskId;
use sn17_core::ledger::Contest;
use sn17_core::policy::IncentiveRules;
use sn17_core::state::{DuelState, TaskState};

use super::network::Network;

/// Miners whose usual score is 0.9.
async fn established(owners: &[u8]) -> Network {
    let network = Network::start(owners, IncentiveRules::default()).await;
    for miner in 0..owners.len() {
        network.set_usual_work(miner, 0.9, 20.0).await;
    }
    network
}

/// Plays a client's task with one result for each score, up to its review.
async fn serve_client(network: &Network, scores: &[f64]) -> TaskId {
    let id = network.add_task().await;
    for miner in 0..scores.len() {
        network.pull(miner).await;
    }
    for (miner, score) in scores.iter().enumerate() {
        network.deliver(miner, *score).await;
    }
    // Among few miners, a task closes after two cooldowns.
    network.pass(600);
    network.fire_timer(id).await;
    id
}

/// The miner's charges, in results.
async fn charged(network: &Network, miner: usize) -> String {
    let charges = network.track_record(miner).await.charges;
    format!("{:.2}", charges.iter().fold(0.0, |sum, charge| sum + charge.amount))
}

async fn charge_of_first(scores: [f64; 4]) -> String {
    let network = established(&[0, 1, 2, 3]).await;
    serve_client(&network, &scores).await;
    charged(&network, 0).await
}

#[tokio::test]
async fn rw_2_a_result_is_charged_by_how_far_it_falls_short() {
    assert_eq!(charge_of_first([0.85, 0.9, 0.9, 0.9]).await, "0.00");
    assert_eq!(charge_of_first([0.81, 0.9, 0.9, 0.9]).await, "0.50");
    assert_eq!(charge_of_first([0.62, 0.9, 0.9, 0.9]).await, "1.00");
}

#[tokio::test]
async fn rw_2_neither_a_hard_prompt_nor_a_rivals_perfect_object_costs_anything() {
    assert_eq!(charge_of_first([0.65, 0.66, 0.68, 0.99]).await, "0.00");
    assert_eq!(charge_of_first([0.88, 0.99, 0.99, 0.99]).await, "0.00");
}

#[tokio::test]
async fn rw_2_rw_4_a_rejected_result_is_charged_unless_most_others_fail_too() {
    assert_eq!(charge_of_first([0.3, 0.9, 0.9, 0.3]).await, "1.00");
    assert_eq!(charge_of_first([0.3, 0.4, 0.5, 0.99]).await, "0.00");
}

#[tokio::test]
async fn rw_2_a_second_timer_charges_nothing_more() {
    let network = established(&[0, 1]).await;
    let id = serve_client(&network, &[0.81, 0.9]).await;
    network.fire_timer(id).await;
    assert_eq!(charged(&network, 0).await, "0.50");
}

#[tokio::test]
async fn rw_2_a_late_result_is_charged_too() {
    let network = established(&[0, 1]).await;
    let id = network.add_task().await;
    network.pull(0).await;
    network.deliver(1, 0.9).await;
    network.pass(100);
    assert!(matches!(network.task(id).await.state_at(network.app.now()), TaskState::Success { .. }));
    network.deliver(0, 0.62).await;
    assert_eq!(charged(&network, 0).await, "1.00");
}

#[tokio::test]
async fn rw_2_one_coldkey_costs_a_rival_at_most_four_percent_of_a_window() {
    let network = established(&[0, 1, 1]).await;
    for _ in 0..4 {
        serve_client(&network, &[0.62, 0.9, 0.9]).await;
    }
    assert_eq!(charged(&network, 0).await, "1.92", "of 48 results");
}

#[tokio::test]
async fn rw_2_one_miner_is_the_witness_for_at_most_a_tenth_of_a_window() {
    let network = established(&[0, 1, 2, 3]).await;
    for _ in 0..3 {
        for victim in 1..4 {
            let id = network.add_task().await;
            network.pull(0).await;
            network.deliver(victim, 0.62).await;
            network.deliver(0, 0.9).await;
            network.pass(600);
            network.fire_timer(id).await;
        }
    }
    let testimonies = network.track_record(0).await.testimonies;
    assert_eq!(format!("{:.2}", testimonies.iter().map(|testimony| testimony.amount).sum::<f64>()), "4.80");
}

/// Two miners draw a duel. Returns miner 0's Glicko-2 rating and its paid rating.
async fn draw_duel(network: &Network) -> (f64, f64) {
    let nonce = network.make_duel().await;
    network.play_round(0.9).await;
    network.judge(Contest::Duel(nonce)).await;
    let state = network.app.duel(nonce).await.unwrap().unwrap().state;
    let DuelState::Judged { left, right, .. } = state else { panic!("{state:?}") };
    assert_eq!(left.after, right.after, "a deduction does not change what a duel is worth");
    (left.after.rating, network.app.figures(network.hotkey(0)).await.unwrap().unwrap().rating)
}

/// The share of its weight that miner 0 keeps after such a duel.
async fn weight_after_draw(network: &Network) -> String {
    let (rating, paid) = draw_duel(network).await;
    format!("{:.3}", (paid / rating).powi(5))
}

#[tokio::test]
async fn rw_2_a_charged_result_earns_nothing_until_it_leaves_the_window() {
    let network =
        Network::start(&[0, 1], IncentiveRules { witness_pair_share: 1.0, ..IncentiveRules::default() })
            .await;
    network.play_round(0.9).await;
    assert_eq!(draw_duel(&network).await, (1500.0, 1500.0));
    network.play_round(0.9).await;
    serve_client(&network, &[0.62, 0.9]).await;
    assert_eq!(weight_after_draw(&network).await, "0.800", "four of five results are paid");
    let alert = network.app.deduction_alert(network.hotkey(0)).await.unwrap().unwrap();
    assert!(alert.message.starts_with("65 points are deducted"), "{alert:?}");

    network.pass(4 * 3600);
    network.play_round(0.9).await;
    assert_eq!(draw_duel(&network).await, (1500.0, 1500.0));
    assert_eq!(network.app.deduction_alert(network.hotkey(0)).await.unwrap(), None);
}

#[tokio::test]
async fn rw_2_one_coldkey_costs_a_new_miner_at_most_four_percent_too() {
    let network = established(&[0, 1]).await;
    serve_client(&network, &[0.62, 0.9]).await;
    assert_eq!(weight_after_draw(&network).await, "0.960");
}
