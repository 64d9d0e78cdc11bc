//! The paid jobs that a local network leaves behind when `make` stops it.

use std::sync::Arc;

use sn17_app::{App, Caller};
use sn17_core::TaskId;
use sn17_generator::Generator;
use sn17_miner::link::Link;
use sn17_miner::work;
use sn17_program::terminal::printable;

/// The miners that a `make` command runs.
#[derive(Default)]
pub(super) struct Miners(Vec<Miner>);

struct Miner {
    name: String,
    link: Link,
    generator: Arc<Generator>,
}

impl Miners {
    pub(super) fn add(&mut self, name: &str, link: Link, generator: Arc<Generator>) {
        self.0.push(Miner { name: name.to_owned(), link, generator });
    }

    /// Whether a journal has a call for this task that a service may have charged for.
    pub(super) fn may_have_paid_for(&self, task: &str) -> bool {
        // A journal's name for a task also says which network the task belongs to.
        let is_meant = |known: &String| known.contains(task);
        self.0.iter().any(|Miner { generator, .. }| {
            let has_calls = |known: &String| is_meant(known) && generator.sent_calls(known).all > 0;
            generator.paid_tasks("").iter().any(is_meant) || generator.dormant_tasks("").iter().any(has_calls)
        })
    }

    /// Names the jobs that are open at a service, because nothing fetches them until a network runs again.
    pub(super) async fn warn_of_open_jobs(&self, app: &App, caller: Option<&Caller>) {
        for miner in &self.0 {
            let mut jobs = Vec::new();
            for task in work::tasks_with_open_jobs(&miner.link, &miner.generator) {
                jobs.push(name_of(app, caller, task).await);
            }
            if !jobs.is_empty() {
                eprintln!("{}", printable(&warning(&miner.name, &jobs)));
            }
        }
    }
}

async fn name_of(app: &App, caller: Option<&Caller>, task: TaskId) -> String {
    let details = match caller {
        Some(caller) => app.task_details(caller, task).await.ok().flatten(),
        None => None,
    };
    details.and_then(|details| details.metadata.labels.name).unwrap_or_else(|| format!("task {task}"))
}

fn warning(miner: &str, jobs: &[String]) -> String {
    let count = if jobs.len() == 1 { "1 paid job".to_owned() } else { format!("{} paid jobs", jobs.len()) };
    format!(
        "warning: {miner} has {count} open: {}. A job can expire, at some services after an hour, and must then be paid for \
         again. The next `sn17 make` that waits for this generator fetches the results",
        jobs.join(", ")
    )
}
