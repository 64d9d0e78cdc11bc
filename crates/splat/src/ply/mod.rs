//! PLY: one row of numbers per splat behind a text header.

mod half_floats;
mod header;
mod read;
mod scalar;
mod write;

pub(crate) use header::{Element, PlyHeader, check_preamble, is_ply, read_elements, total_bytes};
pub(crate) use read::read;
pub(crate) use scalar::Scalar;
pub use write::{Normals, encode_ply, write_ply};
pub(crate) use write::{header as ply_header, write_rows};
