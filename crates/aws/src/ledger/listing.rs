//! Lists that are read from the indexes: due items, API keys, their tasks, and judged duels.

use std::collections::BTreeMap;

use futures_util::{StreamExt, TryStreamExt, stream};
use sn17_app::ports::{Due, PortError, PortErrorKind, PortResult};
use sn17_core::UnixMs;
use sn17_core::index::{OpenPosition, judged_entry};
use sn17_core::ledger::Stored;
use sn17_core::state::{DuelNonce, Key, KeyHash};

use super::DynamoLedger;
use super::attributes::{Attributes, field, is_expired, place_of};
use super::open::text;
use crate::error::port_error;
use crate::schema::index::{
    due_partition, due_sort_from, duel_sort, open_sort, parse_due_sort, parse_duel_sort, parse_open_sort,
};
use crate::schema::{
    API_KEYS, DUE_INDEX, DUE_PARTITION, DUE_SORT, JUDGED_DUELS, OPEN_INDEX, OPEN_PARTITION, OPEN_SORT,
    OWNED_INDEX, OWNED_PARTITION, OWNED_SORT,
};

/// Maximum number of shards of the due calendar that are queried at the same time.
const PARALLEL: usize = 32;
/// Minimum number of entries read from a shard, unless the whole list is shorter. With many shards some hold more than
/// their share.
const SHARD_ENTRIES_MIN: usize = 64;
/// How many times its equal share of the list is read from a shard. What is due beyond that waits for the next call.
const SHARE_FACTOR: usize = 4;
/// Number of duel entries read per query after a first query has not found enough. Expired duels stay in the index
/// until DynamoDB deletes them, for up to some days. By the default policy, the range of a list holds no more expired
/// duels than this.
const DUEL_ENTRIES: usize = 1_000;

/// Above every range key of the index of tasks, which begin with digits.
const END: &str = "~";

impl DynamoLedger {
    /// The due items of all shards, longest overdue first. Entries that cannot be read are logged and skipped, since
    /// reading them again would not help.
    pub(super) async fn list_due(&self, now: UnixMs, limit: usize) -> PortResult<Vec<Due>> {
        let shard_limit = shard_limit(limit, self.options.shards);
        let shards = (0..self.options.shards).map(|shard| self.due_of(shard, now, shard_limit));
        let found: Vec<Vec<Due>> = stream::iter(shards).buffer_unordered(PARALLEL).try_collect().await?;
        let mut due = found.concat();
        due.sort_unstable_by_key(|due| (due.at, due.key));
        due.truncate(limit);
        Ok(due)
    }

    async fn due_of(&self, shard: u16, now: UnixMs, limit: usize) -> PortResult<Vec<Due>> {
        let mut due = Vec::new();
        let mut resume = None;
        while due.len() < limit {
            let answer = self
                .client
                .query()
                .table_name(&self.options.table)
                .index_name(DUE_INDEX)
                .key_condition_expression(format!("{DUE_PARTITION} = :shard AND {DUE_SORT} < :end"))
                .expression_attribute_values(":shard", text(due_partition(shard)))
                .expression_attribute_values(":end", text(due_sort_from(now.plus_ms(1))))
                .limit(i32::try_from(limit).unwrap_or(i32::MAX))
                .set_exclusive_start_key(resume)
                .send()
                .await
                .map_err(|error| port_error("look for what is due", &error))?;
            for entry in answer.items().iter().filter(|entry| !is_expired(entry, now)) {
                match due_entry(entry) {
                    Ok(entry) => due.push(entry),
                    Err(error) => tracing::error!(%error, "an entry of the calendar cannot be read"),
                }
            }
            resume = answer.last_evaluated_key;
            if resume.is_none() {
                break;
            }
        }
        due.truncate(limit);
        Ok(due)
    }

    /// Every API key, by hash.
    pub(super) async fn list_api_keys(&self) -> PortResult<Vec<(KeyHash, Stored)>> {
        let mut keys = Vec::new();
        let mut resume = None;
        loop {
            let answer = self
                .client
                .query()
                .table_name(&self.options.table)
                .index_name(OPEN_INDEX)
                .key_condition_expression(format!("{OPEN_PARTITION} = :keys"))
                .expression_attribute_values(":keys", text(API_KEYS.to_owned()))
                .set_exclusive_start_key(resume)
                .send()
                .await
                .map_err(|error| port_error("list the API keys", &error))?;
            for entry in answer.items() {
                keys.push(key_of_entry(entry)?);
            }
            resume = answer.last_evaluated_key;
            if resume.is_none() {
                break;
            }
        }
        let now = self.now();
        let found = self.items(&keys).await?.into_iter().filter_map(|(key, stored)| {
            let Key::ApiKey(hash) = key else { return None };
            Some((hash, stored.filter(|stored| !stored.is_expired(now))?))
        });
        let mut found: Vec<(KeyHash, Stored)> = found.collect();
        found.sort_unstable_by_key(|(hash, _)| *hash);
        Ok(found)
    }

    /// The tasks of an API key that are older than `before`, the latest first.
    pub(super) async fn list_tasks(
        &self,
        now: UnixMs,
        owner: &KeyHash,
        before: Option<OpenPosition>,
        limit: usize,
    ) -> PortResult<Vec<(OpenPosition, Stored)>> {
        let mut tasks = Vec::new();
        let mut before = before.map_or_else(|| END.to_owned(), open_sort);
        while tasks.len() < limit {
            let wanted = limit - tasks.len();
            let request = self
                .client
                .query()
                .table_name(&self.options.table)
                .index_name(OWNED_INDEX)
                .key_condition_expression(format!("{OWNED_PARTITION} = :owner AND {OWNED_SORT} < :before"))
                .expression_attribute_values(":owner", text(hex::encode(owner.0)))
                .expression_attribute_values(":before", text(before))
                .scan_index_forward(false)
                .limit(i32::try_from(wanted).unwrap_or(i32::MAX));
            let answer =
                request.send().await.map_err(|error| port_error("list the tasks of a key", &error))?;
            let entries = answer.items().iter().map(|entry| {
                let sort = field(entry, OWNED_SORT).ok_or_else(|| invalid(entry))?;
                Ok((sort.to_owned(), parse_open_sort(sort).ok_or_else(|| invalid(entry))?))
            });
            let entries: Vec<(String, OpenPosition)> = entries.collect::<PortResult<_>>()?;
            let keys: Vec<Key> = entries.iter().map(|(_, position)| Key::Task(position.task)).collect();
            let mut found: BTreeMap<Key, Option<Stored>> = self.items(&keys).await?.into_iter().collect();
            tasks.extend(entries.iter().filter_map(|(_, position)| {
                let stored = found.remove(&Key::Task(position.task))??;
                (!stored.is_expired(now)).then_some((*position, stored))
            }));
            match entries.into_iter().next_back() {
                Some((last, _)) if answer.last_evaluated_key.is_some() => before = last,
                Some(_) | None => break,
            }
        }
        Ok(tasks)
    }

    /// The judged duels with nonces from `since` on and below `before`, the latest first.
    pub(super) async fn list_duels(
        &self,
        now: UnixMs,
        since: DuelNonce,
        before: Option<DuelNonce>,
        limit: usize,
    ) -> PortResult<Vec<(DuelNonce, Stored)>> {
        let (mut duels, mut before, mut entries) = (Vec::new(), before, limit);
        while duels.len() < limit && before.is_none_or(|before| since < before) {
            let (mut nonces, mut goes_on_before) = self.duel_entries(now, since, before, entries).await?;
            let wanted = limit - duels.len();
            if nonces.len() > wanted {
                nonces.truncate(wanted);
                goes_on_before = nonces.last().copied();
            }
            let keys: Vec<Key> = nonces.into_iter().map(Key::Duel).collect();
            let found = self.items(&keys).await?.into_iter().filter_map(|(key, stored)| {
                let stored = stored.filter(|stored| !stored.is_expired(now))?;
                Some((judged_entry(&key, &stored.item)?, stored))
            });
            let mut found: Vec<(DuelNonce, Stored)> = found.collect();
            found.sort_unstable_by(|(left, _), (right, _)| right.cmp(left));
            duels.append(&mut found);
            if goes_on_before.is_none() {
                break;
            }
            (before, entries) = (goes_on_before, DUEL_ENTRIES);
        }
        Ok(duels)
    }

    /// Reads at most `entries` index entries of judged duels from `since` on and below `before`, the latest first.
    /// Returns the unexpired ones, and the nonce before which the list continues if there may be more.
    async fn duel_entries(
        &self,
        now: UnixMs,
        since: DuelNonce,
        before: Option<DuelNonce>,
        entries: usize,
    ) -> PortResult<(Vec<DuelNonce>, Option<DuelNonce>)> {
        // Only BETWEEN can give a range key two bounds, and it includes both.
        let last = before.map_or(u64::MAX, |before| before.0.saturating_sub(1));
        let request = self
            .client
            .query()
            .table_name(&self.options.table)
            .index_name(OPEN_INDEX)
            .key_condition_expression(format!(
                "{OPEN_PARTITION} = :duels AND {OPEN_SORT} BETWEEN :since AND :last"
            ))
            .expression_attribute_values(":duels", text(JUDGED_DUELS.to_owned()))
            .expression_attribute_values(":since", text(duel_sort(since)))
            .expression_attribute_values(":last", text(duel_sort(DuelNonce(last))))
            .scan_index_forward(false)
            .limit(i32::try_from(entries).unwrap_or(i32::MAX));
        let answer = request.send().await.map_err(|error| port_error("list the duels", &error))?;
        let nonce = |entry: &Attributes| {
            field(entry, OPEN_SORT).and_then(parse_duel_sort).ok_or_else(|| invalid(entry))
        };
        let live = answer.items().iter().filter(|entry| !is_expired(entry, now));
        let nonces = live.map(nonce).collect::<PortResult<_>>()?;
        Ok((nonces, answer.last_evaluated_key().map(nonce).transpose()?))
    }
}

/// How many entries of each shard are read so that `limit` of all shards can be chosen.
fn shard_limit(limit: usize, shards: u16) -> usize {
    let share = limit.saturating_mul(SHARE_FACTOR) / usize::from(shards.max(1));
    limit.min(share.max(SHARD_ENTRIES_MIN))
}

fn key_of_entry(entry: &Attributes) -> PortResult<Key> {
    place_of(entry).and_then(|place| place.key()).ok_or_else(|| invalid(entry))
}

fn due_entry(entry: &Attributes) -> PortResult<Due> {
    let at = field(entry, DUE_SORT).and_then(parse_due_sort).ok_or_else(|| invalid(entry))?;
    Ok(Due { at, key: key_of_entry(entry)? })
}

fn invalid(entry: &Attributes) -> PortError {
    PortError::new(PortErrorKind::Corrupt, format!("an index contains the entry {entry:?}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn many_shards_are_not_read_as_deep_as_few() {
        for (limit, shards, expected) in [
            (1_000, 1, 1_000),
            (1_000, 4, 1_000),
            (1_000, 16, 250),
            (1_000, 1_024, 64),
            (10, 1_024, 10),
            (0, 4, 0),
        ] {
            assert_eq!(shard_limit(limit, shards), expected, "{limit} of {shards} shards");
        }
    }
}
