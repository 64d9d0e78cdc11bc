//! The interfaces that the use cases need and adapters implement: [`Ledger`], [`Blobs`] and [`Queue`].
//!
//! Every MUST here is tested by the conformance suites of `sn17-store`, which every adapter passes.

use async_trait::async_trait;
use bytes::Bytes;
use sn17_core::index::{OpenPosition, OpenQueue};
use sn17_core::ledger::{DecisionId, Effect, LoadSpec, QueueName, Step, Stored, View};
use sn17_core::state::{DuelNonce, Key, KeyHash};
use sn17_core::{Hotkey, UnixMs};

use crate::records::{RecordWrite, Records};

pub use crate::port_error::{PortError, PortErrorKind, PortResult};
pub use sn17_core::disk::DiskSpace;
pub use sn17_core::load::work_class::WorkClass;

/// A decision as ledgers run it. It may run more than once. The reply of a [`Step::Commit`] holds the writes of
/// records that join the commit.
pub type Decide = Box<dyn FnMut(&View) -> Step<Vec<RecordWrite>> + Send>;

/// Identifies a signed request, so that it counts only once (AU-2).
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Nonce {
    pub hotkey: Hotkey,
    /// The sender's session id.
    pub uuid: String,
    /// The sender's counter: nanoseconds by its clock.
    pub nonce: u64,
}

/// A period in which an API key's tasks are counted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct QuotaWindow {
    pub key: KeyHash,
    /// Length of the period in seconds: 3600 and 86400 for quotas, less for turns.
    pub period_secs: u32,
    /// Periods since the Unix epoch.
    pub number: u64,
}

impl QuotaWindow {
    /// Whether the count must outlast the process that keeps it. Turns are short, and a key that gets one more does no harm.
    pub const fn is_kept(&self) -> bool {
        self.period_secs >= 3600
    }
}

/// An item whose due time has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Due {
    /// When it was due.
    pub at: UnixMs,
    /// The task, submission or duel.
    pub key: Key,
}

/// Stores all state. Every change goes through it.
#[async_trait]
pub trait Ledger: Records {
    /// Loads the items of `load`, runs `decide` on them and commits the writes that it returns.
    ///
    /// MUST commit all writes or none, and only if the state that `decide` saw still holds then; MUST be durable
    /// before it returns; MUST treat items with `expires <= now` as absent, in loads and in conditions; MUST return
    /// the error `Conflict` after a bounded number of lost races; MUST NOT commit the same `id` twice. A decision may
    /// use at most [`LOADS_MAX`](sn17_core::ledger::LOADS_MAX) loads, the first included, and
    /// [`WRITES_MAX`](sn17_core::ledger::WRITES_MAX) writes: more is an error `Corrupt` and changes nothing. Effects
    /// are queued in the same commit.
    ///
    /// The records of a commit MUST be written with its items or not at all, and MUST pass [`check_joined`](crate::records::check_joined).
    /// A ledger does not load records. If the condition of a record fails, the error is `Conflict` at once, and the caller reloads
    /// the record.
    async fn transact(&self, id: DecisionId, now: UnixMs, load: LoadSpec, decide: Decide) -> PortResult<()>;

    /// Reads items without changing anything. The result may be slightly behind a concurrent commit.
    async fn read(&self, now: UnixMs, load: LoadSpec) -> PortResult<View>;

    /// Records a nonce as used until `expires`. Returns false if it was used before. MUST be durable before it
    /// returns true.
    async fn claim_nonce(&self, nonce: &Nonce, now: UnixMs, expires: UnixMs) -> PortResult<bool>;

    /// Adds one to a counter unless that would exceed `limit`. Returns whether it did. If the window
    /// [is kept](QuotaWindow::is_kept), the count MUST be durable before anything that the caller commits afterwards.
    /// Counters expire two periods after their own.
    async fn bump(&self, window: &QuotaWindow, now: UnixMs, limit: u32) -> PortResult<bool>;

    /// The count of a counter that [`bump`](Self::bump) keeps below `limit`. A hint that may be some seconds old.
    async fn counted(&self, window: &QuotaWindow, limit: u32) -> PortResult<u32>;

    /// Waits until the item at `key` has a revision above `rev`, and returns the item. Returns none once the host's
    /// clock reaches `until`. MUST NOT miss a commit that happens during the call.
    async fn watch(&self, key: &Key, rev: u64, until: UnixMs) -> PortResult<Option<Stored>>;

    /// Items whose due time (see `sn17_core::index::due_entry`) is not after `now`, longest overdue first.
    async fn due(&self, now: UnixMs, limit: usize) -> PortResult<Vec<Due>>;

    /// All that is stored, as of one commit, for a backup. None if the store has backups of its own.
    fn dump(&self) -> Option<futures_util::stream::BoxStream<'static, PortResult<Bytes>>> {
        None
    }

    /// Number of tasks in the queues of open tasks. A hint that may be some seconds old.
    async fn open_tasks(&self) -> PortResult<u64>;

    /// Number of tasks ahead of `position` in the queues of open tasks. A hint. None if counting them costs too much here.
    async fn tasks_ahead(&self, _queue: OpenQueue, _position: OpenPosition) -> PortResult<Option<u64>> {
        Ok(None)
    }

    /// The tasks of an API key (see `sn17_core::index::owned_entry`), latest first: at most `limit` that are older than
    /// `before`. MUST leave out tasks that have expired at `now`. May leave out tasks that were stored without that entry.
    async fn tasks_of(
        &self,
        now: UnixMs,
        owner: &KeyHash,
        before: Option<OpenPosition>,
        limit: usize,
    ) -> PortResult<Vec<(OpenPosition, Stored)>>;

    /// Every API key, by hash.
    async fn api_keys(&self) -> PortResult<Vec<(KeyHash, Stored)>>;

    /// Duels that ended with a verdict (see `sn17_core::index::judged_entry`), latest first: at most `limit`, with
    /// nonces from `since` up to but not including `before`. MUST leave out duels that have expired at `now`. MUST
    /// NOT read duels older than `since`, because a store may keep expired ones for days.
    async fn duels(
        &self,
        now: UnixMs,
        since: DuelNonce,
        before: Option<DuelNonce>,
        limit: usize,
    ) -> PortResult<Vec<(DuelNonce, Stored)>>;
}

/// The name of a blob: a path of letters, digits, `-`, `_`, `.` and `/`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct BlobKey(pub String);

impl BlobKey {
    /// Longest name in bytes.
    const BYTES_MAX: usize = 512;
    /// Longest part of a name between two slashes in bytes, below the 255 that file systems allow.
    const PART_BYTES_MAX: usize = 200;

    /// Splits the name at its slashes. Every part is safe as a file name: none is empty, hidden or `..`.
    ///
    /// # Errors
    /// `NotFound` if the name is not valid.
    pub fn parts(&self) -> PortResult<Vec<&str>> {
        let parts: Vec<&str> = self.0.split('/').collect();
        let allowed = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_' | b'.');
        let is_part = |part: &&str| {
            !part.is_empty()
                && part.len() <= Self::PART_BYTES_MAX
                && !part.starts_with('.')
                && part.bytes().all(allowed)
        };
        if self.0.len() <= Self::BYTES_MAX && parts.iter().all(is_part) {
            return Ok(parts);
        }
        Err(PortError::new(PortErrorKind::NotFound, format!("{:?} is not a valid blob name", self.0)))
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct UploadId(pub String);

/// A blob's size and a stream of its bytes.
pub struct BlobRead {
    /// Size of the whole blob in bytes.
    pub bytes: u64,
    /// Its content, in chunks of at most 1 MiB.
    pub stream: futures_util::stream::BoxStream<'static, PortResult<Bytes>>,
}

impl std::fmt::Debug for BlobRead {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("BlobRead").field("bytes", &self.bytes).finish_non_exhaustive()
    }
}

/// Stores large files by name.
#[async_trait]
pub trait Blobs: Send + Sync {
    /// Starts an upload. MUST NOT make anything visible under `key`.
    async fn begin(&self, key: &BlobKey) -> PortResult<UploadId>;

    /// Appends bytes of any length to an upload. The adapter buffers them as its store requires.
    async fn part(&self, upload: &UploadId, bytes: Bytes) -> PortResult<()>;

    /// Completes an upload: the blob becomes visible and durable. MUST replace an older blob of the same name as a
    /// whole.
    async fn finish(&self, upload: &UploadId) -> PortResult<()>;

    /// Discards an upload and its bytes. An unknown upload is no error.
    async fn abort(&self, upload: &UploadId) -> PortResult<()>;

    /// Discards an upload without waiting, for use in `drop`. The upload MUST no longer count against any limit; its
    /// bytes may be removed later.
    fn forget(&self, upload: &UploadId);

    /// Reads a finished blob; `NotFound` for anything else.
    async fn get(&self, key: &BlobKey) -> PortResult<BlobRead>;

    /// Removes a blob; a missing one is no error.
    async fn delete(&self, key: &BlobKey) -> PortResult<()>;

    /// `Throttled` if the store takes no results of miners at the moment, because its disk is full;
    /// `Unavailable` if nothing can be written.
    async fn check_room(&self) -> PortResult<()> {
        Ok(())
    }

    /// None if the store has no disk of its own, or cannot measure it.
    fn disk_space(&self) -> Option<DiskSpace> {
        None
    }

    /// The CRC-32 of a whole blob, for clients that download it from the store. None if the store has none.
    async fn crc32(&self, _key: &BlobKey) -> PortResult<Option<u32>> {
        Ok(None)
    }

    /// A link with which anybody can download the blob as `filename` for `valid_secs`. None if the store has no URL
    /// of its own. The adapter need not check that the blob exists. The link's path MUST end with the blob's name.
    async fn presign(&self, _key: &BlobKey, _valid_secs: u32, _filename: &str) -> PortResult<Option<String>> {
        Ok(None)
    }

    /// The same for a `PUT` of exactly so many bytes, with `if-none-match: *`.
    async fn presign_upload(
        &self,
        _key: &BlobKey,
        _valid_secs: u32,
        _bytes: u64,
    ) -> PortResult<Option<String>> {
        Ok(None)
    }
}

/// A message leased to a consumer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Delivery {
    /// Identifies this delivery, and no other one of the message, to acknowledge it or extend its lease.
    pub receipt: Receipt,
    pub effect: Effect,
    /// How many times the message has been delivered, this time included.
    pub receive_count: u32,
    /// When the message was sent. Meaningful only for a first delivery.
    pub queued_at: UnixMs,
    /// Whether the message was delivered ahead of background work.
    pub has_priority: bool,
}

impl Delivery {
    /// A delivery without priority.
    pub const fn new(receipt: Receipt, effect: Effect, receive_count: u32) -> Self {
        Self { receipt, effect, receive_count, queued_at: UnixMs(0), has_priority: false }
    }
}

/// What a worker does with a delivery after it has processed it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Disposition {
    /// It is processed, now or by an earlier delivery: acknowledge it.
    Done,
    /// It failed this time: let the queue deliver it again.
    Retry,
    /// It failed for the last time, and its outcome is settled: let it go to the dead letters.
    GivenUp,
    /// It could not be tried yet: send it again after this many seconds, as a new message without failed attempts.
    PutOff(u64),
    /// No client waits for it: send it again as background work.
    Demoted,
    /// The worker is shutting down: return it to the queue unfinished.
    GivenBack,
}

/// The handle of one delivery.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Receipt(pub String);

/// Maximum number of seconds that a delivery is postponed by, since SQS delays no message for longer. If that is still
/// too early, the worker that receives it postpones it again.
pub const PUT_OFF_SECS_MAX: u64 = 900;

/// Message queues with at-least-once delivery.
#[async_trait]
pub trait Queue: Send + Sync {
    /// Queues an effect outside of any decision. It is not delivered before `not_before`.
    async fn send(&self, effect: Effect, not_before: Option<UnixMs>) -> PortResult<()>;

    /// Queues a delivery's effect as a new message with the same priority.
    async fn send_again(&self, delivery: &Delivery, not_before: UnixMs) -> PortResult<()> {
        self.send(delivery.effect, Some(not_before)).await
    }

    /// Queues an effect as background work, whatever its [`WorkClass`].
    async fn send_to_background(&self, effect: Effect) -> PortResult<()> {
        self.send(effect, None).await
    }

    /// Leases at most `max` messages, each hidden from other consumers for `visibility_secs` (the visibility
    /// timeout). Waits up to `wait_secs` for the first one. A message delivered more often than the queue's limit
    /// goes to its dead letters instead. Clients' work is delivered before background work ([`WorkClass`]).
    async fn receive(
        &self,
        queue: QueueName,
        max: usize,
        visibility_secs: u32,
        wait_secs: u32,
    ) -> PortResult<Vec<Delivery>>;

    /// Hides a delivered message for `visibility_secs` from now on; 0 makes it visible at once. `NotFound` if this
    /// consumer no longer has the lease.
    async fn extend(&self, receipt: &Receipt, visibility_secs: u32) -> PortResult<()>;

    /// Removes a delivered message. `NotFound` if this consumer no longer has the lease.
    async fn ack(&self, receipt: &Receipt) -> PortResult<()>;

    /// Number of messages in a queue, including leased ones. A hint that may be a moment old.
    async fn backlog(&self, queue: QueueName) -> PortResult<u64>;

    /// The part of the backlog that no consumer has leased: all of it, where the adapter cannot tell.
    async fn waiting(&self, queue: QueueName) -> PortResult<u64> {
        self.backlog(queue).await
    }

    /// The part of the backlog that a client's new message would wait for: all of it, where clients have no priority.
    async fn clients_backlog(&self, queue: QueueName) -> PortResult<u64> {
        self.backlog(queue).await
    }

    /// The messages that have the priority of this delivery, which must have priority.
    async fn backlog_beside(&self, delivery: &Delivery) -> PortResult<u64> {
        self.clients_backlog(delivery.effect.queue()).await
    }

    /// The dead letters of a queue, oldest first.
    async fn dead_letters(&self, queue: QueueName, max: usize) -> PortResult<Vec<Effect>>;

    /// Number of dead letters of a queue, up to `max`. A hint that may be a moment old.
    async fn count_dead_letters(&self, queue: QueueName, max: usize) -> PortResult<usize> {
        Ok(self.dead_letters(queue, max).await?.len())
    }

    /// Moves dead letters back into their queue with a fresh receive count, and returns how many. An adapter may
    /// limit the number per call, so call it again until it returns 0.
    async fn redrive(&self, queue: QueueName) -> PortResult<usize>;
}
