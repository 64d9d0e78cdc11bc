//! A miner's history: its verdicts, their pictures, and its alerts. None of this needs a key.

use std::sync::Arc;

use axum::body::{Body, Bytes};
use axum::extract::{Path, Request, State};
use axum::http::HeaderValue;
use axum::http::header::{CACHE_CONTROL, CONTENT_TYPE};
use axum::response::Response;
use futures_util::{StreamExt as _, stream};
use sn17_app::App;
use sn17_app::ports::{BlobRead, PortResult};
use sn17_core::{Hotkey, ss58};
use sn17_wire::history::{MinerAlert, MinerReply, MinerVerdict, csv, feed};

use super::number;
use crate::listing_query::{self, BEFORE, LIMIT};
use crate::refusal::Refusal;
use crate::reply::{json, parameter};
use crate::routes::page::safe;
use crate::{Server, holder};

/// Number of verdicts on a page if the request does not say how many.
const PAGE: u64 = 20;
/// Maximum number of verdicts on a page.
const PAGE_MAX: u64 = 200;
/// Number of verdicts that are read at once for CSV: their pages fit in one batch of `DynamoDB`.
const CSV_PART: u64 = 784;
/// The highest whole number that every reader of JSON takes as it is.
const NUMBER_MAX: u64 = (1 << 53) - 1;

/// List a miner's verdicts
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = super::paths::MINER, tag = "miners", operation_id = "miner", security(()),
    params(
        ("before" = Option<u64>, Query, description = "`next` of the previous page", minimum = 1, maximum = 9_007_199_254_740_991_u64),
        ("limit" = Option<u64>, Query, description = "The number of verdicts on a page. Defaults to 20", minimum = 1, maximum = 200),
    ),
    responses((status = 200, description = "The miner's recent verdicts, latest first", body = MinerReply))
))]
pub(super) async fn miner(
    State(server): State<Arc<Server>>,
    Path(address): Path<String>,
    request: Request,
) -> Result<Response, Refusal> {
    let (parts, _) = request.into_parts();
    let (app, hotkey) = (&server.app, read_hotkey(&address)?);
    listing_query::check(&parts, &[BEFORE, LIMIT])?;
    let given = |name, most| parameter(&parts, name).map(|text| number(name, &text, most)).transpose();
    let (before, limit) = (given("before", NUMBER_MAX)?, given("limit", PAGE_MAX)?);
    let (verdicts, next) = page(app, hotkey, before.unwrap_or(u64::MAX), limit.unwrap_or(PAGE)).await?;
    let alerts = if before.is_none() { current_alerts(app, hotkey).await? } else { Vec::new() };
    let since = app.now().secs().saturating_sub(app.policy().history.lifetime_secs);
    let status = if before.is_none() { app.miner_activity(hotkey).await? } else { None };
    Ok(json(&MinerReply { since, verdicts, next, alerts, status }))
}

/// Get all of a miner's verdicts as CSV
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = super::paths::VERDICTS, tag = "miners", operation_id = "verdicts", security(()),
    responses((status = 200, description = "The verdicts, latest first", body = String, content_type = "text/csv"))
))]
pub(super) async fn table(
    State(server): State<Arc<Server>>,
    Path(address): Path<String>,
    request: Request,
) -> Result<Response, Refusal> {
    let (parts, _) = request.into_parts();
    let (app, hotkey) = (Arc::clone(&server.app), read_hotkey(&address)?);
    listing_query::check(&parts, &[])?;
    let lines = stream::try_unfold((app, Some(u64::MAX)), move |(app, before)| async move {
        let Some(before) = before else { return Ok(None) };
        let (verdicts, next) = page(&app, hotkey, before, CSV_PART).await?;
        let mut lines = String::from(if before == u64::MAX { csv::HEAD } else { "" });
        for verdict in &verdicts {
            lines += &csv::line(verdict);
        }
        Ok(Some((Bytes::from(lines), (app, next))))
    });
    let body = server.send(BlobRead { bytes: 0, stream: lines.boxed() }, holder(&parts.extensions))?;
    Ok(file(body, "text/csv; charset=utf-8"))
}

/// Download a verdict's image
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = super::paths::THUMBNAIL, tag = "miners", operation_id = "thumbnail", security(()),
    params(
        ("number" = u64, Path, description = "The verdict's number"),
    ),
    responses((status = 200, description = "The front view of the result", content(("image/webp"))))
))]
pub(super) async fn picture(
    State(server): State<Arc<Server>>,
    Path((address, number)): Path<(String, String)>,
    _: Request,
) -> Result<Response, Refusal> {
    let hotkey = read_hotkey(&address)?;
    let found = match number.parse() {
        Ok(number) => server.app.thumbnail(hotkey, number).await?,
        Err(_) => None,
    };
    let message =
        "this verdict has no image: the miner's list of verdicts shows which images are still stored";
    Ok(file(found.ok_or_else(|| Refusal::not_found("no_picture", message))?.into(), "image/webp"))
}

/// Get a miner's alert feed
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = super::paths::FEED, tag = "miners", operation_id = "feed", security(()),
    responses((status = 200, description = "An Atom feed", content(("application/atom+xml"))))
))]
pub(super) async fn alerts(
    State(server): State<Arc<Server>>,
    Path(address): Path<String>,
    _: Request,
) -> Result<Response, Refusal> {
    let (app, hotkey) = (&server.app, read_hotkey(&address)?);
    let warnings = app.miner_alerts(hotkey).await?;
    let feed = feed::of(&ss58::encode(&app.validator()), &ss58::encode(&hotkey), &warnings);
    Ok(file(feed.into(), "application/atom+xml"))
}

async fn current_alerts(app: &App, hotkey: Hotkey) -> PortResult<Vec<MinerAlert>> {
    let mut alerts: Vec<MinerAlert> = app.miner_alerts(hotkey).await?.into_iter().map(Into::into).collect();
    if let Some(deduction) = app.deduction_alert(hotkey).await? {
        alerts.insert(alerts.partition_point(|alert| alert.time > deduction.time), deduction);
    }
    Ok(alerts)
}

async fn page(
    app: &App,
    hotkey: Hotkey,
    before: u64,
    limit: u64,
) -> PortResult<(Vec<MinerVerdict>, Option<u64>)> {
    let listing = app.miner_verdicts(hotkey, before, limit).await?;
    let address = ss58::encode(&hotkey);
    Ok((listing.verdicts.into_iter().map(|shown| MinerVerdict::of(&address, shown)).collect(), listing.next))
}

fn read_hotkey(address: &str) -> Result<Hotkey, Refusal> {
    ss58::decode(address)
        .map_err(|error| Refusal::bad_request("hotkey", format!("not a valid hotkey: {error}")))
}

fn file(body: Body, media_type: &'static str) -> Response {
    let mut response = Response::new(body);
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(media_type));
    response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static("public, max-age=60"));
    safe(response)
}
