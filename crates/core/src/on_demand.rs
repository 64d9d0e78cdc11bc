//! The decisions of a network whose miners work only for clients.
//!
//! They depend on who is present. The host reads that outside of a decision, as a [`Crowd`], so that a task never conflicts with
//! all miners. It may be a moment old: that can delay a task or give it to one more miner, and never loses a result.

mod assigning;
#[doc(hidden)]
pub mod attendance;
#[doc(hidden)]
pub mod backlog;
#[doc(hidden)]
pub mod chosen;
#[doc(hidden)]
pub mod clockless;
mod crowd;
#[doc(hidden)]
pub mod cursor;
mod ending;
#[doc(hidden)]
pub mod forfeit;
mod generator_errors;
#[doc(hidden)]
pub mod paid_job;
#[doc(hidden)]
pub mod parking;
mod patience;
mod performance;
#[doc(hidden)]
pub mod precedence;
mod presence;
mod rating;
#[doc(hidden)]
pub mod suspects;
#[doc(hidden)]
pub mod uptime;
#[doc(hidden)]
pub mod waiting;

pub use assigning::{Choice, candidates, is_wanted, release};
#[doc(hidden)]
pub use assigning::{give_back, has_impossible_cooldown, lift_cooldown};
pub use crowd::Crowd;
#[doc(hidden)]
pub use generator_errors::{GeneratorErrors, Strikes};
pub use performance::Performance;
pub use presence::{Abilities, Presence};
pub use rating::rated;
