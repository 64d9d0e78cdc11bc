//! Validates a client's request and creates its task.

mod admission;
mod inputs;

use std::collections::BTreeMap;

use bytes::Bytes;
use futures_util::future::{self, try_join};
use sn17_core::disk::DISK_FULL;
use sn17_core::scoring::PromptKind;
use sn17_core::state::{Delivery, Origin, Priority, Prompt, RequestName, Task, Webhook};
use sn17_core::task::NewTask;
use sn17_core::task::creation::{self, AcceptedRequest};
use sn17_core::{TaskId, UnixMs};
use sn17_teams::decisions::asset::versions::{self, Predecessor};
use sn17_teams::decisions::queue::allowed_miners;
use sn17_teams::decisions::task::{self, RequestWithMetadata};
use sn17_teams::model::library::catalogue::{Asker, Maker};
use sn17_teams::model::library::room::Fullness;
use sn17_teams::model::queue::presence::kind_of;
use sn17_teams::model::task::metadata::TaskMetadata;
use sn17_wire::inputs::{OptionValues, TaskInputs, View};
use sn17_wire::v1::{TaskOptions, WrongField};

use crate::clients::following::update_tasks_beside;
use crate::files::attached_images::view_key;
use crate::files::blobs::{delete_blobs, put};
use crate::files::input_images::prompt_key;
use crate::library::metadata::metadata_of;
use crate::library::quota::library_for_new_task;
use crate::ports::{BlobKey, PortError, PortResult};
use crate::process::tally::count_refusal;
use crate::prompts::synthetic::sha256;
use crate::queue::miners::miner_statuses;
use crate::queue::review::review_new_task;
use crate::roster::{current_owners, named_miners};
use crate::teams::api_keys::{charge_quota, check_not_moved, quota_wait, take_turn};
use crate::transaction::{latest_task, transact_at};
use crate::{App, Caller, LoadedPrompt, PromptRefusal};

/// A client's request for a task.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AddTask {
    pub prompt: LoadedPrompt,
    /// The views other than the front, which is the prompt.
    pub views: BTreeMap<View, Bytes>,
    pub generator_options: OptionValues,
    /// The program that the client uses.
    pub origin: Origin,
    /// The number of results to generate. `None` selects the policy's number, which is also the maximum.
    pub results: Option<u8>,
    /// Identifies the request within its account. A repeated request with the same idempotency key returns the first
    /// request's task.
    pub idempotency_key: Option<String>,
    /// The URL to notify when the task ends.
    pub webhook: Option<String>,
    /// The seed for the miners' generators.
    pub seed: Option<u32>,
    /// The files of the best result that go to the client's own storage.
    pub deliveries: Vec<Delivery>,
    /// Whether `/get_result` responds with a mesh, as the upstream plug-ins expect in their mesh modes.
    pub has_mesh_mode: bool,
    pub options: TaskOptions,
    /// The task that this task repeats or corrects. The new task becomes the next version of that task's asset.
    pub predecessor: Option<Predecessor>,
    /// Whether the task is one of many in a batch, so that single tasks overtake it.
    pub is_bulk: bool,
}

impl AddTask {
    /// A request with the policy's defaults.
    pub fn new(prompt: LoadedPrompt, origin: Origin) -> Self {
        Self {
            prompt,
            views: BTreeMap::new(),
            generator_options: OptionValues::new(),
            origin,
            results: None,
            idempotency_key: None,
            webhook: None,
            seed: None,
            deliveries: Vec::new(),
            has_mesh_mode: false,
            options: TaskOptions::default(),
            predecessor: None,
            is_bulk: false,
        }
    }

    /// Replaces the text or the images of a repeated task.
    pub fn correct_prompt(&mut self, prompt: String) {
        self.prompt = LoadedPrompt::Text(prompt);
        self.views.clear();
    }

    fn inputs(&self) -> TaskInputs {
        TaskInputs::new(&self.views, self.generator_options.clone())
    }
}

/// Why a request for a task is rejected.
#[derive(Clone, Debug, thiserror::Error)]
pub enum AddTaskError {
    /// The maximum number of tasks is open. No quota was charged.
    #[error("Task queue is full")]
    QueueFull { retry_after_secs: u64 },
    /// The network would not finish the task in time (LD-2). No quota was charged.
    #[error(
        "Task queue is full: scoring is behind, so another task might not finish in time; try again later"
    )]
    ScoringBehind { retry_after_secs: u64 },
    /// The key's quota is used up.
    #[error("User rate limit exceeded")]
    QuotaExceeded {
        /// Seconds until the next quota period.
        retry_after_secs: u64,
    },
    /// The operator's rules do not allow the prompt. No quota was charged.
    #[error(transparent)]
    Prompt(#[from] PromptRefusal),
    /// The request sets a queue timeout, but this network's tasks have fixed deadlines.
    #[error("is supported only by on-demand networks, where a task can wait for a miner; omit it")]
    HasClock,
    /// The request sets this field, which a competition does not support.
    #[error("is supported only by on-demand networks; omit it")]
    OnlyOnDemand(&'static str),
    /// The request's allowed miners are invalid. No quota was charged.
    #[error("{0}")]
    WrongMiners(String),
    /// No generator that may take the task supports the request's views or options. No quota was charged.
    #[error("{}", .0.detail)]
    Unsupported(WrongField),
    /// The library has reached its storage quota. The key's quota was not charged.
    #[error("{0}")]
    LibraryFull(String),
    /// The remaining disk space is reserved for the open tasks' results. No quota was charged.
    #[error("{DISK_FULL}")]
    DiskFull,
    /// An earlier request with the same idempotency key had different parameters.
    #[error("this idempotency key was already used for a different request")]
    OtherRequest,
    /// An earlier request with the same idempotency key created a task that the caller can no longer see.
    #[error(
        "the task of this `Idempotency-Key` belongs to the API key's former team: ask that team for the task, or \
         use a new `Idempotency-Key` to generate it again"
    )]
    InFormerTeam,
    #[error(transparent)]
    Port(#[from] PortError),
}

impl AddTaskError {
    /// The label in the operator's history. `None` for a malformed request, or a failure of the store.
    const fn refusal_cause(&self) -> Option<&'static str> {
        match self {
            Self::QueueFull { .. } | Self::ScoringBehind { .. } => Some("overload"),
            Self::QuotaExceeded { .. } => Some("quota"),
            Self::LibraryFull(_) | Self::DiskFull => Some("storage"),
            Self::Prompt(_) => Some("moderation"),
            Self::HasClock
            | Self::OnlyOnDemand(_)
            | Self::WrongMiners(_)
            | Self::Unsupported(_)
            | Self::OtherRequest
            | Self::InFormerTeam
            | Self::Port(_) => None,
        }
    }
}

impl App {
    /// Creates a task. The task is durable when this function returns (TK-1).
    ///
    /// # Errors
    ///
    /// See [`AddTaskError`]. A full queue charges no quota.
    pub async fn add_task(&self, caller: &Caller, request: AddTask) -> Result<TaskId, AddTaskError> {
        check_regime(self, &request)?;
        let now = self.now();
        let new = new_task(self, caller, &request, now);
        let id = new.id;
        let name = request.idempotency_key.as_ref().map(|name| self.keys.request_name(&caller.account, name));
        let earlier = match name {
            Some(name) => task_of_request(self, name, now).await?,
            None => None,
        };
        let results = request.results;
        let miners = request.options.miners.clone();
        let inputs = request.inputs();
        let made = match earlier {
            Some(earlier) => earlier,
            None => Box::pin(take_task(self, caller, new.clone(), request, name, now)).await?,
        };
        if made == id {
            review_new_task(self, id).await;
            return Ok(id);
        }
        // Without an idempotency key, only a batch's retry can be redundant: a colleague was faster.
        if name.is_none() {
            return Ok(made);
        }
        // An earlier request created the task, possibly with different parameters.
        let Some(first) = latest_task(self, made).await? else { return Ok(made) };
        if !caller.sees(&first) {
            return Err(AddTaskError::InFormerTeam);
        }
        let is_same = creation::is_same_request(&first, &new, results, &self.policy)
            && Box::pin(has_same_metadata(self, &miners, &inputs, made, &first)).await?;
        if is_same { Ok(made) } else { Err(AddTaskError::OtherRequest) }
    }
}

fn check_regime(app: &App, request: &AddTask) -> Result<(), AddTaskError> {
    if request.options.queue_secs.is_some() && app.policy.queue_secs().is_none() {
        return Err(AddTaskError::HasClock);
    }
    if app.policy.has_entries() {
        return Ok(());
    }
    match request.options.field_for_entry().or_else(|| request.inputs().field()) {
        Some(field) => Err(AddTaskError::OnlyOnDemand(field)),
        None => Ok(()),
    }
}

fn new_task(app: &App, caller: &Caller, request: &AddTask, now: UnixMs) -> NewTask {
    let secret = || app.keys.webhook_secret(&caller.hash);
    let webhook = request.webhook.clone().map(|url| Webhook { url, secret: secret() });
    let id = TaskId::new(now, app.random());
    let prompt = described(&request.prompt, || prompt_key(id).0);
    NewTask {
        id,
        prompt,
        owner: caller.task_owner,
        origin: request.origin,
        webhook,
        seed: request.seed,
        deliveries: request.deliveries.clone(),
    }
}

/// The task that an earlier request with this idempotency key created, if the task still exists.
async fn task_of_request(app: &App, name: RequestName, now: UnixMs) -> PortResult<Option<TaskId>> {
    transact_at(app, now, move |tx| creation::find(tx, name)).await
}

/// Stores a task and its input image if the queue, the quotas and the operator's rules allow. Returns the new task's id,
/// or the id of the existing task if a request with the same idempotency key committed first.
async fn take_task(
    app: &App,
    caller: &Caller,
    new: NewTask,
    request: AddTask,
    name: Option<RequestName>,
    now: UnixMs,
) -> Result<TaskId, AddTaskError> {
    let predecessor = request.predecessor.clone();
    let is_version = predecessor.is_some();
    let admitted = Box::pin(admit(app, caller, new, request, now)).await?;
    let accepted = RequestWithMetadata {
        accepted: AcceptedRequest { idempotency_key: name, ..admitted.accepted },
        ..admitted
    };
    let caller = caller.clone();
    let request = accepted.clone();
    let made = transact_at(app, now, move |tx| match &predecessor {
        Some(predecessor) => versions::create_successor(tx, &caller, predecessor, &request),
        None => task::create(tx, &request),
    })
    .await?;
    if made != accepted.accepted.task.id {
        discard(app, &accepted).await;
    }
    // The task is paid for, so its client must get its id.
    if is_version && let Err(error) = Box::pin(update_tasks_beside(app, made)).await {
        tracing::warn!(task.id = %made, %error, "the asset's other versions could not be updated; the next sweep does it");
    }
    Ok(made)
}

/// Does everything that precedes a task's commit, for a use case that commits the task in its own decision. The use case must
/// [`discard`] a request that it does not commit.
pub(crate) async fn accept_request(
    app: &App,
    caller: &Caller,
    request: AddTask,
    now: UnixMs,
) -> Result<RequestWithMetadata, AddTaskError> {
    check_regime(app, &request)?;
    admit(app, caller, new_task(app, caller, &request, now), request, now).await
}

/// Like [`check_and_store`], and counts a refusal for the operator.
async fn admit(
    app: &App,
    caller: &Caller,
    new: NewTask,
    request: AddTask,
    now: UnixMs,
) -> Result<RequestWithMetadata, AddTaskError> {
    let admitted = Box::pin(check_and_store(app, caller, new, request, now)).await;
    if let Some(cause) = admitted.as_ref().err().and_then(AddTaskError::refusal_cause) {
        count_refusal(app, cause).await;
    }
    admitted
}

/// Checks the queue, the quotas and the operator's rules, and stores the input images.
async fn check_and_store(
    app: &App,
    caller: &Caller,
    new: NewTask,
    request: AddTask,
    now: UnixMs,
) -> Result<RequestWithMetadata, AddTaskError> {
    let inputs = request.inputs();
    let AddTask { prompt, views, has_mesh_mode, options, results, is_bulk, .. } = request;
    if app.ports.blobs.disk_space().is_some_and(|disk| disk.is_full()) {
        return Err(AddTaskError::DiskFull);
    }
    let rules = &app.policy.tasks;
    if app.ports.ledger.open_tasks().await? >= rules.open_max {
        return Err(AddTaskError::QueueFull { retry_after_secs: rules.retry_after_secs });
    }
    // Checked early, so that a client that is known to be over its quota causes no write and no stored image.
    if let Some(retry_after_secs) = quota_wait(app, caller, now) {
        return Err(AddTaskError::QuotaExceeded { retry_after_secs });
    }
    let allowed_miners = Box::pin(resolve_allowed_miners(app, &options.miners, kind_of(&new.prompt))).await?;
    if let Some(fault) =
        Box::pin(inputs::lack_of_support(app, &inputs, prompt.kind(), &allowed_miners)).await?
    {
        return Err(AddTaskError::Unsupported(fault));
    }
    let library = library_for_new_task(app, caller).await?;
    if let Some(full) = library.filter(|library| library.fullness() == Fullness::Full) {
        return Err(AddTaskError::LibraryFull(full.state().warning.unwrap_or_default()));
    }

    // A blocked prompt takes no place. Moderation may cost money, so a task without a place is not moderated.
    app.prompt_check.check_words(&prompt)?;
    let is_limited = Box::pin(admission::claim_place(app, caller, now)).await?;
    try_join(app.prompt_check.check(&prompt), inputs::moderate_views(app, &views)).await?;
    check_not_moved(app, caller).await?;
    if let (Prompt::Image { blob, .. }, LoadedPrompt::Image(bytes)) = (&new.prompt, prompt) {
        put(&*app.ports.blobs, &BlobKey(blob.clone()), bytes).await?;
        inputs::store_views(app, blob, views).await?;
    }
    let has_fixed_times = app.policy.tasks_among(0) == *rules;
    let miners = if has_fixed_times { None } else { Some(Box::pin(current_owners(app)).await.miners()) };
    // Charged after the image is stored, so that a failed upload costs no quota.
    let (charged, priority) =
        future::join(charge_quota(app, caller, now), priority_of(app, caller, is_bulk, now)).await;
    let metadata = TaskMetadata {
        labels: options.labels,
        requester: Some(Asker { owner: caller.key.owner.clone(), account: Some(caller.account) }),
        allowed_miners,
        inputs,
        ..TaskMetadata::default()
    };
    let accepted = AcceptedRequest {
        task: new,
        idempotency_key: None,
        results,
        queue_secs: options.queue_secs,
        priority: priority?,
        is_assignable_to_deadline: is_limited,
        miners,
        is_for_library: library.is_some(),
        has_mesh_mode,
    };
    let request = RequestWithMetadata { accepted, metadata };
    if let Some(retry_after_secs) = charged? {
        discard(app, &request).await;
        return Err(AddTaskError::QuotaExceeded { retry_after_secs });
    }
    Ok(request)
}

/// A batch's tasks use none of the key's turns, so the same key's next single task still comes first (TK-2).
async fn priority_of(app: &App, caller: &Caller, is_bulk: bool, now: UnixMs) -> PortResult<Priority> {
    if is_bulk {
        return Ok(Priority::Batch);
    }
    Ok(if take_turn(app, caller, now).await? { Priority::Normal } else { Priority::Low })
}

/// Deletes the input images of a task that was not created.
pub(crate) async fn discard(app: &App, request: &RequestWithMetadata) {
    let Prompt::Image { blob, .. } = &request.accepted.task.prompt else { return };
    let views = request.metadata.inputs.views.keys().copied().chain([View::Front]);
    let blobs: Vec<BlobKey> = views.map(|view| view_key(blob, view)).collect();
    if let Err(error) = delete_blobs(app, &blobs).await {
        // The sweep of old blobs removes what is left behind.
        tracing::warn!(blob, %error, "cannot remove the image of a rejected task");
    }
}

/// The stored form of a prompt. `blob` returns the blob name for an image.
fn described(prompt: &LoadedPrompt, blob: impl FnOnce() -> String) -> Prompt {
    match prompt {
        LoadedPrompt::Text(text) => Prompt::Text(text.clone()),
        LoadedPrompt::Image(bytes) => Prompt::Image { blob: blob(), sha256: sha256(bytes) },
    }
}

/// Resolves the miner names in a request for a prompt of this kind, and removes duplicates.
async fn resolve_allowed_miners(
    app: &App,
    names: &[String],
    kind: PromptKind,
) -> Result<Vec<Maker>, AddTaskError> {
    if names.is_empty() {
        return Ok(Vec::new());
    }
    if app.policy.tasks.organic_route.has_validators() {
        let lends =
            "this network lends its tasks to validators, which select their own miners; omit this field";
        return Err(AddTaskError::WrongMiners(lends.to_owned()));
    }
    let (miners, statuses) = try_join(named_miners(app), miner_statuses(app)).await?;
    allowed_miners::resolve(names, kind, &miners, &statuses).map_err(AddTaskError::WrongMiners)
}

/// Whether a repeated request has the task's inputs, and names exactly its allowed miners, by their former or current names.
async fn has_same_metadata(
    app: &App,
    names: &[String],
    inputs: &TaskInputs,
    id: TaskId,
    task: &Task,
) -> PortResult<bool> {
    let metadata = metadata_of(app, id, task).await?;
    if metadata.inputs != *inputs {
        return Ok(false);
    }
    let first = metadata.requested_miners();
    if names.is_empty() {
        return Ok(first.is_empty());
    }
    Ok(allowed_miners::are_same(names, first, &named_miners(app).await?))
}
