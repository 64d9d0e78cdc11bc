//! Commits that the chain applies, delays or drops, as a network sees them.

use sn17_chain::{Metagraph, Settings, storage};
use sn17_core::reveals::Watch;
use sn17_core::{Hotkey, UnixMs};
use sn17_test_support::chain_node::{Chain, FakeNode, MADE_AT_MS, Reveal, WireNeuron, scale, status};

const ROW: &[(u16, u16)] = &[(1, 65_535), (2, 100)];
const OTHER_ROW: &[(u16, u16)] = &[(1, 65_535), (2, 200)];
/// The first block of the stand-in's next epoch.
const EPOCH: u64 = 4_000_320;

/// Watches the validator at uid 0.
struct Observer {
    node: FakeNode,
    metagraph: Metagraph,
    watch: Option<Watch>,
}

#[derive(Debug, PartialEq)]
struct Seen {
    applied: Option<u64>,
    problem: String,
    alarm: bool,
}

fn all_well(applied: Option<u64>) -> Seen {
    Seen { applied, problem: String::new(), alarm: false }
}

impl Observer {
    async fn new() -> Self {
        let validator = WireNeuron { validator_permit: true, ..WireNeuron::at(0) };
        let node = FakeNode::truthful(Chain::of(&[validator, WireNeuron::at(1), WireNeuron::at(2)])).await;
        let metagraph = Metagraph::new(Settings::new(vec![node.endpoint.clone()])).unwrap();
        Self { node, metagraph, watch: None }
    }

    /// One that has seen `ROW` applied at `EPOCH`.
    async fn with_weights() -> Self {
        let mut observer = Self::new().await;
        assert_eq!(observer.epoch(Reveal::Applied(ROW)).await, all_well(Some(EPOCH)));
        observer
    }

    async fn after(&mut self, change: impl FnOnce(&mut Chain)) -> Seen {
        self.node.change(change);
        let snapshot = self.metagraph.fetch(UnixMs(MADE_AT_MS), None).await.unwrap();
        let reading = self.metagraph.weights_of(&snapshot, &Hotkey(WireNeuron::at(0).hotkey)).await.unwrap();
        let watch = Watch::after(self.watch.take(), &reading);
        let alarm = watch.is_alarming(&reading);
        self.watch = Some(watch.clone());
        Seen { applied: watch.applied_block, problem: watch.problem.unwrap_or_default(), alarm }
    }

    async fn epoch(&mut self, reveal: Reveal<'_>) -> Seen {
        self.after(|chain| chain.commit(0)).await;
        self.after(|chain| chain.next_epoch(0, reveal)).await
    }
}

#[tokio::test]
async fn a_first_reveal_that_is_dropped_raises_the_alarm_at_once() {
    let mut observer = Observer::new().await;
    assert_eq!(observer.after(|chain| chain.commit(0)).await, all_well(None));
    let seen = observer.after(|chain| chain.next_epoch(0, Reveal::Dropped)).await;
    let words = "the chain has dropped the weights committed at block 4000124, and has no weights to pay by: it could not decrypt";
    assert!(seen.alarm && seen.problem.starts_with(words), "{seen:?}");
    assert_eq!(observer.after(|chain| chain.commit(0)).await, seen, "a new commit mends nothing");
    assert_eq!(observer.epoch(Reveal::Applied(ROW)).await, all_well(Some(EPOCH + 360)));
}

#[tokio::test]
async fn fresh_commits_do_not_hold_off_the_alarm() {
    let mut observer = Observer::with_weights().await;
    for _ in 0..6 {
        let seen = observer.epoch(Reveal::Dropped).await;
        assert!(!seen.alarm && seen.problem.contains("pays by older weights"), "{seen:?}");
    }
    assert!(!observer.after(|chain| chain.number = EPOCH + 2499).await.alarm);
    let seen = observer.after(|chain| chain.commit(0)).await;
    assert!(seen.alarm && seen.problem.contains("has dropped"), "{seen:?}");
}

#[tokio::test]
async fn the_same_weights_again_count_as_applied() {
    let mut observer = Observer::with_weights().await;
    for epoch in 1..9 {
        assert_eq!(observer.epoch(Reveal::Applied(ROW)).await, all_well(Some(EPOCH + 360 * epoch)));
    }
}

#[tokio::test]
async fn neither_another_validators_reveal_nor_a_miners_leaving_counts() {
    let mut observer = Observer::with_weights().await;
    observer.after(|chain| chain.commit(0)).await;
    observer.node.change(|chain| chain.store_weights(0, &[(1, 65_535), (2, 0)]));
    let seen = observer.after(|chain| chain.next_epoch(1, Reveal::Applied(ROW))).await;
    assert!(seen.applied == Some(EPOCH) && seen.problem.contains("has dropped"), "{seen:?}");
}

#[tokio::test]
async fn a_lost_permit_or_stake_is_named_as_the_cause() {
    let mut observer = Observer::with_weights().await;
    observer.node.change(|chain| chain.registered[0].validator_permit = false);
    let seen = observer.epoch(Reveal::Dropped).await;
    assert!(seen.problem.contains(": uid 0 has no validator permit"), "{seen:?}");
    let seen = observer.after(|chain| chain.subnet = scale::subnet(17, true, &[5, 0, 0])).await;
    assert!(seen.problem.contains(": the stake is 5 rao"), "{seen:?}");
}

#[tokio::test]
async fn a_reveal_that_waits_for_its_key_is_late_and_not_dropped() {
    let mut observer = Observer::new().await;
    let seen = observer.epoch(Reveal::Awaits(77)).await;
    assert!(!seen.alarm && seen.problem.contains("lacks round 77 of drand"), "{seen:?}");
    assert_eq!(observer.after(|chain| chain.store_weights(0, ROW)).await, all_well(Some(EPOCH + 9)));
}

#[tokio::test]
async fn once_the_events_are_pruned_only_a_changed_row_tells() {
    let long_after = async |row| {
        let mut observer = Observer::with_weights().await;
        observer.node.change(|chain| chain.commit(0));
        observer.node.change(|chain| chain.next_epoch(0, Reveal::Applied(row)));
        observer.after(|chain| chain.number += 300).await
    };
    assert_eq!(long_after(OTHER_ROW).await, all_well(Some(EPOCH + 360)));
    assert!(long_after(ROW).await.problem.contains("no longer knows whether they were revealed"));
}

#[tokio::test]
async fn neither_a_registration_nor_a_reveal_before_the_first_reading_is_called_dropped() {
    let changes: [fn(&mut Chain); 2] = [
        |chain| chain.store(storage::registration_block(17, 0), &4_000_000_u64.to_le_bytes()),
        |chain| chain.store_weights(0, ROW),
    ];
    for change in changes {
        let mut observer = Observer::new().await;
        observer.node.change(|chain| chain.number += 1000);
        assert_eq!(observer.after(change).await, all_well(None));
        assert!(observer.after(|chain| chain.number = 4_002_500).await.alarm);
    }
}

#[tokio::test]
async fn plain_weights_are_applied_when_they_are_set() {
    let mut observer = Observer::new().await;
    observer.node.change(|chain| chain.subnet = scale::subnet(17, false, &[0; 3]));
    assert_eq!(observer.after(|chain| chain.store_weights(0, ROW)).await, all_well(Some(4_000_000)));
}

#[tokio::test]
async fn a_node_that_does_not_tell_cannot_silence_the_alarm() {
    let mut observer = Observer::with_weights().await;
    observer.node.answer_with(|method, _, _| (method == "chain_getBlockHash").then(|| status(503)));
    assert_eq!(observer.after(|chain| chain.commit(0)).await, all_well(Some(EPOCH)));
    assert!(observer.after(|chain| chain.number = EPOCH + 2500).await.alarm);
}
