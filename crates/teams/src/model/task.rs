//! A task with its metadata, which are stored as an item and a record.

pub mod call_limit;
pub mod metadata;
mod migrate;
pub mod results;
pub mod source_mesh;

use sn17_core::TaskId;
use sn17_core::state::Task;

use crate::model::task::metadata::TaskMetadata;

pub use migrate::complete_results;

#[derive(Clone, Debug, PartialEq)]
pub struct TaskWithMetadata {
    pub id: TaskId,
    pub item: Task,
    pub metadata: TaskMetadata,
}
