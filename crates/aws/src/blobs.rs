//! The blob port on Amazon S3: each blob is an object whose key is the blob's name.
//!
//! | call | requests |
//! | --- | --- |
//! | `begin`, `forget` | none |
//! | `part` | none up to 5 MiB; beyond them one `UploadPart` for each 5 MiB, and one `CreateMultipartUpload` before the first |
//! | `finish` | one `PutObject` up to 5 MiB, else one `UploadPart` and one `CompleteMultipartUpload` |
//! | `abort` | one `AbortMultipartUpload` if there were parts |
//! | `get`, `delete` | one `GetObject`, one `DeleteObject` |
//! | `crc32` | one `HeadObject` |
//! | `presign`, `presign_upload` | none: the link is signed here |
//!
//! The role must be allowed `s3:ListBucket` beside the objects: without it S3 answers 403 for an object that does
//! not exist, which is an error of another kind than `NotFound`.
//!
//! # Unfinished uploads
//! An upload of up to 5 MiB sends nothing to S3 before `finish`. A larger one is a multipart upload, which `abort`
//! removes at once. One that is forgotten or dropped is remembered here, and the next `finish` or `abort` removes it.
//! If this process ends before that, the sweeper removes it with [`S3Blobs::abort_stale`]. Whatever is left then is
//! removed by the bucket's lifecycle rule.
//!
//! # Memory (IN-1)
//! An upload holds at most one part of 5 MiB, and briefly up to 7.5 MiB while its buffer grows. All uploads together
//! hold at most [`BlobOptions::uploads_max`] times that. A reader holds what its connection has received and not yet
//! passed on.

mod files;
mod headers;
mod objects;
mod upload;

use std::collections::HashMap;
use std::error::Error;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use async_trait::async_trait;
use aws_sdk_s3::Client;
use aws_sdk_s3::presigning::PresigningConfig;
use aws_sdk_s3::primitives::ByteStream;
use bytes::Bytes;
use futures_util::stream::{self, StreamExt};
use parking_lot::{Mutex, MutexGuard};
use sn17_app::Host;
use sn17_app::ports::{BlobKey, BlobRead, Blobs, PortError, PortErrorKind, PortResult, UploadId};
use sn17_core::UnixMs;

use crate::error::{chain, port_error};
pub use files::ListedFile;
use headers::{attachment, media_type, whole_crc32};
use objects::Objects;
use upload::{Orphans, Upload};

/// Maximum size of the chunks that readers get, in bytes.
const CHUNK_BYTES_MAX: usize = 1 << 20;
/// Time without new bytes after which an upload is forgotten, in seconds.
const UPLOAD_SECS: u64 = 15 * 60;
/// Maximum time for which a link is valid, in seconds: a week, as Signature Version 4 allows.
const LINK_SECS_MAX: u32 = 604_800;
/// Age at which an unfinished multipart upload counts as abandoned, in seconds. The longest request takes a minute.
pub const UPLOAD_STALE_SECS: u64 = 15 * 60;
/// Default maximum number of multipart uploads aborted in one sweep.
const STALE_MAX: usize = 1_000;

/// Options of the blobs in a bucket.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BlobOptions {
    pub bucket: String,
    /// Maximum number of concurrent uploads in this process. Each may use 7.5 MiB of memory.
    pub uploads_max: usize,
    /// Maximum number of stale uploads, of any process, that are aborted in one call. Each takes a request of its own.
    pub stale_max: usize,
}

impl BlobOptions {
    /// The default options for `bucket`: 1,000 stale uploads per call, and 64 concurrent uploads. The memory of 64
    /// uploads stays below the 512 MiB that submissions may use in a process.
    pub fn new(bucket: impl Into<String>) -> Self {
        Self { bucket: bucket.into(), uploads_max: 64, stale_max: STALE_MAX }
    }
}

/// Blobs as the objects of a bucket.
pub struct S3Blobs {
    objects: Objects,
    uploads_max: usize,
    stale_max: usize,
    host: Host,
    uploads: Mutex<HashMap<String, Slot>>,
    orphans: Arc<Orphans>,
}

/// The entry of an upload in progress.
struct Slot {
    /// When it last got bytes.
    touched: UnixMs,
    /// `None` while a call is working on it.
    upload: Option<Upload>,
}

impl std::fmt::Debug for S3Blobs {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("S3Blobs").field("bucket", &self.objects.bucket).finish_non_exhaustive()
    }
}

impl S3Blobs {
    /// The blobs in a bucket, which must exist.
    pub fn new(client: Client, options: BlobOptions, host: Host) -> Self {
        Self {
            objects: Objects { client, bucket: options.bucket },
            uploads_max: options.uploads_max,
            stale_max: options.stale_max,
            host,
            uploads: Mutex::default(),
            orphans: Arc::default(),
        }
    }

    /// Aborts multipart uploads in the bucket that any process began more than `older_than_secs` ago, at most
    /// [`BlobOptions::stale_max`] of them. Returns how many it aborted. Uploads that end in the meantime are no error.
    ///
    /// # Errors
    /// Those of S3; what has been aborted by then stays so.
    pub async fn abort_stale(&self, older_than_secs: u64) -> PortResult<usize> {
        let before = UnixMs((self.host.now)().0.saturating_sub(older_than_secs.saturating_mul(1000)));
        let mut orphans = self.objects.multipart_uploads(before).await?;
        orphans.truncate(self.stale_max);
        for orphan in &orphans {
            self.objects.abort(orphan).await?;
        }
        Ok(orphans.len())
    }

    async fn get_object(&self, name: String) -> PortResult<BlobRead> {
        let doing = format!("read blob `{name}`");
        let request = self.objects.client.get_object().bucket(&self.objects.bucket).key(name);
        let request = request.checksum_mode(aws_sdk_s3::types::ChecksumMode::Enabled);
        let output = request.send().await.map_err(|error| port_error(&doing, &error))?;
        let bytes = output.content_length().and_then(|bytes| u64::try_from(bytes).ok());
        let no_length = || broken(PortErrorKind::Unavailable, &doing, "the response has no Content-Length");
        let bytes = bytes.ok_or_else(no_length)?;
        let reading = Reading { body: output.body, pending: Bytes::new(), left: bytes, doing };
        Ok(BlobRead { bytes, stream: stream::try_unfold(reading, Reading::next).boxed() })
    }

    fn uploads(&self) -> MutexGuard<'_, HashMap<String, Slot>> {
        self.uploads.lock()
    }

    /// Takes an upload out of its slot to work on it. If the caller is dropped in the meantime, the upload is dropped
    /// too.
    fn take(&self, id: &UploadId) -> PortResult<Upload> {
        let mut uploads = self.uploads();
        let slot = uploads.get_mut(&id.0);
        let slot = slot.ok_or_else(|| PortError::new(PortErrorKind::NotFound, "there is no such upload"))?;
        let busy = || PortError::new(PortErrorKind::Conflict, "an upload takes one part after the other");
        slot.upload.take().ok_or_else(busy)
    }

    /// Puts an upload back, unless it has been forgotten meanwhile.
    fn put_back(&self, id: &UploadId, upload: Upload) {
        let now = (self.host.now)();
        if let Some(slot) = self.uploads().get_mut(&id.0) {
            *slot = Slot { touched: now, upload: Some(upload) };
        }
    }

    /// Aborts one multipart upload that was left behind. A failure is only logged: the sweeper aborts what this
    /// process cannot.
    async fn abort_an_orphan(&self) {
        let Some(orphan) = self.orphans.pop() else { return };
        if let Err(error) = self.objects.abort(&orphan).await {
            tracing::warn!(%error, "a forgotten upload could not be aborted yet");
            self.orphans.push(orphan);
        }
    }
}

#[async_trait]
impl Blobs for S3Blobs {
    async fn begin(&self, key: &BlobKey) -> PortResult<UploadId> {
        let upload = Upload::new(object_key(key)?, Arc::clone(&self.orphans));
        let now = (self.host.now)();
        let mut uploads = self.uploads();
        if uploads.len() >= self.uploads_max {
            uploads.retain(|_, slot| now.ms_since(slot.touched) < UPLOAD_SECS * 1000);
        }
        if uploads.len() >= self.uploads_max {
            return Err(PortError::new(PortErrorKind::Throttled, "too many uploads at once"));
        }
        let id = format!("{:032x}", (self.host.random)());
        uploads.insert(id.clone(), Slot { touched: now, upload: Some(upload) });
        Ok(UploadId(id))
    }

    async fn part(&self, upload: &UploadId, bytes: Bytes) -> PortResult<()> {
        let mut taken = self.take(upload)?;
        let mut rest = &bytes[..];
        while !rest.is_empty() {
            if taken.is_full()
                && let Err(error) = taken.send_part(&self.objects).await
            {
                // Without this part the blob would have a gap, so the upload is given up.
                self.forget(upload);
                return Err(error);
            }
            rest = taken.gather(rest);
        }
        self.put_back(upload, taken);
        Ok(())
    }

    async fn finish(&self, upload: &UploadId) -> PortResult<()> {
        let taken = self.take(upload)?;
        self.uploads().remove(&upload.0);
        taken.finish(&self.objects).await?;
        self.abort_an_orphan().await;
        Ok(())
    }

    async fn abort(&self, upload: &UploadId) -> PortResult<()> {
        // Dropping the upload adds its multipart upload to the orphans.
        let dropped = self.uploads().remove(&upload.0);
        drop(dropped);
        self.abort_an_orphan().await;
        Ok(())
    }

    fn forget(&self, upload: &UploadId) {
        let dropped = self.uploads().remove(&upload.0);
        drop(dropped);
    }

    async fn get(&self, key: &BlobKey) -> PortResult<BlobRead> {
        self.get_object(object_key(key)?).await
    }

    async fn delete(&self, key: &BlobKey) -> PortResult<()> {
        let name = object_key(key)?;
        let doing = format!("delete blob `{name}`");
        let request = self.objects.client.delete_object().bucket(&self.objects.bucket).key(name);
        match request.send().await.map_err(|error| port_error(&doing, &error)) {
            Err(error) if error.kind != PortErrorKind::NotFound => Err(error),
            Ok(_) | Err(_) => Ok(()),
        }
    }

    async fn crc32(&self, key: &BlobKey) -> PortResult<Option<u32>> {
        let name = object_key(key)?;
        let doing = format!("read the checksum of blob `{name}`");
        let request = self.objects.client.head_object().bucket(&self.objects.bucket).key(name);
        let response = request.checksum_mode(aws_sdk_s3::types::ChecksumMode::Enabled).send().await;
        Ok(response.map_err(|error| port_error(&doing, &error))?.checksum_crc32().and_then(whole_crc32))
    }

    /// The link also expires with the credentials that sign it. Those of a function's role last some hours at most.
    async fn presign(&self, key: &BlobKey, valid_secs: u32, filename: &str) -> PortResult<Option<String>> {
        let name = object_key(key)?;
        let doing = format!("make a link to blob `{name}`");
        let config = self.presigning(valid_secs, &doing)?;
        let request = self.objects.client.get_object().bucket(&self.objects.bucket).key(name);
        let request = request.response_content_disposition(attachment(filename));
        let request = request.set_response_content_type(media_type(filename).map(str::to_owned));
        let signed = request.presigned(config).await.map_err(|error| port_error(&doing, &error))?;
        Ok(Some(signed.uri().to_owned()))
    }

    async fn presign_upload(&self, key: &BlobKey, valid_secs: u32, bytes: u64) -> PortResult<Option<String>> {
        let name = object_key(key)?;
        let doing = format!("make an upload link for blob `{name}`");
        let request = self.objects.client.put_object().bucket(&self.objects.bucket).key(name);
        // Both headers are signed. Without the second, each repetition would store another version.
        let request = request.content_length(bytes.cast_signed()).if_none_match("*");
        let signed = request.presigned(self.presigning(valid_secs, &doing)?).await;
        Ok(Some(signed.map_err(|error| port_error(&doing, &error))?.uri().to_owned()))
    }
}

impl S3Blobs {
    fn presigning(&self, valid_secs: u32, doing: &str) -> PortResult<PresigningConfig> {
        let now = SystemTime::UNIX_EPOCH + Duration::from_millis((self.host.now)().0);
        let valid = Duration::from_secs(valid_secs.clamp(1, LINK_SECS_MAX).into());
        let config = PresigningConfig::builder().start_time(now).expires_in(valid).build();
        config.map_err(|error| broken(PortErrorKind::Corrupt, doing, &error.to_string()))
    }
}

/// The key of a blob's object.
fn object_key(key: &BlobKey) -> PortResult<String> {
    Ok(key.parts()?.join("/"))
}

fn broken(kind: PortErrorKind, doing: &str, reason: &str) -> PortError {
    PortError::new(kind, format!("cannot {doing}: {reason}"))
}

/// The SDK reports a wrong checksum in place of the last chunk, if it knows that chunk to be the last.
fn kind_of_body_error(error: &(dyn Error + 'static)) -> PortErrorKind {
    let mut causes = std::iter::successors(Some(error), |error| (*error).source());
    let is_damaged = causes.any(|cause| cause.is::<aws_smithy_checksums::body::validate::Error>());
    if is_damaged { PortErrorKind::Corrupt } else { PortErrorKind::Unavailable }
}

/// An object that is being read.
struct Reading {
    body: ByteStream,
    /// Bytes that were received and not yet passed on.
    pending: Bytes,
    /// The number of bytes still to be passed on, including the pending ones.
    left: u64,
    doing: String,
}

impl Reading {
    /// The next chunk, if one is left. The last one is held back until the checksum of the whole content has been
    /// verified, so that no reader takes damaged bytes for a complete blob.
    async fn next(mut self) -> PortResult<Option<(Bytes, Self)>> {
        while self.pending.is_empty() {
            match self.body.try_next().await {
                Ok(Some(bytes)) => self.pending = bytes,
                Ok(None) if self.left == 0 => return Ok(None),
                Ok(None) => return Err(self.error(PortErrorKind::Unavailable, "it was interrupted")),
                Err(error) => return Err(self.error(kind_of_body_error(&error), &chain(&error))),
            }
        }
        let chunk = self.pending.split_to(self.pending.len().min(CHUNK_BYTES_MAX));
        let Some(left) = self.left.checked_sub(chunk.len() as u64) else {
            return Err(self.error(PortErrorKind::Corrupt, "it is longer than its declared length"));
        };
        self.left = left;
        if left == 0 {
            self.end().await?;
        }
        Ok(Some((chunk, self)))
    }

    /// Reads to the end of the body after its last byte, which verifies the checksum.
    async fn end(&mut self) -> PortResult<()> {
        loop {
            match self.body.try_next().await {
                Ok(None) => return Ok(()),
                Ok(Some(bytes)) if bytes.is_empty() => {}
                Ok(Some(_)) => {
                    return Err(self.error(PortErrorKind::Corrupt, "it is longer than its declared length"));
                }
                Err(error) => return Err(self.error(PortErrorKind::Corrupt, &chain(&error))),
            }
        }
    }

    fn error(&self, kind: PortErrorKind, reason: &str) -> PortError {
        broken(kind, &self.doing, reason)
    }
}
