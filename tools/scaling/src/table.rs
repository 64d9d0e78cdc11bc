//! What was found as text.

use std::fmt::Write as _;

use sn17_aws::ledger::pages::QUERIES_MAX;
use sn17_aws::ledger::quota::PARTS;

use crate::gateways::{GRANTED_MIN, QUOTA_LIMIT};
use crate::load::{ADD_MS, API_KEYS, CALL_MS, INDEX_MS, MINERS, PULL_MS, STATUS_MS};
use crate::meter::Kind;
use crate::prices::table_per_day;
use crate::report::{PARTITION_READS_MAX, PARTITION_WRITES_MAX, Report, TABLE_UNITS_MAX};
use crate::trials::Trials;

/// A row of a table in Markdown.
fn row(text: &mut String, cells: &[String]) {
    writeln!(text, "| {} |", cells.join(" | ")).expect("a string takes everything");
}

fn whole(number: f64) -> String {
    format!("{number:.0}")
}

fn name(kind: Kind, report: &Report) -> String {
    let shards = report.shards;
    match kind {
        Kind::BusiestApiKey => "`K#…` of the key with a tenth of the traffic".to_owned(),
        Kind::ApiKey => "`K#…` of every other key".to_owned(),
        Kind::BusiestQuota => format!("`W#…` of the key with a tenth of the traffic: quota in {PARTS} parts"),
        Kind::Quota => format!("`W#…` of every other key: quota in {PARTS} parts"),
        Kind::Nonce => "`N#…`: nonces".to_owned(),
        Kind::Miner => "`M#…`: sessions".to_owned(),
        Kind::Task => "`T#…`: tasks".to_owned(),
        Kind::Hints => "`X#hints`: hints and their lease".to_owned(),
        Kind::OpenAnyone => format!("`o#…` of `open`: {shards} shards"),
        Kind::OpenStrong => format!("`s#…` of `open`: {shards} shards"),
        Kind::OpenSurplus => format!("`u#…` of `open`: {shards} shards"),
        Kind::Due => format!("`d#…` of `due`: {shards} shards"),
    }
}

/// Whether a bound holds, in words.
const fn verdict(holds: bool) -> &'static str {
    if holds { "holds" } else { "**broken**" }
}

pub fn document(trials: &Trials) -> String {
    let mut text = head(trials);
    search(&mut text, trials);
    for report in &trials.loads {
        load(&mut text, report);
    }
    bursts(&mut text, trials);
    quotas(&mut text, trials);
    idle(&mut text, trials);
    text.push_str(RACE);
    text.push_str(FOOT);
    text
}

fn head(trials: &Trials) -> String {
    let shards = trials.shards;
    let per_day =
        trials.loads.iter().map(Report::per_sec).map(|(writes, reads)| table_per_day(writes, reads));
    let dollars = per_day.fold(0.0, f64::max) / 1000.0;
    format!(
        "\
# Load on DynamoDB's partition keys

* Keep the default of 4 `Shards` up to 240 tasks a second. At 420, take 16.
* [More shards than needed](#more-shards-than-the-load-needs) make tasks wait longer, and cost more while idle.
* 100,000 tasks a second need **{shards} shards**, and [higher quotas](#what-it-would-take) from AWS.
* The table then costs about **${dollars:.0},000 a day**.
* All of this is simulated; none of it has run on AWS.

## Method

`SN17_WRITE_DOCS=1 cargo test -p sn17-scaling scaling -- --ignored`
writes this page; with `SN17_FULL=1` instead, that test fails if the page is out of date. `cargo run -p sn17-scaling --release -- --full`
simulates the same loads for longer, prints this page and writes `target/report/scaling.json`.

The figures come from a simulation in virtual time, which is the same on every machine and begins at a full hour. It runs the
program's own code for the decision on a pull, for shards, [hints](adr/0010-sharded-queue.md) and quotas, and for the write and read
request units (WRU, RRU) of each call. The rest is a model:

* A call to the table takes {CALL_MS} ms, and indexes follow after {INDEX_MS} ms. Writes conflict by revision.
* A partition takes {PARTITION_WRITES_MAX} WRU and {PARTITION_READS_MAX} RRU a second.
* Each process serves one request at a time, as on Lambda: {ADD_MS} ms for an add_task, {STATUS_MS} ms for a status, {PULL_MS} ms for a pull.
  There are as many processes as the requests keep busy, and each request goes to a random one.

Each second the load has 100,000 add_task, 400,000 status reads, and 2,000 pulls by {MINERS} miners that may take a task each time. One
API key sends a tenth of the clients' requests, and {API_KEYS} others share the rest. The load leaves out:

* submissions and their verdicts (see [costs](costs.md)), whose partition keys are tasks and miners;
* requests with an `Idempotency-Key`, which write one more item under a partition key of its own;
* rate limits, which are counted in memory;
* the table's stream. It has a shard for each partition, so the same limits hold for it. Each add_task makes one record.

**{shards} shards** is the least power of two with which no partition key of the indexes `open` and `due` gets too busy.

"
    )
}

fn search(text: &mut String, trials: &Trials) {
    text.push_str(
        "## Shards\n\nAfter ten minutes of the load as many tasks end as arrive. Each puts one entry and deletes one in both \
         indexes.\n\n| shards | WRU of the busiest shard in its busiest second | RRU | |\n| --- | --- | --- | --- |\n",
    );
    for report in &trials.search {
        let (writes, reads) = report.shard_peaks();
        let holds = writes < PARTITION_WRITES_MAX && reads < PARTITION_READS_MAX;
        row(text, &[report.shards.to_string(), whole(writes), whole(reads), verdict(holds).to_owned()]);
    }
}

fn load(text: &mut String, report: &Report) {
    let load = &report.load;
    writeln!(
        text,
        "\n## Load: {} ({} shards)\n\n{} add_task, {} status reads and {} pulls a second; {} gateway and {} miner processes; \
         {} s.\n\n| partition key | WRU/s of the busiest | RRU/s of the busiest | WRU/s of all | RRU/s of all | |\n\
         | --- | --- | --- | --- | --- | --- |",
        load.name,
        report.shards,
        load.adds_per_sec,
        load.adds_per_sec * load.statuses_per_add,
        load.pulls_per_sec,
        report.gateways,
        report.miner_processes,
        load.millis / 1000,
    )
    .expect("a string takes everything");
    let too_busy = report.too_busy();
    for (kind, consumed) in &report.kinds {
        row(
            text,
            &[
                name(*kind, report),
                whole(consumed.write_peak),
                whole(consumed.read_peak),
                whole(consumed.write_per_sec),
                whole(consumed.read_per_sec),
                verdict(!too_busy.contains(kind)).to_owned(),
            ],
        );
    }
    let (writes, reads) = report.per_sec();
    let is_allowed = writes <= TABLE_UNITS_MAX && reads <= TABLE_UNITS_MAX;
    writeln!(
        text,
        "| **table and indexes together** | | | **{writes:.0}** | **{reads:.0}** | {} |\n\n\
         That is ${:.0} a day.\n\n{}",
        if is_allowed {
            "within an account's 40,000 of each"
        } else {
            "**beyond an account's 40,000 of each**"
        },
        table_per_day(writes, reads),
        pulls(report),
    )
    .expect("a string takes everything");
}

fn pulls(report: &Report) -> String {
    let (pulls, waits, hints) = (&report.pulls, &report.waits, &report.hints);
    let total: u64 = pulls.queries.iter().sum();
    let share = |part: u64, whole: u64| 100.0 * count(part) / count(whole.max(1));
    let queries: Vec<String> = pulls
        .queries
        .iter()
        .enumerate()
        .map(|(queries, times)| format!("{queries}: {:.1} %", share(*times, total)))
        .collect();
    let (least, most) =
        (pulls.by_shard.iter().min().unwrap_or(&0), pulls.by_shard.iter().max().unwrap_or(&0));
    format!(
        "| pulls and hints | result |\n\
         | --- | --- |\n\
         | share of pulls, by their number of queries | {} |\n\
         | most queries of one pull | {} ({}) |\n\
         | pulls that brought a client's task | {:.1} % |\n\
         | commits of those that lost a race | {:.1} % |\n\
         | pulls that lost every race | {} |\n\
         | extra age of the oldest waiting task, against one unsharded queue | {} ms ({}) |\n\
         | age of assigned tasks, median and 99th percentile | {} and {} ms |\n\
         | the same in one unsharded queue | {} and {} ms |\n\
         | tasks assigned from each shard | {least} to {most} |\n\
         | largest size of the hints | {} bytes |\n\
         | reads and refreshes of the hints | {} and {} |\n\
         | refused leases for a refresh, at one WRU each | {} |\n\
         | RRU for reading the shards' heads, and for counting | {:.0} and {:.0} |",
        queries.join(", "),
        report.queries_max(),
        verdict(report.queries_max() <= QUERIES_MAX),
        share(pulls.organic, total),
        share(pulls.conflicts, pulls.commits),
        pulls.given_up,
        waits.excess_ms,
        verdict(waits.excess_ms <= crate::trials::EXCESS_MS_MAX),
        waits.sharded_median_ms,
        waits.sharded_p99_ms,
        waits.unsharded_median_ms,
        waits.unsharded_p99_ms,
        hints.bytes_max,
        hints.reads,
        hints.refreshes,
        hints.lease_tries.saturating_sub(hints.refreshes),
        hints.head_units,
        hints.count_units,
    )
}

#[expect(clippy::cast_precision_loss, reason = "counts far below 2^52")]
const fn count(number: u64) -> f64 {
    number as f64
}

fn bursts(text: &mut String, trials: &Trials) {
    text.push_str(
        "\n## More shards than the load needs\n\nTasks arrive in bursts, and 2,000 pulls a second can take about 480 of them, so the queues \
         fill and empty. With many shards each holds few tasks, the hints lead many pulls to the same ones, and some come \
         away with a synthetic task while clients' tasks wait. With few shards, miners compete for the first tasks of each. Waits are in \
         milliseconds.\n\n\
         | tasks a second | shards | oldest task older than unsharded by | | wait, median and 99 % | unsharded | pulls with a \
         client's task | commits that lost a race | pulls that lost all | queries a pull | RRU/s of the busiest task |\n\
         | --- | --- | --- | --- | --- | --- | --- | --- | --- | --- | --- |\n",
    );
    for report in &trials.bursts {
        let (pulls, waits) = (&report.pulls, &report.waits);
        let total: u64 = pulls.queries.iter().sum();
        let queries: u64 = (0..).zip(&pulls.queries).map(|(queries, times)| queries * times).sum();
        let percent = |part: u64, whole: u64| format!("{:.0} %", 100.0 * count(part) / count(whole.max(1)));
        let busiest = report.kinds.get(&Kind::Task).map_or(0.0, |task| task.read_peak);
        row(
            text,
            &[
                report.load.adds_per_sec.to_string(),
                report.shards.to_string(),
                waits.excess_ms.to_string(),
                verdict(waits.excess_ms <= crate::trials::EXCESS_MS_MAX).to_owned(),
                format!("{}, {}", waits.sharded_median_ms, waits.sharded_p99_ms),
                format!("{}, {}", waits.unsharded_median_ms, waits.unsharded_p99_ms),
                percent(pulls.organic, total),
                percent(pulls.conflicts, pulls.commits),
                pulls.given_up.to_string(),
                format!("{:.1}", count(queries) / count(total.max(1))),
                whole(busiest),
            ],
        );
    }
}

fn quotas(text: &mut String, trials: &Trials) {
    writeln!(
        text,
        "\n## Quotas\n\nA window is counted in {PARTS} parts. A process leases what it uses in a few seconds, at most a thousandth of \
         what is left of the window, and what it does not use is lost to the window. Here a key uses its whole hourly limit of \
         {QUOTA_LIMIT}, evenly over the hour, at random processes, and then asks for one more minute:\n\n\
         | processes | granted by the end of the hour | and after the minute | writes | of one part in one second, at most | |\n\
         | --- | --- | --- | --- | --- | --- |"
    )
    .expect("a string takes everything");
    for hour in &trials.quota_hours {
        let holds = hour.granted > GRANTED_MIN && hour.write_peak < PARTITION_WRITES_MAX;
        row(
            text,
            &[
                hour.processes.to_string(),
                format!("{:.2} %", 100.0 * hour.granted),
                format!("{:.2} %", 100.0 * hour.granted_after),
                hour.writes.to_string(),
                whole(hour.write_peak),
                verdict(holds).to_owned(),
            ],
        );
    }
}

fn idle(text: &mut String, trials: &Trials) {
    writeln!(
        text,
        "\n## An empty network\n\n{MINERS} miners pull and each gets a synthetic task. No pull makes a query, since the hints say that nothing waits. \
         Each pull writes its nonce, and reads and writes its session. The other units are for refreshing the \
         hints.\n\n| shards | a miner pulls every | queries a pull | RRU/s | of them for the hints | WRU/s | $ a day |\n\
         | --- | --- | --- | --- | --- | --- | --- |"
    )
    .expect("a string takes everything");
    for report in &trials.idle {
        let (writes, reads) = report.per_sec();
        let secs = count(report.load.millis) / 1000.0;
        let of_hints = report.hints.head_units + report.hints.count_units;
        let item = report.kinds.get(&Kind::Hints).map_or(0.0, |hints| hints.read_per_sec);
        let pulls: u64 = report.pulls.queries.iter().sum();
        let queries: u64 = (0..).zip(&report.pulls.queries).map(|(queries, times)| queries * times).sum();
        row(
            text,
            &[
                report.shards.to_string(),
                format!("{} s", u64::from(MINERS) / report.load.pulls_per_sec.max(1)),
                format!("{:.2}", count(queries) / count(pulls.max(1))),
                format!("{reads:.1}"),
                format!("{:.1}", of_hints / secs + item),
                format!("{writes:.1}"),
                format!("{:.2}", table_per_day(writes, reads)),
            ],
        );
    }
}

const RACE: &str = "
## Contention on an emulator

This is a measurement, not a simulation. 64 miners, each with its own instance of the ledger, compete for 10,000 tasks in four
shards of dynoxide, an emulator of DynamoDB. Each miner gives its task back at once and pulls again. A task goes to one miner, and
to a strong one too if the first was not strong, so the number of assignments varies. The embedded store runs the same test.

```text
SN17_FULL=1 cargo test -p sn17-aws --test contention one_miner -- --nocapture
```

| | DynamoDB's ledger | embedded store |
| --- | --- | --- |
| assignments | 19,988 | 19,999 |
| tasks with too many miners, tasks lost | 0, 0 | 0, 0 |
| commits of pulls that were refused | 40.6 % of 29,447 | none: one at a time |
| commits repeated for each that took effect | 0.68 | |
| commits of tasks given back that were refused | 0.0 % of 20,754 | |
| decisions that lost all of their eight tries | 78 | |
| queries a pull, mean and most | 1.31, 4 | |
| calls to the table, hints included | 284,184 | |
";

const FOOT: &str = "
## What it would take

Besides enough shards, this load needs higher quotas. An account allows a table 40,000 units of either kind a second, and Lambda
1,000 concurrent executions, or [fewer while it is new](../infra/README.md#a-new-account). A new on-demand table takes 4,000 writes and
12,000 reads a second until it has grown. The default policy would refuse the load too: it reaches a million open tasks in ten seconds.
";
