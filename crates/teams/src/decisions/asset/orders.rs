//! Remembers which tasks a team has ordered for a row, so that no other batch pays for the same row (BT-1).

use std::collections::BTreeSet;

use sn17_core::TaskId;
use sn17_core::record::RecordKey;
use sn17_core::state::{Key, KeyHash, TaskState};
use sn17_core::transaction::{Decision, Transaction};

use crate::decisions::asset::store;
use crate::decisions::warnings;
use crate::model::access::Caller;
use crate::model::asset::Asset;
use crate::model::asset::request::{GeneratorSettings, Request};
use crate::model::batch::OrderedRow;
use crate::model::id::{AssetId, Fingerprint};
use crate::model::keys;
use crate::model::task::TaskWithMetadata;

/// Maximum number of orders that one record remembers. Another list pays for identical rows beyond this number.
pub const ORDERS_MAX: usize = 64;
/// The number of orders that a commit checks. Its plan has seen all but the latest orders.
pub const CONCURRENT_ORDERS_MAX: usize = 4;

/// An asset, and the task that the asset has ordered.
pub type Ordered = (AssetId, TaskId);

/// The record of all orders with a name and a prompt. A row with generator settings has a second record for those settings.
pub fn key(owner: KeyHash, name: &str, content: &str) -> RecordKey<OrderedRow> {
    keys::ordered_row(owner, name, &Fingerprint { content: content.to_owned(), settings: String::new() })
}

/// Records the task that fulfils an asset's request, under the asset's name.
pub fn remember(tx: &mut Transaction<'_>, owner: KeyHash, asset: &Asset) -> Decision<()> {
    let mut asset = asset.clone();
    asset.upgrade(&GeneratorSettings::default());
    let version = asset.usable_version(&asset.request(&GeneratorSettings::default()));
    let Some(version) = version.filter(|_| asset.id.batch.is_some()) else { return Ok(()) };
    let general = key(owner, &asset.name, &asset.listed.content);
    let keys = distinct_keys([general, keys::ordered_row(owner, &asset.name, &asset.listed)]);
    tx.prefetch(keys.iter().map(RecordKey::name))?;
    for key in keys {
        let mut earlier = read(tx, &key)?;
        if earlier.iter().all(|(_, task)| *task != version.task) {
            earlier.truncate(ORDERS_MAX - 1);
            tx.put(&key, &OrderedRow { asset: asset.id, task: version.task, earlier })?;
        }
    }
    Ok(())
}

/// Which orders of other batches a row looks for.
#[derive(Debug)]
pub struct Search {
    asset: AssetId,
    /// The records with the row's own settings come first.
    keys: Vec<RecordKey<OrderedRow>>,
}

impl Search {
    /// Without `includes_other_settings`, a row that has generator settings finds only the orders of rows with equal settings.
    pub fn new(
        owner: KeyHash,
        asset: &Asset,
        title: &str,
        request: &Request,
        includes_other_settings: bool,
    ) -> Self {
        // A stored order may be keyed by the file name instead of the title.
        let exact = [title, &asset.file].map(|name| keys::ordered_row(owner, name, &request.fingerprint()));
        let general = includes_other_settings.then(|| key(owner, title, &request.content));
        Self { asset: asset.id, keys: distinct_keys(exact.into_iter().chain(general)) }
    }

    /// The orders, latest first.
    pub fn orders(&self, tx: &Transaction<'_>) -> Decision<Vec<Ordered>> {
        // The general record has the true order of the tasks that it still remembers.
        let mut orders = distinct_orders(self.recorded(tx)?.into_iter().rev());
        orders.reverse();
        Ok(orders)
    }

    /// The orders of each record in turn, latest first.
    fn recorded(&self, tx: &Transaction<'_>) -> Decision<Vec<Ordered>> {
        tx.prefetch(self.keys.iter().map(RecordKey::name))?;
        let mut orders = Vec::new();
        for key in &self.keys {
            orders.extend(read(tx, key)?);
        }
        // Within one batch, a second row with the same prompt asks for a second object.
        orders.retain(|(other, _)| other.batch != self.asset.batch || *other == self.asset);
        Ok(orders)
    }
}

fn distinct_orders(orders: impl IntoIterator<Item = Ordered>) -> Vec<Ordered> {
    let mut seen = BTreeSet::new();
    orders.into_iter().filter(|order| seen.insert(*order)).collect()
}

fn distinct_keys(keys: impl IntoIterator<Item = RecordKey<OrderedRow>>) -> Vec<RecordKey<OrderedRow>> {
    let mut ids = BTreeSet::new();
    keys.into_iter().filter(|key| ids.insert(key.id.clone())).collect()
}

/// The lender's task for a request of the asset `id`, or else the ordered task. No asset of the same batch may have that task.
pub(crate) fn task_for(
    tx: &Transaction<'_>,
    caller: &Caller,
    id: AssetId,
    request: &Request,
    (lender, ordered): Ordered,
) -> Decision<Option<TaskWithMetadata>> {
    let chosen = store::load(tx, lender)?.and_then(|lender| Some(lender.usable_version(request)?.task));
    for candidate in chosen.into_iter().chain([ordered]) {
        let Some(task) = TaskWithMetadata::load(tx, candidate)? else { continue };
        let mut is_taken = false;
        for link in task.metadata.versions.iter().filter(|link| link.asset.batch == id.batch) {
            is_taken |= store::load(tx, link.asset)?.is_some();
        }
        let is_usable = is_available(caller, &task) && is_promising(tx, &task) && !is_taken;
        if is_usable && request.settings().are_fulfilled_by_task(&task) {
            return Ok(Some(task));
        }
    }
    Ok(None)
}

/// A task that another batch has ordered for the same row, possibly since the row was planned.
pub(crate) fn find_concurrent(
    tx: &Transaction<'_>,
    caller: &Caller,
    asset: &Asset,
    title: &str,
    request: &Request,
) -> Decision<Option<TaskWithMetadata>> {
    let mut orders =
        distinct_orders(Search::new(caller.task_owner, asset, title, request, true).recorded(tx)?);
    orders.retain(|(_, task)| !asset.has_task(*task));
    orders.truncate(CONCURRENT_ORDERS_MAX);
    // A decision may load items only a few times.
    tx.load_keys(orders.iter().map(|(_, task)| Key::Task(*task)))?;
    for order in orders {
        if let Some(task) = task_for(tx, caller, asset.id, request, order)? {
            return Ok(Some(task));
        }
    }
    Ok(None)
}

pub fn is_available(caller: &Caller, task: &TaskWithMetadata) -> bool {
    caller.sees_tasks_of(task.item.owner)
        && task.item.retention.is_library()
        && task.metadata.trashed.is_none()
}

/// Whether a task has an object, or may still get an object.
pub fn is_promising(tx: &Transaction<'_>, task: &TaskWithMetadata) -> bool {
    task.item.state == TaskState::Open
        || !task.item.results.is_empty()
        || warnings::has_pending_result(&task.item, &task.metadata, tx.now)
}

fn read(tx: &Transaction<'_>, key: &RecordKey<OrderedRow>) -> Decision<Vec<Ordered>> {
    let Some(OrderedRow { asset, task, earlier }) = tx.get(key)? else { return Ok(Vec::new()) };
    Ok([(asset, task)].into_iter().chain(earlier).collect())
}
