//! Stores and withdraws a choice. The task's best result, its entry and the tally change in one commit (CH-1).

use sn17_core::choices::{self, Choice, Choices, NotChosen, Opinion, Tally};
use sn17_core::ledger::{LoadSpec, Step, View, Write};
use sn17_core::library::Maker;
use sn17_core::state::{Item, Key, Task};
use sn17_core::{Hotkey, TaskId};
use sn17_domain::task::metadata::TaskMetadata;
use sn17_wire::ss58;

use crate::on_demand::find_miner;
use crate::ports::{Joined, PortError, PortErrorKind, PortResult};
use crate::records::{ONLY, Slot, retrying};
use crate::transact::Work;
use crate::{App, Caller, TaskDetails};

/// A task and its entry, as a change of its choices has found them.
struct Found {
    id: TaskId,
    task: Task,
    entry: Slot<TaskMetadata>,
}

impl Found {
    fn choices(&self) -> Option<&Choices> {
        self.entry.value.as_ref()?.votes.as_ref()
    }
}

impl TaskDetails {
    /// The miner that a client means by an address, or by a name that this task shows.
    pub fn miner_called(&self, name: &str) -> Option<Hotkey> {
        let as_maker = |(hotkey, name): (&Hotkey, &String)| Maker { hotkey: *hotkey, name: name.clone() };
        let named: Vec<Maker> = self.miner_names.iter().map(as_maker).collect();
        ss58::decode(name).ok().or_else(|| Some(find_miner(&named, name)?.hotkey))
    }
}

impl App {
    /// Stores the caller's choice in a task that it [owns](App::owns). Does nothing if the task has gone since.
    pub async fn choose(
        &self,
        caller: &Caller,
        id: TaskId,
        opinion: Opinion,
        is_blind: bool,
        results_seen: Option<usize>,
    ) -> PortResult<Result<(), NotChosen>> {
        retrying(|| async {
            let Some(found) = self.find_for_choice(caller, id).await? else { return Ok(Ok(())) };
            let choice = Choice {
                account: caller.account,
                owner: caller.key.owner.clone(),
                opinion,
                is_blind,
                at: self.now(),
                candidates: choices::candidates(&found.task, opinion, results_seen),
                rates_miners: self.regime.rates_by_choices(),
            };
            match choices::with_choice(&found.task, found.choices(), choice) {
                Ok(after) => self.commit_choices(found, after).await.map(Ok),
                Err(refusal) => Ok(Err(refusal)),
            }
        })
        .await
    }

    /// Removes the caller's choice from a task, if it has made one.
    pub async fn withdraw_choice(&self, caller: &Caller, id: TaskId) -> PortResult<()> {
        retrying(|| async {
            let Some(found) = self.find_for_choice(caller, id).await? else { return Ok(()) };
            let Some(before) = found.choices() else { return Ok(()) };
            let after = choices::without_choice(before, caller.account);
            self.commit_choices(found, after).await
        })
        .await
    }

    async fn find_for_choice(&self, caller: &Caller, id: TaskId) -> PortResult<Option<Found>> {
        let Some(task) = self.latest_task(id).await?.filter(|task| caller.sees(task)) else {
            return Ok(None);
        };
        let entry = self.entry_slot(id, &task).await?;
        Ok(Some(Found { id, task, entry }))
    }

    async fn commit_choices(&self, found: Found, after: Choices) -> PortResult<()> {
        if found.choices() == Some(&after) {
            return Ok(());
        }
        let chosen_task = after.applied_to(&found.task);
        let tally_slot = self.slot::<Tally>(ONLY.to_owned()).await?;
        let tally_before = tally_slot.value.clone().unwrap_or_default();
        let mut tally = tally_before.clone();
        tally.replace(&found.task, found.choices(), &after);

        let mut entry = found.entry.value.clone().unwrap_or_else(|| self.late_entry());
        entry.votes = Some(after).filter(|after| !after.made.is_empty());
        let mut records = vec![found.entry.put(&entry)];
        if tally != tally_before {
            records.push(tally_slot.put(&tally));
        }

        let Found { id, task: seen, .. } = found;
        let decide = move |view: &View| match view.task(id) {
            Some((row, task)) if *task == seen => Step::Commit {
                writes: vec![Write::replace(Key::Task(id), row, Item::Task(chosen_task.clone()))],
                reply: Joined { reply: Ok(()), records: records.clone() },
            },
            Some(_) | None => {
                let changed = PortError::new(PortErrorKind::Conflict, "a task kept changing during a choice");
                Step::Reply(Joined::alone(Err(changed)))
            }
        };
        self.transact_joined(Work::Other, self.now(), LoadSpec::keys([Key::Task(id)]), decide).await?
    }
}
