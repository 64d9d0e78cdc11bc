//! The miner's loop with one validator: pull, generate, submit, wait.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::time::Duration;

use sn17_core::alerts::{Alert, IN_A_ROW, Watch};
use sn17_core::policy::SubmissionRules;
use sn17_wire::ss58;
use sn17_wire::synapse::{AnswerError, ProtocolTask, PullTaskReply};
use tokio::sync::{Semaphore, SemaphorePermit, mpsc, watch};
use tokio::time::Instant;

use super::attempts::Attempts;
use super::link::{Link, LinkError, MinerFeedback, Pulled, now_secs};
use super::rules::Rules;
use super::troubles::{Outage, Trouble, Unregistered};
use super::wanted::{Gone, send_heartbeats, until_gone};
use super::{doctor, original, precheck, troubles};
use crate::ending::Ending;
use crate::events::{Event, Observer};
use sn17_generator::Generator;

/// Pause after a final refusal, or after an answer without a cooldown. The subnet's own miner waits as long.
const BACK_OFF: Duration = Duration::from_secs(300);
/// Minimum pause after a pull that brought no task. If our clock is ahead of the validator's, a cooldown seems to end
/// too early. Without this pause, pulls would then follow each other at once, each of them a violation.
const EMPTY_PULL_PAUSE: Duration = Duration::from_secs(5);
/// The same on demand, counted from the start of the pull.
const IDLE_PULL_GAP: Duration = Duration::from_millis(500);
/// Pause after the first failed attempt at a request. It doubles with each further one.
const RETRY_FIRST: Duration = Duration::from_millis(500);
/// Maximum pause between two attempts.
const RETRY_MAX: Duration = Duration::from_secs(60);
/// When a validator that publishes no rules is asked for them again.
const RULES_AGAIN_AFTER: Duration = Duration::from_secs(3600);
/// How long a result is still offered to a validator that the miner has left. Scoring it takes no longer.
const LAST_ANSWER_WITHIN: Duration = Duration::from_secs(300);
/// Pause after the first failed check of what a miner depends on. It doubles with each further one.
const CHECK_FIRST: Duration = Duration::from_secs(4);
/// A proxy may close the connection on a large request before its 413 is read. So many such uploads in a row, to a validator
/// that answers small requests, count as one.
const CUT_OFF_MAX: u32 = 4;

/// Options of a miner's loop.
#[derive(Clone)]
#[expect(missing_debug_implementations, reason = "it holds a closure")]
pub struct Options {
    /// Stop after this number of submissions; never if `None`.
    pub submissions_max: Option<usize>,
    pub report: Observer,
}

/// What a loop shares with those of other validators, and what ends it.
#[derive(Clone)]
pub(super) struct Place {
    pub(super) attempts: Attempts,
    /// One permit for each task that the miner works on at the same time.
    pub(super) turns: Arc<Semaphore>,
    /// Its sender is dropped when the miner leaves the validator.
    pub(super) left: watch::Receiver<()>,
}

impl Place {
    /// Returns when the miner has left the validator.
    async fn left(&self) {
        let mut left = self.left.clone();
        while left.changed().await.is_ok() {}
    }
}

/// Mines for one validator: until it has answered `submissions_max` submissions, or forever.
///
/// Nothing is kept between runs: after a restart the validator hands out the same task again.
pub async fn mine(link: Link, generator: Arc<Generator>, options: Options) {
    let (_stays, left) = watch::channel(());
    let turns = Arc::new(Semaphore::new(1));
    let attempts = Attempts::of(&generator);
    mine_at(&Place { attempts, turns, left }, &link, &generator, &options).await;
}

/// The same as [`mine_at`], after everything that the miner depends on has been checked.
pub(super) async fn mine_when_checked(place: &Place, link: &Link, generator: &Generator, options: &Options) {
    let report = |event: Event<'_>| (options.report)(link, event);
    tokio::select! {
        () = until_checked(link, &report) => {}
        () = place.left() => return,
    }
    mine_at(place, link, generator, options).await;
}

/// The same as [`mine`], for one of several validators. After the miner has left the validator, the loop ends with its
/// current task.
pub(super) async fn mine_at(place: &Place, link: &Link, generator: &Generator, options: &Options) {
    let report = |event: Event<'_>| (options.report)(link, event);
    let (originals, waiting) = mpsc::channel(original::WAITING_MAX);
    tokio::join!(
        Box::pin(take_tasks(place, link, generator, options, originals)),
        original::hand_in_all(link, waiting, &report)
    );
}

async fn take_tasks(
    place: &Place,
    link: &Link,
    generator: &Generator,
    options: &Options,
    originals: mpsc::Sender<original::Original>,
) {
    let report = |event: Event<'_>| (options.report)(link, event);
    let (mut rules, mut watch) = (Rules::default(), Watch::default());
    let mut rules_due = Instant::now();
    let mut answered = 0;
    let prefix = task_prefix(link);
    let (mut refused_pulls, mut is_idle) = (Outage::default(), false);
    while options.submissions_max.is_none_or(|max| answered < max) {
        let (was_idle, began) = (std::mem::take(&mut is_idle), Instant::now());
        let pull = async {
            // An idle miner on demand only pulls: it calls no generator, and each request costs its network money.
            if !was_idle {
                follow_rules(link, &mut rules, &mut rules_due, &report).await;
                until_generator_runs(link, generator, &report).await;
            }
            pull_in_turn(place, link, generator, &report).await
        };
        let pulled = tokio::select! {
            pulled = pull => pulled,
            () = place.left() => return,
        };
        match &pulled {
            Ok(_) => refused_pulls = Outage::default(),
            Err(error) => tell(refused_pulls.note(error.to_string()), &report),
        }
        let pulled = pulled.map(|(turn, pulled)| (turn, pulled.reply, pulled.is_withdrawn));
        rules.is_on_demand = link.is_on_demand();
        let (pause, is_turned_away) = match pulled {
            Ok((_, PullTaskReply { task: None, cooldown_until, .. }, _)) if rules.is_on_demand => {
                generator.release(&prefix, None).await;
                is_idle = true;
                let pause =
                    pause(cooldown_until, now_secs()).max(IDLE_PULL_GAP.saturating_sub(began.elapsed()));
                (pause, pause > BACK_OFF)
            }
            Ok((_, PullTaskReply { task: None, cooldown_until, cooldown_violations, .. }, _)) => {
                generator.release(&prefix, None).await;
                let pause = pause(cooldown_until, now_secs()).max(EMPTY_PULL_PAUSE);
                if cooldown_violations > 0 && pause > EMPTY_PULL_PAUSE {
                    tell(watch.note_cooldown(pause.as_secs()), &report);
                }
                // Validators send a stranger away with a long cooldown, and count no violation.
                (pause, cooldown_violations == 0 && pause > EMPTY_PULL_PAUSE)
            }
            Ok((turn, PullTaskReply { task: Some(task), validation_threshold, .. }, is_withdrawn)) => {
                report(Event::Pulled(&task));
                tell(rules.note_threshold(validation_threshold), &report);
                let made = make(place, link, generator, &task, is_withdrawn, &rules, &report).await;
                let Some(mut ending) = made else { continue };
                drop(turn);
                let answer = tokio::select! {
                    answer = submit(link, &task, &mut ending, &rules.submissions, &report) => answer,
                    never = send_heartbeats(link, generator) => match never {},
                    // It may never answer again.
                    () = async { place.left().await; tokio::time::sleep(LAST_ANSWER_WITHIN).await } => {
                        return generator.release(&prefix, None).await;
                    }
                };
                match answer {
                    Ok(answer) => {
                        // Only now, since until here a restart or a refusal would bring the same task again.
                        generator.release(&prefix, None).await;
                        answered += 1;

                        let pause = pause(answer.cooldown_until, now_secs());
                        tell(troubles::note(&mut watch, &ending, &answer), &report);
                        tell(watch.note_cooldown(pause.as_secs()), &report);
                        if let (Ending::Object(_, Some(glb)), Some(ticket)) = (ending, answer.ticket)
                            && originals.try_send(original::Original { task: task.id, ticket, glb }).is_err()
                        {
                            report(Event::Failed(
                                "the generator's own mesh is not sent, since too many wait for their upload"
                                    .to_owned(),
                            ));
                        }
                        (pause, false)
                    }
                    Err(error) => (back_off(&error, &report), true),
                }
            }
            Err(error) => (back_off(&error, &report), true),
        };
        if options.submissions_max.is_none_or(|max| answered < max) {
            tokio::select! {
                () = rest(link, pause, is_turned_away, &report) => {}
                () = place.left() => return,
            }
        }
    }
}

/// What to submit for a task; `None` if the miner has lost it meanwhile. Jobs for earlier tasks are cancelled first.
async fn make(
    place: &Place,
    link: &Link,
    generator: &Generator,
    task: &ProtocolTask,
    is_withdrawn: Option<bool>,
    rules: &Rules,
    report: &impl Fn(Event<'_>),
) -> Option<Ending> {
    let prefix = task_prefix(link);
    let own = ProtocolTask { id: format!("{prefix}{}/", task.id), ..task.clone() };
    generator.release(&prefix, Some(&own.id)).await;
    let gone = tokio::select! {
        biased;
        gone = until_gone(link, generator, task, is_withdrawn), if generator.is_paid() || rules.is_on_demand => gone,
        ending = place.attempts.make(generator, &own, rules, report) => return Some(ending),
    };
    report(Event::Failed("the task is gone, so nothing more is paid for it".to_owned()));
    generator.release(&prefix, None).await;
    (gone == Gone::Withdrawn).then_some(Ending::Passed)
}

/// Keeps the paid jobs of this loop apart from those of other miners and validators. It has no address, which may change.
fn task_prefix(link: &Link) -> String {
    format!("{}/{}/", ss58::encode(&link.keypair.hotkey()), ss58::encode(&link.axon.hotkey))
}

/// Reads the validator's rules if that is due: before every pull, and seldom of a validator that has not published them.
async fn follow_rules(link: &Link, rules: &mut Rules, due: &mut Instant, report: &impl Fn(Event<'_>)) {
    if Instant::now() < *due {
        return;
    }
    match link.rules().await {
        Ok(Some(published)) => {
            rules.edition = published.edition;
            tell(rules.note_published(&published.rules), report);
        }
        Ok(None) => *due = Instant::now() + RULES_AGAIN_AFTER,
        // The pull that follows says what is wrong.
        Err(_) => {}
    }
}

/// Waits until the next pull. A miner that was turned away since it is not registered waits only until it is.
async fn rest(link: &Link, pause: Duration, is_turned_away: bool, report: &impl Fn(Event<'_>)) {
    if is_turned_away && doctor::check(link).await.is_err_and(|error| error.is::<Unregistered>()) {
        until_checked(link, report).await;
    } else if !pause.is_zero() {
        if !link.is_on_demand() || pause > EMPTY_PULL_PAUSE {
            report(Event::Waiting(pause));
        }
        tokio::time::sleep(pause).await;
    }
}

/// Reports a final refusal, and returns the pause after it.
fn back_off(error: &LinkError, report: &impl Fn(Event<'_>)) -> Duration {
    report(Event::Refused(error.to_string()));
    BACK_OFF
}

async fn until_generator_runs(link: &Link, generator: &Generator, report: &impl Fn(Event<'_>)) {
    // Every result counts for the cooldown, an empty one too. So a task is worth pulling only if it can be worked on.
    // A generator that is only restarted is back before the third check.
    let alert = |error: &anyhow::Error, before| {
        (before >= IN_A_ROW - 1).then(|| Alert::GeneratorAway { reason: format!("{error:#}") }.into())
    };
    let prefix = task_prefix(link);
    until_ready(report, || generator.check_for(&prefix), alert).await;
}

/// Pulls when it is this validator's turn. The turn lasts until the permit is dropped.
async fn pull_in_turn<'a>(
    place: &'a Place,
    link: &Link,
    generator: &Generator,
    report: &impl Fn(Event<'_>),
) -> Result<(Option<SemaphorePermit<'a>>, Pulled), LinkError> {
    let is_in_doubt = AtomicBool::new(false);
    let pull = || async {
        // While a validator does not answer, it must not keep the others waiting. So after a failure it gets another turn
        // only when it answers a request that needs none.
        if is_in_doubt.swap(true, Ordering::Relaxed) {
            link.clock_skew_secs().await?;
        }
        let turn = place.turns.acquire().await.ok();
        Ok((turn, link.pull_for(generator, false).await?))
    };
    retry(link.heartbeat_interval(), report, pull).await
}

/// An object that proves too large is thinned until it arrives, or else the task is skipped: it would stay assigned otherwise.
async fn submit(
    link: &Link,
    task: &ProtocolTask,
    ending: &mut Ending,
    rules: &SubmissionRules,
    report: &impl Fn(Event<'_>),
) -> Result<MinerFeedback, LinkError> {
    loop {
        let (results, original) = if let Ending::Object(spz, original) = &*ending {
            (&spz[..], original.as_ref())
        } else {
            (&[][..], None)
        };
        let error = match send(link, task, results, original.map(Vec::len), report).await {
            Err(error) if !results.is_empty() && (error.is_too_large() || error.is_cut_off()) => error,
            answer => return answer.inspect(|verdict| report(Event::Answered(task, verdict))),
        };
        let reason = format!(
            "a result of {} bytes is too large for the validator or its proxy: {error}",
            results.len()
        );
        let smaller = SubmissionRules { splat_bytes_max: results.len() as u64 * 3 / 4, ..*rules };
        let thinned = precheck::fitted(results.to_vec(), &smaller).await;
        let is_smaller = thinned.len() < results.len();
        report(Event::Failed(format!(
            "{reason}; {}",
            if is_smaller { "sending a smaller one" } else { "skipping the task" }
        )));
        *ending =
            if is_smaller { Ending::Object(thinned, original.cloned()) } else { Ending::Refused(reason) };
    }
}

/// Sending the same result again is safe: the validator counts it once.
async fn send(
    link: &Link,
    task: &ProtocolTask,
    results: &[u8],
    original_bytes: Option<usize>,
    report: &impl Fn(Event<'_>),
) -> Result<MinerFeedback, LinkError> {
    let cut_off = AtomicU32::new(0);
    let once = || async {
        let answer = link.submit_with(&task.id, &task.prompt, results, original_bytes).await;
        let is_cut_off = !results.is_empty() && answer.as_ref().is_err_and(LinkError::is_cut_off);
        if !(is_cut_off && link.clock_skew_secs().await.is_ok()) {
            cut_off.store(0, Ordering::Relaxed);
        } else if cut_off.fetch_add(1, Ordering::Relaxed) + 1 >= CUT_OFF_MAX {
            // The inner error ends the retries.
            return Ok(answer);
        }
        answer.map(Ok)
    };
    retry(link.heartbeat_interval(), report, once).await?
}

/// Repeats a check with growing pauses until it succeeds, and reports each failure. `alert` gets a failure and the number of
/// those before it.
async fn until_ready<F: Future<Output = anyhow::Result<()>>>(
    report: &impl Fn(Event<'_>),
    check: impl Fn() -> F,
    mut alert: impl FnMut(&anyhow::Error, u32) -> Option<Trouble>,
) {
    let (mut wait, mut before) = (CHECK_FIRST, 0);
    while let Err(error) = check().await {
        report(Event::Failed(format!(
            "no task is pulled yet, checking again in {} s: {error:#}",
            wait.as_secs()
        )));
        tell(alert(&error, before), report);
        tokio::time::sleep(wait).await;
        (wait, before) = ((wait * 2).min(RETRY_MAX), before.saturating_add(1));
    }
}

/// Waits until a pull from this validator would be accepted.
async fn until_checked(link: &Link, report: &impl Fn(Event<'_>)) {
    let mut outage = Outage::default();
    let alert = |error: &anyhow::Error, _| {
        if error.is::<Unregistered>() {
            outage = Outage::default();
            return Some(Alert::Unregistered.into());
        }
        outage.note(format!("{error:#}"))
    };
    until_ready(report, || doctor::check(link), alert).await;
}

fn tell(alert: Option<impl Into<Trouble>>, report: &impl Fn(Event<'_>)) {
    if let Some(alert) = alert {
        report(Event::Alert(alert.into()));
    }
}

/// Repeats a request with growing pauses, until it succeeds or fails in a way that a retry cannot change.
async fn retry<T, F: Future<Output = Result<T, LinkError>>>(
    pause_max: Option<Duration>,
    report: &impl Fn(Event<'_>),
    call: impl Fn() -> F,
) -> Result<T, LinkError> {
    let (mut wait, mut outage) = (RETRY_FIRST, Outage::default());
    loop {
        match call().await {
            Err(error) if may_pass(&error) => {
                report(Event::Failed(format!("trying again: {error}")));
                tell(outage.note(error.to_string()), report);
            }
            answer => return answer,
        }
        tokio::time::sleep(wait).await;
        wait = (wait * 2).min(pause_max.unwrap_or(RETRY_MAX));
    }
}

/// Whether the same request may succeed later: the validator did not answer, is busy, or has an internal error. Any
/// other refusal (no such task, not registered, a bad signature, too large) would be the same again.
fn may_pass(error: &LinkError) -> bool {
    match error {
        LinkError::Unreachable(..) => true,
        LinkError::Answer(AnswerError::Refused { status, .. }) | LinkError::Foreign { status, .. } => {
            *status == 429 || *status >= 500
        }
        LinkError::Answer(AnswerError::Malformed(_)) | LinkError::Redirected(_) | LinkError::Endless => false,
    }
}

/// Time from `now` to the next pull at `cooldown_until`, both in Unix seconds. If `cooldown_until` is 0, the validator
/// has named no time.
fn pause(cooldown_until: u64, now: u64) -> Duration {
    if cooldown_until == 0 { BACK_OFF } else { Duration::from_secs(cooldown_until.saturating_sub(now)) }
}

#[cfg(test)]
mod tests;
