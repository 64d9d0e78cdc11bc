//! Workers that score and judge, timers and the sweep: each of them may die between its finding and the commit.

use sn17_core::duel::{self, Ruling};
use sn17_core::ledger::Contest;
use sn17_core::miner::shortfalls;
use sn17_core::scoring::{Metrics, PromptKind, RawViews};
use sn17_core::settle::{self, Finding, Remarks, Settlement};
use sn17_core::state::{DuelState, Entry, Item, Key, ModelSet, SubmissionState, Task};
use sn17_core::task::ending;
use sn17_core::task::knockout::{self, Comparison};
use sn17_core::transaction::event::Judging;
use sn17_core::{Hotkey, TaskId};

use super::{Event, Fault, MINUTE_MS, NOTE, SWEEP_MAX, SWEEP_MS, Season};
use crate::miners::draw_score;
use crate::random::Random;

const VIEWS: usize = 16;

impl Season {
    /// A worker takes a submission. It may die before it comes to a finding, or take very long.
    pub(super) fn examine(&mut self, task: TaskId, hotkey: Hotkey) -> Result<(), Fault> {
        if self.random.per_mille(10) {
            self.tally.workers_died += 1;
            let again = u64::from(self.policy().submissions.visibility_secs) * 1000;
            self.plan(again, Event::Examine(task, hotkey));
        }
        let after = match self.random.between(1, 200) {
            1 => self.random.between(20 * MINUTE_MS, 50 * MINUTE_MS),
            _ => self.random.between(500, 3000),
        };
        self.plan(after, Event::Conclude(task, hotkey));
        Ok(())
    }

    pub(super) fn conclude(&mut self, task: TaskId, hotkey: Hotkey) -> Result<(), Fault> {
        if self.has(20) {
            // Another worker finds out something else; whoever is first counts.
            self.meanwhile = Some(Event::Conclude(task, hotkey));
        }
        let settlement = Settlement {
            task,
            hotkey,
            began: self.now,
            slowdown: self.slowdown(),
            finding: self.finding(task, hotkey),
            remarks: Remarks::default(),
            ranking: None,
            measurement: None,
            note: NOTE,
        };
        let was_pending = self.is_pending(task, hotkey);
        let had_effect = self.transact("settle", &|tx| Ok(settle::settle(tx, &settlement)?.is_some()))?;
        let checked = self.laws.check_settled(was_pending, had_effect, self.is_pending(task, hotkey));
        self.lawful(checked)?;
        self.tell_figures(hotkey)
    }

    pub(super) fn is_pending(&self, task: TaskId, hotkey: Hotkey) -> bool {
        let submission = self.item(&Key::Submission(task, hotkey));
        matches!(submission, Some(Item::Submission(found)) if matches!(found.state, SubmissionState::Submitted { .. }))
    }

    /// What a worker finds out about that submission: the same each time, unless the season is eventful.
    fn finding(&mut self, task: TaskId, hotkey: Hotkey) -> Finding {
        let low = u64::try_from(task.0 & u128::from(u64::MAX)).unwrap_or_default();
        let mut random = Random::new(low ^ number_of(hotkey).rotate_left(7));
        if self.setup.is_eventful {
            random = Random::new(self.random.next());
        }
        let cases = if self.setup.is_eventful { 100 } else { 1000 };
        match random.between(1, cases) {
            1..=2 => return Finding::Failed { reason: "the model did not load".to_owned() },
            3..=5 if self.tournament.is_none() => {
                return Finding::Invalid { reason: "not a splat".to_owned() };
            }
            _ => {}
        }
        let quality = self.quality(task, hotkey);
        if self.setup.is_eventful {
            let prompt = if random.per_mille(300) { PromptKind::Image } else { PromptKind::Text };
            let views = draw_views(&mut random, quality, prompt);
            let metrics = Metrics::from_views(&views, prompt, &self.setup.policy.metrics);
            return Finding::Measured {
                metrics,
                synthetic: true,
                models: ModelSet::Synthetic,
                likeness: None,
            };
        }
        let score =
            self.made(task, hotkey).map_or_else(|| draw_score(&mut random, quality), |made| made.score);
        // The curves over the similarities add 0.05 to equal views, and image quality and alignment weigh 0.95.
        let metric = ((score - 0.05) / 0.95).max(0.0);
        let metrics = Metrics { alignment: metric, iqa: metric, lpips: 1.0, ssim: 1.0 };
        Finding::Measured { metrics, synthetic: false, models: ModelSet::Original, likeness: None }
    }

    /// A worker takes what is to be compared; the judge may not answer, and the worker may die with the answer in hand.
    pub(super) fn compare(&mut self, contest: Contest, attempt: u32) -> Result<(), Fault> {
        let rules = self.policy().judge;
        let is_last = attempt >= rules.attempts_max || self.has(500);
        if self.random.per_mille(10) {
            self.tally.workers_died += 1;
            self.plan(u64::from(rules.visibility_secs) * 1000, Event::Judge(contest, attempt));
            return Ok(());
        }
        let is_silent = self.random.per_mille(20);
        if is_silent && !is_last {
            self.plan(MINUTE_MS, Event::Judge(contest, attempt + 1));
            return Ok(());
        }
        self.backlog = self.backlog.saturating_sub(1);
        match contest {
            Contest::Duel(nonce) => self.rule(nonce, is_silent),
            Contest::Task(id) => self.compare_results(id),
        }
    }

    fn rule(&mut self, nonce: sn17_core::state::DuelNonce, is_silent: bool) -> Result<(), Fault> {
        let policy = self.policy();
        let Some(Item::Duel(duel)) = self.item(&Key::Duel(nonce)) else { return Ok(()) };
        if !matches!(duel.state, DuelState::Awaiting { .. }) {
            return Ok(());
        }
        let qualities = duel.sides().map(|side| self.quality(duel.task, side.hotkey));
        let scores = duel.sides().map(|side| entry_score(&side.entry));
        let ruling = match duel.plain_outcome() {
            Some((outcome, why)) => Ruling::Decided { outcome, explanation: why.to_owned(), loss: None },
            None if is_silent => Ruling::Failed { reason: "the judge does not answer".to_owned() },
            None => {
                let (outcome, calls) = self.judge.compare(&policy.judge, nonce.0, qualities, scores);
                self.tally.judge_calls += calls;
                Ruling::Decided { outcome, explanation: "rough edges".to_owned(), loss: None }
            }
        };
        let judging = self.judging();
        self.transact("rule", &|tx| duel::rule(tx, nonce, &ruling, judging))?;
        Ok(())
    }

    fn compare_results(&mut self, id: TaskId) -> Result<(), Fault> {
        let policy = self.policy();
        let Some(Item::Task(task)) = self.item(&Key::Task(id)) else { return Ok(()) };
        let Some(results) = task.contest(&self.policy()) else { return Ok(()) };
        let pair = results.map(|result| result.hotkey);
        let scores = results.map(|result| result.score);
        // The judge's errors about one task's pairs are independent.
        let seed = task.created.0 ^ number_of(pair[0]) ^ number_of(pair[1]);
        let qualities = pair.map(|hotkey| self.quality(id, hotkey));
        let (outcome, _) = self.judge.compare(&policy.judge, seed, qualities, scores);
        let comparison = if self.has(50) { Comparison::Same } else { Comparison::Judged(outcome) };
        let judging = self.judging();
        self.transact("compare", &|tx| knockout::compare(tx, id, pair, comparison, judging).map(drop))
    }

    /// In a competition, only a task's trace reads these values.
    const fn judging(&self) -> Judging {
        Judging { began: self.now, reason: "model", outcome: None }
    }

    /// Ends a task that is due, and then charges its poor results.
    pub(super) fn finalise(&mut self, id: TaskId) -> Result<(), Fault> {
        let to_review = self.transact("finalise", &|tx| {
            ending::finalise(tx, id)?;
            shortfalls::task_to_review(tx, id)
        })?;
        let Some(task) = to_review else { return Ok(()) };
        self.transact("review", &|tx| shortfalls::review_task(tx, id, &task))
    }

    /// Ends a task that has a result, unless an active miner could still take the task.
    pub(super) fn end_unless_improvable(&mut self, id: TaskId, idle: &Task) -> Result<(), Fault> {
        let (now, policy) = (self.now, self.policy());
        let could_take = |hotkey| {
            self.session(hotkey).is_some_and(|session| idle.could_go_to(&hotkey, session, now, &policy))
        };
        if self.miners.iter().any(|miner| could_take(miner.hotkey)) {
            return Ok(());
        }
        self.transact("end early", &|tx| ending::end_early(tx, id))
    }

    /// Looks after what is overdue: whatever was lost on the way. Returns the submissions that were sent again.
    pub(super) fn sweep(&mut self) -> Result<Vec<(TaskId, Hotkey)>, Fault> {
        let now = self.now;
        let mut resent = Vec::new();
        for key in self.ledger.due(now, SWEEP_MAX) {
            // Nothing else is ever due.
            if let Key::Task(id) = key {
                self.finalise(id)?;
            } else if let Key::Submission(task, hotkey) = key {
                let is_behind = self.slowdown().is_some();
                if self.transact("resend", &|tx| settle::resend(tx, task, hotkey, is_behind))? {
                    resent.push((task, hotkey));
                }
            } else if let Key::Duel(nonce) = key {
                self.transact("look after", &|tx| duel::look_after(tx, nonce))?;
            }
        }
        let checked = self.laws.check_swept(&self.ledger, now);
        self.lawful(checked)?;
        self.plan(SWEEP_MS, Event::Sweep);
        Ok(resent)
    }
}

fn number_of(hotkey: Hotkey) -> u64 {
    u64::from_le_bytes(hotkey.0.as_chunks::<8>().0[0])
}

/// The score of what a side has handed in, as the judging worker reads it.
const fn entry_score(entry: &Entry) -> f64 {
    match entry {
        Entry::Delivered { score, .. } => *score,
        Entry::Awaited | Entry::Missing { .. } => 0.0,
    }
}

/// The figures of a splat of that quality, with outliers, equal views and broken model runs among them.
fn draw_views(random: &mut Random, quality: f64, prompt: PromptKind) -> RawViews {
    let cosine = match prompt {
        PromptKind::Text => 0.35,
        PromptKind::Image => 0.7,
    };
    let mut list = |middle: f64, spread_micro: u64| -> Vec<f64> {
        (0..VIEWS).map(|_| middle * quality + random.around(0, spread_micro)).collect()
    };
    let mut views = RawViews {
        cosines: list(cosine, 60_000),
        iqa: list(1.0, 100_000),
        lpips: list(0.2, 80_000),
        ssim: list(1.1, 50_000),
    };
    if random.per_mille(300) {
        views.cosines[random.index(VIEWS)] = random.around(0, 1_000_000);
    }
    if random.per_mille(100) {
        (views.lpips[VIEWS - 1], views.ssim[VIEWS - 1]) = (0.0, 1.0);
    }
    match random.between(1, 100) {
        1 => views.iqa[random.index(VIEWS)] = f64::NAN,
        2 => views.ssim[random.index(VIEWS)] = f64::INFINITY,
        3 => views.cosines.clear(),
        4 => views.cosines[random.index(VIEWS)] = -1.0,
        _ => {}
    }
    views
}
