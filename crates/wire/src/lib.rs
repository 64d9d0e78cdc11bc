//! Wire formats: the miners' synapses (bittensor's request and response messages) with their signatures, and the
//! clients' JSON.
//!
//! Everything here is a pure function of its arguments: no clock, no randomness, no transport. Headers are read through
//! a look-up function and returned as (name, value) pairs, so any HTTP library works.
//!
//! # Example
//!
//! ```
//! use sn17_core::ss58;
//! use sn17_wire::sr25519;
//!
//! // Real secrets and the randomness of a signature come from the operating system.
//! let miner = sr25519::Keypair::from_mini_secret(&[7; 32]);
//! let (address, signature) = (ss58::encode(&miner.hotkey()), miner.sign(b"a message", [1; 32]));
//!
//! let hotkey = ss58::decode(&address)?;
//! assert!(sr25519::verify(&hotkey, b"a message", &signature));
//! assert!(!sr25519::verify(&hotkey, b"another one", &signature));
//! # Ok::<(), ss58::Ss58Error>(())
//! ```

#![warn(missing_docs)]

pub mod client;
pub mod consent;
pub mod dendrite;
pub mod diagnosis;
pub mod duels;
pub mod feedback;
pub mod history;
pub mod inputs;
pub mod json;
pub mod labels;
pub mod leaderboard;
pub mod members;
pub mod metagraph;
pub mod names;
pub mod originals;
pub mod policy;
pub mod prompt;
pub mod prompts;
pub mod report;
pub mod rules;
pub mod sr25519;
pub mod standings;
pub mod status;
pub mod submission;
pub mod synapse;
pub mod text;
pub mod v1;
pub mod validators;
