//! Recognises results that are the same: by exact geometry, by approximate geometry and by appearance.

mod appearance;
mod fingerprint;
mod picture;
mod profile;
mod sketch;

pub use appearance::appearance;
pub use fingerprint::geometry_fingerprint;
pub use picture::picture_hash;
pub use profile::profile;
pub use sketch::{SKETCH_VALUES, geometry_sketch};
