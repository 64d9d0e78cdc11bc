//! Duels among few miners.

use sn17_core::matchmaking::Pace;
use sn17_core::policy::Policy;

use crate::world::{START, World};

/// The seconds at which duels are made in an hour, where these uids of `registered` miners work all the time.
fn duels(registered: usize, active: &[usize], change: impl FnOnce(&mut Policy)) -> Vec<u64> {
    let mut world = World::with(change);
    world.policy.judge.enabled = true;
    let miners: Vec<_> = (0..registered).map(|_| world.strong_miner()).collect();
    world.publish_roster();
    let mut made = Vec::new();
    while world.now < START.plus_secs(3600) {
        for miner in active.iter().map(|uid| &miners[*uid]) {
            if world.session(miner).cooldown_until <= world.now.secs() {
                let task = world.take(miner);
                world.deliver(miner, task, 0.8);
            }
        }
        let sessions: Vec<_> = active.iter().map(|uid| world.session(&miners[*uid])).collect();
        let (now, draw) = (world.now, world.draw(0));
        let nonce = world.make_duel_at(&draw, &Pace::among(&sessions, now, &world.policy));
        made.extend(nonce.map(|_| now.secs() - START.secs()));
        world.advance(15);
    }
    made
}

#[test]
fn few_miners_meet_at_once_and_in_four_tasks_of_five() {
    let two = duels(2, &[0, 1], |_| {});
    assert_eq!((two[0], two.len()), (15, 10), "each has twelve tasks an hour");
    let five = duels(5, &[0, 1, 2, 3, 4], |_| {});
    assert_eq!((five[0], five.len()), (45, 24));
    assert_eq!(duels(2, &[1], |_| {}), [0; 0]);
}

#[test]
fn few_active_miners_are_found_among_many_registered_ones() {
    let made = duels(256, &[17, 140, 251], |_| {});
    assert!(made[0] < 120 && made.len() >= 13, "{made:?}");
}

#[test]
fn what_the_policy_names_holds() {
    assert_eq!(duels(2, &[0, 1], |policy| policy.duels.start_delay_secs = 600)[0], 600);
    assert_eq!(duels(2, &[0, 1], |policy| policy.duels.few_miners.fit_start_delay = false)[0], 1800);
    assert_eq!(duels(2, &[0, 1], |policy| policy.duels.per_minute = 1)[..3], [15, 60, 120]);
}

#[test]
fn du_5_a_miner_beyond_the_policys_slots_duels_too() {
    assert_eq!(duels(3, &[1, 2], |policy| policy.duels.slots = 2).len(), 10);
}

#[test]
fn from_64_miners_on_the_numbers_are_the_policys() {
    let mut world = World::new();
    let miner = world.strong_miner();
    let pace = |miners| Pace::among(&vec![world.session(&miner); miners], world.now, &world.policy);
    assert_eq!(pace(64), Pace::fixed(&world.policy.duels));
    assert_ne!(pace(63), pace(64));
}
