//! Checks that the rules give users the right files and bills.

#![expect(clippy::unwrap_used, reason = "a helper's failure fails its test")]

mod flags;
mod histories;
mod matching;
mod names;
mod patches;
mod plans;
mod steps;
mod wishes;
