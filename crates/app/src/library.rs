//! The library of a network on demand, whose tasks stay until they are deleted. `sn17_core::library` has its rules.

pub(crate) mod adoption;
pub(crate) mod again;
pub(crate) mod entries;
pub(crate) mod filing;
pub(crate) mod room;
pub(crate) mod round;
pub(crate) mod search;

pub use adoption::{Adopted, AdoptionCursor};
pub use again::{AgainError, AgainSeed};
pub(crate) use filing::filed_blobs;
pub use search::FoundTasks;
