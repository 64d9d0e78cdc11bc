//! Which edition of the open set a network on AWS scores by. It never changes that by itself.
//!
//! A template cannot tell a new stack from one that is updated, so unless an edition is named the scorers decide, and note it in
//! the bucket for each other.

use anyhow::Context as _;
use futures_util::TryStreamExt as _;
use sn17_app::App;
use sn17_app::ports::{BlobKey, PortErrorKind, PortResult};
use sn17_models::open::Edition;
use sn17_models::sets::editions::FIRST_ACCEPTS;

/// The blob with the name of the edition that has scored so far.
pub const NOTE: &str = "models/scored-by";
/// More than any name.
const NOTE_BYTES_MAX: usize = 64;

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
            "{FIRST_ACCEPTS}; the stack's parameter Models=open-2, or SN17_OPEN_VERSION=open-2, changes to that"
        );
    }
    Ok(edition)
}

async fn kept_or_newest(app: &App) -> anyhow::Result<Edition> {
    let name = match noted_or_new(app).await {
        // The roles of earlier templates may not touch the note, and their stacks have known no other edition.
        Err(error) if error.message.contains("AccessDenied") => {
            tracing::warn!("open-1 is kept, since this scorer may not read and write {NOTE}: {error}");
            return Ok(Edition::One);
        }
        name => name?,
    };
    Edition::named(&name).with_context(|| {
        format!("{NOTE} in the bucket names `{name}`: update the scorer, or name one in the stack's parameter Models")
    })
}

/// The name in the note, which is written if there is none.
async fn noted_or_new(app: &App) -> PortResult<String> {
    if let Some(name) = read(app).await? {
        return Ok(name);
    }
    let edition = if app.has_real_scores().await? { Edition::One } else { Edition::NEWEST };
    // Another scorer may have begun and paid in the meantime.
    if let Some(name) = read(app).await? {
        return Ok(name);
    }
    write(app, edition).await?;
    Ok(edition.name().to_owned())
}

async fn read(app: &App) -> PortResult<Option<String>> {
    let mut blob = match app.ports().blobs.get(&BlobKey(NOTE.to_owned())).await {
        Err(error) if error.kind == PortErrorKind::NotFound => return Ok(None),
        blob => blob?,
    };
    let mut bytes = Vec::new();
    while bytes.len() < NOTE_BYTES_MAX
        && let Some(chunk) = blob.stream.try_next().await?
    {
        bytes.extend(chunk.iter().take(NOTE_BYTES_MAX));
    }
    Ok(Some(String::from_utf8_lossy(&bytes).trim().to_owned()))
}

async fn note(app: &App, edition: Edition) -> PortResult<()> {
    if read(app).await?.is_some_and(|noted| noted == edition.name()) {
        return Ok(());
    }
    write(app, edition).await
}

async fn write(app: &App, edition: Edition) -> PortResult<()> {
    let blobs = &app.ports().blobs;
    let upload = blobs.begin(&BlobKey(NOTE.to_owned())).await?;
    blobs.part(&upload, edition.name().into()).await?;
    blobs.finish(&upload).await
}
