//! `POST` and `DELETE /v1/tasks/{id}/choice`.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use sn17_app::{Caller, TaskDetails};
use sn17_teams::decisions::votes::VoteRejection;
use sn17_teams::model::votes::choice::{NotChosen, Opinion};
#[cfg(feature = "openapi")]
use sn17_wire::v1::TaskReply;
use sn17_wire::v1::{ChoiceRequest, ChoiceVerdict, WrongField};

use super::ended::{owned, task};
use super::unknown_task;
use crate::access::Known;
use crate::refusal::Refusal;
use crate::reply::json;
use crate::{Holder, Server, body};

/// Vote on a task's results
///
/// Each key has one vote per finished task. The result that the team preferred most recently becomes the best result. In the
/// library, a vote for a rejected result moves that result into `results`, even if the task had failed. In an on-demand
/// network, votes also rate the generators.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = super::paths::CHOICE, tag = "results", operation_id = "choose",
    request_body(content = ChoiceRequest, example = json!({"verdict": "prefer", "miner": "meshy"})),
    responses((status = 200, description = "The task", body = TaskReply))
))]
pub(super) async fn choose(
    State(server): State<Arc<Server>>,
    Known(caller): Known<Caller>,
    Path(id): Path<String>,
    request: Request,
) -> Result<Response, Refusal> {
    let id = owned(&server, &caller, &id).await?;
    let (parts, body) = request.into_parts();
    let body = body::read(&parts, body, &server.prompts, Holder::Key(caller.hash)).await?;
    let request: ChoiceRequest = body::parse(&body.bytes)?;
    let details = server.app.task_details(&caller, id).await?.ok_or_else(unknown_task)?;
    let opinion = read_opinion(&request, &details)?;
    server.app.vote(&caller, id, opinion, request.blind, request.seen).await?.map_err(refusal_of)?;
    Ok(json(&task(&server, &caller, id).await?))
}

/// Withdraw a vote
///
/// Removes this key's vote from the task and from the ratings.
#[cfg_attr(feature = "openapi", utoipa::path(
    delete, path = super::paths::CHOICE, tag = "results", operation_id = "withdraw",
    responses((status = 200, description = "The task", body = TaskReply))
))]
pub(super) async fn withdraw(
    State(server): State<Arc<Server>>,
    Known(caller): Known<Caller>,
    Path(id): Path<String>,
) -> Result<Response, Refusal> {
    let id = owned(&server, &caller, &id).await?;
    server.app.withdraw_vote(&caller, id).await?;
    Ok(json(&task(&server, &caller, id).await?))
}

fn read_opinion(request: &ChoiceRequest, details: &TaskDetails) -> Result<Opinion, Refusal> {
    match (request.verdict, &request.miner) {
        (ChoiceVerdict::Equal, None) => Ok(Opinion::Equal),
        (ChoiceVerdict::Neither, None) => Ok(Opinion::Neither),
        (ChoiceVerdict::Prefer, Some(name)) => match details.miner_called(name.trim()) {
            Some(miner) => Ok(Opinion::Prefer(miner)),
            // An open task may not show that name yet.
            None if details.task.state.ended().is_none() => Err(refusal_of(NotChosen::Open.into())),
            None => Err(refusal_of(NotChosen::UnknownMiner.into())),
        },
        (_, None) => {
            Err(wrong_miner("is missing: give the preferred result's `hotkey`, or its generator's name"))
        }
        (_, Some(_)) => Err(wrong_miner("is allowed only with the verdict `prefer`: omit it")),
    }
}

fn refusal_of(reason: VoteRejection) -> Refusal {
    if reason == VoteRejection::NotChosen(NotChosen::UnknownMiner) {
        return wrong_miner(&reason.to_string());
    }
    Refusal::new(StatusCode::CONFLICT, "not_chosen", reason.to_string())
}

fn wrong_miner(detail: &str) -> Refusal {
    Refusal::field(WrongField::new("miner", detail))
}
