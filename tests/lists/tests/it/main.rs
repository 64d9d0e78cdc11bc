//! Checks that the rules give users the right files and bills.

mod flags;
mod histories;
mod matching;
mod names;
mod patches;
mod plans;
mod steps;
mod wishes;
