//! The signal that lets the miners of a network that `make` runs take tasks.

use std::fmt;
use std::sync::Arc;

/// A command gives this signal once it has submitted what the user has agreed to, and has to wait for a task.
#[derive(Clone)]
pub struct MinerStart(Arc<dyn Fn() + Send + Sync>);

impl MinerStart {
    /// `start` may be called more than once.
    pub fn new(start: impl Fn() + Send + Sync + 'static) -> Self {
        Self(Arc::new(start))
    }

    pub fn signal(&self) {
        (self.0)();
    }
}

impl fmt::Debug for MinerStart {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("MinerStart")
    }
}
