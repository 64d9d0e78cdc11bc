//! A daily token budget that several processes share.

use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use sn17_app::ports::{Ledger, PortResult, QuotaWindow};
use sn17_app::records::{self, Counter, Record};
use sn17_core::UnixMs;
use sn17_core::state::KeyHash;
use tokio::sync::Mutex;

/// The smallest budget that an option accepts: about two questions with two grids of views.
pub const TOKENS_PER_DAY_MIN: u64 = 10_000;
/// The unit of the stored count.
const BLOCK_TOKENS: u64 = 10_000;
/// Length of the budget's period: a UTC day.
const PERIOD_SECS: u32 = 86_400;
/// A store may also have blocks of the judge's current day as this key's quota.
const FORMER_KEY: KeyHash = KeyHash(*b"tokens of the judge of all duels");

/// A daily token budget for all processes that use the same ledger.
///
/// The most that a request can cost is counted in the ledger before the request is sent, and corrected afterwards. A process
/// holds no tokens between requests, so a stop loses none, and a crash leaves only the requests in flight counted in full.
///
/// If processes are configured with different limits, each one enforces its own.
#[derive(Clone)]
pub struct DailyBudget {
    ledger: Arc<dyn Ledger>,
    tokens_per_day: u64,
    purpose: Purpose,
    /// Keeps this process's concurrent calls from causing write conflicts.
    writing: Arc<Mutex<()>>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Purpose {
    Judge,
    Prompts,
}

/// Tokens that are counted for one request. They stay counted unless the request is settled, because the provider may charge
/// for a request whose caller has gone.
#[derive(Debug)]
#[must_use]
pub(crate) struct Reserved {
    /// Days since the Unix epoch.
    day: u64,
    tokens: u64,
}

/// A day's tokens, as a [`Counter`] of blocks and the unspent part of the last block.
#[derive(Serialize, Deserialize)]
struct Spent {
    count: u32,
    #[serde(default)]
    unspent: u64,
    until: UnixMs,
}

impl Record for Spent {
    const KIND: &'static str = Counter::KIND;

    fn expires(&self) -> Option<UnixMs> {
        Some(self.until)
    }
}

impl Spent {
    fn new(day: u64, tokens: u64) -> Self {
        let count = u32::try_from(tokens.div_ceil(BLOCK_TOKENS)).unwrap_or(u32::MAX);
        // A day longer, for processes whose clocks are behind.
        let until = UnixMs::from_secs((day + 2) * u64::from(PERIOD_SECS));
        Self { count, unspent: (u64::from(count) * BLOCK_TOKENS).saturating_sub(tokens), until }
    }

    fn tokens(&self) -> u64 {
        (u64::from(self.count) * BLOCK_TOKENS).saturating_sub(self.unspent)
    }
}

impl DailyBudget {
    /// The judge's budget, which is counted in `ledger`.
    pub fn new(ledger: Arc<dyn Ledger>, tokens_per_day: u64) -> Self {
        Self { ledger, tokens_per_day, purpose: Purpose::Judge, writing: Arc::default() }
    }

    /// The separate budget of the models that write prompts.
    pub fn for_prompts(ledger: Arc<dyn Ledger>, tokens_per_day: u64) -> Self {
        Self { purpose: Purpose::Prompts, ..Self::new(ledger, tokens_per_day) }
    }

    pub const fn tokens_per_day(&self) -> u64 {
        self.tokens_per_day
    }

    /// The tokens that all processes have spent or reserved on the day of `now`.
    pub async fn spent(&self, now: UnixMs) -> PortResult<u64> {
        let spent = records::read::<Spent>(&*self.ledger, now, &self.record_id(day_of(now))).await?;
        Ok(spent.map_or(0, |spent| spent.value.tokens()))
    }

    /// Counts the tokens of a request that is about to be sent. `None` if the day has too few left.
    pub(crate) async fn reserve(&self, now: UnixMs, tokens: u64) -> PortResult<Option<Reserved>> {
        let day = day_of(now);
        let mut limit = self.tokens_per_day;
        if self.purpose == Purpose::Judge {
            let former = QuotaWindow { key: FORMER_KEY, period_secs: PERIOD_SECS, number: day };
            let blocks = u32::try_from(limit.div_ceil(BLOCK_TOKENS)).unwrap_or(u32::MAX);
            limit =
                limit.saturating_sub(u64::from(self.ledger.counted(&former, blocks).await?) * BLOCK_TOKENS);
        }
        let add = move |spent: u64| spent.checked_add(tokens).filter(|sum| *sum <= limit);
        Ok(self.update(now, day, add).await?.then_some(Reserved { day, tokens }))
    }

    /// Replaces the reserved tokens with those that the request has cost, even beyond the limit.
    pub(crate) async fn settle(&self, now: UnixMs, reserved: Reserved, tokens: u64) -> PortResult<()> {
        if tokens == reserved.tokens {
            return Ok(());
        }
        let correct = move |spent: u64| Some(spent.saturating_sub(reserved.tokens).saturating_add(tokens));
        self.update(now, reserved.day, correct).await.map(drop)
    }

    async fn update(
        &self,
        now: UnixMs,
        day: u64,
        change: impl Fn(u64) -> Option<u64> + Send + Sync,
    ) -> PortResult<bool> {
        let change = |old: Option<Spent>| {
            change(old.map_or(0, |old| old.tokens())).map(|tokens| Spent::new(day, tokens))
        };
        let _writing = self.writing.lock().await;
        records::update(&*self.ledger, now, &self.record_id(day), change).await
    }

    fn record_id(&self, day: u64) -> String {
        match self.purpose {
            Purpose::Judge => format!("judge-tokens/{day}"),
            Purpose::Prompts => format!("prompt-tokens/{day}"),
        }
    }
}

/// Seconds until the next day's budget begins.
pub(crate) fn renewal_secs(now: UnixMs) -> u64 {
    u64::from(PERIOD_SECS) - now.secs() % u64::from(PERIOD_SECS)
}

fn day_of(now: UnixMs) -> u64 {
    now.secs() / u64::from(PERIOD_SECS)
}

impl fmt::Debug for DailyBudget {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter
            .debug_struct("DailyBudget")
            .field("tokens_per_day", &self.tokens_per_day)
            .finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use sn17_store::conformance::ManualClock;
    use sn17_store::{Embedded, Options};

    use super::*;

    /// 1.5 s before midnight.
    const EVENING: UnixMs = UnixMs(20_000 * 86_400_000 - 1_500);
    const MORNING: UnixMs = UnixMs(20_000 * 86_400_000);

    fn budget(tokens_per_day: u64) -> DailyBudget {
        let ledger = Embedded::memory(ManualClock::default().clock(), Options::default()).unwrap();
        DailyBudget::new(Arc::new(ledger), tokens_per_day)
    }

    #[tokio::test]
    async fn a_request_is_settled_on_the_day_of_its_reservation() {
        let budget = budget(100);
        let yesterdays = budget.reserve(EVENING, 60).await.unwrap().unwrap();
        assert!(budget.reserve(EVENING, 41).await.unwrap().is_none());
        let _todays = budget.reserve(MORNING, 100).await.unwrap().unwrap();
        budget.settle(MORNING, yesterdays, 10).await.unwrap();
        assert_eq!((budget.spent(EVENING).await.unwrap(), budget.spent(MORNING).await.unwrap()), (10, 100));
        assert_eq!([EVENING, MORNING].map(renewal_secs), [2, 86_400]);
    }

    #[tokio::test]
    async fn a_stored_count_of_whole_blocks_is_spent() {
        let budget = budget(BLOCK_TOKENS + 5);
        let until = MORNING.plus_secs(1);
        records::count_up(&*budget.ledger, MORNING, "judge-tokens/20000", 1, until).await.unwrap();
        assert!(budget.reserve(MORNING, 6).await.unwrap().is_none());
        assert!(budget.reserve(MORNING, 5).await.unwrap().is_some());
        assert_eq!(budget.spent(MORNING).await.unwrap(), BLOCK_TOKENS + 5);
    }
}
