//! A miner that the operator has admitted or invited by name.

use serde::{Deserialize, Serialize};
use sn17_core::{Hotkey, UnixMs};

/// Maximum number of replaced keys that a member's record lists.
const FORMER_KEYS_MAX: usize = 100;

/// The record of a miner's name. A `proof` is the SHA-256 of an invitation's secret.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Member {
    Invited {
        proof: [u8; 32],
        until: UnixMs,
    },
    Joined(JoinedMember),
    /// A stored member whose removal was interrupted. Removing the miner again completes that removal.
    Leaving {
        hotkey: Hotkey,
    },
}

impl Member {
    /// The member's identity.
    pub const fn hotkey(&self) -> Option<Hotkey> {
        match self {
            Self::Invited { .. } => None,
            Self::Joined(JoinedMember { hotkey, .. }) | Self::Leaving { hotkey } => Some(*hotkey),
        }
    }

    pub const fn joined(&self) -> Option<&JoinedMember> {
        if let Self::Joined(member) = self { Some(member) } else { None }
    }

    /// The identity, if no key can sign for the member.
    pub fn keyless_identity(&self) -> Option<Hotkey> {
        self.joined().filter(|member| member.signer == Signer::Nobody).map(|member| member.hotkey)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct JoinedMember {
    /// The member's identity. All of the member's state is stored under this hotkey, so it never changes.
    pub hotkey: Hotkey,
    /// The invitation that the signing key presented.
    pub proof: Option<[u8; 32]>,
    #[serde(default, skip_serializing_if = "Signer::is_identity")]
    pub signer: Signer,
    /// An unused invitation that replaces the signing key.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub new_link: Option<NewLink>,
    /// The keys that signed before, oldest first. Stored licence consents are verified with these keys (SB-5).
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub former_keys: Vec<Hotkey>,
}

/// The key that signs a member's requests.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Signer {
    #[default]
    Identity,
    Key(Hotkey),
    /// The member runs inside the network, as in a stack's function.
    Nobody,
}

impl Signer {
    pub const fn is_identity(&self) -> bool {
        matches!(self, Self::Identity)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewLink {
    pub proof: [u8; 32],
    pub until: UnixMs,
}

impl JoinedMember {
    pub const fn new(hotkey: Hotkey, proof: Option<[u8; 32]>) -> Self {
        Self { hotkey, proof, signer: Signer::Identity, new_link: None, former_keys: Vec::new() }
    }

    pub const fn keyless(hotkey: Hotkey) -> Self {
        Self { hotkey, proof: None, signer: Signer::Nobody, new_link: None, former_keys: Vec::new() }
    }

    pub const fn signing_key(&self) -> Option<Hotkey> {
        match self.signer {
            Signer::Identity => Some(self.hotkey),
            Signer::Key(key) => Some(key),
            Signer::Nobody => None,
        }
    }

    /// The member with another signing key, or with none. Its earlier invitations stop working.
    #[must_use]
    pub fn signed_by(mut self, key: Option<Hotkey>, proof: Option<[u8; 32]>) -> Self {
        if let Some(old) = self.signing_key().filter(|old| Some(*old) != key) {
            self.former_keys.retain(|former| *former != old);
            self.former_keys.push(old);
            self.former_keys.drain(..self.former_keys.len().saturating_sub(FORMER_KEYS_MAX));
        }
        let signer = match key {
            Some(key) if key == self.hotkey => Signer::Identity,
            Some(key) => Signer::Key(key),
            None => Signer::Nobody,
        };
        Self { proof, signer, new_link: None, ..self }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_member_with_its_first_key_has_the_released_format() {
        let released = format!(r#"{{"joined":{{"hotkey":"{}","proof":null}}}}"#, "01".repeat(32));
        let member = Member::Joined(JoinedMember::new(Hotkey([1; 32]), None));
        assert_eq!(serde_json::to_string(&member).unwrap(), released);
        assert_eq!(serde_json::from_str::<Member>(&released).unwrap(), member);
    }

    #[test]
    fn the_oldest_former_key_is_dropped_at_the_limit() {
        let mut member = JoinedMember::new(Hotkey([0; 32]), None);
        for byte in 1..=100 {
            member = member.signed_by(Some(Hotkey([byte; 32])), None);
        }
        assert_eq!((member.former_keys.len(), member.former_keys[0]), (FORMER_KEYS_MAX, Hotkey([0; 32])));
        member = member.signed_by(None, None);
        assert_eq!((member.former_keys.len(), member.former_keys[0]), (FORMER_KEYS_MAX, Hotkey([1; 32])));
    }
}
