//! Teams by their names. A team begins when it is first named.

use sn17_core::state::KeyHash;
use sn17_core::teams::Team;
use sn17_wire::members::{NAME_CHARS_MAX, read_name};

use super::error::KeyError;
use crate::clients::keys::check_owner;
use crate::ports::PortResult;
use crate::records::{self, Record};
use crate::{App, KeyLimits, NewKey};

/// By [`team_id`].
impl Record for Team {
    const KIND: &'static str = "team";
}

/// `Props` and `props` are one team.
pub(super) fn team_id(name: &str) -> String {
    name.to_lowercase()
}

/// The error says what a name may be.
pub fn read_team_name(text: &str) -> Result<String, String> {
    read_name(text).map_err(|_| {
        format!(
            "a team's name has 1 to {NAME_CHARS_MAX} letters or digits, and between them spaces or any of - _ . '"
        )
    })
}

impl App {
    /// Creates a key that shares the tasks of this team.
    pub async fn add_team_key(&self, owner: &str, limits: KeyLimits, team: &str) -> Result<NewKey, KeyError> {
        check_owner(owner)?;
        let team = self.find_or_make_team(team).await?;
        Ok(self.store_team_key(owner, limits, team, None).await?)
    }

    pub(super) async fn find_or_make_team(&self, name: &str) -> Result<Team, KeyError> {
        let name = read_team_name(name).map_err(KeyError::Invalid)?;
        let id = team_id(&name);
        if let Some(team) = self.record(&id).await? {
            return Ok(team);
        }
        let team = Team { name, library: KeyHash(blake3::derive_key("sn17 team library", id.as_bytes())) };
        // If somebody else has been faster, that team has the same library.
        records::write(&*self.ports.ledger, self.now(), &id, None, Some(&team)).await?;
        Ok(team)
    }

    pub(super) async fn teams(&self) -> PortResult<Vec<Team>> {
        Ok(records::list(&*self.ports.ledger, self.now()).await?.into_values().collect())
    }
}
