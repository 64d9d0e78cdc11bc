//! Stores ended tasks: in the library until they are deleted, or as kept tasks until a date. `sn17_teams::decisions::library` has
//! the decisions.

pub(crate) mod adoption;
pub(crate) mod archive;
pub(crate) mod archive_round;
pub(crate) mod keeping;
pub(crate) mod metadata;
pub(crate) mod quota;
