//! The files of results.

pub(crate) mod attached_images;
pub(crate) mod blobs;
pub(crate) mod converted_splats;
pub(crate) mod expiry;
pub(crate) mod exports;
pub(crate) mod input_images;
pub(crate) mod meshes;
pub(crate) mod migrate;
pub(crate) mod names;
pub(crate) mod pictures;
pub(crate) mod removal_limit;
pub(crate) mod renewal;
pub(crate) mod results;
pub(crate) mod source_meshes;
pub(crate) mod upload;
