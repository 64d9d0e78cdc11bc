//! The real miner against every adapter, at every step of a job, with every kind of failure.
//!
//! The cases of hosted generators also run against the code of a stack's generator function, as `function/CASE`.
//!
//! By default this runs the scenarios, and a seeded sample of the table that has each step of each adapter, and each fault.
//!
//! | variable | effect |
//! | --- | --- |
//! | `SN17_FULL=1` | runs the whole table |
//! | `SN17_SEEDS=7`, `SN17_SEEDS=7..10` | runs other samples |
//! | `SN17_CASES=meshy/poll/404,/hang` | runs the cases whose name (`ADAPTER/STEP/FAULT` or `scenario/NAME`) contains one of these |

#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails there")]

mod adapters;
mod concurrency_scenarios;
mod function;
mod function_scenarios;
mod network;
mod outage;
mod quirks;
mod resuming_scenarios;
mod rig;
mod runner;
mod scenarios;
mod subject;
mod table;

use std::env;
use std::ops::Range;

use rig::Host;
use runner::Case;

#[test]
#[ignore = "waits for the backoffs of real miners; `cargo xtask ci guards` runs it"]
fn a_failing_generator_loses_no_task_and_no_paid_job() {
    let cases = selected_cases();
    assert!(!cases.is_empty(), "SN17_CASES matches no case; names look like meshy/poll/404");
    let failed = runner::run_all(&cases);
    assert!(
        failed.is_empty(),
        "{} of {} cases failed, as reported above. Run them again with SN17_CASES={}",
        failed.len(),
        cases.len(),
        failed.join(",")
    );
}

fn selected_cases() -> Vec<Case> {
    let patterns = env::var("SN17_CASES").ok();
    let is_sampled = patterns.is_none() && env::var_os("SN17_FULL").is_none();
    // The function's cases come first, because the slowest of them wait for a lease to end.
    let mut cases = function_scenarios::all();
    for host in [Host::Function, Host::Miner] {
        let sample = |seed| table::sample(host, seed);
        let rows = if is_sampled { seeds().flat_map(sample).collect() } else { table::rows(host) };
        cases.extend(resuming_scenarios::all(host));
        cases.extend(scenarios::all(host));
        cases.extend(concurrency_scenarios::all(host));
        cases.extend(rows.into_iter().map(table::Row::into_case));
    }
    if let Some(patterns) = patterns {
        cases.retain(|case| patterns.split(',').any(|pattern| case.name.contains(pattern)));
    }
    cases
}

fn seeds() -> Range<u64> {
    let Ok(text) = env::var("SN17_SEEDS") else { return 0..1 };
    match text.split_once("..") {
        Some((first, end)) => parse_seed(first)..parse_seed(end),
        None => parse_seed(&text)..parse_seed(&text) + 1,
    }
}

fn parse_seed(text: &str) -> u64 {
    text.parse().expect("SN17_SEEDS is a number or FIRST..END")
}
