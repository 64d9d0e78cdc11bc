//! Uploads to the validator's bucket, for files that are too large for a request.

use std::sync::atomic::Ordering;
use std::time::Duration;

use reqwest::header::{HeaderMap, IF_NONE_MATCH};
use reqwest::{RequestBuilder, StatusCode, Url};
use serde_json::Value;
use sn17_core::submit::staged_splat::STAGED_BYTES_MAX_HEADER;

use super::connection::{Link, RESPONSE_TIMEOUT};
use super::error::{LinkError, excerpt};

/// The slowest upload that a network accepts.
const UPLOAD_BYTES_PER_SEC_MIN: u64 = 64 << 10;
const ERROR_BYTES_MAX: usize = 64 << 10;

impl Link {
    /// The size of the largest splat that fits a request, if larger splats are staged in the bucket.
    pub(crate) fn inline_bytes_max(&self) -> Option<u64> {
        Some(self.inline_bytes_max.load(Ordering::Relaxed)).filter(|bytes| *bytes < u64::MAX)
    }

    /// Raises the size limit in the published `rules` to that of staged splats, so that nothing is thinned to fit a request.
    pub(super) fn apply_staging_limit(&self, headers: &HeaderMap, rules: &mut Value) {
        let staged_max =
            headers.get(STAGED_BYTES_MAX_HEADER).and_then(|value| value.to_str().ok()?.parse::<u64>().ok());
        let mut inline_max = None;
        if let Some((limit, staged_max)) = rules.pointer_mut("/submissions/splat_bytes_max").zip(staged_max) {
            inline_max = std::mem::replace(limit, staged_max.into()).as_u64();
        }
        self.inline_bytes_max.store(inline_max.unwrap_or(u64::MAX), Ordering::Relaxed);
    }

    /// A `PUT` to a presigned URL, without any key or signature. The URL must be on the validator's host or on a public one.
    pub(crate) fn put_presigned(&self, url: &str, body: Vec<u8>) -> anyhow::Result<RequestBuilder> {
        let url = Url::parse(url)?;
        let request = if url.host_str() == Some(&self.axon.ip) {
            self.client.put(url)
        } else {
            sn17_outbound::client_of_public(&url, sn17_outbound::client_builder())?.put(url)
        };
        Ok(with_upload(request, body))
    }

    pub(super) async fn stage(&self, url: &str, splat: &[u8]) -> Result<(), LinkError> {
        self.try_to_stage(url, splat).await.map_err(|error| LinkError::Staging(format!("{error:#}")))
    }

    async fn try_to_stage(&self, url: &str, splat: &[u8]) -> anyhow::Result<()> {
        // The URL is a credential, so it stays out of errors.
        let sent = self.put_presigned(url, splat.to_vec())?.send().await;
        let mut response = sent.map_err(reqwest::Error::without_url)?;
        let status = response.status();
        // An earlier attempt may have arrived meanwhile. The validator checks the hash in either case.
        if status.is_success() || status == StatusCode::PRECONDITION_FAILED {
            return Ok(());
        }
        let body = sn17_outbound::read_within(&mut response, ERROR_BYTES_MAX).await.ok().flatten();
        anyhow::bail!("status {status} with {}", excerpt(&body.unwrap_or_default()))
    }
}

/// Adds a file that must not replace another file.
pub(crate) fn with_upload(request: RequestBuilder, file: Vec<u8>) -> RequestBuilder {
    request.header(IF_NONE_MATCH, "*").timeout(upload_timeout(file.len())).body(file)
}

fn upload_timeout(bytes: usize) -> Duration {
    RESPONSE_TIMEOUT + Duration::from_secs(bytes as u64 / UPLOAD_BYTES_PER_SEC_MIN)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_largest_mesh_can_be_uploaded_at_one_megabit_per_second() {
        let bytes = usize::try_from(sn17_wire::originals::BYTES_MAX).unwrap();
        assert!(upload_timeout(bytes).as_secs() > sn17_wire::originals::BYTES_MAX * 8 / 1_000_000);
    }
}
