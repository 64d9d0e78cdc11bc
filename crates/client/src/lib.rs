//! The commands of those who want objects: a client of `/v1`, on the command line and for assistants.

#![expect(clippy::print_stdout, reason = "a command speaks on its terminal")]

// Its `eprintln!` replaces the standard one, so that a log that cannot be written ends no command.
#[macro_use]
extern crate sn17_program;

pub mod api;
pub mod assets;
pub mod batches;
pub mod choices;
mod download;
#[cfg(test)]
mod examples;
mod export;
mod extension;
mod file_name;
mod follow;
mod full_queue;
pub mod generators;
pub mod library_export;
mod list;
pub mod login;
pub mod make;
pub mod mcp;
mod mesh;
mod miner_start;
mod names;
mod numbers;
pub mod objects;
mod obstacle;
mod patience;
mod picture;
pub mod ratings;
mod rejected;
mod saved;
mod spreadsheet;
pub mod spz;
mod warnings;
mod wording;
