//! Validates team names and finds teams by name. A team is created when its name is first used.

use sn17_core::state::KeyHash;
use sn17_teams::decisions::teams;
use sn17_teams::model::keys;
use sn17_teams::model::team::Team;
use sn17_wire::members::{NAME_CHARS_MAX, read_name};

use super::error::KeyError;
use crate::ports::PortResult;
use crate::teams::api_keys::{check_owner, random_key, store_key};
use crate::transaction::transact;
use crate::{App, KeyLimits, NewKey, records};

/// Parses a team name. The error describes the valid names.
pub fn read_team_name(text: &str) -> Result<String, String> {
    read_name(text).map_err(|_| {
        format!(
            "a team's name must have 1 to {NAME_CHARS_MAX} letters or digits, and between them spaces or any of - _ . '"
        )
    })
}

impl App {
    /// Creates a key that shares the tasks of this team.
    pub async fn add_team_key(&self, owner: &str, limits: KeyLimits, team: &str) -> Result<NewKey, KeyError> {
        check_owner(owner)?;
        let team = find_or_make_team(self, team).await?;
        Ok(store_key(self, random_key(self), owner, limits, Some(team)).await?)
    }
}

pub(super) async fn find_or_make_team(app: &App, name: &str) -> Result<Team, KeyError> {
    let name = read_team_name(name).map_err(KeyError::Invalid)?;
    let library = KeyHash(blake3::derive_key("sn17 team library", keys::team(&name).id.as_bytes()));
    let new = Team { name, library };
    Ok(transact(app, move |tx| teams::find_or_create_team(tx, &new)).await?)
}

pub(crate) async fn all_teams(app: &App) -> PortResult<Vec<Team>> {
    Ok(records::list(&*app.ports.ledger, app.now()).await?.into_values().collect())
}
