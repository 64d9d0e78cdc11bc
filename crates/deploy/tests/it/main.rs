//! `sn17-aws` from a folder like the unpacked archive, against the emulator. `cargo xtask ci aws-operations` provides both.

#![expect(clippy::unwrap_used, reason = "a test fails where it cannot go on")]

mod accounts;
mod bedrock;
mod edges;
mod generators;
mod moving;
mod network;
mod on_demand;
mod operator;
mod production;
mod prop_list;
mod upgrading;
mod workers;
