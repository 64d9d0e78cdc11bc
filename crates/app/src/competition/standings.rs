//! Exports and restores the standings of miners, to move them between stores.

use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use sn17_core::ledger::LoadSpec;
use sn17_core::standings::{self, MinerStanding, Restored, Snapshot};
use sn17_core::state::Record;

use crate::App;
use crate::ports::PortResult;
use crate::transaction::transact_at;

/// Maximum number of miners per exported page. With the largest possible records they make 3 MiB of JSON, and a
/// function on AWS answers with at most 6.
pub const STANDINGS_PAGE_MAX: usize = 32;
/// Number of miners restored concurrently.
const PARALLEL: usize = 8;

/// Whether standings are restored or only looked at.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RestoreMode {
    /// Restores them.
    Apply,
    /// Tells what restoring them would do, and changes nothing.
    DryRun,
}

/// Whether the last result that a miner was rewarded for was scored by real models.
pub fn is_really_scored(record: &Record) -> bool {
    record
        .accepted
        .accepted_secs()
        .last()
        .zip(record.last_synthetic)
        .is_some_and(|(last, synthetic)| *last > synthetic)
}

impl App {
    /// The standings of registered miners with a uid above `after`, by uid: at most [`STANDINGS_PAGE_MAX`] of them.
    /// The items of each miner are read together, and may be slightly behind a concurrent commit.
    pub async fn export_standings(&self, after: Option<u16>) -> PortResult<Snapshot> {
        let now = self.now();
        let mut neurons = self.roster().await?;
        neurons.retain(|neuron| after.is_none_or(|after| neuron.uid > after));
        neurons.sort_unstable_by_key(|neuron| neuron.uid);
        let has_more = neurons.len() > STANDINGS_PAGE_MAX;
        neurons.truncate(STANDINGS_PAGE_MAX);
        let mut load = LoadSpec::default();
        for neuron in &neurons {
            load.keys.extend(standings::load(neuron.hotkey).keys);
        }
        let view = self.ports.ledger.read(now, load).await?;
        Ok(Snapshot {
            taken: now,
            validator: self.validator,
            miners: neurons.iter().filter_map(|neuron| MinerStanding::of(&view, neuron)).collect(),
            next: neurons.last().filter(|_| has_more).map(|neuron| neuron.uid),
        })
    }

    /// Restores standings that miners have earned elsewhere, and returns the outcome for each, in their order. Each
    /// miner is one commit, and repeating the call changes nothing. Miners that are not listed keep what they have.
    ///
    /// # Errors
    /// Those of the ledger; whatever has been restored stays.
    pub async fn restore_standings(
        &self,
        miners: Vec<MinerStanding>,
        mode: RestoreMode,
    ) -> PortResult<Vec<Restored>> {
        let restored = stream::iter(miners).map(|miner| restore_standing(self, miner, mode));
        restored.buffered(PARALLEL).try_collect().await
    }

    /// Whether any registered miner has been rated or paid for a result.
    pub async fn has_standings(&self) -> PortResult<bool> {
        let fresh = Record::fresh(&self.policy);
        has_record(self, |record| *record != fresh).await
    }

    /// Whether real models have scored the last result that any registered miner was rewarded for.
    pub async fn has_real_scores(&self) -> PortResult<bool> {
        has_record(self, is_really_scored).await
    }
}

async fn has_record(app: &App, is_wanted: impl Fn(&Record) -> bool) -> PortResult<bool> {
    let mut after = None;
    loop {
        let page = app.export_standings(after).await?;
        if page.miners.iter().any(|miner| is_wanted(&miner.record)) {
            return Ok(true);
        }
        after = page.next;
        if after.is_none() {
            return Ok(false);
        }
    }
}

async fn restore_standing(app: &App, miner: MinerStanding, mode: RestoreMode) -> PortResult<Restored> {
    let now = app.now();
    match mode {
        RestoreMode::DryRun => {
            let view = app.ports.ledger.read(now, standings::load(miner.hotkey)).await?;
            Ok(standings::preview(&view, &miner, now, &app.policy))
        }
        RestoreMode::Apply => transact_at(app, now, move |tx| standings::restore(tx, &miner)).await,
    }
}
