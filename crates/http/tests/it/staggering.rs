//! Miners that return together are spread out (CD-4). In virtual time.

use std::ops::RangeInclusive;

use sn17_app::App;
use sn17_core::state::Neuron;

use crate::world::{World, miner, world_of_app};

const COOLDOWN_SECS: u64 = 300;

async fn network_of(miners: &RangeInclusive<u8>) -> World {
    let world = world_of_app(App::with_staggering).await;
    let neuron = |number| Neuron {
        uid: u16::from(number),
        hotkey: miner(number).hotkey(),
        coldkey: None,
        stake: 0.0,
        incentive: 0.0,
    };
    world.app.apply_roster(miners.clone().map(neuron).collect()).await.unwrap();
    world
}

/// The miners pull at once, and then submit. Returns their cooldowns.
async fn round(world: &World, miners: RangeInclusive<u8>) -> Vec<u64> {
    let mut tasks = Vec::new();
    for keypair in miners.map(miner) {
        tasks.push((world.pull(&keypair).await, keypair));
    }
    let mut cooldowns = Vec::new();
    for ((task, prompt), keypair) in tasks {
        let reply = world.send_synapse(world.submit_request(&keypair, &task, &prompt, b"")).await.json();
        cooldowns.push(reply["cooldown_until"].as_u64().unwrap() - world.app.now().secs());
    }
    cooldowns
}

#[tokio::test]
async fn cd_4_miners_that_return_together_spread_over_one_cooldown() {
    let miners = 1..=40;
    let world = network_of(&miners).await;
    // Their first start, and their return after an outage.
    for _ in 0..2 {
        let mut cooldowns = round(&world, miners.clone()).await;
        assert!(cooldowns.iter().all(|secs| (150..=450).contains(secs)), "{cooldowns:?}");
        cooldowns.extend([150, 450]);
        cooldowns.sort_unstable();
        assert!(cooldowns.windows(2).all(|pair| pair[1] - pair[0] <= 60), "{cooldowns:?}");
        world.advance(3600);
    }
}

#[tokio::test]
async fn cd_4_a_punctual_miner_keeps_its_cooldown_in_a_crowd() {
    let world = network_of(&(1..=20)).await;
    assert_eq!(round(&world, 1..=1).await, [COOLDOWN_SECS]);
    world.advance(COOLDOWN_SECS);
    let cooldowns = round(&world, 1..=20).await;
    assert_eq!(cooldowns[0], COOLDOWN_SECS);
    assert!(cooldowns.iter().any(|secs| *secs != COOLDOWN_SECS));
}

#[tokio::test]
async fn cd_4_miners_that_are_spread_out_or_few_keep_their_cooldowns() {
    let world = network_of(&(1..=60)).await;
    for number in 1..=60 {
        assert_eq!(round(&world, number..=number).await, [COOLDOWN_SECS]);
        world.advance(COOLDOWN_SECS / 60);
    }
    assert_eq!(round(&network_of(&(1..=8)).await, 1..=8).await, [COOLDOWN_SECS; 8]);
}
