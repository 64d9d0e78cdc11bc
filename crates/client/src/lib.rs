//! The commands of those who want objects: a client of `/v1`, on the command line and for assistants.

#![expect(clippy::print_stdout, clippy::print_stderr, reason = "a command speaks on its terminal")]

pub mod api;
mod extension;
pub mod login;
pub mod make;
pub mod mcp;
mod mesh;
mod numbers;
mod picture;
mod saved;
pub mod spz;
