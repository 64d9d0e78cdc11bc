//! The decisions that read and change the model. Each runs in a [`crate::transaction::Transaction`].

pub mod asset;
pub mod batch;
pub mod billing;
pub mod competition;
pub mod creation;
pub mod deletion;
pub mod failure;
pub mod generated_image;
pub mod judge_wait;
pub mod knockout;
pub mod library;
pub mod members;
pub mod notification;
pub mod pending;
pub mod queue;
pub mod quota;
pub mod ratings;
pub mod results;
pub mod retry;
pub mod slowdown_controller;
pub mod source_meshes;
pub mod stack_generator;
pub mod submissions;
pub mod teams;
pub mod votes;
pub mod warnings;
