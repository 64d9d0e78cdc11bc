//! Rates the forfeits that are noted in a miner's performance (OD-7).

use sn17_core::Hotkey;
use sn17_core::ledger::View;
use sn17_core::on_demand::{GeneratorErrors, Performance};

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

    /// Returns whether more are left.
    async fn rate_next_forfeit(&self, hotkey: Hotkey) -> PortResult<bool> {
        let slot = self.miner_slot::<Performance>(hotkey).await?;
        let mut performance = slot.value.clone().unwrap_or_default();
        let Some(forfeit) = performance.take_forfeit() else { return Ok(false) };
        let errors: GeneratorErrors = self.record(&forfeit.task.to_string()).await?.unwrap_or_default();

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
