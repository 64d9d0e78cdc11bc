//! The work behind the queues: scores and comparisons.

pub(crate) mod canaries;
pub(crate) mod dead_letters;
pub(crate) mod judging;
mod migrate;
mod repeats;
pub(crate) mod scorer;
pub(crate) mod settling;
mod source_meshes;
mod triage;
