//! Sends clients to the blob store for large files: with a redirect, or for `link=1` with a link in JSON.

use axum::body::Body;
use axum::http::header::{CACHE_CONTROL, CONTENT_TYPE, LOCATION};
use axum::http::request::Parts;
use axum::http::{HeaderValue, Method, StatusCode};
use axum::response::Response;
use serde::Serialize;
use sn17_app::ports::BlobKey;

use crate::refusal::Refusal;
use crate::reply::{json, parameter};
use crate::signed_url::IsSigned;
use crate::{Holder, Server};

/// How long a link is valid, in seconds: long enough to follow it at once, too short to pass it on.
pub(crate) const LINK_VALID_SECS: u32 = 300;
/// The same for shared pages and signed URLs. It bounds how long a file can be downloaded after its permission has ended.
const PUBLIC_LINK_VALID_SECS: u32 = 60;
/// The size above which `link=1` gets a link from a host that does not redirect. Smaller files are not worth a second request.
const LINK_ABOVE_BYTES: u64 = 6 << 20;
const LINK_MEDIA_TYPE: HeaderValue = HeaderValue::from_static("application/vnd.sn17.link+json");
/// The `cache-control` of a response that is meant for one client only.
pub(crate) const NOT_KEPT: HeaderValue = HeaderValue::from_static("no-store");

/// Where to download a file, and how to check it.
#[derive(Serialize)]
struct FileLink<'a> {
    /// A signed URL of the file store. Request it without the API key.
    url: String,
    /// The URL expires after this many seconds.
    valid_secs: u32,
    filename: &'a str,
    bytes: u64,
    /// The CRC-32 of the file, as in ZIP and gzip, if the file store has one.
    crc32: Option<u32>,
}

/// A file in the blob store.
#[derive(Clone, Copy)]
pub(crate) struct StoredFile<'a> {
    pub(crate) key: &'a BlobKey,
    pub(crate) bytes: u64,
    pub(crate) filename: &'a str,
}

/// Whether the client can fetch the file from a link. A link is signed for GET, so the store would refuse a HEAD.
pub(crate) fn accepts_link(parts: &Parts) -> bool {
    parts.method == Method::GET && parameter(parts, "link").is_some_and(|link| link == "1")
}

fn valid_secs(parts: &Parts, holder: Holder) -> u32 {
    let has_key = matches!(holder, Holder::Key(_)) && parts.extensions.get::<IsSigned>().is_none();
    if has_key { LINK_VALID_SECS } else { PUBLIC_LINK_VALID_SECS }
}

impl Server {
    /// The URL with which all links begin. None if the store has no URL of its own.
    pub(crate) async fn store_url(&self) -> Option<String> {
        // Only the store's client knows its endpoint and addressing style, and signing a link makes no request.
        let any_blob = BlobKey("previews/any".to_owned());
        let link = self.app.ports().blobs.presign(&any_blob, 1, "any").await;
        let link =
            link.inspect_err(|error| tracing::warn!(%error, "the blob store's URL is unknown")).ok()??;
        Some(link.split_once(&any_blob.0)?.0.to_owned())
    }

    pub(crate) fn is_worth_a_link(&self, bytes: u64) -> bool {
        bytes > self.options.redirect_above.unwrap_or(LINK_ABOVE_BYTES)
    }

    /// The response to `link=1` for a large file. Unlike a redirect, it lets a browser read the response's headers, and
    /// leave the API key out of the request to the store.
    pub(crate) async fn link_response(
        &self,
        parts: &Parts,
        StoredFile { key, bytes, filename }: StoredFile<'_>,
        holder: Holder,
    ) -> Result<Option<Response>, Refusal> {
        if !accepts_link(parts) || !self.is_worth_a_link(bytes) {
            return Ok(None);
        }
        let blobs = &self.app.ports().blobs;
        let valid_secs = valid_secs(parts, holder);
        let Some(url) = blobs.presign(key, valid_secs, filename).await? else { return Ok(None) };
        let crc32 = blobs.crc32(key).await?;
        let mut response = json(&FileLink { url, valid_secs, filename, bytes, crc32 });
        response.headers_mut().insert(CONTENT_TYPE, LINK_MEDIA_TYPE);
        response.headers_mut().insert(CACHE_CONTROL, NOT_KEPT);
        Ok(Some(response))
    }

    /// Like [`Self::link_response`], but redirects other clients that have an API key, unless they send `direct=1`.
    /// Any client is redirected if the platform would cut the file off.
    pub(crate) async fn link_or_redirect(
        &self,
        parts: &Parts,
        file: StoredFile<'_>,
        holder: Holder,
    ) -> Result<Option<Response>, Refusal> {
        if let Some(response) = self.link_response(parts, file, holder).await? {
            return Ok(Some(response));
        }
        let is_large = self.options.redirect_above.is_some_and(|bytes_max| file.bytes > bytes_max);
        let is_sendable = self.options.answer_bytes_max.is_none_or(|bytes_max| file.bytes <= bytes_max);
        // Scripts that download a shared page's files have never had to follow a redirect.
        let expects_file = !matches!(holder, Holder::Key(_))
            || parameter(parts, "direct").is_some_and(|direct| direct == "1");
        let is_direct = is_sendable && expects_file;
        if !is_large || is_direct || parts.method != Method::GET {
            return Ok(None);
        }
        let link = self.app.ports().blobs.presign(file.key, valid_secs(parts, holder), file.filename).await?;
        Ok(link.map(header).transpose()?.map(|link| redirect(StatusCode::FOUND, link, NOT_KEPT)))
    }

    /// A link to a blob of `bytes`, if that is too large for a response of this host. None if it is not, or if the
    /// store has no URL of its own.
    pub(crate) async fn link(
        &self,
        blob: &BlobKey,
        bytes: u64,
        filename: &str,
    ) -> Result<Option<HeaderValue>, Refusal> {
        if self.options.redirect_above.is_none_or(|bytes_max| bytes <= bytes_max) {
            return Ok(None);
        }
        let link = self.app.ports().blobs.presign(blob, LINK_VALID_SECS, filename).await?;
        link.map(header).transpose()
    }
}

/// A link as a header's value.
pub(crate) fn header(link: String) -> Result<HeaderValue, Refusal> {
    HeaderValue::try_from(link).map_err(|_| {
        tracing::error!("the store's link is not a valid header value");
        Refusal::internal("link")
    })
}

/// A redirect to a link.
pub(crate) fn redirect(status: StatusCode, link: HeaderValue, cache: HeaderValue) -> Response {
    let mut response = Response::new(Body::empty());
    *response.status_mut() = status;
    response.headers_mut().insert(LOCATION, link);
    response.headers_mut().insert(CACHE_CONTROL, cache);
    response
}
