//! Nobody pays twice or by surprise, whatever a service or the connection to it does. `tests/generators` has each protocol.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails")]

mod changes;
mod documented;
mod first_object;
mod hosted;
mod lost_jobs;
mod on_demand;
mod paid;
mod presets;
mod secrecy;
mod self_hosted;
mod service;
mod timeouts;
