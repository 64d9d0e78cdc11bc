//! Follows a miner's pending verdicts and its duels, while the miner waits for its next pull.

use std::time::Duration;

use sn17_core::alerts::{Outcome, Watch};
use sn17_wire::duels::DuelRecord;
use sn17_wire::feedback::{Feedback, SubmissionOutcome, TASKS_MAX};
use sn17_wire::leaderboard::HistoryRow;
use tokio::time::{Instant, sleep_until, timeout_at};

use crate::events::Event;
use crate::link::{Link, now_secs};
use crate::requests::tell;
use crate::troubles::{Trouble, labelled};

/// The pause before the first request for a pending verdict. It triples with each request, because requests cost the network money.
const PENDING_FIRST: Duration = Duration::from_secs(3);
const PENDING_MAX: Duration = Duration::from_secs(120);
/// Duels are requested this long before a pull, so that the request does not delay the pull.
const DUELS_BEFORE_PULL: Duration = Duration::from_secs(15);
/// With short cooldowns, duels are requested only this often.
const DUELS_EVERY: Duration = Duration::from_secs(30);
/// A request ends with the cooldown, but gets at least this much time. The last request for a pending verdict is this long before the pull.
const REQUEST_TIME_MIN: Duration = Duration::from_secs(2);
const UNSUPPORTED_AGAIN_AFTER: Duration = Duration::from_secs(3600);
/// How long a miner that has done its submissions still waits for their verdicts.
const LAST_VERDICTS_WITHIN: Duration = Duration::from_secs(30);
/// An average miner loses this many duels in a row once in about 500 duels.
const LOST_IN_A_ROW: u32 = 8;

/// What a miner has yet to learn from one validator.
#[derive(Debug)]
pub(crate) struct Follower {
    /// The ids and the prompts of the tasks without a verdict, oldest first.
    pending: Vec<(String, String)>,
    pending_due: Instant,
    backoff: Duration,
    duels_due: Instant,
    last_request: Instant,
    /// The nonces of the last response's duels.
    known_duels: Vec<u64>,
    /// Earlier duels belong to the log of an earlier run. In Unix seconds.
    started_secs: f64,
    lost_in_a_row: u32,
}

impl Follower {
    pub(crate) fn new() -> Self {
        Self {
            pending: Vec::new(),
            pending_due: Instant::now(),
            backoff: PENDING_FIRST,
            duels_due: Instant::now(),
            last_request: Instant::now(),
            known_duels: Vec::new(),
            started_secs: Duration::from_secs(now_secs()).as_secs_f64(),
            lost_in_a_row: 0,
        }
    }

    pub(crate) fn note_pending(&mut self, task_id: &str, prompt: &str) {
        let due = Instant::now() + PENDING_FIRST;
        self.pending_due = if self.pending.is_empty() { due } else { self.pending_due.min(due) };
        self.backoff = PENDING_FIRST;
        self.pending.push((task_id.to_owned(), prompt.to_owned()));
    }

    /// A pull that came too early suggests that a pending verdict has become a rejection.
    pub(crate) fn note_violation(&mut self) {
        self.pending_due = Instant::now();
    }

    /// Waits out a cooldown. A late rejection extends the cooldown, and a pull at the earlier time would be a violation.
    pub(crate) async fn wait(
        &mut self,
        link: &Link,
        pause: Duration,
        watch: &mut Watch,
        report: &impl Fn(Event<'_>),
    ) {
        let mut end = later_by(pause);
        while let Some(due) = self.next_request(end) {
            sleep_until(due).await;
            let Some(cooldown_until) = self.request(link, end, watch, report).await else { continue };
            let left = Duration::from_secs(cooldown_until.saturating_sub(now_secs()));
            // Cooldowns are in whole seconds, so a smaller difference is rounding.
            if left > end.duration_since(Instant::now()) + Duration::from_secs(1) {
                report(Event::Waiting(left));
                end = later_by(left);
            }
        }
        sleep_until(end).await;
    }

    /// Requests the last duels, and gives the pending verdicts some time, before the miner exits.
    pub(crate) async fn finish(&mut self, link: &Link, watch: &mut Watch, report: &impl Fn(Event<'_>)) {
        let end = Instant::now() + LAST_VERDICTS_WITHIN;
        if self.pending.is_empty() {
            self.request(link, Instant::now(), watch, report).await;
        }
        while !self.pending.is_empty() && Instant::now() < end {
            tokio::time::sleep(PENDING_FIRST).await;
            self.request(link, end, watch, report).await;
        }
        self.give_up("the miner stops before its verdict", report);
    }

    fn next_request(&self, end: Instant) -> Option<Instant> {
        let for_duels = self.duels_due.max(end.checked_sub(DUELS_BEFORE_PULL).unwrap_or(end));
        let last_chance = end.checked_sub(REQUEST_TIME_MIN).filter(|last| *last > self.last_request);
        let for_verdicts = last_chance.map_or(self.pending_due, |last| last.min(self.pending_due));
        // A request for verdicts brings the duels too.
        let due = if self.pending.is_empty() { for_duels } else { for_verdicts };
        (due <= end).then_some(due)
    }

    /// Returns the end of the cooldown, if the validator has responded by `end`.
    async fn request(
        &mut self,
        link: &Link,
        end: Instant,
        watch: &mut Watch,
        report: &impl Fn(Event<'_>),
    ) -> Option<u64> {
        let asked = self.pending[..self.pending.len().min(TASKS_MAX)].to_vec();
        let ids = Vec::from_iter(asked.iter().map(|(task_id, _)| task_id.clone()));
        self.last_request = Instant::now();
        let response = timeout_at(request_end(end), link.pull_verdicts(&ids)).await;
        self.backoff = (3 * self.backoff).min(PENDING_MAX);
        (self.pending_due, self.duels_due) = (Instant::now() + self.backoff, Instant::now() + DUELS_EVERY);
        match response {
            Ok(Ok(Some(Feedback { cooldown_until, submissions, duels }))) => {
                self.note_verdicts(&asked, &submissions, watch, report);
                let records = self.records_of_losses(link, &duels, request_end(end)).await;
                self.note_duels(&duels, &records, report);
                return Some(cooldown_until);
            }
            Ok(Ok(None)) => {
                self.duels_due = Instant::now() + UNSUPPORTED_AGAIN_AFTER;
                self.give_up("this validator does not report late verdicts", report);
            }
            Ok(Err(error)) => report(Event::Failed(format!("cannot fetch late verdicts and duels: {error}"))),
            Err(_elapsed) => {}
        }
        None
    }

    fn note_verdicts(
        &mut self,
        asked: &[(String, String)],
        outcomes: &[SubmissionOutcome],
        watch: &mut Watch,
        report: &impl Fn(Event<'_>),
    ) {
        for (task_id, prompt) in asked {
            match outcomes.iter().find(|outcome| outcome.task_id == *task_id) {
                Some(outcome) if outcome.is_pending() => continue,
                Some(outcome) => {
                    report(Event::LateVerdict(outcome, prompt));
                    let alert = for_alerts(outcome).and_then(|outcome| watch.note_outcome(outcome));
                    tell(alert.map(|alert| labelled(alert, outcome.models.as_deref())), report);
                }
                None => report(Event::Failed(format!(
                    "task {task_id}: the submission has expired without a verdict"
                ))),
            }
            self.pending.retain(|(pending, _)| pending != task_id);
        }
    }

    fn is_new(&self, duel: &HistoryRow) -> bool {
        duel.at >= self.started_secs && !self.known_duels.contains(&duel.nonce)
    }

    /// The records that say why the new duels were lost, as far as they arrive by `end`. Other duels need no request.
    async fn records_of_losses(&self, link: &Link, duels: &[HistoryRow], end: Instant) -> Vec<DuelRecord> {
        let mut records = Vec::new();
        for duel in duels {
            if duel.score <= 0.0 && self.is_new(duel) {
                records.extend(timeout_at(end, link.duel_record(duel.nonce)).await.ok().flatten());
            }
        }
        records
    }

    fn note_duels(&mut self, duels: &[HistoryRow], records: &[DuelRecord], report: &impl Fn(Event<'_>)) {
        for duel in duels {
            if !self.is_new(duel) {
                continue;
            }
            report(Event::Duel(duel, records.iter().find(|record| record.timestamp_nonce == duel.nonce)));
            self.lost_in_a_row = if duel.score > 0.0 { 0 } else { self.lost_in_a_row.saturating_add(1) };
            let alert = Trouble::LostDuels { count: self.lost_in_a_row, rating: duel.rating };
            tell((self.lost_in_a_row == LOST_IN_A_ROW).then_some(alert), report);
        }
        self.known_duels = duels.iter().map(|duel| duel.nonce).collect();
    }

    fn give_up(&mut self, reason: &str, report: &impl Fn(Event<'_>)) {
        for (task_id, _) in self.pending.drain(..) {
            report(Event::Failed(format!(
                "task {task_id}: {reason}; the miner's page will show the verdict"
            )));
        }
    }
}

fn request_end(cooldown_end: Instant) -> Instant {
    cooldown_end.max(Instant::now() + REQUEST_TIME_MIN)
}

/// A validator can name any time, also one that the clock cannot represent.
fn later_by(pause: Duration) -> Instant {
    Instant::now() + pause.min(Duration::from_secs(u32::MAX.into()))
}

fn for_alerts(outcome: &SubmissionOutcome) -> Option<Outcome<'_>> {
    match outcome.verdict.as_str() {
        "accepted" => Some(Outcome::Accepted),
        "rejected" => Some(Outcome::Refused(outcome.reason.as_deref().unwrap_or_default())),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use parking_lot::Mutex;

    use super::*;

    fn duel(nonce: u64, at: f64, score: f64) -> HistoryRow {
        let opponent = String::new();
        HistoryRow { nonce, at, opponent, owner: None, score, rating: 1400.0, deviation: 80.0, moved: -9.0 }
    }

    #[test]
    fn each_new_duel_is_reported_once_and_a_losing_streak_raises_one_alert() {
        let mut follower = Follower { started_secs: 100.0, ..Follower::new() };
        let (nonces, alerts) = (Mutex::new(Vec::new()), Mutex::new(Vec::new()));
        let report = |event: Event<'_>| {
            if let Event::Duel(duel, _) = &event {
                nonces.lock().push(duel.nonce);
            }
            if let Event::Alert(trouble) = &event {
                alerts.lock().push((trouble.kind(), nonces.lock().len()));
            }
        };
        let mut duels = vec![duel(0, 99.0, 0.0), duel(1, 100.0, 0.0), duel(2, 101.0, 0.5)];
        follower.note_duels(&duels, &[], &report);
        duels.extend((3..=12).map(|nonce| duel(nonce, 102.0, 0.0)));
        follower.note_duels(&duels, &[], &report);
        assert_eq!(*nonces.lock(), Vec::from_iter(1..=12));
        assert_eq!(*alerts.lock(), [("lost_duels", 10)]);
    }

    #[tokio::test(start_paused = true)]
    async fn requests_fit_into_the_cooldown() {
        let (mut follower, now) = (Follower::new(), Instant::now());
        let due_after = |follower: &Follower, cooldown_secs| {
            let due = follower.next_request(now + Duration::from_secs(cooldown_secs));
            due.map(|due| due.duration_since(now).as_secs())
        };
        assert_eq!(due_after(&follower, 300), Some(285));
        follower.duels_due = now + DUELS_EVERY;
        follower.note_pending("task", "a lamp");
        assert_eq!([300, 4, 2].map(|secs| due_after(&follower, secs)), [Some(3), Some(2), None]);
        (follower.last_request, follower.pending_due) = (now + Duration::from_secs(12), now + PENDING_MAX);
        assert_eq!([30, 14].map(|secs| due_after(&follower, secs)), [Some(28), None]);
    }
}
