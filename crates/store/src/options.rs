//! What the embedded store is opened with.

/// Options of the embedded store.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Options {
    /// Maximum number of deliveries of a message. After that many it becomes a dead letter instead of being delivered
    /// again.
    pub max_receives: u32,
    /// The same limit for the judging queue. It is separate because a judge fails more often than a scorer.
    pub judging_max_receives: u32,
    /// Size of the cache for blocks read from disk, in bytes.
    pub cache_bytes: u64,
}

impl Default for Options {
    fn default() -> Self {
        Self { max_receives: 4, judging_max_receives: 4, cache_bytes: 128 << 20 }
    }
}
