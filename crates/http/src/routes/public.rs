//! Public routes: the standings, the duels, the pictures that were judged.

use std::sync::Arc;

use axum::body::Body;
use axum::extract::{Path, Request, State};
use axum::http::header::{CACHE_CONTROL, CONTENT_LENGTH, CONTENT_TYPE, ETAG};
use axum::http::request::Parts;
use axum::http::{HeaderValue, Method, StatusCode};
use axum::response::Response;
use futures_util::future::try_join;
use serde::Serialize;
use sn17_app::{DUELS_PAGE_MAX, DuelSide};
use sn17_core::ss58;
use sn17_core::state::DuelNonce;
use sn17_wire::leaderboard::{DuelsReply, HistoryReply};

use super::Route;
use super::methods::get;
use crate::etag::{entity_tag, is_known};
use crate::listing_query::{self, BEFORE, LIMIT};
use crate::refusal::{JSON, Refusal};
use crate::reply::parameter;
use crate::store_link::redirect;
use crate::{Server, holder};

/// Number of duels on a page if the request does not say how many.
const PAGE_DUELS: usize = 20;
/// For responses that change with every duel: they may be cached for the time of two duels of the default policy.
/// Standings are updated every minute, on AWS every five.
pub(super) const FRESH: HeaderValue = HeaderValue::from_static("public, max-age=20");
/// For standings that change with the task that their reader has just seen.
const LIVE: HeaderValue = HeaderValue::from_static("public, max-age=2");
/// For verdicts and their pictures, which never change.
pub(super) const FINAL: HeaderValue = HeaderValue::from_static("public, max-age=86400, immutable");
/// For redirects to links, which must not be cached for longer than the links are valid.
const LINK: HeaderValue = HeaderValue::from_static("public, max-age=60");
const PNG: HeaderValue = HeaderValue::from_static("image/png");

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::public("/leaderboard", get(leaderboard)),
        Route::public("/leaderboard/{hotkey}/history", get(history)),
        Route::public("/duels", get(duels)),
        Route::public("/duels/{nonce}", get(duel)),
        Route::public("/duels/{nonce}/{picture}", get(duel_picture)),
    ]
}

/// `GET /leaderboard`: the standings.
async fn leaderboard(State(server): State<Arc<Server>>, request: Request) -> Result<Response, Refusal> {
    let (parts, _) = request.into_parts();
    let ranking = server.app.ranking().await?;
    Ok(answer(&parts, &ranking, if ranking.on_demand { LIVE } else { FRESH }))
}

/// `GET /leaderboard/{hotkey}/history`: a miner's last duels, and its earnings.
async fn history(
    State(server): State<Arc<Server>>,
    Path(hotkey): Path<String>,
    request: Request,
) -> Result<Response, Refusal> {
    let (parts, _) = request.into_parts();
    let hotkey = ss58::decode(&hotkey)
        .map_err(|error| Refusal::bad_request("hotkey", format!("not a valid hotkey: {error}")))?;
    let (history, earnings) = try_join(server.app.history(hotkey), server.app.earnings(hotkey)).await?;
    let reply = HistoryReply::of(&history).with_earnings(&earnings);
    Ok(answer(&parts, &reply, FRESH))
}

/// `GET /duels?before=&limit=`: the duels with a verdict, the latest first.
async fn duels(State(server): State<Arc<Server>>, request: Request) -> Result<Response, Refusal> {
    let (parts, _) = request.into_parts();
    let before = match parameter(&parts, "before") {
        Some(text) => Some(read_nonce(&text)?),
        None => None,
    };
    let limit = match parameter(&parts, "limit") {
        Some(text) => read_limit(&text)?,
        None => PAGE_DUELS,
    };
    listing_query::check(&parts, &[BEFORE, LIMIT])?;
    let duels = server.app.duels(before, limit).await?;
    let is_full = duels.len() == limit;
    let next = duels.last().filter(|_| is_full).map(|last| last.timestamp_nonce);
    Ok(answer(&parts, &DuelsReply { duels, next }, FRESH))
}

/// `GET /duels/{nonce}`: the record of one duel.
async fn duel(
    State(server): State<Arc<Server>>,
    Path(nonce): Path<String>,
    request: Request,
) -> Result<Response, Refusal> {
    let (parts, _) = request.into_parts();
    let record = server.app.duel_record(read_nonce(&nonce)?).await?.ok_or_else(unknown_duel)?;
    Ok(answer(&parts, &record, FINAL))
}

/// `GET /duels/{nonce}/left.png` and `right.png`: the four views that were judged.
async fn duel_picture(
    State(server): State<Arc<Server>>,
    Path((nonce, picture)): Path<(String, String)>,
    request: Request,
) -> Result<Response, Refusal> {
    let (parts, _) = request.into_parts();
    let nonce = read_nonce(&nonce)?;
    let (side, filename) = match picture.as_str() {
        "left.png" => (DuelSide::Left, "left.png"),
        "right.png" => (DuelSide::Right, "right.png"),
        _ => return Err(Refusal::not_found("unknown_path", "Not found")),
    };
    let picture = server.app.duel_picture(nonce, side).await?.ok_or_else(|| {
        let message = "there is no such image: the duel does not exist, has no verdict yet, has no result for this side, or is \
         too old";
        Refusal::not_found("unknown_duel", message)
    })?;
    // A link is signed for GET; a HEAD of it would be refused by the store.
    if parts.method == Method::GET
        && let Some(blob) = &picture.blob
        && let Some(link) = server.link(blob, picture.png.bytes, filename).await?
    {
        return Ok(redirect(StatusCode::FOUND, link, LINK));
    }
    let bytes = picture.png.bytes;
    let mut response = Response::new(server.send(picture.png, holder(&parts.extensions))?);
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, PNG);
    headers.insert(CONTENT_LENGTH, HeaderValue::from(bytes));
    headers.insert(CACHE_CONTROL, FINAL);
    Ok(response)
}

pub(super) fn read_nonce(text: &str) -> Result<DuelNonce, Refusal> {
    let nonce =
        text.parse().map_err(|_| Refusal::bad_request("query", "a duel's nonce must be a whole number"))?;
    Ok(DuelNonce(nonce))
}

fn read_limit(text: &str) -> Result<usize, Refusal> {
    let limit = text.parse().ok().filter(|limit| (1..=DUELS_PAGE_MAX).contains(limit));
    limit.ok_or_else(|| Refusal::bad_request("query", format!("limit must be 1 to {DUELS_PAGE_MAX}")))
}

fn unknown_duel() -> Refusal {
    Refusal::not_found("unknown_duel", "no such duel, or no verdict yet")
}

/// A JSON response that caches may keep, or a 304 if the client's own copy is still good.
pub(super) fn answer(parts: &Parts, reply: &impl Serialize, cache: HeaderValue) -> Response {
    let body = serde_json::to_vec(reply).expect("string keys and infallible fields always serialise");
    let tag = entity_tag(&body);
    let is_known = is_known(&parts.headers, &tag);
    let mut response = Response::new(if is_known { Body::empty() } else { Body::from(body) });
    if is_known {
        *response.status_mut() = StatusCode::NOT_MODIFIED;
    } else {
        response.headers_mut().insert(CONTENT_TYPE, JSON);
    }
    if let Ok(tag) = HeaderValue::try_from(tag) {
        response.headers_mut().insert(ETAG, tag);
    }
    response.headers_mut().insert(CACHE_CONTROL, cache);
    response
}
