//! The edges that there are.

use clap::ValueEnum;

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Edge {
    /// Cloudflare's runtime.
    Worker,
    /// Spin's world, in Wasmtime.
    Spin,
}
