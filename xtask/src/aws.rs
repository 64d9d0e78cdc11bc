//! The network on AWS: deployed to an account, or on this machine to engines in place of AWS.

pub(crate) mod build;
pub(crate) mod checkout;
pub(crate) mod deployment;
pub(crate) mod dev_build;
pub(crate) mod functions;
mod identities;
mod libraries;
pub(crate) mod local;
mod programs;
mod release;
pub(crate) mod table;
pub(crate) mod up;
