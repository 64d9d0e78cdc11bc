//! `sn17-aws pause` and `resume`. The queues' consumers keep running, so no message expires during a pause.

use std::time::{Duration, Instant};

use clap::Args;
use serde_json::json;
use sn17_app::Mode;
use sn17_core::state::Key;
use sn17_deploy::stack::Stack;
use sn17_deploy::target::Target;

use crate::cloud::Cloud;
use crate::table::Table;

/// Longer than a duel of the default policy stays open.
pub(crate) const WAIT_SECS: u64 = 2400;
const POLL_INTERVAL: Duration = Duration::from_secs(3);
/// The functions that requests reach.
const FUNCTIONS: [&str; 2] = ["Gateway", "Miner"];

#[derive(Args, Debug)]
pub(crate) struct PauseArgs {
    #[command(flatten)]
    target: Target,
    /// Seconds to wait for open tasks and duels. Those still open may pass their deadlines.
    #[arg(long, value_name = "SECONDS", default_value_t = WAIT_SECS)]
    wait: u64,
    /// Stop a bill at once: wait for nothing, and let Lambda refuse every request, also downloads and your own.
    #[arg(long, conflicts_with = "wait")]
    hard: bool,
}

pub(crate) fn run(arguments: &PauseArgs) -> anyhow::Result<()> {
    let cloud = &Cloud::open(&arguments.target)?;
    let stack = &cloud.network(&arguments.target.stack)?;
    if arguments.hard {
        FUNCTIONS.into_iter().try_for_each(|function| limit(cloud, stack, function, Some(0)))?;
    } else {
        check_release(stack)?;
    }
    begin(
        cloud,
        &Table::new(cloud, stack.output("TableName")?),
        if arguments.hard { 0 } else { arguments.wait },
    )?;
    println!("{0} is paused, and sets no weights, until `sn17-aws resume --stack {0}`", stack.name);
    Ok(())
}

pub(crate) fn resume(target: &Target) -> anyhow::Result<()> {
    let cloud = &Cloud::open(target)?;
    let stack = &cloud.network(&target.stack)?;
    let table = &Table::new(cloud, stack.output("TableName")?);
    anyhow::ensure!(
        table.mode()? != Mode::Restoring,
        "{} holds half of a restore: run that again",
        stack.name
    );
    end(cloud, stack, table)?;
    println!("{} is running", stack.name);
    Ok(())
}

/// The functions of releases up to 0.4, which lack this parameter, ignore the mode.
pub(crate) fn check_release(stack: &Stack) -> anyhow::Result<()> {
    anyhow::ensure!(
        stack.parameters.contains_key("WeightsVersionKey"),
        "{} cannot be paused yet: deploy this release first",
        stack.name
    );
    Ok(())
}

pub(crate) fn begin(cloud: &Cloud, table: &Table<'_>, wait_secs: u64) -> anyhow::Result<()> {
    let (start, mode) = (Instant::now(), table.mode()?);
    let wait_for = |what: &str, are_submissions: bool| {
        cloud.progress.during("pause", &format!("waiting for {what}"), |state| {
            loop {
                let left = table
                    .unfinished()?
                    .iter()
                    .filter(|key| matches!(key, Key::Submission(..)) == are_submissions)
                    .count();
                if left == 0 || start.elapsed().as_secs() >= wait_secs {
                    return anyhow::Ok(());
                }
                *state.lock() = format!("waiting for {what}: {left}");
                std::thread::sleep(POLL_INTERVAL);
            }
        })
    };
    if mode < Mode::Paused {
        if wait_secs > 0 {
            table.set_mode(Mode::Draining)?;
            wait_for("open tasks and duels", false)?;
        }
        table.set_mode(Mode::Paused)?;
    }
    wait_for("verdicts", true)?;
    if let left @ 1.. = table.unfinished()?.len() {
        cloud.progress.say(
            "warning",
            &format!("tasks, duels and submissions that are still open, and keep their deadlines: {left}"),
        );
    }
    Ok(())
}

pub(crate) fn end(cloud: &Cloud, stack: &Stack, table: &Table<'_>) -> anyhow::Result<()> {
    for function in FUNCTIONS {
        let cap = stack.parameter(&format!("{function}Concurrency")).parse().ok();
        limit(cloud, stack, function, cap.filter(|cap| *cap > 0))?;
    }
    table.set_mode(Mode::Running)
}

fn limit(cloud: &Cloud, stack: &Stack, function: &str, executions: Option<u64>) -> anyhow::Result<()> {
    let name = stack.physical_id(&cloud.account, function)?;
    let (operation, input) = match executions {
        Some(cap) => {
            ("put_function_concurrency", json!({ "FunctionName": name, "ReservedConcurrentExecutions": cap }))
        }
        None => ("delete_function_concurrency", json!({ "FunctionName": name })),
    };
    cloud.account.sdk.call("lambda", operation, input).map(drop)
}
