//! Asks for a list's tasks and follows them, with few requests.

use std::collections::BTreeMap;
use std::time::Duration;

use sn17_program::terminal::printable;
use sn17_wire::v1::{Status, TaskReply};
use tokio::time::Instant;

use super::batch::{Batch, MISSING};
use super::item::{Seen, State};
use crate::api::error::CallError;
use crate::api::{Order, Ordered, is_open};
use crate::objects::Relabelling;
use crate::patience::{Blockage, PATIENCE};
use crate::wording::counted;

/// The pause between two rounds grows from the first to the second while nothing happens.
const PAUSE_MIN: Duration = Duration::from_secs(1);
const PAUSE_MAX: Duration = Duration::from_secs(20);
/// Miners take the oldest task first. So a round looks no further than this many moving tasks that wait for the same miners.
const WATCHED: usize = 2;
/// Maximum number of open tasks where tasks end by the clock. Only one of them waits for a miner.
const WINDOW: usize = 4;
/// There, no more is asked for after so many new rows have failed one after another.
const FAILURES_MAX: usize = 5;
/// The pause before a full library is tried again, or a quota that does not say when it ends.
const HOLD_SECS: u64 = 60;
/// No quota lasts longer.
const HOLD_SECS_MAX: u64 = 24 * 3600;

/// Why no task is asked for at present.
struct Hold {
    reason: String,
    until: Instant,
}

struct Run<'a, 'api> {
    batch: &'a mut Batch<'api>,
    hold: Option<Hold>,
    pause: Duration,
    failures_in_a_row: usize,
    rounds: u64,
    blockage: Blockage,
    /// The last line about waiting, which is not repeated.
    told: String,
}

/// Makes the folder. From here on the run may be dropped or killed at any point.
pub(crate) fn begin(batch: &mut Batch<'_>) -> anyhow::Result<()> {
    batch.folder.claim()
}

/// Works until every row is saved or has failed. The error says why some are left.
pub(crate) async fn work(batch: &mut Batch<'_>) -> anyhow::Result<()> {
    relabel(batch).await?;
    let outcome = make_rows(batch).await;
    if !outcome.as_ref().is_err_and(CallError::may_pass)
        && let Err(error) = batch.refresh_warnings().await
    {
        eprintln!("the warnings of saved rows may be out of date: {}", printable(&error.to_string()));
    }
    outcome
}

async fn make_rows(batch: &mut Batch<'_>) -> anyhow::Result<()> {
    let waits = batch.settings.waits;
    let mut run = Run::new(batch);
    let begun = Instant::now();
    let mut answered_at = begun;
    loop {
        // Before giving up, it looks at every task.
        let is_last_round = !waits && run.blockage.is_too_long(begun.elapsed());
        let outlasts_outage = waits || answered_at.elapsed() < PATIENCE;
        let round = run.round(is_last_round).await;
        if round.is_ok() {
            answered_at = Instant::now();
        }
        match round {
            Ok(Some(reason)) if is_last_round && run.blockage.is_too_long(begun.elapsed()) => {
                anyhow::bail!("no generator could work for two minutes: {reason}; the tasks stay open");
            }
            Ok(Some(reason)) => {
                run.blockage.note_blocked(begun.elapsed());
                run.tell(format!("waiting: {reason}"));
            }
            Ok(None) => run.blockage.note_clear(begun.elapsed()),
            Err(error) if CallError::may_pass(&error) && outlasts_outage => {
                run.blockage.note_outage(begun.elapsed());
            }
            Err(error) => return Err(error),
        }
        if run.batch.places(&State::Open).is_empty() {
            if run.batch.places(&State::ToMake).is_empty() {
                return Ok(());
            }
            if let Some(hold) = run.hold.take_if(|_| !waits) {
                anyhow::bail!(hold.reason);
            }
        }
        // The last round follows at once, before the generator's next retry hides the cause.
        if waits || !run.blockage.is_too_long(begun.elapsed()) {
            tokio::time::sleep(run.pause).await;
        }
        run.pause = run.pause.mul_f64(1.25).min(PAUSE_MAX);
    }
}

/// Passes on the names and tags that have changed in the list.
async fn relabel(batch: &mut Batch<'_>) -> anyhow::Result<()> {
    let has_library = batch.has_library();
    for item in &mut batch.items {
        let old = &item.job.labels;
        let new = &item.wish.labels;
        let is_outdated = old != new && matches!(item.state, State::Open | State::Saved);
        let Some(id) = item.job.task.as_ref().filter(|_| is_outdated) else { continue };
        if has_library && let Some(task) = batch.api.task_if_any(id).await? {
            let name = (old.name != new.name).then(|| new.name.as_deref().unwrap_or_default());
            let change = Relabelling { name, added: &new.tags, removed: &old.tags };
            if let Err(error) = change.apply(batch.api, &task).await {
                eprintln!("row {} keeps its name and tags: {}", item.line, printable(&error.to_string()));
                continue;
            }
        }
        item.job.labels = new.clone();
        item.job.write(&batch.folder)?;
    }
    Ok(())
}

impl<'a, 'api> Run<'a, 'api> {
    fn new(batch: &'a mut Batch<'api>) -> Self {
        Self {
            batch,
            hold: None,
            pause: PAUSE_MIN,
            failures_in_a_row: 0,
            rounds: 0,
            blockage: Blockage::default(),
            told: String::new(),
        }
    }

    /// Returns the cause if no miner can work on any open task.
    async fn round(&mut self, looks_at_all: bool) -> anyhow::Result<Option<String>> {
        // What was accepted is fetched even while the network takes nothing new.
        let asked = self.ask_for_more().await;
        let cause = self.look(looks_at_all).await?;
        self.batch.blocked_by.clone_from(&cause);
        asked.map(|()| cause)
    }

    async fn ask_for_more(&mut self) -> anyhow::Result<()> {
        self.hold.take_if(|hold| hold.until <= Instant::now());
        let mut places = self.batch.places(&State::ToMake);
        // First a request that may have arrived, which needs no quota then. Last the rows that have failed before.
        places.sort_by_key(|place| {
            let job = &self.batch.items[*place].job;
            (job.unanswered.is_none(), job.task.is_some())
        });
        let mut accepted = 0;
        for place in places {
            if self.hold.is_some() || !self.has_room() {
                break;
            }
            self.ask(place).await?;
            accepted += usize::from(self.batch.items[place].state == State::Open);
        }
        if accepted > 0 && self.batch.has_library() {
            eprintln!("asked for {}; tasks go on if this command is stopped", counted(accepted, "object"));
        }
        Ok(())
    }

    /// In a competition a task fails after five minutes in the queue, so the rows wait here instead.
    fn has_room(&self) -> bool {
        if self.batch.has_library() {
            return true;
        }
        let open = self.batch.places(&State::Open);
        open.len() < WINDOW && !open.iter().any(|place| self.batch.items[*place].is_queued)
    }

    async fn ask(&mut self, place: usize) -> anyhow::Result<()> {
        let has_library = self.batch.has_library();
        let Batch { api, settings, folder, items, .. } = &mut *self.batch;
        let item = &mut items[place];
        let request = settings.request_for(item);
        let is_repeat = item.job.unanswered.is_some();
        if !is_repeat {
            item.job.give_up_task();
            item.job.labels = item.wish.labels.clone();
            item.job.unanswered = Some(request.clone());
            item.job.write(folder)?;
        }
        let order = Order {
            prompt: item.wish.prompt.as_deref(),
            image: item.wish.image.as_ref(),
            results: request.results,
            seed: request.seed,
            queue_secs: settings.queue_secs,
            labels: has_library.then_some(&item.job.labels),
            generators: &request.generators,
            webhook: None,
        };
        let error = match api.create_once(order, &item.job.idempotency_key()).await {
            Ok(Ordered { task, warnings }) => {
                item.job.warnings.request = warnings;
                item.is_queued = task.status == Status::Queued;
                item.state = State::Open;
                item.seen = Seen::Moving;
                item.job.task = Some(task.body.id);
                item.job.unanswered = None;
                self.pause = PAUSE_MIN;
                return item.job.write(folder);
            }
            Err(error) => error,
        };
        let call = CallError::of(&error);
        let hold = call.and_then(hold_for);
        let is_about_row = call.is_none_or(|call| matches!(call.status, Some(400 | 413 | 415 | 422)));
        if hold.is_none() && !is_about_row {
            return Err(error);
        }
        // The network looks for an earlier request before it checks quota and room, but after it has checked the row.
        if hold.is_some() || !is_repeat {
            item.job.unanswered = None;
            item.job.write(folder)?;
        }
        match hold {
            Some(hold) => self.hold_back(hold),
            None => self.settle(place, State::Failed(format!("{error:#}"))),
        }
        Ok(())
    }

    fn hold_back(&mut self, hold: Hold) {
        self.tell(format!("asking for no more at present: {}", hold.reason));
        self.hold = Some(hold);
    }

    async fn look(&mut self, looks_at_all: bool) -> anyhow::Result<Option<String>> {
        self.rounds += 1;
        let mut places = self.batch.places(&State::Open);
        // An id begins with its task's time.
        places.sort_by_key(|place| self.batch.items[*place].job.task.as_ref());
        let mut queues: BTreeMap<_, Vec<usize>> = BTreeMap::new();
        for place in places {
            let item = &self.batch.items[place];
            if looks_at_all || !self.batch.has_library() || item.seen == Seen::Ended {
                self.poll(place).await?;
            } else {
                let same_miners = (item.wish.generators.clone(), item.wish.image.is_some());
                queues.entry(same_miners).or_default().push(place);
            }
        }
        for queue in queues.values() {
            self.poll_queue(queue).await?;
        }
        Ok(self.blocking_cause())
    }

    /// Polls the oldest moving tasks among those that wait for the same miners.
    ///
    /// Thousands of tasks may be stalled for days. They are skipped until a sample shows that one has resumed.
    async fn poll_queue(&mut self, queue: &[usize]) -> anyhow::Result<()> {
        let items = &self.batch.items;
        let oldest_stalled = queue.iter().find(|place| items[**place].seen.is_stalled());
        let least_recent = queue.iter().min_by_key(|place| items[**place].polled_in);
        let mut has_resumed = false;
        for &place in oldest_stalled.into_iter().chain(least_recent) {
            let was_stalled = self.batch.items[place].seen.is_stalled();
            self.poll(place).await?;
            has_resumed |= was_stalled && !self.batch.items[place].seen.is_stalled();
        }
        let mut moving = 0;
        for &place in queue {
            if has_resumed || !self.batch.items[place].seen.is_stalled() {
                self.poll(place).await?;
            }
            moving += usize::from(self.batch.items[place].seen == Seen::Moving);
            if moving == WATCHED {
                break;
            }
        }
        Ok(())
    }

    /// Reads a row's task, at most once in a round.
    async fn poll(&mut self, place: usize) -> anyhow::Result<()> {
        let item = &mut self.batch.items[place];
        let Some(id) = item.job.task.as_ref().filter(|_| item.polled_in < self.rounds) else { return Ok(()) };
        item.polled_in = self.rounds;
        let Some(task) = self.batch.api.task_if_any(id).await? else {
            item.seen = Seen::Ended;
            self.settle(place, State::Failed(MISSING.to_owned()));
            return Ok(());
        };
        self.update(place, &task).await
    }

    /// Why the oldest open task is blocked, if all open tasks are.
    fn blocking_cause(&self) -> Option<String> {
        let mut reasons = Vec::new();
        for item in self.batch.items.iter().filter(|item| item.state == State::Open) {
            let Seen::Blocked(reason) = &item.seen else { return None };
            reasons.push((&item.job.task, reason));
        }
        reasons.into_iter().min().map(|(_, reason)| reason.clone())
    }

    async fn update(&mut self, place: usize, task: &TaskReply) -> anyhow::Result<()> {
        let item = &mut self.batch.items[place];
        item.observe(task);
        if is_open(task) {
            return Ok(());
        }
        if self.batch.settings.has_object(task) {
            self.failures_in_a_row = 0;
            let state = self.batch.save(place, task).await?;
            self.settle(place, state);
            return Ok(());
        }
        item.job.has_failed = true;
        item.job.write(&self.batch.folder)?;
        // Rows that always fail must not keep the others from their second try.
        self.failures_in_a_row += usize::from(!item.job.is_retry());
        let failure = task.failure.as_deref().unwrap_or("its task was cancelled");
        let advice =
            if task.refused.is_empty() { "" } else { "; with --refused the next run saves what was refused" };
        self.settle(place, State::Failed(format!("{failure}{advice}")));
        if self.failures_in_a_row >= FAILURES_MAX && !self.batch.has_library() {
            let reason = format!("{FAILURES_MAX} tasks in a row have failed: {failure}");
            self.hold_back(Hold { reason, until: Instant::now() + Duration::from_secs(HOLD_SECS) });
        }
        Ok(())
    }

    /// Ends a row, with a line of progress.
    fn settle(&mut self, place: usize, state: State) {
        let items = &mut self.batch.items;
        let outcome = match &state {
            State::Saved => items[place].file.clone(),
            State::Failed(reason) => format!("{} has failed: {reason}", items[place].title),
            State::Open | State::ToMake => return,
        };
        items[place].state = state;
        let ended = items.iter().filter(|item| item.state.has_ended()).count();
        eprintln!("[{ended}/{}] {}", items.len(), printable(&outcome));
        self.blockage.reset();
        self.pause = (self.pause / 4).max(PAUSE_MIN);
    }

    fn tell(&mut self, line: String) {
        // A pause gets a new end at each try, which is no news.
        let gist = line.replace(char::is_numeric, "");
        if gist != self.told {
            eprintln!("{}", printable(&line));
            self.told = gist;
        }
    }
}

/// None unless the refusal is a spent quota or a full library.
fn hold_for(refusal: &CallError) -> Option<Hold> {
    let secs = refusal.retry_secs.filter(|secs| *secs > 0).unwrap_or(HOLD_SECS).min(HOLD_SECS_MAX);
    let minutes = secs.div_ceil(60);
    let reason = if refusal.is("quota-exceeded") {
        format!("the key's quota is used up, and is renewed in {} h {} min", minutes / 60, minutes % 60)
    } else if refusal.is("forbidden") {
        refusal.words.clone()
    } else {
        return None;
    };
    Some(Hold { reason, until: Instant::now() + Duration::from_secs(secs) })
}

#[cfg(test)]
mod tests;
