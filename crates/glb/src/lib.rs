//! Reads, edits and writes self-contained binary glTF (GLB) files.
//!
//! No other crate splits a [`Container`] or decodes an [`Accessor`]. A [`Document`] keeps the JSON untyped, so that skins, animations
//! and extensions survive an edit unchanged. A [`Reader`] is for callers that only read, and parse the scene into their own types.
//! Every size that a file declares is checked before memory is allocated. [`source_mesh`] has the rules for a generator's GLB.

mod accessor;
mod container;
mod decompress;
mod document;
mod embedded;
mod external;
mod png;
mod reader;
pub mod source_mesh;
mod tables;
mod unused;
mod write;

pub use accessor::{Accessor, ComponentType, Layout};
pub use container::{Container, MAGIC};
pub use decompress::COMPRESSION_EXTENSIONS;
pub use document::{DECODED_BYTES_MAX, Document, Target, index_of, items};
pub use embedded::EmbeddedFile;
pub use png::encode_png;
pub use reader::Reader;
pub use tables::{AccessorEntry, Tables, View};
