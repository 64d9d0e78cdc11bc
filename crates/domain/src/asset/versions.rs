//! Adds versions to assets, and copies a task's progress into its versions.

use sn17_core::TaskId;
use sn17_core::choices::Opinion;
use sn17_core::spending::{self, MicroUsd};
use sn17_core::state::{Key, Prompt, TaskState};
use sn17_wire::v1::Cost;

use crate::access::Caller;
use crate::asset::id::{AssetId, Fingerprint, short_hash};
use crate::asset::model::{Asset, Order, Status, Version};
use crate::asset::{orders, store};
use crate::lifecycle::creation::{self, AcceptedRequest};
use crate::stored::{self, keys};
use crate::task::TaskModel;
use crate::task::metadata::{TaskMetadata, VersionLink};
use crate::transaction::{Decision, Transaction};
use crate::{cost, file_name, warnings};

/// Maximum length of the prompt and the failure reason that a version repeats, in characters.
const SUMMARY_CHARS_MAX: usize = 300;
/// Replaces a name that was a prompt, once every task with that prompt is deleted.
const DELETED_NAME: &str = "deleted object";

/// The task that a new task repeats or corrects.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Predecessor {
    pub task: TaskId,
    /// Selects among the assets that share the task. `None` selects the first asset.
    pub asset: Option<AssetId>,
    /// Set for the retry of a batch.
    pub retry: Option<BatchRetry>,
}

/// What a batch's retry has seen. The retry creates no task if a colleague has retried or cancelled since.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BatchRetry {
    pub run: u32,
    pub last_number: u32,
}

/// Creates a task as the next version of its predecessor's asset. A predecessor without an asset becomes version 1 of a new
/// asset. Returns the id of the new task, or of the task that made the request redundant.
pub fn create_successor(
    tx: &mut Transaction<'_>,
    caller: &Caller,
    predecessor: Predecessor,
    request: &AcceptedRequest,
) -> Decision<TaskId> {
    let first =
        tx.task(predecessor.task)?.filter(|first| first.retention.is_library() && request.is_for_library);
    let Some(mut first) = first else { return creation::create(tx, request) };
    let found = asset_of(tx, caller, &first, predecessor.asset)?;
    if let Some(retry) = predecessor.retry
        && !is_retry_current(tx, found.as_ref(), retry)?
    {
        return Ok(first.id);
    }
    let is_new_asset = found.is_none();
    let mut asset = match found {
        Some(asset) => asset,
        None => standalone_asset(tx, &first, request)?,
    };
    let earlier = asset.versions.iter().find(|version| version.task == first.id);
    let mut fingerprint = earlier.map_or(&asset.listed, |version| &version.fingerprint).clone();
    if let Prompt::Text(prompt) = &request.task.prompt
        && request.task.prompt != first.prompt
    {
        fingerprint.content = Fingerprint::content_of_prompt(prompt);
    }
    if predecessor.retry.is_some()
        && let Some(shared) = orders::find(tx, caller, asset.id, &asset.file, &fingerprint)?
        && !asset.has_task(shared.id)
    {
        // Another batch with the same row has retried first.
        let id = shared.id;
        adopt(tx, &mut asset, fingerprint, shared)?;
        return store::save(tx, asset).map(|_| id);
    }
    let id = create(tx, &mut asset, fingerprint.clone(), request)?;
    if tx.staged(Key::Task(id)).is_some() {
        if is_new_asset {
            first.metadata.versions.insert(0, VersionLink { asset: asset.id, number: 1 });
            tx.put_task(first)?;
        }
        orders::remember(tx, caller.task_owner, &asset, &fingerprint)?;
        store::save(tx, asset)?;
    }
    Ok(id)
}

/// Creates a task, and adds the task to `asset` as a version. The caller saves the asset.
pub(crate) fn create(
    tx: &mut Transaction<'_>,
    asset: &mut Asset,
    fingerprint: Fingerprint,
    request: &AcceptedRequest,
) -> Decision<TaskId> {
    let number = asset.last_number() + 1;
    let mut request = request.clone();
    request.metadata.versions.push(VersionLink { asset: asset.id, number });
    let id = creation::create(tx, &request)?;
    let mut version = open_version(tx, number, id, &request.task.prompt, &request.metadata);
    version.fingerprint = fingerprint;
    version.order.results = request.results;
    asset.add_version(version);
    asset.is_removed = false;
    Ok(id)
}

/// Adds an existing task to `asset` as a version. The caller saves the asset.
pub(crate) fn adopt(
    tx: &mut Transaction<'_>,
    asset: &mut Asset,
    fingerprint: Fingerprint,
    mut task: TaskModel,
) -> Decision<()> {
    let number = add_existing(tx, asset, fingerprint, &task);
    task.metadata.versions.push(VersionLink { asset: asset.id, number });
    tx.put_task(task)
}

/// Copies a task's status, best result and cost into its version. Safe to repeat.
pub fn refresh(tx: &mut Transaction<'_>, asset: AssetId, task: TaskId) -> Decision<()> {
    // The asset is read first. Its revision then rejects this commit if a later state of the task has been copied meanwhile.
    let Some(mut asset) = store::load(tx, asset)? else { return Ok(()) };
    copy_task(tx, &mut asset, task)?;
    store::save(tx, asset).map(drop)
}

/// Like [`refresh`], for a caller that saves the asset.
pub(crate) fn copy_task(tx: &Transaction<'_>, asset: &mut Asset, task: TaskId) -> Decision<()> {
    match tx.task(task)? {
        Some(task) => copy_progress(tx, asset, &task),
        None => forget_task(asset, task),
    }
    Ok(())
}

/// Removes everything that may quote a task's prompt from an asset, before the task is deleted.
pub fn forget(tx: &mut Transaction<'_>, asset: AssetId, task: TaskId) -> Decision<()> {
    let Some(mut asset) = store::load(tx, asset)? else { return Ok(()) };
    forget_task(&mut asset, task);
    let is_empty = asset.versions.iter().all(is_forgotten);
    if is_empty && asset.id.batch.is_none() {
        return tx.delete(&keys::asset(asset.id));
    }
    store::save(tx, asset).map(drop)
}

/// The assets in which a task is a version.
pub fn assets_of(metadata: &TaskMetadata) -> Vec<AssetId> {
    metadata.versions.iter().map(|link| link.asset).collect()
}

fn forget_task(asset: &mut Asset, task: TaskId) {
    for version in asset.versions.iter_mut().filter(|version| version.task == task) {
        *version = Version {
            status: Status::Deleted,
            prompt: None,
            result: None,
            hotkey: None,
            failure: None,
            is_awaited: false,
            ..version.clone()
        };
    }
    // Other versions keep the asset's file in use, and with the file its name.
    if !asset.is_named && asset.versions.iter().all(is_forgotten) {
        DELETED_NAME.clone_into(&mut asset.name);
        asset.file = format!("{:016x}", asset.id.key);
        asset.former_names.clear();
    }
}

/// False for a version in the trash, which still has its prompt or its result.
fn is_forgotten(version: &Version) -> bool {
    version.status == Status::Deleted && version.prompt.is_none() && version.result.is_none()
}

fn asset_of(
    tx: &Transaction<'_>,
    caller: &Caller,
    task: &TaskModel,
    wanted: Option<AssetId>,
) -> Decision<Option<Asset>> {
    let mut assets = assets_of(&task.metadata);
    assets.sort_by_key(|id| Some(*id) != wanted);
    for id in assets {
        if let Some(asset) = store::load_visible(tx, caller, id)? {
            return Ok(Some(asset));
        }
    }
    Ok(None)
}

fn is_retry_current(tx: &Transaction<'_>, asset: Option<&Asset>, retry: BatchRetry) -> Decision<bool> {
    let Some(asset) = asset.filter(|asset| asset.last_number() == retry.last_number) else {
        return Ok(false);
    };
    let Some(batch) = asset.id.batch else { return Ok(false) };
    Ok(tx.get(&keys::batch(batch))?.is_some_and(|batch| batch.run == retry.run))
}

fn standalone_asset(tx: &Transaction<'_>, first: &TaskModel, request: &AcceptedRequest) -> Decision<Asset> {
    // A concurrent repeat of the same task conflicts on the task, and then finds this asset.
    let id = AssetId { batch: None, key: short_hash(&[&request.task.id.0.to_le_bytes()]) };
    tx.prefetch([keys::asset(id).name()])?;
    let prompt = text_of(&first.prompt);
    let mut asset = match (&first.metadata.labels.name, prompt) {
        (Some(name), _) => Asset::new(id, name.clone(), true, file_name::stem_of_name(name)),
        (None, prompt) => {
            let name = summary(prompt.unwrap_or("image"));
            let file = file_name::stem_of_prompt(&name);
            Asset::new(id, name, false, file)
        }
    };
    asset.owner = Some(first.owner);
    asset.listed.content = prompt.map(Fingerprint::content_of_prompt).unwrap_or_default();
    let fingerprint = asset.listed.clone();
    add_existing(tx, &mut asset, fingerprint, first);
    Ok(asset)
}

fn add_existing(tx: &Transaction<'_>, asset: &mut Asset, fingerprint: Fingerprint, task: &TaskModel) -> u32 {
    let number = asset.last_number() + 1;
    let mut version = open_version(tx, number, task.id, &task.prompt, &task.metadata);
    version.fingerprint = fingerprint;
    version.created = task.created;
    version.order.results = Some(task.work.copies);
    version.is_reused = !task.metadata.versions.is_empty();
    asset.add_version(version);
    copy_progress(tx, asset, task);
    number
}

fn open_version(
    tx: &Transaction<'_>,
    number: u32,
    task: TaskId,
    prompt: &Prompt,
    metadata: &TaskMetadata,
) -> Version {
    let generators = metadata.requested_miners().iter().map(|miner| miner.name.clone()).collect();
    Version {
        number,
        task,
        fingerprint: Fingerprint::default(),
        created: tx.now,
        created_by: metadata.requester.as_ref().map(|requester| requester.owner.clone()).unwrap_or_default(),
        order: Order { is_image: text_of(prompt).is_none(), results: None, generators },
        is_reused: false,
        is_shared: false,
        status: Status::Open,
        prompt: text_of(prompt).map(summary),
        result: None,
        hotkey: None,
        failure: None,
        cost: Cost::default(),
        is_awaited: false,
        is_stopped: false,
        is_spared: false,
        is_cut_short: false,
    }
}

fn copy_progress(tx: &Transaction<'_>, asset: &mut Asset, task: &TaskModel) {
    let item = stored::encode(task.clone());
    let best = item.best().map(|best| best.hotkey);
    let result = (1..).zip(&item.results).find(|(_, result)| Some(result.hotkey) == best);
    let spent = spending::total(&task.metadata.charges);
    let spent = cost::new(spent.calls, spent.micro_usd.map(MicroUsd::usd));
    for version in asset.versions.iter_mut().filter(|version| version.task == task.id) {
        version.status = status_of(task);
        version.prompt = text_of(&task.prompt).map(summary);
        version.result = result.map(|(number, _)| number);
        version.hotkey = best.as_ref().map(sn17_wire::ss58::encode);
        version.failure = task.state.failure().filter(|_| result.is_none()).map(summary);
        version.is_awaited = result.is_none() && warnings::has_pending_result(&item, &task.metadata, tx.now);
        version.is_shared = version.is_reused || task.metadata.versions.len() > 1;
        version.is_stopped = task.metadata.miners_before_stop.is_some();
        let was_interrupted = version.is_stopped || matches!(task.state, TaskState::Cancelled { .. });
        let lacks_results = task.work.results.len() < version.order.generators.len();
        version.is_cut_short = version.status == Status::Done && was_interrupted && lacks_results;
        if !version.is_reused {
            asset.cost = cost::sum([asset.cost, cost::increase(version.cost, spent)]);
            version.cost = spent;
        }
    }
}

fn status_of(task: &TaskModel) -> Status {
    let last_vote = task.metadata.votes.as_ref().and_then(|votes| votes.made.last());
    match &task.state {
        _ if task.metadata.trashed.is_some() => Status::Deleted,
        TaskState::Open => Status::Open,
        _ if last_vote.is_some_and(|vote| vote.opinion == Opinion::Neither) => Status::Rejected,
        // A paid job can deliver after its task has failed or was cancelled.
        _ if !task.work.results.is_empty() => Status::Done,
        TaskState::Cancelled { .. } => Status::Cancelled,
        TaskState::Success { .. } | TaskState::Failure { .. } => Status::Failed,
    }
}

fn text_of(prompt: &Prompt) -> Option<&str> {
    match prompt {
        Prompt::Text(text) => Some(text),
        Prompt::Image { .. } => None,
    }
}

fn summary(text: &str) -> String {
    if text.chars().count() <= SUMMARY_CHARS_MAX {
        return text.to_owned();
    }
    text.chars().take(SUMMARY_CHARS_MAX - 1).chain(['…']).collect()
}
