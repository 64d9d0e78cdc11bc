//! Deploys the edges of a stack, and rotates their AWS access keys.

mod commands;
mod files;
mod keys;
mod kind;
mod readiness;
mod rotation;
mod users;
pub mod wrangler;

pub use commands::{EdgeArgs, run};
pub use files::write_files;
pub use kind::Edge;
pub use users::{deploy_users, stack_name};
