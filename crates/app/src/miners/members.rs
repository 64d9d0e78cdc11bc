//! Invites, admits, renames and removes miners.

use serde::{Deserialize, Serialize};
use sn17_core::Hotkey;
use sn17_domain::members::{self, Applicant, MemberRejection};
use sn17_domain::miner::member::Member;
use sn17_wire::members::{JoinRequest, read_name};
use sn17_wire::ss58;

use crate::App;
use crate::prompts::synthetic::sha256;
use crate::queue::follow_up::transact_and_follow_up;
use crate::roster::MemberError;
use crate::transaction::transact;

/// The response to the operator's request for an invitation.
#[derive(Clone, Serialize, Deserialize)]
#[expect(missing_debug_implementations, reason = "it holds a secret")]
pub struct Invitation {
    pub name: String,
    pub validator: String,
    /// 32 hexadecimal digits.
    pub secret: String,
    /// The host's public URL, if known.
    pub url: Option<String>,
    /// The host's socket address, if the host has its own listener.
    pub listen: Option<std::net::SocketAddr>,
    /// The SHA-256 of the listener's certificate, in hexadecimal.
    pub certificate_sha256: Option<String>,
}

impl App {
    /// Creates an invitation, replacing an unused invitation for the same name.
    pub async fn invite(&self, name: &str, valid_secs: u64) -> Result<Invitation, MemberError> {
        let name = read_name(name).map_err(MemberRejection::BadName)?;
        let secret = format!("{:032x}", self.random());
        let proof = sha256(secret.as_bytes());
        let invited = name.clone();
        transact(self, move |tx| members::invite(tx, &invited, proof, valid_secs)).await??;
        let validator = ss58::encode(&self.validator);
        Ok(Invitation { name, validator, secret, url: None, listen: None, certificate_sha256: None })
    }

    /// Admits a guest. The first hotkey that presents an invitation keeps the invitation, and may present it again (AU-3).
    pub async fn join(&self, request: &JoinRequest) -> Result<(), MemberError> {
        if request.validator != ss58::encode(&self.validator) {
            return Err(MemberRejection::OtherNetwork.into());
        }
        let hotkey = request.signer().ok_or(MemberRejection::Unsigned)?;
        let applicant = applicant(self, &request.name, hotkey).await?;
        let proof = sha256(request.secret.as_bytes());
        Ok(transact(self, move |tx| members::join(tx, &applicant, proof)).await??)
    }

    /// Registers a hotkey under a name at the operator's request, without an invitation.
    pub async fn add_member(&self, name: &str, hotkey: Hotkey) -> Result<(), MemberError> {
        let applicant = applicant(self, name, hotkey).await?;
        Ok(transact(self, move |tx| members::add(tx, &applicant)).await??)
    }

    /// Renames a miner, replacing an unused invitation for the new name. All other state is keyed by hotkey, and so is unaffected.
    pub async fn rename_member(&self, old_name: &str, new_name: &str) -> Result<(), MemberError> {
        let old_name = old_name.to_owned();
        let new_name = read_name(new_name).map_err(MemberRejection::BadName)?;
        Ok(transact(self, move |tx| members::rename(tx, &old_name, &new_name)).await??)
    }

    /// Removes a miner with its rating, or revokes an invitation. The miner's current task goes to another miner.
    pub async fn remove_member(&self, name: &str) -> Result<(), MemberError> {
        let name = read_name(name).map_err(MemberRejection::BadName)?;
        // Checked before the transaction, whose retry after a lost response finds the name already removed.
        if self.record::<Member>(&name).await?.is_none() {
            return Err(MemberRejection::Unknown(name).into());
        }
        Ok(transact_and_follow_up(self, move |tx| members::remove(tx, &name)).await?)
    }
}

async fn applicant(app: &App, name: &str, hotkey: Hotkey) -> Result<Applicant, MemberError> {
    let name = read_name(name).map_err(MemberRejection::BadName)?;
    Ok(Applicant { name, hotkey, known_name: app.miner_names().await?.remove(&hotkey) })
}
