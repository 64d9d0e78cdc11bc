//! Fetches the object of a row whose task has ended, and writes its files.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use sn17_domain::mesh_export::MESH_INCOMPLETE;
use sn17_picture::Picture;
use sn17_wire::v1::{Original, Pictures, TaskReply, Warning};
use tokio::time::Instant;

use super::batch::Batch;
use super::folder::Folder;
use super::item::{Seen, State};
use super::journal::{Choice, Object, SavedFile};
use super::sheet::THUMBNAIL_PX;
use crate::api::error::CallError;
use crate::download::{self, ORIGINAL_WITHIN, SourceMesh, best_refused};
use crate::file_name::TakenNames;
use crate::mesh::Files;
use crate::{warnings, wording};

/// The result that is saved, accepted or refused.
struct Pick<'a> {
    hotkey: &'a str,
    spz: &'a str,
    original: Option<&'a Original>,
    pictures: Option<&'a Pictures>,
    object: Object,
}

impl<'a> Pick<'a> {
    fn of(task: &'a TaskReply) -> Option<Self> {
        let object = |hotkey: &str, score, is_synthetic, note| Object {
            maker: wording::maker(task, hotkey),
            score,
            is_synthetic,
            seed: task.seeds.get(hotkey).copied().or(task.seed),
            note,
            choice: Choice::of(task),
        };
        if let Some(best) = task.results.first() {
            return Some(Self {
                hotkey: &best.hotkey,
                spz: &best.splats.as_ref()?.spz,
                original: task.originals.get(&best.hotkey),
                pictures: Some(&best.pictures),
                object: object(&best.hotkey, Some(best.score), best.synthetic, String::new()),
            });
        }
        let best = best_refused(task)?;
        Some(Self {
            hotkey: &best.hotkey,
            spz: &best.file,
            original: best.original.as_ref(),
            pictures: best.pictures.as_ref(),
            object: object(&best.hotkey, best.score, best.synthetic, format!("REFUSED: {}", best.reason)),
        })
    }
}

impl Batch<'_> {
    /// Returns the row's new state, which is still open while the generator's own mesh is on its way. An error is one of the
    /// network or the disk, and so not this row's alone.
    pub(super) async fn save(&mut self, place: usize, task: &TaskReply) -> anyhow::Result<State> {
        let mut pick = Pick::of(task).with_context(|| format!("task {} names no file", task.id))?;
        pick.original = pick.original.filter(|_| self.format.is_mesh());
        let item = &mut self.items[place];
        // A choice has confirmed the saved result, or returned to an earlier one.
        if let Some(file) = item.saved_file(&pick.object.choice, &self.format.description(), &self.folder) {
            pick.object.note.clone_from(&file.note);
            item.file = file.name.clone();
            item.job.object = Some(pick.object);
            item.job.write(&self.folder)?;
            return Ok(State::Saved);
        }
        if pick.original.is_some_and(|original| !original.ready) {
            let patience = if self.settings.waits { Duration::MAX } else { ORIGINAL_WITHIN };
            if item.awaits_original_since.get_or_insert_with(Instant::now).elapsed() < patience {
                item.seen = Seen::AwaitingMesh;
                return Ok(State::Open);
            }
        }
        // The name may be that of another result, or the user may have saved something under it since the run began.
        if is_taken(&self.folder, &item.file)? {
            self.names.read(&self.folder.path)?;
            item.file = self.names.take(&item.stem, self.format.ending());
        }
        let name = item.file.clone();
        let _saving = Arc::clone(&self.settings.saving).lock_owned().await;
        // A file that the network has lost gives 500, and must not hold up the other rows.
        let is_lost = |error: &anyhow::Error| CallError::of(error).is_some_and(|call| call.is("internal"));
        let files = match self.fetch(task, &pick, &name).await {
            Ok(files) => files,
            Err(error) if CallError::may_pass(&error) && !is_lost(&error) => return Err(error),
            Err(error) => return Ok(State::Failed(format!("it is made, but cannot be saved: {error:#}"))),
        };
        if pick.object.note.is_empty() {
            pick.object.note = files.note.unwrap_or_default();
        }
        self.note_file(place, pick.object, files.warnings)?;
        if let Some(jpeg) = self.thumbnail(pick.pictures).await {
            self.folder.write_own(&self.items[place].job.thumbnail(), &jpeg)?;
        }
        for (companion, bytes) in &files.beside {
            self.folder.write_new(companion, bytes)?;
        }
        // Last, since the next run takes it as the sign that all is there.
        self.folder.write_new(Path::new(&name), &files.main)?;
        Ok(State::Saved)
    }

    async fn fetch(&self, task: &TaskReply, pick: &Pick<'_>, name: &str) -> anyhow::Result<Files> {
        let source = match pick.original.filter(|original| original.ready) {
            Some(original) => SourceMesh::Downloaded(self.api.source_mesh(&original.glb).await?),
            None => SourceMesh::not_downloaded(task, pick.hotkey),
        };
        let object = download::Object { hotkey: pick.hotkey, spz: pick.spz, source };
        let mut files = download::export(self.api, self.format, object, Some(Path::new(name))).await?;
        // Scripts for 0.6.0 read these two cases from the `note` column.
        let incomplete = files.warnings.iter().find(|warning| warning.code == MESH_INCOMPLETE);
        files.note = incomplete.map(|warning| warnings::line(&warning.message));
        if pick.original.is_some_and(|original| !original.ready) {
            files.note =
                Some("made of the splats, since the generator's own mesh has not arrived".to_owned());
        }
        Ok(files)
    }

    /// An object is saved even if its picture cannot be had.
    async fn thumbnail(&self, pictures: Option<&Pictures>) -> Option<Vec<u8>> {
        let png = self.api.file(&pictures?.front).await.ok()?;
        Picture::new(&png).ok()?.on_white(THUMBNAIL_PX, THUMBNAIL_PX).ok()
    }

    fn note_file(&mut self, place: usize, object: Object, warnings: Vec<Warning>) -> anyhow::Result<()> {
        let name = self.items[place].file.clone();
        // A job whose file of this name was deleted must not take the new one for its own.
        for job in self.items.iter_mut().map(|item| &mut item.job).chain(&mut self.rowless) {
            if let Some(stale) = job.files.iter().position(|file| file.name == name) {
                job.files.remove(stale);
                job.write(&self.folder)?;
            }
        }
        let item = &mut self.items[place];
        item.job.files.push(SavedFile {
            name,
            stem: item.stem.clone(),
            format: self.format.description(),
            overruling: object.choice.overruling.clone(),
            note: object.note.clone(),
            warnings,
        });
        item.job.object = Some(object);
        item.job.has_failed = false;
        item.job.write(&self.folder)
    }
}

/// Whether a file of this name, or one of an OBJ's companions, exists.
fn is_taken(folder: &Folder, name: &str) -> anyhow::Result<bool> {
    let Some(stem) = name.strip_suffix(".obj") else { return Ok(folder.has(name)) };
    let mut present = TakenNames::default();
    present.read(&folder.path)?;
    Ok(!present.is_free(stem, "obj"))
}
