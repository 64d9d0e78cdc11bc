//! Deploys a network to AWS. The SAM CLI changes the stacks, and the Python SDK that comes with it makes all other calls.
//!
//! [`deploy::run`] is the whole command. The templates and programs come from a [`source::Source`].

#![expect(clippy::print_stdout, reason = "a command line talks to its user")]

pub mod account;
mod advice;
pub mod architecture;
mod budget;
mod change_set;
pub mod delete;
pub mod deploy;
pub mod edges;
pub mod emulator_proxy;
mod estimate;
mod front;
pub mod generators;
mod hotkey;
mod image;
pub mod installer;
mod model_checks;
pub mod models;
pub mod parameters;
pub mod plan;
pub mod policy;
pub mod progress;
mod quotas;
pub mod release;
pub mod revision;
pub mod sam;
pub mod sdk;
pub mod sn17;
pub mod source;
pub mod stack;
pub mod table_format;
pub mod target;
pub mod upgrade;
mod worker_image;
mod workers;
