//! Checks of files that must agree with the code.

mod openapi;
mod version;
