//! Makes results public, and finds them for anybody.

use sn17_core::ledger::LoadSpec;
use sn17_core::state::{Key, ShareName, Task, TaskResult};
use sn17_core::{TaskId, sharing};

use crate::App;
use crate::ports::PortResult;

impl App {
    /// Makes the result of this index public, or else the best one. False unless the task has ended and has it. The caller
    /// has checked who [owns](App::owns) the task.
    pub async fn share(&self, id: TaskId, result: Option<u8>) -> PortResult<bool> {
        let name = ShareName::new(self.random());
        self.change_task(id, move |view| sharing::share(view, id, result, name)).await
    }

    /// Takes that back.
    pub async fn unshare(&self, id: TaskId) -> PortResult<()> {
        self.change_task(id, move |view| sharing::unshare(view, id)).await
    }

    /// The public result of this name, with its task.
    pub async fn shared(&self, name: ShareName) -> PortResult<Option<(TaskId, Task, TaskResult)>> {
        let read = |key| self.ports.ledger.read(self.now(), LoadSpec::keys([key]));
        let Some(id) = read(Key::Share(name)).await?.shared_task(name) else { return Ok(None) };
        Ok(read(Key::Task(id)).await?.task(id).and_then(|(_, task)| {
            let shared = task.extras().shared.filter(|shared| shared.name == name)?;
            Some((id, task.clone(), task.results.get(usize::from(shared.result))?.clone()))
        }))
    }
}
