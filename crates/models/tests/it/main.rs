//! Tests over ONNX Runtime; they skip with one visible line when the library can neither be found nor fetched.

#![expect(
    clippy::unwrap_used,
    clippy::print_stderr,
    reason = "test helpers end at the first surprise and say when they skip"
)]

mod download;
mod editions;
mod export;
mod open;
mod scoring;

use sn17_score::runtime;

/// Whether ONNX Runtime is there; if not, says so on one line.
fn has_runtime(test: &str) -> bool {
    match runtime::environment() {
        Ok(_) => true,
        Err(error) => {
            eprintln!("skipped: {test}: {error}");
            false
        }
    }
}
