//! The work behind the queues: scores and comparisons.

pub(crate) mod canaries;
pub(crate) mod dead_letters;
pub(crate) mod judging;
pub(crate) mod repeats;
pub(crate) mod settling;
pub(crate) mod source_meshes;
