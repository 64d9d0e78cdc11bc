//! Enables the same features of shared dependencies in the demo, `cargo test` and the AWS tests.
//!
//! Cargo compiles a package, and everything that depends on it, once for each set of features. This crate has no code.
