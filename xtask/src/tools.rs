//! Programs and libraries of others that the checks need, fetched at their first use and kept in `target`.

pub(crate) mod debian;
pub(crate) mod environment;
pub(crate) mod vulkan;
