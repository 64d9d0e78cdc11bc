//! The wire against recordings of real bittensor clients and servers.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails there")]

mod clients;
mod duel_record;
mod fixtures;
mod requests;
mod submission;
mod synapses;
