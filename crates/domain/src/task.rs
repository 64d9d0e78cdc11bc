//! The model of a task.

pub mod metadata;
