//! Cancels a job at its service without erasing a finished result.

use reqwest::Method;

use super::attempt::paid_calls;
use super::progress::Progress;
use super::responses::is_running;
use super::run::filled;
use crate::placeholders::Values;
use crate::preset::{Request, Step, Steps};
use crate::service::{POLL_TIMEOUT, Reply, Service};

/// Fails if the cancellation should be retried later.
pub(super) async fn cancel(
    service: &Service,
    steps: &Steps<Step>,
    constants: &Values,
    job: &Progress,
    cancellation: &Request,
) -> anyhow::Result<()> {
    // A URL of another origin is never requested.
    let Ok(request) = service.request(cancellation) else { return Ok(()) };
    // At Meshy, the request that cancels a waiting job also erases a finished job and its files, without a refund.
    let may_erase =
        cancellation.method == Method::DELETE && steps.lists().into_iter().any(|steps| paid_calls(steps) > 0);
    let values = Values(constants.0.clone().into_iter().chain(job.saved.0.clone()).collect());
    if may_erase && !is_still_running(service, next_poll(steps, job, &values, cancellation), &values).await? {
        tracing::info!(
            "a job whose task is gone has already ended, and stays in the account at {}",
            service.name
        );
        return Ok(());
    }
    let reply = service.send(request.header("content-length", 0).timeout(POLL_TIMEOUT)).await?;
    match service.check_status(&reply) {
        Ok(()) => tracing::info!("cancelled a job of {}, since its task is gone", service.name),
        Err(error) if may_succeed_later(&reply) => return Err(error),
        // The job has ended, or is past the point where it could be cancelled.
        Err(refusal) => tracing::warn!(
            "a job whose task is gone cannot be cancelled, and may be charged for: {refusal:#}"
        ),
    }
    Ok(())
}

/// The step that polls the job. The journal does not store the prompt's kind, so the cancellation identifies the steps.
fn next_poll<'a>(
    steps: &'a Steps<Step>,
    job: &Progress,
    values: &Values,
    cancellation: &Request,
) -> Option<&'a Step> {
    steps.lists().into_iter().find_map(|steps| {
        let (done, remaining) = steps.split_at_checked(job.step)?;
        let template = done.iter().rev().find_map(|step| step.cancel.as_ref())?;
        let is_same_job = filled(template, values).address == cancellation.address;
        remaining.iter().find(|step| is_same_job && step.repeat_while.is_some())
    })
}

async fn is_still_running(service: &Service, poll: Option<&Step>, values: &Values) -> anyhow::Result<bool> {
    let Some(poll) = poll else { return Ok(false) };
    let Ok(mut request) = service.request(&filled(&poll.request, values)) else { return Ok(false) };
    if let Some(body) = &poll.json {
        request = request.json(&values.fill(body));
    }
    let reply = service.send(request.timeout(POLL_TIMEOUT)).await?;
    if may_succeed_later(&reply) {
        service.check_status(&reply)?;
    }
    Ok(reply.status.is_success() && is_running(poll, &reply))
}

fn may_succeed_later(reply: &Reply) -> bool {
    reply.status.is_server_error() || matches!(reply.status.as_u16(), 401..=403 | 408 | 429)
}
