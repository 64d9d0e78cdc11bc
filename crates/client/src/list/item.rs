//! A row with its job, and how far it is in this run.

use std::borrow::Cow;
use std::collections::BTreeMap;

use sn17_teams::model::batch::responses::AssetBody;
use sn17_teams::model::file_name::{stem_of_name, stem_of_prompt};
use sn17_wire::labels::Labels;
use sn17_wire::v1::{Cost, Status, TaskReply, Warning};
use tokio::time::Instant;

use super::batch_state::AssetLink;
use super::folder::Folder;
use super::journal::{Job, Object, SavedFile};
use super::receipts::Receipts;
use super::rejection_state::Rejection;
use super::row::{Locate, Row, Wish};
use super::source::list_tag;
use crate::api::{blocked, is_open};
use crate::saved::Saved;
use crate::warnings::{INPUT_IGNORED, may_grow};
use crate::wording;

#[derive(Debug, PartialEq, Eq)]
pub(super) enum State {
    /// It needs a task: its first, or another after a failure in an earlier run.
    ToMake,
    /// It has a task, whose object is still to come or to be fetched.
    Open,
    Saved,
    /// This run does no more about it, for this reason.
    Failed(String),
}

impl State {
    pub(super) const fn has_ended(&self) -> bool {
        matches!(self, Self::Saved | Self::Failed(_))
    }

    pub(super) const fn word(&self) -> &'static str {
        match self {
            Self::ToMake => "to make",
            Self::Open => "open",
            Self::Saved => "saved",
            Self::Failed(_) => "failed",
        }
    }
}

/// The state of an open row's task when it was last polled.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Seen {
    /// The task is being made, or waits for its turn.
    Moving,
    /// No miner can work on the task, for this reason.
    Blocked(String),
    /// The task has ended, but its source mesh is not ready.
    AwaitingMesh,
    Ended,
}

impl Seen {
    /// Whether later tasks can overtake this task for an unlimited time.
    pub(super) const fn is_stalled(&self) -> bool {
        matches!(self, Self::Blocked(_) | Self::AwaitingMesh)
    }
}

#[derive(Debug)]
pub(super) struct Item {
    pub(super) line: usize,
    pub(super) title: String,
    /// Its prompt or picture, for people.
    pub(super) subject: String,
    pub(super) stem: String,
    /// The name that its file has or will have.
    pub(super) file: String,
    /// Includes the row's own mesh settings.
    pub(super) format: Saved,
    /// Empty if the row is wrong, or if a batch is downloaded without its list.
    pub(super) wish: Wish,
    pub(super) job: Job,
    /// `None` outside a batch.
    pub(super) link: Option<AssetLink>,
    pub(super) state: State,
    /// Whether the saved file's task must be read again, because of a vote or a new name.
    pub(super) is_outdated: bool,
    /// Whether no miner had its task when that was last seen.
    pub(super) is_queued: bool,
    pub(super) seen: Seen,
    /// The round in which its task was last polled; 0 if none has polled it.
    pub(super) polled_in: u64,
    /// Since when only the generator's own mesh is missing.
    pub(super) awaits_original_since: Option<Instant>,
    /// Whether this run has read its task with no source mesh pending.
    pub(super) has_current_warnings: bool,
    /// `None` unless a task of the row has failed.
    pub(super) rejection: Option<Rejection>,
    /// Set if the row has both a prompt and an image.
    ignored_prompt: Option<Warning>,
}

impl Item {
    pub(super) fn new(row: &Row, common_tags: &[String], locate: Locate<'_>, format: Saved) -> Self {
        let wish = row.wish(common_tags, locate);
        let state = wish
            .as_ref()
            .map_or_else(|error| State::Failed(sn17_program::failure::describe(error)), |_| State::ToMake);
        let wish = wish.unwrap_or_default();
        let has_both = !row.prompt.is_empty() && !row.image.as_os_str().is_empty();
        Self {
            title: row.title(),
            subject: row.subject(),
            stem: row.stem(),
            state,
            ignored_prompt: has_both
                .then(|| Warning::new(INPUT_IGNORED, "the prompt is ignored because the row has an image")),
            ..Self::blank(row.line, format.with_mesh(wish.mesh), wish)
        }
    }

    /// The row for an asset whose list is not at hand.
    pub(super) fn of_asset(asset: &AssetBody, batch_name: &str, format: Saved) -> Self {
        let labels = Labels { name: Some(asset.name.clone()), tags: vec![list_tag(batch_name)] };
        let version = asset.current_version().or(asset.versions.last());
        Self {
            title: asset.name.clone(),
            subject: version.and_then(|version| version.prompt.clone()).unwrap_or_default(),
            // The server's text must not become a path.
            stem: stem_of_name(&asset.file),
            ..Self::blank(
                asset.position as usize,
                format.with_mesh(asset.mesh),
                Wish { labels, ..Wish::default() },
            )
        }
    }

    fn blank(line: usize, format: Saved, wish: Wish) -> Self {
        Self {
            line,
            title: String::new(),
            subject: String::new(),
            stem: String::new(),
            file: String::new(),
            format,
            job: Job::new(wish.fingerprint.clone(), line),
            wish,
            link: None,
            state: State::Open,
            is_outdated: false,
            is_queued: false,
            seen: Seen::Moving,
            polled_in: 0,
            awaits_original_since: None,
            has_current_warnings: false,
            rejection: None,
            ignored_prompt: None,
        }
    }

    pub(super) const fn is_valid(&self) -> bool {
        self.link.is_some() || !self.wish.fingerprint.is_empty()
    }

    pub(super) fn awaits_submission(&self) -> bool {
        self.link.as_ref().is_some_and(AssetLink::is_pending)
    }

    /// What is known about the saved result. The job of an unsaved row may still describe an earlier version.
    pub(super) fn object(&self) -> Option<&Object> {
        self.job.object.as_ref().filter(|_| self.state == State::Saved)
    }

    /// The task of the saved file, or else the row's latest task.
    pub(super) fn task(&self) -> Option<&str> {
        let saved = self.object().map(|object| object.task.as_str());
        saved.or_else(|| self.link.as_ref()?.latest_task()).or(self.job.task.as_deref())
    }

    /// The cost of all the row's versions and attempts.
    pub(super) fn cost(&self) -> Cost {
        let asset = self.link.as_ref().and_then(|link| link.body.as_ref());
        asset.map_or_else(|| self.job.total_cost(), |asset| asset.cost)
    }

    /// Records the latest state of the row's task.
    pub(super) fn observe(&mut self, task: &TaskReply) {
        self.is_queued = task.status == Status::Queued;
        self.job.cost = task.cost.unwrap_or_default();
        self.job.warnings.update(task);
        self.has_current_warnings = !may_grow(task);
        self.seen = match blocked(task) {
            _ if !is_open(task) => Seen::Ended,
            Some(waiting) => Seen::Blocked(crate::obstacle::explain(waiting)),
            None => Seen::Moving,
        };
    }

    /// Why it has failed, or what there is to say about its object.
    pub(super) fn note(&self) -> Cow<'_, str> {
        if let State::Failed(reason) = &self.state {
            let remark = self.rejection.as_ref().and_then(Rejection::remark);
            return remark.map_or_else(|| reason.into(), |remark| format!("{reason}; {remark}").into());
        }
        self.object().map_or("", |object| &object.note).into()
    }

    /// The warnings about the row, its task and its saved file.
    pub(super) fn warnings(&self) -> Vec<Warning> {
        let mut all = Vec::from_iter(self.ignored_prompt.clone());
        all.extend(self.link.as_ref().and_then(AssetLink::conflicts));
        all.extend_from_slice(&self.job.warnings.request);
        all.extend_from_slice(&self.job.warnings.network);
        if self.state == State::Saved
            && let Some(file) = self.job.files.iter().find(|file| file.name == self.file)
        {
            all.extend_from_slice(&file.warnings);
            all.extend(self.link.as_ref().and_then(|link| link.warning(&file.task)));
        }
        all
    }

    /// Whose choice its object is, or that it is too close to call.
    pub(super) fn choice(&self) -> &str {
        self.object().map_or("", |object| &object.choice.label)
    }

    /// The existing file that has this task's last known result in the row's format.
    pub(super) fn file_of(&self, task: &str, folder: &Folder) -> Option<&SavedFile> {
        let object = self.job.object.as_ref().filter(|object| object.task == task)?;
        let format = self.format.description();
        let mut of_task = self.job.files.iter().filter(|file| file.task == task && file.format == format);
        of_task.rfind(|file| file.overruling == object.choice.overruling && folder.has(&file.name))
    }

    /// The existing file whose name the row keeps. A journal may list several numbered files for one row.
    pub(super) fn own_file(&self, folder: &Folder) -> Option<&SavedFile> {
        let extension = self.format.ending();
        let plain_name = format!("{}.{extension}", self.stem);
        let existing = self
            .latest_file(folder)
            .into_iter()
            .chain(self.job.files.iter().rev())
            .filter(|file| folder.has(&file.name));
        let with_name = existing.filter(|file| {
            file.name == plain_name || (file.stem == self.stem && file.has_extension(extension))
        });
        with_name.min_by_key(|file| file.name != plain_name)
    }

    /// The row's file that the journal lists without hashes, even if it is deleted or has another format. `None` once a file
    /// with hashes is saved for the row, or if keeping the name would displace a file of the user's.
    pub(super) fn legacy_file(&self, folder: &Folder) -> Option<&SavedFile> {
        if self.job.files.iter().any(|file| !file.hashes.is_empty()) {
            return None;
        }
        let with_stem = self.job.files.iter().rev().filter(|file| file.stem == self.stem);
        let file = with_stem.min_by_key(|file| file.is_numbered())?;
        let (stem, _) = file.name.rsplit_once('.')?;
        let next_name = format!("{stem}.{}", self.format.ending());
        let is_taken = folder.has(&next_name) && !self.has_written(&next_name);
        (!is_taken).then_some(file)
    }

    /// The existing file with the result that was saved last.
    pub(super) fn latest_file(&self, folder: &Folder) -> Option<&SavedFile> {
        self.file_of(&self.job.object.as_ref()?.task, folder)
    }

    /// A journal may list files that were saved without the row's mesh settings. The user may have edited them, so they count
    /// as having those settings until the settings change. Returns whether the row has such a file.
    pub(super) fn keep_unscaled_files(&mut self, common: Saved) -> bool {
        let common = common.description();
        let own = self.format.description();
        if self.job.asset.is_some() || common == own {
            return false;
        }
        let mut has_file = false;
        for file in &mut self.job.files {
            if file.hashes.is_empty() && file.requested_format.is_empty() && file.format == common {
                file.format.clone_from(&own);
                file.requested_format.clone_from(&common);
                has_file = true;
            }
        }
        has_file
    }

    pub(super) fn has_written(&self, name: &str) -> bool {
        self.job.files.iter().any(|file| file.name == name)
    }

    pub(super) fn score(&self) -> Option<String> {
        let object = self.object()?;
        Some(wording::score(object.score?, object.is_synthetic))
    }
}

/// A job with an asset belongs to the list that has submitted the job.
fn is_free_for_list(job: &Job, list_tag: &str, receipts: &Receipts) -> bool {
    job.asset.is_none_or(|asset| job.is_of_list(list_tag) && !receipts.is_in_foreign_batch(asset))
}

/// Gives each row the job that requested the same object, wherever the row is now. Returns the jobs that have no row.
pub(super) fn pair(items: &mut [Item], jobs: Vec<Job>, list_tag: &str, receipts: &Receipts) -> Vec<Job> {
    let mut unpaired: BTreeMap<String, Vec<Job>> = BTreeMap::new();
    for job in jobs {
        unpaired.entry(job.fingerprint.clone()).or_default().push(job);
    }
    let mut left: Vec<&mut Item> = items.iter_mut().filter(|item| item.is_valid()).collect();
    // Rows with the same prompt keep their own objects by their names. The remaining rows have been renamed.
    for is_renamed in [false, true] {
        left.retain_mut(|item| {
            let Some(jobs) = unpaired.get_mut(&item.wish.fingerprint) else {
                return true;
            };
            // Another list's asset must keep its file.
            let fits = |job: &Job| {
                (is_renamed || job.labels.name == item.wish.labels.name)
                    && is_free_for_list(job, list_tag, receipts)
            };
            let Some(place) = jobs.iter().position(fits) else {
                return true;
            };
            item.job = jobs.remove(place);
            if is_renamed && !item.job.is_of_list(list_tag) {
                item.job.files.clear();
            }
            false
        });
    }
    unpaired.retain(|_, jobs| !jobs.is_empty());
    if !unpaired.is_empty() {
        for item in left {
            pair_as_marked_line(item, &mut unpaired);
        }
    }
    let rowless: Vec<Job> = unpaired.into_values().flatten().collect();
    inherit_files(items, &rowless, list_tag);
    for item in items.iter_mut().filter(|item| item.job.asset.is_none()) {
        // A saved file may have the row's name in lower case, and an engine may refer to that file.
        let slug = stem_of_prompt(&item.title);
        if item.job.files.iter().any(|file| file.stem == slug) {
            item.stem = slug;
        }
    }
    rowless
}

/// A stored job's prompt may include the line's check box or bullet. The row keeps the object that was paid for.
fn pair_as_marked_line(item: &mut Item, unpaired: &mut BTreeMap<String, Vec<Job>>) {
    let Some(prompt) = item.wish.prompt.as_ref().filter(|_| item.wish.labels.name.is_none()) else { return };
    for line in sn17_lists::marked_lines(prompt) {
        let Some(jobs) = unpaired.get_mut(&item.wish.fingerprint_of(line.as_bytes())) else { continue };
        if let Some(place) = jobs.iter().position(|job| job.asset.is_none() && job.task.is_some()) {
            item.job = jobs.remove(place);
            item.stem = stem_of_prompt(&line);
            return;
        }
    }
}

/// Outside a batch, an edited row has a new job, which takes over the files of the row's previous job.
pub(super) fn inherit_files(items: &mut [Item], rowless: &[Job], list_tag: &str) {
    let mut former: Vec<&Job> = rowless
        .iter()
        .filter(|job| job.asset.is_none() && !job.files.is_empty() && job.is_of_list(list_tag))
        .collect();
    // An id begins with its task's time.
    former.sort_by_key(|job| &job.task);
    let mut by_name: BTreeMap<&String, Vec<&Job>> = BTreeMap::new();
    for job in former {
        if let Some(name) = &job.labels.name {
            by_name.entry(name).or_default().push(job);
        }
    }
    for item in items.iter_mut().filter(|item| item.is_valid() && item.job.asset.is_none()) {
        let jobs = item.wish.labels.name.as_ref().and_then(|name| by_name.remove(name)).unwrap_or_default();
        if let Some(latest) = jobs.last().filter(|_| item.job.files.is_empty()) {
            item.job.files.clone_from(&latest.files);
        }
        // A journal may list a correction as `chair-2`. The row takes `chair` back from its earlier job.
        for file in jobs.iter().flat_map(|job| &job.files) {
            if !file.is_numbered() && !item.has_written(&file.name) {
                item.job.files.insert(0, file.clone());
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn item((name, prompt): (&str, &str)) -> Item {
        let row = Row { name: name.into(), prompt: prompt.into(), ..Row::default() };
        Item::new(&row, &[], &|file| Ok(file.to_owned()), Saved::splats(sn17_splat::Export::Ply))
    }

    #[test]
    fn rows_keep_their_tasks_when_others_are_added_moved_renamed_or_edited() {
        let before = [("a", "a rock"), ("b", "a rock"), ("c", "a pot"), ("d", "a cup")].map(item);
        let jobs = before.map(|Item { mut job, wish, title, .. }| {
            job.labels = wish.labels;
            job.task = Some(title);
            job
        });
        let mut after =
            [("new", "a rock"), ("d", "a red cup"), ("b", "a rock"), ("pot", "a pot"), ("a", "a rock")]
                .map(item);
        let left = pair(&mut after, jobs.into(), "", &Receipts::default());
        let tasks = after.map(|item| item.job.task.unwrap_or_default());
        assert_eq!(tasks, ["", "", "b", "c", "a"]);
        assert_eq!(left.into_iter().filter_map(|job| job.task).collect::<Vec<_>>(), ["d"]);
    }
}
