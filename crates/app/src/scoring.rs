//! The work behind the queues: scores and comparisons.

pub(crate) mod canaries;
pub(crate) mod dead_letters;
pub(crate) mod judging;
pub(crate) mod settling;
