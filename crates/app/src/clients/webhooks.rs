//! Tells clients' servers that a task has ended.

mod delivery;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use async_trait::async_trait;
use parking_lot::Mutex;
use secrecy::SecretString;
use sn17_core::TaskId;
use sn17_core::fairness::may_take;
use sn17_core::ledger::{Effect, LoadSpec};
use sn17_core::state::{Key, KeyHash, Task, TaskState, Try, Webhook};
use sn17_core::webhook::{self, NotResent, Sent};
use sn17_wire::v1::{TaskReply, WebhookBody};

use crate::App;
use crate::clients::details::load_verdicts;
use crate::clients::warnings::load_warnings;
use crate::clients::webhooks::delivery::deliver;
use crate::ports::PortResult;
use crate::transaction::transact;

/// Maximum number of webhooks sent at the same time by one process.
const SENT_AT_ONCE: usize = 64;
/// Seconds until a webhook is tried that found no place among them.
const BUSY_SECS: u64 = 5;

/// A message to a client's server, to be signed and sent.
#[derive(Clone, Debug)]
pub struct WebhookMessage {
    pub url: String,
    /// The same for every try.
    pub id: String,
    /// The secret of the API key: `whsec_` and base64.
    pub secret: SecretString,
    /// JSON.
    pub body: String,
}

/// What became of a message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WebhookOutcome {
    /// The HTTP status of the answer, or why there was none.
    pub answer: Result<u16, String>,
    /// After how many seconds to try again at the earliest, if the server has said so.
    pub retry_after_secs: Option<u64>,
}

impl From<Result<u16, String>> for WebhookOutcome {
    fn from(answer: Result<u16, String>) -> Self {
        Self { answer, retry_after_secs: None }
    }
}

/// Makes the content of a file. It may compute for seconds.
pub type Upload = Box<dyn FnOnce() -> Result<Vec<u8>, String> + Send>;

/// Sends webhooks to the public internet.
#[async_trait]
pub trait Webhooks: Send + Sync {
    /// Whether a client may name this URL. The error says what is wrong with it.
    fn check(&self, url: &str) -> Result<(), String>;

    /// Signs a message and sends it once.
    async fn send(&self, message: &WebhookMessage) -> WebhookOutcome;

    /// Makes a file, and puts it at a presigned URL once.
    async fn upload(&self, url: &str, file: Upload) -> WebhookOutcome;
}

/// What this process has for webhooks.
#[derive(Default)]
pub(crate) struct Outbox {
    pub(crate) sender: Option<Arc<dyn Webhooks>>,
    /// How many are being sent, by API key.
    sending: Mutex<BTreeMap<KeyHash, usize>>,
    /// The memory that deliveries hold.
    held_bytes: AtomicU64,
}

impl std::fmt::Debug for Outbox {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("Outbox").field("sends", &self.sender.is_some()).finish_non_exhaustive()
    }
}

/// A place among the webhooks that are being sent.
struct Place<'a>(&'a Outbox, KeyHash);

impl Outbox {
    /// None if this key's servers are so slow that there would be too little left for others.
    fn enter(&self, owner: KeyHash) -> Option<Place<'_>> {
        let mut sending = self.sending.lock();
        let free = SENT_AT_ONCE.saturating_sub(sending.values().sum());
        let own = sending.entry(owner).or_default();
        if free == 0 || !may_take(*own, 1, free) {
            return None;
        }
        *own += 1;
        Some(Place(self, owner))
    }
}

impl Drop for Place<'_> {
    fn drop(&mut self) {
        let mut sending = self.0.sending.lock();
        if let Some(own) = sending.get_mut(&self.1) {
            *own -= 1;
        }
        sending.retain(|_, own| *own > 0);
    }
}

impl App {
    /// Sends webhooks with this sender. A process without one leaves them to others.
    #[must_use]
    pub fn with_webhooks(mut self, sender: Arc<dyn Webhooks>) -> Self {
        self.outbox.sender = Some(sender);
        self
    }

    /// Whether a client may name this URL for a webhook; the error says what is wrong with it. A process that sends none
    /// checks nothing: whoever sends the webhook does.
    ///
    /// # Errors
    /// What is wrong with the URL.
    pub fn check_webhook(&self, url: &str) -> Result<(), String> {
        self.outbox.sender.as_ref().map_or(Ok(()), |sender| sender.check(url))
    }

    /// Has the webhook and the files that have not arrived sent once more. The caller has checked who [owns](App::owns) the
    /// task.
    pub async fn notify_again(&self, id: TaskId) -> PortResult<Result<(), NotResent>> {
        transact(self, move |tx| webhook::resend(tx, id)).await
    }
}

/// Sends the next file of an ended task, or else its webhook, and queues what follows.
pub(crate) async fn notify(app: &App, id: TaskId, attempt: u8) -> PortResult<()> {
    let Some(sender) = &app.outbox.sender else {
        tracing::warn!(task.id = %id, "a webhook was dropped, because this process does not send webhooks");
        return Ok(());
    };
    let now = app.now();
    let view = app.ports.ledger.read(now, LoadSpec::keys([Key::Task(id)])).await?;
    // The client may have deleted the task.
    let Some((stored, task)) = view.task(id) else { return Ok(()) };
    let later = || {
        let at = now.plus_secs(BUSY_SECS);
        app.ports.queue.send(Effect::Notify { task: id, attempt, at }, Some(at))
    };
    let Some(_place) = app.outbox.enter(task.owner) else { return later().await };
    let (delivery, outcome) = if let Some((index, delivery)) = task.next_delivery() {
        let Some(outcome) = deliver(app, &**sender, id, task, delivery).await? else {
            return later().await;
        };
        (Some(index), outcome)
    } else if let Some(Webhook { url, secret }) = task.webhook.clone() {
        let verdicts = load_verdicts(app, id, &task.results, now).await?;
        // Without its tries the message is the same each time.
        let warnings = load_warnings(app, id, task).await?;
        let data = TaskReply {
            webhook: None,
            warnings,
            ..TaskReply::new(id, task, stored.expires, None, &verdicts)
        };
        let body = WebhookBody::new(event(task), data).to_json();
        (
            None,
            sender.send(&WebhookMessage { url, id: format!("msg_{id}"), secret: secret.into(), body }).await,
        )
    } else {
        return Ok(());
    };
    let WebhookOutcome { answer, retry_after_secs } = outcome;
    if !matches!(answer, Ok(200..300)) {
        tracing::info!(task.id = %id, attempt, delivery, ?answer, "a webhook or file could not be delivered");
    }
    let sent = Sent { delivery, attempt, tried: Try { at: app.now(), answer }, retry_after_secs };
    transact(app, move |tx| webhook::record_attempt(tx, id, &sent)).await
}

/// The name of what has happened.
fn event(task: &Task) -> &'static str {
    match &task.state {
        TaskState::Success { .. } => "task.succeeded",
        TaskState::Cancelled { .. } => "task.cancelled",
        TaskState::Failure { .. } | TaskState::Open => "task.failed",
    }
}
