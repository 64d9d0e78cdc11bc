//! A row with its job, and how far it is in this run.

use std::collections::BTreeMap;

use sn17_wire::v1::{Status, TaskReply, Warning};
use tokio::time::Instant;

use super::folder::Folder;
use super::journal::{Choice, Job, SavedFile};
use super::row::{Cells, Locate, Wish};
use crate::api::{blocked, is_open};
use crate::file_name::stem_of;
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
    /// Empty if the row is wrong.
    pub(super) wish: Wish,
    pub(super) job: Job,
    pub(super) state: State,
    /// Whether no miner had its task when that was last seen.
    pub(super) is_queued: bool,
    pub(super) seen: Seen,
    /// The round in which its task was last polled; 0 if none has polled it.
    pub(super) polled_in: u64,
    /// Since when only the generator's own mesh is missing.
    pub(super) awaits_original_since: Option<Instant>,
    /// Whether this run has read its task with no source mesh pending.
    pub(super) has_current_warnings: bool,
    /// Set if the row has both a prompt and an image.
    ignored_prompt: Option<Warning>,
}

impl Item {
    pub(super) fn new(cells: &Cells, common_tags: &[String], locate: Locate<'_>) -> Self {
        let wish = cells.wish(common_tags, locate);
        let state = wish.as_ref().map_or_else(|error| State::Failed(format!("{error:#}")), |_| State::ToMake);
        let wish = wish.unwrap_or_default();
        let title = cells.title();
        let has_both = !cells.prompt.is_empty() && !cells.image.as_os_str().is_empty();
        Self {
            line: cells.line,
            stem: stem_of(&title),
            title,
            subject: cells.subject(),
            file: String::new(),
            job: Job::new(wish.fingerprint.clone(), cells.line),
            wish,
            state,
            is_queued: false,
            seen: Seen::Moving,
            polled_in: 0,
            awaits_original_since: None,
            has_current_warnings: false,
            ignored_prompt: has_both
                .then(|| Warning::new(INPUT_IGNORED, "the prompt is ignored because the row has an image")),
        }
    }

    /// Records the latest state of the row's task.
    pub(super) fn observe(&mut self, task: &TaskReply) {
        self.is_queued = task.status == Status::Queued;
        self.job.cost = task.cost.unwrap_or_default();
        self.job.warnings.update(task);
        self.has_current_warnings = !may_grow(task);
        self.seen = match blocked(task) {
            _ if !is_open(task) => Seen::Ended,
            Some(waiting) => Seen::Blocked(waiting.reason.clone()),
            None => Seen::Moving,
        };
    }

    /// Why it has failed, or what there is to say about its object.
    pub(super) fn note(&self) -> &str {
        if let State::Failed(reason) = &self.state {
            return reason;
        }
        self.job.object.as_ref().map_or("", |object| &object.note)
    }

    /// The warnings about the row, its task and its saved file.
    pub(super) fn warnings(&self) -> Vec<&Warning> {
        let mut all = Vec::from_iter(&self.ignored_prompt);
        all.extend(&self.job.warnings.request);
        all.extend(&self.job.warnings.network);
        if self.state == State::Saved
            && let Some(file) = self.job.files.iter().find(|file| file.name == self.file)
        {
            all.extend(&file.warnings);
        }
        all
    }

    /// Whose choice its object is, or that it is too close to call.
    pub(super) fn choice(&self) -> &str {
        self.job.object.as_ref().map_or("", |object| &object.choice.label)
    }

    /// The file of an earlier run that has the result which this choice gives.
    pub(super) fn saved_file(&self, choice: &Choice, format: &str, folder: &Folder) -> Option<&SavedFile> {
        let mut of_result = self.job.files.iter().filter(|file| file.overruling == choice.overruling);
        of_result.find(|file| file.stem == self.stem && file.format == format && folder.has(&file.name))
    }

    pub(super) fn score(&self) -> Option<String> {
        let object = self.job.object.as_ref()?;
        Some(wording::score(object.score?, object.is_synthetic))
    }
}

/// Gives each row the job that asked for the same object, wherever the row stands now. Returns the jobs that have no row.
pub(super) fn pair(items: &mut [Item], jobs: Vec<Job>) -> Vec<Job> {
    let mut unpaired: BTreeMap<String, Vec<Job>> = BTreeMap::new();
    for job in jobs {
        unpaired.entry(job.fingerprint.clone()).or_default().push(job);
    }
    let mut items: Vec<&mut Item> = items.iter_mut().collect();
    // Rows with one prompt keep their own objects by their names. What is left then has been renamed.
    for needs_same_name in [true, false] {
        items.retain_mut(|item| {
            let Some(jobs) = unpaired.get_mut(&item.wish.fingerprint) else { return true };
            let fits = |job: &Job| !needs_same_name || job.labels.name == item.wish.labels.name;
            let Some(place) = jobs.iter().position(fits) else { return true };
            item.job = jobs.remove(place);
            false
        });
    }
    unpaired.into_values().flatten().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn item((name, prompt): (&str, &str)) -> Item {
        let cells = Cells { name: name.into(), prompt: prompt.into(), ..Cells::default() };
        Item::new(&cells, &[], &|file| Ok(file.to_owned()))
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
        let left = pair(&mut after, jobs.into());
        let tasks = after.map(|item| item.job.task.unwrap_or_default());
        assert_eq!(tasks, ["", "", "b", "c", "a"]);
        assert_eq!(left.into_iter().filter_map(|job| job.task).collect::<Vec<_>>(), ["d"]);
    }
}
