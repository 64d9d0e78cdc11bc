//! The commands of operators, and the tools for splats, generators, judges and prompts. Each public module is the command
//! of its name.

#![expect(clippy::print_stdout, reason = "a command speaks on its terminal")]

// Its `eprintln!` replaces the standard one, so that a log that cannot be written ends no command.
#[macro_use]
extern crate sn17_program;

pub mod admin;
pub mod backup;
pub mod bench;
pub mod devices;
pub mod judge;
pub mod keys;
pub mod library;
pub mod miners;
pub mod models;
mod picture_file;
pub mod policy;
pub mod price;
pub mod prompts;
mod proportion;
pub mod render;
pub mod score;
