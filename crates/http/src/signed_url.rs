//! The format of signed URLs: a file's own URL with the parameters `sn17_expires` and `sn17_signature`.

use axum::http::StatusCode;
use axum::http::request::Parts;
use sn17_app::{Caller, FileKind, SignatureError, SignedFile};
use sn17_core::UnixMs;

use crate::Server;
use crate::refusal::Refusal;
use crate::reply::parameter;

// AWS gives `Expires` and `Signature` a meaning of its own, and its emulator intercepts such a request.
pub(crate) const EXPIRES: &str = "sn17_expires";
pub(crate) const SIGNATURE: &str = "sn17_signature";
const NO_FILE: &str = "must be a file's path as the task lists it, such as /v1/tasks/ID/results/1/mesh.glb";

/// Marks a request that a signature has authorised.
#[derive(Clone, Copy, Debug)]
pub(crate) struct IsSigned;

/// Describes the file at this path. The error says what is wrong with the path.
pub(crate) fn signed_file(path: &str, query: &str, expires_secs: u64) -> Result<SignedFile, String> {
    // Nothing on the way re-encodes these characters.
    let is_plain = path.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"/-._".contains(&byte));
    let segments: Vec<&str> = path.split('/').collect();
    let (true, ["", "v1", "tasks", id, file @ ..]) = (is_plain, &segments[..]) else {
        return Err(NO_FILE.to_owned());
    };
    let result = match file {
        ["image"] | ["views" | "generated-images", _] => None,
        ["refused", _, name] => FileKind::named(name).map(|_| None)?,
        ["results", number, name] => {
            FileKind::named(name)?;
            Some(number.parse::<usize>().ok().and_then(|number| number.checked_sub(1)).ok_or(NO_FILE)?)
        }
        _ => return Err(NO_FILE.to_owned()),
    };
    Ok(SignedFile {
        task: id.parse().ok().ok_or(NO_FILE)?,
        result,
        expires: UnixMs(expires_secs.saturating_mul(1000)),
        resource: format!("{path}?{}", canonical_query(query, expires_secs)),
    })
}

/// Proxies may reorder and re-encode parameters. The sort is stable, because the first of two equal names counts.
fn canonical_query(query: &str, expires_secs: u64) -> String {
    let mut pairs: Vec<_> = form_urlencoded::parse(query.as_bytes()).collect();
    pairs.retain(|(name, _)| name != EXPIRES && name != SIGNATURE);
    pairs.sort_by(|(one, _), (other, _)| one.cmp(other));
    let mut canonical = form_urlencoded::Serializer::new(String::new());
    canonical.extend_pairs(pairs).append_pair(EXPIRES, &expires_secs.to_string()).finish()
}

impl Server {
    /// The caller that has signed this request's URL.
    pub(crate) async fn signer(&self, parts: &Parts) -> Result<Caller, Refusal> {
        let query = parts.uri.query().unwrap_or_default();
        let expires_secs = parameter(parts, EXPIRES).and_then(|secs| secs.parse().ok());
        let file = expires_secs.and_then(|secs| signed_file(parts.uri.path(), query, secs).ok());
        let (file, signature) = file.zip(parameter(parts, SIGNATURE)).ok_or(SignatureError::Invalid)?;
        Ok(self.app.signer_of(&file, &signature).await?)
    }
}

impl From<SignatureError> for Refusal {
    fn from(error: SignatureError) -> Self {
        match error {
            SignatureError::Invalid | SignatureError::Expired | SignatureError::Revoked => {
                Self::new(StatusCode::FORBIDDEN, "signed_url", error.to_string()).upholding("AU-5")
            }
            SignatureError::Gone => Self::not_found("unknown_task", error.to_string()),
            SignatureError::Port(error) => error.into(),
        }
    }
}
