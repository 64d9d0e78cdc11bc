//! Which miner gets which task, in a network whose miners work only for clients.
//!
//! The rules depend on who is present. The host reads that outside of a decision, as a [`Crowd`](crowd::Crowd), so that a task never conflicts with
//! all miners. It may be a moment old: that can delay a task or give it to one more miner, and never loses a result.

pub mod assigning;
pub mod backlog;
pub mod chosen;
pub mod crowd;
pub mod cursor;
pub mod forfeit;
pub mod parking;
pub mod patience;
pub mod performance;
pub mod precedence;
pub mod presence;
