//! Finds a person's API keys and login links by the owner's name, and revokes them. `clients::removal` then stops the person's tasks.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use sn17_core::state::KeyHash;
use sn17_teams::decisions::teams::{self, FoundKey};
use sn17_teams::model::cost;
use sn17_teams::model::team::Membership;
use sn17_wire::v1::Cost;

use super::error::KeyError;
use super::finding::{all_memberships, has_tasks};
use super::links::{OpenLink, open_links, revoke_link};
use super::moving::PROPAGATION_MS;
use super::revoking::{Unreachable, if_deserted};
use crate::billing::costs_of_accounts;
use crate::ports::PortResult;
use crate::transaction::transact;
use crate::{App, KeyRow};

/// Selects the keys and login links of one person. Two teams may each have a person with the same name.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Person {
    /// The name of the keys' owner. Case is ignored.
    pub owner: String,
    /// Selects only the keys and links of this team.
    pub team: Option<String>,
    /// Selects only the keys that are in no team.
    #[serde(default)]
    pub no_team: bool,
    /// Confirms that all keys with this owner belong to one person.
    #[serde(default)]
    pub all_teams: bool,
}

/// The body of `POST /admin/keys/remove`.
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PersonRemoval {
    pub person: Person,
    #[serde(default)]
    pub dry_run: bool,
}

/// The response of `POST /admin/keys/remove`.
#[derive(Debug, Serialize, Deserialize)]
pub struct RemovedPerson {
    /// The keys that this request revokes. Keys that were revoked before are not listed.
    pub keys: Vec<RemovedKey>,
    pub links: Vec<OpenLink>,
    /// False if the person was only invited, and so has no tasks.
    pub has_had_key: bool,
    /// The cost of the tasks of all the person's keys, including revoked keys.
    pub cost: Option<Cost>,
    /// The tasks that no valid key can access afterwards. Empty in a dry run.
    pub unreachable: Vec<Unreachable>,
    /// How long the revoked keys may still create tasks.
    pub wait_ms: u64,
}

#[derive(Debug, Serialize, Deserialize)]
pub struct RemovedKey {
    pub prefix: String,
    pub team: Option<String>,
}

/// A person's valid and revoked keys, and unused login links.
struct Access {
    keys: Vec<FoundKey>,
    links: Vec<OpenLink>,
}

impl App {
    /// Revokes a person's login links and keys. Safe to repeat.
    pub async fn remove_person(&self, request: &PersonRemoval) -> Result<RemovedPerson, KeyError> {
        let Access { mut keys, links } = find_access(self, &request.person).await?;
        let mut unreachable = Vec::new();
        if !request.dry_run {
            for link in &links {
                revoke_link(self, link.id.clone()).await?;
            }
            // One of the links may have just been used.
            keys = keys_of(self, &request.person).await?;
            for hash in keys.iter().filter(|key| is_valid(key)).map(|key| key.hash) {
                transact(self, move |tx| teams::revoke_key(tx, hash)).await?;
                self.keys.forget(&hash);
            }
            unreachable = unreachable_tasks(self, &keys).await?;
            tracing::info!(owner = request.person.owner, "the operator has removed a person");
        }
        let costs: Vec<Cost> =
            costs_of_accounts(self, &accounts_of(&keys)).await?.into_iter().flatten().collect();
        let has_had_key = !keys.is_empty();
        keys.retain(is_valid);
        Ok(RemovedPerson {
            keys: keys.into_iter().map(removed_key).collect(),
            links,
            has_had_key,
            cost: (!costs.is_empty()).then(|| cost::sum(costs)),
            unreachable,
            wait_ms: PROPAGATION_MS,
        })
    }
}

/// The accounts of a person's valid and revoked keys, and the owners of the tasks that those keys could see last.
pub(crate) async fn accounts_and_libraries(
    app: &App,
    person: &Person,
) -> Result<(Vec<KeyHash>, BTreeSet<KeyHash>), KeyError> {
    let Access { keys, .. } = find_access(app, person).await?;
    Ok((accounts_of(&keys), keys.iter().map(|key| key.membership.library()).collect()))
}

async fn find_access(app: &App, person: &Person) -> Result<Access, KeyError> {
    if [person.team.is_some(), person.no_team, person.all_teams].into_iter().filter(|is_set| *is_set).count()
        > 1
    {
        return Err(KeyError::Invalid("give only one of `team`, `no_team` and `all_teams`".to_owned()));
    }
    let keys = keys_of(app, person).await?;
    let mut links = open_links(app).await?;
    links.retain(|link| person.has(&link.owner, Some(&link.team)));

    let mut teams: BTreeSet<Option<&str>> = keys.iter().map(team_of).collect();
    teams.extend(links.iter().map(|link| Some(link.team.as_str())));
    if teams.is_empty() {
        return Err(KeyError::UnknownPerson(person.owner.clone()));
    }
    if teams.len() > 1 && !person.all_teams {
        let places: Vec<String> = teams.into_iter().map(place_name).collect();
        return Err(KeyError::SeveralTeams { owner: person.owner.clone(), places: places.join(" and ") });
    }
    Ok(Access { keys, links })
}

/// A replaced key is left out, because its successor has the same account, and may have moved to another team.
async fn keys_of(app: &App, person: &Person) -> PortResult<Vec<FoundKey>> {
    let valid = app.keys().await?;
    let mut memberships = all_memberships(app).await?;
    let mut keys = Vec::new();
    for KeyRow { hash, key } in valid {
        let membership = memberships.remove(&hash).unwrap_or(Membership::alone(hash));
        keys.push(FoundKey { hash, key, membership });
    }
    for (hash, membership) in memberships {
        if let Some(key) = membership.revoked.as_ref().map(|revocation| revocation.key.clone()) {
            keys.push(FoundKey { hash, key, membership });
        }
    }
    keys.retain(|key| key.successor().is_none() && person.has(&key.key.owner, team_of(key)));
    Ok(keys)
}

async fn unreachable_tasks(app: &App, keys: &[FoundKey]) -> PortResult<Vec<Unreachable>> {
    let mut unreachable = Vec::new();
    for FoundKey { key, membership, .. } in keys {
        if has_tasks(app, membership.account).await? {
            unreachable.push(Unreachable::Key { prefix: key.prefix.clone(), owner: key.owner.clone() });
        }
        if let Some(team) = &membership.team
            && let Some(deserted) = if_deserted(app, team).await?
            && !unreachable.contains(&deserted)
        {
            unreachable.push(deserted);
        }
    }
    Ok(unreachable)
}

impl Person {
    fn has(&self, owner: &str, team: Option<&str>) -> bool {
        let is_in_team = match (&self.team, team) {
            (Some(wanted), team) => team.is_some_and(|team| is_same_name(team, wanted)),
            (None, team) => !self.no_team || team.is_none(),
        };
        is_in_team && is_same_name(owner, &self.owner)
    }
}

fn is_same_name(one: &str, other: &str) -> bool {
    one.trim().to_lowercase() == other.trim().to_lowercase()
}

const fn is_valid(key: &FoundKey) -> bool {
    key.membership.revoked.is_none()
}

fn team_of(key: &FoundKey) -> Option<&str> {
    key.membership.team.as_ref().map(|team| team.name.as_str())
}

fn accounts_of(keys: &[FoundKey]) -> Vec<KeyHash> {
    keys.iter().map(|key| key.membership.account).collect()
}

fn place_name(team: Option<&str>) -> String {
    team.map_or_else(|| "outside any team".to_owned(), |team| format!("in the team {team}"))
}

fn removed_key(key: FoundKey) -> RemovedKey {
    RemovedKey { prefix: key.key.prefix, team: key.membership.team.map(|team| team.name) }
}
