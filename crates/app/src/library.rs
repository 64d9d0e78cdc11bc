//! The library of a network on demand, whose tasks stay until they are deleted. `sn17_core::library` has its rules.

pub(crate) mod adoption;
pub(crate) mod archive;
pub(crate) mod archive_round;
pub(crate) mod keeping;
pub(crate) mod metadata;
pub(crate) mod quota;
