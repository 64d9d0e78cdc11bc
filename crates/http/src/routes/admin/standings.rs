//! Admin routes for the miners' standings, to move a network to another store.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::request::Parts;
use axum::response::Response;
use sn17_app::{RestoreMode, STANDINGS_PAGE_MAX};
use sn17_wire::standings::{RestoreReply, RestoreRow, Standings, StandingsError};

use crate::listing_query;
use crate::refusal::Refusal;
use crate::reply::{json, parameter};
use crate::routes::Route;
use crate::routes::methods::get;
use crate::{Server, body, holder};

/// Maximum size of a body: a page of miners with the largest possible records.
const BODY_BYTES_MAX: u64 = 4 << 20;

pub(in crate::routes) fn routes() -> Vec<Route> {
    vec![Route::operator("/admin/standings", get(export).put(restore)).with_body(BODY_BYTES_MAX)]
}

/// `GET /admin/standings?after=UID`: the standings of registered miners with a uid above this one, a page of them.
///
/// With `synthetic=true` they say when the last synthetic result was accepted.
async fn export(State(server): State<Arc<Server>>, request: Request) -> Result<Response, Refusal> {
    let (parts, _) = request.into_parts();
    let after = match parameter(&parts, "after").map(|text| text.parse()) {
        None => None,
        Some(Ok(uid)) => Some(uid),
        Some(Err(_)) => return Err(Refusal::bad_request("query", "`after` must be a uid")),
    };
    listing_query::check(&parts, &[("after", &["cursor", "next"]), ("synthetic", &[])])?;
    let mut standings = Standings::of(&server.app.export_standings(after).await?);
    if parameter(&parts, "synthetic").as_deref() != Some("true") {
        standings.miners.iter_mut().for_each(|miner| miner.last_synthetic = None);
    }
    Ok(json(&standings))
}

/// `PUT /admin/standings?dry_run=true`: restores standings that these miners have earned elsewhere, or, as a dry run,
/// only tells what that would do. Other miners keep what they have. Repeating it changes nothing.
async fn restore(State(server): State<Arc<Server>>, request: Request) -> Result<Response, Refusal> {
    let (parts, body) = request.into_parts();
    let mode = mode(&parts)?;
    let body = body::read(&parts, body, &server.bodies, holder(&parts.extensions)).await?;
    let standings = Standings::read(&body.bytes).map_err(|error| {
        if let StandingsError::Malformed(json) = &error {
            body::malformed_json(json, &body.bytes)
        } else {
            Refusal::bad_request("malformed_body", error.to_string())
        }
    })?;
    if standings.miners.len() > STANDINGS_PAGE_MAX {
        let message = format!("more than {STANDINGS_PAGE_MAX} miners in one request: send them in parts");
        return Err(Refusal::bad_request("malformed_body", message));
    }
    let names: Vec<_> = standings.miners.iter().map(|miner| (miner.uid, miner.hotkey)).collect();
    let restored = server.app.restore_standings(standings.miners, mode).await?;
    let rows =
        names.iter().zip(restored).map(|((uid, hotkey), restored)| RestoreRow::of(*uid, hotkey, restored));
    let reply = RestoreReply { dry_run: mode == RestoreMode::DryRun, miners: rows.collect() };
    if mode == RestoreMode::Apply {
        tracing::info!(miners = reply.miners.len(), "standings restored");
    }
    Ok(json(&reply))
}

fn mode(parts: &Parts) -> Result<RestoreMode, Refusal> {
    match parameter(parts, "dry_run").as_deref() {
        None | Some("false") => Ok(RestoreMode::Apply),
        Some("true") => Ok(RestoreMode::DryRun),
        Some(_) => Err(Refusal::bad_request("query", "`dry_run` must be true or false")),
    }
}
