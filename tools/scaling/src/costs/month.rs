//! The whole bill of a month. Its assumptions are named in `page.txt`.

use sn17_core::health::PERIOD_SECS;
use sn17_core::policy::{OnDemandRules, Policy};

use super::million::{self, COPIES, STATUSES, million_tasks};
use super::stack::{Machine, Stack};
use super::{Operation, VERDICT_MS, find, float, per_million, seconds};
use crate::prices::{self, HOURS, READ_UNIT, S3_GET, S3_PUT, SQS_REQUEST, WRITE_UNIT};

pub(super) const SECS: f64 = HOURS * 3600.0;
pub(super) const DAYS: f64 = HOURS / 24.0;
/// The share of results that are for clients' tasks.
pub(super) const CLIENTS_SHARE: f64 = 0.1;

/// Gigabytes of a splat (the size of a real result of 404-GEN), of its four pictures together, and of the one that a duel's record keeps.
const SPLAT_GB: f64 = 3.5e-3;
const PICTURES_GB: f64 = 1e-3;
const GRID_GB: f64 = 0.5e-3;
const MODELS_GB: f64 = 0.904;
/// What a result leaves in the table, on average over a month: its submission, and its part of a history or of a duel.
const ITEMS_GB: f64 = 1.5e-6;
/// A line in the log; and the three that Lambda writes about an invocation.
pub(super) const LINE_GB: f64 = 0.5e-6;
pub(super) const INVOCATION_LINES_GB: f64 = 0.35e-6;
/// An answer with its headers, unless it is a splat.
const ANSWER_GB: f64 = 2e-6;

/// Seconds for which the scoring function is busy with a submission, and with a cold start.
pub(super) const FUNCTION_SECS: f64 = 1.8;
pub(super) const COLD_SECS: f64 = 20.0;
/// Cold starts of each execution in an hour.
pub(super) const COLD_STARTS: f64 = 0.5;
/// Seconds for which a container on Fargate is busy with a submission, and the share of its time that it can be busy.
pub(super) const FARGATE_SECS: f64 = 1.1;
pub(super) const BUSY_SHARE: f64 = 0.7;
/// Seconds for which either is busy with a comparison. The built-in judge reads stored rankings, and runs no model.
pub(super) const PAIR_SECS: f64 = 0.2;
/// Seconds of a sweep, and of a question to the chain.
const SWEEP_SECS: f64 = 0.3;
const CHAIN_SECS: f64 = 2.0;
/// Seconds of a run of the function `prompts`, on average. Most runs find nothing to do, and the others wait for models.
const PROMPTS_SECS: f64 = 3.0;
/// Milliseconds of CPU time that the Worker spends on a submission, and on any other request.
const WORKER_SUBMISSION_MS: f64 = 200.0;
const WORKER_REQUEST_MS: f64 = 10.0;

/// What a sweep reads for three hosted generators: their records, and one empty page of each queue's four shards.
const GENERATORS_READ_UNITS: f64 = 2.0 + 12.0 * 0.5;

/// A miner's session, its last 48 duels and one submission.
const FEEDBACK_READ_UNITS: f64 = 4.0;

/// Requests in a minute: of Lambda's five pollers, which wait 20 s each; of a container's two loops, which wait 1 s.
const FUNCTION_POLLS: f64 = 15.0;
const CONTAINER_POLLS: f64 = 120.0;
/// The functions' own metrics: four for each of the five routes that the tasks take.
pub(super) const ROUTE_METRICS: f64 = 20.0;
/// The metrics of Container Insights for a cluster, and for each service with its task definition.
const CLUSTER_METRICS: f64 = 8.0;
const SERVICE_METRICS: f64 = 17.0;

/// What happens in a month.
#[derive(Clone, Copy, Debug)]
pub struct Traffic {
    pub(super) miners: f64,
    pub(super) results: f64,
    /// Clients' tasks.
    pub(super) tasks: f64,
    pub(super) duels: f64,
}

impl Traffic {
    /// Each miner hands in a result as often as the default policy lets it.
    pub fn of(miners: u16) -> Self {
        let Policy { miners: rules, duels, .. } = Policy::default();
        let results = f64::from(miners) * SECS / seconds(rules.cooldown_secs * 1000);
        let fought = results / 2.0 * f64::from(duels.few_miners.tasks_percent) / 100.0;
        Self {
            miners: miners.into(),
            results,
            tasks: results * CLIENTS_SHARE / COPIES,
            duels: fought.min(f64::from(duels.per_minute) * SECS / 60.0),
        }
    }

    fn synthetic(self) -> f64 {
        self.results - COPIES * self.tasks - 2.0 * self.duels
    }

    /// Pairs that are judged.
    pub(super) fn pairs(self) -> f64 {
        self.duels + (COPIES - 1.0) * self.tasks
    }

    /// Seconds of scoring and judging, if a submission takes so many.
    fn busy_secs(self, submission_secs: f64) -> f64 {
        self.results * submission_secs + self.pairs() * PAIR_SECS
    }

    /// A result takes a pull, a submission, and a request for verdicts and duels.
    fn requests(self) -> f64 {
        3.0 * self.results + (STATUSES + 2.0) * self.tasks
    }

    /// How many executions of the scoring function the submissions keep busy on average.
    pub(super) fn executions(self) -> f64 {
        self.results * FUNCTION_SECS / SECS
    }

    /// How many containers on Fargate keep up with it.
    pub(super) fn containers(self) -> f64 {
        (self.busy_secs(FARGATE_SECS) / (SECS * BUSY_SHARE)).ceil()
    }
}

/// Dollars for a month.
pub fn month(operations: &[Operation], stack: &Stack, traffic: Traffic) -> f64 {
    lines(operations, stack, traffic).iter().map(|(_, dollars)| dollars).sum()
}

/// What is paid for, and its dollars.
pub(super) fn lines(operations: &[Operation], stack: &Stack, traffic: Traffic) -> Vec<(String, f64)> {
    let Stack { alarms, secrets, polled_queues, .. } = stack;
    let [tasks, synthetic, duels] = requests(operations, stack, traffic);
    vec![
        (format!("{alarms} alarms"), prices::ALARM.of(*alarms)),
        ("the dashboard".to_owned(), prices::DASHBOARD.of(stack.dashboards)),
        (format!("{secrets} secrets, and the table's key in KMS"), secrets_and_key(stack)),
        (
            format!("polling {polled_queues} queues"),
            SQS_REQUEST.of(polled_queues * FUNCTION_POLLS * SECS / 60.0),
        ),
        ("scheduled sweeps and leaderboard updates".to_owned(), schedules(operations, stack, traffic)),
        ("metrics".to_owned(), metrics(stack, traffic)),
        ("logs, including traces".to_owned(), logs(stack, traffic)),
        (
            "storage: blobs and their versions, models, the table and its backup".to_owned(),
            storage(stack, traffic),
        ),
        ("CloudFront: requests, uploads and downloads".to_owned(), cloudfront(traffic)),
        ("[client tasks](#a-million-tasks) and comparisons of their results".to_owned(), tasks),
        ("synthetic tasks".to_owned(), synthetic),
        ("duels".to_owned(), duels),
        ("miners' requests for late verdicts and duels".to_owned(), feedback(operations, stack, traffic)),
        ("duplicate detection".to_owned(), repeats(operations, traffic)),
        ("scoring and judging".to_owned(), scoring(stack, traffic) + machines(stack, traffic)),
    ]
}

/// DynamoDB asks KMS for the table's key every five minutes for each caller: a function, or a kind of container.
fn secrets_and_key(stack: &Stack) -> f64 {
    let callers = float(stack.functions.len() + stack.services.len());
    prices::SECRET.of(stack.secrets) + prices::KMS_REQUEST.of(callers * SECS / 300.0)
}

fn schedules(operations: &[Operation], stack: &Stack, traffic: Traffic) -> f64 {
    // The operations were measured with five miners, and what they read grows with them.
    let grown = (traffic.miners / 5.0).max(1.0);
    let (sweeper, sweep) = (stack.function("Sweeper"), find(operations, "sweep five miners, nothing is due"));
    // The function itself lists unfinished uploads and the operator's prompts, each for the price of a PUT. It reads the
    // library's index, counts the dead letters and the backlog's two queues, and leaves that in the table. It also
    // counts both clients' queues to find stranded messages.
    let own = S3_PUT.of(2.0) + S3_GET.of(1.0) + SQS_REQUEST.of(5.0) + WRITE_UNIT.of(1.0);
    let standings = per_million(operations, "note the standings of five miners") / 1e6 * grown / 5.0;
    // Each miner's full record of earnings is rewritten once an hour. Their counter is read with the standings, and written hourly.
    let counter = traffic.miners.min(1.0) * (READ_UNIT.of(12.0) + WRITE_UNIT.of(1.0));
    let earnings = (traffic.miners * (READ_UNIT.of(2.0) + WRITE_UNIT.of(5.0)) + counter) / 60.0;
    let a_sweep = sweep.per_million() / 1e6
        + READ_UNIT.of(sweep.read_units * (grown - 1.0))
        + own
        + standings
        + earnings;
    let chain = stack
        .functions
        .get("Chain")
        .map_or(0.0, |chain| chain.scheduled * (chain.invoked(CHAIN_SECS) + READ_UNIT.of(traffic.miners)));
    // It reads the chain too, and has the hotkey's secret, which no template makes.
    let weights = stack.functions.get("Weights").map_or(0.0, |weights| {
        weights.scheduled * weights.invoked(2.0 * CHAIN_SECS) + prices::SECRET.of(1.0)
    });
    // Each sweep reads the switches and the bans, and so does each request of a miner at most.
    let switches_and_bans = READ_UNIT.of(2.0 * (sweeper.scheduled + 2.0 * traffic.results));
    // Each sweep reads the slowdown twice. At most, so do a result's pull, submission and verdict, once each.
    let slowdown = READ_UNIT.of(2.0 * sweeper.scheduled + 3.0 * traffic.results);
    // Each sweep reads the generators' records and looks for an open task. No template makes the secret with their keys.
    let generators = stack
        .functions
        .get("Generator")
        .map_or(0.0, |_| READ_UNIT.of(sweeper.scheduled * GENERATORS_READ_UNITS) + prices::SECRET.of(1.0));
    // Each run reads its budgets, the switches and some miners.
    let prompts = (stack.functions.get("Prompts"))
        .map_or(0.0, |prompts| prompts.scheduled * (prompts.invoked(PROMPTS_SECS) + READ_UNIT.of(20.0)));
    // With containers, each sweep counts four queues twice, and updates the fleet's record.
    let fleet = if stack.services.contains_key("scorer") {
        sweeper.scheduled * (SQS_REQUEST.of(8.0) + READ_UNIT.of(4.0) + WRITE_UNIT.of(1.0))
    } else {
        0.0
    };
    sweeper.scheduled * (a_sweep + sweeper.invoked(SWEEP_SECS))
        + generators
        + prompts
        + fleet
        + weights
        + switches_and_bans
        + slowdown
        + gauges(operations, sweeper.scheduled, traffic)
        + chain
        + prices::SCHEDULED.of(scheduled(stack))
}

/// Each sweep looks for the current period's gauges. A measurement counts the open tasks and four queues, and reads every session.
fn gauges(operations: &[Operation], sweeps: f64, traffic: Traffic) -> f64 {
    let open_tasks = per_million(operations, "refresh the hints, 4 shards") / 1e6;
    let measurement =
        open_tasks + SQS_REQUEST.of(4.0) + READ_UNIT.of(3.0 + traffic.miners) + WRITE_UNIT.of(1.0);
    READ_UNIT.of(sweeps) + SECS / seconds(PERIOD_SECS * 1000) * measurement
}

/// `PullVerdicts` costs as much as a pull that changes nothing, and also reads the miner's duels.
fn feedback(operations: &[Operation], stack: &Stack, traffic: Traffic) -> f64 {
    let [pulls, _] = million::miner(stack);
    let request = (pulls + per_million(operations, "pull again with a task in hand")) / 1e6;
    traffic.results * (request + READ_UNIT.of(FEEDBACK_READ_UNITS))
}

fn scheduled(stack: &Stack) -> f64 {
    stack.functions.values().map(|function| function.scheduled).sum()
}

/// A metric costs only in the hours in which it gets values.
fn metrics(stack: &Stack, traffic: Traffic) -> f64 {
    let routes = if traffic.results > 0.0 { ROUTE_METRICS } else { 0.0 };
    let roster = if stack.functions.contains_key("Chain") { 1.0 } else { 0.0 };
    let services = float(stack.services.len());
    let wanted_workers = if stack.services.contains_key("scorer") { 1.0 } else { 0.0 };
    prices::METRIC.of(routes
        + roster
        + wanted_workers
        + stack.watched_clusters * (CLUSTER_METRICS + services * SERVICE_METRICS))
}

fn logs(stack: &Stack, traffic: Traffic) -> f64 {
    let Traffic { results, tasks, duels, .. } = traffic;
    // Each effect is dispatched, and then handled.
    let effects = results + traffic.pairs() + 2.0 * tasks;
    let invocations = traffic.requests() + 2.0 * effects + scheduled(stack);
    let stages = 3.0 * results + 2.0 * (tasks + duels) + traffic.pairs();
    let lines = traffic.requests() + stages + effects + 6.0 * scheduled(stack);
    let written_gb = lines * LINE_GB + invocations * INVOCATION_LINES_GB;
    prices::LOG_WRITTEN.of(written_gb) + prices::LOG_KEPT.of(written_gb * stack.log_days / DAYS)
}

fn storage(stack: &Stack, traffic: Traffic) -> f64 {
    // S3 deletes at the midnight after a blob's last day.
    let months = |folder: &str| (stack.blob_days[folder] + 0.5) / DAYS;
    let blobs_gb = traffic.results * SPLAT_GB * months("submissions/")
        + (traffic.results - traffic.synthetic()) * PICTURES_GB * months("previews/")
        + 2.0 * traffic.duels * GRID_GB * months("duels/");
    prices::BLOBS_KEPT.of(blobs_gb + MODELS_GB) + prices::TABLE_KEPT.of(traffic.results * ITEMS_GB)
}

fn cloudfront(traffic: Traffic) -> f64 {
    let base64 = 4.0 / 3.0;
    prices::FRONT_REQUEST.of(traffic.requests())
        + prices::UPLOADED.of(traffic.results * SPLAT_GB * base64)
        + prices::DOWNLOADED.of(traffic.tasks * SPLAT_GB + traffic.requests() * ANSWER_GB)
}

/// What the AWS bill falls by if clients and miners connect to an edge. The edge's own downloads from S3 are billed instead.
pub(super) fn saved_by_edge(stack: &Stack, traffic: Traffic) -> f64 {
    let miner_function = million::miner(stack).iter().sum::<f64>() + million::waits(stack, VERDICT_MS);
    cloudfront(traffic) + traffic.results * miner_function / 1e6 - prices::EGRESS.of(traffic.tasks * SPLAT_GB)
}

/// Cloudflare's charges beyond its plan, whose included requests and CPU time are not counted.
pub(super) fn worker_usage(traffic: Traffic) -> f64 {
    let cpu_ms = traffic.results * WORKER_SUBMISSION_MS + traffic.requests() * WORKER_REQUEST_MS;
    prices::WORKER_REQUEST.of(traffic.requests()) + prices::WORKER_CPU_MS.of(cpu_ms)
}

/// What clients' tasks, synthetic tasks and duels cost in requests and in the functions that answer them.
fn requests(operations: &[Operation], stack: &Stack, traffic: Traffic) -> [f64; 3] {
    let of = |names: &[&str]| names.iter().map(|name| per_million(operations, name)).sum::<f64>();
    let (hints, effect) = (of(&["refresh the hints, 4 shards"]), million::effects(stack));
    let a_result = million::miner(stack).iter().sum::<f64>()
        + million::waits(stack, VERDICT_MS)
        + of(&["wait for a verdict, the median"])
        + hints
        + effect;
    // The duel that was measured needed no pictures. A comparison of a client's results costs less than this.
    let a_pair = of(&["judge a duel and publish its record"]) + S3_GET.of(4e6) + effect;
    let a_task = million_tasks(operations, stack) + COPIES * hints + (COPIES - 1.0) * a_pair;
    let synthetic =
        of(&["pull, nothing waits: a synthetic task", "submit, synthetic", "score and settle, synthetic"]);
    let a_duel = of(&[
        "make a duel, and see that no other is due",
        "score and settle, a duel's first side",
        "score and settle, a duel's second side",
    ]) + 2.0 * (of(&["pull, a duel's task", "submit, a duel's task"]) + a_result)
        + a_pair
        + million::counting();
    [traffic.tasks * a_task, traffic.synthetic() * (synthetic + a_result), traffic.duels * a_duel]
        .map(|dollars| dollars / 1e6)
}

fn repeats(operations: &[Operation], traffic: Traffic) -> f64 {
    let with = per_million(operations, "score and settle, synthetic, with the search for repeats");
    traffic.results * (with - per_million(operations, "score and settle, synthetic")) / 1e6
}

pub(super) fn scoring(stack: &Stack, traffic: Traffic) -> f64 {
    let Some(scorer) = stack.functions.get("Scorer").filter(|_| traffic.results > 0.0) else { return 0.0 };
    // One execution more than the submissions keep busy, for the pairs.
    let cold_starts = (traffic.executions().ceil() + 1.0) * HOURS * COLD_STARTS;
    prices::INVOCATION.of(traffic.results + traffic.pairs())
        + scorer.busy(traffic.busy_secs(FUNCTION_SECS) + cold_starts * COLD_SECS)
}

/// The containers that poll a queue.
fn machines(stack: &Stack, traffic: Traffic) -> f64 {
    let dollars = stack.services.iter().map(|(name, service)| {
        let is_scaled = name == "scorer" && matches!(service.machine, Machine::Fargate { .. });
        let containers = service.containers.max(if is_scaled { traffic.containers() } else { 0.0 });
        let on_spot = (containers - 1.0).max(0.0) * service.spot_share;
        (containers - on_spot) * service.machine.a_month()
            + on_spot * service.machine.a_spot_month()
            + containers * polling()
    });
    dollars.fold(0.0, |sum, more| sum + more)
}

/// Dollars for a month of one container's requests to its queues.
pub(super) fn polling() -> f64 {
    SQS_REQUEST.of(CONTAINER_POLLS * SECS / 60.0)
}

/// Dollars for a month of the front, whatever its traffic.
pub(super) fn front(front: &Stack) -> f64 {
    HOURS * (prices::LOAD_BALANCER.of(front.load_balancers) + prices::ADDRESS.of(front.addresses))
        + front.services.values().map(|service| service.containers * service.machine.a_month()).sum::<f64>()
        + prices::ALARM.of(front.alarms)
}

/// Dollars for a month of one miner on demand that gets no task.
pub fn idle_miner(operations: &[Operation], stack: &Stack) -> f64 {
    let (pulls, log_gb) =
        (SECS / seconds(OnDemandRules::default().idle_secs * 1000), LINE_GB + INVOCATION_LINES_GB);
    let a_pull = (per_million(operations, "pull on demand, nothing waits") + million::miner(stack)[0]) / 1e6
        // The switches and the bans.
        + READ_UNIT.of(2.0)
        + prices::FRONT_REQUEST.of(1.0)
        + prices::DOWNLOADED.of(ANSWER_GB)
        + prices::LOG_WRITTEN.of(log_gb)
        + prices::LOG_KEPT.of(log_gb * stack.log_days / DAYS);
    pulls * a_pull + prices::METRIC.of(ROUTE_METRICS / 5.0)
}
