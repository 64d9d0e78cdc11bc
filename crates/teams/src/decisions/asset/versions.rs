//! Adds versions to assets, and copies a task's progress into its versions.

use sn17_core::TaskId;
use sn17_core::state::{Key, Prompt, TaskState};
use sn17_core::task::creation;
use sn17_core::transaction::{Decision, Transaction};
use sn17_wire::v1::Cost;

use crate::decisions::asset::{links, orders, store, wishes};
use crate::decisions::task::{self, RequestWithMetadata};
use crate::decisions::warnings;
use crate::model::access::Caller;
use crate::model::asset::request::{GeneratorSettings, makers_of};
use crate::model::asset::{Asset, Order, Status, Version};
use crate::model::id::{AssetId, Fingerprint, short_hash};
use crate::model::task::TaskWithMetadata;
use crate::model::task::call_limit::CallLimit;
use crate::model::task::metadata::{TaskMetadata, VersionLink, assets_of};
use crate::model::votes::choice::Opinion;
use crate::model::{cost, file_name, keys};

/// Maximum length of the prompt and the failure reason that a version repeats, in characters.
const SUMMARY_CHARS_MAX: usize = 300;
/// Replaces a name that was a prompt, once every task with that prompt is deleted.
const DELETED_NAME: &str = "deleted object";

/// The task that a new task repeats or corrects.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Predecessor {
    pub task: TaskId,
    /// Selects among the assets that share the task. `None` selects the first asset.
    pub asset: Option<AssetId>,
    /// Set for the retry of a batch.
    pub retry: Option<BatchRetry>,
}

/// What a batch's retry has seen. The retry creates no task if a colleague has retried or cancelled since.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BatchRetry {
    pub run: u32,
    pub last_number: u32,
    pub limit: Option<CallLimit>,
}

/// Creates a task as the next version of its predecessor's asset. A predecessor without an asset becomes version 1 of a new
/// asset. Returns the id of the new task, or of the task that made the request redundant.
pub fn create_successor(
    tx: &mut Transaction<'_>,
    caller: &Caller,
    predecessor: &Predecessor,
    request: &RequestWithMetadata,
) -> Decision<TaskId> {
    let first = TaskWithMetadata::load(tx, predecessor.task)?
        .filter(|first| first.item.retention.is_library() && request.accepted.is_for_library);
    let Some(mut first) = first else { return task::create(tx, request) };
    let found = asset_of(tx, caller, &first, predecessor.asset)?;
    if let Some(retry) = &predecessor.retry
        && !is_retry_current(tx, found.as_ref(), retry)?
    {
        return Ok(first.id);
    }
    let is_new_asset = found.is_none();
    let mut asset = match found {
        Some(asset) => asset,
        None => standalone_asset(tx, &first, request)?,
    };
    let repeated = asset.versions.iter().find(|version| version.task == first.id).cloned();
    asset.upgrade(&GeneratorSettings::default());
    let earlier_request = asset.listed.clone();
    let is_variation = predecessor.retry.is_none()
        && creation::is_same_prompt(&request.accepted.task.prompt, &first.item.prompt);
    if let Some(repeated) = repeated.as_ref().filter(|_| is_variation)
        && let Some(correction) = awaited_correction(tx, &asset, repeated)?
    {
        return vary_beside_correction(tx, asset, repeated, correction, request);
    }
    if let Some(repeated) = &repeated {
        asset.follow(repeated.number);
    }
    if let Prompt::Text(prompt) = &request.accepted.task.prompt
        && request.accepted.task.prompt != first.item.prompt
    {
        asset.listed.content = Fingerprint::content_of_prompt(prompt);
    }
    let settings = repeated.and_then(|repeated| settings_of_repeat(&repeated, &first, request));
    let run = store::run_of(tx, asset.id)?;
    if predecessor.retry.is_some()
        && let Some(id) = retry_without_task(tx, caller, &mut asset, &first, run)?
    {
        return links::save(tx, asset, &[]).map(|_| id);
    }
    let limit = predecessor.retry.as_ref().and_then(|retry| retry.limit.clone());
    let id = create(tx, &mut asset, settings, request, limit)?;
    if !tx.creates(Key::Task(id)) {
        return Ok(id);
    }
    // People request several variations of one prompt at once, so only a correction gives up the other versions.
    if asset.listed == earlier_request {
        asset.wish_for(asset.last_number(), run);
    } else {
        asset.choose(asset.last_number(), run);
    }
    if is_new_asset {
        first.metadata.versions.insert(0, VersionLink { asset: asset.id, number: 1 });
        first.save(tx)?;
    }
    orders::remember(tx, caller.task_owner, &asset)?;
    links::save(tx, asset, &[]).map(|_| id)
}

/// The number of the version that corrects `repeated`, if the asset still waits for that version.
fn awaited_correction(tx: &Transaction<'_>, asset: &Asset, repeated: &Version) -> Decision<Option<u32>> {
    let batch = store::batch_of(tx, asset.id)?;
    let is_awaited = |latest: &&Version| {
        latest.status == Status::Open
            && latest.fingerprint != repeated.fingerprint
            && wishes::wants(batch.as_ref(), asset, latest)
    };
    Ok(asset.latest().filter(is_awaited).map(|latest| latest.number))
}

/// Whoever repeats the current object may not know of a colleague's queued correction, which therefore stays the asset's choice.
fn vary_beside_correction(
    tx: &mut Transaction<'_>,
    mut asset: Asset,
    repeated: &Version,
    correction: u32,
    request: &RequestWithMetadata,
) -> Decision<TaskId> {
    let corrected = std::mem::replace(&mut asset.listed, repeated.fingerprint.clone());
    let id = create(tx, &mut asset, repeated.settings.clone(), request, None)?;
    if !tx.creates(Key::Task(id)) {
        return Ok(id);
    }
    asset.listed = corrected;
    let run = store::run_of(tx, asset.id)?;
    asset.wish_for(asset.last_number(), run);
    asset.wish_for(correction, run);
    links::save(tx, asset, &[]).map(|_| id)
}

/// Retries a row with a task that exists: the row's own task if another batch has kept it open, or that batch's earlier retry.
fn retry_without_task(
    tx: &mut Transaction<'_>,
    caller: &Caller,
    asset: &mut Asset,
    failed: &TaskWithMetadata,
    run: u32,
) -> Decision<Option<TaskId>> {
    let found = if failed.item.state == TaskState::Open {
        Some(failed.clone())
    } else {
        let request = asset.request(&asset.flags.clone().unwrap_or_default());
        orders::find_concurrent(tx, caller, asset, &asset.name, &request)?
    };
    let Some(task) = found else { return Ok(None) };
    let id = task.id;
    choose_task(tx, asset, task, run).map(|()| Some(id))
}

/// Creates a task, and adds the task to `asset` as a version. The caller chooses the version, and saves the asset.
pub(crate) fn create(
    tx: &mut Transaction<'_>,
    asset: &mut Asset,
    settings: Option<GeneratorSettings>,
    request: &RequestWithMetadata,
    limit: Option<CallLimit>,
) -> Decision<TaskId> {
    let number = asset.last_number() + 1;
    let mut request = request.clone();
    request.metadata.versions.push(VersionLink { asset: asset.id, number });
    request.metadata.call_limit = limit;
    let id = task::create(tx, &request)?;
    let mut version = open_version(tx, number, id, &request.accepted.task.prompt, &request.metadata);
    version.fingerprint = asset.listed.clone();
    version.settings = settings;
    version.order.results = request.accepted.results;
    asset.add_version(version);
    asset.is_removed = false;
    Ok(id)
}

/// Makes an existing task the version that `asset` wants, and adds the version if necessary. The caller saves the asset.
pub(crate) fn choose_task(
    tx: &mut Transaction<'_>,
    asset: &mut Asset,
    mut task: TaskWithMetadata,
    run: u32,
) -> Decision<()> {
    wishes::resume(&mut task);
    copy_progress(tx, asset, &task);
    let own = asset.versions.iter().find(|version| version.task == task.id).map(|version| version.number);
    let number = own.unwrap_or_else(|| add_existing(tx, asset, &task));
    if own.is_none() {
        task.metadata.versions.push(VersionLink { asset: asset.id, number });
    }
    asset.choose(number, run);
    asset.record_choice(number);
    // The write also conflicts with a concurrent decision that finds the task unwanted.
    task.save(tx)
}

/// Adds paid calls that were reported after their task's deletion to the asset that has ordered the task.
pub(crate) fn charge_deleted(tx: &mut Transaction<'_>, task: TaskId, new: Cost) -> Decision<()> {
    for id in tx.get(&keys::deleted_task(task))?.map(|deleted| deleted.assets).unwrap_or_default() {
        let Some(mut asset) = store::load(tx, id)? else { continue };
        if let Some(version) = asset.versions.iter_mut().find(|own| own.task == task && !own.is_reused) {
            version.cost = cost::sum([version.cost, new]);
            asset.cost = cost::sum([asset.cost, new]);
            return store::save(tx, asset).map(drop);
        }
    }
    Ok(())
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
    match TaskWithMetadata::load(tx, task)? {
        Some(task) => copy_progress(tx, asset, &task),
        None => forget_task(asset, task),
    }
    Ok(())
}

/// Removes everything that may quote a task's prompt from an asset, before the task is deleted.
pub fn forget(tx: &mut Transaction<'_>, asset: AssetId, task: TaskId) -> Decision<()> {
    let Some(mut asset) = store::load(tx, asset)? else { return Ok(()) };
    forget_task(&mut asset, task);
    let is_empty = asset.versions.iter().all(Version::is_forgotten);
    if is_empty && asset.id.batch.is_none() {
        return tx.delete(&keys::asset(asset.id));
    }
    store::save(tx, asset).map(drop)
}

fn forget_task(asset: &mut Asset, task: TaskId) {
    for version in asset.versions.iter_mut().filter(|version| version.task == task) {
        *version = Version {
            status: Status::Deleted,
            prompt: None,
            result: None,
            hotkey: None,
            makers: Vec::new(),
            failure: None,
            is_awaited: false,
            ..version.clone()
        };
    }
    // Other versions keep the asset's file in use, and with the file its name.
    if has_forgotten_name(asset) {
        DELETED_NAME.clone_into(&mut asset.name);
        asset.file = format!("{:016x}", asset.id.key);
        asset.former_names.clear();
    }
}

/// Whether an asset was named after a prompt that no task has any more.
pub(crate) fn has_forgotten_name(asset: &Asset) -> bool {
    !asset.is_named && asset.versions.iter().all(Version::is_forgotten)
}

/// The repeated version's settings, unless the repeat has other generators, which its asset names.
fn settings_of_repeat(
    repeated: &Version,
    first: &TaskWithMetadata,
    request: &RequestWithMetadata,
) -> Option<GeneratorSettings> {
    let mut settings = repeated.settings.clone()?;
    let generators = request.metadata.requested_miners();
    if generators != first.metadata.requested_miners() && !generators.is_empty() {
        settings.generators = generators.iter().map(|miner| miner.name.clone()).collect();
    }
    Some(settings)
}

pub(super) fn asset_of(
    tx: &Transaction<'_>,
    caller: &Caller,
    task: &TaskWithMetadata,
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

fn is_retry_current(tx: &Transaction<'_>, asset: Option<&Asset>, retry: &BatchRetry) -> Decision<bool> {
    let Some(asset) = asset.filter(|asset| asset.last_number() == retry.last_number) else {
        return Ok(false);
    };
    Ok(store::batch_of(tx, asset.id)?.is_some_and(|batch| batch.run == retry.run))
}

fn standalone_asset(
    tx: &Transaction<'_>,
    first: &TaskWithMetadata,
    request: &RequestWithMetadata,
) -> Decision<Asset> {
    // A concurrent repeat of the same task conflicts on the task, and then finds this asset.
    let id = AssetId { batch: None, key: short_hash(&[&request.accepted.task.id.0.to_le_bytes()]) };
    tx.prefetch([keys::asset(id).name()])?;
    let prompt = text_of(&first.item.prompt);
    let mut asset = match (&first.metadata.labels.name, prompt) {
        (Some(name), _) => Asset::new(id, name.clone(), true, file_name::stem_of_name(name)),
        (None, prompt) => {
            let name = summary(prompt.unwrap_or("image"));
            let file = file_name::stem_of_prompt(&name);
            Asset::new(id, name, false, file)
        }
    };
    asset.owner = Some(first.item.owner);
    asset.listed.content = prompt.map(Fingerprint::content_of_prompt).unwrap_or_default();
    add_existing(tx, &mut asset, first);
    Ok(asset)
}

fn add_existing(tx: &Transaction<'_>, asset: &mut Asset, task: &TaskWithMetadata) -> u32 {
    let number = asset.last_number() + 1;
    let mut version = open_version(tx, number, task.id, &task.item.prompt, &task.metadata);
    version.fingerprint = asset.listed.clone();
    // The version must fulfil the asset's request, or the next run would order the row again.
    let mut own = asset.values().settings;
    if own.names_makers(&makers_of(task)) {
        own.generators.clear();
    }
    version.settings = Some(own.or(&GeneratorSettings::of_task(task)));
    version.created = task.item.created;
    version.order.results = Some(task.item.copies);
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
        settings: None,
        run: 0,
        is_withdrawn: false,
        is_overtaken: false,
        is_reused: false,
        is_shared: false,
        status: Status::Open,
        prompt: text_of(prompt).map(summary),
        result: None,
        hotkey: None,
        makers: Vec::new(),
        chosen_for: Vec::new(),
        failure: None,
        cost: Cost::default(),
        is_awaited: false,
        is_stopped: false,
        is_cut_short: false,
    }
}

pub(crate) fn copy_progress(tx: &Transaction<'_>, asset: &mut Asset, task: &TaskWithMetadata) {
    let item = &task.item;
    let best = item.best().map(|best| best.hotkey);
    let result = (1..).zip(&item.results).find(|(_, result)| Some(result.hotkey) == best);
    let spent = cost::of_task(&task.metadata);
    let mut accepted = None;
    for version in asset.versions.iter_mut().filter(|version| version.task == task.id) {
        if version.status == Status::Failed && task.metadata.overruled_failure.is_some() {
            accepted = Some(version.clone());
        }
        version.is_withdrawn |= task.metadata.trashed.is_some();
        version.status = status_of(task);
        version.prompt = text_of(&task.item.prompt).map(summary);
        version.result = result.map(|(number, _)| number);
        version.hotkey = best.as_ref().map(sn17_core::ss58::encode);
        version.makers = makers_of(task);
        version.failure = task.item.state.failure().filter(|_| result.is_none()).map(summary);
        version.is_awaited = result.is_none() && warnings::has_pending_result(item, &task.metadata, tx.now);
        version.is_shared = version.is_reused || task.metadata.versions.len() > 1;
        version.is_stopped = task.metadata.miners_before_stop.is_some();
        let was_interrupted = version.is_stopped || matches!(task.item.state, TaskState::Cancelled { .. });
        let lacks_results = task.item.results.len() < version.order.generators.len();
        version.is_cut_short = version.status == Status::Done && was_interrupted && lacks_results;
        if !version.is_reused {
            asset.cost = cost::sum([asset.cost, cost::increase(version.cost, spent)]);
            version.cost = spent;
        }
    }
    // Accepting a rejected result makes a retry needless, but must not undo a correction.
    let is_needed = |accepted: &Version| {
        asset
            .latest()
            .is_some_and(|latest| latest.fingerprint == accepted.fingerprint && latest.result.is_none())
    };
    if let Some(accepted) = accepted.filter(is_needed) {
        asset.choose(accepted.number, accepted.run);
    }
}

fn status_of(task: &TaskWithMetadata) -> Status {
    let last_vote = task.metadata.votes.as_ref().and_then(|votes| votes.made.last());
    match &task.item.state {
        _ if task.metadata.trashed.is_some() => Status::Deleted,
        TaskState::Open => Status::Open,
        _ if last_vote.is_some_and(|vote| vote.opinion == Opinion::Neither) => Status::Rejected,
        // A paid job can deliver after its task has failed or was cancelled.
        _ if !task.item.results.is_empty() => Status::Done,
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

pub(crate) fn summary(text: &str) -> String {
    if text.chars().count() <= SUMMARY_CHARS_MAX {
        return text.to_owned();
    }
    text.chars().take(SUMMARY_CHARS_MAX - 1).chain(['…']).collect()
}
