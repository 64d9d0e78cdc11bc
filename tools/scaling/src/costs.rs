//! What operations cost, a million tasks with them, and a month of a deployment.

mod estimate;
mod generators;
mod million;
mod month;
mod stack;
pub mod team;
pub mod waiting;

use std::collections::BTreeMap;

use crate::prices::{ALL, BY_UNIT, READ_UNIT, S3_GET, S3_PUT, SQS_REQUEST, WRITE_UNIT};

pub use estimate::figures;
pub use million::million_tasks;
pub use month::{Traffic, idle_miner, month};
pub use stack::{Function, Machine, Service, Stack, Stacks};

/// Milliseconds from a submission to its verdict that are taken for the median.
pub const VERDICT_MS: u64 = 3_000;

/// What one operation asked of AWS.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Operation {
    pub name: &'static str,
    /// Calls to DynamoDB, by operation.
    pub calls: BTreeMap<String, usize>,
    /// Write request units, table and indexes together.
    pub write_units: f64,
    pub read_units: f64,
    pub s3_puts: usize,
    pub s3_gets: usize,
    pub sqs_requests: usize,
}

impl Operation {
    /// Dollars for a million of it, without Lambda.
    pub fn per_million(&self) -> f64 {
        let million = 1e6;
        WRITE_UNIT.of(self.write_units * million)
            + READ_UNIT.of(self.read_units * million)
            + S3_PUT.of(float(self.s3_puts) * million)
            + S3_GET.of(float(self.s3_gets) * million)
            + SQS_REQUEST.of(float(self.sqs_requests) * million)
    }

    fn calls(&self) -> String {
        let calls = self.calls.iter().map(|(name, count)| match count {
            1 => format!("`{name}`"),
            count => format!("{count} `{name}`"),
        });
        calls.collect::<Vec<_>>().join(", ")
    }
}

fn find<'a>(operations: &'a [Operation], name: &str) -> &'a Operation {
    operations.iter().find(|operation| operation.name == name).expect("every operation of a bill is measured")
}

fn per_million(operations: &[Operation], name: &str) -> f64 {
    find(operations, name).per_million()
}

#[expect(clippy::cast_precision_loss, reason = "times far below 2^52 milliseconds")]
fn seconds(ms: u64) -> f64 {
    ms as f64 / 1000.0
}

#[expect(clippy::cast_precision_loss, reason = "counts far below 2^52")]
const fn float(count: usize) -> f64 {
    count as f64
}

/// A row of a table.
fn row(what: &str, cells: impl IntoIterator<Item = String>) -> String {
    format!("| {what} | {} |\n", Vec::from_iter(cells).join(" | "))
}

/// A whole number, with commas between its thousands.
fn whole(number: f64) -> String {
    let mut text = format!("{number:.0}");
    for at in (1..text.len()).rev().skip(2).step_by(3) {
        text.insert(at, ',');
    }
    text
}

/// The page.
pub fn document(operations: &[Operation], stacks: &Stacks) -> String {
    let Stacks { lambda, fargate, gpu, with_chain, with_weights, with_generators, with_model, front, .. } =
        stacks;
    let loads = [0, 10, 256].map(Traffic::of);
    let [idle, ten, full] = loads;
    let by_load = |what, of: &dyn Fn(Traffic) -> f64| row(what, loads.map(|traffic| whole(of(traffic))));
    let month = |stack, traffic| month(operations, stack, traffic);
    let workers = [
        by_load("Lambda (the default)", &|traffic| month(lambda, traffic)),
        by_load("Lambda, with the Cloudflare Worker as the edge", &|traffic| {
            let worker = crate::prices::WORKERS_PLAN.of(1.0) + month::worker_usage(traffic);
            month(lambda, traffic) - month::saved_by_edge(lambda, traffic) + worker
        }),
        by_load("containers on Fargate (`Worker=CPU`)", &|traffic| month(fargate, traffic)),
        by_load("a container on a GPU (`Worker=GPU-only`)", &|traffic| month(gpu, traffic)),
    ];
    let traffic = [
        by_load("results", &|traffic| traffic.results),
        by_load("client tasks, with four results each", &|traffic| traffic.tasks),
        by_load("duels", &|traffic| traffic.duels),
    ];
    let memory = ["Gateway", "Miner", "Dispatch", "Sweeper"]
        .map(|id| format!("{} MB for `{}`", whole(lambda.function(id).memory_mb), id.to_lowercase()));
    let per_million =
        ALL.map(|price| row(price.what, [price.per_million.to_string(), price.page.to_owned()]));
    let for_one = BY_UNIT.map(|price| row(price.what, [price.dollars.to_string(), price.page.to_owned()]));
    let teams = [with_generators, lambda].map(|stack| team::lines(operations, stack));
    let team_totals = teams.each_ref().map(|lines| lines.iter().map(|line| line.dollars).sum::<f64>());
    let team_row =
        |at: usize| row(teams[0][at].what, teams.iter().map(|lines| format!("{:.2}", lines[at].dollars)));
    let team_total = row("**total**", team_totals.map(|dollars| format!("**{dollars:.2}**")));
    let figures = figures(operations, stacks);
    format!(
        include_str!("costs/page.txt"),
        idle = month(lambda, idle),
        ten = month(lambda, ten),
        all = month(lambda, full),
        tasks = million_tasks(operations, lambda),
        workers = workers.concat(),
        traffic = traffic.concat(),
        executions = full.executions(),
        containers = full.containers(),
        bill = bill(operations, lambda, loads),
        chain = month(with_chain, full) - month(lambda, full),
        weights = month(with_weights, full) - month(with_chain, full),
        idle_miner = idle_miner(operations, lambda),
        waiting = waiting::week(operations, lambda),
        hosted_team = team_totals[0],
        team = team_totals[1],
        team_bill = (0..teams[0].len()).map(team_row).chain([team_total]).collect::<String>(),
        generators_idle = figures["idle_generators"],
        generators_objects = figures["objects_from_generators"],
        generators_steps = generators::steps_per_object(),
        hosted_idle = month(with_generators, idle),
        hosted_objects =
            figures["objects_from_generators"] + figures["objects_scored"] + figures["objects_archived"],
        front = month::front(front),
        prompts = figures["idle_prompts"],
        model_wait = lambda.function("Scorer").busy(full.pairs()),
        duelist = month(with_model, idle) - month(fargate, idle),
        pairs = whole(full.pairs()),
        memory = memory.join(", "),
        million = million::table(operations, lambda),
        operations = operations.iter().map(operation_row).collect::<String>(),
        per_million = per_million.concat(),
        for_one = for_one.concat(),
    )
}

/// The rows of a month's bill, with a column for each load.
fn bill(operations: &[Operation], stack: &Stack, loads: [Traffic; 3]) -> String {
    let bills = loads.map(|traffic| month::lines(operations, stack, traffic));
    let line = |at: usize| row(&bills[0][at].0, bills.iter().map(|bill| format!("{:.2}", bill[at].1)));
    let totals = loads.map(|traffic| format!("**{:.2}**", month(operations, stack, traffic)));
    (0..bills[0].len()).map(line).chain([row("**total**", totals)]).collect()
}

fn operation_row(operation: &Operation) -> String {
    let Operation { name, write_units, read_units, s3_puts, s3_gets, sqs_requests, .. } = operation;
    let (calls, dollars) = (operation.calls(), operation.per_million());
    format!(
        "| {name} | {calls} | {write_units} | {read_units} | {s3_puts} | {s3_gets} | {sqs_requests} | {dollars:.2} |\n"
    )
}
