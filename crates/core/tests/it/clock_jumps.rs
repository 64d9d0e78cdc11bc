//! The network's clock was ahead for a moment, and is then set back (CD-5).

use sn17_core::bans::Bans;
use sn17_core::leaderboard::{self, Leaderboard};
use sn17_core::ledger::View;
use sn17_core::pull::Pull;
use sn17_core::state::Key;
use sn17_core::submit::SubmitReply;

use crate::arena::arena;
use crate::world::{START, World, invalid};

const AHEAD_SECS: u64 = 3 * 86_400;

impl World {
    fn set_clock(&mut self, ahead_secs: u64) {
        self.now = START.plus_secs(ahead_secs);
    }
}

#[test]
fn cd_5_a_cooldown_from_the_future_is_served_from_now_without_a_violation() {
    for (ahead_secs, expected) in [(900, (1200, 1)), (901, (300, 0)), (AHEAD_SECS, (300, 0))] {
        let mut world = World::new();
        let alice = world.weak_miner();
        world.set_clock(ahead_secs);
        let task = world.take(&alice);
        world.submit(&alice, task);
        world.set_clock(0);
        assert_eq!(world.turned_away(&alice), expected, "{ahead_secs} s ahead");
        world.rest(&alice);
        world.take(&alice);
    }
}

#[test]
fn cd_5_a_penalty_survives_even_if_only_its_submission_saw_the_wrong_clock() {
    let mut world = World::new();
    let alice = world.weak_miner();
    let task = world.take(&alice);
    world.set_clock(AHEAD_SECS);
    world.submit_badly_signed(&alice, task);
    world.set_clock(0);
    assert_eq!(world.turned_away(&alice), (870, 0));
}

#[test]
fn cd_5_a_verdict_after_the_correction_adds_the_usual_penalty() {
    for pulls_first in [false, true] {
        let mut world = World::new();
        let alice = world.weak_miner();
        world.set_clock(AHEAD_SECS);
        let task = world.take(&alice);
        world.submit(&alice, task);
        world.set_clock(0);
        if pulls_first {
            world.turned_away(&alice);
        }
        world.settle(&alice, task, &invalid());
        assert_eq!(world.turned_away(&alice).0, 900);
    }
}

#[test]
fn cd_5_a_task_from_the_future_is_submitted_with_the_usual_cooldown() {
    let mut world = World::new();
    let alice = world.weak_miner();
    world.set_clock(AHEAD_SECS);
    let task = world.take(&alice);
    world.set_clock(0);
    let stale = world.result(&alice, task);
    world.advance(61);
    assert!(
        matches!(world.submit_as(&stale), SubmitReply::Ignored { .. }),
        "an old signature is still refused"
    );
    world.submit(&alice, task);
    assert_eq!(world.cooldown_left(&alice), 300);
}

#[test]
fn cd_5_a_miner_gets_new_tasks_although_it_has_passed_one_from_the_future() {
    let mut world = World::new();
    let alice = world.weak_miner();
    world.set_clock(AHEAD_SECS);
    world.add_task("a robot of the future");
    let task = world.take(&alice);
    world.submit(&alice, task);
    world.rest(&alice);
    let task = world.take(&alice);
    world.submit(&alice, task);
    assert!(world.session(&alice).cursor.is_some());

    world.set_clock(0);
    world.turned_away(&alice);
    world.rest(&alice);
    let task = world.add_task("a robot of today");
    assert_eq!(world.take(&alice), task);
}

#[test]
fn cd_5_no_number_of_violations_passes_for_a_rollback() {
    let mut world = World::with(|policy| policy.miners.violations_allowed = 0);
    let alice = world.weak_miner();
    let task = world.take(&alice);
    world.submit(&alice, task);
    for violations in 1..=2000 {
        world.advance(1);
        assert_eq!(world.turned_away(&alice), (300 + 9 * u64::from(violations), violations));
    }
}

#[test]
fn cd_5_verdicts_under_the_wrong_clock_keep_the_reward_window() {
    let mut world = World::new();
    let alice = world.weak_miner();
    for _ in 0..3 {
        world.rest(&alice);
        let task = world.take(&alice);
        world.deliver(&alice, task, 0.9);
    }
    world.set_clock(AHEAD_SECS);
    for _ in 0..10 {
        world.rest(&alice);
        let task = world.take(&alice);
        world.deliver(&alice, task, 0.9);
    }
    assert_eq!(world.figures(&alice).accepted, 10);
    world.set_clock(900);
    assert_eq!(world.figures(&alice).accepted, 3);
}

#[test]
fn cd_5_a_task_that_was_withheld_under_the_wrong_clock_costs_the_usual_wait() {
    let mut world = World::new();
    let alice = world.weak_miner();
    world.set_clock(AHEAD_SECS);
    let slowdown = serde_json::json!({
        "backlog": 1000, "cooldown_factor": 1.0, "withheld": "all_tasks", "since": world.now, "measured_at": world.now, "integral": 0.0,
    });
    // These bits choose a return after 40 seconds.
    let slowdown = Some((serde_json::from_value(slowdown).unwrap(), 39 * 65_535 / 300 + 1));
    world.pull_as(&Pull { slowdown, ..world.pull_of(&alice) });
    world.set_clock(0);
    assert_eq!(world.turned_away(&alice), (40, 0));
}

#[test]
fn cd_5_duels_continue() {
    let mut world = arena();
    world.set_clock(AHEAD_SECS);
    world.fighters(4);
    world.duel_made();
    world.set_clock(0);
    world.duel_made();
}

#[test]
fn cd_5_standings_from_the_future_are_replaced() {
    for (ahead_secs, is_replaced) in [(900, false), (901, true)] {
        let mut world = World::new();
        let policy = world.policy;
        let board_at = |time| Leaderboard::of(&View::default(), &[], &Bans::default(), time, &policy);
        for time in [START.plus_secs(ahead_secs), START] {
            world.transact(|tx| leaderboard::note(tx, &board_at(time)));
        }
        let taken = world.transact(|tx| Ok(tx.load_keys([Key::Leaderboard])?.leaderboard().unwrap().taken));
        assert_eq!(taken == START, is_replaced);
    }
}
