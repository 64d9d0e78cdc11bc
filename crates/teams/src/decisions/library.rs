//! The decisions that store ended tasks: in the library until they are deleted, or as kept tasks until a date.

pub mod archive;
pub mod deletion;
pub mod labels;
pub mod quota;
pub mod retention;
pub mod search;
pub mod trash;
