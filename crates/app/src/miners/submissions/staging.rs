//! Takes a splat that a miner has uploaded to the bucket.
//!
//! The upload is copied to a new blob, like a splat in a request. A presigned URL outlives its first use, so a miner could
//! otherwise replace the content after its hash was taken or after it was scored.

use futures_util::TryStreamExt as _;
use sn17_core::submit::staged_splat::StagedSplat;
use sn17_core::{Hotkey, ss58};

use crate::App;
use crate::files::blobs::blob_if_any;
use crate::files::upload::SplatUpload;
use crate::ports::{BlobKey, PortResult};

/// An upload must begin within this time.
const URL_VALID_SECS: u32 = 600;

/// The place in the bucket for one miner's splat for one task.
pub(super) struct Stage<'a> {
    app: &'a App,
    key: BlobKey,
    splat: StagedSplat,
}

impl<'a> Stage<'a> {
    pub(super) fn new(app: &'a App, miner: Hotkey, splat: StagedSplat) -> Self {
        let key = BlobKey(format!("submissions/{}.{}.staged", splat.task, ss58::encode(&miner)));
        Self { app, key, splat }
    }

    /// Returns an unfinished copy if the bucket has the declared splat. Any other content is deleted, to make room for that splat.
    pub(super) async fn copy(&self) -> PortResult<Option<SplatUpload>> {
        let Some(mut blob) = blob_if_any(self.app, &self.key).await? else { return Ok(None) };
        if blob.bytes == self.splat.bytes.get() {
            let mut upload = SplatUpload::begin(self.app).await?;
            while let Some(piece) = blob.stream.try_next().await? {
                upload.push(piece).await?;
            }
            if upload.payload().sha256 == self.splat.sha256 {
                return Ok(Some(upload));
            }
            upload.abort().await;
        }
        self.app.ports.blobs.delete(&self.key).await?;
        Ok(None)
    }

    /// The URL accepts only the declared number of bytes. `None` if the blob store has no URLs.
    pub(super) async fn upload_url(&self) -> PortResult<Option<String>> {
        self.app.ports.blobs.presign_upload(&self.key, URL_VALID_SECS, self.splat.bytes.get()).await
    }

    pub(super) async fn clear(&self) {
        if let Err(error) = self.app.ports.blobs.delete(&self.key).await {
            // The blob expires by itself.
            tracing::warn!(blob = self.key.0, %error, "cannot delete a staged splat");
        }
    }
}
