//! Starts and stops the AWS emulator: ministack, with the corrections in Python beside this folder.

pub mod background;
pub mod engine;
pub mod runtime_api;
