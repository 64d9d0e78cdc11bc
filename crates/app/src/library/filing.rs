//! Copies the files of an ended task into the library. It is safe to repeat, and copies only what has come since.

use sn17_core::ledger::{LoadSpec, View};
use sn17_core::library::filing::{self, Filed, LooseObject, Plan};
use sn17_core::library::{Maker, Progress, Shelving};
use sn17_core::state::{Key, Task};
use sn17_core::{Hotkey, TaskId, UnixMs};
use sn17_domain::task::metadata::TaskMetadata;
use sn17_wire::ss58;
use sn17_wire::v1::LibraryState;

use crate::App;
use crate::clients::keeping::PICTURES;
use crate::files::originals::kept_original_key;
use crate::files::pictures::kept_key;
use crate::ports::{BlobKey, Joined, PortError, PortErrorKind, PortResult};
use crate::records::retrying;
use crate::transact::Work;

/// What was copied for a plan.
#[derive(Default)]
struct Copies {
    bytes: u64,
    /// The miners whose originals are among them.
    originals: Vec<Hotkey>,
    /// The miners whose checked source meshes have expired instead.
    lost_originals: Vec<Hotkey>,
}

/// Every blob that a filing of this task may have written, also one that a crash has cut off.
pub(crate) fn filed_blobs(id: TaskId, task: &Task) -> Vec<BlobKey> {
    let mut blobs = Vec::new();
    if !task.is_in_library() {
        return blobs;
    }
    blobs.push(BlobKey(filing::prompt_blob(id)));
    for hotkey in filing::makers(task) {
        blobs.extend(blobs_beside(&filing::splat_blob(id, &hotkey)));
    }
    blobs
}

/// A kept or filed splat with its pictures and its original.
fn blobs_beside(splat: &str) -> Vec<BlobKey> {
    let pictures = PICTURES.into_iter().filter_map(|picture| kept_key(splat, picture));
    pictures.chain(kept_original_key(splat)).chain([BlobKey(splat.to_owned())]).collect()
}

impl App {
    /// Does nothing unless the task is in the library and has ended.
    pub(crate) async fn file_task(&self, id: TaskId) -> PortResult<()> {
        retrying(|| self.try_to_file(id)).await
    }

    async fn try_to_file(&self, id: TaskId) -> PortResult<()> {
        let Some(ended) = self.latest_task(id).await?.and_then(|task| task.state.ended()) else {
            return Ok(());
        };
        // What has expired during a long stop is still there, and is read as of the task's end.
        let plan = self.transact(ended, LoadSpec::keys([Key::Task(id)]), move |view| Plan::of(view, id));
        let Some(plan) = plan.await? else { return Ok(()) };
        let copies = self.copy_into_library(&plan, ended).await?;
        let once_more = || PortError::new(PortErrorKind::Conflict, "a task kept changing while it was filed");
        match retrying(|| self.commit_filing(&plan, &copies, ended)).await? {
            Filed::Gone => return self.delete_blobs(&filed_blobs(id, &plan.task)).await,
            Filed::Outdated => return Err(once_more()),
            Filed::Done => {}
        }
        self.delete_kept_copies(&plan).await?;
        if copies.bytes > 0
            && let Some(warning) = LibraryState::new(&self.object_library().await?).warning
        {
            tracing::warn!("{warning}");
        }
        if plan.has_more { Err(once_more()) } else { Ok(()) }
    }

    async fn copy_into_library(&self, plan: &Plan, as_of: UnixMs) -> PortResult<Copies> {
        let id = plan.id;
        let mut copies = Copies::default();
        if let Some(picture) = &plan.picture {
            copies.bytes += self.copy_needed(id, picture, Some(BlobKey(filing::prompt_blob(id)))).await?;
        }
        for LooseObject { hotkey, blob } in &plan.objects {
            let filed = filing::splat_blob(id, hotkey);
            for picture in PICTURES {
                let from = self.picture_beside(id, *hotkey, blob, picture).await?;
                copies.bytes += self.copy_if_any(from, kept_key(&filed, picture)).await?;
            }
            copies.bytes += self.copy_needed(id, blob, Some(BlobKey(filed))).await?;
        }
        for LooseObject { hotkey, blob } in self.loose_originals(plan, as_of).await? {
            let filed = kept_original_key(&filing::splat_blob(id, &hotkey));
            let bytes = self.copy_needed(id, &blob, filed).await?;
            copies.bytes += bytes;
            if bytes > 0 {
                copies.originals.push(hotkey);
            } else {
                copies.lost_originals.push(hotkey);
            }
        }
        Ok(copies)
    }

    /// Copies a file that should be there. If it is not, the rest of its task is still worth filing.
    async fn copy_needed(&self, id: TaskId, from: &str, to: Option<BlobKey>) -> PortResult<u64> {
        let file = self.blob_if_any(&BlobKey(from.to_owned())).await?;
        if file.is_none() {
            tracing::warn!(task.id = %id, blob = from, "a file is missing, and cannot be copied into the library");
        }
        self.copy_if_any(file, to).await
    }

    async fn commit_filing(&self, plan: &Plan, copies: &Copies, as_of: UnixMs) -> PortResult<Filed> {
        let slot = self.entry_slot(plan.id, &plan.task).await?;
        let mut entry = slot.value.clone().unwrap_or_default();
        let originals = self
            .filing_originals(plan.id, &copies.originals, &copies.lost_originals, &mut entry, as_of)
            .await?;
        let expects_more = plan.has_more || originals.has_pending || plan.expects_late_object(self.now());

        entry.archival = if expects_more { Shelving::Unfiled } else { Shelving::Filed };
        entry.final_status = Some(Progress::of(&plan.task));
        entry.index(&plan.task.prompt);
        self.note_makers(&mut entry, &plan.task).await?;

        let has_new_files =
            plan.picture.is_some() || !plan.objects.is_empty() || !copies.originals.is_empty();
        if !has_new_files && originals.write.is_none() && slot.value.as_ref() == Some(&entry) {
            return Ok(Filed::Done);
        }
        let mut records = Vec::from_iter(originals.write);
        records.extend(self.resizing(copies.bytes, 0).await?);
        let load = plan.load();
        let plan = plan.clone();
        let bytes = copies.bytes;
        let decide = move |view: &View| {
            let mut entry = entry.clone();
            let submissions =
                plan.objects.iter().filter_map(|object| view.submission(plan.id, &object.hotkey));
            entry.uploads.extend(submissions.filter_map(|(_, submission)| submission.blob.clone()));
            let records = [vec![slot.put(&entry)], records.clone()].concat();
            filing::file(view, &plan, bytes).map(|reply| Joined { reply, records })
        };
        self.transact_joined(Work::Other, as_of, load, decide).await
    }

    async fn note_makers(&self, entry: &mut TaskMetadata, task: &Task) -> PortResult<()> {
        // An ended task gets no further holder.
        if !entry.makers.is_empty() || task.holders.is_empty() {
            return Ok(());
        }
        let mut names = self.miner_names().await?;
        for hotkey in task.holders.iter().map(|holder| holder.hotkey) {
            let name = names.remove(&hotkey).unwrap_or_else(|| ss58::encode(&hotkey));
            entry.makers.push(Maker { hotkey, name });
        }
        Ok(())
    }

    /// The former files of an adopted task that had been kept. They would stay for a year, even after the task's deletion.
    async fn delete_kept_copies(&self, plan: &Plan) -> PortResult<()> {
        let mut former: Vec<BlobKey> =
            plan.objects.iter().flat_map(|object| blobs_beside(&object.blob)).collect();
        former.extend(plan.picture.clone().map(BlobKey));
        former.retain(|blob| blob.0.starts_with(sn17_core::keeping::FOLDER));
        self.delete_blobs(&former).await
    }
}
