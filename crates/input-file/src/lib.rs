//! Reads the files that people give to the program: within a limit, as text in any usual encoding, and as a list or table.

mod bounded;
pub mod columns;
pub mod key_file;
pub mod policy_file;
pub mod table;
mod text;

pub use bounded::{PICTURE_BYTES_MAX, open, read_within};
pub use text::{LIST_BYTES_MAX, TextFile, WRITTEN_BYTES_MAX, decode_text};
