//! The files of results.

pub(crate) mod blobs;
pub(crate) mod meshes;
pub(crate) mod names;
pub(crate) mod originals;
pub(crate) mod pictures;
