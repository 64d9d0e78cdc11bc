//! SPZ: quantised splats, attribute after attribute, compressed.

mod dequantize;
mod extensions;
mod file;
pub(crate) mod frame;
pub(crate) mod header;
pub(crate) mod inflate;
mod quantize;
mod read;
mod unpacker;
pub(crate) mod write;

pub(crate) use dequantize::half_to_f32;
pub(crate) use file::{SpzFile, read_header};
pub(crate) use frame::ZSTD_MAGIC;
pub use header::Container;
pub(crate) use header::MAGIC;
pub(crate) use inflate::{Zstd, expect_end, take_prefix};
pub(crate) use quantize::{check_finite, normalize, to_byte};
pub(crate) use read::{PackedSplats, ROWS, read};
pub use unpacker::Unpacker;
pub use write::{SpzDialect, encode_spz};
pub(crate) use write::{deflate_gzip, encode};
