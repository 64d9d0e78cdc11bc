//! Logging for containers.

use tracing_subscriber::EnvFilter;

/// Starts logging, as JSON lines to standard error. `RUST_LOG` sets the filter; by default everything from `info` on is
/// logged.
///
/// Standard output is not used, since the child process sends its answers there.
pub fn init() {
    let filter = EnvFilter::try_from_default_env().unwrap_or_else(|_| EnvFilter::new("info,ort=warn"));
    tracing_subscriber::fmt()
        .json()
        .flatten_event(true)
        .with_current_span(true)
        .with_span_list(false)
        .with_env_filter(filter)
        .with_writer(std::io::stderr)
        // Its report of a line that cannot be written would panic, if standard error cannot be written either.
        .log_internal_errors(false)
        .init();
}
