//! The miners' routes: bittensor synapses on plain paths.

mod images;
mod submit;
mod verdicts;

use std::sync::Arc;

use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::header::CONTENT_LENGTH;
use axum::http::{HeaderMap, HeaderValue};
use axum::response::Response;
use sn17_app::{PullAnswer, PullOptions, Sender};
use sn17_core::policy::Policy;
use sn17_core::{Hotkey, TaskId};
use sn17_teams::decisions::generated_image::SUBMIT_IMAGE_PATH;
use sn17_teams::model::concurrency::{OPEN_JOBS_HEADER, OPEN_JOBS_MAX, WITHDRAWN_JOBS_HEADER};
use sn17_teams::model::miner::capabilities::{CAPABILITIES_HEADER, Capabilities};
use sn17_teams::model::report::Report;
use sn17_wire::dendrite::{HeaderError, VerifiedDendrite};
use sn17_wire::feedback::PULL_VERDICTS_PATH;
use sn17_wire::inputs::{INPUTS_HEADER, PULL_VIEW_PATH};
use sn17_wire::report::{ABSENT_AFTER_HEADER, LATE_HEADER, REPORT_HEADER};
use sn17_wire::synapse::{
    GetVersionReply, ORIGINAL_VERSION, PromptKind, ProtocolTask, PullTaskReply, SUCCESS, SynapseResponse,
    check_body,
};

use super::Route;
use super::forwarding::SUBMIT_RESULTS_PATH;
use super::methods::post;
use crate::access::Known;
use crate::limiter::Rule;
use crate::refusal::{Refusal, header_map};
use crate::{Holder, Reserved, Server, body};

/// Maximum size of a synapse without results; a real one has a kilobyte.
const SMALL_BODY_BYTES_MAX: u64 = 64 << 10;

/// Memory for an answer with a picture, as a multiple of the picture: the picture, its base64, and the JSON around
/// that, whose buffer may grow to twice the size.
const PICTURE_COPIES: u64 = 5;
/// Seconds after which to retry a pull whose picture found no memory.
const PICTURE_RETRY_SECS: u64 = 5;

pub(super) fn routes(policy: &Policy) -> Vec<Route> {
    vec![
        Route::hotkey("/PullTask", post(pull_task)).with_body(SMALL_BODY_BYTES_MAX),
        Route::hotkey(SUBMIT_RESULTS_PATH, post(submit::submit_results))
            .with_body(policy.submissions.body_bytes_max),
        Route::hotkey("/GetVersion", post(get_version)).with_body(SMALL_BODY_BYTES_MAX),
        Route::hotkey(PULL_VIEW_PATH, post(images::pull_view)).with_body(SMALL_BODY_BYTES_MAX),
        Route::hotkey(SUBMIT_IMAGE_PATH, post(images::submit_image))
            .with_body(policy.tasks.image_bytes_max as u64),
        Route::hotkey(PULL_VERDICTS_PATH, post(verdicts::pull_verdicts)).with_body(SMALL_BODY_BYTES_MAX),
    ]
}

/// `POST /PullTask`.
async fn pull_task(
    State(server): State<Arc<Server>>,
    Known(caller): Known<VerifiedDendrite>,
    request: Request,
) -> Result<Response, Refusal> {
    let may_lose_results = server.options.body_limit.is_some();
    let options = PullOptions { may_lose_results, ..pull_options(&caller, request.headers())? };
    let identity = server.admit(&caller, request).await?;
    let policy = server.app.policy();
    let running = Vec::from_iter(options.running().filter(|_| identity.is_some()));
    let mut room = None;
    let answer = match identity {
        Some(identity) => {
            let has_room = |bytes: u64| {
                let needed = usize::try_from(bytes.saturating_mul(PICTURE_COPIES)).unwrap_or(usize::MAX);
                room.insert(server.prompts.take(Holder::Miner(identity), needed)).is_ok()
            };
            server.app.pull_within(identity, options, has_room).await
        }
        None => Ok(server.app.turn_away()),
    };
    let share = room.transpose().map_err(|shortage| {
        let message = "too many images are being sent";
        Refusal::short_of(shortage, "prompt_memory", message, PICTURE_RETRY_SECS)
    })?;
    let answer = answer?;
    let assigned = if let PullAnswer::Task(task) = &answer { Some(task.id) } else { None };
    let is_withdrawn = match &answer {
        PullAnswer::Task(task) => task.is_withdrawn,
        PullAnswer::Wait { is_withdrawn, .. } => *is_withdrawn,
    };
    let takes_late_object = matches!(&answer, PullAnswer::Task(task) if task.takes_late_object);
    let inputs = if let PullAnswer::Task(task) = &answer { task.inputs.to_header() } else { None };
    let reply = match answer {
        PullAnswer::Wait { cooldown_until, violations, .. } => PullTaskReply {
            cooldown_until,
            cooldown_violations: u64::from(violations),
            ..PullTaskReply::default()
        },
        PullAnswer::Task(task) => PullTaskReply {
            task: Some(ProtocolTask {
                kind: if task.is_image { PromptKind::Image } else { PromptKind::Text },
                id: task.id.to_string(),
                prompt: task.prompt,
                seed: task.seed,
            }),
            validation_threshold: policy.submissions.threshold,
            throttle_period: policy.miners.throttle_secs,
            ..PullTaskReply::default()
        },
    };
    let answer = reply.render(&caller, SUCCESS);
    let mut response = match share {
        Some(share) => respond_within(answer, share),
        None => respond(answer),
    };
    if assigned.is_some() || is_withdrawn {
        let state = HeaderValue::from_static(if is_withdrawn { "withdrawn" } else { "wanted" });
        response.headers_mut().insert("x-sn17-task", state);
    }
    if let Some(inputs) = inputs {
        let inputs = HeaderValue::try_from(inputs).map_err(|_| Refusal::internal("task_inputs"))?;
        response.headers_mut().insert(INPUTS_HEADER, inputs);
    }
    if takes_late_object {
        response.headers_mut().insert(LATE_HEADER, HeaderValue::from_static("1"));
    }
    if let Some(rules) = server.app.on_demand() {
        response.headers_mut().insert(ABSENT_AFTER_HEADER, rules.absent_secs.into());
        describe_open_jobs(response.headers_mut(), &server.app.withdrawn_jobs(running).await);
    }
    Ok(server.about(assigned, response))
}

fn describe_open_jobs(headers: &mut HeaderMap, withdrawn: &[TaskId]) {
    headers.insert(OPEN_JOBS_HEADER, OPEN_JOBS_MAX.into());
    let ids = Vec::from_iter(withdrawn.iter().map(TaskId::to_string)).join(",");
    if let Some(ids) = HeaderValue::try_from(ids).ok().filter(|ids| !ids.is_empty()) {
        headers.insert(WITHDRAWN_JOBS_HEADER, ids);
    }
}

fn pull_options(caller: &VerifiedDendrite, headers: &HeaderMap) -> Result<PullOptions, Refusal> {
    let timeout = std::time::Duration::try_from_secs_f64(caller.timeout_secs()).unwrap_or_default();
    let is_heartbeat = headers.contains_key("x-sn17-heartbeat");
    let mut options = PullOptions {
        is_heartbeat,
        timeout_secs: timeout.as_secs(),
        report: report_of(headers)?,
        capabilities: Some(capabilities_of(headers)?),
        ..PullOptions::default()
    };
    if let Some(list) = headers.get("x-sn17-abilities").and_then(|list| list.to_str().ok()) {
        let (has, abilities) =
            (|name| list.split(',').any(|word| word.trim() == name), &mut options.abilities);
        (abilities.texts, abilities.pictures, abilities.heartbeats) =
            (has("text"), has("image"), has("heartbeat"));
        abilities.paid = has("paid");
    }
    Ok(options)
}

fn capabilities_of(headers: &HeaderMap) -> Result<Capabilities, Refusal> {
    let Some(header) = headers.get(CAPABILITIES_HEADER) else { return Ok(Capabilities::default()) };
    Capabilities::parse(header.as_bytes()).map_err(|error| {
        Refusal::bad_request(
            "miner_report",
            format!("the header {CAPABILITIES_HEADER} is unreadable: {error}"),
        )
    })
}

fn report_of(headers: &HeaderMap) -> Result<Report, Refusal> {
    let Some(header) = headers.get(REPORT_HEADER) else { return Ok(Report::default()) };
    let unreadable = |error| {
        Refusal::bad_request("miner_report", format!("the header {REPORT_HEADER} is unreadable: {error}"))
    };
    Report::parse(header.as_bytes()).map_err(unreadable)
}

/// `POST /GetVersion`: for every hotkey with a valid signature and no ban, as the version is no secret.
async fn get_version(
    State(server): State<Arc<Server>>,
    Known(caller): Known<VerifiedDendrite>,
    request: Request,
) -> Result<Response, Refusal> {
    server.admit(&caller, request).await?;
    let validation_version = concat!("sn17 ", env!("CARGO_PKG_VERSION")).to_owned();
    let reply = GetVersionReply { version: ORIGINAL_VERSION, validation_version };
    Ok(respond(reply.render(&caller)))
}

impl Server {
    /// Counts a request of this hotkey. Call it only once the nonce has proved to be new: anybody who has recorded a
    /// request can send it again and again, and must not use up the miner's limit.
    fn count_synapse(&self, hotkey: Hotkey) {
        // The result is ignored: a hotkey that has sent too many is refused at its next request.
        let _ = self.miners.count(Rule::Synapses, self.options.limits.synapses, Some(hotkey), self.app.now());
    }

    /// Admits a request without results: its nonce must be new (AU-2), and its body must name no other hotkey (AU-1). The
    /// body is held in memory only if the sender is a registered miner: anybody can make hotkeys, and send slowly in the
    /// name of each. Returns the miner's identity, or `None` for a stranger.
    async fn admit(&self, caller: &VerifiedDendrite, request: Request) -> Result<Option<Hotkey>, Refusal> {
        let (parts, body) = request.into_parts();
        let Some(identity) = self.identify(caller).await? else {
            body::discard(&parts, body).await?;
            return Ok(None);
        };
        let body = body::read(&parts, body, &self.bodies, Holder::Miner(identity)).await?;
        check_body(&body.bytes, caller)?;
        Ok(Some(identity))
    }

    /// The part of [`Self::admit`] that needs no body.
    async fn identify(&self, caller: &VerifiedDendrite) -> Result<Option<Hotkey>, Refusal> {
        let identity = match self.app.admit(caller).await? {
            Sender::Replay => return Err(HeaderError::Replayed.into()),
            Sender::Miner(identity) => Ok(Some(identity)),
            Sender::Banned(reason) => Err(Refusal::banned(&reason)),
            Sender::Stranger => Ok(None),
        };
        self.count_synapse(caller.hotkey());
        identity
    }
}

/// An answer that `wire` has rendered.
fn respond(answer: SynapseResponse) -> Response {
    let mut response = Response::new(Body::from(answer.body));
    *response.headers_mut() = header_map(answer.headers);
    response
}

/// Like [`respond`], for an answer with a picture. Its memory stays reserved until the answer is sent.
fn respond_within(answer: SynapseResponse, share: Reserved) -> Response {
    let bytes = answer.body.len();
    let mut response = Response::new(body::held(answer.body.into(), share));
    *response.headers_mut() = header_map(answer.headers);
    response.headers_mut().insert(CONTENT_LENGTH, HeaderValue::from(bytes));
    response
}
