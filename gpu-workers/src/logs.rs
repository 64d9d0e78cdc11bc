//! Logging for containers.

use tracing_subscriber::EnvFilter;

/// Starts logging, as JSON lines to standard error. `RUST_LOG` sets the filter; by default everything from `info` on is
/// logged.
///
/// Standard output is not used, since the child process sends its answers there.
pub fn init() {
    let chosen = std::env::var(EnvFilter::DEFAULT_ENV).ok().filter(|chosen| !chosen.is_empty());
    let filter =
        chosen.and_then(|chosen| chosen.parse().ok()).unwrap_or_else(|| EnvFilter::new("info,ort=warn"));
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
