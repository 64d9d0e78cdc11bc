//! Rates the forfeits that are noted in a miner's performance, and the losses that are pending in its attendance (OD-7).

use sn17_core::Hotkey;
use sn17_core::ledger::View;
use sn17_core::on_demand::Performance;
use sn17_domain::losses;
use sn17_domain::miner::status::MinerStatus;

use crate::App;
use crate::ports::{Joined, PortResult};
use crate::records::retrying;
use crate::transact::Work;

impl App {
    /// For use cases that may just have noted some. Their work is done whatever happens here.
    pub(super) async fn rate_forfeits_after_commit(&self, hotkey: Hotkey) {
        if let Err(error) = self.rate_forfeits(hotkey).await {
            tracing::warn!(%error, "a failed answer could not be rated; the miner's next pull does it");
        }
    }

    pub(super) async fn rate_forfeits(&self, hotkey: Hotkey) -> PortResult<()> {
        while retrying(|| self.rate_next_forfeit(hotkey)).await? {}
        Ok(())
    }

    pub(super) async fn rate_pending_losses(&self, hotkey: Hotkey) -> PortResult<()> {
        while retrying(|| self.rate_next_loss(hotkey)).await? {}
        Ok(())
    }

    /// Returns whether anything has changed.
    async fn rate_next_loss(&self, hotkey: Hotkey) -> PortResult<bool> {
        let slot = self.miner_slot::<MinerStatus>(hotkey).await?;
        let Some(miner) = slot.value.clone() else { return Ok(false) };
        let (now, policy) = (self.now(), self.policy);
        let load = losses::load(&miner, now);
        if load.keys.is_empty() {
            return Ok(false);
        }
        let decide = move |view: &View| {
            losses::rate_next(view, &miner, now, &policy).map(|updated| Joined {
                reply: updated.is_some(),
                records: updated.iter().map(|miner| slot.put(miner)).collect(),
            })
        };
        self.transact_joined(Work::Other, now, load, decide).await
    }

    /// Returns whether more are left.
    async fn rate_next_forfeit(&self, hotkey: Hotkey) -> PortResult<bool> {
        let slot = self.miner_slot::<Performance>(hotkey).await?;
        let mut performance = slot.value.clone().unwrap_or_default();
        let Some(forfeit) = performance.take_forfeit() else { return Ok(false) };
        let errors = self.generator_errors(forfeit.task).await?;

        let now = self.now();
        let policy = self.policy;
        let record = slot.put(&performance);
        let decide = move |view: &View| {
            let step = forfeit.rate(view, &errors, now, &policy);
            step.map(|reply| Joined { reply, records: vec![record.clone()] })
        };
        self.transact_joined(Work::Other, now, forfeit.load(), decide).await?;
        Ok(performance.has_forfeits())
    }
}
