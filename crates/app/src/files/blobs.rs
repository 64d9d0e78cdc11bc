//! Helpers that read, write, copy and delete blobs.

use std::sync::Arc;

use bytes::Bytes;
use futures_util::{StreamExt as _, TryStreamExt as _, future, stream};
use sn17_core::{keeping, library};

use crate::App;
use crate::ports::{BlobKey, BlobRead, Blobs, PortError, PortErrorKind, PortResult};

/// Opens a blob lazily, at the first read. A platform may limit the open responses per request (six on Cloudflare
/// Workers), and cancel unread responses.
pub(crate) fn later(blobs: Arc<dyn Blobs>, key: BlobKey, bytes: u64) -> BlobRead {
    let opened = async move { PortResult::Ok(blobs.get(&key).await?.stream) };
    BlobRead { bytes, stream: stream::once(opened).try_flatten().boxed() }
}

/// Stores a small blob in a single part.
pub(crate) async fn put(blobs: &dyn Blobs, key: &BlobKey, bytes: Bytes) -> PortResult<()> {
    let upload = blobs.begin(key).await?;
    blobs.part(&upload, bytes).await?;
    blobs.finish(&upload).await
}

/// Reads a whole blob of at most `bytes_max`.
pub(crate) async fn fetch(blobs: &dyn Blobs, key: &BlobKey, bytes_max: u64) -> PortResult<Bytes> {
    whole(blobs.get(key).await?, &key.0, bytes_max, |_| true).await
}

/// Like [`fetch`], for a blob that is already open. `name` appears in errors. Fails with `Throttled` if `has_room`
/// returns false for the blob's size.
pub(crate) async fn whole(
    mut read: BlobRead,
    name: &str,
    bytes_max: u64,
    has_room: impl FnOnce(u64) -> bool + Send,
) -> PortResult<Bytes> {
    if read.bytes > bytes_max {
        return Err(PortError::new(PortErrorKind::Corrupt, format!("blob {name} has {} bytes", read.bytes)));
    }
    if !has_room(read.bytes) {
        return Err(PortError::new(PortErrorKind::Throttled, "not enough memory for an image"));
    }
    let mut whole = Vec::with_capacity(usize::try_from(read.bytes).unwrap_or(0));
    while let Some(chunk) = read.stream.next().await {
        whole.extend_from_slice(&chunk?);
    }
    Ok(Bytes::from(whole))
}

/// Streams a blob to another key.
pub(crate) async fn copy(blobs: &dyn Blobs, mut from: BlobRead, to: &BlobKey) -> PortResult<()> {
    let upload = blobs.begin(to).await?;
    let copied = async {
        while let Some(piece) = from.stream.next().await {
            blobs.part(&upload, piece?).await?;
        }
        blobs.finish(&upload).await
    };
    copied.await.inspect_err(|_| blobs.forget(&upload))
}

/// The blob with this suffix beside a kept or archived splat. `None` for any other splat.
pub(crate) fn beside_kept(splat: &str, ending: &str) -> Option<BlobKey> {
    let is_kept = splat.starts_with(keeping::FOLDER) || splat.starts_with(library::FOLDER);
    is_kept.then(|| BlobKey(format!("{splat}.{ending}")))
}

pub(crate) async fn blob_if_any(app: &App, key: &BlobKey) -> PortResult<Option<BlobRead>> {
    match app.ports.blobs.get(key).await {
        Ok(read) => Ok(Some(read)),
        Err(PortError { kind: PortErrorKind::NotFound, .. }) => Ok(None),
        Err(error) => Err(error),
    }
}

pub(crate) async fn delete_blobs(app: &App, blobs: &[BlobKey]) -> PortResult<()> {
    future::try_join_all(blobs.iter().map(|blob| app.ports.blobs.delete(blob))).await.map(drop)
}

pub(crate) async fn copy_if_any(app: &App, from: Option<BlobRead>, to: Option<BlobKey>) -> PortResult<u64> {
    let Some((from, to)) = from.zip(to) else { return Ok(0) };
    let bytes = from.bytes;
    copy(&*app.ports.blobs, from, &to).await.map(|()| bytes)
}

/// A blob with at least its first `count` bytes, if it has so many.
pub async fn peek(blob: BlobRead, count: usize) -> PortResult<(BlobRead, Bytes)> {
    let (bytes, mut rest) = (blob.bytes, blob.stream.fuse());
    let mut start = Bytes::new();
    while start.len() < count
        && let Some(piece) = rest.try_next().await?
    {
        start = if start.is_empty() { piece } else { [start, piece].concat().into() };
    }
    let whole = stream::iter([Ok(start.clone())]).chain(rest).boxed();
    Ok((BlobRead { bytes, stream: whole }, start))
}
