//! Why the operator's change to an API key is rejected.

use crate::AddKeyError;
use crate::ports::PortError;

#[derive(Debug, thiserror::Error)]
pub enum KeyError {
    /// A name or number is invalid. The message states the valid values.
    #[error("{0}")]
    Invalid(String),
    #[error(
        "no key starts with this prefix: give a whole key, or the eight characters that `sn17 keys list` shows"
    )]
    Unknown,
    #[error("several keys begin with {0}: give the whole key")]
    Ambiguous(String),
    #[error("the key {0} is revoked: `sn17 keys replace {0}` creates a replacement")]
    Revoked(String),
    #[error("this key has been replaced by {0}: use the new key")]
    Replaced(String),
    #[error(
        "no team is called {0}, and tasks never leave a team again: take a name from `sn17 keys list`, or add --new-team"
    )]
    UnknownTeam(String),
    #[error("no such key or login link belongs to {0}: `sn17 keys list` shows the owners and their teams")]
    UnknownPerson(String),
    #[error(
        "there is a {owner} {places}, and they may be different people: add --team TEAM, --no-team or --all-teams"
    )]
    SeveralTeams { owner: String, places: String },
    #[error(transparent)]
    Port(#[from] PortError),
}

impl From<AddKeyError> for KeyError {
    fn from(error: AddKeyError) -> Self {
        match error {
            AddKeyError::Owner { .. } => Self::Invalid(error.to_string()),
            AddKeyError::Port(error) => Self::Port(error),
        }
    }
}
