//! Wire formats: the miners' synapses (bittensor's request and response messages) with their signatures, and the
//! clients' JSON.
//!
//! Everything here is a pure function of its arguments: no clock, no randomness, no transport. Headers are read through
//! a look-up function and returned as (name, value) pairs, so any HTTP library works.

#![warn(missing_docs)]

pub mod client;
pub mod consent;
pub mod dendrite;
pub mod duels;
pub mod history;
pub mod leaderboard;
pub mod metagraph;
pub mod names;
pub mod policy;
pub mod prompt;
pub mod prompts;
pub mod rules;
pub mod sr25519;
pub mod ss58;
pub mod standings;
pub mod status;
pub mod submission;
pub mod synapse;
pub mod text;
pub mod v1;
pub mod validators;
