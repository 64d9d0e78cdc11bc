//! Plays random histories on a real server and `sn17 make`, and compares every file and the bill with the model.
//!
//! `SN17_SEEDS=17` or `SN17_SEEDS=17,100..200` selects the histories, and `SN17_FULL=1` plays 500. `SN17_BIN` names the program.

mod author;
mod compare;
mod documents;
mod generator;
mod history;
mod http;
mod jobs;
mod links;
mod list_file;
mod make;
mod network;
mod object;
mod relay;
mod wait;
mod world;

use std::env;
use std::fmt::Write as _;
use std::ops::Range;

use author::{Author, Scope};
use network::Network;
use world::World;

const SAMPLE: Range<u64> = 0..14;
const FULL: Range<u64> = 0..500;
const SIMPLE_SAMPLE: Range<u64> = 0..2;

#[test]
#[ignore = "starts the program hundreds of times; `cargo xtask ci guards` runs it"]
fn random_histories_give_the_model_s_files_and_bill() {
    play_seeds(if env::var_os("SN17_FULL").is_some() { FULL } else { SAMPLE }, Scope::Full);
}

/// These histories need few of the rules, so a failure here often means that the test's own code is wrong.
#[test]
#[ignore = "starts the program dozens of times; `cargo xtask ci guards` runs it"]
fn simple_histories_give_the_model_s_files_and_bill() {
    play_seeds(SIMPLE_SAMPLE, Scope::Simple);
}

fn play_seeds(usual: Range<u64>, scope: Scope) {
    let seeds = chosen_seeds().unwrap_or_else(|| usual.collect());
    let mut failures = Vec::new();
    let mut shared = None;
    for &seed in &seeds {
        let network = shared.get_or_insert_with(Network::start);
        if let Err(failure) = play(network, seed, scope) {
            failures.push(failure);
            // The history may have left open tasks, which the next history's generators would get.
            shared = None;
        }
    }
    // A panic would print the server's log, which is about the histories that have passed.
    drop(shared);
    let (failed, played) = (failures.len(), seeds.len());
    assert!(failed == 0, "{}\n{failed} of {played} histories differ from the model", failures.join("\n"));
}

/// The error has the seed, the steps so far, and the difference.
fn play(network: &mut Network, seed: u64, scope: Scope) -> Result<(), String> {
    let mut author = Author::new(seed, scope);
    let mut world = World::new(network, seed, author.is_concurrent);
    let note = if author.is_concurrent { " (concurrent generators)" } else { "" };
    let mut story = format!("SN17_SEEDS={seed}{note}\n");
    while let Some(step) = author.next_step(&world.team, &world.folders) {
        writeln!(story, "  {}", step.describe(&world.team)).unwrap();
        let played = world.play(&step);
        played.map_err(|difference| {
            format!("{story}{difference:#}\nThe last run of `make` printed:\n{}\n", world.output)
        })?;
    }
    world.links.check_all_ended().map_err(|difference| format!("{story}{difference:#}\n"))
}

fn chosen_seeds() -> Option<Vec<u64>> {
    let text = env::var("SN17_SEEDS").ok()?;
    let number = |text: &str| text.parse().expect("SN17_SEEDS lists numbers or FIRST..END");
    let range = |part: &str| {
        part.split_once("..").map_or_else(|| number(part)..number(part) + 1, |(a, b)| number(a)..number(b))
    };
    Some(text.split(',').flat_map(range).collect())
}
