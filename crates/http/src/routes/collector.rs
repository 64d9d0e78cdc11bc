//! The prompt collector's routes: generators submit prompts, validators fetch them.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::header::{CACHE_CONTROL, CONTENT_LENGTH, CONTENT_TYPE};
use axum::http::request::Parts;
use axum::http::{HeaderValue, StatusCode};
use axum::response::Response;
use sn17_app::{Admission, Caller, PromptsForValidator, SubmitPromptsError};
use sn17_wire::prompts::{GetPrompts, GetPromptsError, PromptReader, PromptsReply, SubmitPrompts};

use super::Route;
use super::methods::{get, post};
use crate::access::Known;
use crate::refusal::{JSON, Refusal};
use crate::reply::json;
use crate::store_link::{NOT_KEPT, redirect};
use crate::{Holder, Server, body, holder};

/// Maximum size of a submission: 10,000 prompts of usual length, and no more than that are considered.
const SUBMIT_BYTES_MAX: u64 = 1 << 20;
/// Memory for a submission, as a multiple of its body: the body, its texts, the accepted texts, and their JSON.
const SUBMIT_COPIES: usize = 4;
/// Seconds after which to retry a submission that found no memory.
const SUBMIT_RETRY_SECS: u64 = 5;
/// Maximum size of a request for prompts; a real one has a quarter of a kilobyte.
const GET_BYTES_MAX: u64 = 4 << 10;
/// The file name of a downloaded batch.
const FILENAME: &str = "prompts.json";

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::generator("/submit", post(submit)).with_body(SUBMIT_BYTES_MAX),
        Route::public("/get", get(batch).post(batch)).with_body(GET_BYTES_MAX),
        // Used by newer validators of the original network, with the slash at the end.
        Route::public("/text-prompts/get/", post(batch)).with_body(GET_BYTES_MAX),
        Route::public("/text-prompts/get", post(batch)).with_body(GET_BYTES_MAX),
    ]
}

/// `POST /submit`: accepts the prompts of a generator, which is known by its API key.
async fn submit(
    State(server): State<Arc<Server>>,
    Known(generator): Known<Caller>,
    request: Request,
) -> Result<Response, Refusal> {
    let (parts, body) = request.into_parts();
    let mut body = body::read(&parts, body, &server.bodies, Holder::Key(generator.hash)).await?;
    body.share.grow(body.bytes.len() * SUBMIT_COPIES).map_err(|shortage| {
        let message = "too many prompts are being received";
        Refusal::short_of(shortage, "body_memory", message, SUBMIT_RETRY_SECS)
    })?;
    let submission: SubmitPrompts = body::parse(&body.bytes)?;
    match server.app.submit_prompts(&submission.prompts).await {
        Ok(receipt) => Ok(json(&receipt)),
        Err(error @ SubmitPromptsError::Full { retry_after_secs }) => {
            Err(Refusal::busy("prompts_full", error.to_string(), retry_after_secs).upholding("IN-1"))
        }
        Err(SubmitPromptsError::Port(error)) => Err(error.into()),
    }
}

/// `GET` and `POST /get`, `POST /text-prompts/get/`: a batch for a validator, which is known by its signature.
async fn batch(State(server): State<Arc<Server>>, request: Request) -> Result<Response, Refusal> {
    let (parts, body) = request.into_parts();
    let body = body::read_unverified(&parts, body).await?;
    let reader = server.verify_reader(&parts, &body::parse(&body)?)?;
    match server.app.admit_validator(&reader).await? {
        Admission::Fresh => {}
        Admission::Replayed => {
            return Err(forbidden("replay", "the nonce was used before").upholding("AU-2"));
        }
        Admission::Banned(reason) => return Err(Refusal::banned(&reason)),
        Admission::Stranger => {
            let message = "the hotkey is not registered with a stake of at least 1";
            return Err(forbidden("stranger", message).upholding("AU-1"));
        }
    }
    let mut response = match server.app.prompts_for_validator().await? {
        PromptsForValidator::Written(prompts) => json(&PromptsReply { prompts: &prompts }),
        PromptsForValidator::Batch { json, blob } => {
            if let Some(link) = server.link(&blob, json.bytes, FILENAME).await? {
                // The status 303 makes clients use GET, whatever their method was: the link is signed for GET.
                return Ok(redirect(StatusCode::SEE_OTHER, link, NOT_KEPT));
            }
            let bytes = json.bytes;
            let mut response = Response::new(server.send(json, holder(&parts.extensions))?);
            response.headers_mut().insert(CONTENT_TYPE, JSON);
            response.headers_mut().insert(CONTENT_LENGTH, HeaderValue::from(bytes));
            response
        }
    };
    response.headers_mut().insert(CACHE_CONTROL, NOT_KEPT);
    Ok(response)
}

impl Server {
    /// Verifies the signature of a request for prompts, and returns who sent it.
    fn verify_reader(&self, parts: &Parts, request: &GetPrompts) -> Result<PromptReader, Refusal> {
        request.verify(self.app.now(), &self.nonce_window()).map_err(|error| match error {
            GetPromptsError::Signature => self
                .wrong_signature(parts)
                .unwrap_or_else(|| forbidden("signature", error.to_string()).upholding("AU-1")),
            GetPromptsError::TooOld | GetPromptsError::TooFarAhead => {
                forbidden("nonce_window", error.to_string()).upholding("AU-2")
            }
        })
    }
}

/// The original collector refuses strangers with 403, never with 401.
fn forbidden(reason: &'static str, message: impl Into<std::borrow::Cow<'static, str>>) -> Refusal {
    Refusal::new(StatusCode::FORBIDDEN, reason, message)
}
