//! What a million tasks of clients cost in requests and in the time of the functions that answer them.

use super::stack::Stack;
use super::{Operation, VERDICT_MS, per_million, row, seconds};
use crate::prices::{READ_UNIT, SQS_REQUEST, WRITE_UNIT};

/// Miners of a task.
pub(super) const COPIES: f64 = 4.0;
/// Looks at a task's status.
pub(super) const STATUSES: f64 = 20.0;
/// Milliseconds of a submission's longest wait (`Policy`).
const WAIT_MS_MAX: u64 = 25_000;
/// Milliseconds that a function is busy with an `add_task`, which makes three calls to DynamoDB.
const ADD_MS: u64 = 20;
/// The same for a status request, which makes one call.
const STATUS_MS: u64 = 8;
/// The same for a pull, which makes seven calls.
const PULL_MS: u64 = 40;
/// Milliseconds that a function is busy with a submission of 1.5 MB besides its wait.
const SUBMIT_MS: u64 = 200;
/// The memory of `miner` for which [`PULL_MS`] and [`SUBMIT_MS`] hold. Lambda shares out the processor by memory.
const TIMED_MINER_MB: f64 = 512.0;
/// Milliseconds that a function is busy with a result of 1.5 MB.
const RESULT_MS: u64 = 150;
/// Milliseconds that `dispatch` is busy with one record, by itself in its batch.
const DISPATCH_MS: u64 = 10;
/// Milliseconds that `sweeper` is busy with one timer.
const TIMER_MS: u64 = 20;

/// A line of the bill: what, how often for each task, dollars for a million of it.
struct Line {
    what: &'static str,
    times: f64,
    per_million: f64,
}

/// Dollars for a million pulls and for a million submissions without their waits, in the function `miner`. With less memory
/// all of their time is taken to stretch, also that in which the function only waits for AWS.
pub(super) fn miner(stack: &Stack) -> [f64; 2] {
    let miner = stack.function("Miner");
    let slower = (TIMED_MINER_MB / miner.memory_mb).max(1.0);
    [PULL_MS, SUBMIT_MS].map(|ms| 1e6 * miner.invoked(slower * seconds(ms)))
}

/// Dollars for a million waits for a verdict.
pub(super) fn waits(stack: &Stack, ms: u64) -> f64 {
    1e6 * stack.function("Miner").busy(seconds(ms))
}

/// Dollars for a million effects, each dispatched, sent, received and deleted by itself.
pub(super) fn effects(stack: &Stack) -> f64 {
    SQS_REQUEST.of(3e6) + 1e6 * stack.function("Dispatch").invoked(seconds(DISPATCH_MS))
}

/// Dollars for adding a million ended tasks or duels to the operator's history.
pub(super) fn counting() -> f64 {
    READ_UNIT.of(1e6) + WRITE_UNIT.of(1e6)
}

fn lines(operations: &[Operation], stack: &Stack) -> Vec<Line> {
    let line = |what, times, per_million| Line { what, times, per_million };
    let table = |name, times| line(name, times, per_million(operations, name));
    let function = |id, ms| 1e6 * stack.function(id).invoked(seconds(ms));
    let [pulls, submissions] = miner(stack);
    vec![
        table("add_task, a text, with an hourly quota", 1.0),
        table("pull, a client's task", COPIES - 1.0),
        table("pull, the last place of a client's task", 1.0),
        table("submit, a client's task", COPIES),
        table("wait for a verdict, the median", COPIES),
        table("score and settle, a client's first result", 1.0),
        table("score and settle, a client's later result", COPIES - 2.0),
        table("score and settle, a client's last result", 1.0),
        table("review a client's results", 1.0),
        table("status", STATUSES),
        table("result", 1.0),
        line("count the task in the operator's history", 1.0, counting()),
        // A timer of the deadline, one of the first result, and a score for each copy; sent, received, deleted.
        line("SQS: six messages, each sent, received and deleted singly", 18.0, SQS_REQUEST.of(1e6)),
        line("Lambda `gateway`: add_task", 1.0, function("Gateway", ADD_MS)),
        line("Lambda `gateway`: status", STATUSES, function("Gateway", STATUS_MS)),
        line("Lambda `gateway`: result", 1.0, function("Gateway", RESULT_MS)),
        line("Lambda `miner`: PullTask", COPIES, pulls),
        line("Lambda `miner`: SubmitResults without its wait", COPIES, submissions),
        line(
            "Lambda `dispatch`: six stream records, without batching",
            6.0,
            function("Dispatch", DISPATCH_MS),
        ),
        line("Lambda `sweeper`: two timers, without batching", 2.0, function("Sweeper", TIMER_MS)),
    ]
}

/// Dollars for a million tasks, with the median wait for each verdict.
pub fn million_tasks(operations: &[Operation], stack: &Stack) -> f64 {
    let lines = lines(operations, stack);
    lines.iter().map(|line| line.times * line.per_million).sum::<f64>() + COPIES * waits(stack, VERDICT_MS)
}

/// The rows of the bill.
pub(super) fn table(operations: &[Operation], stack: &Stack) -> String {
    let line = |what: &str, times: f64, per_million: f64| {
        row(what, [times.to_string(), format!("{per_million:.2}"), format!("{:.2}", times * per_million)])
    };
    let together = |what: &str, dollars: f64| format!("| **total, {what}** | | | **{dollars:.2}** |\n");
    let (median, longest) = (waits(stack, VERDICT_MS), waits(stack, WAIT_MS_MAX));
    let total = million_tasks(operations, stack);
    let unwaited = total - COPIES * median;
    let mut rows: Vec<String> =
        lines(operations, stack).iter().map(|one| line(one.what, one.times, one.per_million)).collect();
    rows.extend([
        together("without waiting for verdicts", unwaited),
        line(
            &format!("Lambda `miner`: the wait for the verdict, {} s each", seconds(VERDICT_MS)),
            COPIES,
            median,
        ),
        together("with the median wait", total),
        line(
            &format!("Lambda `miner`: the longest wait instead, {} s each", seconds(WAIT_MS_MAX)),
            COPIES,
            longest,
        ),
        together("with the longest wait", unwaited + COPIES * longest),
    ]);
    rows.concat()
}
