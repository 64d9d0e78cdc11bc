//! Waits for a stack's unfinished work. It reads only the keys of the index `due`, which are the same in every format.

use std::thread;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use serde_json::{Value, json};

use crate::account::Account;
use crate::progress::Progress;
use crate::sdk::rows;
use crate::stack::Stack;

const POLL_INTERVAL: Duration = Duration::from_secs(3);
/// The index lists the queued tasks of an on-demand network two years ahead. They have no deadline, and outlast a pause.
const HORIZON: Duration = Duration::from_hours(365 * 24);

/// Duels are not awaited: they stay open for longer than an upgrade takes.
#[derive(Clone, Copy, Debug)]
pub(super) enum Work {
    /// Tasks whose deadline is still ahead.
    Tasks,
    /// Submissions that have no verdict.
    Verdicts,
}

impl Work {
    /// Whether an entry of the index stands for such work.
    fn has(self, entry: &Value, now: Duration) -> bool {
        let is_ahead = |text: &Value| {
            let ms = text.as_str()?.split('#').next()?.parse().ok()?;
            Some(Duration::from_millis(ms) > now)
        };
        let (sort, has_expired) = (&entry["sk"]["S"], is_ahead(&entry["exp"]["N"]) == Some(false));
        let is_work = match self {
            Self::Tasks => sort == "T" && is_ahead(&entry["ds"]["S"]) == Some(true),
            Self::Verdicts => sort.as_str().is_some_and(|sort| sort.starts_with("S#")),
        };
        is_work && !has_expired
    }

    fn count(self, account: &Account, stack: &Stack) -> anyhow::Result<usize> {
        let (now, mut count) = (SystemTime::now().duration_since(UNIX_EPOCH)?, 0);
        for shard in 0..stack.parameter("Shards").parse::<u16>()? {
            let query = json!({
                "TableName": stack.output("TableName")?,
                "IndexName": "due",
                "KeyConditionExpression": "dp = :shard AND ds < :horizon",
                "ExpressionAttributeValues": {
                    ":shard": { "S": format!("d#{shard}") },
                    ":horizon": { "S": format!("{:020}", (now + HORIZON).as_millis()) },
                },
            });
            let response = account.sdk.call("dynamodb", "query", query)?;
            count += rows(&response["Items"]).filter(|entry| self.has(entry, now)).count();
        }
        Ok(count)
    }
}

/// Waits until the work is done, or has made no progress for `patience`. Returns how much is left.
pub(super) fn wait_for(
    work: Work,
    account: &Account,
    stack: &Stack,
    patience: Duration,
    progress: Progress,
) -> anyhow::Result<usize> {
    let waiting = match work {
        Work::Tasks => "waiting for open tasks",
        Work::Verdicts => "waiting for verdicts",
    };
    progress.during("upgrade", waiting, |state| {
        let count =
            || work.count(account, stack).inspect(|left| *state.lock() = format!("{waiting}: {left}"));
        count_down(count, patience, thread::sleep)
    })
}

/// Only a new minimum counts as progress, so the wait ends even while more work arrives.
fn count_down(
    mut count: impl FnMut() -> anyhow::Result<usize>,
    patience: Duration,
    mut sleep: impl FnMut(Duration),
) -> anyhow::Result<usize> {
    let (mut least, mut stalled) = (usize::MAX, Duration::ZERO);
    loop {
        let left = count()?;
        if left < least {
            (least, stalled) = (left, Duration::ZERO);
        }
        if left == 0 || stalled >= patience {
            return Ok(left);
        }
        sleep(POLL_INTERVAL);
        stalled += POLL_INTERVAL;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// What is left after a wait with a patience of two polls.
    fn left_after(counts: &[usize]) -> usize {
        let mut counts = counts.iter().copied();
        let left = count_down(|| Ok(counts.next().unwrap()), 2 * POLL_INTERVAL, drop).unwrap();
        assert_eq!(counts.next(), None, "the wait has ended early");
        left
    }

    #[test]
    fn the_wait_lasts_as_long_as_there_is_progress() {
        assert_eq!(left_after(&[0]), 0);
        assert_eq!(left_after(&[3, 3, 2, 2, 1, 1, 0]), 0);
        assert_eq!(left_after(&[3, 2, 2, 2]), 2);
        assert_eq!(left_after(&[2, 5, 3]), 3);
    }

    #[test]
    fn duels_and_what_is_over_are_not_awaited() {
        let awaited = |sort: &str, due: u64, expires: Option<u64>| {
            let mut entry = json!({ "sk": { "S": sort }, "ds": { "S": format!("{due:020}#T#1#{sort}") } });
            entry["exp"] = expires.map(|at| json!({ "N": at.to_string() })).into();
            [Work::Tasks, Work::Verdicts].map(|work| work.has(&entry, Duration::from_millis(1000)))
        };
        assert_eq!([awaited("T", 1001, None), awaited("T", 1000, None)], [[true, false], [false, false]]);
        assert_eq!(awaited("S#5Grw", 1, Some(1001)), [false, true]);
        assert_eq!(awaited("S#5Grw", 1, Some(1000)), [false, false]);
        assert_eq!(awaited("D", 1001, None), [false, false]);
    }
}
