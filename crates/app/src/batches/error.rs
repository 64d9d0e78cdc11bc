//! Why a request about a batch is rejected.

use sn17_teams::decisions::batch::submission::RowRejection;

use crate::clients::again::AgainError;
use crate::clients::requests::AddTaskError;
use crate::ports::PortError;

#[derive(Debug, thiserror::Error)]
pub enum BatchError {
    #[error(
        "this network stores no batches, because it has no library: send single tasks, or ask the operator to run \
         `sn17 storage --keep` on an on-demand network"
    )]
    NoLibrary,
    #[error("the network is still cancelling the batch's tasks: retry in a moment")]
    Cancelling,
    /// The field of the request with this name is invalid.
    #[error("{1}")]
    Invalid(&'static str, String),
    #[error(transparent)]
    Rejected(#[from] RowRejection),
    #[error(transparent)]
    Task(#[from] AddTaskError),
    #[error(transparent)]
    Retry(#[from] AgainError),
    #[error(transparent)]
    Port(#[from] PortError),
}
