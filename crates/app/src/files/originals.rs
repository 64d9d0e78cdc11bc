//! Generators' own meshes as clients get them. `originals::receiving` takes them from miners.

mod filing;
mod receiving;
mod record;

use std::collections::BTreeMap;

use sn17_core::state::{Key, Task, TaskResult};
use sn17_core::{Hotkey, TaskId, UnixMs};
use sn17_domain::task::metadata::{MeshGap, TaskMetadata};
use sn17_domain::warnings::is_mesh_late;

use crate::ports::{BlobKey, BlobRead, PortResult};
use crate::{App, records};
use record::{Original, Stage, checked_key, update_gaps, upload_key};

pub use receiving::{Announcement, OriginalError};
pub(crate) use record::kept_original_key;

/// How long a request waits for an original that is on its way. With the making of our own mesh after that, it still ends
/// within the 30 s of a CDN.
const WAIT_SECS: u64 = 12;
const POLL_MS: u64 = 400;

#[derive(Clone, Copy, Debug)]
pub struct OriginalOffer {
    pub bytes: u64,
    /// Whether it has arrived and passed its check.
    pub is_ready: bool,
    pub(crate) is_kept: bool,
}

impl App {
    /// The originals of a task's results, refused ones included, that are ready or on their way, by miner.
    pub async fn originals(&self, id: TaskId, task: &Task) -> PortResult<BTreeMap<Hotkey, OriginalOffer>> {
        self.originals_updating(id, task, &mut TaskMetadata::default()).await
    }

    /// Like [`Self::originals`]. The same read brings the mesh gaps in `entry` up to date.
    pub(crate) async fn originals_updating(
        &self,
        id: TaskId,
        task: &Task,
        entry: &mut TaskMetadata,
    ) -> PortResult<BTreeMap<Hotkey, OriginalOffer>> {
        let has_any = task.holders.iter().any(|holder| self.delivers_object_of(task, holder.hotkey));
        if !has_any || self.withholds_files(task) {
            return Ok(BTreeMap::new());
        }
        let mut all = self.stored_originals(id).await?;
        if self.takes_labels(task) {
            update_gaps(entry, &all);
        }
        all.retain(|one| self.is_offered(task, one) && self.delivers_object_of(task, one.hotkey));
        let offers = all.iter().map(|one| {
            let is_kept = one.stage == Stage::Kept;
            (
                one.hotkey,
                OriginalOffer { bytes: one.bytes, is_ready: is_kept || one.stage == Stage::Checked, is_kept },
            )
        });
        Ok(offers.collect())
    }

    /// The library accepts a source mesh at any time, but clients and deliveries must not wait for the mesh forever.
    fn is_offered(&self, task: &Task, original: &Original) -> bool {
        match original.gap() {
            None => true,
            Some(MeshGap::Pending(since)) => {
                !is_mesh_late(task, since, self.policy.submissions.lifetime_secs, self.now())
            }
            Some(MeshGap::Refused(_)) => false,
        }
    }

    /// Stores the mesh gaps in the task's entry, which lists read and which lives as long as the task.
    pub(crate) async fn store_mesh_gaps(&self, id: TaskId, task: &Task) -> PortResult<()> {
        if self.takes_labels(task) {
            records::retrying(|| self.try_to_store_mesh_gaps(id, task)).await
        } else {
            Ok(())
        }
    }

    async fn try_to_store_mesh_gaps(&self, id: TaskId, task: &Task) -> PortResult<()> {
        let slot = self.entry_slot(id, task).await?;
        let Some(mut entry) = slot.value.clone() else { return Ok(()) };
        update_gaps(&mut entry, &self.stored_originals(id).await?);
        if slot.value.as_ref() == Some(&entry) { Ok(()) } else { self.write_record(slot.put(&entry)).await }
    }

    /// Whether the task's client can fetch what this miner has handed in.
    fn delivers_object_of(&self, task: &Task, hotkey: Hotkey) -> bool {
        let is_accepted = task.results.iter().any(|result| result.hotkey == hotkey);
        let is_settled = task.holders.iter().any(|holder| holder.hotkey == hotkey && holder.finished);
        let delivers_refused = self.regime.delivers_refused_results() || task.is_in_library();
        let is_delivered_anyway = is_settled && delivers_refused;
        is_accepted || is_delivered_anyway
    }

    /// A result's original, after a short wait if it is on its way.
    pub async fn result_original(
        &self,
        id: TaskId,
        task: &Task,
        result: &TaskResult,
    ) -> PortResult<Option<(BlobKey, BlobRead)>> {
        let until = self.now().plus_secs(WAIT_SECS);
        while let Some(offer) = self.originals(id, task).await?.remove(&result.hotkey) {
            if offer.is_ready {
                let key = kept_original_key(&result.blob)
                    .filter(|_| offer.is_kept)
                    .unwrap_or_else(|| checked_key(id, result.hotkey));
                return Ok(self.blob_if_any(&key).await?.map(|blob| (key, blob)));
            }
            if self.now() >= until {
                break;
            }
            // No revision is that high: the ledger is this crate's only timer.
            self.ports.ledger.watch(&Key::Task(id), u64::MAX, UnixMs(self.now().0 + POLL_MS)).await?;
        }
        Ok(None)
    }

    /// Notes that a miner's original was copied beside its kept splat.
    pub(crate) async fn note_original_kept(
        &self,
        id: TaskId,
        hotkey: Hotkey,
        until: UnixMs,
    ) -> PortResult<()> {
        self.advance_original(id, hotkey, &[Stage::Checked, Stage::Kept], Stage::Kept, until).await
    }

    /// Starts the lifetime of a task's originals anew, and returns the blobs that they may have. `as_of` is when they still counted.
    pub(crate) async fn renew_originals(&self, id: TaskId, as_of: UnixMs) -> PortResult<Vec<BlobKey>> {
        let until = self.now().plus_secs(self.policy.submissions.lifetime_secs);
        let renew = |all: Option<Vec<Original>>| {
            let renewed = |original: Original| Original { until: original.until.max(until), ..original };
            Some(all?.into_iter().map(renewed).collect())
        };
        records::update(&*self.ports.ledger, as_of, &id.to_string(), renew).await?;
        self.original_blobs(id).await
    }

    /// The blobs that a task's originals may have outside of the folder `kept`.
    pub(crate) async fn original_blobs(&self, id: TaskId) -> PortResult<Vec<BlobKey>> {
        let all = self.stored_originals(id).await?;
        Ok(all.iter().flat_map(|one| [upload_key(id, one.hotkey), checked_key(id, one.hotkey)]).collect())
    }
}
