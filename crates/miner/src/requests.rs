//! A miner's pulls and submissions, repeated for as long as that may help.

use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::time::Duration;

use backon::Retryable as _;
use sn17_core::policy::SubmissionRules;
use sn17_generator::Generator;
use sn17_program::backoff;
use sn17_teams::model::report::Report;
use sn17_wire::synapse::{AnswerError, ProtocolTask};
use tokio::sync::{Semaphore, SemaphorePermit};

use crate::ending::Ending;
use crate::events::Event;
use crate::link::{Link, LinkError, MinerFeedback, Pulled, SubmitNotes};
use crate::precheck;
use crate::thinning::FullObject;
use crate::troubles::{Outage, Trouble};

/// Pause after the first failed attempt at a request. It doubles with each further one.
const RETRY_FIRST: Duration = Duration::from_millis(500);
/// Maximum pause between two attempts.
pub(crate) const RETRY_MAX: Duration = Duration::from_secs(60);
/// A proxy may close the connection on a large request before its 413 is read. So many such uploads in a row, to a validator
/// that answers small requests, count as one.
const CUT_OFF_MAX: u32 = 4;
/// After so many failed uploads to the bucket, the splat is thinned to fit a request.
const STAGING_ATTEMPTS_MAX: u32 = 5;

/// Pulls when it is this validator's turn. The turn lasts until the permit is dropped.
pub(crate) async fn pull_in_turn<'a>(
    turns: &'a Semaphore,
    link: &Link,
    generator: &Generator,
    is_heartbeat: bool,
    said: &Report,
    report: &impl Fn(Event<'_>),
) -> Result<(Option<SemaphorePermit<'a>>, Pulled), LinkError> {
    let is_in_doubt = AtomicBool::new(false);
    let pull = || async {
        // While a validator does not answer, it must not keep the others waiting. So after a failure it gets another turn
        // only when it answers a request that needs none.
        if is_in_doubt.swap(true, Ordering::Relaxed) {
            link.clock_skew_secs().await?;
        }
        let turn = if is_heartbeat { None } else { turns.acquire().await.ok() };
        Ok((turn, link.pull_for(generator, is_heartbeat, said).await?))
    };
    retry(link.pause_max(), report, pull).await
}

/// An object that proves too large is thinned until it arrives, or else the task is skipped: it would stay assigned otherwise.
pub(crate) async fn submit(
    link: &Link,
    task: &ProtocolTask,
    ending: &mut Ending,
    mut notes: SubmitNotes,
    full: Option<&FullObject<'_>>,
    rules: &SubmissionRules,
    report: &impl Fn(Event<'_>),
) -> Result<MinerFeedback, LinkError> {
    loop {
        let results = if let Ending::Object(spz, _) = &*ending { &spz[..] } else { &[] };
        if let Some(full) = full {
            full.warn_if_thinned(results, &mut notes.warnings);
        }
        let three_quarters = results.len() as u64 * 3 / 4;
        let (error, splat_bytes_max) = match send(link, task, results, &notes, report).await {
            Err(error @ LinkError::Staging(_)) => (error, link.inline_bytes_max().unwrap_or(three_quarters)),
            Err(error) if !results.is_empty() && (error.is_too_large() || error.is_cut_off()) => {
                (error, three_quarters)
            }
            answer => return answer.inspect(|verdict| report(Event::Answered(task, verdict))),
        };
        let reason = format!(
            "a result of {} bytes is too large for the validator or its proxy: {error}",
            results.len()
        );
        let smaller = SubmissionRules { splat_bytes_max, ..*rules };
        let thinned = precheck::fitted(results.to_vec(), &smaller).await;
        let is_smaller = thinned.len() < results.len();
        report(Event::Failed(format!(
            "{reason}; {}",
            if is_smaller { "sending a smaller one" } else { "skipping the task" }
        )));
        notes.error = (!is_smaller).then(|| reason.clone());
        *ending = if is_smaller { Ending::Object(thinned, None) } else { Ending::Refused(reason) };
    }
}

/// Sending the same result again is safe: the validator counts it once.
async fn send(
    link: &Link,
    task: &ProtocolTask,
    results: &[u8],
    notes: &SubmitNotes,
    report: &impl Fn(Event<'_>),
) -> Result<MinerFeedback, LinkError> {
    let cut_off = AtomicU32::new(0);
    let failed_uploads = AtomicU32::new(0);
    let once = || async {
        let answer = link.submit_with(&task.id, &task.prompt, results, notes).await;
        if matches!(answer, Err(LinkError::Staging(_)))
            && failed_uploads.fetch_add(1, Ordering::Relaxed) + 1 >= STAGING_ATTEMPTS_MAX
        {
            return Ok(answer);
        }
        let is_cut_off = !results.is_empty() && answer.as_ref().is_err_and(LinkError::is_cut_off);
        if !(is_cut_off && link.clock_skew_secs().await.is_ok()) {
            cut_off.store(0, Ordering::Relaxed);
        } else if cut_off.fetch_add(1, Ordering::Relaxed) + 1 >= CUT_OFF_MAX {
            // The inner error ends the retries.
            return Ok(answer);
        }
        answer.map(Ok)
    };
    retry(link.pause_max(), report, once).await?
}

pub(crate) fn tell(alert: Option<impl Into<Trouble>>, report: &impl Fn(Event<'_>)) {
    if let Some(alert) = alert {
        report(Event::Alert(alert.into()));
    }
}

/// Repeats a request with growing pauses, until it succeeds or fails in a way that a retry cannot change.
pub(crate) async fn retry<T, F: Future<Output = Result<T, LinkError>>>(
    pause_max: Option<Duration>,
    report: &impl Fn(Event<'_>),
    call: impl Fn() -> F,
) -> Result<T, LinkError> {
    let mut outage = Outage::default();
    call.retry(backoff::doubling(RETRY_FIRST, pause_max.unwrap_or(RETRY_MAX)))
        .when(may_pass)
        .notify(|error, _| {
            report(Event::Failed(format!("trying again: {error}")));
            tell(outage.note(error.to_string()), report);
        })
        .await
}

/// Whether the same request may succeed later: the validator did not answer, is busy, or has an internal error. Any
/// other refusal (no such task, not registered, a bad signature, too large) would be the same again.
pub(crate) fn may_pass(error: &LinkError) -> bool {
    match error {
        LinkError::Unreachable(..) | LinkError::Staging(_) => true,
        LinkError::Answer(AnswerError::Refused { status, .. }) | LinkError::Foreign { status, .. } => {
            *status == 429 || *status >= 500
        }
        LinkError::Answer(AnswerError::Malformed(_))
        | LinkError::Redirected(_)
        | LinkError::ResponseTooLarge => false,
    }
}
