//! A list in its folder: what earlier runs have done, what is left, and what that can cost.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use sn17_core::library::labels::{TAG_CHARS_MAX, read_tags};
use sn17_domain::warnings::RESULT_PENDING;
use sn17_wire::v1::{GeneratorList, TaskReply, UsageReply, Warning};
use tokio::sync::Mutex;

use super::choices::changed_tasks;
use super::estimate::{self, Estimate};
use super::folder::Folder;
use super::item::{self, Item, State};
use super::journal::{self, Job, Request};
use super::row::Locate;
use super::source::List;
use crate::api::{Api, NO_CHOICE, OWN_CLOCK, is_open, progress, warning};
use crate::file_name::TakenNames;
use crate::saved::Saved;
use crate::warnings::INPUT_IGNORED;
use crate::wording::counted;

pub(super) const MISSING: &str = "its task has expired, was deleted, or is on another network or key: check the login, \
                                  or have it made anew with --remake-missing";

/// What holds for all rows. A row's own seed and generators come first.
#[derive(Debug, Default)]
pub(crate) struct Settings {
    pub(crate) results: Option<u8>,
    pub(crate) seed: Option<i64>,
    pub(crate) generators: Vec<String>,
    pub(crate) tags: Vec<String>,
    pub(crate) queue_secs: Option<u64>,
    /// To outlast pauses, outages, quotas and a full library.
    pub(crate) waits: bool,
    pub(crate) takes_refused: bool,
    pub(crate) remakes_missing: bool,
    /// Not to try again what has failed in an earlier run.
    pub(crate) leaves_failures: bool,
    /// Locked while an object is downloaded and written, so that a caller with a deadline can let that finish.
    pub(crate) saving: Arc<Mutex<()>>,
}

pub(crate) struct Batch<'a> {
    pub(super) api: &'a Api,
    pub(super) name: String,
    pub(super) settings: Settings,
    pub(super) format: Saved,
    pub(super) folder: Folder,
    pub(super) items: Vec<Item>,
    /// The jobs of rows that were edited or removed.
    pub(super) rowless: Vec<Job>,
    pub(super) names: TakenNames,
    pub(super) account: UsageReply,
    /// None if the network does not say what it costs.
    pub(super) estimate: Option<Estimate>,
    /// Why no miner could work at the last look.
    pub(crate) blocked_by: Option<String>,
    /// The rows, columns and files of the list that were skipped.
    pub(super) warnings: Vec<Warning>,
    notes: Vec<String>,
}

impl Settings {
    pub(super) fn request_for(&self, item: &Item) -> Request {
        let own = &item.wish.generators;
        item.job.unanswered.clone().unwrap_or_else(|| Request {
            results: self.results,
            seed: item.wish.seed.or(self.seed),
            generators: if own.is_empty() { self.generators.clone() } else { own.clone() },
        })
    }

    /// Whether a task has something to save. A failed one may have got a late result.
    pub(super) fn has_object(&self, task: &TaskReply) -> bool {
        let has_refused = self.takes_refused && !task.refused.is_empty();
        has_refused || !task.results.is_empty()
    }
}

impl<'a> Batch<'a> {
    /// Finds out what is left to do. It changes nothing, neither in the folder nor in the network.
    pub(crate) async fn plan(
        api: &'a Api,
        list: List,
        locate: Locate<'_>,
        out: &Path,
        format: Saved,
        settings: Settings,
    ) -> anyhow::Result<Self> {
        let own_tag: String = list.name.replace(',', " ").chars().take(TAG_CHARS_MAX).collect();
        let tags = read_tags([&own_tag].into_iter().chain(&settings.tags).map(String::as_str));
        let tags = tags.map_err(|error| anyhow::anyhow!("the list {error}"))?;
        let from_base = |file: &Path| locate(&list.base.join(file));
        let mut items: Vec<Item> =
            list.rows.iter().map(|cells| Item::new(cells, &tags, &from_base)).collect();

        let folder = Folder::open(out)?;
        let rowless = item::pair(&mut items, journal::read(&folder)?);
        let account = api.account().await?;
        anyhow::ensure!(account.library.is_some() || settings.queue_secs.is_none(), OWN_CLOCK);
        let mut batch = Self {
            api,
            name: list.name,
            settings,
            format,
            folder,
            items,
            rowless,
            names: TakenNames::default(),
            account,
            estimate: None,
            blocked_by: None,
            warnings: list.notes.iter().map(|note| Warning::new(INPUT_IGNORED, note)).collect(),
            notes: list.notes,
        };
        batch.review_jobs().await?;
        batch.note_rowless_tasks().await?;
        batch.estimate_cost(api.generators().await?)?;
        batch.name_files()?;
        Ok(batch)
    }

    /// Whether the network takes labels, and lets tasks wait for days.
    pub(super) const fn has_library(&self) -> bool {
        self.account.library.is_some()
    }

    /// The rows in this state, by their places.
    pub(super) fn places(&self, state: &State) -> Vec<usize> {
        (0..self.items.len()).filter(|place| self.items[*place].state == *state).collect()
    }

    pub(crate) fn paid_calls_max(&self) -> u64 {
        self.estimate.as_ref().map_or(0, |estimate| estimate.at_most.calls)
    }

    pub(crate) fn pays_several_for_a_row(&self) -> bool {
        self.estimate.as_ref().is_some_and(|estimate| estimate.pays_several)
    }

    async fn review_jobs(&mut self) -> anyhow::Result<()> {
        let format = self.format.description();
        let changed = changed_tasks(self.api, &self.items).await?;
        if !changed.is_empty() {
            let rows = counted(changed.len(), "row");
            self.notes.push(format!("people's choices have changed for {rows}; no file is replaced"));
        }
        for item in &mut self.items {
            let Some(id) = &item.job.task else { continue };
            let noted = item.job.object.as_ref().map(|object| &object.choice);
            if let Some(file) = noted.and_then(|choice| item.saved_file(choice, &format, &self.folder)) {
                item.file = file.name.clone();
                item.state = if changed.contains(id) { State::Open } else { State::Saved };
                continue;
            }
            let Some(task) = self.api.task_if_any(id).await? else {
                // With the wrong login every task is missing, and would be paid for again.
                if !item.job.has_failed && !self.settings.remakes_missing {
                    item.state = State::Failed(MISSING.to_owned());
                }
                continue;
            };
            item.observe(&task);
            if is_open(&task) || self.settings.has_object(&task) {
                item.state = State::Open;
            } else if task.warnings.iter().any(|warning| warning.code == RESULT_PENDING) {
                item.job.has_failed = true;
                item.job.write(&self.folder)?;
                item.state = State::Failed(format!(
                    "its paid job may still deliver, so run this again later; to pay for a new job instead, first run: sn17 objects delete {}",
                    task.id
                ));
            } else if self.settings.leaves_failures {
                item.state = State::Failed(progress(&task));
            }
        }
        Ok(())
    }

    /// They are not cancelled: they may be another list's, or their rows may come back.
    async fn note_rowless_tasks(&mut self) -> anyhow::Result<()> {
        let mut open = Vec::new();
        for job in &self.rowless {
            if let Some(id) = &job.task
                && job.object.is_none()
                && !job.has_failed
                && self.api.task_if_any(id).await?.is_some_and(|task| is_open(&task))
            {
                open.push(id.as_str());
            }
        }
        if !open.is_empty() {
            self.notes.push(format!(
                "tasks of edited or removed rows are still open; this ends them: sn17 objects delete {}",
                open.join(" ")
            ));
        }
        Ok(())
    }

    fn estimate_cost(&mut self, generators: Option<GeneratorList>) -> anyhow::Result<()> {
        let can_choose = self.has_library();
        anyhow::ensure!(can_choose || self.settings.generators.is_empty(), NO_CHOICE);
        let is_known = generators.is_some();
        let generators = generators.unwrap_or_default();
        estimate::chosen(&generators, &self.settings.generators)?;
        let mut estimate = Estimate::default();
        for item in self.items.iter_mut().filter(|item| item.state == State::ToMake) {
            let request = self.settings.request_for(item);
            if !can_choose && !request.generators.is_empty() {
                item.state = State::Failed(NO_CHOICE.to_owned());
            } else if let Err(error) = estimate.add(&generators, &request, item.wish.image.is_some()) {
                item.state = State::Failed(error.to_string());
            }
        }
        self.estimate = is_known.then_some(estimate);
        Ok(())
    }

    /// Names go by the order of the rows, not by which object is ready first.
    fn name_files(&mut self) -> anyhow::Result<()> {
        self.names.read(&self.folder.path)?;
        let extension = self.format.ending();
        // A second "rock" must not take the name of a later "rock 2".
        for may_get_number in [false, true] {
            for item in self.items.iter_mut().filter(|item| item.file.is_empty()) {
                if may_get_number || self.names.is_free(&item.stem, extension) {
                    item.file = self.names.take(&item.stem, extension);
                }
            }
        }
        Ok(())
    }

    /// What the user should know before anything is asked for.
    pub(crate) fn announcement(&self) -> Vec<String> {
        let mut lines = self.notes.clone();
        let mut seen = BTreeSet::new();
        let mut repeats = Vec::new();
        for item in &self.items {
            if let State::Failed(reason) = &item.state {
                lines.push(format!("row {} cannot be made: {reason}", item.line));
            } else if !seen.insert(&item.wish.fingerprint) && item.state == State::ToMake {
                repeats.push(item.line);
            }
        }
        if let Some(first) = repeats.first() {
            let rows = counted(repeats.len(), "row");
            lines.push(format!(
                "made once more, though an earlier row asks for the same: {rows}, from row {first}"
            ));
        }
        lines.extend(warning(&self.account));
        lines.push(format!("{}: {}", self.name, self.tally()));

        let to_make = self.places(&State::ToMake).len();
        for limit in &self.account.usage.limits {
            let left = limit.limit.map(|most| most.saturating_sub(limit.used.unwrap_or(0)));
            if let Some(left) = left.filter(|left| to_make > *left as usize) {
                lines.push(format!(
                    "the key's quota allows {} this {}",
                    counted(left, "more task"),
                    limit.name
                ));
            }
        }
        lines.push(match &self.estimate {
            _ if to_make == 0 => "nothing new is asked for".to_owned(),
            Some(estimate) => format!("this makes {}", estimate.words()),
            None => "this network is an older release, and does not say which calls are paid".to_owned(),
        });
        lines
    }

    /// Such as `40 rows, 12 saved, 28 to make`.
    pub(super) fn tally(&self) -> String {
        let [saved, open, to_make] =
            [State::Saved, State::Open, State::ToMake].map(|state| self.places(&state).len());
        let failed = self.items.len() - saved - open - to_make;
        let mut parts = vec![counted(self.items.len(), "row")];
        for (count, state) in [(saved, "saved"), (open, "open"), (to_make, "to make"), (failed, "failed")] {
            parts.extend((count > 0).then(|| format!("{count} {state}")));
        }
        parts.join(", ")
    }
}
