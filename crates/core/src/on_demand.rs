//! The decisions of a network whose miners work only for clients.
//!
//! They depend on who is present. The host reads that outside of a decision, as a [`Crowd`], so that a task never conflicts with
//! all miners. It may be a moment old: that can delay a task or give it to one more miner, and never loses a result.

mod assigning;
pub mod attendance;
pub mod backlog;
pub mod chosen;
pub mod clockless;
mod crowd;
pub mod cursor;
mod ending;
pub mod forfeit;
mod generator_errors;
pub mod paid_job;
pub mod parking;
mod patience;
mod performance;
pub mod precedence;
mod presence;
mod rating;
pub mod uptime;
pub mod waiting;

pub use assigning::{Choice, add_holder, has_impossible_cooldown, hold, remove_holder};
pub use crowd::Crowd;
pub use generator_errors::{GeneratorErrors, Strikes};
pub use performance::Performance;
pub use presence::{Abilities, Presence};
pub use rating::rate;
