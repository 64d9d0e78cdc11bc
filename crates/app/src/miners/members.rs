//! Invites, admits, renames and removes miners, and replaces their keys.

use serde::{Deserialize, Serialize};
use sn17_core::{Hotkey, TaskId, ss58};
use sn17_teams::decisions::members::{self, Applicant, MemberRejection};
use sn17_teams::model::miner::member::Member;
use sn17_teams::model::stack_generator::GeneratorState;
use sn17_wire::members::{JoinRequest, read_name};

use crate::ports::PortResult;
use crate::prompts::synthetic::sha256;
use crate::queue::follow_up::transact_and_follow_up;
use crate::roster::MemberError;
use crate::transaction::transact;
use crate::{App, records};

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
    /// Set if the invitation is for an existing miner that has open paid jobs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub paid_jobs: Option<PaidJobs>,
}

/// The open paid jobs of a miner that gets a new key or is removed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PaidJobs {
    pub tasks: Vec<TaskId>,
    /// Whether a stack's function has the journal, instead of a miner's paid-jobs folder.
    pub in_stack: bool,
}

/// A member that a stack's function runs or has run.
#[derive(Clone, Debug)]
pub struct KeylessMember {
    pub name: String,
    pub identity: Hotkey,
    /// The generator that the function last ran under this name.
    pub generator: Option<String>,
}

impl App {
    /// Creates an invitation, replacing an unused invitation for the same name.
    pub async fn invite(&self, name: &str, valid_secs: u64) -> Result<Invitation, MemberError> {
        let invitation = new_invitation(self, name)?;
        let (name, proof) = (invitation.name.clone(), sha256(invitation.secret.as_bytes()));
        transact(self, move |tx| members::invite(tx, &name, proof, valid_secs)).await??;
        Ok(invitation)
    }

    /// Creates an invitation for an existing miner. The key that presents the invitation replaces the miner's key.
    pub async fn invite_again(&self, name: &str, valid_secs: u64) -> Result<Invitation, MemberError> {
        let invitation = Invitation { paid_jobs: self.paid_jobs(name).await?, ..new_invitation(self, name)? };
        let (name, proof) = (invitation.name.clone(), sha256(invitation.secret.as_bytes()));
        transact(self, move |tx| members::invite_again(tx, &name, proof, valid_secs)).await??;
        Ok(invitation)
    }

    /// Makes `key` the only key that signs for an existing miner. Returns the paid jobs that were open.
    pub async fn replace_member_key(&self, name: &str, key: Hotkey) -> Result<Option<PaidJobs>, MemberError> {
        let paid_jobs = self.paid_jobs(name).await?;
        let applicant = Applicant { name: valid_name(name)?, hotkey: key, known_name: None };
        transact(self, move |tx| members::replace_key(tx, &applicant)).await??;
        Ok(paid_jobs)
    }

    /// The key that signs for a miner. `None` if the miner is unknown or has no key.
    pub async fn signing_key(&self, name: &str) -> PortResult<Option<Hotkey>> {
        Ok(self.record::<Member>(name).await?.and_then(|member| member.joined()?.signing_key()))
    }

    /// Revokes a miner's key and returns the miner's identity. An unknown name is registered with a random identity. Safe to repeat.
    pub async fn adopt_keyless_member(&self, name: &str) -> Result<Hotkey, MemberError> {
        let name = valid_name(name)?;
        let fresh = Hotkey(sha256(&self.random().to_be_bytes()));
        Ok(transact(self, move |tx| members::adopt_keyless(tx, &name, fresh)).await??)
    }

    /// A miner's identity, if the miner exists and no key can sign for it.
    pub async fn keyless_member(&self, name: &str) -> PortResult<Option<Hotkey>> {
        let Ok(name) = read_name(name) else { return Ok(None) };
        Ok(self.record::<Member>(&name).await?.and_then(|member| member.keyless_identity()))
    }

    pub async fn keyless_members(&self) -> PortResult<Vec<KeylessMember>> {
        let mut keyless = Vec::new();
        for (name, member) in records::list::<Member>(&*self.ports.ledger, self.now()).await? {
            let Some(identity) = member.keyless_identity() else { continue };
            let definition = self.record::<GeneratorState>(&name).await?.and_then(|state| state.definition);
            let generator = definition.map(|definition| definition.generator);
            keyless.push(KeylessMember { name, identity, generator });
        }
        Ok(keyless)
    }

    async fn paid_jobs(&self, name: &str) -> Result<Option<PaidJobs>, MemberError> {
        let Some(Member::Joined(member)) = self.record(&valid_name(name)?).await? else { return Ok(None) };
        let (identity, in_stack) = (member.hotkey, member.signing_key().is_none());
        let tasks = transact(self, move |tx| members::paid_tasks(tx, identity)).await?;
        Ok((!tasks.is_empty()).then_some(PaidJobs { tasks, in_stack }))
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
        let new_name = valid_name(new_name)?;
        Ok(transact(self, move |tx| members::rename(tx, &old_name, &new_name)).await??)
    }

    /// Removes a miner with its rating, or revokes an invitation. The miner's current task goes to another miner.
    /// Returns the paid jobs that were open.
    pub async fn remove_member(&self, name: &str) -> Result<Option<PaidJobs>, MemberError> {
        let name = valid_name(name)?;
        // Checked before the transaction, whose retry after a lost response finds the name already removed.
        if self.record::<Member>(&name).await?.is_none() {
            return Err(MemberRejection::Unknown(name).into());
        }
        let paid_jobs = self.paid_jobs(&name).await?;
        transact_and_follow_up(self, move |tx| members::remove(tx, &name)).await?;
        Ok(paid_jobs)
    }
}

fn valid_name(name: &str) -> Result<String, MemberRejection> {
    read_name(name).map_err(MemberRejection::BadName)
}

fn new_invitation(app: &App, name: &str) -> Result<Invitation, MemberRejection> {
    Ok(Invitation {
        name: valid_name(name)?,
        validator: ss58::encode(&app.validator),
        secret: format!("{:032x}", app.random()),
        url: None,
        listen: None,
        certificate_sha256: None,
        paid_jobs: None,
    })
}

async fn applicant(app: &App, name: &str, hotkey: Hotkey) -> Result<Applicant, MemberError> {
    let name = valid_name(name)?;
    let all = records::list(&*app.ports.ledger, app.now()).await?;
    Ok(Applicant { name, hotkey, known_name: members::name_of_key(all, hotkey) })
}
