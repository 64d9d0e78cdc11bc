//! How a batch of the collector shares the synthetic tasks with the operator's own text prompts.

use serde::{Deserialize, Serialize};
use sn17_core::UnixMs;

/// A collector that has received nothing for this long leaves all tasks to the operator's own prompts.
const IDLE_SECS: u64 = 24 * 3600;

/// Where a batch's prompts come from. It is stored beside the batch, and never served.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct Feed {
    /// When the collector last merged a submission or a fetched batch.
    pub(super) fed_at: Option<UnixMs>,
    /// The grammar's prompts that fill the batch up to the size that validators require.
    pub(super) filling: Vec<String>,
}

impl Feed {
    /// How many prompts of the batch count against the operator's own. The filling never does.
    pub(super) fn weight(&self, batch_prompts: usize, now: UnixMs) -> usize {
        let is_fed = self.fed_at.is_some_and(|fed_at| now < fed_at.plus_secs(IDLE_SECS));
        if is_fed { batch_prompts.saturating_sub(self.filling.len()) } else { 0 }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_collected_prompts_of_a_fed_collector_count() {
        let feed = Feed { fed_at: Some(UnixMs(0)), filling: vec![String::new(); 7] };
        let weights = [IDLE_SECS - 1, IDLE_SECS].map(|secs| feed.weight(10, UnixMs::from_secs(secs)));
        assert_eq!(weights, [3, 0]);
        assert_eq!(Feed::default().weight(10, UnixMs(0)), 0);
    }
}
