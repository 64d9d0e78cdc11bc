//! Which edition of the open set a network on AWS scores by. It never changes that by itself.
//!
//! A template cannot tell a new stack from one that is updated, so unless an edition is named the scorers decide, and note it in
//! a record for each other.

use anyhow::Context as _;
use serde::{Deserialize, Serialize};
use sn17_app::ports::PortResult;
use sn17_app::records::{ONLY, Record};
use sn17_app::{App, former_blob};
use sn17_models::open::Edition;
use sn17_models::sets::editions::FIRST_ACCEPTS;

/// The blob in which releases up to 0.4 noted the edition.
pub const NOTE: &str = "models/scored-by";

/// The name of the edition that has scored so far.
#[derive(Clone, Serialize, Deserialize)]
struct ScoredBy(String);

impl Record for ScoredBy {
    const KIND: &'static str = "scored-by";
}

/// The edition that is named, else the one that the network has paid by, else the newest. It is noted for the next scorer.
///
/// # Errors
/// If none is named, and the bucket or the table does not answer, or the note names none.
pub async fn choose(app: &App, named: Option<Edition>) -> anyhow::Result<Edition> {
    let edition = match named {
        Some(named) => {
            if let Err(error) = note(app, named).await {
                tracing::warn!(
                    "{} scores, but cannot be noted for scorers that name none: {error}",
                    named.name()
                );
            }
            named
        }
        None => {
            kept_or_newest(app).await.context("cannot tell which version of the open set this network has")?
        }
    };
    if edition == Edition::One {
        tracing::warn!(
            "{FIRST_ACCEPTS}; the stack's parameter Models=open-6, or SN17_OPEN_VERSION=open-6, changes to that"
        );
    }
    Ok(edition)
}

async fn kept_or_newest(app: &App) -> anyhow::Result<Edition> {
    let name = match noted_or_new(app).await {
        // The roles of earlier templates may not touch the record. Those that may not read the blob either have known no other
        // edition than the first.
        Err(error) if error.message.contains("AccessDenied") => {
            tracing::warn!("this scorer may not note its models; update the stack's template: {error}");
            match former_name(app).await {
                Ok(Some(name)) => name,
                Err(error) if !error.message.contains("AccessDenied") => return Err(error.into()),
                Ok(None) | Err(_) => return Ok(Edition::One),
            }
        }
        name => name?,
    };
    Edition::named(&name).with_context(|| {
        format!("the network has scored by `{name}`: update the scorer, or name one in the stack's parameter Models")
    })
}

/// The name in the record, which is written if there is none.
async fn noted_or_new(app: &App) -> PortResult<String> {
    if let Some(ScoredBy(name)) = app.record(ONLY).await? {
        return Ok(name);
    }
    let name = match former_name(app).await? {
        Some(name) => name,
        None if app.has_real_scores().await? => Edition::One.name().to_owned(),
        None => Edition::NEWEST.name().to_owned(),
    };
    // Another scorer may have begun and paid in the meantime.
    let first = ScoredBy(name.clone());
    let noted = app
        .update_record(ONLY, move |noted: Option<ScoredBy>| noted.is_none().then(|| first.clone()))
        .await?;
    Ok(noted.map_or(name, |noted| noted.0))
}

async fn former_name(app: &App) -> PortResult<Option<String>> {
    let blob = former_blob(&*app.ports().blobs, NOTE).await?;
    Ok(blob.map(|bytes| String::from_utf8_lossy(&bytes).trim().to_owned()))
}

async fn note(app: &App, edition: Edition) -> PortResult<()> {
    let name = edition.name();
    let change = move |noted: Option<ScoredBy>| {
        noted.is_none_or(|noted| noted.0 != name).then(|| ScoredBy(name.to_owned()))
    };
    app.update_record(ONLY, change).await.map(drop)
}
