//! A host's way to the ledger, the queue and the blobs. Every call takes time and may go wrong.

use std::collections::BTreeMap;
use std::sync::Arc;

use async_trait::async_trait;
use bytes::Bytes;
use parking_lot::Mutex;
use sn17_app::ports::{
    BlobKey, BlobRead, Blobs, Decide, Delivery, Due, Ledger, Nonce, PortError, PortErrorKind, PortResult,
    Queue, QuotaWindow, Receipt, UploadId,
};
use sn17_app::records::{RecordPage, RecordRange, RecordWrite, Records, Versioned};
use sn17_core::UnixMs;
use sn17_core::index::OpenPosition;
use sn17_core::ledger::{DecisionId, Effect, LoadSpec, QueueName, Step, Stored, View};
use sn17_core::state::{DuelNonce, Key, KeyHash};
use sn17_store::Embedded;
use tokio::sync::SetOnce;

use crate::observer::Commit;
use crate::plan::Trouble;
use crate::world::{World, pause};
use Call::{Changes, Reads};

pub(crate) struct Link {
    world: Arc<World>,
    host: usize,
    pub(crate) crash: Mutex<Option<PlannedCrash>>,
    /// Set when the host crashes. A `watch` channel would wake its tasks in a random order.
    pub(crate) down_secs: SetOnce<u64>,
}

#[derive(Clone, Copy)]
pub(crate) struct PlannedCrash {
    /// Calls that change something and come before it.
    pub(crate) calls: u64,
    /// Whether the call at which the host dies reaches the store.
    pub(crate) takes_effect: bool,
    pub(crate) down_secs: u64,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Call {
    Reads,
    Changes,
}

impl Link {
    pub(crate) fn new(world: Arc<World>, host: usize) -> Self {
        Self { world, host, crash: Mutex::default(), down_secs: SetOnce::new() }
    }

    fn store(&self) -> PortResult<Embedded> {
        self.world
            .store
            .lock()
            .clone()
            .ok_or_else(|| PortError::new(PortErrorKind::Unavailable, "it is down"))
    }

    async fn call<T>(&self, call: Call, effect: impl Future<Output = PortResult<T>>) -> PortResult<T> {
        self.travel().await;
        if let Some(crash) = self.crash_at(call) {
            if crash.takes_effect {
                drop(effect.await);
            }
            let _ = self.down_secs.set(crash.down_secs);
            return std::future::pending().await;
        }
        self.unless(Trouble::Throttled, PortErrorKind::Throttled, "throttled calls")?;
        self.unless(Trouble::Unreachable, PortErrorKind::Unavailable, "calls that did not arrive")?;
        let answer = effect.await;
        if let Err(error) = &answer {
            let is_stale_record =
                error.kind == PortErrorKind::Conflict && error.message.starts_with("write conflict: record");
            let is_faults_own =
                is_stale_record || matches!(error.kind, PortErrorKind::Unavailable | PortErrorKind::NotFound);
            self.world.observer.lock().expect("the store", is_faults_own, || error.to_string());
        }
        self.travel().await;
        self.unless(Trouble::LostReply, PortErrorKind::Unavailable, "lost replies")?;
        answer
    }

    async fn travel(&self) {
        let ms_max = if self.world.suffers(self.host, Trouble::Slow) { 3000 } else { 8 };
        pause(self.world.dice(self.host as u64).between(1, ms_max)).await;
    }

    fn crash_at(&self, call: Call) -> Option<PlannedCrash> {
        let mut planned = self.crash.lock();
        let crash = planned.as_mut().filter(|_| call == Changes)?;
        let Some(left) = crash.calls.checked_sub(1) else { return planned.take() };
        crash.calls = left;
        None
    }

    fn unless(&self, trouble: Trouble, kind: PortErrorKind, counted: &'static str) -> PortResult<()> {
        if !self.world.suffers(self.host, trouble) {
            return Ok(());
        }
        self.world.count(counted);
        Err(PortError::new(kind, counted))
    }

    /// Loses a message, or queues it once more for later.
    async fn mishandle(&self, store: &Embedded, delivery: Delivery) -> PortResult<Option<Delivery>> {
        self.world.observer.lock().delivered(delivery.effect);
        if self.world.suffers(self.host, Trouble::LostMessage) {
            self.world.count("lost messages");
            return store.ack(&delivery.receipt).await.map(|()| None);
        }
        if self.world.suffers(self.host, Trouble::DoubledMessage) && self.world.dice(9).per_mille(700) {
            self.world.count("doubled messages");
            let later = self.world.now().plus_ms(self.world.dice(10).between(0, 2).pow(4) * 1000);
            store.send(delivery.effect, Some(later)).await?;
        }
        Ok(Some(delivery))
    }
}

#[async_trait]
impl Records for Link {
    async fn read_record(&self, now: UnixMs, kind: &str, id: &str) -> PortResult<Option<Versioned<String>>> {
        self.world.observer.lock().digest.add(&(now, kind, id));
        self.call(Reads, async { self.store()?.read_record(now, kind, id).await }).await
    }

    async fn list_records(&self, now: UnixMs, kind: &str) -> PortResult<BTreeMap<String, String>> {
        self.call(Reads, async { self.store()?.list_records(now, kind).await }).await
    }

    async fn page_of_records(&self, now: UnixMs, range: &RecordRange) -> PortResult<RecordPage> {
        self.call(Reads, async { self.store()?.page_of_records(now, range).await }).await
    }

    async fn write_record(&self, now: UnixMs, write: RecordWrite) -> PortResult<bool> {
        // As a commit, so that the observer sees it in its place among the others.
        let id = DecisionId(self.world.random.lock().wide());
        let decide: Decide =
            Box::new(move |_| Step::Commit { writes: Vec::new(), reply: vec![write.clone()] });
        match self.transact(id, now, LoadSpec::default(), decide).await {
            Err(PortError { kind: PortErrorKind::Conflict, .. }) => Ok(false),
            written => written.map(|()| true),
        }
    }
}

#[async_trait]
impl Ledger for Link {
    async fn transact(
        &self,
        id: DecisionId,
        now: UnixMs,
        load: LoadSpec,
        mut decide: Decide,
    ) -> PortResult<()> {
        self.world.observer.lock().digest.add(&(id, now, &load));
        let world = Arc::clone(&self.world);
        let observed: Decide = Box::new(move |view| {
            let step = decide(view);
            world.observer.lock().digest.add(&(world.now(), &step));
            if let Step::Commit { writes, reply: records } = &step {
                world.observer.lock().stage(Commit {
                    id,
                    now,
                    writes: writes.clone(),
                    records: records.clone(),
                });
            }
            step
        });
        self.call(Changes, async { self.store()?.transact(id, now, load, observed).await }).await
    }

    async fn read(&self, now: UnixMs, load: LoadSpec) -> PortResult<View> {
        self.world.observer.lock().digest.add(&(now, &load));
        self.call(Reads, async { self.store()?.read(now, load).await }).await
    }

    async fn claim_nonce(&self, nonce: &Nonce, now: UnixMs, expires: UnixMs) -> PortResult<bool> {
        self.call(Changes, async { self.store()?.claim_nonce(nonce, now, expires).await }).await
    }

    async fn bump(&self, window: &QuotaWindow, now: UnixMs, limit: u32) -> PortResult<bool> {
        self.call(Changes, async { self.store()?.bump(window, now, limit).await }).await
    }

    async fn counted(&self, window: &QuotaWindow, limit: u32) -> PortResult<u32> {
        self.call(Reads, async { self.store()?.counted(window, limit).await }).await
    }

    async fn watch(&self, key: &Key, rev: u64, until: UnixMs) -> PortResult<Option<Stored>> {
        self.call(Reads, async { self.store()?.watch(key, rev, until).await }).await
    }

    async fn due(&self, now: UnixMs, limit: usize) -> PortResult<Vec<Due>> {
        self.call(Reads, async { self.store()?.due(now, limit).await }).await
    }

    async fn open_tasks(&self) -> PortResult<u64> {
        self.call(Reads, async { self.store()?.open_tasks().await }).await
    }

    async fn tasks_of(
        &self,
        now: UnixMs,
        owner: &KeyHash,
        before: Option<OpenPosition>,
        limit: usize,
    ) -> PortResult<Vec<(OpenPosition, Stored)>> {
        self.call(Reads, async { self.store()?.tasks_of(now, owner, before, limit).await }).await
    }

    async fn api_keys(&self) -> PortResult<Vec<(KeyHash, Stored)>> {
        self.call(Reads, async { self.store()?.api_keys().await }).await
    }

    async fn duels(
        &self,
        now: UnixMs,
        since: DuelNonce,
        before: Option<DuelNonce>,
        limit: usize,
    ) -> PortResult<Vec<(DuelNonce, Stored)>> {
        self.call(Reads, async { self.store()?.duels(now, since, before, limit).await }).await
    }
}

#[async_trait]
impl Queue for Link {
    async fn receive(
        &self,
        queue: QueueName,
        max: usize,
        visibility_secs: u32,
        wait_secs: u32,
    ) -> PortResult<Vec<Delivery>> {
        let received = async {
            let (store, mut arrived) = (self.store()?, Vec::new());
            // Longer than asked for: most calls of a run would otherwise be those that find nothing.
            for delivery in store.receive(queue, max, visibility_secs, 12 * wait_secs).await? {
                arrived.extend(self.mishandle(&store, delivery).await?);
            }
            Ok(arrived)
        };
        self.call(Changes, received).await
    }

    async fn send(&self, effect: Effect, not_before: Option<UnixMs>) -> PortResult<()> {
        self.call(Changes, async { self.store()?.send(effect, not_before).await }).await
    }

    async fn send_to_background(&self, effect: Effect) -> PortResult<()> {
        self.call(Changes, async { self.store()?.send_to_background(effect).await }).await
    }

    async fn extend(&self, receipt: &Receipt, visibility_secs: u32) -> PortResult<()> {
        self.call(Changes, async { self.store()?.extend(receipt, visibility_secs).await }).await
    }

    async fn ack(&self, receipt: &Receipt) -> PortResult<()> {
        self.call(Changes, async { self.store()?.ack(receipt).await }).await
    }

    async fn backlog(&self, queue: QueueName) -> PortResult<u64> {
        self.call(Reads, async { self.store()?.backlog(queue).await }).await
    }

    async fn dead_letters(&self, queue: QueueName, max: usize) -> PortResult<Vec<Effect>> {
        self.call(Reads, async { self.store()?.dead_letters(queue, max).await }).await
    }

    async fn redrive(&self, queue: QueueName) -> PortResult<usize> {
        self.call(Changes, async { self.store()?.redrive(queue).await }).await
    }
}

#[async_trait]
impl Blobs for Link {
    async fn begin(&self, key: &BlobKey) -> PortResult<UploadId> {
        self.call(Changes, async { self.world.blobs.begin(key).await }).await
    }

    async fn part(&self, upload: &UploadId, bytes: Bytes) -> PortResult<()> {
        self.call(Changes, async { self.world.blobs.part(upload, bytes).await }).await
    }

    async fn finish(&self, upload: &UploadId) -> PortResult<()> {
        self.call(Changes, async { self.world.blobs.finish(upload).await }).await
    }

    async fn abort(&self, upload: &UploadId) -> PortResult<()> {
        self.call(Changes, async { self.world.blobs.abort(upload).await }).await
    }

    async fn get(&self, key: &BlobKey) -> PortResult<BlobRead> {
        self.call(Reads, async { self.world.blobs.get(key).await }).await
    }

    fn forget(&self, upload: &UploadId) {
        self.world.blobs.forget(upload);
    }

    async fn delete(&self, key: &BlobKey) -> PortResult<()> {
        let deleted = async {
            self.world.observer.lock().deleting(key);
            self.world.blobs.delete(key).await
        };
        self.call(Changes, deleted).await
    }
}
