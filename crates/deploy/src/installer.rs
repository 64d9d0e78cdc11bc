//! Installs others' programs into the user's cache at their first use, and runs programs with a timeout.

pub mod cache;
pub mod environment;
pub mod process;
pub mod tools;
