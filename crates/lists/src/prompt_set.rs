//! Reads and checks the operator's own prompts and pictures for synthetic tasks.
//!
//! `sn17 serve` reads them from files at its start. On AWS an [`Import`] takes them from the bucket whenever they change.
//! A [`FollowedCollector`] fetches prompts from another collector.

pub mod collector;
mod followed;
mod import;
mod list;
pub mod pictures;

pub use followed::FollowedCollector;
pub use import::{Import, OWN_FILES_MAX, OWN_FOLDER, OwnFile};
pub use list::PromptList;
