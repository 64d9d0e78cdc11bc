//! The types of the domain, and the rules that need no store. Start with [`task`] and [`miner`]. [`stored`] has the storage format.

pub mod access;
pub mod asset;
pub mod audience;
pub mod batch;
pub mod bill;
pub mod category;
pub mod concurrency;
pub mod cost;
pub mod event;
pub mod failure_reason;
pub mod file_name;
pub mod id;
pub mod keys;
pub mod list_prices;
pub mod mesh_export;
pub mod miner;
pub mod pause;
pub mod pull;
pub mod ranking;
pub mod record;
pub mod report;
pub mod slowdown;
pub mod stack_generator;
pub mod stored;
mod string_conversions;
pub mod task;
pub mod work_class;
