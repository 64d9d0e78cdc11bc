//! The queue of an on-demand network: which miner gets which task, and when a task stops waiting.

pub mod allowed_miners;
pub mod assignment;
pub mod check_in;
pub mod clockless;
mod ending;
pub mod handover;
pub mod held_task;
pub mod holders;
pub mod messages;
pub mod missing_results;
mod paid_calls;
pub mod readiness;
pub mod review;
pub mod submissions;
pub mod waiting;
