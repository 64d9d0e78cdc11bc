//! Saves the best rejected result of a failed row as `NAME.rejected.glb`, because the result was paid for.
//!
//! The file is not among the job's files, so no later run renames it, moves it, or takes it for the row's object. A failure to
//! save it never stops the run.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use sn17_environment::file::{TextFile, WRITTEN_BYTES_MAX};
use sn17_program::terminal::printable;
use sn17_teams::model::asset::Status;
use sn17_teams::model::batch::responses::RowAction;
use sn17_teams::model::file_name::folded;
use sn17_wire::v1::{RefusedResult, TaskReply};
use tokio::time::Instant;

use super::folder::hash;
use super::item::{Item, State};
use super::rejection_state::{Progress, Rejection};
use super::rounds::SOURCE_MESH_GRACE;
use super::run::ListRun;
use super::save::is_outage;
use crate::api::is_open;
use crate::download::{Download, best_refused};
use crate::file_name::TakenNames;
use crate::rejected::{self, SOURCE_MESH_WITHIN};
use crate::warnings;
use crate::wording::counted;

/// The pause between two reads of a task whose source mesh is pending, while other rows keep the run going.
const RETRY_EVERY: Duration = Duration::from_secs(30);
/// The same pause once all rows have ended.
const FINAL_RETRY_EVERY: Duration = Duration::from_secs(2);

impl Item {
    /// The row's latest task, if that task may have failed with rejected results.
    fn failed_task(&self) -> Option<&str> {
        let Some(link) = &self.link else { return self.job.task.as_deref() };
        let asset = link.body.as_ref().filter(|asset| asset.status == Status::Failed)?;
        let version = asset.versions.iter().rfind(|version| version.status == Status::Failed)?;
        (link.action != Some(RowAction::Invalid)).then_some(&version.task)
    }

    /// Whether the plan pays for the request of a failed task again.
    fn is_retried(&self) -> bool {
        self.state == State::ToMake
            && self.link.as_ref().is_none_or(|link| link.action == Some(RowAction::Retry))
    }

    /// When to read the task whose rejected result is still to be saved.
    const fn rejection_due_at(&self) -> Option<Instant> {
        match &self.rejection {
            Some(Rejection { progress: Progress::Pending(due_at), .. }) => Some(*due_at),
            Some(_) | None => None,
        }
    }

    fn has_usable_rejection(&self) -> bool {
        let progress = self.rejection.as_ref().map(|rejection| &rejection.progress);
        matches!(self.state, State::Failed(_))
            && matches!(progress, Some(Progress::Saved(_) | Progress::Unsaved(_)))
    }
}

impl ListRun<'_> {
    /// Offers `--refused` before the user pays for retries. A task may have failed after the previous run was stopped, so its
    /// result is saved now, unless an earlier run has saved the result and the user has deleted the file.
    pub(super) async fn note_retried_rejections(&mut self) -> anyhow::Result<()> {
        let mut count = 0;
        for place in 0..self.items.len() {
            let item = &self.items[place];
            let Some(id) = item.failed_task().filter(|_| item.is_retried()) else { continue };
            let Some(task) = self.api.task_if_any(id).await? else { continue };
            let Some(best) = only_rejected(&task).filter(|best| rejected::is_valid_object(best)) else {
                continue;
            };
            count += 1;
            if self.recorded_name(&record_name(item, &task, best)).is_none() {
                self.items[place].rejection = Some(Rejection::pending(&task.id));
            }
        }
        if count > 0 {
            let rows = counted(count, "row");
            self.notes.push(format!(
                "retried because of rejected results: {rows}; --refused accepts those results at no cost"
            ));
        }
        Ok(())
    }

    /// The number of failed rows that `--refused` would finish.
    pub(crate) fn rejected_rows(&self) -> usize {
        self.items.iter().filter(|item| item.has_usable_rejection()).count()
    }

    /// Puts the free way to finish rejected rows before the advice to retry, which costs money.
    pub(crate) fn advice_after_failures(&self, retry: &str) -> String {
        match self.rejected_rows() {
            0 => retry.to_owned(),
            count => format!(
                "--refused accepts the rejected results of {} at no cost; otherwise, {retry}",
                counted(count, "row")
            ),
        }
    }

    /// Saves the results that are ready, without waiting for the others.
    pub(super) async fn save_rejected_results(&mut self) {
        self.note_new_failures();
        self.try_pending_rejections(Instant::now()).await;
    }

    /// Waits for all late source meshes together.
    pub(super) async fn finish_rejected_results(&mut self) {
        let patience = if self.settings.skips_open { SOURCE_MESH_GRACE } else { SOURCE_MESH_WITHIN };
        let begun = Instant::now();
        self.note_new_failures();
        loop {
            self.try_pending_rejections(Instant::now() + RETRY_EVERY).await;
            if self.items.iter().all(|item| item.rejection_due_at().is_none()) || begun.elapsed() >= patience
            {
                break;
            }
            self.pace.tell("waiting for the source meshes of rejected results".to_owned());
            tokio::time::sleep(FINAL_RETRY_EVERY).await;
        }
        let late = rejected::unsaved_remark(&anyhow::anyhow!("its file has not arrived"));
        for item in self.items.iter_mut().filter(|item| item.rejection_due_at().is_some()) {
            if let Some(rejection) = &mut item.rejection {
                rejection.progress = Progress::Unsaved(late.clone());
            }
        }
    }

    async fn try_pending_rejections(&mut self, due_by: Instant) {
        for place in 0..self.items.len() {
            let item = &self.items[place];
            let is_due = item.rejection_due_at().is_some_and(|due_at| due_at <= due_by);
            let Some(task) =
                item.rejection.as_ref().filter(|_| is_due).map(|rejection| rejection.task.clone())
            else {
                continue;
            };
            let progress = match self.save_rejected(place, &task).await {
                Ok(progress) => progress,
                Err(error) if is_outage(&error) => return,
                Err(error) => Progress::Unsaved(rejected::unsaved_remark(&error)),
            };
            self.items[place].rejection = Some(Rejection { task, progress });
        }
    }

    fn note_new_failures(&mut self) {
        if self.settings.takes_refused {
            return;
        }
        for item in &mut self.items {
            let has_failed = matches!(item.state, State::Failed(_)) && !item.file.is_empty();
            let known = item.rejection.as_ref().map(|rejection| rejection.task.as_str());
            if let Some(task) = item.failed_task().filter(|task| has_failed && known != Some(task)) {
                item.rejection = Some(Rejection::pending(task));
            }
        }
    }

    async fn save_rejected(&self, place: usize, id: &str) -> anyhow::Result<Progress> {
        let item = &self.items[place];
        let Some(task) = self.api.task_if_any(id).await? else { return Ok(Progress::Absent) };
        let Some(best) = only_rejected(&task) else { return Ok(Progress::Absent) };
        if !rejected::is_valid_object(best) {
            return Ok(Progress::Invalid);
        }
        let record = record_name(item, &task, best);
        if let Some(name) = self.recorded_name(&record).filter(|name| self.folder.has(name)) {
            return Ok(Progress::Saved(name));
        }
        let download = Download { api: self.api, task: &task, format: item.format, original_within: None };
        // A mesh that is rebuilt from splats must not stand in for a source mesh that is only late.
        if download.awaits_source_mesh(&best.hotkey) {
            return Ok(Progress::Pending(Instant::now() + RETRY_EVERY));
        }
        let _saving = Arc::clone(&self.settings.saving).lock_owned().await;
        let name = self.free_rejected_name(item)?;
        let files = download.refused(best, Some(Path::new(&name))).await?;
        // The record goes first and the main file last, so a kill cannot make the next run save a second copy.
        self.folder.write_own(&record, &serde_json::to_vec(&name)?)?;
        for (path, bytes) in &files.beside {
            self.folder.write_new(path, bytes)?;
        }
        self.folder.write_new(Path::new(&name), &files.main)?;
        eprintln!("{}", printable(&format!("{}: {}", item.title, rejected::saved_remark(&name))));
        for warning in &files.warnings {
            eprintln!("{}", warnings::line(&format!("{name}: {}", warning.message)));
        }
        Ok(Progress::Saved(name))
    }

    /// A name that neither a file nor a row has. An earlier rejected result was paid for too.
    fn free_rejected_name(&self, item: &Item) -> anyhow::Result<String> {
        let mut taken = TakenNames::default();
        taken.read(&self.folder.path)?;
        let ending = item.format.ending();
        let is_free = |name: &String| {
            let stem = name.rsplit_once('.').map_or("", |(stem, _)| stem);
            taken.is_free(stem, ending) && self.items.iter().all(|row| folded(&row.file) != folded(name))
        };
        let names = rejected::file_names(Path::new(&item.file), ending);
        names.map(|name| name.to_string_lossy().into_owned()).find(is_free).context("no file name is free")
    }

    fn recorded_name(&self, record: &str) -> Option<String> {
        TextFile::read(&self.folder.own().join(record), WRITTEN_BYTES_MAX).and_then(|text| text.json()).ok()
    }
}

/// The best rejected result of a task that has ended without an accepted result.
fn only_rejected(task: &TaskReply) -> Option<&RefusedResult> {
    best_refused(task).filter(|_| task.results.is_empty() && !is_open(task))
}

/// The journal's file that has the name under which a result was saved in the row's format.
fn record_name(item: &Item, task: &TaskReply, result: &RefusedResult) -> String {
    let identity = format!("{} {} {}", task.id, result.hotkey, item.format.description());
    format!("{}.rejected", hash(identity.as_bytes()))
}
