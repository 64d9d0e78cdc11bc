//! The figures that `sn17-aws deploy --dry-run` adds up.

use std::collections::BTreeMap;

use super::million::COPIES;
use super::month::{self, CLIENTS_SHARE, Traffic};
use super::stack::{Stack, Stacks};
use super::team::{self, NEW_OBJECTS};
use super::{Operation, generators};
use crate::prices::{self, HOURS};

const MILLION: f64 = 1e6;
/// A comparison is two requests of about 3,100 tokens, and two more to confirm a win.
const JUDGE_TOKENS_PER_PAIR: f64 = 3.5 * 3_100.0;
/// Seconds for which the scoring function waits for a vision model's comparison.
const JUDGE_SECS_PER_PAIR: f64 = 10.0;

/// Dollars by component, in whole cents: `idle_…` for a month, `objects_…` for 1,000 objects, and the parts of a competition.
pub fn figures(operations: &[Operation], stacks: &Stacks) -> BTreeMap<&'static str, f64> {
    let idle = |stack: &Stack| month::month(operations, stack, Traffic::of(0));
    let lambda = &stacks.lambda;
    let figures = [
        ("idle_lambda", idle(lambda)),
        ("idle_none", idle(&stacks.unscored)),
        ("idle_cpu", idle(&stacks.fargate)),
        ("idle_cpu_stopped", idle(&stacks.fargate_stopped)),
        ("idle_gpu", idle(&stacks.gpu)),
        ("idle_gpu_stopped", idle(&stacks.gpu_stopped)),
        ("idle_gpu_function", idle(&stacks.gpu_and_function) - idle(&stacks.gpu)),
        ("idle_prompts", idle(&stacks.with_prompts) - idle(lambda)),
        ("idle_worker", prices::WORKERS_PLAN.of(1.0)),
        ("idle_generators", idle(&stacks.with_generators) - idle(lambda)),
        ("idle_chain", idle(&stacks.with_chain) - idle(lambda)),
        ("idle_weights", idle(&stacks.with_weights) - idle(&stacks.with_chain)),
        ("idle_duelist", idle(&stacks.with_model) - idle(&stacks.fargate)),
        ("idle_front", month::front(&stacks.front)),
        ("objects_archived", NEW_OBJECTS * (team::archiving(operations, lambda) + team::storing())),
        ("objects_scored", NEW_OBJECTS * team::scoring(lambda)),
        ("objects_from_generators", NEW_OBJECTS * generators::object(operations, &stacks.with_generators)),
        ("objects_from_miners", NEW_OBJECTS * team::submitting(lambda)),
    ];
    let figures =
        figures.into_iter().chain(traffic_figures(operations, lambda)).chain(scoring_figures(stacks));
    // The dry run's own test compares its sums with these totals of the whole model.
    let totals =
        [("total_256_lambda", lambda), ("total_256_cpu", &stacks.fargate), ("total_256_gpu", &stacks.gpu)];
    let totals = totals.map(|(name, stack)| (name, month::month(operations, stack, Traffic::of(256))));
    figures.chain(totals).map(|(name, dollars)| (name, (dollars * 100.0).round() / 100.0)).collect()
}

/// A competition's bill without its scoring grows linearly with the miners, the results and the duels.
fn traffic_figures(operations: &[Operation], stack: &Stack) -> Vec<(&'static str, f64)> {
    let bill = |traffic| month::month(operations, stack, traffic) - month::scoring(stack, traffic);
    let active = Traffic { miners: 5.0, results: 1.0, tasks: 0.0, duels: 0.0 };
    let results = Traffic { results: MILLION, tasks: MILLION * CLIENTS_SHARE / COPIES, ..active };
    vec![
        ("active", bill(active) - bill(Traffic::of(0))),
        ("thousand_miners", bill(Traffic { miners: 1_005.0, ..active }) - bill(active)),
        ("million_results", bill(results) - bill(active)),
        ("million_duels", bill(Traffic { duels: MILLION, ..results }) - bill(results)),
        ("million_results_saved_by_edge", month::saved_by_edge(stack, results)),
        ("million_results_on_worker", month::worker_usage(results)),
        ("clients_pairs_per_million_results", results.pairs()),
    ]
}

fn scoring_figures(stacks: &Stacks) -> Vec<(&'static str, f64)> {
    let function = stacks.lambda.function("Scorer");
    let container = stacks.fargate.services["scorer"];
    let machine = container.machine;
    let with_spot =
        container.spot_share * machine.a_spot_month() + (1.0 - container.spot_share) * machine.a_month();
    vec![
        ("million_results_scored", MILLION * function.invoked(month::FUNCTION_SECS)),
        ("million_pairs_judged", MILLION * function.invoked(month::PAIR_SECS)),
        ("million_pairs_awaited", MILLION * function.invoked(JUDGE_SECS_PER_PAIR)),
        ("execution_cold_starts", function.busy(HOURS * month::COLD_STARTS * month::COLD_SECS)),
        ("results_per_execution", month::SECS / month::FUNCTION_SECS),
        ("results_per_container", month::SECS * month::BUSY_SHARE / month::FARGATE_SECS),
        ("container", machine.a_month() + month::polling()),
        ("container_with_spot", with_spot + month::polling()),
        ("gpu", stacks.gpu.services["scorer"].machine.a_month() + month::polling()),
        ("judge_tokens_per_pair", JUDGE_TOKENS_PER_PAIR),
        ("million_judge_tokens", prices::JUDGE_TOKEN.of(MILLION)),
        ("million_prompt_tokens", prices::PROMPT_TOKEN.of(MILLION)),
        ("image", prices::IMAGE.of(1.0)),
    ]
}
