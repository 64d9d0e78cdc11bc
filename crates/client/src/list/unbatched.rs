//! Plans and orders a list on a network without batches, where only the journal knows each row's task.

use sn17_core::policy::TaskRules;
use sn17_program::terminal::printable;
use sn17_teams::decisions::warnings::RESULT_PENDING;
use sn17_teams::model::asset;
use sn17_teams::model::batch::estimate::{self, Estimator};
use sn17_wire::v1::{GeneratorList, Status};

use super::item::{Seen, State};
use super::run::{ListRun, MISSING};
use crate::api::batches::NO_BATCHES;
use crate::api::error::CallError;
use crate::api::{NO_CHOICE, Order, Ordered, is_open, progress};
use crate::objects::Relabelling;
use crate::wording::counted;

/// Maximum number of open tasks in a competition. Only one of them waits for a miner.
const WINDOW: usize = 4;
const NO_PROMPT: &str = "it has no prompt, which a row needs unless a batch has its asset";
const NO_OPTIONS: &str = "generator options in a list need a network with batches: leave out the options";

/// Why a row is not retried although its task has failed.
pub(super) fn result_pending(task: &str) -> String {
    format!(
        "its paid job may still deliver, so run this again later; to pay for a new job instead, first run: sn17 objects delete {task}"
    )
}

impl ListRun<'_> {
    pub(super) async fn plan_unbatched(&mut self) -> anyhow::Result<()> {
        anyhow::ensure!(self.settings.batch.is_none() && !self.settings.new_batch, NO_BATCHES);
        anyhow::ensure!(self.settings.options.is_empty(), NO_OPTIONS);
        for place in 0..self.items.len() {
            let item = &mut self.items[place];
            if item.state == State::ToMake && !item.wish.has_content() {
                item.state = State::Failed(NO_PROMPT.to_owned());
                continue;
            }
            self.review_job(place).await?;
        }
        self.note_rowless_tasks().await?;
        self.note_long_prompts();
        self.estimate_cost(&self.api.generators().await?)?;
        self.name_files();
        Ok(())
    }

    /// Sets a row's state from its job's task. The row stays `ToMake` if it needs a new task.
    pub(super) async fn review_job(&mut self, place: usize) -> anyhow::Result<()> {
        let item = &mut self.items[place];
        let Some(id) = item.job.task.clone() else {
            return Ok(());
        };
        if item.file_of(&id, &self.folder).is_some() {
            item.state = if item.is_outdated { State::Open } else { State::Saved };
            return Ok(());
        }
        let Some(task) = self.api.task_if_any(&id).await? else {
            // With the wrong login every task is missing, and would be paid for again.
            if !item.job.has_failed && !self.settings.remakes_missing {
                item.state = State::Failed(MISSING.to_owned());
            }
            return Ok(());
        };
        item.observe(&task);
        if is_open(&task) || self.settings.has_object(&task) {
            item.state = State::Open;
        } else if task.warnings.iter().any(|warning| warning.code == RESULT_PENDING) {
            item.job.has_failed = true;
            item.job.write(&self.folder)?;
            item.state = State::Failed(result_pending(&task.id));
        } else if self.settings.leaves_failures {
            item.state = State::Failed(progress(&task));
        }
        Ok(())
    }

    /// These tasks are not cancelled, because they may belong to another list, or their rows may come back.
    pub(super) async fn note_rowless_tasks(&mut self) -> anyhow::Result<()> {
        let mut open = Vec::new();
        for job in self.rowless.iter().filter(|job| job.asset.is_none() && !job.is_adopted) {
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
                "tasks of edited or removed rows are still open; to cancel them, run: sn17 objects delete {}",
                open.join(" ")
            ));
        }
        Ok(())
    }

    /// Such a network does not publish its limit, which its operator may have raised.
    fn note_long_prompts(&mut self) {
        let limit = TaskRules::default().prompt_chars_max;
        for item in self.items.iter().filter(|item| item.state == State::ToMake) {
            let length = item.wish.prompt.as_ref().map_or(0, |prompt| prompt.chars().count());
            if length > limit {
                let line = item.line;
                self.notes.push(format!("row {line} will probably fail: its prompt has {length} characters, and networks accept {limit} by default"));
            }
        }
    }

    fn estimate_cost(&mut self, generators: &GeneratorList) -> anyhow::Result<()> {
        let can_choose = self.has_library();
        anyhow::ensure!(can_choose || self.settings.generators.is_empty(), NO_CHOICE);
        estimate::chosen(generators, &self.settings.generators).map_err(anyhow::Error::msg)?;
        let mut estimator = Estimator::new(generators);
        for item in self.items.iter_mut().filter(|item| item.state == State::ToMake) {
            let request = self.settings.request_for(item);
            let order = asset::Order {
                is_image: item.wish.image.is_some(),
                results: request.results,
                generators: request.generators,
            };
            if !can_choose && !order.generators.is_empty() {
                item.state = State::Failed(NO_CHOICE.to_owned());
            } else if !item.wish.options.is_empty() {
                item.state = State::Failed(NO_OPTIONS.to_owned());
            } else if let Err(message) = estimator.add(&order) {
                item.state = State::Failed(message);
            }
        }
        self.estimate = Some(estimator.finish(self.settings.queue_secs));
        Ok(())
    }

    /// Passes changed names and tags on to the tasks outside a batch.
    pub(super) async fn relabel(&mut self) -> anyhow::Result<()> {
        let has_library = self.has_library();
        for item in self.items.iter_mut().filter(|item| item.link.is_none()) {
            let old = &item.job.labels;
            let new = &item.wish.labels;
            let is_outdated = old != new && matches!(item.state, State::Open | State::Saved);
            let Some(id) = item.job.task.as_ref().filter(|_| is_outdated) else {
                continue;
            };
            if has_library && let Some(task) = self.api.task_if_any(id).await? {
                let name = (old.name != new.name).then(|| new.name.as_deref().unwrap_or_default());
                let change = Relabelling { name, added: &new.tags, removed: &old.tags };
                if let Err(error) = change.apply(self.api, &task.id).await {
                    eprintln!("row {} keeps its name and tags: {}", item.line, printable(&error.to_string()));
                    continue;
                }
            }
            item.job.labels = new.clone();
            item.job.write(&self.folder)?;
        }
        Ok(())
    }

    pub(super) async fn order_rows(&mut self) -> anyhow::Result<()> {
        let mut places = self.places(&State::ToMake);
        // A request that may have arrived needs no quota, and goes first. Rows that have failed before go last.
        places.sort_by_key(|place| {
            let job = &self.items[*place].job;
            (job.unanswered.is_none(), job.task.is_some())
        });
        let mut accepted = 0;
        for place in places {
            if self.pace.hold.is_some() || !self.has_free_slot() {
                break;
            }
            self.order_row(place).await?;
            accepted += usize::from(self.items[place].state == State::Open);
        }
        if self.has_library() {
            self.tell_accepted(accepted);
        }
        Ok(())
    }

    /// In a competition, a task fails after five minutes in the queue, so the rows wait here instead.
    fn has_free_slot(&self) -> bool {
        if self.has_library() {
            return true;
        }
        let open = self.places(&State::Open);
        open.len() < WINDOW && !open.iter().any(|place| self.items[*place].is_queued)
    }

    /// Creates a row's task, or repeats the request whose response was lost.
    pub(super) async fn order_row(&mut self, place: usize) -> anyhow::Result<()> {
        let has_library = self.has_library();
        let item = &mut self.items[place];
        let request = self.settings.request_for(item);
        let is_repeat = item.job.unanswered.is_some();
        if !is_repeat {
            item.job.give_up_task();
            item.job.labels = item.wish.labels.clone();
            item.job.unanswered = Some(request.clone());
            item.job.write(&self.folder)?;
        }
        let order = Order {
            prompt: item.wish.prompt.as_deref(),
            image: item.wish.image.as_ref(),
            results: request.results,
            seed: request.seed,
            queue_secs: self.settings.queue_secs,
            labels: has_library.then_some(&item.job.labels),
            generators: &request.generators,
            ..Order::default()
        };
        let error = match self.api.create_once(order, &self.account, &item.job.idempotency_key()).await {
            Ok(Ordered { task, warnings }) => {
                item.job.warnings.request = warnings;
                item.is_queued = task.status == Status::Queued;
                item.state = State::Open;
                item.seen = Seen::Moving;
                item.job.task = Some(task.id);
                item.job.unanswered = None;
                self.pace.note_accepted();
                return item.job.write(&self.folder);
            }
            Err(error) => error,
        };
        let call = CallError::of(&error);
        let is_held = call.is_some_and(|call| self.pace.hold_back_after(call));
        let is_about_row = call.is_none_or(|call| matches!(call.status, Some(400 | 413 | 415 | 422)));
        if !is_held && !is_about_row {
            return Err(error);
        }
        // The network looks for an earlier request before it checks the quotas, but after it has checked the row.
        if is_held || !is_repeat {
            item.job.unanswered = None;
            item.job.write(&self.folder)?;
        }
        if !is_held {
            self.settle(place, State::Failed(sn17_program::failure::describe(&error)));
        }
        Ok(())
    }

    pub(super) fn tell_accepted(&self, count: usize) {
        let after_stop = if self.settings.miner_start.is_some() {
            "if you stop this command, the tasks wait for the next `sn17 make`"
        } else {
            "the tasks continue if you stop this command"
        };
        if count > 0 {
            eprintln!("submitted {}; {after_stop}", counted(count, "object"));
        }
    }
}
