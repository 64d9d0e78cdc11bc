//! The router, driven request by request over in-memory adapters.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails there")]

mod addresses;
mod client;
mod collector;
mod conversions;
mod deliveries;
mod ended;
mod faults;
mod floods;
mod gallery;
mod history;
mod hosts;
mod inputs;
mod judge_metrics;
mod library;
mod members;
mod meshes;
mod miner;
mod on_demand;
mod ops;
mod originals;
mod outage;
mod pages;
mod pasted;
mod photos;
mod pictures;
mod previews;
mod prompt_check;
mod public;
mod released;
mod results;
mod routes;
mod rules;
mod search;
mod socket;
mod standings;
mod status;
mod switches;
mod tricks;
mod v1;
mod validators;
mod waiting;
mod world;
