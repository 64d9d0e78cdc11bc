//! Tests over ONNX Runtime, which pip fetches where it is not found.

#![expect(
    clippy::unwrap_used,
    clippy::print_stderr,
    reason = "test helpers end at the first surprise and may report progress"
)]

mod cache;
mod download;
mod export;
mod open;
mod scoring;

use sn17_score::runtime;

/// Ends the test where ONNX Runtime cannot be had, so that this is not taken for a fault of the models.
fn require_runtime() {
    if let Err(error) = runtime::environment() {
        cannot_run(&error);
    }
}

/// Ends a test that lacks something. The reason is put on one line, which is what reports show.
fn cannot_run(reason: &impl std::fmt::Display) -> ! {
    panic!("cannot run here: {}", reason.to_string().replace('\n', " "));
}
