//! The decisions that read and change the model. Each runs in a [`crate::transaction::Transaction`].

pub mod competition;
pub mod creation;
pub mod deletion;
pub mod duel_verdict;
mod first_result;
pub mod judge_wait;
pub mod knockout;
pub mod notification;
pub mod quota;
pub mod results;
pub mod shortfalls;
pub mod slowdown_controller;
pub mod submissions;
