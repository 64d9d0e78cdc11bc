//! API keys, teams and login links. `sn17_teams::decisions::teams` has the decisions.

pub(crate) mod api_keys;
pub(crate) mod error;
pub(crate) mod finding;
pub(crate) mod links;
pub(crate) mod listing;
pub(crate) mod moving;
pub(crate) mod names;
pub(crate) mod removing;
pub(crate) mod restoring;
pub(crate) mod revoking;
