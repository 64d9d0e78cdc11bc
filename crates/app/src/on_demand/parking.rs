//! Commits the decisions on parked paid jobs, each together with the miner's list of parked tasks.

use sn17_core::ledger::View;
use sn17_core::on_demand::cursor::Cursors;
use sn17_core::on_demand::parking::{self, Resumption};
use sn17_core::on_demand::{GeneratorErrors, Performance, is_wanted};
use sn17_core::policy::OnDemandRules;
use sn17_core::{Hotkey, TaskId};
use sn17_domain::miner::status::MinerStatus;

use crate::App;
use crate::ports::{Joined, PortResult};
use crate::records::{RecordWrite, Slot};
use crate::transact::Work;

impl App {
    pub(super) async fn park(
        &self,
        hotkey: Hotkey,
        id: TaskId,
        reason: Option<String>,
        rules: &OnDemandRules,
    ) -> PortResult<()> {
        let now = self.now();
        let with_parked = |miner: &MinerStatus| {
            let mut miner = miner.done_with(id, now, rules);
            miner.parked.push(id);
            miner
        };
        let attendance = self.attendance_write(hotkey, with_parked).await?;
        let slot: Slot<GeneratorErrors> = self.slot(id.to_string()).await?;
        let old = slot.value.clone().unwrap_or_default();
        let errors = reason.map(|reason| slot.put(&old.with_parking_reason(hotkey, reason, now)));
        let decide = move |view: &View| {
            let mut records = vec![attendance.clone()];
            records.extend(errors.clone().filter(|_| is_wanted(view, id, now)));
            parking::park(view, id, hotkey).map(|reply| Joined { reply, records })
        };
        self.transact_joined(Work::Other, now, parking::load(id, hotkey), decide).await
    }

    pub(super) async fn resume_parked(
        &self,
        hotkey: Hotkey,
        id: TaskId,
        performance: &Performance,
        rules: &OnDemandRules,
    ) -> PortResult<Resumption> {
        let (now, policy) = (self.now(), self.policy);
        let record =
            self.attendance_write(hotkey, |miner| miner.working_on(id, performance, now, rules)).await?;
        let decide = move |view: &View| {
            parking::resume(view, id, hotkey, now, &policy)
                .map(|reply| Joined { reply, records: vec![record.clone()] })
        };
        self.transact_joined(Work::Other, now, parking::load(id, hotkey), decide).await
    }

    pub(super) async fn abandon_parked(&self, hotkey: Hotkey, id: TaskId) -> PortResult<()> {
        // The miner's cursors may have passed the task while the task was parked.
        let without_task = |miner: &MinerStatus| {
            let mut miner = miner.without_parked(id);
            miner.cursors = Cursors::default();
            miner
        };
        let record = self.attendance_write(hotkey, without_task).await?;
        let now = self.now();
        let decide = move |view: &View| {
            parking::abandon(view, id, hotkey, now)
                .map(|reply| Joined { reply, records: vec![record.clone()] })
        };
        self.transact_joined(Work::Other, now, parking::load(id, hotkey), decide).await
    }

    async fn attendance_write(
        &self,
        hotkey: Hotkey,
        change: impl FnOnce(&MinerStatus) -> MinerStatus,
    ) -> PortResult<RecordWrite> {
        let slot = self.miner_slot::<MinerStatus>(hotkey).await?;
        Ok(slot.put(&change(slot.value.as_ref().unwrap_or(&MinerStatus::unseen(hotkey)))))
    }
}
