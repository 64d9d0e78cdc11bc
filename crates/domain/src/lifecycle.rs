//! The decisions that create a client's task, notify the client and delete the task.

pub mod creation;
pub mod deletion;
pub mod notification;
