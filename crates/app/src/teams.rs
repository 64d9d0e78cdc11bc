//! Teams, and what the operator does with keys that have tasks: moving, replacing and revoking them. `sn17_core::teams` has the
//! records.

pub(crate) mod error;
pub(crate) mod finding;
pub(crate) mod links;
pub(crate) mod listing;
pub(crate) mod moving;
pub(crate) mod names;
pub(crate) mod revoking;

pub use error::KeyError;
pub use links::{LINK_ID_START, LINK_SECS_MAX, LinkRequest, LoggedIn, NewLink, OpenLink, link_id};
pub use listing::{ListedKey, ListedTeam, TeamList};
pub use moving::{KeyMove, MovedKey, MovedTasks, TaskMove};
pub use names::read_team_name;
pub use revoking::{Replacement, Revoked, Unreachable};
