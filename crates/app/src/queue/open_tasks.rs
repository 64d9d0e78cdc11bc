//! Reads the queues of open tasks as one ordered list.

use std::collections::BTreeMap;

use futures_util::future::try_join_all;
use sn17_core::index::{OpenPosition, OpenQueue};
use sn17_core::ledger::{LoadSpec, OpenPage};
use sn17_core::state::Task;

use crate::App;
use crate::ports::PortResult;

/// One page of each queue, merged.
pub(crate) struct OpenTasks {
    pub(crate) tasks: BTreeMap<OpenPosition, Task>,
    /// The list is complete up to this position, and the next pages start after it. `None` if every queue was read to its end.
    pub(crate) seen_to: Option<OpenPosition>,
    /// The queues that were not read to their end.
    pub(crate) unfinished: Vec<OpenQueue>,
}

pub(crate) async fn open_tasks_after(
    app: &App,
    after: Option<OpenPosition>,
    limit: usize,
) -> PortResult<OpenTasks> {
    read_queues(app, &OpenQueue::ALL, after, limit).await
}

/// Reads each queue separately, because a ledger may limit the number of queries in one read.
pub(super) async fn read_queues(
    app: &App,
    queues: &[OpenQueue],
    after: Option<OpenPosition>,
    limit: usize,
) -> PortResult<OpenTasks> {
    let mut reads = Vec::new();
    for &queue in queues {
        let open_tasks = vec![OpenPage { queue, after, limit }];
        reads.push(app.ports.ledger.read(app.now(), LoadSpec { keys: Vec::new(), open_tasks }));
    }
    let mut tasks = BTreeMap::new();
    let mut ends = Vec::new();
    let mut unfinished = Vec::new();
    for (view, queue) in try_join_all(reads).await?.into_iter().zip(queues) {
        let earlier_ends = ends.len();
        ends.extend(view.seen_to());
        for (_, positions) in view.pages() {
            ends.extend(positions.last().filter(|_| positions.len() >= limit));
            tasks.extend(positions.iter().filter_map(|at| Some((*at, view.task(at.task)?.1.clone()))));
        }
        if ends.len() > earlier_ends {
            unfinished.push(*queue);
        }
    }
    Ok(OpenTasks { tasks, seen_to: ends.into_iter().min(), unfinished })
}
