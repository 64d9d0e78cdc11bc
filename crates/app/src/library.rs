//! The library of a network on demand, whose tasks stay until they are deleted. `sn17_core::library` has its rules.

mod adoption;
mod again;
pub(crate) mod entries;
mod filing;
mod room;
mod round;
mod search;

pub use adoption::{Adopted, AdoptionCursor};
pub use again::{AgainError, AgainSeed};
pub(crate) use filing::filed_blobs;
pub use search::FoundTasks;
