//! The embedded store without faults, with a [`Digest`] of its reads and writes.

use std::collections::BTreeMap;
use std::sync::Arc;

use async_trait::async_trait;
use parking_lot::Mutex;
use sn17_app::ports::{Decide, Due, Ledger, Nonce, PortResult, QuotaWindow};
use sn17_app::records::{RecordPage, RecordRange, RecordWrite, Records, Versioned};
use sn17_app::{App, Host, KeySecret, Ports, PromptBook};
use sn17_core::UnixMs;
use sn17_core::index::OpenPosition;
use sn17_core::ledger::{DecisionId, LoadSpec, Stored, View};
use sn17_core::policy::Policy;
use sn17_core::state::{DuelNonce, Key, KeyHash};
use sn17_model::Random;
use sn17_store::stepped::{Disk, Writer};
use sn17_store::{Clock, Embedded, MemoryBlobs, Options};

use crate::digest::{Digest, report_file};
use crate::world::VALIDATOR;

struct Recorder {
    store: Embedded,
    digest: Arc<Mutex<Digest>>,
}

/// Starts a network on an empty store.
pub(crate) fn start(
    policy: Policy,
    now: impl Fn() -> UnixMs + Clone + Send + Sync + 'static,
) -> (App, Arc<Mutex<Digest>>) {
    let (store, writer) = Disk::new(None).open(Clock::new(now.clone()), Options::default()).unwrap();
    tokio::spawn(keep_writing(writer));
    let digest = Arc::new(Mutex::default());
    // Hashing slows the load test down, so the store is recorded only on request.
    let ledger: Arc<dyn Ledger> = match report_file() {
        Some(_) => Arc::new(Recorder { store: store.clone(), digest: Arc::clone(&digest) }),
        None => Arc::new(store.clone()),
    };
    let ports = Ports { ledger, blobs: Arc::new(MemoryBlobs::default()), queue: Arc::new(store) };
    let random = Mutex::new(Random::new(17));
    let host = Host { now: Arc::new(now), random: Arc::new(move || random.lock().wide()) };
    let prompts = PromptBook::new((0..100).map(|number| format!("chair {number}")).collect(), Vec::new());
    (App::new(ports, host, policy, VALIDATOR.hotkey(), KeySecret::new([7; 32]), prompts), digest)
}

async fn keep_writing(mut writer: Writer) {
    loop {
        writer.wait().await;
        writer.step(usize::MAX, None).unwrap();
    }
}

#[async_trait]
impl Records for Recorder {
    async fn read_record(&self, now: UnixMs, kind: &str, id: &str) -> PortResult<Option<Versioned<String>>> {
        self.digest.lock().add(&(now, kind, id));
        self.store.read_record(now, kind, id).await
    }

    async fn list_records(&self, now: UnixMs, kind: &str) -> PortResult<BTreeMap<String, String>> {
        self.digest.lock().add(&(now, kind));
        self.store.list_records(now, kind).await
    }

    async fn page_of_records(&self, now: UnixMs, range: &RecordRange) -> PortResult<RecordPage> {
        self.digest.lock().add(&(now, range));
        self.store.page_of_records(now, range).await
    }

    async fn write_record(&self, now: UnixMs, write: RecordWrite) -> PortResult<bool> {
        self.digest.lock().add(&(now, &write));
        self.store.write_record(now, write).await
    }
}

#[async_trait]
impl Ledger for Recorder {
    async fn transact(
        &self,
        id: DecisionId,
        now: UnixMs,
        load: LoadSpec,
        mut decide: Decide,
    ) -> PortResult<()> {
        self.digest.lock().add(&(id, now, &load));
        let digest = Arc::clone(&self.digest);
        let recorded: Decide = Box::new(move |view| {
            let step = decide(view);
            digest.lock().add(&step);
            step
        });
        self.store.transact(id, now, load, recorded).await
    }

    async fn read(&self, now: UnixMs, load: LoadSpec) -> PortResult<View> {
        self.digest.lock().add(&(now, &load));
        self.store.read(now, load).await
    }

    async fn claim_nonce(&self, nonce: &Nonce, now: UnixMs, expires: UnixMs) -> PortResult<bool> {
        self.store.claim_nonce(nonce, now, expires).await
    }

    async fn bump(&self, window: &QuotaWindow, now: UnixMs, limit: u32) -> PortResult<bool> {
        self.store.bump(window, now, limit).await
    }

    async fn counted(&self, window: &QuotaWindow, limit: u32) -> PortResult<u32> {
        self.store.counted(window, limit).await
    }

    async fn watch(&self, key: &Key, rev: u64, until: UnixMs) -> PortResult<Option<Stored>> {
        self.store.watch(key, rev, until).await
    }

    async fn due(&self, now: UnixMs, limit: usize) -> PortResult<Vec<Due>> {
        self.store.due(now, limit).await
    }

    async fn open_tasks(&self) -> PortResult<u64> {
        self.store.open_tasks().await
    }

    async fn tasks_of(
        &self,
        now: UnixMs,
        owner: &KeyHash,
        before: Option<OpenPosition>,
        limit: usize,
    ) -> PortResult<Vec<(OpenPosition, Stored)>> {
        self.store.tasks_of(now, owner, before, limit).await
    }

    async fn api_keys(&self) -> PortResult<Vec<(KeyHash, Stored)>> {
        self.store.api_keys().await
    }

    async fn duels(
        &self,
        now: UnixMs,
        since: DuelNonce,
        before: Option<DuelNonce>,
        limit: usize,
    ) -> PortResult<Vec<(DuelNonce, Stored)>> {
        self.store.duels(now, since, before, limit).await
    }
}
