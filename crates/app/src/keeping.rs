//! Keeps a task and its files beyond the usual time.

use sn17_core::TaskId;
use sn17_core::keeping::{self, NotKept};
use sn17_core::ledger::{LoadSpec, View};
use sn17_core::state::{Key, Prompt, Task};
use sn17_wire::v1::Storage;

use crate::blobs::copy;
use crate::pictures::{Picture, picture_key};
use crate::ports::{BlobKey, PortResult};
use crate::{App, Caller};

impl App {
    /// Keeps a task that the caller [owns](App::owns), from today on.
    ///
    /// # Errors
    /// Those of the ports; the call can be repeated.
    pub async fn keep_task(&self, caller: &Caller, id: TaskId) -> PortResult<Result<(), NotKept>> {
        let (now, rules) = (self.now(), self.policy.tasks);
        let view =
            self.ports.ledger.read(now, LoadSpec::keys([Key::Task(id), Key::Storage(caller.hash)])).await?;
        let Some((stored, task)) = view.task(id) else { return Ok(Err(NotKept::NoResult)) };
        let splat_bytes = task.results.iter().map(|result| result.bytes).sum();
        let checked = keeping::check(&view, task, splat_bytes, now, &rules);
        if checked.is_err() || stored.expires >= Some(keeping::until(now, &rules)) {
            return Ok(checked);
        }
        // What is kept already is copied onto itself, which makes it new for the store.
        let (copies, mut bytes) = (blobs_of(id, &keeping::renamed(id, task)), 0);
        for (from, to) in blobs_of(id, task).iter().zip(&copies) {
            if let Some(blob) = self.blob_if_any(from).await? {
                bytes += blob.bytes;
                copy(&*self.ports.blobs, blob, to).await?;
            }
        }
        let decide = move |view: &View| {
            let was_kept = view.task(id).is_some_and(|(_, task)| task.extras().kept.is_some());
            keeping::keep(view, id, bytes, now, &rules).map(|kept| (kept, was_kept))
        };
        let (kept, was_kept) = self.change_task(id, decide).await?;
        if kept.is_err() && !was_kept {
            self.delete_blobs(&copies).await?;
        }
        Ok(kept)
    }

    /// What the caller keeps, and may keep.
    ///
    /// # Errors
    /// Those of the ledger.
    pub async fn storage(&self, caller: &Caller) -> PortResult<Storage> {
        let view = self.ports.ledger.read(self.now(), LoadSpec::keys([Key::Storage(caller.hash)])).await?;
        Ok(Storage {
            used_bytes: view.kept_bytes(caller.hash, self.now()),
            limit_bytes: self.policy.tasks.kept_bytes_max,
        })
    }
}

/// The blobs that a client can fetch of a task.
pub(crate) fn blobs_of(id: TaskId, task: &Task) -> Vec<BlobKey> {
    let mut blobs = Vec::new();
    for result in &task.results {
        blobs.push(BlobKey(result.blob.clone()));
        blobs.extend(
            [Picture::Front, Picture::Grid, Picture::Turntable]
                .map(|picture| picture_key(id, result, picture)),
        );
    }
    if let Prompt::Image { blob, .. } = &task.prompt {
        blobs.push(BlobKey(blob.clone()));
    }
    blobs
}
