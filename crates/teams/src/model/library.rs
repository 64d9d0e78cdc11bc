//! The library of a network on demand: tasks that stay until they are deleted, and what they are found by.
//!
//! A task is *admitted* when it is created, and then has no expiry. After its end it is *filed*: its files are copied to a folder
//! that no store deletes by age. A search reads its [metadata](crate::model::task::metadata).

pub mod catalogue;
pub mod filing;
pub mod folding;
pub mod room;
