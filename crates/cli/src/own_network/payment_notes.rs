//! What `make` says about the payments of its own network, beyond those for the command's own tasks.

use sn17_app::{App, Caller};
use sn17_client::make::local::COUNTED_TASKS_MAX;
use sn17_core::TaskId;
use sn17_core::state::TaskState;
use sn17_program::terminal::printable;

use super::miners::Miners;

/// Comes before the plan, whose paid calls cover only the command's own tasks.
pub(super) fn announce_unfinished(count: usize, miners: &Miners) {
    if count == 0 {
        return;
    }
    let bound = if count < COUNTED_TASKS_MAX { "" } else { "at least " };
    let jobs: usize = miners.open_jobs().iter().map(|(_, tasks)| tasks.len()).sum();
    let open =
        if jobs == 0 { String::new() } else { format!(", with {} that can expire", paid("job", jobs)) };
    eprintln!(
        "unfinished tasks of earlier commands: {bound}{count}{open}. Unless this command replaces them, they continue while it \
         waits for a task, and a hosted generator charges for them too. `sn17 batches cancel` in another terminal withdraws a list"
    );
}

/// For a network that has also worked for other commands, whose calls are in no summary of this command.
pub(super) fn tell_total(miners: &Miners) {
    let calls = miners.calls_made() as usize;
    if calls > 0 {
        eprintln!(
            "the local network has made {} during this command, for all tasks together",
            paid("call", calls)
        );
    }
}

/// Nothing fetches these jobs until a network runs again.
pub(super) async fn warn_of_open_jobs(miners: &Miners, app: &App, caller: &Caller) {
    for (miner, tasks) in miners.open_jobs() {
        let mut names = Vec::new();
        for task in tasks {
            names.extend(name_if_wanted(app, caller, task).await);
        }
        if !names.is_empty() {
            let warning = format!(
                "warning: {miner} has {} open: {}. A job can expire, at some services after an hour, and must then be paid \
                 for again. The next `sn17 make` that waits for this generator fetches the results",
                paid("job", names.len()),
                names.join(", ")
            );
            eprintln!("{}", printable(&warning));
        }
    }
}

/// `None` for a cancelled task. A task that the caller cannot read is named by its ID.
async fn name_if_wanted(app: &App, caller: &Caller, task: TaskId) -> Option<String> {
    let details = app.task_details(caller, task).await.ok().flatten();
    let is_cancelled =
        details.as_ref().is_some_and(|details| matches!(details.task.state, TaskState::Cancelled { .. }));
    let name = details.and_then(|details| details.metadata.labels.name);
    (!is_cancelled).then(|| name.unwrap_or_else(|| format!("task {task}")))
}

fn paid(noun: &str, count: usize) -> String {
    format!("{count} paid {noun}{}", if count == 1 { "" } else { "s" })
}
