//! Stores a generator's failures, and the evidence that the generator works.

use futures_util::future::try_join;
use sn17_core::ledger::{LoadSpec, View};
use sn17_core::on_demand::attendance::kind_of;
use sn17_core::on_demand::{GeneratorErrors, Performance};
use sn17_core::policy::OnDemandRules;
use sn17_core::scoring::PromptKind;
use sn17_core::state::{Key, Task};
use sn17_core::submit::Submit;
use sn17_core::{Hotkey, TaskId};
use sn17_domain::giving_back::{self, Records, TaskError};
use sn17_domain::miner::failures::FailureHistory;
use sn17_domain::miner::status::MinerStatus;
use sn17_wire::ss58;

use crate::App;
use crate::ports::{Joined, PortResult};
use crate::records::Slot;
use crate::transact::Work;

impl App {
    /// Takes back the task of a miner that cannot work.
    pub(super) async fn take_back(
        &self,
        hotkey: Hotkey,
        id: TaskId,
        error: Option<TaskError>,
        rules: &OnDemandRules,
    ) -> PortResult<()> {
        let (attendance, performance) =
            try_join(self.miner_slot::<MinerStatus>(hotkey), self.miner_slot::<Performance>(hotkey)).await?;
        let errors: Slot<GeneratorErrors> = self.slot(id.to_string()).await?;
        let old = Records {
            miner: attendance.value.clone().unwrap_or_else(|| MinerStatus::unseen(hotkey)),
            performance: performance.value.clone().unwrap_or_default(),
            errors: errors.value.clone().unwrap_or_default(),
        };
        let (now, policy, rules) = (self.now(), self.policy, *rules);
        let decide = move |view: &View| {
            let mut new = old.clone();
            let step = giving_back::decide(view, id, error.as_ref(), &mut new, now, &policy, &rules);
            let mut records = vec![attendance.put(&new.miner)];
            records.extend((new.performance != old.performance).then(|| performance.put(&new.performance)));
            records.extend((new.errors != old.errors).then(|| errors.put(&new.errors)));
            step.map(|reply| Joined { reply, records })
        };
        self.transact_joined(Work::Other, now, LoadSpec::keys([Key::Session(hotkey), Key::Task(id)]), decide)
            .await
    }

    /// Notes that a generator has made an object from a control prompt.
    pub(super) async fn note_verified(&self, hotkey: Hotkey, kind: PromptKind) -> PortResult<()> {
        let verify = |miner: Option<MinerStatus>| {
            let mut miner = miner?;
            miner.failures.note_working(kind);
            Some(miner)
        };
        self.update_record(&ss58::encode(&hotkey), verify).await.map(drop)
    }

    /// Updates a miner's `suspects` for the commit of a submission.
    pub(super) async fn note_submission(
        &self,
        suspects: &mut FailureHistory,
        request: &Submit,
    ) -> PortResult<()> {
        suspects.note_finished(request.task);
        if request.payload.is_none() || !suspects.is_failing() {
            return Ok(());
        }
        let view = self.ports.ledger.read(self.now(), LoadSpec::keys([Key::Session(request.hotkey)])).await?;
        let held = view.session(&request.hotkey).and_then(|(_, session)| session.assignment.as_ref());
        if let Some(held) = held.filter(|held| held.task == request.task) {
            suspects.note_object(kind_of(&held.prompt));
        }
        Ok(())
    }

    pub(super) async fn generator_errors(&self, id: TaskId) -> PortResult<GeneratorErrors> {
        Ok(self.record(&id.to_string()).await?.unwrap_or_default())
    }

    /// Deletes the generators' messages about a task that is being deleted, since they may quote its prompt.
    pub(crate) async fn forget_generator_errors(&self, id: TaskId, task: &Task) -> PortResult<()> {
        if self.regime.presence_rules().is_none() && task.queue_times().is_none() {
            return Ok(());
        }
        let deletion = self.slot::<GeneratorErrors>(id.to_string()).await?.delete();
        if deletion.is_none() && task.holders.iter().all(|holder| holder.finished) {
            return Ok(());
        }
        // An offline miner's last pause is never overwritten.
        let redact = |miner: Option<MinerStatus>| miner?.without_message_of(id);
        for miner in self.attendances().await? {
            let address = ss58::encode(&miner.presence.hotkey);
            if redact(Some(miner)).is_some() {
                self.update_record(&address, redact).await?;
            }
        }
        let Some(deletion) = deletion else { return Ok(()) };
        self.write_record(deletion).await
    }
}
