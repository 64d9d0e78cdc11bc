//! Codecs for Gaussian splats: PLY and SPZ.
//!
//! There are three incompatible SPZ containers: the network's own ([`Container::Network`], what miners send as
//! `compression: 2`), Niantic's gzip ([`Container::Gzip`]) and Niantic's version 4 ([`Container::Streams`]). All three
//! and binary PLY are read, told apart by their first bytes; [`Export`] writes them, and the formats of
//! engines and viewers.
//!
//! Input is hostile: headers are checked against [`Limits`] and against each other before anything is allocated,
//! streams inflate no further than their header promised, and every refusal is a precise [`SplatError`].
//!
//! What people bring from other tools is read by [`import`], in more dialects and with more forbearance.
//!
//! Coordinates pass unchanged in both directions, unless an SPZ file says that its axes are not the usual ones. The
//! exceptions are `.splat`, `.ksplat` and the SOG that is written here, in which y points down.
//!
//! # Example
//!
//! ```
//! use sn17_splat::procedural::{self, Quality};
//! use sn17_splat::{Limits, SpzDialect, decode, encode_spz};
//!
//! // What a miner sends, and what the network reads of it.
//! let teapot = procedural::object("a blue teapot", Quality::Intact, 1);
//! let file = encode_spz(&teapot, SpzDialect::Network, 1)?;
//! assert_eq!(decode(&file, &Limits::default())?.len(), teapot.len());
//! assert!(decode(&file[..file.len() / 2], &Limits::default()).is_err());
//! # Ok::<(), sn17_splat::SplatError>(())
//! ```

#![warn(missing_docs)]

mod axes;
mod damage;
mod error;
mod export;
mod format;
mod import;
mod limits;
mod mesh_format;
mod mesh_options;
mod ply;
#[cfg(any(feature = "procedural", doc))]
pub mod procedural;
mod records;
mod splats;
mod spz;
mod unpacked;

pub use damage::Damage;
pub use error::{Field, Part, PlyError, SplatError};
pub use export::{Conversion, Converted, Export, SOG_GENERATOR};
pub use format::{Format, Info, decode, inspect, read, transcode_to_ply};
pub use import::{Dialect, ImportError, Imported, LeftOut, Remark, has_plain_sizes, import};
pub use limits::Limits;
pub use mesh_format::MeshFormat;
pub use mesh_options::{MeshOptions, Origin, Scale};
pub use ply::{Normals, encode_ply, write_ply};
pub use records::encode_records;
pub use splats::{SH_C0, Splats};
pub use spz::{Container, SpzDialect, Unpacker, encode_spz};
pub use unpacked::{is_unpacked_by_browsers, unpack_spz};
