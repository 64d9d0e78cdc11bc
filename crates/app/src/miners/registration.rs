//! Registers and deregisters miners to match a roster from the operator or the chain.

use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use sn17_core::state::{Block, Key, Neuron, Roster};
use sn17_core::{Hotkey, UnixMs, miner};
use sn17_teams::decisions::members::roster;
use sn17_wire::metagraph::NEURONS_MAX;

use crate::App;
use crate::ports::{PortError, PortResult};
use crate::queue::follow_up::transact_and_follow_up;
use crate::retry::{self, Attempt};
use crate::roster::{fenced_roster, note_owners};
use crate::transaction::transact;

/// Number of neurons processed concurrently. With a store latency of a few milliseconds, all 256 neurons take seconds.
const PARALLEL: usize = 8;

/// The roster in use after a refresh.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Refreshed {
    pub miners: usize,
    /// The block at which the roster was read, if the roster comes from the chain.
    pub block: Option<Block>,
}

/// Why a refresh failed. The last good roster stays in use.
#[derive(Debug, thiserror::Error)]
pub enum RefreshError<E> {
    /// The source has no trustworthy roster.
    #[error(transparent)]
    Source(E),
    #[error("no miner is registered")]
    Empty,
    /// The ledger failed. Changes that were already applied remain.
    #[error(transparent)]
    Port(#[from] PortError),
}

impl App {
    /// Fetches the current roster from a source and applies it.
    ///
    /// `fetch` gets the time, and the stored roster's block if that roster came from the chain. `fetch` must not return
    /// an older roster. The block is stored in the ledger, so it survives restarts and is the same for every host of a
    /// network.
    ///
    /// # Errors
    ///
    /// See [`RefreshError`]. The next refresh retries.
    pub async fn refresh_roster<F, E>(
        &self,
        fetch: impl FnOnce(UnixMs, Option<Block>) -> F,
    ) -> Result<Refreshed, RefreshError<E>>
    where
        F: Future<Output = Result<Roster, E>>,
    {
        let known = self.noted_roster().await?.block;
        let roster = fetch(self.now(), known).await.map_err(RefreshError::Source)?;
        if roster.neurons.is_empty() {
            return Err(RefreshError::Empty);
        }
        Ok(apply_until_done(self, roster).await?)
    }

    /// Registers and deregisters miners to match an operator's metagraph. Named miners stay registered. Safe to repeat
    /// after a crash.
    ///
    /// # Errors
    ///
    /// Fails if the ledger fails. Changes that were already applied remain.
    pub async fn apply_roster(&self, neurons: Vec<Neuron>) -> PortResult<()> {
        apply_until_done(self, Roster { neurons, block: None }).await.map(drop)
    }
}

/// Applies a roster, unless the saved roster is newer.
///
/// First the departed and replaced miners are deregistered, then the roster is saved, and then the new miners are
/// registered. In this order, every registered miner is always in the saved roster, so a refresh after a crash still
/// finds every miner to remove.
async fn apply_until_done(app: &App, new: Roster) -> PortResult<Refreshed> {
    // One writer wins each conflict, so the attempts suffice even if all miners of a network join at once.
    let pause = |conflicts| app.ports.ledger.pause_before_retry(conflicts);
    retry::until_done("the registered miners", NEURONS_MAX, pause, || try_to_apply(app, new.clone())).await
}

async fn try_to_apply(app: &App, mut new: Roster) -> PortResult<Attempt<Refreshed>> {
    let (fence, old) = fenced_roster(app).await?;
    if new.is_older_than(&old) {
        return Ok(Attempt::Done(Refreshed { miners: old.neurons.len(), block: old.block }));
    }
    let mut named = Vec::new();
    if new.block.is_none() {
        named.extend(app.miner_names().await?.into_keys());
        named.retain(|hotkey| old.neurons.iter().any(|neuron| neuron.hotkey == *hotkey));
        new = roster::merged(new.neurons, &old, &named);
    }
    let refreshed = Refreshed { miners: new.neurons.len(), block: new.block };
    let mut departed = miner::departed(&old, &new);
    departed.retain(|hotkey| !named.contains(hotkey));
    let departed = stream::iter(departed).map(Ok);
    departed.try_for_each_concurrent(PARALLEL, |hotkey| deregister(app, hotkey)).await?;
    let noted = new.clone();
    if !transact(app, move |tx| roster::replace(tx, &noted, fence)).await? {
        return Ok(Attempt::Outdated);
    }
    note_owners(app, &new.neurons);
    let strong = miner::strong_uids(&new.neurons, app.policy.miners.strong_miners);
    let registered = stream::iter(new.neurons).map(Ok);
    registered
        .try_for_each_concurrent(PARALLEL, |neuron| {
            let is_strong = strong.binary_search(&neuron.uid).is_ok();
            let is_member = named.contains(&neuron.hotkey);
            register(app, neuron, is_strong, is_member)
        })
        .await?;
    Ok(Attempt::Done(refreshed))
}

async fn register(app: &App, neuron: Neuron, is_strong: bool, is_member: bool) -> PortResult<()> {
    let hotkey = neuron.hotkey;
    transact(app, move |tx| {
        // A member may have been removed after the roster was saved.
        if is_member && tx.load_keys([Key::Session(hotkey), Key::Record(hotkey)])?.session(&hotkey).is_none()
        {
            return Ok(());
        }
        miner::register(tx, &neuron, is_strong)
    })
    .await
}

async fn deregister(app: &App, hotkey: Hotkey) -> PortResult<()> {
    transact_and_follow_up(app, move |tx| sn17_teams::decisions::members::deregister(tx, hotkey)).await
}
