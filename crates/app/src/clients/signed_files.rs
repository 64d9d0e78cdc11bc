//! Signatures that stand in for an API key, for one file and a limited time (AU-5). Nothing is stored.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use sn17_core::state::{KeyHash, Task};
use sn17_core::{TaskId, UnixMs};

use crate::clients::sharing::is_trashed;
use crate::ports::{PortError, PortResult};
use crate::teams::api_keys::valid_key;
use crate::{App, Caller};

/// The start of the hotkey of a result's miner. Votes can renumber results, so the number alone does not identify a file.
type MakerTag = [u8; 8];

/// What a signature covers.
#[derive(Clone, Debug)]
pub struct SignedFile {
    pub task: TaskId,
    /// The index of the accepted result, unless the file is an input or belongs to a rejected result.
    pub result: Option<usize>,
    pub expires: UnixMs,
    /// The URL's path and query in a canonical form, without the signature.
    pub resource: String,
}

#[derive(Debug, thiserror::Error)]
pub enum SignatureError {
    #[error(
        "the URL's signature is not valid: use the whole URL as it was created, without further parameters"
    )]
    Invalid,
    #[error("the signed URL has expired: create a new URL with `POST /v1/signed-urls`")]
    Expired,
    #[error("the API key that signed this URL has been revoked: create a new URL with a valid key")]
    Revoked,
    #[error("the file no longer exists: its task has expired, has been deleted or has moved to another team")]
    Gone,
    #[error(transparent)]
    Port(#[from] PortError),
}

impl App {
    /// Returns `None` if the caller cannot see the task, if the task is in the trash, or if the task has no such result.
    pub async fn sign_file(&self, caller: &Caller, file: &SignedFile) -> PortResult<Option<String>> {
        let Some(maker) = find_maker(self, caller, file).await? else { return Ok(None) };
        let mac = mac_of(self, caller.hash, maker, file);
        Ok(Some(URL_SAFE_NO_PAD.encode([&caller.hash.0[..], &maker, mac.as_bytes()].concat())))
    }

    /// The caller that has signed for this file. A forged or expired signature causes no read.
    pub async fn signer_of(&self, file: &SignedFile, signature: &str) -> Result<Caller, SignatureError> {
        let (key, maker, mac) = decode(signature).ok_or(SignatureError::Invalid)?;
        if mac_of(self, key, maker, file) != mac {
            return Err(SignatureError::Invalid);
        }
        let now = self.now();
        if now >= file.expires {
            return Err(SignatureError::Expired);
        }
        let caller = valid_key(self, key, now).await?.ok_or(SignatureError::Revoked)?.caller;
        let is_same_file = find_maker(self, &caller, file).await? == Some(maker);
        if is_same_file { Ok(caller) } else { Err(SignatureError::Gone) }
    }
}

async fn find_maker(app: &App, caller: &Caller, file: &SignedFile) -> PortResult<Option<MakerTag>> {
    let Some(task) = app.task_of(caller, file.task).await? else { return Ok(None) };
    Ok(if is_trashed(app, file.task, &task).await? { None } else { maker_tag(&task, file.result) })
}

fn maker_tag(task: &Task, result: Option<usize>) -> Option<MakerTag> {
    let Some(index) = result else { return Some(MakerTag::default()) };
    task.results.get(index)?.hotkey.0.first_chunk().copied()
}

fn mac_of(app: &App, key: KeyHash, maker: MakerTag, file: &SignedFile) -> blake3::Hash {
    app.keys.url_mac(&[&key.0, &maker, &file.expires.0.to_be_bytes(), file.resource.as_bytes()])
}

fn decode(signature: &str) -> Option<(KeyHash, MakerTag, blake3::Hash)> {
    let bytes = URL_SAFE_NO_PAD.decode(signature).ok()?;
    let (key, rest) = bytes.split_first_chunk()?;
    let (maker, mac) = rest.split_first_chunk()?;
    Some((KeyHash(*key), *maker, blake3::Hash::from_slice(mac).ok()?))
}
