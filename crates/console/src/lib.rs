//! The commands of operators, and the tools for splats, generators, judges and prompts. Each public module is the command
//! of its name.

#![expect(clippy::print_stdout, clippy::print_stderr, reason = "a command speaks on its terminal")]

pub mod admin;
pub mod backup;
pub mod bench;
pub mod judge;
pub mod keys;
pub mod miners;
pub mod models;
mod picture_file;
pub mod policy;
pub mod prompts;
mod proportion;
pub mod render;
pub mod score;
