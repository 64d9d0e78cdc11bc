//! Remembers which tasks a team has ordered for a row, so that no other batch pays for the same row (BT-1).

use sn17_core::TaskId;
use sn17_core::state::{Key, KeyHash, TaskState};

use crate::access::Caller;
use crate::asset::id::{AssetId, Fingerprint};
use crate::asset::model::Asset;
use crate::asset::request::{GeneratorSettings, Request};
use crate::asset::store;
use crate::batch::model::OrderedRow;
use crate::record::RecordKey;
use crate::stored::{self, keys};
use crate::task::TaskModel;
use crate::transaction::{Decision, Transaction};
use crate::warnings;

/// Maximum number of orders that are remembered for one name and prompt. Another list pays for identical rows beyond this number.
pub const ORDERS_MAX: usize = 64;
/// The number of orders that a commit checks. Its plan has seen all but the latest orders.
const CONCURRENT_ORDERS_MAX: usize = 4;

/// An asset, and the task that the asset has ordered.
pub type Ordered = (AssetId, TaskId);

pub fn key(owner: KeyHash, name: &str, content: &str) -> RecordKey<OrderedRow> {
    keys::ordered_row(owner, name, &Fingerprint { content: content.to_owned(), settings: String::new() })
}

/// Records the task that fulfils an asset's request, under the asset's name.
pub fn remember(tx: &mut Transaction<'_>, owner: KeyHash, asset: &Asset) -> Decision<()> {
    let mut asset = asset.clone();
    asset.upgrade(&GeneratorSettings::default());
    let version = asset.usable_version(&asset.request(&GeneratorSettings::default()));
    let Some(version) = version.filter(|_| asset.id.batch.is_some()) else { return Ok(()) };
    let key = key(owner, &asset.name, &asset.listed.content);
    let mut earlier = read(tx, &key)?;
    if earlier.iter().any(|(_, task)| *task == version.task) {
        return Ok(());
    }
    earlier.truncate(ORDERS_MAX - 1);
    tx.put(&key, &OrderedRow { asset: asset.id, task: version.task, earlier })
}

/// The orders of other batches with an asset's name and prompt, latest first.
pub fn of_other_batches(
    tx: &Transaction<'_>,
    owner: KeyHash,
    asset: &Asset,
    request: &Request,
) -> Decision<Vec<Ordered>> {
    let key = key(owner, &asset.name, &request.content);
    let released_key = keys::ordered_row(owner, &asset.file, &request.fingerprint());
    let keys = if released_key.id == key.id { vec![key] } else { vec![key, released_key] };
    tx.prefetch(keys.iter().map(RecordKey::name))?;
    let mut orders = Vec::new();
    for key in &keys {
        orders.extend(read(tx, key)?);
    }
    // Within one batch, a second row with the same prompt asks for a second object.
    orders.retain(|(other, _)| other.batch != asset.id.batch || *other == asset.id);
    Ok(orders)
}

/// The lender's task for a request of the asset `id`, or else the ordered task. No asset of the same batch may have that task.
pub fn task_for(
    tx: &Transaction<'_>,
    caller: &Caller,
    id: AssetId,
    request: &Request,
    (lender, ordered): Ordered,
) -> Decision<Option<TaskModel>> {
    let chosen = store::load(tx, lender)?.and_then(|lender| Some(lender.usable_version(request)?.task));
    for candidate in chosen.into_iter().chain([ordered]) {
        let Some(task) = tx.task(candidate)? else { continue };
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
pub fn find_concurrent(
    tx: &Transaction<'_>,
    caller: &Caller,
    asset: &Asset,
    request: &Request,
) -> Decision<Option<TaskModel>> {
    let mut orders = of_other_batches(tx, caller.task_owner, asset, request)?;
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

pub fn is_available(caller: &Caller, task: &TaskModel) -> bool {
    caller.sees_tasks_of(task.owner) && task.retention.is_library() && task.metadata.trashed.is_none()
}

/// Whether a task has an object, or may still get an object.
pub fn is_promising(tx: &Transaction<'_>, task: &TaskModel) -> bool {
    task.state == TaskState::Open
        || !task.work.results.is_empty()
        || warnings::has_pending_result(&stored::encode(task.clone()), &task.metadata, tx.now)
}

fn read(tx: &Transaction<'_>, key: &RecordKey<OrderedRow>) -> Decision<Vec<Ordered>> {
    let Some(OrderedRow { asset, task, earlier }) = tx.get(key)? else { return Ok(Vec::new()) };
    Ok([(asset, task)].into_iter().chain(earlier).collect())
}
