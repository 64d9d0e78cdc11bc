//! Rule 4: generators buy jobs only for wanted tasks, and within the confirmed limit.

use crate::list::BatchId;
use crate::state::{AssetId, State, TaskId, Team};

impl Team {
    pub fn is_wanted(&self, task: TaskId) -> bool {
        self.assets.iter().any(|asset| asset.wish() == Some(task))
    }

    /// A generator's paid step. Returns whether a job was bought.
    pub fn buy(&mut self, id: TaskId) -> bool {
        if self.tasks[id].state != State::Waiting || !self.is_wanted(id) {
            return false;
        }
        let task = &mut self.tasks[id];
        // The first attempt is reserved, so that other rows' retries cannot use it up.
        if task.paid_calls > 0 {
            let Some(left) = self.allowances[task.allowance].paid_calls.checked_sub(1) else {
                task.state = State::Failed;
                return false;
            };
            self.allowances[task.allowance].paid_calls = left;
        }
        task.state = State::Running;
        task.paid_calls += 1;
        true
    }

    /// Ends a running job, whether or not the task is still wanted. With `State::Waiting`, the job has failed and may be retried.
    pub fn end_job(&mut self, id: TaskId, outcome: State) {
        if self.tasks[id].state == State::Running {
            self.tasks[id].state = outcome;
            self.cancel_unwanted_tasks();
        }
    }

    /// With `includes_running`, paid jobs are abandoned too, unless another batch wants their tasks.
    pub fn cancel(&mut self, batch: BatchId, includes_running: bool) {
        self.batches[batch].cancellations += 1;
        for allowance in self.allowances.iter_mut().filter(|allowance| allowance.batch == batch) {
            allowance.paid_calls = 0;
        }
        let mut tasks = Vec::new();
        for asset in self.assets.iter_mut().filter(|asset| asset.batch == batch) {
            asset.has_wish = false;
            tasks.extend(asset.tasks());
        }
        for task in tasks {
            if includes_running && !self.is_wanted(task) {
                self.end_job(task, State::Cancelled);
            }
        }
        self.cancel_unwanted_tasks();
    }

    pub fn remove(&mut self, id: AssetId) {
        self.assets[id].is_removed = true;
        self.assets[id].has_wish = false;
        self.cancel_unwanted_tasks();
    }

    /// The trash holds tasks, so it withdraws the wishes of every batch.
    pub fn trash(&mut self, id: TaskId) {
        self.tasks[id].is_trashed = true;
        for asset in &mut self.assets {
            asset.has_wish &= asset.wish() != Some(id);
        }
        self.cancel_unwanted_tasks();
    }

    /// Buys nothing. A task that the trash has cancelled needs a retry.
    pub fn restore(&mut self, id: TaskId) {
        self.tasks[id].is_trashed = false;
    }

    /// The task for which a run waits.
    pub fn awaited(&self, id: AssetId) -> Option<TaskId> {
        self.assets[id].wish().filter(|task| self.tasks[*task].is_open())
    }

    pub(crate) fn cancel_unwanted_tasks(&mut self) {
        for id in 0..self.tasks.len() {
            if self.tasks[id].state == State::Waiting && !self.is_wanted(id) {
                self.tasks[id].state = State::Cancelled;
            }
        }
    }
}
