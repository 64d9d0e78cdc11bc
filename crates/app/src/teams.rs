//! Teams, and what the operator does with keys that have tasks: moving, replacing and revoking them. `sn17_core::teams` has the
//! records.

pub(crate) mod api_keys;
pub(crate) mod error;
pub(crate) mod finding;
pub(crate) mod links;
pub(crate) mod listing;
pub(crate) mod moving;
pub(crate) mod names;
pub(crate) mod revoking;
