//! The rules of the network as pure functions: no async, no I/O, no clock, no randomness.
//!
//! This crate has the stored types ([`state`]), the [`transaction`] in which rules run, and the competition: start with [`pull`],
//! [`submit`], [`settle`] and [`duel`]. Storage, networking and waiting are in other crates. Floating-point functions whose results must
//! be identical on native and WASM hosts come from `libm`.
//!
//! "The original" in comments is the software that runs Bittensor subnet 17 (404-GEN) as of October 2025: its
//! validator, gateway, validation service, prompt generators and prompt collector.
//!
//! # Example
//!
//! ```
//! use sn17_core::glicko::{self, GlickoRules, Outcome};
//!
//! // Two new miners meet in a duel, and the left one wins.
//! let rules = GlickoRules::default();
//! let (winner, loser) = glicko::duel(rules.initial, rules.initial, Outcome::Left, &rules);
//! assert_eq!([winner.rating.round(), loser.rating.round()], [1662.0, 1338.0]);
//! assert!(winner.deviation < rules.initial.deviation);
//! ```

pub mod acceptance;
pub mod alerts;
pub mod bans;
pub mod borrowing;
mod clock_jumps;
pub mod cluster;
pub mod cooldown;
pub mod diagnosis;
pub mod disk;
pub mod duel;
pub mod earnings;
pub mod fairness;
pub mod flaw;
pub mod gateways;
pub mod glicko;
pub mod health;
mod ids;
pub mod index;
pub mod judging;
pub mod keeping;
pub mod leaderboard;
pub mod ledger;
pub mod lending;
pub mod library;
pub mod likeness;
pub mod load;
pub mod matchmaking;
pub mod migrate;
pub mod miner;
pub mod policy;
pub mod prompts;
pub mod pull;
pub mod random;
pub mod record;
pub mod repeats;
pub mod reveals;
mod rounding;
pub mod scoring;
pub mod settle;
pub mod sharing;
pub mod ss58;
pub mod standings;
pub mod state;
mod string_conversions;
pub mod submit;
pub mod task;
mod text;
pub mod transaction;
pub mod typed;
pub mod validators;
pub mod verdicts;
pub mod webhook;
pub mod weights;
pub mod window;

pub use ids::{Hotkey, ParseTaskIdError, TaskId, UnixMs};
pub use rounding::scale;
