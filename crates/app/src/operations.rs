//! What an operator sets and sees, and the upkeep of a running network.

mod backlog;
mod fleet;
pub(crate) mod generated_images;
pub(crate) mod generated_texts;
mod health;
pub(crate) mod migrate;
pub(crate) mod network_info;
mod pending;
pub(crate) mod policy_kind;
pub(crate) mod public_url;
pub(crate) mod status;
pub(crate) mod switches;
pub(crate) mod upkeep;
