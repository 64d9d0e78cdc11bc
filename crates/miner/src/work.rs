//! The miner's loop with one validator: pull, generate, submit, wait.

use std::sync::Arc;
use std::time::Duration;

use backon::Retryable as _;
use sn17_core::alerts::{Alert, IN_A_ROW, Watch};
use sn17_core::{TaskId, ss58};
use sn17_generator::Generator;
use sn17_program::backoff;
use sn17_teams::model::category::Category;
use sn17_wire::synapse::{ProtocolTask, PullTaskReply};
use tokio::sync::{Semaphore, watch};
use tokio::time::Instant;

use super::attempts::Attempts;
use super::link::{Link, LinkError, SubmitNotes, now_secs};
use super::on_demand::{Memory, Shift, task_ids};
use super::outbox::{self, Original, Outbox};
use super::requests::{RETRY_MAX, pull_in_turn, submit, tell};
use super::rules::Rules;
use super::troubles::{self, Banned, Outage, Trouble, Unregistered};
use super::wanted::{Gone, until_gone};
use super::{doctor, original};
use crate::ending::Ending;
use crate::events::{Event, Observer, prompt_for_log};
use crate::feedback::Follower;
use crate::setbacks::pause_of;

/// Pause after a final refusal, or after an answer without a cooldown. The subnet's own miner waits as long.
const BACK_OFF: Duration = Duration::from_secs(300);
/// Minimum pause after a pull that brought no task. If our clock is ahead of the validator's, a cooldown seems to end
/// too early. Without this pause, pulls would then follow each other at once, each of them a violation.
const EMPTY_PULL_PAUSE: Duration = Duration::from_secs(5);
/// The pause after a final refusal on demand, where clients wait.
const BACK_OFF_ON_DEMAND: Duration = Duration::from_secs(15);
/// How long a miner that has ended still sends generators' own meshes. Those on disk are sent at its next start.
const LAST_ORIGINALS_WITHIN: Duration = Duration::from_secs(180);
/// When a validator that publishes no rules is asked for them again.
const RULES_AGAIN_AFTER: Duration = Duration::from_secs(3600);
/// How long a result is still offered to a validator that the miner has left. Scoring it takes no longer.
const LAST_ANSWER_WITHIN: Duration = Duration::from_secs(300);
/// Pause after the first failed check of what a miner depends on. It doubles with each further one.
const CHECK_FIRST: Duration = Duration::from_secs(4);

const ONLY_FINISHES: &str = "the generator has been replaced, and only finishes its paid jobs";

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
    /// Whether the last submission's verdict is awaited. A program that embeds a miner has other ways to learn the verdict.
    pub(super) awaits_verdicts: bool,
    /// Whether the miner takes no new task, and ends once its paid jobs are delivered.
    pub(super) only_finishes: bool,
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
/// After a restart the validator hands out the same task again.
pub async fn mine(link: Link, generator: Arc<Generator>, options: Options) {
    mine_after(std::future::ready(()), link, generator, options).await;
}

/// The same as [`mine`], for an on-demand network. Until `start` is ready, the miner takes no task and resumes no job, and so
/// pays for nothing. The miner is online meanwhile, reports its prices, and uploads the source meshes of earlier results.
pub async fn mine_after(
    start: impl Future<Output = ()>,
    link: Link,
    generator: Arc<Generator>,
    options: Options,
) {
    mine_alone(start, &link, &generator, &options, false).await;
}

/// The same as [`mine_after`], for a miner whose generator has been replaced. The miner takes no new task, and returns once its
/// paid jobs and their source meshes are delivered.
pub async fn finish_jobs_after(
    start: impl Future<Output = ()>,
    link: Link,
    generator: Arc<Generator>,
    options: Options,
) {
    mine_alone(start, &link, &generator, &options, true).await;
}

async fn mine_alone(
    start: impl Future<Output = ()>,
    link: &Link,
    generator: &Generator,
    options: &Options,
    only_finishes: bool,
) {
    let (_stays, left) = watch::channel(());
    let turns = Arc::new(Semaphore::new(1));
    let attempts = Attempts::of(generator);
    let place = Place { attempts, turns, left, awaits_verdicts: false, only_finishes };
    mine_at(&place, start, link, generator, options).await;
}

/// Whether the generator has an open paid job, or a source mesh to upload, for the miner and the network of `link`.
pub fn has_paid_work(link: &Link, generator: &Generator) -> bool {
    let prefix = task_prefix(link);
    let outbox = Outbox::open(generator.state_folder().map(|folder| outbox::folder_of(folder, &prefix)));
    !(generator.paid_tasks(&prefix).is_empty() && outbox.waiting().is_empty())
}

/// The tasks whose paid jobs are open at a service, for the miner and the network of `link`.
pub fn tasks_with_open_jobs(link: &Link, generator: &Generator) -> Vec<TaskId> {
    let prefix = task_prefix(link);
    task_ids(&prefix, &(&generator.unfetched_tasks(&prefix) & &generator.paid_tasks(&prefix)))
}

/// The same as [`mine_at`], after everything that the miner depends on has been checked.
pub(super) async fn mine_when_checked(place: &Place, link: &Link, generator: &Generator, options: &Options) {
    let report = |event: Event<'_>| (options.report)(link, event);
    tokio::select! {
        () = until_checked(link, &report) => {}
        () = place.left() => return,
    }
    mine_at(place, std::future::ready(()), link, generator, options).await;
}

/// The same as [`mine_after`], for one of several validators. After the miner has left the validator, the loop ends with its
/// current task.
pub(super) async fn mine_at(
    place: &Place,
    start: impl Future<Output = ()>,
    link: &Link,
    generator: &Generator,
    options: &Options,
) {
    let report = |event: Event<'_>| (options.report)(link, event);
    let prefix = task_prefix(link);
    let outbox = Outbox::open(generator.state_folder().map(|folder| outbox::folder_of(folder, &prefix)));
    let shift = Shift {
        link,
        generator,
        outbox: &outbox,
        turns: &place.turns,
        within: place.attempts.within,
        prefix: &prefix,
        report: &report,
        hold: place.only_finishes.then(|| pause_of(Category::Busy, ONLY_FINISHES.to_owned())),
    };
    let uploads = async {
        loop {
            original::hand_in_all(link, &outbox, &report).await;
            outbox.arrived.notified().await;
        }
    };
    let tasks = async {
        shift.stand_by(start).await;
        take_tasks(place, &shift, options.submissions_max).await;
    };
    tokio::select! {
        () = Box::pin(tasks) => {}
        never = uploads => never,
    }
    // A miner that only finishes its jobs has no next start.
    let within = if place.only_finishes { Duration::MAX } else { LAST_ORIGINALS_WITHIN };
    if tokio::time::timeout(within, original::hand_in_all(link, &outbox, &report)).await.is_err() {
        let left = outbox.waiting().len();
        report(Event::Failed(format!("{left} source meshes are not confirmed yet")));
    }
}

/// What the loop remembers from one pull to the next.
struct Course {
    rules: Rules,
    rules_due: Instant,
    watch: Watch,
    follower: Follower,
    refused_pulls: Outage,
    on_demand: Memory,
}

/// What follows a pull, and the work on its task.
#[derive(Default)]
struct Next {
    pause: Duration,
    is_turned_away: bool,
    has_submitted: bool,
}

async fn take_tasks(place: &Place, shift: &Shift<'_>, submissions_max: Option<usize>) {
    let (link, report) = (shift.link, &shift.report);
    let mut course = Course {
        rules: Rules::default(),
        rules_due: Instant::now(),
        watch: Watch::default(),
        follower: Follower::new(),
        refused_pulls: Outage::default(),
        on_demand: Memory::default(),
    };
    let mut answered = 0;
    let goes_on = |answered| submissions_max.is_none_or(|max| answered < max);
    while goes_on(answered) {
        if place.only_finishes {
            shift.generator.forget_failed_jobs(shift.prefix);
            if shift.paid_tasks().is_empty() {
                return;
            }
        }
        // A miner that waits on demand only pulls, since each request costs its network money.
        if !(link.is_on_demand() && course.on_demand.is_waiting()) {
            tokio::select! {
                () = follow_rules(link, &mut course.rules, &mut course.rules_due, report) => {}
                () = place.left() => return,
            }
        }
        let left = submissions_max.map(|max| max - answered);
        course.on_demand.submissions_left = left.and_then(|left| left.try_into().ok());
        let next = if link.is_on_demand() {
            Box::pin(round_on_demand(place, shift, &mut course)).await
        } else {
            Box::pin(round_of_competition(place, shift, &mut course)).await
        };
        let Some(next) = next else { return };
        answered += usize::from(next.has_submitted);
        if goes_on(answered) {
            tokio::select! {
                () = Box::pin(wait_for_next_pull(shift, &mut course, &next)) => {}
                () = place.left() => return,
            }
        }
    }
    if place.awaits_verdicts && !link.is_on_demand() {
        Box::pin(course.follower.finish(link, &mut course.watch, report)).await;
    }
}

/// A miner that was turned away because it is banned or not registered waits only until that has changed.
async fn wait_for_next_pull(shift: &Shift<'_>, course: &mut Course, next: &Next) {
    let (link, report) = (shift.link, &shift.report);
    let is_excluded = |error: anyhow::Error| error.is::<Unregistered>() || error.is::<Banned>();
    if next.is_turned_away && doctor::check(link).await.is_err_and(is_excluded) {
        until_checked(link, report).await;
    } else if !link.is_on_demand() {
        if !next.pause.is_zero() {
            report(Event::Waiting(next.pause));
        }
        course.follower.wait(link, next.pause, &mut course.watch, report).await;
    } else if !next.is_turned_away && course.on_demand.jobs.has_running() {
        shift.watch_jobs(&mut course.on_demand, next.pause).await;
    } else if !next.pause.is_zero() {
        if next.pause > EMPTY_PULL_PAUSE {
            report(Event::Waiting(next.pause));
        }
        tokio::time::sleep(next.pause).await;
    }
}

/// None if the miner has left the validator.
async fn round_on_demand(place: &Place, shift: &Shift<'_>, course: &mut Course) -> Option<Next> {
    let began = Instant::now();
    let pull = async {
        let said = shift.prepare(&mut course.on_demand).await;
        (shift.pull(&said).await, said)
    };
    let (pulled, said) = tokio::select! {
        pulled = pull => pulled,
        () = place.left() => return None,
    };
    course.note_pull(pulled.as_ref().err(), &shift.report);
    let given_up = async {
        place.left().await;
        tokio::time::sleep(shift.within + LAST_ANSWER_WITHIN).await;
        sn17_program::exit_gate::between_paid_requests().await;
    };
    let round = match pulled {
        // Its policy has changed. A task stays with the miner, and comes with the next pull.
        Ok(_) if !shift.link.is_on_demand() => return Some(Next::default()),
        Ok((turn, pulled)) => tokio::select! {
            round = shift.act_on(pulled, turn, &said, began, &mut course.on_demand, &course.rules) => round,
            () = given_up => return None,
        },
        Err(error) => Err(error),
    };
    Some(match round {
        Ok(round) => Next {
            pause: round.rest,
            is_turned_away: round.rest > BACK_OFF,
            has_submitted: round.has_submitted,
        },
        Err(error) => Next { pause: BACK_OFF_ON_DEMAND, ..back_off(&error, &shift.report) },
    })
}

/// None if the miner has left the validator.
async fn round_of_competition(place: &Place, shift: &Shift<'_>, course: &mut Course) -> Option<Next> {
    let Shift { link, generator, prefix, report, .. } = shift;
    let pull = async {
        until_generator_runs(link, generator, report).await;
        // The network may turn out to be on demand.
        let said = shift.report_keeping(shift.paid_tasks().first().copied());
        pull_in_turn(&place.turns, link, generator, false, &said, report).await
    };
    let pulled = tokio::select! {
        pulled = pull => pulled,
        () = place.left() => return None,
    };
    course.note_pull(pulled.as_ref().err(), report);
    let (turn, pulled) = match pulled {
        Ok(_) if link.is_on_demand() => return Some(Next::default()),
        Ok(pulled) => pulled,
        Err(error) => return Some(back_off(&error, report)),
    };
    let PullTaskReply { task, cooldown_until, cooldown_violations, validation_threshold, .. } = pulled.reply;
    let Some(task) = task else {
        generator.release(prefix, None).await;
        let pause = pause(cooldown_until, now_secs()).max(EMPTY_PULL_PAUSE);
        if cooldown_violations > 0 && pause > EMPTY_PULL_PAUSE {
            course.follower.note_violation();
            tell(course.watch.note_cooldown(pause.as_secs()), report);
        }
        // Validators send a stranger away with a long cooldown, and count no violation.
        let is_turned_away = cooldown_violations == 0 && pause > EMPTY_PULL_PAUSE;
        return Some(Next { pause, is_turned_away, has_submitted: false });
    };
    report(Event::Pulled(&task));
    tell(course.rules.note_threshold(validation_threshold), report);
    let made = make(place, link, generator, &task, pulled.is_withdrawn, &course.rules, report).await;
    let Some(mut ending) = made else { return Some(Next::default()) };
    drop(turn);

    let mut original = ending.take_original().map(|glb| Original::in_memory(&task.id, glb));
    // The client would wait for a mesh that is announced.
    if original.take_if(|_| !shift.outbox.has_room()).is_some() {
        let cause = "too many wait in memory for their upload; give the miner a writable --paid-jobs folder";
        report(Event::Failed(format!("the source mesh is not sent, since {cause}")));
    }
    let notes =
        SubmitNotes { source_mesh: original.as_ref().map(Original::announcement), ..SubmitNotes::default() };
    let answer = tokio::select! {
        answer = submit(link, &task, &mut ending, notes, None, &course.rules.submissions, report) => answer,
        // It may never answer again.
        () = async { place.left().await; tokio::time::sleep(LAST_ANSWER_WITHIN).await } => {
            generator.release(prefix, None).await;
            return None;
        }
    };
    let answer = match answer {
        Ok(answer) => answer,
        Err(error) => return Some(back_off(&error, report)),
    };
    // Only now, since until here a restart or a refusal would bring the same task again.
    generator.release(prefix, None).await;
    let pause = pause(answer.cooldown_until, now_secs());
    if answer.is_pending() {
        course.follower.note_pending(&task.id, prompt_for_log(&task));
    }
    tell(troubles::note(&mut course.watch, &ending, &answer), report);
    tell(course.watch.note_cooldown(pause.as_secs()), report);
    if let Some(original) = original {
        shift.outbox.submitted(original, answer.ticket);
    }
    Some(Next { pause, is_turned_away: false, has_submitted: true })
}

impl Course {
    fn note_pull(&mut self, refusal: Option<&LinkError>, report: &impl Fn(Event<'_>)) {
        match refusal {
            None => self.refused_pulls = Outage::default(),
            Some(error) => tell(self.refused_pulls.note(error.to_string()), report),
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
        gone = until_gone(link, generator, task, is_withdrawn), if generator.is_paid() => gone,
        ending = place.attempts.make(generator, &own, rules, report) => return Some(ending),
    };
    report(Event::Failed("the task is gone, so nothing more is paid for it".to_owned()));
    generator.release(&prefix, None).await;
    (gone == Gone::Withdrawn).then_some(Ending::Passed)
}

/// Keeps the paid jobs of this loop apart from those of other miners and validators. It has no address, which may change.
pub(crate) fn task_prefix(link: &Link) -> String {
    format!("{}/{}/", ss58::encode(&link.identity()), ss58::encode(&link.axon.hotkey))
}

/// Reads the validator's rules if that is due: before every pull, and seldom of a validator that has not published them.
async fn follow_rules(link: &Link, rules: &mut Rules, due: &mut Instant, report: &impl Fn(Event<'_>)) {
    if Instant::now() < *due {
        return;
    }
    match link.rules().await {
        Ok(Some(published)) => tell(rules.note_published(&published), report),
        Ok(None) => *due = Instant::now() + RULES_AGAIN_AFTER,
        // The pull that follows says what is wrong.
        Err(_) => {}
    }
}

/// Reports a final refusal, and returns the pause after it.
fn back_off(error: &LinkError, report: &impl Fn(Event<'_>)) -> Next {
    report(Event::Refused(error.to_string()));
    Next { pause: BACK_OFF, is_turned_away: true, has_submitted: false }
}

async fn until_generator_runs(link: &Link, generator: &Generator, report: &impl Fn(Event<'_>)) {
    // Every result counts for the cooldown, an empty one too. So a task is worth pulling only if it can be worked on.
    // A generator that is only restarted is back before the third check.
    let alert = |error: &anyhow::Error, before| {
        (before >= IN_A_ROW - 1).then(|| Alert::GeneratorAway { reason: format!("{error:#}") }.into())
    };
    let prefix = task_prefix(link);
    until_ready(RETRY_MAX, report, || generator.check_for(&prefix), alert).await;
}

/// Repeats a check with growing pauses until it succeeds, and reports each failure. `alert` gets a failure and the number of
/// those before it.
async fn until_ready<F: Future<Output = anyhow::Result<()>>>(
    pause_max: Duration,
    report: &impl Fn(Event<'_>),
    check: impl Fn() -> F,
    mut alert: impl FnMut(&anyhow::Error, u32) -> Option<Trouble>,
) {
    let mut before = 0_u32;
    let checks = check.retry(backoff::doubling(CHECK_FIRST, pause_max)).notify(|error, wait| {
        report(Event::Failed(format!(
            "no task is pulled yet, checking again in {} s: {}",
            wait.as_secs(),
            sn17_program::failure::describe(error)
        )));
        tell(alert(error, before), report);
        before = before.saturating_add(1);
    });
    checks.await.expect("the backoff never ends, so only a success ends the checks");
}

/// Waits until a pull from this validator would be accepted.
async fn until_checked(link: &Link, report: &impl Fn(Event<'_>)) {
    let mut outage = Outage::default();
    let alert = |error: &anyhow::Error, _| {
        if error.is::<Unregistered>() {
            outage = Outage::default();
            return Some(Alert::Unregistered.into());
        }
        if let Some(Banned(reason)) = error.downcast_ref::<Banned>() {
            outage = Outage::default();
            return Some(Alert::Banned { reason: reason.clone() }.into());
        }
        outage.note(format!("{error:#}"))
    };
    until_ready(link.pause_max().unwrap_or(RETRY_MAX), report, || doctor::check(link), alert).await;
}

/// Time from `now` to the next pull at `cooldown_until`, both in Unix seconds. If `cooldown_until` is 0, the validator
/// has named no time.
fn pause(cooldown_until: u64, now: u64) -> Duration {
    if cooldown_until == 0 { BACK_OFF } else { Duration::from_secs(cooldown_until.saturating_sub(now)) }
}

#[cfg(test)]
mod tests;
