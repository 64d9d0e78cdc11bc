//! The validators' routes: they fetch tasks for their own miners and return the results.
//!
//! The original's validators call them by HTTP/3, with a client that is particular about answers: `tests/python` has what
//! it needs.

mod gate;

use std::sync::Arc;

use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::header::CONTENT_TYPE;
use axum::http::request::Parts;
use axum::http::{HeaderValue, StatusCode};
use axum::response::Response;
use bytes::Bytes;
use futures_util::{StreamExt as _, TryStreamExt as _};
use multer::{Constraints, Field, Multipart, SizeLimit};
use sn17_app::{AssignedTask, GatewayName, ReceivedSplat, ReturnError};
use sn17_core::Hotkey;
use sn17_wire::client::ClientError;
use sn17_wire::validators::{
    ACCEPTED, GetTasks, Leader, LentTask, Proof, ProofError, ResultField, ResultForm, ResultFormError,
    TasksReply,
};

use super::Route;
use super::methods::{get, post};
use crate::body::{self, BodyError};
use crate::endpoint::Endpoint;
use crate::refusal::{JSON, Refusal, TEXT};
use crate::reply::json;
use crate::{Holder, Server};
use gate::Gate;

/// Maximum size of a request for tasks. A real one has a third of a kilobyte.
const GET_TASKS_BYTES_MAX: u64 = 4 << 10;
/// Maximum size of a form with a result, the original gateway's: 30 MiB.
const RESULT_BYTES_MAX: u64 = 30 << 20;
/// Maximum size of a text field of that form.
const FIELD_BYTES_MAX: usize = 1 << 10;
/// Memory for a result being received: the transport's buffer and what a blob store buffers before it writes.
const UPLOAD_MEMORY_BYTES: usize = 4 << 20;
/// Memory for a picture on its way to a validator, as a multiple of its size: its bytes, its base64, and the JSON.
const PICTURE_COPIES: u64 = 4;
const HTML: HeaderValue = HeaderValue::from_static("text/html; charset=utf-8");

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::anyone("/get_tasks", post(get_tasks)).with_body(GET_TASKS_BYTES_MAX),
        Route::anyone("/add_result", post(add_result)).with_body(RESULT_BYTES_MAX),
        Route::public("/get_load", get(get_load)),
        Route::public("/get_leader", get(get_leader)),
        Route::public("/id", get(id)),
        Route::public("/get_version", get(get_version)),
    ]
}

/// `POST /get_tasks`: tasks for the validator's miners, and every gateway of the cluster.
async fn get_tasks(State(server): State<Arc<Server>>, request: Request) -> Result<Response, Refusal> {
    let (parts, body) = request.into_parts();
    let body = body::read_unverified(&parts, body).await?;
    let asked: GetTasks = serde_json::from_slice(&body)
        .map_err(|error| Refusal::from(ClientError::InvalidJson(error.to_string())))?;
    let validator = server.check_proof(&parts, &asked.proof).await?;
    let mut shares = Vec::new();
    let has_room = |picture: u64| {
        let needed = usize::try_from(picture.saturating_mul(PICTURE_COPIES)).unwrap_or(usize::MAX);
        let share = server.prompts.take(Holder::Miner(validator), needed);
        share.map(|share| shares.push(share)).is_ok()
    };
    // The original's validators choose by the state before their own call.
    let gateways = match server.own_name(&parts) {
        Ok(name) => server.app.gateways(&name).await?,
        // Some hosts do not tell their name. Validators keep the tasks, and go on asking where they have asked.
        Err(_) => Vec::new(),
    };
    server.app.note_asked();
    let tasks = server.app.lend_tasks(validator, asked.requested_task_count, has_room).await?;
    let tasks = Some(tasks.into_iter().map(lent).collect());
    Ok(answer(JSON, TasksReply { tasks, gateways }.to_json()))
}

/// `GET /get_load`: every gateway of the cluster.
async fn get_load(State(server): State<Arc<Server>>, request: Request) -> Result<Response, Refusal> {
    let (parts, _) = request.into_parts();
    let gateways = server.app.gateways(&server.own_name(&parts)?).await?;
    Ok(answer(JSON, TasksReply { tasks: None, gateways }.to_json()))
}

/// `GET /get_leader`: this gateway, since none leads the others.
async fn get_leader(State(server): State<Arc<Server>>, request: Request) -> Result<Response, Refusal> {
    let (parts, _) = request.into_parts();
    let name = server.own_name(&parts)?;
    let (leader_id, http_port, ip) = (name.id(), name.port, name.domain.clone());
    Ok(json(&Leader { leader_id, domain: name.domain, ip, http_port }))
}

/// `GET /id`: this gateway's number.
async fn id(State(server): State<Arc<Server>>, request: Request) -> Result<Response, Refusal> {
    let (parts, _) = request.into_parts();
    Ok(answer(TEXT, server.own_name(&parts)?.id().to_string()))
}

/// `GET /get_version`: what runs here, for people.
async fn get_version() -> Response {
    answer(HTML, concat!("sn17 ", env!("CARGO_PKG_VERSION"), "<br>"))
}

/// `POST /add_result`: what a validator's miners made of a task, or why there is nothing.
async fn add_result(State(server): State<Arc<Server>>, request: Request) -> Result<Response, Refusal> {
    let (parts, body) = request.into_parts();
    let bytes_max = Endpoint::body_bytes_max_of(&parts.extensions);
    body::check_announced(&parts.headers, bytes_max)?;
    let content_type = parts.headers.get(CONTENT_TYPE).ok_or(ClientError::MissingContentType)?;
    let boundary = multer::parse_boundary(content_type.to_str().unwrap_or_default());
    let boundary = boundary.map_err(|_| ClientError::MissingBoundary)?;
    let size_limit = SizeLimit::new().whole_stream(bytes_max);
    let constraints = Constraints::new().size_limit(size_limit);
    let (gate, chunks) = Gate::new(body);
    let mut parser = Multipart::with_constraints(chunks, boundary, constraints);
    let mut form = ResultForm::default();
    let mut asset = None;
    while let Some(part) = gate.parse(parser.next_field()).await?.map_err(form_error)? {
        let name = part.name().unwrap_or_default().to_owned();
        let Some(field) = ResultField::of(&name) else {
            return Err(ClientError::Field(format!("unknown field `{}`", name.escape_debug())).into());
        };
        let is_new = if field == ResultField::Asset {
            let received = server.receive(&parts, &form, part, &gate).await?;
            asset.replace(received).is_none()
        } else {
            form.add(field, gate.parse(read_text(part)).await??)
        };
        if !is_new {
            return Err(ClientError::Field(format!("field `{name}` occurs twice")).into());
        }
    }
    server.take_result(&parts, &form, asset).await?;
    Ok(server.about(form.task().ok(), answer(TEXT, ACCEPTED)))
}

/// A splat whose sender is known.
struct Asset {
    validator: Hotkey,
    splat: ReceivedSplat,
}

impl Server {
    /// Receives the splat of a form, once it is clear who sends it and that it was asked for.
    async fn receive(
        &self,
        parts: &Parts,
        form: &ResultForm,
        part: Field<'_>,
        gate: &Gate,
    ) -> Result<Asset, Refusal> {
        if !form.may_have_asset() {
            return Err(ResultFormError::Order.into());
        }
        let (task, validator) = (form.task()?, self.check_proof(parts, &form.proof).await?);
        gate.open();
        // The original's validators never send a result again, so it waits for memory instead of being refused.
        let _share = self.uploads.wait_for(Holder::Miner(validator), UPLOAD_MEMORY_BYTES).await;
        let mut cause = None;
        let part = part.map_err(|error| cause = Some(form_error(error)));
        match self.app.receive_splat(task, validator, part).await {
            Ok(splat) => Ok(Asset { validator, splat }),
            Err(error) => Err(cause.unwrap_or_else(|| refusal_of(error))),
        }
    }

    async fn take_result(
        &self,
        parts: &Parts,
        form: &ResultForm,
        asset: Option<Asset>,
    ) -> Result<(), Refusal> {
        let task = form.task()?;
        let returned = match (form.is_success()?, asset) {
            (true, Some(Asset { validator, splat })) => {
                self.app.return_task(task, validator, form.miner(validator)?, splat).await
            }
            (true, None) => return Err(ResultFormError::Missing("asset").into()),
            (false, _) => {
                let validator = self.check_proof(parts, &form.proof).await?;
                let reason = form.reason.escape_debug().to_string();
                tracing::info!(task.id = %task, reason, "a validator has no result");
                self.app.return_nothing(task, validator).await
            }
        };
        returned.map_err(refusal_of)
    }

    /// Finds out which validator sent a request (AU-1). Wrong signatures are limited by address.
    async fn check_proof(&self, parts: &Parts, proof: &Proof) -> Result<Hotkey, Refusal> {
        let now = self.app.now();
        let hotkey = proof.verify(now, &self.app.policy().lending).map_err(|error| match error {
            ProofError::Signature => self.wrong_signature(parts).unwrap_or_else(|| error.into()),
            ProofError::Timestamp | ProofError::TooOld(_) | ProofError::TooFarAhead(_) => error.into(),
        })?;
        if self.app.is_validator(hotkey).await? {
            return Ok(hotkey);
        }
        if let Some(ban) = self.app.ban_of(hotkey).await? {
            return Err(Refusal::banned(&ban.reason));
        }
        let stake = self.app.policy().lending.stake_above;
        let message = format!("the hotkey is not registered with a stake of more than {stake}");
        Err(Refusal::new(StatusCode::UNAUTHORIZED, "stranger", message).upholding("AU-1"))
    }

    /// The name by which validators reach this gateway: the host's setting, or the one that this request used.
    pub(super) fn own_name(&self, parts: &Parts) -> Result<GatewayName, Refusal> {
        if let Some(name) = &self.options.gateway {
            return Ok(name.clone());
        }
        let named = || GatewayName::of_url(self.options.public_url.as_ref()?.as_str());
        let name = crate::address::authority(parts).as_deref().and_then(GatewayName::parse).or_else(named);
        name.ok_or_else(|| Refusal::bad_request("host", "this host does not know its public URL"))
    }
}

fn lent(task: AssignedTask) -> LentTask {
    let AssignedTask { id, is_image, prompt, .. } = task;
    let (prompt, image) = if is_image { (None, Some(prompt)) } else { (Some(prompt), None) };
    LentTask { id, prompt, image }
}

async fn read_text(mut part: Field<'_>) -> Result<String, Refusal> {
    let mut text = Vec::new();
    while let Some(piece) = part.next().await {
        text.extend_from_slice(&piece.map_err(form_error)?);
        if text.len() > FIELD_BYTES_MAX {
            return Err(ClientError::Field("a text field is too long".to_owned()).into());
        }
    }
    String::from_utf8(text).map_err(|_| ClientError::Field("a field is not UTF-8".to_owned()).into())
}

fn answer(media_type: HeaderValue, body: impl Into<Bytes>) -> Response {
    let mut response = Response::new(Body::from(body.into()));
    response.headers_mut().insert(CONTENT_TYPE, media_type);
    response
}

fn form_error(error: multer::Error) -> Refusal {
    if let multer::Error::StreamSizeExceeded { limit } = error {
        return BodyError::TooLarge { bytes_max: limit }.into();
    }
    ClientError::Field(error.to_string()).into()
}

fn refusal_of(error: ReturnError) -> Refusal {
    let message = error.to_string();
    match error {
        ReturnError::Unknown => Refusal::not_found("unknown_task", message).upholding("AU-1"),
        ReturnError::Ended => Refusal::new(StatusCode::GONE, "task_ended", message),
        ReturnError::Repeated => Refusal::new(StatusCode::CONFLICT, "repeated", message).upholding("SB-1"),
        ReturnError::TooLarge { .. } => Refusal::too_large(message),
        ReturnError::Broken => BodyError::Broken.into(),
        ReturnError::Port(error) => error.into(),
    }
}

impl From<ProofError> for Refusal {
    fn from(error: ProofError) -> Self {
        let (reason, invariant) = match error {
            ProofError::Timestamp => ("malformed_body", ""),
            ProofError::Signature => ("signature", "AU-1"),
            ProofError::TooOld(_) | ProofError::TooFarAhead(_) => ("nonce_window", "AU-2"),
        };
        Self::new(StatusCode::UNAUTHORIZED, reason, error.to_string()).upholding(invariant)
    }
}

impl From<ResultFormError> for Refusal {
    fn from(error: ResultFormError) -> Self {
        Self::bad_request("malformed_body", error.to_string())
    }
}
