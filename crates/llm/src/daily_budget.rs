//! A daily token budget that several processes share.

use std::fmt;
use std::sync::Arc;

use sn17_app::ports::{Ledger, PortResult, QuotaWindow};
use sn17_app::records::{self, Counter, count_up};
use sn17_core::UnixMs;
use sn17_core::state::KeyHash;

/// Number of tokens leased at a time: about three questions with two grids of views. That way the shared counter is
/// written only once for them, and a process that ends with part of its block unspent loses few tokens of the day.
pub const BLOCK_TOKENS: u64 = 10_000;
/// Length of the budget's period: a UTC day.
const PERIOD_SECS: u32 = 86_400;
/// Releases up to 0.4 counted the blocks as this key's quota. That still counts on the day of the upgrade.
const FORMER_KEY: KeyHash = KeyHash(*b"tokens of the judge of all duels");

/// A daily token budget for all processes that use the same ledger. Each process leases a block of [`BLOCK_TOKENS`]
/// when it needs one.
///
/// If the limit is not a multiple of a block, the remainder is never spent. If processes are configured with different
/// limits, each one enforces its own.
#[derive(Clone)]
pub struct DailyBudget {
    ledger: Arc<dyn Ledger>,
    blocks_per_day: u32,
    purpose: Purpose,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Purpose {
    Judge,
    Prompts,
}

impl DailyBudget {
    /// The judge's budget, which is counted in `ledger`. With fewer than [`BLOCK_TOKENS`] a day, nothing can be spent.
    pub fn new(ledger: Arc<dyn Ledger>, tokens_per_day: u64) -> Self {
        let blocks_per_day = u32::try_from(tokens_per_day / BLOCK_TOKENS).unwrap_or(u32::MAX);
        Self { ledger, blocks_per_day, purpose: Purpose::Judge }
    }

    /// The separate budget of the models that write prompts.
    pub fn for_prompts(ledger: Arc<dyn Ledger>, tokens_per_day: u64) -> Self {
        Self { purpose: Purpose::Prompts, ..Self::new(ledger, tokens_per_day) }
    }

    /// The tokens that can be spent in a day.
    pub fn tokens_per_day(&self) -> u64 {
        u64::from(self.blocks_per_day) * BLOCK_TOKENS
    }

    /// The tokens that all processes have leased on the day of `now`.
    pub async fn leased_tokens(&self, now: UnixMs) -> PortResult<u64> {
        let id = self.counter_id(now.secs() / u64::from(PERIOD_SECS));
        let counter = records::read::<Counter>(&*self.ledger, now, &id).await?;
        Ok(counter.map_or(0, |counter| u64::from(counter.value.count) * BLOCK_TOKENS))
    }

    /// Leases a block for `day`, counted in days since the Unix epoch; false if that day's blocks are used up.
    pub(crate) async fn lease(&self, day: u64, now: UnixMs) -> PortResult<bool> {
        let mut limit = self.blocks_per_day;
        if self.purpose == Purpose::Judge {
            let former = QuotaWindow { key: FORMER_KEY, period_secs: PERIOD_SECS, number: day };
            limit = limit.saturating_sub(self.ledger.counted(&former, limit).await?);
        }
        // A day longer, for processes whose clocks are behind.
        let until = UnixMs::from_secs((day + 2) * u64::from(PERIOD_SECS));
        count_up(&*self.ledger, now, &self.counter_id(day), limit, until).await
    }

    fn counter_id(&self, day: u64) -> String {
        match self.purpose {
            Purpose::Judge => format!("judge-tokens/{day}"),
            Purpose::Prompts => format!("prompt-tokens/{day}"),
        }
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
