//! How duels are paired, hidden and kept going.

use sn17_core::TaskId;
use sn17_core::duel::pair;
use sn17_core::ledger::Contest;
use sn17_core::policy::IncentiveRules;
use sn17_core::state::{DuelNonce, TaskKind};
use sn17_wire::history::MinerVerdict;

use super::network::Network;

fn uuid_version(id: TaskId) -> char {
    id.to_string().chars().nth(14).unwrap()
}

/// Two active miners with a waiting duel.
async fn two_duelists(incentives: IncentiveRules) -> (Network, DuelNonce) {
    let network = Network::start(&[0, 1], incentives).await;
    network.play_round(0.9).await;
    let nonce = network.make_duel().await;
    (network, nonce)
}

async fn fight(network: &Network, nonce: DuelNonce) {
    network.play_round(0.9).await;
    network.judge(Contest::Duel(nonce)).await;
}

#[tokio::test]
async fn du_3_a_duel_has_an_id_like_a_synthetic_task_and_a_clients_task_keeps_its_time() {
    let network = Network::of(2).await;
    assert_eq!(uuid_version(network.pull(0).await.id), '4');
    network.play_round(0.9).await;
    let nonce = network.make_duel().await;
    assert_eq!(network.pull_kind(0).await, TaskKind::Duel(nonce));
    assert_eq!(uuid_version(network.pull(0).await.id), '4');
    assert_eq!(uuid_version(network.add_task().await), '7');
}

#[tokio::test]
async fn du_2_the_published_check_gives_the_pair_but_the_time_does_not_give_the_nonce() {
    let (network, nonce) = two_duelists(IncentiveRules::default()).await;
    let created = network.app.now().secs();
    fight(&network, nonce).await;
    let record = network.app.duel_record(nonce).await.unwrap().unwrap();
    let published = pair(DuelNonce(record.timestamp_nonce), &record.prompt, record.slots);
    assert_eq!(published, (record.left.uid, record.right.uid));
    assert_eq!(nonce.secs(), created);
    assert_ne!(nonce.0 % 1_000_000, 0);
    assert!(nonce.0 < 1 << 53, "JavaScript reads the nonce exactly");
}

#[tokio::test]
async fn a_stored_duel_with_a_short_nonce_finishes_and_is_listed_after_later_duels() {
    let (network, nonce) = two_duelists(IncentiveRules::default()).await;
    let short = network.shorten_nonce(nonce).await;
    fight(&network, short).await;
    let mut nonces = vec![short.0];
    for _ in 0..2 {
        network.pass(100);
        let (nonce, created) = (network.make_duel().await, network.app.now().secs());
        assert_eq!(nonce.secs(), created);
        fight(&network, nonce).await;
        nonces.insert(0, nonce.0);
    }
    let listed = async |before: Option<u64>, limit| -> Vec<u64> {
        let records = network.app.duels(before.map(DuelNonce), limit).await.unwrap();
        records.iter().map(|record| record.timestamp_nonce).collect()
    };
    assert_eq!(listed(None, 10).await, nonces);
    assert_eq!(listed(None, 2).await, nonces[..2]);
    assert_eq!(listed(Some(nonces[1]), 2).await, nonces[2..]);
}

#[tokio::test]
async fn du_4_a_duel_displaces_an_extra_copy_but_not_the_first() {
    let (network, nonce) = two_duelists(IncentiveRules::default()).await;
    network.add_task().await;
    assert_eq!(network.pull_kind(0).await, TaskKind::Organic);
    assert_eq!(network.pull_kind(1).await, TaskKind::Duel(nonce));

    let (network, _) = two_duelists(IncentiveRules { duel_share: 0.0, ..IncentiveRules::default() }).await;
    network.add_task().await;
    assert_eq!([network.pull_kind(0).await, network.pull_kind(1).await], [TaskKind::Organic; 2]);
}

#[tokio::test]
async fn du_4_a_first_copy_behind_a_page_of_extra_copies_precedes_the_duel() {
    let (network, _) = two_duelists(IncentiveRules::default()).await;
    for _ in 0..=sn17_core::pull::search::PAGE {
        network.add_served_task().await;
        network.pass(1);
    }
    let unserved = network.add_task().await;
    assert_eq!(network.pull(0).await.id, unserved);
}

#[tokio::test]
async fn du_4_among_many_a_miner_cannot_avoid_its_duel_by_ordering_a_task_before_each_pull() {
    let (network, nonce) = after_three_own_tasks(64).await;
    let left_behind = network.add_task().await;
    assert_eq!(network.pull_kind(0).await, TaskKind::Duel(nonce));
    // A task that has used a fifth of its time precedes even an overdue duel.
    network.pass(60);
    assert_eq!(network.pull(1).await.id, left_behind);
}

#[tokio::test]
async fn du_4_among_few_a_task_is_not_left_to_a_miner_that_may_never_come() {
    let (network, _) = after_three_own_tasks(63).await;
    let task = network.add_task().await;
    network.pass(1);
    assert_eq!(network.pull(0).await.id, task);
}

/// Only miners 0 and 1 are active. Their duel is overdue, because miner 0 has taken three first copies.
async fn after_three_own_tasks(registered: u8) -> (Network, DuelNonce) {
    let network = Network::of(registered).await;
    network.deliver(0, 0.9).await;
    network.deliver(1, 0.9).await;
    network.pass(300);
    let nonce = network.make_duel().await;
    for _ in 0..3 {
        network.add_task().await;
        assert_eq!(network.pull_kind(0).await, TaskKind::Organic);
        network.deliver(0, 0.9).await;
        network.pass(300);
    }
    (network, nonce)
}

#[tokio::test]
async fn du_4_a_miner_that_mostly_duels_serves_extra_copies_first() {
    let network = Network::of(2).await;
    network.play_round(0.9).await;
    for _ in 0..10 {
        network.pass(100);
        let nonce = network.make_duel().await;
        fight(&network, nonce).await;
    }
    network.pass(100);
    network.make_duel().await;
    network.add_task().await;
    assert_eq!([network.pull_kind(0).await, network.pull_kind(1).await], [TaskKind::Organic; 2]);
}

#[tokio::test]
async fn du_3_under_client_load_half_of_the_other_tasks_are_decoys() {
    let network = Network::of(80).await;
    network.play_round(0.9).await;
    let duels = network.app.make_duels().await.unwrap();
    let (mut sides, mut decoys) = (0, 0);
    for miner in 0..80 {
        if network.session(miner).await.duels.is_empty() {
            continue;
        }
        network.add_served_task().await;
        match network.pull_kind(miner).await {
            TaskKind::Duel(_) => sides += 1,
            TaskKind::Synthetic => decoys += 1,
            TaskKind::Organic => panic!("miner {miner} got an extra copy"),
        }
    }
    assert!(duels >= 6, "a minute's duels");
    assert_eq!((sides, decoys), (2 * duels, 2 * duels));
}

#[tokio::test]
async fn as_2_extra_copies_are_reserved_for_other_coldkeys_for_a_while() {
    let network = Network::start(&[0, 0, 0, 1, 2, 3], IncentiveRules::default()).await;
    let task = network.add_task().await;
    assert_eq!(network.pull(0).await.id, task);
    network.pass(19);
    assert_eq!(network.pull_kind(1).await, TaskKind::Synthetic);
    assert_eq!(network.pull(3).await.id, task);
    network.pass(1);
    assert_eq!(network.pull(2).await.id, task);
}

#[tokio::test]
async fn as_2_one_coldkey_gets_the_copies_that_no_other_could_use() {
    let network = Network::start(&[0, 0, 0, 0, 1], IncentiveRules::default()).await;
    let task = network.add_task().await;
    let mut has_copy = Vec::new();
    for miner in 0..5 {
        has_copy.push(network.pull(miner).await.id == task);
    }
    assert_eq!(has_copy, [true, true, true, false, true]);
}

#[tokio::test]
async fn du_3_a_large_networks_history_shows_an_open_duel_like_a_synthetic_task() {
    let network = Network::of(64).await;
    network.play_round(0.9).await;
    network.app.make_duels().await.unwrap();
    let (mut duelist, mut other) = (0, 0);
    for miner in 0..64 {
        *(if network.pull_kind(miner).await == TaskKind::Synthetic { &mut other } else { &mut duelist }) =
            miner;
    }
    let latest = async |miner| {
        let shown =
            network.app.miner_verdicts(network.hotkey(miner), u64::MAX, 1).await.unwrap().verdicts.remove(0);
        MinerVerdict::of("a miner", shown)
    };
    network.deliver(duelist, 0.9).await;
    network.deliver(other, 0.9).await;
    network.pass(599);
    assert_eq!(latest(duelist).await, latest(other).await);
    network.pass(1);
    assert_eq!(latest(duelist).await.task, "open_duel");
    assert!(latest(other).await.prompt.is_some());
}

#[tokio::test]
async fn du_5_a_run_of_surprises_raises_the_deviation() {
    // Two miners' ratings meet again within a few duels, so their surprises stay below the default limit.
    let incentives = IncentiveRules { change_deviations: 2.0, ..IncentiveRules::default() };
    let network = Network::start(&[0, 1], incentives).await;
    network.play_round(0.9).await;
    let mut deviations = Vec::new();
    for score in [0.99; 40].into_iter().chain([0.62; 10]) {
        network.pass(100);
        let nonce = network.make_duel().await;
        network.deliver(0, score).await;
        network.deliver(1, 0.9).await;
        network.pass(300);
        network.judge(Contest::Duel(nonce)).await;
        deviations
            .push(network.app.history(network.hotkey(0)).await.unwrap().points.last().unwrap().deviation);
    }
    let (steady, changed) = deviations.split_at(40);
    assert!(steady.is_sorted_by(|earlier, later| earlier > later), "{steady:?}");
    assert!(changed.iter().any(|deviation| *deviation > steady[39]), "{deviations:?}");
}

#[tokio::test]
async fn du_4_an_extra_copy_goes_to_a_task_that_can_still_use_it() {
    for (lead_secs, gets_older) in [(15, true), (16, false), (90, false), (91, true)] {
        let network = Network::of(64).await;
        let older = network.add_task().await;
        network.pull(0).await;
        network.pass(lead_secs);
        network.add_task().await;
        assert_eq!(network.pull(1).await.id == older, gets_older, "after {lead_secs} s");
    }
}

#[tokio::test]
async fn tk_2_among_few_a_first_copy_precedes_a_timely_extra_copy() {
    let network = Network::of(63).await;
    network.add_task().await;
    network.pull(0).await;
    network.pass(1);
    let unserved = network.add_task().await;
    assert_eq!(network.pull(1).await.id, unserved);
}

#[tokio::test]
async fn du_4_a_late_extra_copy_still_precedes_a_synthetic_task() {
    let network = Network::of(2).await;
    let task = network.add_task().await;
    network.pull(0).await;
    network.pass(20);
    assert_eq!(network.pull(1).await.id, task);
}

#[tokio::test]
async fn du_4_a_task_with_an_instant_result_gets_a_further_miner_before_newer_tasks() {
    let network = Network::of(2).await;
    network.play_round(0.9).await;
    let older = network.add_task().await;
    network.deliver(0, 0.9).await;
    network.pass(20);
    network.add_task().await;
    assert_eq!(network.pull(1).await.id, older);
}
