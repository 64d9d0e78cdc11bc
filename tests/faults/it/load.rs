//! The load test: 256 miners, duels and clients, under the default policy and in virtual time.
//!
//! The use cases, the workers' loops and the embedded store are real. The models are replaced by a fixed time per result. The backlog
//! is measured once a minute, as on AWS. With `SN17_FULL=1`, the runs at each capacity last four hours.

mod client;
mod miner;
mod network;
mod report;
mod scenario;
mod scorer;
mod simulation;

use sn17_app::OverloadResponse;

use report::Report;
use scenario::{Demand, Scenario};
use simulation::simulate;

/// The minutes of a run, in the default CI and at full size.
fn minutes(short: u64) -> u64 {
    if std::env::var_os("SN17_FULL").is_some() { 240 } else { short }
}

#[track_caller]
fn assert_serves_everybody(report: &Report) {
    assert_eq!(report.quiet.failures, []);
    assert_eq!((report.violations, report.pulls_without_task), (0, 0));
    assert!(report.duels > 0);
}

#[test]
fn cd_2_cooldowns_are_exact_while_scoring_keeps_up() {
    for load_percent in [50, 100] {
        let report = simulate(Scenario::new(load_percent, minutes(12)));
        assert_serves_everybody(&report);
        assert_eq!((report.last_slowed_minute, report.advice), (None, None));
    }
}

#[test]
fn results_in_progress_start_no_slowdown() {
    let report = simulate(Scenario { scorers: 100, ..Scenario::new(50, 5) });
    assert!(report.backlog_max > 32);
    assert_eq!(report.last_slowed_minute, None);
}

#[test]
fn cd_3_at_three_times_the_capacity_clients_are_served_and_miners_are_slowed_equally() {
    let overload = Scenario::new(300, minutes(90));
    let baseline = simulate(Scenario { scores_only_clients: true, minutes: minutes(12), ..overload });
    let report = simulate(overload);
    assert_serves_everybody(&report);
    assert_eq!(baseline.last_slowed_minute, None);
    for percentile in 0..=100 {
        assert!(
            report.quiet.latency_secs(percentile) <= 2 * baseline.quiet.latency_secs(percentile),
            "{percentile}"
        );
    }
    assert!(report.backlog_max < 350 && report.final_backlog < 150);
    assert!(report.results.iter().max().unwrap() - report.results.iter().min().unwrap() <= 4);
    assert!(report.advice.unwrap().contains("add capacity"));
}

#[test]
fn miners_that_start_in_the_same_second_are_staggered() {
    let report = simulate(Scenario { starts_together: true, ..Scenario::new(300, 45) });
    assert_eq!((report.violations, report.pulls_without_task), (0, 0));
    assert!(report.quiet.failures.iter().all(|(minute, _)| *minute < 20));
}

#[test]
fn the_network_recovers_from_a_stopped_scorer() {
    let report = simulate(Scenario { outage_minutes: (2, 14), ..Scenario::new(50, 35) });
    assert!(!report.quiet.failures.is_empty());
    assert!(report.quiet.failures.iter().all(|(minute, reason)| *minute < 5 && reason.contains("scor")));
    assert!(report.last_slowed_minute.unwrap() < 30);
    assert_eq!(report.violations, 0);
}

#[test]
fn cd_3_a_long_outage_loses_no_result_and_stops_at_the_limit() {
    let report = simulate(Scenario { outage_minutes: (0, 110), ..Scenario::new(50, 110) });
    assert!(report.pulls_without_task > 0);
    assert!(report.results.iter().sum::<u32>() < 1100);
    assert_eq!(report.violations, 0);
}

#[test]
fn ld_1_clients_within_the_capacity_are_all_served() {
    let report = simulate(Scenario::with_clients(Demand::percent(60), minutes(30)));
    assert!(report.success_percent() >= 99);
    assert_eq!(report.quiet.refusals + report.greedy.refusals, 0);
    assert!(report.duels > 0);
}

#[track_caller]
fn assert_sheds_load(report: &Report) {
    assert!(report.success_percent() >= 95 && report.useful_percent() >= 80);
    assert_eq!((&report.quiet.failures[..], report.quiet.refusals), (&[][..], 0));
    assert!(report.greedy.refusals > 0 && report.duels > 0);
    assert_eq!((report.violations, report.pulls_without_task), (0, 0));
}

#[test]
fn ld_2_clients_at_the_capacity_lose_only_what_is_reserved_for_ratings() {
    assert_sheds_load(&simulate(Scenario::with_clients(Demand::percent(100), minutes(45))));
}

#[test]
fn ld_2_at_three_times_the_capacity_the_greedy_key_is_refused() {
    let overload = Scenario::with_clients(Demand::percent(300), minutes(30));
    let baseline = simulate(Scenario { scores_only_clients: true, ..Scenario::new(300, 12) });
    let report = simulate(overload);
    assert_sheds_load(&report);
    assert!(report.quiet.latency_secs(50) <= 2 * baseline.quiet.latency_secs(50));
}

#[test]
fn ld_2_bursts_of_several_keys_are_cut_to_what_can_finish() {
    let demand = Demand { start_minute: 5, greedy_keys: 3, burst: 300, quiet_every_secs: 20, percent: 300 };
    let report = simulate(Scenario::with_clients(demand, minutes(30)));
    assert!(report.success_percent() >= 95);
    assert_eq!((&report.quiet.failures[..], report.quiet.refusals), (&[][..], 0));
}

#[test]
fn ld_2_many_keys_slow_generators_and_rejected_results_leave_enough_time() {
    let demand = Demand { greedy_keys: 8, ..Demand::percent(300) };
    let report = simulate(Scenario {
        work_secs: 80,
        has_bad_miners: true,
        ..Scenario::with_clients(demand, minutes(30))
    });
    assert!(report.success_percent() >= 95 && report.useful_percent() >= 70);
}

#[test]
fn rw_2_neglecting_clients_earns_less_at_three_times_the_capacity() {
    // A charge needs a usual score, and takes effect with the next duel. Both come from duels, so the clients start late.
    let demand = Demand { start_minute: 90, ..Demand::percent(300) };
    let report =
        simulate(Scenario { has_neglectful_miners: true, ..Scenario::with_clients(demand, 3 * minutes(85)) });
    // A fifth of a point costs as much weight as a point of the reward does.
    assert!(report.ratings[0] < report.ratings[1] - 0.2, "{:?}", report.ratings);
}

#[test]
fn cd_3_polling_gains_nothing_and_a_penalty_comes_on_top() {
    let report = simulate(Scenario { has_bad_miners: true, ..Scenario::new(300, 60) });
    assert!(report.penalties > 0 && report.early_pulls > 0);
    assert_eq!(report.early_tasks, 0);
}

#[test]
fn the_operator_can_turn_the_slowdown_off() {
    let report = simulate(Scenario { response: OverloadResponse::ReportOnly, ..Scenario::new(300, 10) });
    assert_eq!((report.last_slowed_minute, report.quiet.failures), (None, vec![]));
    assert!(report.advice.is_some());
}
