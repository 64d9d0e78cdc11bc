//! The export pipeline, on meshes that the tests build.
#![expect(clippy::unwrap_used, reason = "the helpers of tests may panic")]

mod bad_input;
mod budgets;
mod formats;
mod meshes;
mod placement;
mod printing;
mod rebuilt;
mod textures;
