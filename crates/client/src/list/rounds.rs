//! Repeats a run's rounds, and decides when to wait and when to give up.

use std::time::Duration;

use sn17_program::terminal::printable;
use tokio::time::Instant;

use super::batch_state::AssetLink;
use super::item::{Item, Seen, State};
use super::pace::{PAUSE_MAX, PAUSE_MIN};
use super::run::ListRun;
use crate::api::error::CallError;
use crate::patience::PATIENCE;

/// How long a run that skips open tasks waits for source meshes. A miner uploads its source mesh after its splat, so an asset is
/// reported as done a moment before its file can be saved.
pub(super) const SOURCE_MESH_GRACE: Duration = Duration::from_secs(30);

impl ListRun<'_> {
    pub(super) async fn run_rounds(&mut self) -> anyhow::Result<()> {
        let waits = self.settings.waits;
        let begun = Instant::now();
        let mut answered_at = begun;
        let mut first_answered_at = None;
        loop {
            // Before giving up, the run polls every task.
            let is_last_round = !waits && self.pace.blockage.is_too_long(begun.elapsed());
            let outlasts_outage = waits || answered_at.elapsed() < PATIENCE;
            let round = Box::pin(self.round(is_last_round)).await;
            if round.is_ok() {
                answered_at = Instant::now();
            }
            match round {
                Ok(_) if self.settings.skips_open => {
                    // The first round may take minutes, because it saves every object that is ready.
                    let waited = first_answered_at.get_or_insert(answered_at).elapsed();
                    if !self.expects_source_mesh(waited) {
                        return Ok(());
                    }
                    self.pace.tell("waiting for the source meshes of finished assets".to_owned());
                }
                Ok(Some(reason)) if is_last_round && self.pace.blockage.is_too_long(begun.elapsed()) => {
                    anyhow::bail!("no generator could work for two minutes: {reason}; the tasks stay open");
                }
                Ok(Some(reason)) => {
                    self.pace.blockage.note_blocked(begun.elapsed());
                    self.pace.tell(format!("waiting: {reason}"));
                }
                Ok(None) => self.pace.blockage.note_clear(begun.elapsed()),
                Err(error) if CallError::may_pass(&error) && outlasts_outage => {
                    self.pace.blockage.note_outage(begun.elapsed());
                }
                Err(error) => return Err(error),
            }
            if self.places(&State::Open).is_empty() {
                if self.places(&State::ToMake).is_empty() && !self.items.iter().any(Item::awaits_submission) {
                    return Ok(());
                }
                if !waits {
                    self.pace.check_hold()?;
                }
            }
            // The last round follows at once, before the generator's next retry hides the cause.
            if waits || !self.pace.blockage.is_too_long(begun.elapsed()) {
                tokio::time::sleep(self.pace.sleep_time()).await;
            }
            self.pace.pause = self.pace.pause.max(PAUSE_MIN).mul_f64(1.25).min(PAUSE_MAX);
        }
    }

    /// Requests what is missing, and saves what is ready. Returns the cause if no generator can work on any open task.
    pub(super) async fn round(&mut self, polls_all: bool) -> anyhow::Result<Option<String>> {
        self.pace.rounds += 1;
        self.pace.hold.take_if(|hold| hold.until <= Instant::now());
        // Accepted rows are saved even while the network accepts nothing new.
        let requested;
        if self.batch.is_some() {
            requested = Box::pin(self.submit_rows()).await;
            self.start_miners_after(&requested);
            Box::pin(self.follow_batch(polls_all)).await?;
        } else {
            requested = Box::pin(self.order_rows()).await;
            self.start_miners_after(&requested);
            Box::pin(self.poll_tasks(polls_all)).await?;
        }
        Box::pin(self.save_rejected_results()).await;
        self.blocked_by = self.blocking_cause();
        requested.map(|()| self.blocked_by.clone())
    }

    /// A submission that has failed may have left outdated tasks in the queue, which the miners would buy.
    fn start_miners_after(&self, submission: &anyhow::Result<()>) {
        let Some(miners) = self.settings.miner_start.as_ref().filter(|_| submission.is_ok()) else { return };
        // The first round saves the rows that were already finished, which need no miner.
        let is_only_saved =
            |item: &Item| self.pace.rounds == 1 && item.link.as_ref().is_some_and(AssetLink::is_done);
        if self.items.iter().any(|item| item.state == State::Open && !is_only_saved(item)) {
            miners.signal();
        }
    }

    pub(super) fn expects_source_mesh(&self, waited: Duration) -> bool {
        let awaits_mesh = |item: &Item| item.state == State::Open && item.seen == Seen::AwaitingMesh;
        waited < SOURCE_MESH_GRACE && self.items.iter().any(awaits_mesh)
    }

    /// Why the oldest open task is blocked, if all open tasks are blocked.
    fn blocking_cause(&self) -> Option<String> {
        let mut reasons = Vec::new();
        for item in self.items.iter().filter(|item| item.state == State::Open) {
            let Seen::Blocked(reason) = &item.seen else {
                return None;
            };
            reasons.push((item.task(), reason));
        }
        reasons.into_iter().min().map(|(_, reason)| reason.clone())
    }

    /// Ends a row, with a line of progress.
    pub(super) fn settle(&mut self, place: usize, state: State) {
        let items = &mut self.items;
        let outcome = match &state {
            State::Saved => items[place].file.clone(),
            State::Failed(reason) => format!("{} has failed: {reason}", items[place].title),
            State::Open | State::ToMake => return,
        };
        items[place].state = state;
        let ended = items.iter().filter(|item| item.state.has_ended()).count();
        eprintln!("[{ended}/{}] {}", items.len(), printable(&outcome));
        self.pace.blockage.reset();
        self.pace.pause /= 4;
    }
}
