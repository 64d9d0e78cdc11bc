//! A competition's prompts that the scorer cannot check.

use sn17_core::acceptance::UNCHECKED;
use sn17_core::settle::{self, Settlement};
use sn17_core::{Hotkey, TaskId};

use crate::arena::arena;
use crate::world::{World, scored};

/// Hands in a good object, whose verdict takes a minute.
fn deliver_unchecked(world: &mut World, miner: &Hotkey, task: TaskId) {
    world.submit(miner, task);
    world.advance(60);
    let mut settlement = Settlement::new(task, *miner, world.now, scored(0.9));
    settlement.remarks.is_unchecked = true;
    assert!(world.transact(|tx| settle::settle(tx, &settlement)).is_some());
}

#[test]
fn sb_4_the_task_fails_at_once_and_its_miners_get_no_penalty() {
    let mut world = World::new();
    let [alice, bob, carol] = [(); 3].map(|()| world.strong_miner());
    let task = world.add_task("asdf qwer");
    assert_eq!([world.take(&alice), world.take(&bob)], [task; 2]);
    for miner in [alice, bob] {
        deliver_unchecked(&mut world, &miner, task);
        assert_eq!(world.task(task).state.failure(), Some(UNCHECKED));
        assert!(world.verdict(&miner, task).is_unchecked());
        assert!(world.cooldown_left(&miner) < world.policy.miners.cooldown_secs);
        assert_eq!((world.figures(&miner).accepted, world.record(&miner).excuses.len()), (0, 1));
    }
    assert_ne!(world.take(&carol), task);
}

#[test]
fn rw_4_the_turn_earns_neither_less_nor_more_than_any_other() {
    for is_clients in [true, false] {
        let mut world = World::new();
        let alice = world.strong_miner();
        let last_second = world.now.plus_secs(world.policy.rewards.window_secs - 1);
        if is_clients {
            world.add_task("asdf qwer");
        }
        let task = world.take(&alice);
        deliver_unchecked(&mut world, &alice, task);
        world.rest(&alice);
        while world.now < last_second {
            let task = world.take(&alice);
            world.deliver(&alice, task, 0.8);
            world.rest(&alice);
        }
        world.now = last_second;
        let figures = world.figures(&alice);
        assert_eq!(
            format!("{} results earn {:.0}", figures.accepted, figures.reward),
            "47 results earn 72000"
        );
    }
}

#[test]
fn rw_4_the_time_of_a_slow_generator_is_excused_up_to_the_deadline() {
    let deadline_secs = World::new().policy.tasks.deadline_secs;
    for (worked_secs, unexcused_secs) in [(120, 0), (deadline_secs, 0), (deadline_secs + 1, 1)] {
        let mut world = World::new();
        let alice = world.strong_miner();
        world.add_task("asdf qwer");
        let (task, assigned) = (world.take(&alice), world.now.secs());
        world.advance(worked_secs);
        deliver_unchecked(&mut world, &alice, task);
        let excuses = Vec::from_iter(world.record(&alice).excuses.iter().flat_map(|it| [it.from, it.until]));
        assert_eq!(excuses, [assigned + unexcused_secs, world.now.secs() + world.cooldown_left(&alice)]);
    }
}

#[test]
fn the_duel_is_void() {
    let mut world = arena();
    world.fighters(2);
    let nonce = world.duel_made();
    let [left, _] = world.sides(nonce);
    let task = world.join(&left);
    deliver_unchecked(&mut world, &left, task);
    assert_eq!(world.void_reason(nonce), UNCHECKED);
}
