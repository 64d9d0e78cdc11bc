//! Invites, names and removes miners. Every step is safe to repeat; `sn17_core::members` explains their order.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use sn17_core::ledger::LoadSpec;
use sn17_core::state::{Key, Roster};
use sn17_core::{Hotkey, UnixMs, members};
use sn17_wire::members::{JoinRequest, read_name};
use sn17_wire::metagraph::NEURONS_MAX;
use sn17_wire::ss58;

use crate::App;
use crate::ports::{Joined, PortError, PortErrorKind, PortResult};
use crate::prompts::synthetic::sha256;
use crate::records::{self, Record, Versioned};
use crate::transact::Work;

/// How often a change of the roster is tried. Each round has a winner, so a whole network can join at once.
pub(crate) const ROSTER_TRIES: usize = NEURONS_MAX;

/// The record of a miner's name. A `proof` is the SHA-256 of an invitation's secret.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Member {
    Invited {
        proof: [u8; 32],
        until: UnixMs,
    },
    Joined {
        hotkey: Hotkey,
        proof: Option<[u8; 32]>,
    },
    /// Its removal has begun.
    Leaving {
        hotkey: Hotkey,
    },
}

impl Record for Member {
    const KIND: &'static str = "member";

    fn expires(&self) -> Option<UnixMs> {
        if let Self::Invited { until, .. } = self { Some(*until) } else { None }
    }
}

impl Member {
    pub(crate) const fn hotkey(&self) -> Option<Hotkey> {
        match self {
            Self::Invited { .. } => None,
            Self::Joined { hotkey, .. } | Self::Leaving { hotkey } => Some(*hotkey),
        }
    }
}

#[derive(Debug, thiserror::Error)]
pub enum MemberError {
    #[error("{0}")]
    BadName(String),
    #[error("this network's miners come from the chain: register there instead")]
    Chain,
    #[error("this network has {NEURONS_MAX} miners, and takes no more: `sn17 miners remove NAME` makes room")]
    Full,
    #[error(
        "a miner is called {0} already: choose another name, or remove that one with `sn17 miners remove`"
    )]
    NameTaken(String),
    #[error("this hotkey is the miner {0} already: use another one")]
    HotkeyTaken(String),
    #[error("the link is of another network than the one at its address: ask the operator for a new one")]
    OtherNetwork,
    #[error("the link has expired, or the operator has replaced it or removed its miner: ask for a new one")]
    NotInvited,
    #[error(
        "the link has been used with another hotkey, and works only once: ask the operator for a new one"
    )]
    Used,
    #[error("the request is not signed by its hotkey")]
    Unsigned,
    #[error("no miner is called {0}: `sn17 miners list` shows their names")]
    Unknown(String),
    #[error(transparent)]
    Port(#[from] PortError),
}

/// The answer to the operator's request for an invitation.
#[derive(Clone, Serialize, Deserialize)]
#[expect(missing_debug_implementations, reason = "it holds a secret")]
pub struct Invitation {
    pub name: String,
    pub validator: String,
    /// 32 hexadecimal digits.
    pub secret: String,
    /// The host's public address, if it knows one.
    pub url: Option<String>,
    /// Where the host listens, if it does so itself.
    pub listen: Option<std::net::SocketAddr>,
    /// SHA-256 of its certificate there, in hexadecimal.
    pub certificate_sha256: Option<String>,
}

impl App {
    /// Makes an invitation, in place of an unused one of the same name.
    pub async fn invite(&self, name: &str, valid_secs: u64) -> Result<Invitation, MemberError> {
        let name = read_name(name).map_err(MemberError::BadName)?;
        check_room(&self.noted_roster().await?, None)?;
        let secret = format!("{:032x}", self.random());
        let invited =
            Member::Invited { proof: sha256(secret.as_bytes()), until: self.now().plus_secs(valid_secs) };
        let unless_taken =
            |old: Option<Member>| old.and_then(|old| old.hotkey()).is_none().then_some(invited);
        if !self.update_record(&name, unless_taken).await? {
            return Err(MemberError::NameTaken(name));
        }
        let validator = ss58::encode(&self.validator);
        Ok(Invitation { name, validator, secret, url: None, listen: None, certificate_sha256: None })
    }

    /// Lets a guest in. The first hotkey that shows an invitation keeps it, and may show it again (AU-3).
    pub async fn join(&self, request: &JoinRequest) -> Result<(), MemberError> {
        if request.validator != ss58::encode(&self.validator) {
            return Err(MemberError::OtherNetwork);
        }
        let (hotkey, shown) =
            (request.signer().ok_or(MemberError::Unsigned)?, sha256(request.secret.as_bytes()));
        let joined = Member::Joined { hotkey, proof: Some(shown) };
        let claim = |old| match old {
            Some(Member::Invited { proof, .. }) if proof == shown => Ok(joined),
            Some(old) if old == joined => Ok(joined),
            Some(Member::Joined { proof, .. }) if proof == Some(shown) => Err(MemberError::Used),
            Some(_) | None => Err(MemberError::NotInvited),
        };
        self.admit_member(&request.name, hotkey, claim).await
    }

    /// Registers a hotkey under a name, on the operator's word.
    pub async fn add_member(&self, name: &str, hotkey: Hotkey) -> Result<(), MemberError> {
        let claim = |old| match old {
            None | Some(Member::Invited { .. }) => Ok(Member::Joined { hotkey, proof: None }),
            Some(same @ Member::Joined { .. }) if same.hotkey() == Some(hotkey) => Ok(same),
            Some(_) => Err(MemberError::NameTaken(name.to_owned())),
        };
        self.admit_member(name, hotkey, claim).await
    }

    /// `claim` makes the name's new record of its old one.
    async fn admit_member(
        &self,
        name: &str,
        hotkey: Hotkey,
        claim: impl Fn(Option<Member>) -> Result<Member, MemberError> + Send,
    ) -> Result<(), MemberError> {
        let (name, store, policy) =
            (read_name(name).map_err(MemberError::BadName)?, &*self.ports.ledger, self.policy);
        for _ in 0..ROSTER_TRIES {
            let (fence, roster) = self.fenced_roster().await?;
            let (rev, old) =
                records::read(store, self.now(), &name).await?.map(|old| (old.rev, old.value)).unzip();
            let new = claim(old)?;
            check_room(&roster, Some(hotkey))?;
            if old != Some(new) {
                if let Some(other) = self.miner_names().await?.remove(&hotkey).filter(|other| *other != name)
                {
                    return Err(MemberError::HotkeyTaken(other));
                }
                if !records::write(store, self.now(), &name, rev, Some(&new)).await? {
                    continue;
                }
            }
            let decide = move |view: &_| members::admit(view, hotkey, fence, &policy);
            if self.transact(self.now(), LoadSpec::keys([Key::Roster]), decide).await? {
                return Ok(());
            }
        }
        Err(roster_conflict().into())
    }

    /// Gives a miner another name, in place of an unused invitation of that name. It keeps its hotkey, and so all else.
    pub async fn rename_member(&self, old_name: &str, new_name: &str) -> Result<(), MemberError> {
        let new_name = read_name(new_name).map_err(MemberError::BadName)?;
        let policy = self.policy;
        for _ in 0..ROSTER_TRIES {
            let (fence, _) = self.fenced_roster().await?;
            let old = self.slot::<Member>(old_name.to_owned()).await?;
            let new = self.slot::<Member>(new_name.clone()).await?;
            let Some(member @ Member::Joined { hotkey, .. }) = old.value else {
                return Err(MemberError::Unknown(old_name.to_owned()));
            };
            if new.value.is_some_and(|other| other.hotkey().is_some()) {
                return Err(MemberError::NameTaken(new_name));
            }
            // In one commit, so that no crash leaves the miner with two names or none.
            let writes: Vec<_> = old.delete().into_iter().chain([new.put(&member)]).collect();
            let decide = move |view: &_| {
                members::admit(view, hotkey, fence, &policy).map(|is_admitted| Joined {
                    reply: is_admitted,
                    records: if is_admitted { writes.clone() } else { Vec::new() },
                })
            };
            match self.transact_joined(Work::Other, self.now(), LoadSpec::keys([Key::Roster]), decide).await {
                Ok(true) => return Ok(()),
                Ok(false) | Err(PortError { kind: PortErrorKind::Conflict, .. }) => {}
                Err(error) => return Err(error.into()),
            }
        }
        Err(roster_conflict().into())
    }

    /// Removes a miner with its rating, or takes an invitation back. Another miner gets the task that it holds.
    pub async fn remove_member(&self, name: &str) -> Result<(), MemberError> {
        let (name, store, policy) =
            (read_name(name).map_err(MemberError::BadName)?, &*self.ports.ledger, self.policy);
        for tried in 0..ROSTER_TRIES {
            let now = self.now();
            let Some(Versioned { rev, value }) = records::read(store, now, &name).await? else {
                return if tried == 0 { Err(MemberError::Unknown(name)) } else { Ok(()) };
            };
            let next = match value {
                Member::Invited { .. } => None,
                Member::Joined { hotkey, .. } => Some(Member::Leaving { hotkey }),
                Member::Leaving { hotkey } => {
                    let decide = move |view: &_| members::expel(view, hotkey, now, &policy);
                    self.transact_leaving(hotkey, LoadSpec::keys([Key::Roster]), decide).await?;
                    None
                }
            };
            if records::write(store, now, &name, Some(rev), next.as_ref()).await? && next.is_none() {
                return Ok(());
            }
        }
        Err(roster_conflict().into())
    }

    pub async fn miner_names(&self) -> PortResult<BTreeMap<Hotkey, String>> {
        let members = records::list::<Member>(&*self.ports.ledger, self.now()).await?;
        Ok(members.into_iter().filter_map(|(name, member)| Some((member.hotkey()?, name))).collect())
    }

    /// The miners that have joined by an invitation.
    pub async fn guests(&self) -> PortResult<Vec<Hotkey>> {
        let members = records::list::<Member>(&*self.ports.ledger, self.now()).await?;
        let guests =
            members.values().filter(|member| matches!(member, Member::Joined { proof: Some(_), .. }));
        Ok(guests.filter_map(Member::hotkey).collect())
    }
}

fn check_room(roster: &Roster, hotkey: Option<Hotkey>) -> Result<(), MemberError> {
    if roster.block.is_some() {
        return Err(MemberError::Chain);
    }
    let others = roster.neurons.iter().filter(|neuron| Some(neuron.hotkey) != hotkey).count();
    if others < NEURONS_MAX { Ok(()) } else { Err(MemberError::Full) }
}

pub(crate) fn roster_conflict() -> PortError {
    PortError::new(PortErrorKind::Conflict, "others kept changing the registered miners")
}
