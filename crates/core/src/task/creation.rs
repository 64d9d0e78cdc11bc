//! Creates a client's task (TK-1).

use crate::ledger::Effect;
use crate::policy::{Policy, TaskRules};
use crate::record::keys;
use crate::state::{
    Delivery, Item, Key, LibraryAdmission, Priority, Prompt, Queued, RequestName, Retention, Schedule, Task,
    Webhook,
};
use crate::task::NewTask;
use crate::task::mesh_mode::MeshMode;
use crate::transaction::event::{Event, Stage};
use crate::transaction::{Decision, Transaction};
use crate::{TaskId, UnixMs};

/// The time that outages may add to a task's wait before its idempotency key expires: 60 days.
const OUTAGES_SECS: u64 = 60 * 24 * 3600;

/// A request that has passed the checks of quotas and moderation.
#[derive(Clone, Debug)]
pub struct AcceptedRequest {
    pub task: NewTask,
    /// The hash of the request's idempotency key.
    pub idempotency_key: Option<RequestName>,
    /// The requested number of results.
    pub results: Option<u8>,
    /// The requested queue timeout.
    pub queue_secs: Option<u64>,
    pub priority: Priority,
    /// Whether the task was admitted while scoring was behind. Slowed miners may then come late (LD-2).
    pub is_assignable_to_deadline: bool,
    /// The number of registered miners, if the task's times [depend on it](Policy::tasks_among).
    pub miners: Option<usize>,
    pub is_for_library: bool,

    pub has_mesh_mode: bool,
}

impl AcceptedRequest {
    /// A request without options.
    pub fn new(task: NewTask) -> Self {
        Self {
            task,
            idempotency_key: None,
            results: None,
            queue_secs: None,
            priority: Priority::Normal,
            is_assignable_to_deadline: false,
            miners: None,
            is_for_library: false,

            has_mesh_mode: false,
        }
    }
}

/// The task of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Created {
    pub id: TaskId,
    /// When the new task expires at the latest, unless it is kept. `None` if an earlier request has created the task.
    pub latest_expiry: Option<UnixMs>,
}

/// Creates a task, unless an earlier request with the same idempotency key has created one.
pub fn create(tx: &mut Transaction<'_>, request: &AcceptedRequest) -> Decision<Created> {
    let id = request.task.id;
    let queue_secs = request.queue_secs.or(tx.policy.queue_secs());
    let usual = request.miners.map_or(tx.policy.tasks, |miners| tx.policy.tasks_among(miners));
    let rules = TaskRules {
        copies: copies_for(request.results, tx.policy),
        // The idempotency key and the records must last as long as the task may be open.
        deadline_secs: queue_secs.map_or(usual.deadline_secs, |secs| secs + OUTAGES_SECS),
        assignable_secs: if request.is_assignable_to_deadline {
            usual.deadline_secs
        } else {
            usual.assignable_secs
        },
        ..usual
    };
    if let Some(existing) = find_or_claim(tx, request, &rules)? {
        return Ok(Created { id: existing, latest_expiry: None });
    }

    let mut task = Task::new(&request.task, request.priority, tx.now, &rules);
    if let Some(secs) = queue_secs {
        task.schedule = Schedule::Queued(Queued::until(tx.now.plus_secs(secs)));
    }
    let latest_end = tx.now.plus_secs(rules.deadline_secs);
    if request.is_for_library {
        task.retention = Retention::Library { admission: LibraryAdmission::AtCreation, bytes: 0 };
    }

    if request.has_mesh_mode {
        let until = latest_end.plus_secs(2 * tx.policy.submissions.lifetime_secs);
        tx.create(&keys::mesh_mode(id), &MeshMode { until });
    }
    let timer = task.clock().map(|clock| Effect::Timer { task: id, at: clock.closes() });
    tx.create_item(Key::Task(id), Item::Task(task)).causing(timer);
    tx.emit(Event::stage(id, Stage::Created { began: tx.now }));
    Ok(Created { id, latest_expiry: Some(latest_end.plus_secs(rules.lifetime_secs)) })
}

/// The task that an earlier request with this idempotency key created, if the task still exists.
pub fn find(tx: &Transaction<'_>, name: RequestName) -> Decision<Option<TaskId>> {
    let view = tx.load_keys([Key::Request(name), Key::Task(name.task_of_release_0_1())])?;
    let first = match view.get(&Key::Request(name)).map(|stored| &stored.item) {
        Some(Item::Request(task)) => *task,
        Some(_) | None => name.task_of_release_0_1(),
    };
    Ok(tx.task(first)?.map(|_| first))
}

/// Whether a request that repeats an idempotency key matches the first task, apart from the allowed miners.
pub fn is_same_request(first: &Task, repeated: &NewTask, results: Option<u8>, policy: &Policy) -> bool {
    is_same_prompt(&first.prompt, &repeated.prompt)
        && first.copies == copies_for(results, policy)
        && webhook_url(first.webhook.as_ref()) == webhook_url(repeated.webhook.as_ref())
        && first.seed == repeated.seed
        && destinations(&first.deliveries).eq(destinations(&repeated.deliveries))
}

/// A presigned URL has another query each time that it is made, so only its place is compared.
fn destinations(deliveries: &[Delivery]) -> impl Iterator<Item = (&str, &str)> {
    deliveries.iter().map(|delivery| (delivery.file.as_str(), delivery.place()))
}

/// Returns the task that this request has already created. Otherwise, claims the idempotency key for the new task.
fn find_or_claim(
    tx: &mut Transaction<'_>,
    accepted: &AcceptedRequest,
    rules: &TaskRules,
) -> Decision<Option<TaskId>> {
    let Some(name) = accepted.idempotency_key else {
        return Ok(tx.task(accepted.task.id)?.map(|_| accepted.task.id));
    };
    let existing = find(tx, name)?;
    if existing.is_none() {
        // The task ends by its deadline, and expires so long after its end.
        let expires = tx.now.plus_secs(rules.deadline_secs).plus_secs(rules.lifetime_secs);
        tx.put_item(Key::Request(name), Item::Request(accepted.task.id)).expiring(expires);
    }
    Ok(existing)
}

fn copies_for(requested: Option<u8>, policy: &Policy) -> u8 {
    requested.map_or(policy.tasks.copies, |results| results.clamp(1, policy.tasks.copies))
}

/// Compares images by content, because each request stores its image in a separate blob.
pub fn is_same_prompt(one: &Prompt, other: &Prompt) -> bool {
    match (one, other) {
        (Prompt::Image { sha256: one, .. }, Prompt::Image { sha256: other, .. }) => one == other,
        (_, _) => one == other,
    }
}

/// Webhooks are compared by URL, because their secrets differ after the API key is replaced.
fn webhook_url(webhook: Option<&Webhook>) -> Option<&str> {
    Some(&webhook?.url)
}
