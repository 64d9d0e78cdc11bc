//! Reads the queues of open tasks as one line.

use std::collections::BTreeMap;

use futures_util::future::try_join_all;
use sn17_core::index::{OpenPosition, OpenQueue};
use sn17_core::ledger::{LoadSpec, OpenPage};
use sn17_core::state::Task;

use crate::App;
use crate::ports::PortResult;

/// A page of each queue.
pub(super) struct OpenTasks {
    pub(super) tasks: BTreeMap<OpenPosition, Task>,
    /// No task is missing up to here, and the next pages begin behind it. None if all queues were read to their ends.
    pub(super) seen_to: Option<OpenPosition>,
}

/// Each queue is read by itself, since a ledger may limit the queries of one read.
pub(super) async fn open_tasks_after(
    app: &App,
    after: Option<OpenPosition>,
    limit: usize,
) -> PortResult<OpenTasks> {
    let read = |queue| {
        let open_tasks = vec![OpenPage { queue, after, limit }];
        app.ports.ledger.read(app.now(), LoadSpec { keys: Vec::new(), open_tasks })
    };
    let mut tasks = BTreeMap::new();
    let mut ends = Vec::new();
    for view in try_join_all(OpenQueue::ALL.map(read)).await? {
        ends.extend(view.seen_to());
        for (_, positions) in view.pages() {
            ends.extend(positions.last().filter(|_| positions.len() >= limit));
            tasks.extend(positions.iter().filter_map(|at| Some((*at, view.task(at.task)?.1.clone()))));
        }
    }
    Ok(OpenTasks { tasks, seen_to: ends.into_iter().min() })
}
