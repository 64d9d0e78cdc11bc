//! Reads the registered miners, their names and their sessions.

use std::collections::BTreeMap;
use std::sync::Arc;

use futures_util::future::try_join;
use parking_lot::Mutex;
use sn17_core::ledger::LoadSpec;
use sn17_core::miner::sessions::Registration;
use sn17_core::pull::Owners;
use sn17_core::state::{Key, Neuron, Roster, Session};
use sn17_core::{Hotkey, UnixMs, ss58};
use sn17_teams::decisions::members::{MemberRejection, names_by_hotkey};
use sn17_teams::model::library::catalogue::Maker;
use sn17_teams::model::miner::member::Member;
use sn17_teams::model::miner::signers::Signers;

use crate::ports::{PortError, PortResult};
use crate::process::freshness::is_fresh;
use crate::{App, records};

/// Number of sessions in the first read of a search. In a busy network, the first read is enough.
const SESSIONS_FIRST: usize = 16;

/// Number of sessions in each later read.
const SESSIONS_AT_ONCE: usize = 80;

/// The roster of 256 miners costs 13 read units on AWS, so a process reads it this rarely.
const OWNERS_CACHE_SECS: u64 = 300;

/// The miners' owners as last read, and when to read them again.
pub(crate) type OwnersCache = Mutex<(Arc<Owners>, UnixMs)>;

#[derive(Debug, thiserror::Error)]
pub enum MemberError {
    #[error(transparent)]
    Rejected(#[from] MemberRejection),
    #[error(transparent)]
    Port(#[from] PortError),
}

/// Whether a verified request may change anything.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Admission {
    /// A registered miner's request, seen for the first time.
    Fresh,
    /// A replay: the request's nonce was used before (AU-2).
    Replayed,
    /// The sender is not registered. Its nonce is not stored, because there is nothing that a replay could gain.
    Stranger,
    /// The sender is banned, for this reason (AU-8).
    Banned(String),
}

impl App {
    pub async fn miner_names(&self) -> PortResult<BTreeMap<Hotkey, String>> {
        Ok(names_by_hotkey(records::list(&*self.ports.ledger, self.now()).await?))
    }

    /// The miners that joined by invitation.
    pub async fn guests(&self) -> PortResult<Vec<Hotkey>> {
        let members = records::list::<Member>(&*self.ports.ledger, self.now()).await?;
        let guests = members.values().filter_map(Member::joined).filter(|member| member.proof.is_some());
        Ok(guests.map(|member| member.hotkey).collect())
    }

    /// The miners of the current roster.
    pub async fn roster(&self) -> PortResult<Vec<Neuron>> {
        Ok(self.noted_roster().await?.neurons)
    }

    /// The current roster, with its block if the roster came from the chain.
    pub async fn noted_roster(&self) -> PortResult<Roster> {
        Ok(fenced_roster(self).await?.1)
    }
}

/// The roster with its revision.
pub(crate) async fn fenced_roster(app: &App) -> PortResult<(Option<u64>, Roster)> {
    let view = app.ports.ledger.read(app.now(), LoadSpec::keys([Key::Roster])).await?;
    Ok(view.roster().map(|(stored, roster)| (Some(stored.rev), roster.clone())).unwrap_or_default())
}

/// Who owns the registered hotkeys. After a failed read the previous owners stay in use, because it must not fail a miner's pull.
pub(crate) async fn current_owners(app: &App) -> Arc<Owners> {
    let now = app.now();
    {
        let (owners, until) = &mut *app.owners.lock();
        if is_fresh(*until, OWNERS_CACHE_SECS * 1000, now) {
            return Arc::clone(owners);
        }
        *until = now.plus_secs(OWNERS_CACHE_SECS);
    }
    match app.roster().await {
        Ok(neurons) => note_owners(app, &neurons),
        Err(error) => tracing::warn!(%error, "cannot read the miners' coldkeys, using the cached ones"),
    }
    Arc::clone(&app.owners.lock().0)
}

pub(crate) fn note_owners(app: &App, neurons: &[Neuron]) {
    *app.owners.lock() = (Arc::new(Owners::of(neurons)), app.now().plus_secs(OWNERS_CACHE_SECS));
}

/// The sessions of registered miners that satisfy `is_wanted`. Stops reading after `enough` matches.
pub(crate) async fn find_sessions(
    app: &App,
    enough: usize,
    is_wanted: &(dyn Fn(&Neuron, &Session) -> bool + Sync),
) -> PortResult<Vec<Session>> {
    let neurons = app.roster().await?;
    let (first, rest) = neurons.split_at(SESSIONS_FIRST.min(neurons.len()));
    let mut found = Vec::new();
    for some in std::iter::once(first).chain(rest.chunks(SESSIONS_AT_ONCE)) {
        if found.len() >= enough || some.is_empty() {
            break;
        }
        let load = LoadSpec::keys(some.iter().map(|neuron| Key::Session(neuron.hotkey)));
        let view = app.ports.ledger.read(app.now(), load).await?;
        found.extend(some.iter().filter_map(|neuron| {
            let (_, session) = view.session(&neuron.hotkey)?;
            is_wanted(neuron, session).then(|| session.clone())
        }));
    }
    Ok(found)
}

/// All registered miners.
pub(crate) async fn named_miners(app: &App) -> PortResult<Vec<Maker>> {
    let (roster, mut names) = try_join(app.noted_roster(), app.miner_names()).await?;
    let named =
        |hotkey| Maker { hotkey, name: names.remove(&hotkey).unwrap_or_else(|| ss58::encode(&hotkey)) };
    Ok(roster.neurons.iter().map(|neuron| neuron.hotkey).map(named).collect())
}

pub(crate) async fn is_registered(app: &App, hotkey: Hotkey) -> PortResult<bool> {
    Ok(registration(app, hotkey).await? != Registration::Unregistered)
}

/// The registered miner that a key signs for. A miner that signs with its first key costs one read.
pub(crate) async fn identity_of(app: &App, key: Hotkey) -> PortResult<Option<Hotkey>> {
    match registration(app, key).await? {
        Registration::OwnKey => return Ok(Some(key)),
        Registration::ReplacedKey => return Ok(None),
        Registration::Unregistered => {}
    }
    let signers = app.record::<Signers>(records::ONLY).await?.unwrap_or_default();
    let Some(identity) = signers.identity_of(key) else { return Ok(None) };
    Ok((registration(app, identity).await? == Registration::ReplacedKey).then_some(identity))
}

async fn registration(app: &App, hotkey: Hotkey) -> PortResult<Registration> {
    let view = app.ports.ledger.read(app.now(), LoadSpec::keys([Key::Session(hotkey)])).await?;
    Ok(Registration::of(&view, hotkey))
}
