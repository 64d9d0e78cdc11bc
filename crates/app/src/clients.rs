//! What clients do with their API keys and tasks.

pub(crate) mod keeping;
pub(crate) mod keys;

pub(crate) mod requests;
pub(crate) mod sharing;
pub(crate) mod takedown;
pub(crate) mod tasks;
pub(crate) mod warnings;
pub(crate) mod webhooks;
