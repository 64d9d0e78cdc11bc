//! The operator's lists of keys and teams.

use std::cmp::Reverse;

use serde::{Deserialize, Serialize};
use sn17_core::state::ApiKey;
use sn17_teams::model::team::Team;
use sn17_wire::v1::Cost;

use super::links::OpenLink;
use super::revoking::Unreachable;
use crate::billing::costs_of_accounts;
use crate::ports::PortResult;
use crate::teams::finding::{all_memberships, has_tasks};
use crate::teams::links::open_links;
use crate::teams::names::all_teams;
use crate::{App, KeyRow};

/// Maximum number of recently revoked keys that a list checks for tasks. Each key takes one call to the store.
const REVOKED_KEYS_MAX: usize = 100;

/// A row of `GET /admin/keys`.
#[derive(Debug, Serialize, Deserialize)]
pub struct ListedKey {
    pub owner: String,
    pub prefix: String,
    /// Unix seconds.
    pub created: u64,
    pub hourly: Option<u32>,
    pub daily: Option<u32>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub team: Option<String>,
    /// Includes the cost of the keys that this key replaced.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cost: Option<Cost>,
}

/// The response of `GET /admin/teams`.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct TeamList {
    pub teams: Vec<ListedTeam>,
    pub links: Vec<OpenLink>,
    pub unreachable: Vec<Unreachable>,
    /// The revoked keys that have a cost, most recently revoked first. A replaced key's cost belongs to its successor.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub revoked: Vec<ListedKey>,
}

#[derive(Debug, Serialize, Deserialize)]
pub struct ListedTeam {
    pub name: String,
    /// Number of valid keys in the team.
    pub keys: usize,
}

impl ListedKey {
    fn new(key: ApiKey, team: Option<Team>, cost: Option<Cost>) -> Self {
        Self {
            owner: key.owner,
            prefix: key.prefix,
            created: key.created.secs(),
            hourly: key.hourly,
            daily: key.daily,
            team: team.map(|team| team.name),
            cost,
        }
    }
}

impl App {
    /// All valid keys.
    pub async fn key_list(&self) -> PortResult<Vec<ListedKey>> {
        let rows = self.keys().await?;
        let mut memberships = all_memberships(self).await?;
        let account_of = |row: &KeyRow| memberships.get(&row.hash).map_or(row.hash, |found| found.account);
        let accounts = Vec::from_iter(rows.iter().map(account_of));
        let costs = costs_of_accounts(self, &accounts).await?;
        let mut listed = Vec::with_capacity(rows.len());
        for (KeyRow { hash, key }, cost) in rows.into_iter().zip(costs) {
            let team = memberships.remove(&hash).and_then(|membership| membership.team);
            listed.push(ListedKey::new(key, team, cost));
        }
        Ok(listed)
    }

    pub async fn team_list(&self) -> PortResult<TeamList> {
        let mut list = TeamList { links: open_links(self).await?, ..TeamList::default() };
        let mut owners_of_valid_keys = Vec::new();
        let mut unreplaced = Vec::new();
        for membership in all_memberships(self).await?.into_values() {
            match membership.revoked {
                None => owners_of_valid_keys.push(membership.library()),
                Some(revocation) if revocation.replaced_by.is_none() => {
                    unreplaced.push((membership.account, membership.team, revocation));
                }
                Some(_) => {}
            }
        }

        for team in all_teams(self).await? {
            let keys = owners_of_valid_keys.iter().filter(|owner| **owner == team.library).count();
            if keys == 0 && has_tasks(self, team.library).await? {
                list.unreachable.push(Unreachable::Team { name: team.name.clone() });
            }
            list.teams.push(ListedTeam { name: team.name, keys });
        }

        unreplaced.sort_by_key(|(.., revocation)| Reverse(revocation.at));
        let accounts = Vec::from_iter(unreplaced.iter().map(|(account, ..)| *account));
        for ((_, team, revocation), cost) in unreplaced.iter().zip(costs_of_accounts(self, &accounts).await?)
        {
            if cost.is_some() {
                list.revoked.push(ListedKey::new(revocation.key.clone(), team.clone(), cost));
            }
        }
        unreplaced.truncate(REVOKED_KEYS_MAX);
        for (account, _, revocation) in unreplaced {
            if has_tasks(self, account).await? {
                let key = revocation.key;
                list.unreachable.push(Unreachable::Key { prefix: key.prefix, owner: key.owner });
            }
        }
        Ok(list)
    }
}
