//! A task with its metadata, which are stored as an item and a record.

mod migrate;

use sn17_core::TaskId;
use sn17_core::state::Task;
use sn17_core::task::metadata::TaskMetadata;

pub use migrate::complete_results;

#[derive(Clone, Debug, PartialEq)]
pub struct TaskWithMetadata {
    pub id: TaskId,
    pub item: Task,
    pub metadata: TaskMetadata,
}
