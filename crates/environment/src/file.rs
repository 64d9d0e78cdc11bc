//! Reads the files that people give to the program: within a limit, as text, and without quoting a key.

mod bounded;
pub mod key_file;
pub mod policy_file;
mod text;

pub use bounded::{PICTURE_BYTES_MAX, open, read_within};
pub use text::{LIST_BYTES_MAX, TextFile, WRITTEN_BYTES_MAX, decode_text, json_error};
