//! Polls a batch, and saves each asset's current version as soon as the version is ready.

use std::collections::BTreeMap;
use std::time::Duration;

use sn17_teams::model::asset::Status;
use sn17_teams::model::batch::responses::{AssetBody, BatchSummary, RowAction};
use sn17_wire::v1::{ChoiceRequest, ChoiceVerdict, Warning};
use tokio::time::Instant;

use super::progress::{Step, failed_version, next_step};
use crate::api::error::CallError;
use crate::download::best_refused;
use crate::list::item::{Item, Seen, State};
use crate::list::polling::WATCHED;
use crate::list::run::{ListRun, MISSING};
use crate::wording::{counted, progress_of};

/// Minimum time between two lines about the batch's expected end.
const TELL_END_EVERY: Duration = Duration::from_secs(60);
/// The code of the warning that the team's asset does not have a rejected result which the folder has.
const NOT_ACCEPTED: &str = "not_accepted";

impl ListRun<'_> {
    pub(in crate::list) async fn follow_batch(&mut self, polls_all: bool) -> anyhow::Result<()> {
        self.read_changes().await?;
        let mut places = self.places(&State::Open);
        places.retain(|place| self.items[*place].link.is_some() && !self.items[*place].awaits_submission());
        // The batch does not change when a source mesh arrives, so a few of the waiting tasks are read in each round.
        let (mut awaiting, others): (Vec<usize>, Vec<usize>) =
            places.iter().partition(|place| self.items[**place].seen == Seen::AwaitingMesh);
        awaiting.sort_by_key(|place| self.items[*place].polled_in);
        for place in others {
            self.advance(place).await?;
        }
        let mut still_awaiting = 0;
        for place in awaiting {
            self.advance(place).await?;
            still_awaiting += usize::from(self.items[place].state == State::Open);
            if still_awaiting == WATCHED {
                break;
            }
        }
        self.poll_tasks(polls_all).await?;
        if !self.settings.skips_open {
            self.watch_queue(places, polls_all).await?;
        }
        Ok(())
    }

    async fn read_changes(&mut self) -> anyhow::Result<()> {
        let (Some(id), Some(batch)) = (self.batch_id(), &mut self.batch) else {
            return Ok(());
        };
        let summary = self.api.batch(id).await?;
        let assets = if summary.revision == batch.revision {
            Vec::new()
        } else {
            self.api.assets(id, batch.revision).await?
        };
        batch.revision = summary.revision;
        if summary.expected_end.is_some()
            && batch.told_end_at.is_none_or(|at| at.elapsed() >= TELL_END_EVERY)
            && !assets.is_empty()
        {
            eprintln!("{}", progress_of(&summary));
            batch.told_end_at = Some(Instant::now());
        }
        let is_cancelled = summary.run != batch.run;
        batch.summary = Some(summary);
        let mut changed: BTreeMap<_, _> = assets.into_iter().map(|asset| (asset.id, asset)).collect();
        for place in 0..self.items.len() {
            if let Some(asset) = self.items[place].link.as_ref().and_then(|link| changed.remove(&link.id)) {
                self.update_asset(place, asset);
            }
        }
        let unsent = self.items.iter().filter(|item| item.awaits_submission()).count();
        anyhow::ensure!(
            !is_cancelled || unsent == 0,
            "{}",
            cancellation_message(self.batch_summary(), unsent)
        );
        Ok(())
    }

    /// Takes an asset's latest state. A row that has ended opens again if its asset has something new to save.
    pub(super) fn update_asset(&mut self, place: usize, asset: AssetBody) {
        let item = &mut self.items[place];
        let Some(link) = &mut item.link else { return };
        let known_revision = link.body.as_ref().map(|known| known.revision);
        if known_revision > Some(asset.revision) {
            return;
        }
        if link.submission.is_none() {
            item.format = self.format.with_mesh(asset.mesh);
        }
        let follows_asset = !link.is_pending() && link.action != Some(RowAction::Invalid);
        link.body = Some(asset);
        if known_revision.is_some() && item.seen != Seen::AwaitingMesh {
            item.seen = Seen::Moving;
        }
        if follows_asset && self.items[place].state.has_ended() {
            let has_failed = |state: &State| matches!(state, State::Failed(_));
            let known = self.known_state(place);
            let state = &mut self.items[place].state;
            if known != *state && !(has_failed(&known) && has_failed(state)) {
                *state = State::Open;
            }
        }
    }

    /// A row's state, as far as it can be told without reading a task.
    pub(super) fn known_state(&self, place: usize) -> State {
        let item = &self.items[place];
        let Some(link) = &item.link else {
            return State::Open;
        };
        if let Some(submission) = &link.submission {
            if submission.may_generate {
                return State::ToMake;
            }
            if let Some(task) = &submission.row.task {
                let is_saved = item.file_of(task, &self.folder).is_some() && !item.is_outdated;
                return if is_saved { State::Saved } else { State::Open };
            }
        }
        match next_step(item, link, &self.settings, &self.folder) {
            Step::End(state) => state,
            Step::Wait | Step::Save(_) => State::Open,
        }
    }

    async fn advance(&mut self, place: usize) -> anyhow::Result<()> {
        // A rejected result may turn out to be missing, and then the current version is saved instead.
        for _version in 0..2 {
            let Step::Save(id) = self.step_of(place) else {
                break;
            };
            let state = self.save_task(place, &id).await?;
            if state != State::Saved {
                self.settle(place, state);
                return Ok(());
            }
        }
        match self.step_of(place) {
            Step::End(State::Failed(reason)) => self.fail(place, reason).await?,
            Step::End(state) => self.settle(place, state),
            Step::Wait | Step::Save(_) => {}
        }
        Ok(())
    }

    fn step_of(&self, place: usize) -> Step {
        let item = &self.items[place];
        item.link.as_ref().map_or(Step::Wait, |link| next_step(item, link, &self.settings, &self.folder))
    }

    /// Returns `Saved` if nothing more can be taken from this task.
    async fn save_task(&mut self, place: usize, id: &str) -> anyhow::Result<State> {
        let item = &mut self.items[place];
        item.polled_in = self.pace.rounds;
        let Some(task) = self.api.task_if_any(id).await? else {
            return Ok(State::Failed(MISSING.to_owned()));
        };
        item.observe(&task);
        let state =
            if self.settings.has_object(&task) { self.save(place, &task).await? } else { State::Saved };
        if state != State::Saved {
            return Ok(state);
        }
        if let Some(saved) =
            best_refused(&task).filter(|_| self.settings.takes_refused && task.results.is_empty())
        {
            self.accept_for_team(place, id, &saved.hotkey).await?;
        }
        if let Some(link) = &mut self.items[place].link {
            link.examined_task = Some(task.id);
        }
        Ok(State::Saved)
    }

    /// A vote makes a rejected result the asset's object, so that no colleague pays for a retry.
    async fn accept_for_team(&mut self, place: usize, task: &str, hotkey: &str) -> anyhow::Result<()> {
        let vote = ChoiceRequest::new(ChoiceVerdict::Prefer, Some(hotkey.to_owned()), false);
        match self.api.choose(task, &vote).await {
            Err(error) if !CallError::may_pass(&error) => {
                let line = self.items[place].line;
                let message =
                    format!("the rejected result of row {line} is accepted only in this folder: {error:#}");
                self.warnings.push(Warning::new(NOT_ACCEPTED, message));
                Ok(())
            }
            voted => voted.map(drop),
        }
    }

    async fn fail(&mut self, place: usize, reason: String) -> anyhow::Result<()> {
        let item = &mut self.items[place];
        let failed = item.link.as_ref().and_then(|link| failed_version(link.body.as_ref()?)).cloned();
        if let Some(failed) = failed {
            // Cancelled tasks come by the thousand, and have nothing to add.
            if failed.status == Status::Failed
                && let Some(task) = self.api.task_if_any(&failed.task).await?
            {
                item.observe(&task);
            }
            if item.job.task == Some(failed.task) {
                item.job.has_failed = true;
                item.job.write(&self.folder)?;
            }
        }
        self.settle(place, State::Failed(reason));
        Ok(())
    }

    /// Finds out whether any generator can work, which only the tasks tell. Stops at the first task that is not blocked.
    async fn watch_queue(&mut self, mut places: Vec<usize>, polls_all: bool) -> anyhow::Result<()> {
        let items = &self.items;
        places.retain(|place| items[*place].state == State::Open && items[*place].seen != Seen::AwaitingMesh);
        // An id begins with its task's time.
        places.sort_by_key(|place| items[*place].task());
        let (blocked, unknown): (Vec<usize>, Vec<usize>) =
            places.iter().partition(|place| is_blocked(&items[**place]) && !polls_all);
        let least_recent = blocked.iter().skip(1).min_by_key(|place| items[**place].polled_in);
        for &place in unknown.iter().chain(blocked.first()).chain(least_recent) {
            let item = &mut self.items[place];
            let Some(id) = item.task() else { continue };
            let Some(task) = self.api.task_if_any(id).await? else {
                continue;
            };
            item.polled_in = self.pace.rounds;
            item.observe(&task);
            if !is_blocked(item) {
                break;
            }
        }
        Ok(())
    }
}

const fn is_blocked(item: &Item) -> bool {
    matches!(item.seen, Seen::Blocked(_))
}

fn cancellation_message(batch: Option<&BatchSummary>, unsent: usize) -> String {
    let person = batch.and_then(|batch| batch.cancelled_by.as_deref()).unwrap_or("somebody");
    format!("{person} has cancelled the batch, so this command has not submitted {}", counted(unsent, "row"))
}
