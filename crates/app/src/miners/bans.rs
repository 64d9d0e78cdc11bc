//! Bans hotkeys and coldkeys, lifts their bans, and looks bans up (AU-8).

use std::sync::Arc;

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use sn17_core::bans::{self, Ban, BanRejection, Bans};
use sn17_core::pull::Owners;
use sn17_core::state::Neuron;
use sn17_core::{Hotkey, UnixMs, ss58};

use crate::App;
use crate::ports::{PortError, PortResult};
use crate::process::freshness::is_fresh;
use crate::records::{ONLY, VALUE_BYTES_MAX};
use crate::roster::{current_owners, identity_of};
use crate::transaction::transact;

/// Seconds within which every process sees a ban.
pub const BANS_CACHE_SECS: u64 = 5;

const _: () = assert!(2 * bans::JSON_BYTES_MAX <= VALUE_BYTES_MAX, "a restore merges two full records");

/// The bans as last read, and when to read them again.
pub(crate) type Cache = Mutex<(Arc<Bans>, UnixMs)>;

/// One entry in the body of `GET /admin/bans`.
#[derive(Debug, Serialize, Deserialize)]
pub struct ListedBan {
    /// The SS58 address of the hotkey or coldkey.
    pub address: String,
    pub reason: String,
    /// In Unix seconds.
    pub since: u64,
    /// The registered hotkeys that the ban covers.
    pub hotkeys: Vec<String>,
}

#[derive(Debug, thiserror::Error)]
pub enum BanError {
    #[error(transparent)]
    Rejected(#[from] BanRejection),
    /// A stack's generator sends no requests that could be refused.
    #[error(
        "the miner {0} has no key, so a ban cannot stop it: remove a stack's generator with `sn17-aws deploy \
         --remove-generator NAME`"
    )]
    Keyless(String),
    /// Bans are looked up by a miner's identity, which is not its key once that key has been replaced.
    #[error("this key only signs for the miner {0}: ban that address, or the miner's name")]
    SigningKey(String),
    #[error(transparent)]
    Port(#[from] PortError),
}

impl App {
    /// Bans a hotkey or a coldkey, which need not be registered. Returns the bans in force. Safe to repeat.
    pub async fn ban(&self, address: Hotkey, reason: &str) -> Result<Vec<ListedBan>, BanError> {
        let keyless = self.keyless_members().await?;
        if let Some(member) = keyless.into_iter().find(|member| member.identity == address) {
            return Err(BanError::Keyless(member.name));
        }
        if let Some(identity) = identity_of(self, address).await?.filter(|identity| *identity != address) {
            return Err(BanError::SigningKey(ss58::encode(&identity)));
        }
        let reason = reason.to_owned();
        transact(self, move |tx| bans::change(tx, |all, now| all.ban(address, &reason, now))).await??;
        Ok(publish_change(self).await?)
    }

    /// Returns the bans that stay in force. Safe to repeat.
    pub async fn lift_ban(&self, address: Hotkey) -> Result<Vec<ListedBan>, BanError> {
        transact(self, move |tx| bans::change(tx, |all, now| all.lift(address, now))).await??;
        Ok(publish_change(self).await?)
    }

    /// The bans in force, the oldest first.
    pub async fn ban_list(&self) -> PortResult<Vec<ListedBan>> {
        let bans = stored_bans(self).await?;
        let neurons = self.roster().await?;
        let mut list: Vec<ListedBan> =
            bans.in_force().map(|(address, ban)| listed(address, ban, &neurons)).collect();
        list.sort_by_key(|ban| ban.since);
        Ok(list)
    }

    /// The ban of a hotkey or of its coldkey. Another process's change takes [`BANS_CACHE_SECS`] to arrive.
    pub async fn ban_of(&self, hotkey: Hotkey) -> PortResult<Option<Ban>> {
        let bans = current_bans(self).await?;
        // A network without bans saves the read of the roster.
        if bans.in_force().next().is_none() {
            return Ok(None);
        }
        let mut owners = current_owners(self).await;
        // The cache is empty during a process's first read of the roster, and after that read has failed or was abandoned.
        if owners.miners() == 0 {
            owners = Arc::new(Owners::of(&self.roster().await?));
        }
        Ok(bans.find(hotkey, owners.coldkey(hotkey)).cloned())
    }
}

/// The cached bans. A failed read is an error, because it must not admit a banned miner.
pub(crate) async fn current_bans(app: &App) -> PortResult<Arc<Bans>> {
    let now = app.now();
    let (cached, until) = app.bans.lock().clone();
    if is_fresh(until, BANS_CACHE_SECS * 1000, now) {
        return Ok(cached);
    }
    let bans = Arc::new(stored_bans(app).await?);
    *app.bans.lock() = (Arc::clone(&bans), now.plus_secs(BANS_CACHE_SECS));
    Ok(bans)
}

pub(crate) async fn stored_bans(app: &App) -> PortResult<Bans> {
    Ok(app.record::<Bans>(ONLY).await?.unwrap_or_default())
}

/// Applies a committed change to this process and to the weights at once. Returns the bans in force.
async fn publish_change(app: &App) -> PortResult<Vec<ListedBan>> {
    app.bans.lock().1 = UnixMs(0);
    Box::pin(app.note_leaderboard()).await?;
    app.ban_list().await
}

fn listed(address: Hotkey, ban: &Ban, neurons: &[Neuron]) -> ListedBan {
    let covered = neurons.iter().filter(|neuron| neuron.hotkey == address || neuron.coldkey == Some(address));
    ListedBan {
        address: ss58::encode(&address),
        reason: ban.reason.clone(),
        since: ban.at.secs(),
        hotkeys: covered.map(|neuron| ss58::encode(&neuron.hotkey)).collect(),
    }
}
