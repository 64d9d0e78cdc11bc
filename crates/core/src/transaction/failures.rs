//! Stores the [true reason](crate::task::failure_reason) in the commit that fails a task, whichever rule of `sn17-core` ends the task.

use crate::ledger::{Change, LoadSpec, Write};
use crate::load::slowdown::Slowdown;
use crate::record::{ONLY, RecordKey};
use crate::state::{Item, Key, Submission, TaskState};
use crate::task::failure_reason;
use crate::transaction::{Decision, Interrupt, Transaction};
use crate::{Hotkey, TaskId};

impl Transaction<'_> {
    pub(super) fn explain_failures(&self, writes: &mut [Write]) -> Decision<()> {
        for index in 0..writes.len() {
            if let Some(state) = self.explained_failure(&writes[index], writes)?
                && let Change::Put(Item::Task(task), _) = &mut writes[index].change
            {
                task.state = state;
            }
        }
        Ok(())
    }

    fn explained_failure(&self, write: &Write, writes: &[Write]) -> Decision<Option<TaskState>> {
        let (Key::Task(id), Change::Put(Item::Task(task), _)) = (write.key, &write.change) else {
            return Ok(None);
        };
        let TaskState::Failure { ended, reason: ref generic } = task.state else { return Ok(None) };
        let was_open = self.items.task(id).is_some_and(|(_, before)| before.state == TaskState::Open);
        if !was_open || !failure_reason::is_generic(task) {
            return Ok(None);
        }
        let keys = failure_reason::submission_keys(id, task);
        if keys.is_empty() && self.are_miners_slowed()? {
            return Ok(Some(TaskState::Failure { ended, reason: failure_reason::with_slowdown(generic) }));
        }
        if !keys.iter().all(|key| self.items.has_loaded(key)) {
            return Err(Interrupt::NeedsExtraItems(LoadSpec::keys(keys)));
        }
        let reason = failure_reason::explain(task, ended, |hotkey| {
            written_submission(writes, id, hotkey)
                .or_else(|| self.items.submission(id, &hotkey).map(|(_, submission)| submission))
        });
        Ok(reason.map(|reason| TaskState::Failure { ended, reason }))
    }

    fn are_miners_slowed(&self) -> Decision<bool> {
        if !self.policy.slows_down_under_load() {
            return Ok(false);
        }
        Ok(self.get(&RecordKey::<Slowdown>::new(ONLY))?.is_some_and(|slowdown| slowdown.delays_miners()))
    }
}

/// The step that ends a task often settles the task's last submission too.
fn written_submission(writes: &[Write], id: TaskId, hotkey: Hotkey) -> Option<&Submission> {
    let write = writes.iter().find(|write| write.key == Key::Submission(id, hotkey))?;
    let Change::Put(Item::Submission(submission), _) = &write.change else { return None };
    Some(submission)
}
