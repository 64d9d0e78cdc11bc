//! Which kinds of workers currently read the clients' queues.

use std::collections::BTreeMap;

use aws_sdk_dynamodb::Client;
use aws_sdk_dynamodb::types::AttributeValue;
use parking_lot::Mutex;
use sn17_app::Host;
use sn17_app::ports::PortResult;
use sn17_core::UnixMs;

use crate::error::port_error;
use crate::ledger::attributes::{Attributes, field, number, values};
use crate::schema::row::Attribute;
use crate::schema::{PARTITION_KEY, SORT_KEY, TAKEN_AT};

/// Backups skip partitions that begin with `X#backlog`, and fail on unknown partitions.
pub const PARTITION: &str = "X#backlog-consumers";
const RENEW_SECS: u64 = 30;
/// How long an announcement is valid.
const LIFETIME_SECS: u64 = 120;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Consumer {
    /// A container that scores.
    Scorer,
    /// A container that compares results, or the Lambda function if it asks a vision model.
    Judge,
    /// The Lambda function, which does both.
    Function,
}

impl Consumer {
    const ALL: [Self; 3] = [Self::Scorer, Self::Judge, Self::Function];

    const fn sort_key(self) -> &'static str {
        match self {
            Self::Scorer => "scorer",
            Self::Judge => "judge",
            Self::Function => "function",
        }
    }
}

/// The announcements in a table: one row for each kind of consumer.
#[derive(Debug)]
pub struct Consumers {
    client: Client,
    table: String,
    host: Host,
    renew_at: Mutex<BTreeMap<Consumer, UnixMs>>,
}

impl Consumers {
    pub fn new(client: Client, table: &str, host: Host) -> Self {
        Self { client, table: table.to_owned(), host, renew_at: Mutex::default() }
    }

    /// Announces this process, unless it has recently done so. After a failure, clients' work still arrives, in the
    /// regular queue.
    pub async fn announce(&self, consumer: Consumer) {
        let now = (self.host.now)();
        if !self.begin_renewal(consumer, now) {
            return;
        }
        let item = values([
            (PARTITION_KEY, Attribute::Text(PARTITION.to_owned())),
            (SORT_KEY, Attribute::Text(consumer.sort_key().to_owned())),
            (TAKEN_AT, Attribute::Number(now.0)),
        ]);
        let put = self.client.put_item().table_name(&self.table).set_item(Some(item));
        if let Err(error) = Box::pin(put.send()).await {
            let error = port_error("announce this worker", &error);
            tracing::warn!(%error, "clients' work may lose its priority; check that this worker may write {PARTITION}");
        }
    }

    /// Repeats the announcements of this process, whose loops may all be busy with long jobs.
    pub(super) async fn renew(&self) {
        let announced: Vec<Consumer> = self.renew_at.lock().keys().copied().collect();
        for consumer in announced {
            self.announce(consumer).await;
        }
    }

    fn begin_renewal(&self, consumer: Consumer, now: UnixMs) -> bool {
        let mut renew_at = self.renew_at.lock();
        let is_due = renew_at.get(&consumer).is_none_or(|at| *at <= now);
        if is_due {
            renew_at.insert(consumer, now.plus_secs(RENEW_SECS));
        }
        is_due
    }

    pub(super) async fn online(&self) -> PortResult<Vec<Consumer>> {
        let query = self.client.query().table_name(&self.table);
        let query = query
            .key_condition_expression(format!("{PARTITION_KEY} = :pk"))
            .expression_attribute_values(":pk", AttributeValue::S(PARTITION.to_owned()));
        let found = Box::pin(query.send()).await.map_err(|error| port_error("list the workers", &error))?;
        let now = (self.host.now)();
        Ok(found.items().iter().filter_map(|row| online_consumer(row, now)).collect())
    }
}

fn online_consumer(row: &Attributes, now: UnixMs) -> Option<Consumer> {
    let name = field(row, SORT_KEY)?;
    let consumer = Consumer::ALL.into_iter().find(|consumer| consumer.sort_key() == name)?;
    (now < UnixMs(number(row, TAKEN_AT)?).plus_secs(LIFETIME_SECS)).then_some(consumer)
}
