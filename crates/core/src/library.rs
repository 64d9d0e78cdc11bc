//! The library of a network on demand: tasks that stay until they are deleted, and what they are found by.
//!
//! A task is *admitted* when it is created, and then has no expiry. After its end it is *filed*: its files are copied to a folder
//! that no store deletes by age. Its [`Entry`] holds all that the frozen task has no place for.

mod entry;
pub mod filing;
mod filter;
pub mod id;
pub mod labels;
pub mod quota;
mod room;

pub use entry::{Asker, Entry, Maker, Progress, Shelving};
pub use filter::{Filter, MinerFilter, fold};
pub use labels::{LabelError, Labels};
pub use room::{Fullness, Library};
