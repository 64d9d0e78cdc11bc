//! A batch: the assets of one list, which a team changes and runs again over several days.
//!
//! A client sends a whole list to get a [`plan`], which says what each row needs. The client then submits those rows a few at
//! a time, and [`submission`] checks each row again in the transaction that creates its task.

pub mod api;
pub mod cancellation;
pub mod estimate;
pub mod list_file;
pub mod matching;
pub mod model;
pub mod plan;
pub mod responses;
pub mod row;
pub mod submission;

pub use model::Batch;
