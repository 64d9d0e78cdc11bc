//! Reads, edits and writes self-contained binary glTF (GLB) files.
//!
//! A [`Document`] keeps the JSON untyped, so that skins, animations and extensions survive an edit unchanged. Every size that a
//! file declares is checked before memory is allocated.

mod accessor;
mod decompress;
mod document;
mod embedded;
mod external;
mod label;
mod members;
mod png;
mod unused;
mod write;

pub use accessor::{Accessor, ComponentType, Layout};
pub use decompress::COMPRESSION_EXTENSIONS;
pub use document::{DECODED_BYTES_MAX, Document, Target, index_of, items};
pub use embedded::EmbeddedFile;
pub use members::remove_unknown;
pub use png::encode_png;
pub use unused::remove_unused;
