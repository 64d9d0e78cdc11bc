//! What one process remembers between requests. Losing this state is harmless.

pub(crate) mod freshness;
pub(crate) mod leaving;
pub(crate) mod memory;
pub(crate) mod pace;
pub(crate) mod tally;
