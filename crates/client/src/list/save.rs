//! Fetches the object of a row whose task has ended, and writes its files.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use sn17_picture::Picture;
use sn17_program::terminal::printable;
use sn17_teams::model::mesh_export::MESH_INCOMPLETE;
use sn17_wire::v1::{Original, Pictures, TaskReply, Warning};
use tokio::time::Instant;

use super::folder::hash;
use super::item::{Item, Seen, State};
use super::journal::{Choice, Object, SavedFile};
use super::previous::{self, Moved};
use super::run::ListRun;
use super::sheet::THUMBNAIL_PX;
use crate::api::error::CallError;
use crate::download::{self, ORIGINAL_WITHIN, SourceMesh, best_refused};
use crate::mesh::Files;
use crate::{warnings, wording};

/// The start of the note for a rejected result.
const REFUSED: &str = "REFUSED: ";
/// The code of the warning that a row's file in another format, or a shared file, has an earlier version.
pub(super) const FILE_OUTDATED: &str = "file_outdated";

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
            task: task.id.clone(),
            maker: wording::maker(task, hotkey),
            score,
            is_synthetic,
            seed: warnings::used_seed(task, hotkey),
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
            object: object(&best.hotkey, best.score, best.synthetic, format!("{REFUSED}{}", best.reason)),
        })
    }
}

/// The record of a file with this result, before the file is exported.
fn record_of(item: &Item, pick: &Pick<'_>) -> SavedFile {
    let version = item.link.as_ref().and_then(|link| link.version_with(&pick.object.task));
    SavedFile {
        name: item.file.clone(),
        stem: item.stem.clone(),
        format: item.format.description(),
        overruling: pick.object.choice.overruling.clone(),
        task: pick.object.task.clone(),
        hotkey: Some(pick.hotkey.to_owned()),
        version: version.map(|version| version.number),
        ..SavedFile::default()
    }
}

fn has_same_content(saved: &SavedFile, wanted: &SavedFile) -> bool {
    let is_same_result = if saved.hotkey.is_some() {
        saved.hotkey == wanted.hotkey
    } else {
        saved.overruling == wanted.overruling
    };
    is_same_result
        && (&saved.name, &saved.task, &saved.format) == (&wanted.name, &wanted.task, &wanted.format)
}

/// Whether a row's new file takes the place of one of the row's files. Files in other formats stay.
fn replaces(new: &SavedFile, old: &SavedFile, extension: &str) -> bool {
    // Files without hashes may be numbered, one for each result, and an engine may use any of them.
    let is_same_result =
        (&old.task, &old.overruling, &old.format) == (&new.task, &new.overruling, &new.format);
    let has_former_name = old.has_extension(extension) && (is_same_result || !old.hashes.is_empty());
    old.name == new.name || has_former_name
}

/// Whether a download's error concerns all rows. A file that the network has lost gives 500, and must not hold up the other rows.
pub(super) fn is_outage(error: &anyhow::Error) -> bool {
    let is_lost = CallError::of(error).is_some_and(|call| call.is("internal"));
    CallError::may_pass(error) && !is_lost
}

impl ListRun<'_> {
    /// Returns the row's new state, which stays open while the source mesh is pending. An error concerns the network or the disk,
    /// and so is not this row's alone.
    pub(super) async fn save(&mut self, place: usize, task: &TaskReply) -> anyhow::Result<State> {
        let mut pick = Pick::of(task).with_context(|| format!("task {} has no file", task.id))?;
        pick.original = pick.original.filter(|_| self.format.is_mesh());
        self.choose_file(place, &task.id);
        let item = &mut self.items[place];
        // A batch's download has no list, and so has not noted the asset yet.
        if let Some(link) = item.link.as_ref().filter(|link| link.action.is_none()) {
            item.job.asset = Some(link.id);
            if item.job.fingerprint.is_empty() {
                item.job.labels = item.wish.labels.clone();
            }
        }
        let mut record = record_of(item, &pick);
        // A vote has confirmed the saved result.
        let saved = item.job.files.iter_mut().find(|file| has_same_content(file, &record));
        if let Some(file) = saved.filter(|file| self.folder.has(&file.name)) {
            (file.overruling, file.hotkey, file.version) = (record.overruling, record.hotkey, record.version);
            if pick.object.note.is_empty() && !file.note.starts_with(REFUSED) {
                pick.object.note.clone_from(&file.note);
            }
            self.note_object(place, pick).await?;
            return Ok(State::Saved);
        }
        if pick.original.is_some_and(|original| !original.ready) {
            let patience = if self.settings.waits { Duration::MAX } else { ORIGINAL_WITHIN };
            if item.awaits_original_since.get_or_insert_with(Instant::now).elapsed() < patience {
                item.seen = Seen::AwaitingMesh;
                return Ok(State::Open);
            }
        }
        let _saving = Arc::clone(&self.settings.saving).lock_owned().await;
        let mut files = match self.fetch(task, &pick, &self.items[place]).await {
            Ok(files) => files,
            Err(error) if is_outage(&error) => return Err(error),
            Err(error) => {
                return Ok(State::Failed(format!(
                    "the object was generated, but cannot be saved: {error:#}"
                )));
            }
        };
        if pick.object.note.is_empty() {
            pick.object.note = files.note.take().unwrap_or_default();
        }
        record.requested_format = self.format.description();
        record.note.clone_from(&pick.object.note);
        record.warnings = std::mem::take(&mut files.warnings);
        self.warn_of_other_formats(place, &record);
        self.write_files(place, record, &files)?;
        self.note_object(place, pick).await?;
        Ok(State::Saved)
    }

    /// A kill at any step leaves the previous file in place or in `previous`, and the next run saves whatever is missing.
    fn write_files(&mut self, place: usize, mut record: SavedFile, files: &Files) -> anyhow::Result<()> {
        let companions =
            files.beside.iter().map(|(path, bytes)| (path.to_string_lossy().into_owned(), bytes));
        // The main file is last, because the next run takes that file as the sign that everything is there.
        let contents: Vec<(String, &Vec<u8>)> =
            companions.chain([(record.name.clone(), &files.main)]).collect();
        record.hashes = contents.iter().map(|(name, bytes)| (name.clone(), hash(bytes))).collect();

        let extension = self.format.ending();
        let own_files = &self.items[place].job.files;
        let mut outdated: Vec<SavedFile> =
            own_files.iter().filter(|old| replaces(&record, old, extension)).cloned().collect();
        let all_jobs = self.items.iter().map(|item| &item.job).chain(&self.rowless);
        outdated.extend(all_jobs.flat_map(|job| &job.files).filter(|old| old.name == record.name).cloned());
        for old in &outdated {
            let moved = previous::retire(&self.folder, old)?;
            self.tell_moved(moved);
        }
        for (name, hash) in &record.hashes {
            if self.folder.has(name) && !self.folder.holds(name, hash) {
                let moved = previous::move_untracked(&self.folder, name)?;
                self.tell_moved(Some(moved));
            }
        }
        let names: Vec<String> = outdated.into_iter().map(|old| old.name).collect();
        self.release_names(place, &names)?;
        let job = &mut self.items[place].job;
        job.files.retain(|old| !names.contains(&old.name));
        job.files.push(record);
        job.write(&self.folder)?;
        for (name, bytes) in contents.iter().filter(|(name, _)| !self.folder.has(name)) {
            self.folder.write_new(Path::new(name), bytes)?;
        }
        Ok(())
    }

    /// A run saves one format, so an engine that reads another format would silently keep the replaced object.
    fn warn_of_other_formats(&mut self, place: usize, new: &SavedFile) {
        for old in &self.items[place].job.files {
            let has_other_object = old.task != new.task || old.overruling != new.overruling;
            if has_other_object && !old.has_extension(self.format.ending()) && self.folder.has(&old.name) {
                let message = format!(
                    "{} still has the previous object; run the command again with that file's --format",
                    old.name
                );
                eprintln!("{}", warnings::line(&message));
                self.warnings.push(Warning::new(FILE_OUTDATED, message));
            }
        }
    }

    pub(super) fn tell_moved(&mut self, moved: Option<Moved>) {
        let Some(moved) = moved else { return };
        eprintln!("{}", printable(&moved.message()));
        self.warnings.extend(moved.warning());
    }

    /// Records what the reports say about the saved result.
    async fn note_object(&mut self, place: usize, pick: Pick<'_>) -> anyhow::Result<()> {
        let thumbnail = self.thumbnail(pick.pictures).await;
        let item = &mut self.items[place];
        item.is_outdated = false;
        item.awaits_original_since = None;
        item.job.has_failed &= item.job.task.as_ref() != Some(&pick.object.task);
        item.job.object = Some(pick.object);
        // An empty file replaces the previous version's image.
        self.folder.write_own(&item.job.thumbnail(), &thumbnail.unwrap_or_default())?;
        item.job.write(&self.folder)
    }

    async fn fetch(&self, task: &TaskReply, pick: &Pick<'_>, item: &Item) -> anyhow::Result<Files> {
        let source = match pick.original.filter(|original| original.ready) {
            Some(original) => SourceMesh::Downloaded(self.api.file(&original.glb).await?),
            None => SourceMesh::not_downloaded(task, pick.hotkey),
        };
        let object = download::Object { hotkey: pick.hotkey, spz: pick.spz, source };
        let mut files = download::export(self.api, item.format, object, Some(Path::new(&item.file))).await?;
        // These two cases concern the file itself, so the `note` column shows them too.
        let incomplete = files.warnings.iter().find(|warning| warning.code == MESH_INCOMPLETE);
        files.note = incomplete.map(|warning| warnings::line(&warning.message));
        if pick.original.is_some_and(|original| !original.ready) {
            files.note = Some("rebuilt from the splats, because the source mesh has not arrived".to_owned());
        }
        Ok(files)
    }

    /// An object is saved even if its picture cannot be had.
    async fn thumbnail(&self, pictures: Option<&Pictures>) -> Option<Vec<u8>> {
        let png = self.api.file(&pictures?.front).await.ok()?;
        Picture::new(&png).ok()?.on_white(THUMBNAIL_PX, THUMBNAIL_PX).ok()
    }
}
