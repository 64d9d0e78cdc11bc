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
        Kind::BusiestApiKey => "`K#…`: the busiest API key".to_owned(),
        Kind::ApiKey => "`K#…`: other API keys".to_owned(),
        Kind::BusiestQuota => format!("`W#…`: the {PARTS} quota counters of the busiest API key"),
        Kind::Quota => format!("`W#…`: the {PARTS} quota counters of each other API key"),
        Kind::Nonce => "`N#…`: nonces".to_owned(),
        Kind::Miner => "`M#…`: miner sessions".to_owned(),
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
    if holds { "met" } else { "**not met**" }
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
# Scaling on DynamoDB

DynamoDB limits the throughput of each partition key, so sn17 splits its task queue into *shards*. This page helps you choose the
stack's `Shards` parameter. The figures come from a simulation and an emulator, not from real AWS.

* Keep the default of 4 shards for up to 240 tasks per second. Use 16 shards for 420 tasks per second.
* [Too many shards](#more-shards-than-the-load-needs) make tasks wait longer, and raise the cost of an idle network.
* A load of 100,000 tasks per second needs **{shards} shards** and [higher AWS quotas](#aws-quotas).
* At 100,000 tasks per second, the DynamoDB table costs about **${dollars:.0},000 a day**.

## Method

`SN17_WRITE_DOCS=1 cargo test -p sn17-scaling scaling -- --ignored` generates this page. With `SN17_FULL=1` instead, the test fails
if the page is out of date. `cargo run -p sn17-scaling --release -- --full` simulates the same loads for longer, prints the page and
writes `target/report/scaling.json`.

This page uses the following terms:

* A *pull* is a miner's request for a task.
* The [*hints*](../internals/adr/0010-sharded-queue.md) are one DynamoDB item that records the oldest queued task of each shard. A pull uses the
  hints to choose which shards to query.
* *WRU* and *RRU* are DynamoDB's write and read request units.
* The DynamoDB table's `open` index holds the task queue, and its `due` index holds the tasks' deadlines.

The simulation uses a virtual clock that starts on the hour, so the results are the same on every machine. It runs the production
code for task assignment, sharding, hints, quotas and counting request units. Everything else is modelled:

* A DynamoDB call takes {CALL_MS} ms, and indexes lag {INDEX_MS} ms behind the table. A write fails if the item changed after it was read.
* A partition supports {PARTITION_WRITES_MAX} WRU and {PARTITION_READS_MAX} RRU per second.
* Each process serves one request at a time, as on Lambda. `add_task` takes {ADD_MS} ms, a status read {STATUS_MS} ms, and a pull {PULL_MS} ms.
* The simulation runs as many processes as the load needs, and each request goes to a random process.

The peak load, called *flood* below, is 100,000 `add_task` requests, 400,000 status reads and 2,000 pulls per second. The pulls come
from {MINERS} miners with no cooldown. One API key sends a tenth of the client requests, and {API_KEYS} other keys share the rest.
The simulation omits four things:

* Submissions and their verdicts are not simulated (see [the cost model](cost-model.md)). They write to a separate partition key per task or miner.
* No simulated request has an `Idempotency-Key`. Such a request writes one extra item under a separate partition key.
* Rate limits are not simulated, because they are counted in memory.
* The DynamoDB stream is not simulated. The stream gets one record per `add_task`. DynamoDB partitions the stream like the table,
  so the table's throughput limits also apply to the stream.

At peak load, **{shards} shards** is the smallest power of two that avoids throttling in the `open` and `due` indexes.

"
    )
}

fn search(text: &mut String, trials: &Trials) {
    text.push_str(
        "## Shards\n\nAfter ten minutes at peak load, tasks end at the same rate as they arrive.\n\
         Each task adds one entry to the `open` index and one to the `due` index. Both entries are deleted later.\n\n\
         | shards | peak WRU/s of the busiest shard | peak RRU/s | partition limit |\n| --- | --- | --- | --- |\n",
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
        "\n## Load: {} ({} shards)\n\nThe load is {} `add_task` requests, {} status reads and {} pulls per second.\n\
         The simulation runs {} gateway processes and {} miner processes for {} s.\n\n\
         | partition key | WRU/s, busiest key | RRU/s, busiest key | total WRU/s | total RRU/s | limit |\n\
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
        "| **total for table and indexes** | | | **{writes:.0}** | **{reads:.0}** | {} |\n\n\
         At the simulated request rates, the DynamoDB table costs ${:.0} a day.\n\n{}",
        if is_allowed {
            "within the default quota of 40,000"
        } else {
            "**above the default quota of 40,000**"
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
         | share of pulls by number of index queries | {} |\n\
         | maximum queries per pull (limit) | {} ({}) |\n\
         | pulls that received a client task | {:.1} % |\n\
         | assignment commits with a write conflict | {:.1} % |\n\
         | pulls with a conflict on every attempt | {} |\n\
         | extra wait of the oldest task, compared with an unsharded queue (limit) | {} ms ({}) |\n\
         | age of assigned tasks, median and 99th percentile | {} and {} ms |\n\
         | the same ages in an unsharded queue | {} and {} ms |\n\
         | tasks assigned from each shard | {least} to {most} |\n\
         | maximum size of the hints item | {} bytes |\n\
         | reads and refreshes of the hints | {} and {} |\n\
         | failed attempts to lock the hints for a refresh, at one WRU each | {} |\n\
         | RRU for reading each shard's oldest task, and for counting tasks | {:.0} and {:.0} |",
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
        "\n## More shards than the load needs\n\nTo compare shard counts, a simulation sends tasks in bursts, so the queue repeatedly fills and drains.\n\
         Miners send 2,000 pulls per second, which is enough for about 480 tasks per second.\n\n\
         With too many shards, each shard holds few tasks, and the queue hints send many miners to the same few shards. Some miners then\n\
         get a synthetic task while client tasks are still queued. With too few shards, miners compete for the first tasks of each shard.\n\n\
         The table's times are in milliseconds. The *extra wait* is how much longer the oldest task waits than in an unsharded queue.\n\n\
         | tasks per second | shards | extra wait | 2 s limit | wait (median, p99) | unsharded wait (median, p99) | pulls with a \
         client task | commits with a conflict | pulls that ran out of retries | queries per pull | RRU/s of the busiest task |\n\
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
        "\n## Quotas\n\nAn API key's quota limits how many tasks the key can create.\n\
         A large quota is split across {PARTS} counters, so that DynamoDB throttles no counter.\n\
         To save writes, each process reserves a few seconds' worth of quota at once, up to a thousandth of the remaining quota.\n\
         Quota that a process reserves but does not use is lost until the next quota period.\n\n\
         In the quota simulation, one API key uses its full hourly quota of {QUOTA_LIMIT} tasks at an even rate, through random processes.\n\
         The key then sends requests for one more minute without a quota reset, to show how much of the quota is still usable.\n\n\
         | processes | quota granted in the hour | after the extra minute | writes | peak writes/s per counter | limits |\n\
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
        "\n## A network without client tasks\n\n\
         In this simulation, {MINERS} miners pull, and each miner gets a synthetic task. The hints show that the queue is empty, so no\n\
         pull queries an index. Each pull writes a nonce, and reads and writes the miner's stored state. The remaining request units are\n\
         spent on refreshing the hints.\n\n\
         | shards | pull interval per miner | queries per pull | RRU/s | RRU/s for hints | WRU/s | $ per day |\n\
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

The contention test measures write conflicts on dynoxide, a DynamoDB emulator. 64 miners compete for 10,000 tasks in four shards.
Each miner uses a separate instance of the storage adapter, returns each task immediately, and pulls again.

The contention test assigns each task to one miner. If that miner is not a *strong* (top-earning) miner, the task is also assigned
to a strong miner, so the number of assignments varies.
For comparison, the test also runs on the embedded store of `sn17 serve`.

```text
SN17_FULL=1 cargo test -p sn17-aws --test contention one_miner -- --nocapture
```

| measurement | DynamoDB emulator | embedded store |
| --- | --- | --- |
| assignments | 19,988 | 19,999 |
| tasks assigned to too many miners | 0 | 0 |
| tasks lost | 0 | 0 |
| conflicts when assigning a task | 40.6 % of 29,447 commits | none (commits are serialised) |
| retries per successful commit | 0.68 | |
| conflicts when returning a task | 0.0 % of 20,754 commits | |
| transactions that failed all eight attempts | 78 | |
| mean queries per pull | 1.31 | |
| maximum queries per pull | 4 | |
| DynamoDB calls, including hints | 284,184 | |
";

const FOOT: &str = "
## AWS quotas

Even with enough shards, 100,000 tasks per second exceed these default limits:

* DynamoDB allows each table 40,000 WRU and 40,000 RRU per second.
* A new on-demand DynamoDB table supports 4,000 writes and 12,000 reads per second until it scales up.
* Lambda allows 1,000 concurrent executions, or [fewer in a new account](../operators/aws.md#a-new-account).
* sn17's default policy allows a million open tasks. At 100,000 tasks per second, a network reaches that limit in ten seconds.
";
