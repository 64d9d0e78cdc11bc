//! Tells the functions of one program apart.
//!
//! Optimising a program takes minutes, so two functions that need the same code share a program. The name is in the function's
//! ZIP file, and not in a variable, so that each ZIP file works with any template.

use std::io;

/// The file beside the program. `cargo xtask aws build` writes it.
const NAME_FILE: &str = "function-name";

/// Whether this process is the given function. Without the file, a program is the function that it is named after.
///
/// # Errors
/// If the file exists and cannot be read.
pub fn is_deployed_as(function: &str) -> io::Result<bool> {
    match std::fs::read_to_string(std::env::current_exe()?.with_file_name(NAME_FILE)) {
        Ok(name) => Ok(name.trim() == function),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(false),
        Err(error) => Err(error),
    }
}
