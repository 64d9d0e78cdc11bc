//! Reads what earlier releases have stored in blobs.

use bytes::Bytes;

use crate::files::blobs::fetch;
use crate::ports::{BlobKey, Blobs, PortErrorKind, PortResult};

/// Reads a blob that releases up to 0.4 used instead of a record. Returns `None` if the blob is missing or corrupt.
pub(crate) async fn former_blob(blobs: &dyn Blobs, name: &str) -> PortResult<Option<Bytes>> {
    match fetch(blobs, &BlobKey(name.to_owned()), crate::records::VALUE_BYTES_MAX as u64).await {
        Err(error) if matches!(error.kind, PortErrorKind::NotFound | PortErrorKind::Corrupt) => Ok(None),
        found => found.map(Some),
    }
}
