//! Sends generators' own meshes after their splats.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::Context as _;
use reqwest::header::CONTENT_LENGTH;
use reqwest::{RequestBuilder, StatusCode};
use sn17_teams::model::paid_job::JobState;
use sn17_wire::originals::{Next, TICKET_HEADER};
use tokio::time::Instant;

use crate::events::Event;
use crate::link::{Link, excerpt, with_upload};
use crate::outbox::{Original, Outbox};

const PAUSE_FIRST: Duration = Duration::from_millis(300);
const PAUSE_MAX: Duration = Duration::from_secs(5);
/// After so many refusals a mesh is given up. One alone may be a race, or come from a proxy.
const REFUSALS_MAX: u32 = 4;
/// A submission that was under way when its miner was killed has arrived by then, or never will.
pub(crate) const SUBMITTED_WITHIN: Duration = Duration::from_secs(120);
const ANSWER_BYTES_MAX: usize = 64 << 10;

/// An answer with a status of 400 to 499 that asking again at once would not change.
#[derive(Debug, thiserror::Error)]
#[error("{message}")]
struct Refusal {
    status: StatusCode,
    message: String,
    /// Whether the body has the format of the network's errors, unlike that of a proxy or a bucket.
    is_from_network: bool,
}

/// When a mesh is next asked about.
struct Schedule {
    began: Instant,
    due: Instant,
    pause: Duration,
    refusals: u32,
}

impl Schedule {
    fn new() -> Self {
        let now = Instant::now();
        Self { began: now, due: now, pause: PAUSE_FIRST, refusals: 0 }
    }
}

/// Runs beside the miner's loop, so that no generator waits for a verdict or an upload. No mesh waits for another's check. It returns
/// once the outbox is empty.
pub(crate) async fn hand_in_all(link: &Link, outbox: &Outbox, report: &impl Fn(Event<'_>)) {
    let mut schedules: BTreeMap<String, Schedule> = BTreeMap::new();
    loop {
        let waiting = outbox.waiting();
        schedules.retain(|name, _| waiting.iter().any(|original| original.name == *name));
        let due_of =
            |original: &Original| schedules.entry(original.name.clone()).or_insert_with(Schedule::new).due;
        let Some(next) = waiting.iter().map(due_of).zip(&waiting).min_by_key(|(due, _)| *due) else { return };
        let (due, original) = next;
        tokio::select! {
            () = tokio::time::sleep_until(due) => {}
            () = outbox.arrived.notified() => continue,
        }
        let Some(schedule) = schedules.get_mut(&original.name) else { continue };
        match step(link, outbox, original).await {
            Ok(true) => {
                tracing::info!(task.id = original.task, "the client gets the source mesh");
                outbox.remove(original);
            }
            Ok(false) => {}
            Err(error) => after_failure(outbox, original, schedule, &error, report),
        }
        schedule.due = Instant::now() + schedule.pause;
        schedule.pause = (schedule.pause * 5 / 4).min(PAUSE_MAX);
    }
}

/// A network that does not answer is asked for as long as it takes.
fn after_failure(
    outbox: &Outbox,
    original: &Original,
    schedule: &mut Schedule,
    error: &anyhow::Error,
    report: &impl Fn(Event<'_>),
) {
    let Some(Refusal { status, is_from_network, .. }) = error.downcast_ref() else { return };
    let was_never_submitted = original.state == JobState::Fetched && *status == StatusCode::FORBIDDEN;
    let is_orphaned = was_never_submitted && schedule.began.elapsed() >= SUBMITTED_WITHIN;
    if *status == StatusCode::GONE && *is_from_network {
        return outbox.remove(original);
    }
    schedule.refusals += u32::from(!was_never_submitted);
    if is_orphaned || *status == StatusCode::UNPROCESSABLE_ENTITY || schedule.refusals >= REFUSALS_MAX {
        let kept = outbox.set_aside(original).map(|file| format!("; it is kept as {}", file.display()));
        report(Event::Failed(format!("the source mesh: {error:#}{}", kept.unwrap_or_default())));
    }
}

/// Does what the network says is next. Returns whether nothing is.
async fn step(link: &Link, outbox: &Outbox, original: &Original) -> anyhow::Result<bool> {
    let url = format!("{}/originals/{}", link.base, original.task);
    let ticket = &original.ticket;
    let next = send(link.client.post(&url).header(TICKET_HEADER, ticket).header(CONTENT_LENGTH, 0)).await?;
    // An upload that can never be made is given up like one that is refused.
    let impossible = |error: anyhow::Error| Refusal {
        status: StatusCode::BAD_REQUEST,
        message: format!("{error:#}"),
        is_from_network: false,
    };
    let presigned = match serde_json::from_slice(&next)? {
        Next::Upload { url } => url,
        Next::Done => return Ok(true),
        Next::Wait | _ => return Ok(false),
    };
    let glb = outbox.read(original).map_err(impossible)?;
    let upload = match presigned {
        Some(presigned) => link.put_presigned(&presigned, glb).map_err(impossible)?,
        None => with_upload(link.client.put(url).header(TICKET_HEADER, ticket), glb),
    };
    send(upload).await.map(|_| false)
}

async fn send(request: RequestBuilder) -> anyhow::Result<Vec<u8>> {
    let mut response = request.send().await.map_err(reqwest::Error::without_url)?;
    let status = response.status();
    let body = sn17_outbound::read_within(&mut response, ANSWER_BYTES_MAX)
        .await?
        .context("the response is too long")?;
    if status.is_success() {
        return Ok(body);
    }
    let answer: serde_json::Value = serde_json::from_slice(&body).unwrap_or_default();
    let message = answer["message"]
        .as_str()
        .map_or_else(|| format!("status {status} with {}", excerpt(&body)), str::to_owned);
    let is_refused = status.is_client_error() && !matches!(status.as_u16(), 408 | 429);
    let is_from_network = answer["message"].is_string();
    Err(if is_refused {
        Refusal { status, message, is_from_network }.into()
    } else {
        anyhow::anyhow!(message)
    })
}

#[cfg(test)]
mod tests;
