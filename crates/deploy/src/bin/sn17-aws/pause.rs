//! `sn17-aws pause` and `resume`. The queues' consumers keep running, so no message expires during a pause.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use clap::Args;
use serde_json::json;
use sn17_app::Mode;
use sn17_core::Hotkey;
use sn17_core::state::{Key, Task};
use sn17_deploy::generators::records;
use sn17_deploy::stack::Stack;
use sn17_deploy::target::Target;
use sn17_deploy::upgrade;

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
    /// Seconds to wait for unfinished tasks and duels before pausing. Tasks and duels that do not finish in time may
    /// expire during the pause.
    #[arg(long, value_name = "SECONDS", default_value_t = WAIT_SECS)]
    wait: u64,
    /// Pause immediately to stop runaway costs. Lambda then rejects every request, including downloads and admin
    /// requests.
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
    let table = &Table::new(cloud, stack.output("TableName")?);
    upgrade::keep_paused(&cloud.account, &table.name)?;
    begin(cloud, table, if arguments.hard { 0 } else { arguments.wait })?;
    println!("{0} is paused, and sets no weights, until `sn17-aws resume --stack {0}`", stack.name);
    Ok(())
}

pub(crate) fn resume(target: &Target) -> anyhow::Result<()> {
    let cloud = &Cloud::open(target)?;
    let stack = &cloud.network(&target.stack)?;
    let table = &Table::new(cloud, stack.output("TableName")?);
    anyhow::ensure!(
        table.mode()? != Mode::Restoring,
        "{} has an unfinished restore: run `sn17-aws restore` again",
        stack.name
    );
    upgrade::abandon(&cloud.account, stack)?;
    end(cloud, stack, table)?;
    records::wake(&cloud.account, stack)?;
    println!("{} is running", stack.name);
    Ok(())
}

pub(crate) fn check_release(stack: &Stack) -> anyhow::Result<()> {
    anyhow::ensure!(
        upgrade::can_pause(stack),
        "{} cannot be paused yet: deploy this release first",
        stack.name
    );
    Ok(())
}

pub(crate) fn begin(cloud: &Cloud, table: &Table<'_>, wait_secs: u64) -> anyhow::Result<()> {
    let start = Instant::now();
    let wait_for = |what: &str, count: &dyn Fn() -> anyhow::Result<usize>| {
        cloud.progress.during("pause", &format!("waiting for {what}"), |state| {
            loop {
                let left = count()?;
                if left == 0 || start.elapsed().as_secs() >= wait_secs {
                    return anyhow::Ok(());
                }
                *state.lock() = format!("waiting for {what}: {left}");
                std::thread::sleep(POLL_INTERVAL);
            }
        })
    };
    if table.mode()? < Mode::Paused {
        if wait_secs > 0 {
            table.set_mode(Mode::Draining)?;
            let queue = Queue::read(table, &table.unfinished()?)?;
            wait_for("open tasks and duels", &|| queue.count_awaited(table))?;
        }
        table.set_mode(Mode::Paused)?;
    }
    wait_for("verdicts", &|| Ok(table.unfinished()?.iter().filter(|key| is_submission(key)).count()))?;
    tell_what_is_open(cloud, table)
}

/// The open tasks of a network on demand, at one moment. They have no clock, and working them off may take days.
struct Queue {
    tasks: BTreeSet<Key>,
    /// Those that miners were working on, with these miners.
    in_work: BTreeMap<Key, Vec<Hotkey>>,
}

impl Queue {
    fn read(table: &Table<'_>, unfinished: &[Key]) -> anyhow::Result<Self> {
        let mut queue = Self { tasks: BTreeSet::new(), in_work: BTreeMap::new() };
        for (key, task) in table.tasks(unfinished)? {
            if !task.schedule.is_queued() {
                continue;
            }
            queue.tasks.insert(key);
            let miners: Vec<Hotkey> = miners_at_work(&task).collect();
            if !miners.is_empty() {
                queue.in_work.insert(key, miners);
            }
        }
        Ok(queue)
    }

    /// Counts the open tasks and duels that have a clock, and those of the queue that the same miners still work on. Work that has
    /// begun since is not awaited, since a busy network would never be without.
    fn count_awaited(&self, table: &Table<'_>) -> anyhow::Result<usize> {
        let mut open = table.unfinished()?;
        let with_clock = open.iter().filter(|key| !is_submission(key) && !self.tasks.contains(key)).count();
        open.retain(|key| self.in_work.contains_key(key));
        let is_still_in_work =
            |(key, task): &(Key, Task)| miners_at_work(task).any(|miner| self.in_work[key].contains(&miner));
        Ok(with_clock + table.tasks(&open)?.into_iter().filter(is_still_in_work).count())
    }
}

fn miners_at_work(task: &Task) -> impl Iterator<Item = Hotkey> {
    task.holders.iter().filter(|holder| !holder.finished).map(|holder| holder.hotkey)
}

const fn is_submission(key: &Key) -> bool {
    matches!(key, Key::Submission(..))
}

fn tell_what_is_open(cloud: &Cloud, table: &Table<'_>) -> anyhow::Result<()> {
    let mut open = table.unfinished()?;
    let queue = Queue::read(table, &open)?;
    if !queue.tasks.is_empty() {
        let count = queue.tasks.len();
        cloud.progress.say("pause", &format!("tasks that stay queued, and continue after `resume`: {count}"));
    }
    open.retain(|key| !queue.tasks.contains(key));
    let submissions = open.iter().filter(|key| is_submission(key)).count();
    if submissions > 0 {
        cloud
            .progress
            .say("warning", &format!("submissions that are still open, and being scored: {submissions}"));
    }
    if let left @ 1.. = open.len() - submissions {
        let words = format!("tasks and duels that are still open, and keep their deadlines: {left}");
        cloud.progress.say("warning", &words);
    }
    Ok(())
}

pub(crate) fn end(cloud: &Cloud, stack: &Stack, table: &Table<'_>) -> anyhow::Result<()> {
    for function in FUNCTIONS {
        let cap = stack.parameter(&format!("{function}Concurrency")).parse().ok();
        limit(cloud, stack, function, cap.filter(|cap| *cap > 0))?;
    }
    table.note_restart()?;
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
