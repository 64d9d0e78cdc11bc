//! A network of three hosts in virtual time: the real use cases and workers over the real embedded store, while calls are
//! delayed, refused or left unanswered, messages are doubled or lost, clocks differ, and hosts and the store crash.
//!
//! A seed decides all of it (`plan`). After every commit the invariants are checked (`observer`). A run that breaks one is cut
//! down to the events that it needs. `SN17_SEEDS=17` or `SN17_SEEDS=100..200` plays other seeds than the usual ones.

mod clients;
mod digest;
mod guests;
mod hosts;
mod incentives;
mod link;
mod load;
mod miners;
mod observer;
mod plan;
mod rare_cases;
mod recorder;
mod run;
mod studio;
mod workers;
mod world;

use std::collections::BTreeMap;
use std::ops::Range;

use rayon::prelude::*;

use plan::Plan;
use run::{Outcome, Rows, play};

/// Every so many seeds are played over a folder too, which waits for the disk at each commit.
const FOLDER_EVERY: u64 = 10;
/// What the usual seeds must bring about, or they prove nothing of it.
const MUST_HAPPEN: [&str; 20] = [
    "assignments on demand",
    "guests that joined",
    "ratings on demand",
    "accepted results",
    "crashes of a host",
    "crashes of the store",
    "deleted tasks",
    "doubled messages",
    "downloads",
    "duels judged",
    "lost messages",
    "lost replies",
    "miners that left",
    "quotas used up",
    "refused replays",
    "refused results",
    "submissions sent again",
    "surplus tasks",
    "tasks failed",
    "throttled calls",
];

const MUST_HAPPEN_IN_STUDIOS: [&str; 10] = [
    "confirmed originals",
    "crashes of a host",
    "empty accounts",
    "failures of a generator",
    "filed results",
    "kills of a miner",
    "lost answers",
    "outages of a generator",
    "parked jobs",
    "stops of the network",
];

fn chosen_seeds() -> Option<Range<u64>> {
    let text = std::env::var("SN17_SEEDS").ok()?;
    let number = |text: &str| text.parse().expect("SN17_SEEDS is a number or FIRST..END");
    Some(
        text.split_once("..").map_or_else(|| number(&text)..number(&text) + 1, |(a, b)| number(a)..number(b)),
    )
}

/// Leaves out events, first many at once and then single ones, for as long as the run still fails.
fn shortest(mut plan: Plan, fails: impl Fn(&Plan) -> bool) -> Plan {
    let mut length = plan.events.len();
    loop {
        length = length.div_ceil(2).max(1);
        let (mut at, before) = (0, plan.events.len());
        while at < plan.events.len() {
            let mut shorter = plan.clone();
            shorter.events.drain(at..plan.events.len().min(at + length));
            if fails(&shorter) { plan = shorter } else { at += length }
        }
        if length == 1 && plan.events.len() == before {
            return plan;
        }
    }
}

#[test]
fn no_fault_breaks_an_invariant() {
    let usual = if std::env::var_os("SN17_FULL").is_some() { 0..10_000 } else { 0..100 };
    play_seeds(usual, Plan::of, &MUST_HAPPEN);
}

#[test]
fn od_5_od_6_a_studio_loses_no_task_and_pays_for_nothing_in_vain() {
    let usual = if std::env::var_os("SN17_FULL").is_some() { 0..3000 } else { 0..40 };
    play_seeds(usual, Plan::of_studio, &MUST_HAPPEN_IN_STUDIOS);
}

#[test]
fn a_night_delivers_200_objects_with_their_originals_and_pays_for_no_other() {
    let Outcome { broken, digest, tally } = play(&Plan::of_night(), Rows::Memory);
    digest::report("night", digest);
    eprintln!("{tally:#?}");
    assert_eq!(broken, None);
    assert_eq!(
        ["tasks succeeded", "confirmed originals", "paid calls"].map(|what| tally[what]),
        [200, 200, 400]
    );
    for what in ["daily limits", "outages of a generator", "stops of the network"] {
        assert!(tally.contains_key(what), "there were no {what}");
    }
}

fn play_seeds(usual: Range<u64>, plan_of: fn(u64) -> Plan, must_happen: &[&str]) {
    let seeds = chosen_seeds().unwrap_or(usual);
    let total = parking_lot::Mutex::new(BTreeMap::<_, u64>::new());
    let failed = Vec::from_iter(seeds.clone()).into_par_iter().by_uniform_blocks(16).find_map_first(|seed| {
        let plan = plan_of(seed);
        let Outcome { broken, digest, tally } = play(&plan, Rows::Memory);
        let kind = if plan.studio.is_some() { "studio" } else { "network" };
        digest::report(&format!("{kind} {seed}"), digest);
        tally.into_iter().for_each(|(what, count)| *total.lock().entry(what).or_default() += count);
        if broken.is_none() && seed % FOLDER_EVERY == 0 {
            let in_folder = play(&plan, Rows::Folder);
            assert_eq!(
                (in_folder.broken, in_folder.digest),
                (None, digest),
                "seed {seed} differs in a folder"
            );
        }
        Some((plan, broken?.law))
    });
    if let Some((plan, law)) = failed {
        let broken = |plan: &Plan| play(plan, Rows::Memory).broken.filter(|broken| broken.law == law);
        eprintln!("SN17_SEEDS={} breaks {law}; looking for the shortest run", plan.seed);
        let plan = shortest(plan, |plan| broken(plan).is_some());
        panic!(
            "{}\nSN17_SEEDS={}; of its events these are enough:\n{plan}",
            broken(&plan).unwrap(),
            plan.seed
        );
    }
    let total = total.into_inner();
    eprintln!("seeds {seeds:?}: {total:#?}");
    for what in must_happen.iter().filter(|_| chosen_seeds().is_none()) {
        assert!(total.contains_key(what), "there were no {what}");
    }
}

#[test]
fn a_run_is_cut_down_to_the_events_that_it_needs() {
    let plan = Plan::of(1);
    let needed = [plan.events[3].clone(), plan.events[40].clone()];
    let cut = shortest(plan, |plan| needed.iter().all(|event| plan.events.contains(event)));
    assert_eq!(cut.events, needed);
}
