//! The teams' types, and the rules that need no store. Start with [`miner`], [`asset`] and [`batch`]. [`keys`] lists the records.

pub mod access;
pub mod access_state;
pub mod asset;
pub mod audience;
pub mod batch;
pub mod bill;
pub mod category;
pub mod concurrency;
pub mod cost;
pub mod file_name;
pub mod keys;
pub mod list_prices;
pub mod mesh_export;
pub mod mesh_variants;
pub mod miner;
pub mod pause;
pub mod report;
pub mod stack_generator;
pub mod task;
