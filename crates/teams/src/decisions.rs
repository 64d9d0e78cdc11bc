//! The teams' decisions. Each runs in a [`sn17_core::transaction::Transaction`]. Start with [`queue`].

pub mod asset;
pub mod batch;
pub mod billing;
pub mod failure;
pub mod generated_image;
pub mod library;
pub mod members;
pub mod pending;
pub mod queue;
pub mod ratings;
pub mod retry;
pub mod source_meshes;
pub mod stack_generator;
pub mod task;
pub mod teams;
pub mod votes;
pub mod warnings;
