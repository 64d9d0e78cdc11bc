//! Admin routes for the list of registered miners.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use serde::Serialize;
use sn17_core::ss58;
use sn17_wire::metagraph::{Metagraph, MetagraphError, NEURONS_MAX};

use crate::refusal::Refusal;
use crate::reply::json;
use crate::routes::Route;
use crate::routes::methods::get;
use crate::{RosterSource, Server, body, holder};

/// Maximum size of a body: a neuron takes about 140 bytes, or more with indentation.
const BODY_BYTES_MAX: u64 = (NEURONS_MAX as u64) << 10;

#[derive(Serialize)]
struct RosterReply {
    /// The hotkey that miners address and sign for.
    validator: String,
    /// The block that the roster was read at, if it comes from the chain.
    #[serde(skip_serializing_if = "Option::is_none")]
    block: Option<u64>,
    #[serde(flatten)]
    metagraph: Metagraph,
}

#[derive(Serialize)]
struct AppliedReply {
    miners: usize,
}

/// The routes of the list of registered miners.
pub(in crate::routes) fn routes() -> Vec<Route> {
    vec![Route::operator("/admin/metagraph", get(read).put(replace)).with_body(BODY_BYTES_MAX)]
}

/// `GET /admin/metagraph`: the roster last applied, and the validator's hotkey.
async fn read(State(server): State<Arc<Server>>) -> Result<Response, Refusal> {
    let roster = server.app.noted_roster().await?;
    let metagraph = Metagraph::of(&roster.neurons);
    let validator = ss58::encode(&server.app.validator());
    Ok(json(&RosterReply { validator, block: roster.block.map(|block| block.number), metagraph }))
}

/// `PUT /admin/metagraph`: registers exactly these miners, and deregisters all others. Repeating it changes nothing.
async fn replace(State(server): State<Arc<Server>>, request: Request) -> Result<Response, Refusal> {
    let (parts, body) = request.into_parts();
    match server.options.roster_from {
        RosterSource::Operator => {}
        RosterSource::File => {
            let message = "this network follows a metagraph file: change that file instead";
            return Err(Refusal::new(StatusCode::CONFLICT, "roster_source", message));
        }
        RosterSource::Chain => {
            let message = "this network follows the chain: register miners on the chain instead";
            return Err(Refusal::new(StatusCode::CONFLICT, "roster_source", message));
        }
    }
    let body = body::read(&parts, body, &server.bodies, holder(&parts.extensions)).await?;
    let neurons = Metagraph::read(&body.bytes).map_err(|error| {
        if let MetagraphError::Malformed(json) = &error {
            body::malformed_json(json, &body.bytes)
        } else {
            Refusal::bad_request("malformed_body", error.to_string())
        }
    })?;
    let miners = neurons.len();
    server.app.apply_roster(neurons).await?;
    tracing::info!(miners, "metagraph applied");
    Ok(json(&AppliedReply { miners }))
}
