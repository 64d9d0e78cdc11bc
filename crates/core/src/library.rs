//! The library of a network on demand: tasks that stay until they are deleted, and what they are found by.
//!
//! A task is *admitted* when it is created, and then has no expiry. After its end it is *filed*: its files are copied to a folder
//! that no store deletes by age. A search reads its [metadata](crate::task::metadata).

mod catalogue;
pub mod filing;
mod folding;
pub mod id;
pub mod labels;
pub mod quota;
mod room;

pub use catalogue::{Asker, Maker, Progress, Shelving};
pub use folding::fold;
pub use labels::{LabelError, Labels};
pub use room::{Fullness, Library};
