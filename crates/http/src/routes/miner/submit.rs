//! `SubmitResults`: receives bodies of tens of megabytes as streams.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::{HeaderMap, HeaderValue, StatusCode};
use axum::response::{IntoResponse as _, Response};
use sn17_app::{SubmitAnswer, SubmitError, SubmitNotes, SubmitOutcome, TakenSubmission};
use sn17_core::state::{SubmissionState, Verdict};
use sn17_core::submit::staged_splat::{NO_UPLOAD, STAGED_SPLAT_HEADER, StagedSplat, UPLOAD_HEADER};
use sn17_core::{Hotkey, ss58};
use sn17_teams::model::miner::IDENTITY_HEADER;
use sn17_wire::dendrite::{HeaderError, VerifiedDendrite};
use sn17_wire::diagnosis::REMEDY_HEADER;
use sn17_wire::feedback::VERDICT_PENDING;
use sn17_wire::originals::{BYTES_HEADER, TICKET_HEADER};
use sn17_wire::synapse::{Feedback, SUCCESS, SubmitResultsReply};

use super::{report_of, respond};
use crate::access::Known;
use crate::body::BodyError;
use crate::observer::VerdictLabel;
use crate::patience::{MEMORY_WAIT_SECS_MAX, Patience};
use crate::refusal::Refusal;
use crate::routes::client::{MODELS, SYNTHETIC, YES};
use crate::routes::forwarding::{forward_submission, is_forwardable_submission};
use crate::unverified::PooledBody;
use crate::{Holder, Server, Shortage, remote_ip};

/// Memory for one submission being received: the transport's buffer, a decoded chunk, and what a blob store buffers
/// before it writes.
const UPLOAD_MEMORY_BYTES: usize = 4 << 20;
/// How long a submission waits if an edge can forward it. Forwarding costs more, and an ordinary upload ends within this time.
const FORWARD_AFTER_SECS: u64 = 10;
/// Seconds after which to retry a submission that found no memory, or whose miner has sent too many at once.
const UPLOAD_RETRY_SECS: u64 = 5;

/// `POST /SubmitResults`.
pub(super) async fn submit_results(
    State(server): State<Arc<Server>>,
    Known(caller): Known<VerifiedDendrite>,
    request: Request,
) -> Result<Response, Refusal> {
    let (parts, body) = request.into_parts();
    let ip = remote_ip(&parts.extensions);
    let hotkey = caller.hotkey();
    let notes = notes_of(&server, &parts.headers)?;
    let staged = staged_splat(&parts.headers)?;
    let is_forwardable = is_forwardable_submission(&server, &parts);
    let pooled = parts.extensions.get::<Arc<PooledBody>>().cloned();
    let mut shortage = None;
    let room = async {
        let room = wait_for_memory(&server, &caller, pooled.as_deref(), is_forwardable).await;
        room.map_err(|found| shortage = Some(found)).ok()
    };
    let mut body = body.into_data_stream();
    let count = || server.count_synapse(hotkey);
    let taken = server.app.submit_staged(caller.clone(), &notes, staged, &mut body, room, count).await;
    if let Some(shortage) = shortage {
        if is_forwardable {
            return Box::pin(forward_submission(&server, parts, Body::from_stream(body))).await;
        }
        let message = "too many submissions are being received";
        return Err(Refusal::short_of(shortage, "submission_memory", message, UPLOAD_RETRY_SECS));
    }
    if let Err(SubmitError::Unregistered | SubmitError::Banned(_) | SubmitError::TooMany) = &taken {
        // Refused before its turn came.
        server.count_synapse(hotkey);
    }
    let taken = taken.map_err(|error| refusal_of(error, &hotkey, ip))?;
    let identity = (taken.identity() != hotkey).then(|| ss58::encode(&taken.identity()));
    let upload = staged.map(|_| taken.upload_url().unwrap_or(NO_UPLOAD).to_owned());
    let mut response = respond_with_verdict(&server, &caller, taken, notes, ip).await.into_response();
    for (name, value) in [(IDENTITY_HEADER, identity), (UPLOAD_HEADER, upload)] {
        if let Some(value) = value.and_then(|value| HeaderValue::try_from(value).ok()) {
            response.headers_mut().insert(name, value);
        }
    }
    Ok(response)
}

/// The specification's miner never sends a result again, so a submission waits for memory, with its body unread. `pooled` is a
/// `btauth/1` body, which has arrived already.
async fn wait_for_memory(
    server: &Server,
    caller: &VerifiedDendrite,
    pooled: Option<&PooledBody>,
    is_forwardable: bool,
) -> Result<Box<dyn Send>, Shortage> {
    // A miner with a short timeout needs most of it for the upload.
    let timeout = Duration::try_from_secs_f64(caller.timeout_secs()).unwrap_or_default();
    let secs =
        if is_forwardable { FORWARD_AFTER_SECS.min(timeout.as_secs() / 4) } else { MEMORY_WAIT_SECS_MAX };
    let mut patience = Patience::new(server.options.sleep, secs);
    loop {
        let take = || server.uploads.take(Holder::Miner(caller.hotkey()), UPLOAD_MEMORY_BYTES);
        let shortage = match server.app.lease_upload_memory(take) {
            Ok(lease) => return Ok(lease),
            Err(shortage) => shortage,
        };
        let is_in_the_way = pooled.is_some_and(|pooled| pooled.keep_waiting(server.app.now()));
        if is_forwardable && is_in_the_way || !patience.pause().await {
            return Err(shortage);
        }
    }
}

async fn respond_with_verdict(
    server: &Server,
    caller: &VerifiedDendrite,
    taken: TakenSubmission<'_>,
    notes: SubmitNotes,
    ip: Option<IpAddr>,
) -> Result<Response, Refusal> {
    let ticket = match notes.source_mesh {
        Some(original) => taken.ticket_for(original).await,
        None => None,
    };
    let answer = taken.answer().await.map_err(|error| refusal_of(error, &caller.hotkey(), ip))?;
    let label = VerdictLabel(verdict_label(&answer.outcome));
    let message = status_message(&answer.outcome);
    let scored = verdict(&answer.outcome).copied();
    let diagnosis = match &answer.outcome {
        SubmitOutcome::Taken(state) => state.diagnosis(),
        SubmitOutcome::Unchanged { .. } => None,
    };
    let task = answer.task_id.parse().ok();
    let reply = reply_of(answer, server.app.policy().submissions.upstream_feedback);
    let mut response = respond(reply.render(caller, &message));
    response.extensions_mut().insert(label);
    if let Some(ticket) = ticket.and_then(|ticket| HeaderValue::try_from(ticket).ok()) {
        response.headers_mut().insert(TICKET_HEADER, ticket);
    }
    if let Some(remedy) = diagnosis.and_then(|diagnosis| HeaderValue::try_from(diagnosis.remedy()).ok()) {
        response.headers_mut().insert(REMEDY_HEADER, remedy);
    }
    if let Some(Verdict { synthetic, models, .. }) = scored {
        response.headers_mut().insert(MODELS, HeaderValue::from_static(models.name()));
        if synthetic {
            response.headers_mut().insert(SYNTHETIC, YES);
        }
    }
    Ok(server.about(task, response))
}

fn notes_of(server: &Server, headers: &HeaderMap) -> Result<SubmitNotes, Refusal> {
    let header = |name| headers.get(name).and_then(|value| value.to_str().ok());
    let original_bytes = header(BYTES_HEADER).and_then(|bytes| bytes.parse().ok());
    let original = original_bytes.map(|bytes| server.app.announcement(bytes, header(TICKET_HEADER)));
    let report = report_of(headers)?;
    Ok(SubmitNotes {
        source_mesh: original,
        error: report.error,
        spent: report.spent,
        warnings: report.warnings,
    })
}

fn staged_splat(headers: &HeaderMap) -> Result<Option<StagedSplat>, Refusal> {
    let Some(header) = headers.get(STAGED_SPLAT_HEADER) else { return Ok(None) };
    header.to_str().ok().and_then(parse_staged_splat).map(Some).ok_or_else(|| {
        let message = format!(
            "the header {STAGED_SPLAT_HEADER} must have a task id, a size above 0 and a hexadecimal SHA-256, separated by spaces"
        );
        Refusal::bad_request("staged_splat", message)
    })
}

fn parse_staged_splat(header: &str) -> Option<StagedSplat> {
    let (task, rest) = header.split_once(' ')?;
    let (bytes, sha256) = rest.split_once(' ')?;
    Some(StagedSplat { task: task.parse().ok()?, bytes: bytes.parse().ok()?, sha256: parse_sha256(sha256)? })
}

fn parse_sha256(digits: &str) -> Option<[u8; 32]> {
    if digits.len() != 64 || !digits.bytes().all(|digit| digit.is_ascii_hexdigit()) {
        return None;
    }
    let [high, low] = [&digits[..32], &digits[32..]].map(|half| u128::from_str_radix(half, 16).ok());
    [high?.to_be_bytes(), low?.to_be_bytes()].concat().try_into().ok()
}

fn refusal_of(error: SubmitError, hotkey: &Hotkey, ip: Option<IpAddr>) -> Refusal {
    let forbidden = |reason, message| Refusal::new(StatusCode::FORBIDDEN, reason, message);
    match error {
        SubmitError::Unregistered => {
            let address = ss58::encode(hotkey);
            let ip = ip.map_or_else(|| "unknown".to_owned(), |ip| ip.to_canonical().to_string());
            forbidden("unregistered", format!("Unrecognized hotkey {address} ({ip})."))
        }
        SubmitError::Banned(reason) => Refusal::banned(&reason),
        SubmitError::NoTask { uid } => {
            let message = format!(
                "[{uid}] submitted results while having no task assigned. It could happen if validator restarts or \
                 miner faults."
            );
            forbidden("no_task", message)
        }
        SubmitError::Replayed => HeaderError::Replayed.into(),
        SubmitError::TooMany => {
            Refusal::too_many("submission_line", "too many submissions at once", UPLOAD_RETRY_SECS)
        }
        // The shortage itself is told before.
        SubmitError::NoRoom => Refusal::internal("submission_memory"),
        SubmitError::TwoSplats | SubmitError::NoBucket => {
            Refusal::bad_request("staged_splat", error.to_string())
        }
        SubmitError::BodyBroken => BodyError::Broken.into(),
        SubmitError::Malformed(error) => error.into(),
        SubmitError::ForeignBody(error) => error.into(),
        SubmitError::Port(error) => error.into(),
    }
}

/// What scoring has said of the submission, if it has.
const fn verdict(outcome: &SubmitOutcome) -> Option<&Verdict> {
    match outcome {
        SubmitOutcome::Taken(state) => state.verdict(),
        SubmitOutcome::Unchanged { .. } => None,
    }
}

fn verdict_label(outcome: &SubmitOutcome) -> &'static str {
    match outcome {
        SubmitOutcome::Taken(SubmissionState::Accepted(_)) => "accepted",
        SubmitOutcome::Taken(SubmissionState::Rejected { .. }) => "rejected",
        SubmitOutcome::Taken(SubmissionState::Empty) => "empty",
        SubmitOutcome::Taken(state) if state.is_unchecked() => "unchecked",
        SubmitOutcome::Taken(SubmissionState::Failed { .. }) => "failed",
        SubmitOutcome::Taken(SubmissionState::Submitted { .. }) => "pending",
        SubmitOutcome::Unchanged { .. } => "unchanged",
    }
}

/// The outcome in one line. The cause of a failure of ours is only in our log.
fn status_message(outcome: &SubmitOutcome) -> String {
    match outcome {
        SubmitOutcome::Taken(SubmissionState::Accepted(_)) => SUCCESS.to_owned(),
        SubmitOutcome::Taken(SubmissionState::Submitted { .. }) => VERDICT_PENDING.to_owned(),
        SubmitOutcome::Taken(SubmissionState::Empty) => format!("{SUCCESS}; empty result"),
        SubmitOutcome::Taken(SubmissionState::Rejected { reason, .. }) => format!("Rejected: {reason}"),
        SubmitOutcome::Taken(state) if state.is_unchecked() => {
            "Not scored: the prompt cannot be checked, without penalty".to_owned()
        }
        SubmitOutcome::Taken(SubmissionState::Failed { .. }) => {
            "Not scored: a failure of ours, without penalty".to_owned()
        }
        SubmitOutcome::Unchanged { reason } => format!("Unchanged: {reason}"),
    }
}

/// Builds the feedback (SB-4). `validation_failed` is true for a refused result, which also shows its real score, and false
/// for one that could not be scored by our own fault. With `upstream_feedback` it is false for the former, with a score of
/// 0, and true for the latter, as in the original network.
fn reply_of(answer: SubmitAnswer, upstream_feedback: bool) -> SubmitResultsReply {
    let is_refused = matches!(answer.outcome, SubmitOutcome::Taken(SubmissionState::Rejected { .. }));
    let is_failed = matches!(answer.outcome, SubmitOutcome::Taken(SubmissionState::Failed { .. }));
    let validation_failed = if upstream_feedback { is_failed } else { is_refused };
    let task_fidelity_score = match verdict(&answer.outcome) {
        Some(verdict) if !(is_refused && upstream_feedback) => verdict.score.min(1.0),
        Some(_) | None => 0.0,
    };
    let figures = answer.figures;
    SubmitResultsReply {
        task_id: answer.task_id,
        submit_time: answer.submit_time,
        feedback: Feedback {
            validation_failed,
            task_fidelity_score,
            average_fidelity_score: figures.average_score,
            generations_within_the_window: figures.accepted as u64,
            current_duel_rating: figures.rating,
            current_miner_reward: figures.reward,
        },
        cooldown_until: figures.cooldown_until,
    }
}
