//! The use cases of batches and assets. `sn17_teams::decisions::batch` and `sn17_teams::decisions::asset` have the decisions.

pub(crate) mod cancelling;
pub(crate) mod error;
mod planning;
mod reading;
pub(crate) mod retrying;
mod reuse;
pub(crate) mod submitting;
mod target;
