//! What a failure on a client's prompt costs.

use sn17_core::miner::excuses::EXCUSES_MAX;
use sn17_core::policy::Policy;
use sn17_core::state::{Item, Key, KeyHash};
use sn17_core::task::NewTask;
use sn17_core::{Hotkey, TaskId};

use crate::world::{World, invalid};

const WINDOW_SECS: u64 = 4 * 3600;

/// A world with one miner that has fought this many duels.
fn start(duels: u32, change: impl FnOnce(&mut Policy)) -> (World, Hotkey) {
    let mut world = World::with(change);
    let alice = world.strong_miner();
    let stored = world.rows.get_mut(&Key::Record(alice)).expect("the miner is registered");
    let Item::Record(record) = &mut stored.item else { panic!("no record") };
    record.duels = duels;
    (world, alice)
}

fn fail_client(world: &mut World, miner: &Hotkey) {
    // A respite would keep the task from the miner.
    let stored = world.rows.get_mut(&Key::Session(*miner)).expect("the miner is registered");
    let Item::Session(session) = &mut stored.item else { panic!("no session") };
    session.respites.clear();
    let task = world.add_task("a riddle");
    assert_eq!(world.take(miner), task);
    world.deliver(miner, task, 0.3);
    world.rest(miner);
}

fn skip_client(world: &mut World, miner: &Hotkey) {
    let task = world.add_task("a riddle");
    assert_eq!(world.take(miner), task);
    world.skip(miner, task);
    world.rest(miner);
}

fn excused_secs(world: &World, miner: &Hotkey) -> u64 {
    world.record(miner).excuses.iter().map(|excuse| excuse.until - excuse.from).sum()
}

/// The accepted results, the rating and the reward after a window that begins with this failure.
fn figures_after(fail: fn(&mut World, &Hotkey)) -> String {
    let (mut world, alice) = start(1, |_| {});
    let last_second = world.now.plus_secs(WINDOW_SECS - 1);
    fail(&mut world, &alice);
    while world.now < last_second {
        let task = world.take(&alice);
        world.deliver(&alice, task, 0.8);
        world.rest(&alice);
    }
    world.now = last_second;
    let figures = world.figures(&alice);
    format!("{} × {:.0} = {:.0}", figures.accepted, figures.rating, figures.reward)
}

#[test]
fn rw_4_a_failure_on_a_clients_prompt_leaves_the_reward_of_48_results() {
    assert_eq!(figures_after(fail_client), "45 × 1600 = 72000");
    assert_eq!(figures_after(skip_client), "47 × 1532 = 72000");
}

#[test]
fn rw_4_the_raise_ends_with_the_window_without_a_duel() {
    let (mut world, alice) = start(1, |_| {});
    fail_client(&mut world, &alice);
    world.advance(WINDOW_SECS - 1);
    assert!(world.figures(&alice).rating > 1500.0);
    world.advance(1);
    assert_eq!(world.figures(&alice).rating.to_bits(), 1500.0_f64.to_bits());
}

#[test]
fn rw_4_at_most_half_of_the_window_is_excused() {
    let (mut world, alice) = start(1, |_| {});
    let ratings = [(); 9].map(|()| {
        fail_client(&mut world, &alice);
        format!("{:.0}", world.figures(&alice).rating)
    });
    assert_eq!(ratings[6..], ["2667", "3000", "3000"]);
}

#[test]
fn rw_4_a_synthetic_task_and_an_invalid_file_are_not_excused() {
    let (mut world, alice) = start(1, |_| {});
    let synthetic = world.take(&alice);
    world.deliver(&alice, synthetic, 0.3);
    world.rest(&alice);
    world.add_task("a riddle");
    let task = world.take(&alice);
    world.submit(&alice, task);
    assert!(world.settle(&alice, task, &invalid()));
    assert_eq!(excused_secs(&world, &alice), 0);
}

#[test]
fn rw_4_nothing_is_excused_where_nothing_can_be_charged() {
    for (mut world, alice) in [
        start(0, |_| {}),
        start(1, |policy| policy.incentives.shortfall_cost = 0.0),
        start(1, |policy| *policy = Policy::upstream()),
    ] {
        fail_client(&mut world, &alice);
        skip_client(&mut world, &alice);
        assert_eq!(excused_secs(&world, &alice), 0);
    }
}

#[test]
fn rw_4_the_time_before_a_late_verdict_is_not_excused() {
    let (mut world, alice) = start(1, |_| {});
    world.add_task("a riddle");
    let task = world.take(&alice);
    world.submit(&alice, task);
    world.advance(400);
    world.score(&alice, task, 0.3);
    assert_eq!(excused_secs(&world, &alice), 500);
}

#[test]
fn a_record_keeps_only_its_latest_excuses() {
    let (mut world, alice) = start(1, |_| {});
    let counts = [(); EXCUSES_MAX + 1].map(|()| {
        fail_client(&mut world, &alice);
        world.record(&alice).excuses.len()
    });
    assert_eq!(counts[EXCUSES_MAX - 1..], [EXCUSES_MAX; 2]);
}

fn add_task_of(world: &mut World, client: u8) -> TaskId {
    let new = NewTask { owner: KeyHash([client; 32]), ..world.new_task("a riddle") };
    world.add_task_at(&new, world.now);
    new.id
}

/// Orders a task, and returns whether the miner gets it. The miner fails that task, and does well on any other.
fn is_trapped(world: &mut World, miner: &Hotkey, client: u8) -> bool {
    let trap = add_task_of(world, client);
    let task = world.take(miner);
    world.deliver(miner, task, if task == trap { 0.3 } else { 0.8 });
    world.rest(miner);
    task == trap
}

#[test]
fn rw_4_a_miner_without_room_for_an_excuse_gets_a_respite_from_that_client() {
    let (mut world, alice) = start(1, |_| {});
    let began = world.now.secs();
    assert_eq!(
        [(); 9].map(|()| is_trapped(&mut world, &alice, 1)),
        [true, true, true, true, true, true, true, true, false]
    );
    world.advance(1_000);
    assert!(is_trapped(&mut world, &alice, 2), "another client is served");
    world.advance(began + WINDOW_SECS - 1 - world.now.secs());
    let session = world.session(&alice);
    assert_eq!(session.respites[0].until, began + WINDOW_SECS);
    world.advance(1);
    assert!(is_trapped(&mut world, &alice, 1));
}

#[test]
fn rw_4_more_keys_than_a_session_keeps_give_a_respite_from_all_clients() {
    let (mut world, alice) = start(1, |_| {});
    for client in [1; 8].into_iter().chain(2..=5) {
        assert!(is_trapped(&mut world, &alice, client));
    }
    assert!(!is_trapped(&mut world, &alice, 6));
}
