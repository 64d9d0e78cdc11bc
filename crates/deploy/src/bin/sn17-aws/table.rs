//! A stack's table, read and written as a whole.

use std::collections::HashMap;
use std::time::Duration;

use anyhow::Context;
use aws_sdk_dynamodb::Client;
use aws_sdk_dynamodb::types::{AttributeValue, DeleteRequest, PutRequest, WriteRequest};
use futures_util::{StreamExt, TryStreamExt, stream};
use sn17_app::ports::Ledger as _;
use sn17_app::records::{self, ONLY, Record, Versioned};
use sn17_app::{Mode, Switches};
use sn17_aws::ledger::{DynamoLedger, LedgerOptions};
use sn17_aws::native;
use sn17_aws::schema::names::Place;
use sn17_aws::schema::row::{self, Attribute};
use sn17_aws::schema::{DUE_INDEX, EFFECTS, EXPIRES, PARTITION_KEY, REVISION, SORT_KEY, VALUE};
use sn17_core::UnixMs;
use sn17_core::ledger::{Effect, LoadSpec};
use sn17_core::state::{Item, Key, Task};
use sn17_deploy::table_format;
use sn17_store::transfer::Entry;
use sn17_teams::model::uptime::Uptime;

use crate::cloud::Cloud;

/// The most that `BatchWriteItem` takes.
const BATCH_ROWS: usize = 25;
/// The most that `BatchGetItem` takes.
const READ_ROWS: usize = 100;
const BATCHES_AT_ONCE: usize = 8;
/// Rounds for the rows that a throttled batch leaves. Each one writes at least one.
const ROUNDS_MAX: u64 = 30;
/// Records that describe a stack, and do not move with its network.
const STACK_RECORDS: [&str; 3] = [Switches::KIND, "restore", "scored-by"];

const _: () = assert!(table_format::FORMAT == sn17_store::FORMAT, "raise both formats together");

type Row = HashMap<String, AttributeValue>;

pub(crate) struct Table<'a> {
    cloud: &'a Cloud,
    client: Client,
    ledger: DynamoLedger,
    pub(crate) name: String,
}

impl<'a> Table<'a> {
    pub(crate) fn new(cloud: &'a Cloud, name: String) -> Self {
        let client = Client::new(&cloud.config);
        let ledger = DynamoLedger::new(
            client.clone(),
            LedgerOptions::new(&name),
            native::host(),
            cloud.clients().sleep(),
        );
        Self { cloud, client, ledger, name }
    }

    pub(crate) fn record<T: Record>(&self) -> anyhow::Result<Option<T>> {
        Ok(self.cloud.runtime.block_on(records::read(&self.ledger, now(), ONLY))?.map(|found| found.value))
    }

    pub(crate) fn update<T: Record>(&self, change: impl Fn(Option<T>) -> T + Sync) -> anyhow::Result<()> {
        self.cloud.runtime.block_on(records::update(&self.ledger, now(), ONLY, |old| Some(change(old))))?;
        Ok(())
    }

    pub(crate) fn mode(&self) -> anyhow::Result<Mode> {
        Ok(self.record::<Switches>()?.unwrap_or_default().mode)
    }

    /// Returns once all processes obey it.
    pub(crate) fn set_mode(&self, mode: Mode) -> anyhow::Result<()> {
        self.update(|old| Switches { mode, ..old.unwrap_or_default() })?;
        std::thread::sleep(Duration::from_secs(Switches::CACHE_SECS + 1));
        Ok(())
    }

    /// Gives the miners of a network on demand time to come back, before their tasks go to others.
    pub(crate) fn note_restart(&self) -> anyhow::Result<()> {
        // Each process sees the switch only after this time.
        let answers_from = now().plus_secs(Switches::CACHE_SECS);
        let restart = |old: Option<Uptime>| old.map(|old| old.restarted(answers_from));
        self.cloud.runtime.block_on(records::update(&self.ledger, now(), ONLY, restart))?;
        Ok(())
    }

    /// Visits all that moves with the network, a page of at most 1 MB at a time.
    pub(crate) fn read(&self, mut visit: impl FnMut(Vec<Entry>) -> anyhow::Result<()>) -> anyhow::Result<()> {
        self.scan(None, |rows| {
            let read = |row| {
                entries(row).with_context(|| {
                    format!("the row {:?} is unreadable: use the release that runs the stack", place(row))
                })
            };
            visit(rows.iter().map(read).collect::<anyhow::Result<Vec<_>>>()?.concat())
        })
    }

    /// The tasks, submissions and duels that have not ended.
    pub(crate) fn unfinished(&self) -> anyhow::Result<Vec<Key>> {
        let mut keys = Vec::new();
        self.scan(Some(DUE_INDEX), |rows| {
            keys.extend(rows.iter().filter_map(|row| place(row).key()));
            Ok(())
        })?;
        Ok(keys)
    }

    /// Those of these keys that name a task, with that.
    pub(crate) fn tasks(&self, keys: &[Key]) -> anyhow::Result<Vec<(Key, Task)>> {
        let keys: Vec<Key> = keys.iter().copied().filter(|key| matches!(key, Key::Task(_))).collect();
        let mut tasks = Vec::new();
        for some in keys.chunks(READ_ROWS) {
            let read = self.ledger.read(now(), LoadSpec::keys(some.iter().copied()));
            for (key, stored) in self.cloud.runtime.block_on(read)?.items() {
                if let Some(Item::Task(task)) = stored.map(|stored| &stored.item) {
                    tasks.push((*key, task.clone()));
                }
            }
        }
        Ok(tasks)
    }

    /// Writes items, with their index entries, and records.
    pub(crate) fn write(&self, entries: &[Entry], shards: u16) -> anyhow::Result<()> {
        let mut requests = Vec::new();
        for entry in entries {
            let attributes = match entry {
                Entry::Item(key, stored) => row::Row::new(key, stored, &[], shards)?.attributes(),
                Entry::Record { kind, id, json, expires } => {
                    let value = [
                        (VALUE, Attribute::Text(json.value.clone())),
                        (REVISION, Attribute::Number(json.rev)),
                    ];
                    key(Place::of_record(kind, id))
                        .into_iter()
                        .chain(value)
                        .chain(expires.iter().copied().flat_map(row::expiry))
                        .collect()
                }
                Entry::Message(_) => continue,
            };
            requests.push(
                WriteRequest::builder()
                    .put_request(PutRequest::builder().set_item(Some(row_of(attributes))).build()?)
                    .build(),
            );
        }
        self.send(&requests)
    }

    /// Deletes all but the stack's own records.
    pub(crate) fn clear(&self) -> anyhow::Result<()> {
        self.scan(None, |rows| {
            let delete = |place| {
                Ok(WriteRequest::builder()
                    .delete_request(DeleteRequest::builder().set_key(Some(row_of(key(place)))).build()?)
                    .build())
            };
            self.send(&rows.iter().map(place).map(delete).collect::<anyhow::Result<Vec<_>>>()?)
        })
    }

    /// Leaves out expired rows, the stack's own records and the format row. Fails if that row names a later format.
    fn scan(
        &self,
        index: Option<&str>,
        mut visit: impl FnMut(&[Row]) -> anyhow::Result<()>,
    ) -> anyhow::Result<()> {
        let scan = self.client.scan().table_name(&self.name).set_index_name(index.map(str::to_owned));
        let mut pages = scan.consistent_read(index.is_none()).into_paginator().send();
        while let Some(page) = self.cloud.runtime.block_on(pages.next()) {
            let mut rows = page
                .with_context(|| format!("cannot read the table {}", self.name))?
                .items
                .unwrap_or_default();
            for row in rows.extract_if(.., |row| field(row, PARTITION_KEY) == Some(table_format::PARTITION)) {
                table_format::ensure_supported(&self.name, field(&row, VALUE).unwrap_or_default())?;
            }
            let now = now();
            rows.retain(|row| {
                expires(row).is_none_or(|at| now < at)
                    && kind(row).is_none_or(|kind| !STACK_RECORDS.contains(&kind))
            });
            visit(&rows)?;
        }
        Ok(())
    }

    fn send(&self, requests: &[WriteRequest]) -> anyhow::Result<()> {
        let batches = stream::iter(requests.chunks(BATCH_ROWS)).map(Ok);
        let sent = batches.try_for_each_concurrent(BATCHES_AT_ONCE, |batch| self.send_batch(batch.to_vec()));
        self.cloud.runtime.block_on(sent).with_context(|| format!("cannot write the table {}", self.name))
    }

    async fn send_batch(&self, mut left: Vec<WriteRequest>) -> anyhow::Result<()> {
        for round in 1..=ROUNDS_MAX {
            let answer = self.client.batch_write_item().request_items(&self.name, left).send().await?;
            left =
                answer.unprocessed_items.and_then(|mut tables| tables.remove(&self.name)).unwrap_or_default();
            if left.is_empty() {
                return Ok(());
            }
            tokio::time::sleep(Duration::from_millis(20 * round * round)).await;
        }
        anyhow::bail!("DynamoDB keeps throttling")
    }
}

fn entries(row: &Row) -> anyhow::Result<Vec<Entry>> {
    let place = place(row);
    if let Some(kind) = kind(row) {
        let (rev, value) =
            field(row, REVISION).zip(field(row, VALUE)).context("it lacks its revision or value")?;
        let json = Versioned { rev: rev.parse()?, value: value.to_owned() };
        return Ok(vec![Entry::Record {
            kind: kind.to_owned(),
            id: place.sort,
            json,
            expires: expires(row),
        }]);
    }
    let Some(key) = place.key() else {
        let is_passing = ["N#", "W#", "X#hints", "X#backlog", "X#settings"]
            .iter()
            .any(|start| place.partition.starts_with(start));
        anyhow::ensure!(is_passing, "its kind is unknown");
        return Ok(Vec::new());
    };
    // SQS cannot be copied, but a row has the messages of its last write. Their consumers ignore those that are done.
    let effects: Vec<Effect> = serde_json::from_str(field(row, EFFECTS).unwrap_or("[]"))?;
    let item = Entry::Item(key, Box::new(row::stored(&key, |name| field(row, name))?));
    Ok(effects.into_iter().map(Entry::Message).chain([item]).collect())
}

fn field<'a>(row: &'a Row, name: &str) -> Option<&'a str> {
    let value = row.get(name)?;
    value.as_s().or_else(|_| value.as_n()).ok().map(String::as_str)
}

fn place(row: &Row) -> Place {
    let [partition, sort] =
        [PARTITION_KEY, SORT_KEY].map(|name| field(row, name).unwrap_or_default().to_owned());
    Place { partition, sort }
}

/// The kind of a record.
fn kind(row: &Row) -> Option<&str> {
    field(row, PARTITION_KEY)?.strip_prefix("Z#")
}

fn expires(row: &Row) -> Option<UnixMs> {
    field(row, EXPIRES)?.parse().ok().map(UnixMs)
}

fn key(place: Place) -> [(&'static str, Attribute); 2] {
    [(PARTITION_KEY, Attribute::Text(place.partition)), (SORT_KEY, Attribute::Text(place.sort))]
}

fn row_of(attributes: impl IntoIterator<Item = (&'static str, Attribute)>) -> Row {
    let value = |attribute| match attribute {
        Attribute::Text(text) => AttributeValue::S(text),
        Attribute::Number(number) => AttributeValue::N(number.to_string()),
    };
    attributes.into_iter().map(|(name, attribute)| (name.to_owned(), value(attribute))).collect()
}

fn now() -> UnixMs {
    (native::host().now)()
}
