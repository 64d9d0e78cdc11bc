//! The miner's loop with one validator: pull, generate, submit, wait.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use sn17_wire::ss58;
use sn17_wire::synapse::{AnswerError, PromptKind, ProtocolTask, PullTaskReply};
use tokio::sync::{Semaphore, SemaphorePermit, watch};
use tokio::time::Instant;

use super::doctor;
use super::link::{Link, LinkError, MinerFeedback, now_secs};
use crate::generator::{GENERATED_WITHIN, Generator};
use crate::terminal::printable;

/// Pause after a final refusal, or after an answer without a cooldown. The subnet's own miner waits as long.
const BACK_OFF: Duration = Duration::from_secs(300);
/// Minimum pause after a pull that brought no task. If our clock is ahead of the validator's, a cooldown seems to end
/// too early. Without this pause, pulls would then follow each other at once, each of them a violation.
const EMPTY_PULL_PAUSE: Duration = Duration::from_secs(5);
/// Pause after the first failed attempt at a request. It doubles with each further one.
const RETRY_FIRST: Duration = Duration::from_millis(500);
/// Maximum pause between two attempts.
const RETRY_MAX: Duration = Duration::from_secs(60);
/// Maximum pause between two attempts to generate an object: the task does not wait for long.
const GENERATOR_RETRY_MAX: Duration = Duration::from_secs(15);
/// How long a result is still offered to a validator that the miner has left. Scoring it takes no longer.
const LAST_ANSWER_WITHIN: Duration = Duration::from_secs(300);
/// Pause after the first failed check of what a miner depends on. It doubles with each further one.
const CHECK_FIRST: Duration = Duration::from_secs(4);

/// Called for each event of a miner.
pub(crate) type Observer = Arc<dyn Fn(&Link, Event<'_>) + Send + Sync>;

/// Options of a miner's loop.
#[derive(Clone)]
pub(crate) struct Options {
    /// Stop after this number of submissions; never if `None`.
    pub(crate) submissions_max: Option<usize>,
    /// Called for each event.
    pub(crate) report: Observer,
}

/// An event of a miner's loop.
#[derive(Debug)]
pub(crate) enum Event<'a> {
    /// The validator assigned a task.
    Pulled(&'a ProtocolTask),
    /// The validator answered a submission.
    Answered(&'a ProtocolTask, &'a MinerFeedback),
    /// The miner waits this long before it continues.
    Waiting(Duration),
    /// A check, a request or the generator failed. The miner tries again, or submits an empty result in place of the
    /// generator's.
    Failed(String),
    /// A request failed in a way that a retry cannot change. The miner pulls again after a while.
    Refused(String),
}

/// Writes events to the log.
pub(crate) fn log(link: &Link, event: Event<'_>) {
    let validator = ss58::encode(&link.axon.hotkey);
    match event {
        Event::Pulled(task) => tracing::info!(validator, task.id, prompt = prompt_for_log(task), "pulled"),
        Event::Answered(task, verdict) => {
            let feedback = verdict.feedback.unwrap_or_default();
            let (score, failed) = (feedback.task_fidelity_score, feedback.validation_failed);
            let reward = feedback.current_miner_reward;
            tracing::info!(validator, task.id, score, failed, reward, message = verdict.message, "answered");
        }
        Event::Waiting(wait) => {
            tracing::info!(validator, seconds = wait.as_secs(), "waiting before the next pull");
        }
        Event::Failed(reason) => tracing::warn!(validator, "{}", printable(&reason)),
        Event::Refused(reason) => tracing::error!(validator, "{}; pulling again later", printable(&reason)),
    }
}

fn prompt_for_log(task: &ProtocolTask) -> String {
    match task.kind {
        PromptKind::Text => task.prompt.clone(),
        PromptKind::Image => "(picture)".to_owned(),
    }
}

/// What a loop shares with those of other validators, and what ends it.
#[derive(Clone, Debug)]
pub(super) struct Place {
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
pub(crate) async fn mine(link: Link, generator: Arc<Generator>, options: Options) {
    let (_stays, left) = watch::channel(());
    let turns = Arc::new(Semaphore::new(1));
    mine_at(&Place { turns, left }, &link, &generator, &options).await;
}

/// The same as [`mine_at`], after everything that the miner depends on has been checked.
pub(super) async fn mine_when_checked(place: &Place, link: &Link, generator: &Generator, options: &Options) {
    let report = |event: Event<'_>| (options.report)(link, event);
    tokio::select! {
        () = until_ready(&report, || doctor::check(link)) => {}
        () = place.left() => return,
    }
    mine_at(place, link, generator, options).await;
}

/// The same as [`mine`], for one of several validators. After the miner has left the validator, the loop ends with its
/// current task.
pub(super) async fn mine_at(place: &Place, link: &Link, generator: &Generator, options: &Options) {
    let report = |event: Event<'_>| (options.report)(link, event);
    let mut answered = 0;
    while options.submissions_max.is_none_or(|max| answered < max) {
        let pulled = tokio::select! {
            pulled = pull_when_ready(place, link, generator, &report) => pulled,
            () = place.left() => return,
        };
        let pause = match pulled {
            Ok((_, PullTaskReply { task: None, cooldown_until, .. })) => {
                pause(cooldown_until, now_secs()).max(EMPTY_PULL_PAUSE)
            }
            Ok((turn, PullTaskReply { task: Some(task), .. })) => {
                report(Event::Pulled(&task));
                let results = generated(generator, &task, GENERATED_WITHIN, &report).await;
                drop(turn);
                let answer = tokio::select! {
                    answer = submit(link, &task, &results, &report) => answer,
                    // It may never answer again.
                    () = async { place.left().await; tokio::time::sleep(LAST_ANSWER_WITHIN).await } => return,
                };
                match answer {
                    Ok(cooldown_until) => {
                        answered += 1;
                        pause(cooldown_until, now_secs())
                    }
                    Err(error) => back_off(&error, &report),
                }
            }
            Err(error) => back_off(&error, &report),
        };
        if options.submissions_max.is_none_or(|max| answered < max) {
            tokio::select! {
                () = wait(pause, &report) => {}
                () = place.left() => return,
            }
        }
    }
}

/// Reports a final refusal, and returns the pause after it.
fn back_off(error: &LinkError, report: &impl Fn(Event<'_>)) -> Duration {
    report(Event::Refused(error.to_string()));
    BACK_OFF
}

/// Pulls when the generator runs and it is this validator's turn. The turn lasts until the permit is dropped.
async fn pull_when_ready<'a>(
    place: &'a Place,
    link: &Link,
    generator: &Generator,
    report: &impl Fn(Event<'_>),
) -> Result<(Option<SemaphorePermit<'a>>, PullTaskReply), LinkError> {
    // Every result counts for the cooldown, an empty one too. So a task is worth pulling only if it can be worked on.
    until_ready(report, || generator.check()).await;
    let is_in_doubt = AtomicBool::new(false);
    let pull = || async {
        // While a validator does not answer, it must not keep the others waiting. So after a failure it gets another turn
        // only when it answers a request that needs none.
        if is_in_doubt.swap(true, Ordering::Relaxed) {
            link.clock_skew_secs().await?;
        }
        let turn = place.turns.acquire().await.ok();
        Ok((turn, link.pull().await?))
    };
    retry(report, pull).await
}

/// Submits a result; returns the time of the next pull in Unix seconds.
async fn submit(
    link: &Link,
    task: &ProtocolTask,
    results: &[u8],
    report: &impl Fn(Event<'_>),
) -> Result<u64, LinkError> {
    // Sending the same result again is safe: the validator counts it once.
    let verdict = retry(report, || link.submit(&task.id, &task.prompt, results)).await?;
    report(Event::Answered(task, &verdict));
    Ok(verdict.cooldown_until)
}

/// Generates the result for a task. If that fails it tries again, for as long as `within`; then it passes on the task
/// with an empty result.
async fn generated(
    generator: &Generator,
    task: &ProtocolTask,
    within: Duration,
    report: &impl Fn(Event<'_>),
) -> Vec<u8> {
    let deadline = Instant::now() + within;
    let mut wait = RETRY_FIRST;
    loop {
        let error = match tokio::time::timeout_at(deadline, generator.generate(task)).await {
            Ok(Ok(results)) => return results.unwrap_or_default(),
            Ok(Err(error)) => error,
            Err(_) => anyhow::anyhow!("the generator has not answered within {} s", within.as_secs()),
        };
        if !generator.may_recover(&error) || Instant::now() + wait >= deadline {
            report(Event::Failed(format!("passing on the task with an empty result: {error:#}")));
            return Vec::new();
        }
        report(Event::Failed(format!("trying again: {error:#}")));
        tokio::time::sleep(wait).await;
        wait = (wait * 2).min(GENERATOR_RETRY_MAX);
    }
}

/// Repeats a check with growing pauses until it succeeds, and reports each failure.
async fn until_ready<F: Future<Output = anyhow::Result<()>>>(
    report: &impl Fn(Event<'_>),
    check: impl Fn() -> F,
) {
    let mut wait = CHECK_FIRST;
    while let Err(error) = check().await {
        report(Event::Failed(format!(
            "no task is pulled yet, checking again in {} s: {error:#}",
            wait.as_secs()
        )));
        tokio::time::sleep(wait).await;
        wait = (wait * 2).min(RETRY_MAX);
    }
}

/// Repeats a request with growing pauses, until it succeeds or fails in a way that a retry cannot change.
async fn retry<T, F: Future<Output = Result<T, LinkError>>>(
    report: &impl Fn(Event<'_>),
    call: impl Fn() -> F,
) -> Result<T, LinkError> {
    let mut wait = RETRY_FIRST;
    loop {
        match call().await {
            Err(error) if may_pass(&error) => report(Event::Failed(format!("trying again: {error}"))),
            answer => return answer,
        }
        tokio::time::sleep(wait).await;
        wait = (wait * 2).min(RETRY_MAX);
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

async fn wait(duration: Duration, report: &impl Fn(Event<'_>)) {
    if !duration.is_zero() {
        report(Event::Waiting(duration));
        tokio::time::sleep(duration).await;
    }
}

#[cfg(test)]
mod tests {
    use sn17_splat::procedural;
    use sn17_wire::sr25519::Keypair;
    use sn17_wire::synapse::Axon;

    use super::*;
    use crate::mock::{Mock, answer, nowhere};

    #[test]
    fn only_what_may_pass_is_asked_again() {
        let refused =
            |status| LinkError::Answer(AnswerError::Refused { status, message: "words".to_owned() });
        for status in [429, 500, 502, 503, 504] {
            assert!(may_pass(&refused(status)), "{status}");
        }
        for status in [400, 401, 403, 404, 413, 415] {
            assert!(!may_pass(&refused(status)), "{status}");
        }
        assert!(!may_pass(&LinkError::Answer(AnswerError::Malformed("no JSON".to_owned()))));
        let page = |status| LinkError::Foreign { status, words: "a web page".to_owned(), proxy: None };
        assert!(may_pass(&page(502)) && !may_pass(&page(413)));
    }

    #[test]
    fn pulls_wait_for_the_cooldown_or_back_off() {
        assert_eq!(pause(1_300, 1_000), Duration::from_secs(300));
        assert_eq!(pause(0, 1_000), BACK_OFF);
        assert_eq!(pause(1_000, 1_030), Duration::ZERO, "a clock ahead sees the cooldown as over");
    }

    #[tokio::test]
    async fn a_final_refusal_ends_the_tries() {
        let refusals = std::sync::Mutex::new(vec![403, 503]);
        let failures = std::sync::Mutex::new(0);
        let report = |_: Event<'_>| *failures.lock().unwrap() += 1;
        let call = || {
            let status = refusals.lock().unwrap().pop().unwrap();
            std::future::ready(Err::<(), _>(LinkError::Answer(AnswerError::Refused {
                status,
                message: String::new(),
            })))
        };
        let answer = retry(&report, call).await;
        assert!(answer.unwrap_err().to_string().contains("403"));
        assert_eq!(*failures.lock().unwrap(), 1, "the busy one was reported and asked again");
    }

    fn task() -> ProtocolTask {
        ProtocolTask { seed: None, kind: PromptKind::Text, id: "1".to_owned(), prompt: "a lamp".to_owned() }
    }

    /// What a generator with these answers comes to, the last of them again and again, and what was reported.
    async fn outcome(answers: Vec<Vec<u8>>) -> (Vec<u8>, Vec<String>) {
        let count = std::sync::atomic::AtomicUsize::new(0);
        let server = Mock::start(move |_| {
            let number = count.fetch_add(1, Ordering::Relaxed);
            answers[number.min(answers.len() - 1)].clone()
        })
        .await;
        let generator = Generator::endpoint(&server.url()).unwrap();
        let said = std::sync::Mutex::new(Vec::new());
        let report = |event: Event<'_>| said.lock().unwrap().push(format!("{event:?}"));
        let results = generated(&generator, &task(), Duration::from_secs(3), &report).await;
        (results, said.into_inner().unwrap())
    }

    #[tokio::test]
    async fn a_generator_is_asked_again_while_the_task_lasts() {
        let splat = procedural::object("a lamp", procedural::Quality::Intact, 1);
        let splat = sn17_splat::encode_ply(&splat).unwrap();
        let (results, said) = outcome(vec![answer(500, "", b"busy"), answer(200, "", &splat)]).await;
        assert!(!results.is_empty() && said.len() == 1 && said[0].contains("trying again"), "{said:?}");

        let (results, said) = outcome(vec![answer(200, "", b"<html>")]).await;
        assert!(results.is_empty() && said.len() > 1, "{said:?}");
        assert!(said.last().unwrap().contains("passing on the task with an empty result"), "{said:?}");
    }

    fn link(validator: &Mock) -> Link {
        let keypair = Keypair::from_mini_secret(&[1; 32]);
        let axon =
            Axon { ip: "127.0.0.1".to_owned(), port: validator.address.port(), hotkey: keypair.hotkey() };
        Link::new(axon, Arc::new(keypair)).unwrap()
    }

    #[tokio::test]
    async fn a_task_is_finished_before_a_validator_is_left() {
        let validator = Mock::validator().await;
        let (stays, left) = watch::channel(());
        let stays = std::sync::Mutex::new(Some(stays));
        let leave_when_pulled = move |_: &Link, event: Event<'_>| {
            if matches!(event, Event::Pulled(_)) {
                stays.lock().unwrap().take();
            }
        };
        let options = Options { submissions_max: None, report: Arc::new(leave_when_pulled) };
        let place = Place { turns: Arc::new(Semaphore::new(1)), left };
        let link = link(&validator);
        let generator = Generator::procedural(procedural::Quality::Intact, link.keypair.hotkey(), None);
        mine_at(&place, &link, &generator, &options).await;
        let lines: Vec<String> = validator.asked().into_iter().map(|asked| asked.line).collect();
        assert_eq!(lines, ["POST /PullTask", "POST /SubmitResults"]);
    }

    #[tokio::test]
    async fn nothing_is_pulled_while_the_generator_is_down() {
        let validator = Mock::start(|_| answer(500, "", b"")).await;
        let link = link(&validator);
        let generator = Arc::new(Generator::endpoint(&nowhere().await.to_string()).unwrap());
        let said = Arc::new(std::sync::Mutex::new(Vec::new()));
        let heard = Arc::clone(&said);
        let report: Observer = Arc::new(move |_, event| heard.lock().unwrap().push(format!("{event:?}")));
        let options = Options { submissions_max: None, report };
        let ended = tokio::time::timeout(Duration::from_secs(1), mine(link, generator, options)).await;
        assert!(ended.is_err() && validator.asked().is_empty());
        assert!(said.lock().unwrap()[0].contains("no task is pulled yet"), "{said:?}");
    }
}
