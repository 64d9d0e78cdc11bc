//! The rules for a source mesh: a generator's own GLB, which goes to clients as its miner has sent it.
//!
//! A source mesh is self-contained, upright and free of metadata. `sn17-import` converts mesh files to source meshes and to
//! splats, and `sn17-export` converts source meshes to other formats.

mod check;
mod metadata;
mod open;
mod upright;

pub use check::self_contained;
pub use metadata::{glb_without_metadata, without_metadata};
pub use open::{is_plain_glb, open};
pub use upright::into_upright;
