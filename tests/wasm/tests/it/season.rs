//! An eventful season, natively and in whatever WASM runtimes there are: all must come to the same, to the bit.

use std::env;
use std::time::Instant;

use sn17_model::{Season, Setup};

use crate::runtime::{self, Runtime};

/// Miners, clients' tasks an hour, hours.
const SMALL: [u64; 3] = [24, 24, 8];
/// A whole subnet for a day.
const WHOLE: [u64; 3] = [200, 400, 24];

/// What must happen in a season for it to be worth comparing.
const EXPECTED: [(&str, &str); 54] = [
    ("add", "done"),
    ("add", "nothing to do"),
    ("compare", "done"),
    ("compare", "nothing to do"),
    ("compare roster", "compared"),
    ("deregister", "done"),
    ("deregister", "nothing to do"),
    ("end early", "done"),
    ("figures", "absent"),
    ("figures", "told"),
    ("finalise", "done"),
    ("finalise", "nothing to do"),
    ("finalise", "to be reviewed"),
    ("look after", "nothing to do"),
    ("look after", "to be judged"),
    ("look after", "void"),
    ("make duel", "begun"),
    ("make duel", "made"),
    ("make duel", "nothing to do"),
    ("note roster", "done"),
    ("note standings", "done"),
    ("pull", "a duel"),
    ("pull", "a synthetic task"),
    ("pull", "an organic task"),
    ("pull", "on cooldown"),
    ("pull", "the same task"),
    ("pull", "unregistered"),
    ("pull", "violation or withheld task"),
    ("register", "done"),
    ("register", "nothing to do"),
    ("resend", "nothing to do"),
    ("resend", "postponed"),
    ("resend", "to be scored"),
    ("results", "absent"),
    ("results", "failure"),
    ("results", "open"),
    ("results", "success"),
    ("review", "done"),
    ("review", "nothing to do"),
    ("rule", "judged"),
    ("rule", "nothing to do"),
    ("rule", "void"),
    ("settle", "accepted"),
    ("settle", "failed"),
    ("settle", "nothing to do"),
    ("settle", "rejected"),
    ("submit", "closed"),
    ("submit", "empty"),
    ("submit", "ignored"),
    ("submit", "no task"),
    ("submit", "rejected"),
    ("submit", "taken before"),
    ("submit", "to be scored"),
    ("submit", "unregistered"),
];

/// The size of the season: a small network, or a whole one with `SN17_FULL=1`.
fn size() -> [u64; 3] {
    if env::var_os("SN17_FULL").is_some() { WHOLE } else { SMALL }
}

fn native(seed: u64, [miners, tasks_hourly, hours]: [u64; 3]) -> Season {
    let miners = u16::try_from(miners).expect("a subnet has few miners");
    Season::new(Setup::eventful(seed, miners, tasks_hourly, hours))
}

/// Plays a season natively and in a runtime, there with `more` arguments; answers the first decision in which they differ,
/// in both forms.
fn difference(seed: u64, size: [u64; 3], runtime: &Runtime, more: &[&str]) -> Option<String> {
    let program = runtime::program("season");
    let call = |[miners, tasks_hourly, hours]: [u64; 3], trace: &[String]| {
        let start = Instant::now();
        let numbers = [seed, miners, tasks_hourly, hours].map(|number| number.to_string());
        let more: Vec<String> = more.iter().map(|argument| (*argument).to_owned()).collect();
        let printed = runtime.run(&program, &[&numbers, trace, &more].concat());
        eprintln!("played there in {:.1} s", start.elapsed().as_secs_f64());
        printed
    };
    let mut season = native(seed, size);
    season.run().expect("no law is broken");
    let (here, there) = (season.to_string(), call(size, &[]));
    let hour = here.lines().zip(there.lines()).position(|(here, there)| here != there);
    let Some(hour) = hour.filter(|hour| *hour < season.hours().len()) else {
        assert_eq!(here, there, "every hour is the same, and yet");
        return None;
    };
    // Once more, up to the end of that hour.
    let size = [size[0], size[1], hour as u64 + 1];
    let mut season = native(seed, size);
    season.trace_hours(hour..hour + 1);
    season.run().expect("it was played before");
    let there = call(size, &["--trace".to_owned(), hour.to_string()]);
    let mut pairs = season.trace().split("\n\n").zip(there.split("\n\n"));
    let (here, there) = pairs.find(|(here, there)| here != there).unwrap_or(("the state alone", ""));
    Some(format!("natively: {here}\n\nthere: {there}"))
}

#[track_caller]
fn check_agrees(seed: u64, size: [u64; 3], runtime: &Runtime) {
    if let Some(difference) = difference(seed, size, runtime, &[]) {
        panic!("the first decision that differs\n{difference}");
    }
}

#[test]
fn a_season_has_everything_that_can_happen() {
    let mut season = native(1, size());
    season.run().expect("no law is broken");
    eprintln!("{season}");
    let missing: Vec<_> = EXPECTED.iter().filter(|kind| !season.counts().contains_key(*kind)).collect();
    assert!(missing.is_empty(), "never in this season: {missing:?}");
    assert!(!season.counts().contains_key(&("resend", "failed")), "LD-3: age uses up no result");
}

#[test]
#[ignore = "needs the WASM programs and Wasmtime; `cargo xtask ci tools` runs it"]
fn a_season_is_played_alike_natively_and_in_cranelift() {
    let wasmtime = Runtime::wasmtime();
    check_agrees(1, size(), &wasmtime);
    if env::var_os("SN17_FULL").is_some() {
        (2..5).for_each(|seed| check_agrees(seed, SMALL, &wasmtime));
    }
}

#[test]
#[ignore = "needs the WASM programs and Node.js; `cargo xtask ci tools` runs it"]
fn a_season_is_played_alike_natively_and_in_v8() {
    let node = Runtime::node();
    check_agrees(1, size(), &node);
}

/// The least difference there can be: the lowest bit of a stake, which is a float that is only copied.
#[test]
#[ignore = "needs the WASM programs and Wasmtime; `cargo xtask ci tools` runs it"]
fn a_single_bit_is_found_at_its_decision() {
    let wasmtime = Runtime::wasmtime();
    let difference = difference(1, [6, 6, 1], &wasmtime, &["--flip"]).expect("they differ");
    assert!(difference.starts_with("natively: hour 0, decision "), "{difference}");
    assert!(difference.contains("stake: "), "{difference}");
}
