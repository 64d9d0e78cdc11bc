//! The use cases of clients: requesting, finding, downloading, sharing and deleting tasks.

pub(crate) mod again;
pub(crate) mod deletion;
pub(crate) mod details;
pub(crate) mod downloads;
pub(crate) mod following;
mod generators;
mod labels;
pub(crate) mod removal;
pub(crate) mod requests;
pub(crate) mod search;
pub(crate) mod sharing;
pub(crate) mod signed_files;
pub(crate) mod takedown;
pub(crate) mod trash;
mod warnings;
pub(crate) mod webhooks;
