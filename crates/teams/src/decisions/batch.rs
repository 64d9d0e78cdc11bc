//! A batch: the assets of one list, which a team changes and runs again over several days. `docs/design/lists.md` has the rules.
//!
//! A client sends a whole list. [`matching`] finds the list's batch, [`pairing`] finds each row's asset, and a [`plan`] says what
//! each row changes ([`crate::model::batch::patch`]) and needs (`need`). The client then submits those rows a few at a time, and [`submission`]
//! applies the last two rules again in the transaction that creates the row's task.

pub mod cancellation;
pub mod loans;
pub mod matching;
mod need;
pub mod pairing;
pub mod plan;
pub mod submission;
