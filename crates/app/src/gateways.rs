//! Work that is shared with other gateways and validators.

pub(crate) mod borrowing;
pub(crate) mod cluster;
pub(crate) mod lending;
