//! Standings that move from one store to another.

use sn17_core::glicko::Rating;
use sn17_core::ledger::View;
use sn17_core::standings::{self, MinerStanding, RestoreRefusal, Restored};
use sn17_core::state::{DuelNonce, History, Item, Key, Neuron, RatingPoint, Record};
use sn17_core::window::ResultWindow;
use sn17_core::{Hotkey, UnixMs};

use crate::world::{START, World, hotkey};

const HOUR: u64 = 3600;

impl World {
    /// Everything there is, as a decision would see it.
    fn whole(&self) -> View {
        let mut view = View::default();
        for neuron in &self.roster.neurons {
            for key in standings::load(neuron.hotkey).keys {
                view.insert(key, self.row(&key).cloned());
            }
        }
        view
    }

    fn earned_by(&self, hotkey: &Hotkey) -> MinerStanding {
        MinerStanding::of(&self.whole(), &self.neuron(hotkey)).expect("registered")
    }

    fn neuron(&self, hotkey: &Hotkey) -> Neuron {
        let mut neurons = self.roster.neurons.iter();
        neurons.find(|neuron| neuron.hotkey == *hotkey).expect("registered").clone()
    }

    fn restore(&mut self, standing: &MinerStanding) -> Restored {
        let (now, policy) = (self.now, self.policy);
        let preview = standings::preview(&self.whole(), standing, now, &policy);
        let restored = self.transact(|tx| standings::restore(tx, standing));
        assert_eq!(preview, restored, "what was promised has happened");
        restored
    }
}

fn point(nonce: u64) -> RatingPoint {
    RatingPoint {
        nonce: DuelNonce(nonce),
        at: START,
        opponent: hotkey(9),
        owner: Some(hotkey(10)),
        score: 0.5,
        rating: 1612.3,
        deviation: 71.9,
        moved: -3.25,
    }
}

/// What miner 0 may have earned elsewhere by the start.
fn earned() -> MinerStanding {
    MinerStanding {
        uid: 0,
        hotkey: hotkey(0),
        record: Record {
            accepted: [START.secs() - HOUR, START.secs() - 60].into_iter().collect(),
            duels: 40,
            wins: 21,
            draws: 7,
            last_synthetic: Some(0),
            ..Record::new(Rating { rating: 1612.3, deviation: 71.9, volatility: 0.0599 }, 0.871)
        },
        history: History { points: vec![point(1), point(2)] },
        cooldown_until: START.secs() + 120,
        violations: 3,
        passes: 2,
        passes_at: UnixMs(START.0 - 5000),
    }
}

#[test]
fn rw_1_what_was_earned_elsewhere_counts_here_at_once() {
    let mut world = World::new();
    let alice = world.weak_miner();
    assert_eq!(world.restore(&earned()), Restored::Changed);
    assert_eq!(world.earned_by(&alice), earned());
    let figures = world.figures(&alice);
    assert_eq!(figures.reward.to_bits(), (1612.3_f64 * 2.0).to_bits());
    assert_eq!(world.cooldown_left(&alice), 120);
}

#[test]
fn what_nobody_knows_of_counts_as_synthetic_until_it_leaves_the_window() {
    let mut world = World::new();
    let alice = world.weak_miner();
    let mut standing = earned();
    standing.record.last_synthetic = None;
    world.restore(&standing);
    let is_synthetic =
        |world: &World| world.record(&alice).has_synthetic_reward(world.now, &world.policy.rewards);
    assert!(is_synthetic(&world));
    // The last of these results was received a minute before the start.
    world.advance(4 * HOUR - 61);
    let task = world.take(&alice);
    world.deliver(&alice, task, 0.9);
    assert!(is_synthetic(&world));
    world.advance(1);
    assert!(!is_synthetic(&world), "the new result is known to be none");
    assert_eq!(world.figures(&alice).accepted, 1);
}

#[test]
fn a_repeated_restore_writes_nothing() {
    let mut world = World::new();
    world.weak_miner();
    world.restore(&earned());
    let decisions = world.decisions;
    assert_eq!(world.restore(&earned()), Restored::Unchanged);
    assert_eq!(world.decisions, decisions);
}

#[test]
fn work_in_progress_stays_with_its_store() {
    let mut world = World::new();
    let alice = world.weak_miner();
    let task = world.take(&alice);
    let before = world.session(&alice);
    world.restore(&earned());
    let after = world.session(&alice);
    assert_eq!(after.assignment, before.assignment);
    assert_eq!((after.last_pull, after.stake.to_bits()), (before.last_pull, before.stake.to_bits()));
    world.deliver(&alice, task, 0.9);
    assert_eq!(world.figures(&alice).accepted, 3, "a verdict counts on top of what was restored");
}

#[test]
fn a_standing_replaces_what_was_there_as_a_whole() {
    let mut world = World::new();
    let alice = world.weak_miner();
    world.restore(&earned());
    let fresh = MinerStanding {
        record: Record::fresh(&world.policy),
        history: History::default(),
        cooldown_until: 0,
        violations: 0,
        passes: 0,
        passes_at: UnixMs(0),
        ..earned()
    };
    assert_eq!(world.restore(&fresh), Restored::Changed);
    assert_eq!(world.earned_by(&alice), fresh);
    assert!(!world.has(&Key::History(alice)));
}

#[test]
fn what_the_policy_would_have_forgotten_is_left_out() {
    let mut world = World::with(|policy| {
        policy.rewards.results_max = 1;
        policy.duels.history_max = 1;
    });
    let alice = world.weak_miner();
    world.restore(&earned());
    assert_eq!(world.record(&alice).accepted.accepted_secs(), [START.secs() - 60]);
    let Item::History(history) = &world.row(&Key::History(alice)).expect("a history").item else { panic!() };
    assert_eq!(history.points, [point(2)]);
    assert_eq!(world.restore(&earned()), Restored::Unchanged);
}

#[test]
fn a_stranger_is_refused_and_a_miner_with_a_new_uid_is_restored() {
    let mut world = World::new();
    let alice = world.weak_miner();
    let decisions = world.decisions;
    let stranger = MinerStanding { hotkey: hotkey(7), ..earned() };
    assert_eq!(world.restore(&stranger), Restored::Refused(RestoreRefusal::NotRegistered));
    assert_eq!(world.decisions, decisions, "nothing is written");
    assert_eq!(world.restore(&MinerStanding { uid: 4, ..earned() }), Restored::Changed);
    assert_eq!(world.session(&alice).uid, 0);
}

/// Checks that a change of [`earned`] is refused, and for which reason.
#[track_caller]
fn check_refused(refusal: RestoreRefusal, change: impl FnOnce(&mut MinerStanding)) {
    let mut world = World::new();
    let alice = world.weak_miner();
    let before = world.earned_by(&alice);
    let mut standing = earned();
    change(&mut standing);
    assert_eq!(world.restore(&standing), Restored::Refused(refusal));
    assert_eq!(world.earned_by(&alice), before);
}

#[test]
fn what_no_rule_leads_to_is_refused() {
    for figure in [f64::NAN, f64::INFINITY, -1.0, 3000.1] {
        check_refused(RestoreRefusal::Rating, |standing| standing.record.rating.rating = figure);
    }
    check_refused(RestoreRefusal::Rating, |standing| standing.record.rating.deviation = 29.9);
    for figure in [f64::NAN, 0.0, 0.51] {
        check_refused(RestoreRefusal::Rating, |standing| standing.record.rating.volatility = figure);
    }
    for figure in [f64::NAN, -0.1, 1.1] {
        check_refused(RestoreRefusal::AverageScore, |standing| standing.record.average_score = figure);
    }
    check_refused(RestoreRefusal::Duels, |standing| standing.record.wins = 34);
    check_refused(RestoreRefusal::Duels, |standing| standing.record.wins = u32::MAX);
    check_refused(RestoreRefusal::Cooldown, |standing| standing.cooldown_until = u64::MAX);
    check_refused(RestoreRefusal::History, |standing| standing.history.points[0].nonce = DuelNonce(2));
    check_refused(RestoreRefusal::History, |standing| standing.history.points[0].moved = f64::NAN);
    check_refused(RestoreRefusal::History, |standing| standing.history.points[1].score = 1.5);
}

#[test]
fn a_clock_that_differs_a_little_and_other_networks_volatilities_are_taken() {
    let mut world = World::new();
    world.weak_miner();
    let mut standing = earned();
    standing.record.accepted = ResultWindow::from_iter([START.secs() + 60]);
    for volatility in [0.5, 0.2, 0.001] {
        standing.record.rating.volatility = volatility;
        assert_eq!(world.restore(&standing), Restored::Changed, "{volatility}");
    }
}

#[test]
fn cd_5_a_standing_that_has_seen_a_wrong_clock_is_restored() {
    let mut world = World::new();
    let alice = world.weak_miner();
    world.advance(86_400);
    let task = world.take(&alice);
    world.deliver(&alice, task, 0.9);
    let cooldown_secs = world.cooldown_left(&alice);
    world.now = START;

    let mut standing = world.earned_by(&alice);
    standing.record.last_synthetic = Some(START.plus_secs(86_400).secs());

    assert_eq!(world.restore(&standing), Restored::Changed);
    world.advance(world.policy.submissions.clock_skew_secs);
    assert_eq!((world.figures(&alice).accepted, world.cooldown_left(&alice)), (1, cooldown_secs));
    assert_eq!(world.record(&alice).last_synthetic, Some(world.now.secs()));
}
