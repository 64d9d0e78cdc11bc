//! Duels, standings and what the public sees of them.

pub(crate) mod duels;
mod earnings;
pub(crate) mod gallery;
pub(crate) mod ranking;
pub(crate) mod standings;
