//! A daily token budget that several processes share.

use std::fmt;
use std::sync::Arc;

use sn17_app::ports::{Ledger, PortResult, QuotaWindow};
use sn17_core::UnixMs;
use sn17_core::state::KeyHash;

/// Number of tokens leased at a time: about three questions with two grids of views. That way the shared counter is
/// written only once for them, and a process that ends with part of its block unspent loses few tokens of the day.
pub const BLOCK_TOKENS: u64 = 10_000;
/// Length of the budget's period: a UTC day.
const PERIOD_SECS: u32 = 86_400;
/// The quota key that the blocks are counted under. Real API keys are stored as keyed BLAKE3 hashes, so none equals
/// this text.
const COUNTED_FOR: KeyHash = KeyHash(*b"tokens of the judge of all duels");

/// A daily token budget for all processes that use the same ledger. Each process leases a block of [`BLOCK_TOKENS`]
/// when it needs one.
///
/// If the limit is not a multiple of a block, the remainder is never spent. If processes are configured with different
/// limits, each one enforces its own.
#[derive(Clone)]
pub struct DailyBudget {
    ledger: Arc<dyn Ledger>,
    blocks_per_day: u32,
}

impl DailyBudget {
    /// A budget that is counted in `ledger`. With fewer than [`BLOCK_TOKENS`] a day, nothing can be spent.
    pub fn new(ledger: Arc<dyn Ledger>, tokens_per_day: u64) -> Self {
        let blocks_per_day = u32::try_from(tokens_per_day / BLOCK_TOKENS).unwrap_or(u32::MAX);
        Self { ledger, blocks_per_day }
    }

    /// Leases a block for `day`, counted in days since the Unix epoch; false if that day's blocks are used up.
    pub(crate) async fn lease(&self, day: u64, now: UnixMs) -> PortResult<bool> {
        let window = QuotaWindow { key: COUNTED_FOR, period_secs: PERIOD_SECS, number: day };
        self.ledger.bump(&window, now, self.blocks_per_day).await
    }
}

impl fmt::Debug for DailyBudget {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter
            .debug_struct("DailyBudget")
            .field("blocks_per_day", &self.blocks_per_day)
            .finish_non_exhaustive()
    }
}
