//! A request that is interrupted at any commit takes full effect or none (BT-6).

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use async_trait::async_trait;
use axum::http::Method;
use sn17_app::ports::{Decide, Due, Ledger, Nonce, PortError, PortErrorKind, PortResult, QuotaWindow};
use sn17_app::records::{RecordPage, RecordRange, RecordWrite, Records, Versioned};
use sn17_core::UnixMs;
use sn17_core::index::OpenPosition;
use sn17_core::ledger::{DecisionId, LoadSpec, Stored, View};
use sn17_core::state::{DuelNonce, Key, KeyHash};
use sn17_store::Embedded;
use sn17_teams::decisions::pending::REQUEST_SECS;

use crate::on_demand::{pull, task};
use crate::teams::{add_key, text};
use crate::trash::{act, archived, asset_of, first_version};
use crate::world::{World, world_on_demand_over};

/// A ledger that stops committing after a number of calls, as if the host had ended the request.
struct Interruptible {
    store: Embedded,
    calls_left: Arc<AtomicUsize>,
}

impl Interruptible {
    fn count_call(&self) -> PortResult<()> {
        let counted =
            self.calls_left.try_update(Ordering::SeqCst, Ordering::SeqCst, |left| left.checked_sub(1));
        counted.map(drop).map_err(|_| PortError::new(PortErrorKind::Unavailable, "interrupted"))
    }
}

#[async_trait]
impl Records for Interruptible {
    async fn read_record(&self, now: UnixMs, kind: &str, id: &str) -> PortResult<Option<Versioned<String>>> {
        self.store.read_record(now, kind, id).await
    }
    async fn list_records(&self, now: UnixMs, kind: &str) -> PortResult<BTreeMap<String, String>> {
        self.store.list_records(now, kind).await
    }
    async fn page_of_records(&self, now: UnixMs, range: &RecordRange) -> PortResult<RecordPage> {
        self.store.page_of_records(now, range).await
    }
    async fn write_record(&self, now: UnixMs, write: RecordWrite) -> PortResult<bool> {
        self.count_call()?;
        self.store.write_record(now, write).await
    }
}

#[async_trait]
impl Ledger for Interruptible {
    async fn transact(&self, id: DecisionId, now: UnixMs, load: LoadSpec, decide: Decide) -> PortResult<()> {
        self.count_call()?;
        self.store.transact(id, now, load, decide).await
    }
    async fn read(&self, now: UnixMs, load: LoadSpec) -> PortResult<View> {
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
        after: Option<OpenPosition>,
        limit: usize,
    ) -> PortResult<Vec<(OpenPosition, Stored)>> {
        self.store.tasks_of(now, owner, after, limit).await
    }
    async fn api_keys(&self) -> PortResult<Vec<(KeyHash, Stored)>> {
        self.store.api_keys().await
    }
    async fn duels(
        &self,
        now: UnixMs,
        from: DuelNonce,
        to: Option<DuelNonce>,
        limit: usize,
    ) -> PortResult<Vec<(DuelNonce, Stored)>> {
        self.store.duels(now, from, to, limit).await
    }
}

struct Studio {
    world: World,
    calls_left: Arc<AtomicUsize>,
}

impl Studio {
    async fn new() -> Self {
        let calls_left = Arc::new(AtomicUsize::new(usize::MAX));
        let ledger = |store| -> Arc<dyn Ledger> {
            Arc::new(Interruptible { store, calls_left: Arc::clone(&calls_left) })
        };
        let mut world = world_on_demand_over(1, |app| app, ledger).await;
        pull(&world, 1).await;
        world.key = add_key(&world, "Ann", Some("props")).await;
        Self { world, calls_left }
    }

    /// Returns false if the request has finished with calls to spare.
    async fn interrupt_after(&self, calls: usize, method: Method, id: &str, action: &str) -> bool {
        self.calls_left.store(calls, Ordering::SeqCst);
        self.world.act(method, id, action, "").await;
        self.calls_left.swap(usize::MAX, Ordering::SeqCst) == 0
    }

    async fn finish_pending_work(&self) {
        self.world.advance(REQUEST_SECS);
        self.world.app.sweep().await.unwrap();
    }
}

#[tokio::test]
async fn bt_6_an_interrupted_restore_reaches_the_asset() {
    for calls in 0.. {
        let studio = Studio::new().await;
        let world = &studio.world;
        let id = archived(world, &[0.9]).await;
        let asset = asset_of(world, &id).await;
        act(world, &id, "/trash").await;
        let was_interrupted = studio.interrupt_after(calls, Method::POST, &id, "/restore").await;
        studio.finish_pending_work().await;
        let expected = if task(world, &id).await["trashed_at"].is_null() { "done" } else { "deleted" };
        assert_eq!(first_version(world, &asset).await["status"], expected, "after {calls} calls");
        if !was_interrupted {
            assert!(calls > 2);
            break;
        }
    }
}

#[tokio::test]
async fn lb_4_an_interrupted_deletion_leaves_the_task_whole_or_gone() {
    for calls in 0.. {
        let studio = Studio::new().await;
        let world = &studio.world;
        let id = archived(world, &[0.9]).await;
        let download = text(&task(world, &id).await["results"][0]["splats"]["spz"]);
        act(world, &id, "/trash").await;
        let was_interrupted = studio.interrupt_after(calls, Method::DELETE, &id, "").await;
        let is_restored = world.act(Method::POST, &id, "/restore", "").await.status == 200;
        studio.finish_pending_work().await;
        assert_eq!(
            world.get(&download).await.status,
            if is_restored { 200 } else { 404 },
            "after {calls} calls"
        );
        if !was_interrupted {
            assert!(calls > 2);
            break;
        }
    }
}
