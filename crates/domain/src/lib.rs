//! The transaction, the model of tasks, and the competition's decisions. `sn17-teams` adds on-demand networks. This crate is pure and
//! internal: it does no I/O, and unlike `sn17-core` it is free to change.
//!
//! The crate has three layers. Each layer uses only the layers before it, which `cargo xtask check-deps` checks:
//!
//! 1. [`model`]: the types, their storage format, and the rules that need no store.
//! 2. [`transaction`]: how a decision reads from the store and stages writes.
//! 3. [`decisions`]: the functions that take a transaction.

pub mod decisions;
pub mod model;
pub mod transaction;
