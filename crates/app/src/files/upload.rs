//! A splat being received into a blob that nobody can read yet.

use std::sync::Arc;

use bytes::Bytes;
use sha2::{Digest as _, Sha256};
use sn17_core::submit::Payload;

use crate::App;
use crate::ports::{BlobKey, Blobs, PortResult, UploadId};

/// An upload with the hash of what has arrived. It is discarded if it is dropped unfinished, so that a disconnected sender
/// leaves nothing open.
pub(crate) struct SplatUpload {
    blobs: Arc<dyn Blobs>,
    key: BlobKey,
    id: UploadId,
    hasher: Sha256,
    bytes: u64,
    is_over: bool,
}

impl SplatUpload {
    /// Starts an upload under a new name.
    pub(crate) async fn begin(app: &App) -> PortResult<Self> {
        let blobs = Arc::clone(&app.ports.blobs);
        let key = BlobKey(format!("submissions/{:032x}.spz", app.random()));
        let id = blobs.begin(&key).await?;
        Ok(Self { blobs, key, id, hasher: Sha256::new(), bytes: 0, is_over: false })
    }

    pub(crate) async fn push(&mut self, piece: Bytes) -> PortResult<()> {
        self.hasher.update(&piece);
        self.bytes += piece.len() as u64;
        self.blobs.part(&self.id, piece).await
    }

    /// Makes the blob readable.
    pub(crate) async fn finish(&self) -> PortResult<()> {
        self.blobs.finish(&self.id).await
    }

    /// Number of bytes that have arrived.
    pub(crate) const fn bytes(&self) -> u64 {
        self.bytes
    }

    pub(crate) fn payload(&self) -> Payload {
        let sha256 = self.hasher.clone().finalize().into();
        Payload { blob: self.key.0.clone(), bytes: self.bytes, sha256 }
    }

    pub(crate) fn keep(mut self) {
        self.is_over = true;
    }

    /// Removes what has arrived unless it is finished: after a failed commit, nobody knows whether the blob is needed.
    pub(crate) async fn abort(mut self) {
        self.is_over = true;
        self.note(self.blobs.abort(&self.id).await);
    }

    /// Removes what has arrived, finished or not.
    pub(crate) async fn discard(mut self) {
        self.is_over = true;
        self.note(self.blobs.abort(&self.id).await);
        self.note(self.blobs.delete(&self.key).await);
    }

    fn note(&self, removed: PortResult<()>) {
        if let Err(error) = removed {
            // The sweep of old blobs and uploads removes what is left behind.
            tracing::warn!(blob = self.key.0, %error, "cannot remove the payload of a rejected submission");
        }
    }
}

impl Drop for SplatUpload {
    fn drop(&mut self) {
        if !self.is_over {
            self.blobs.forget(&self.id);
        }
    }
}
