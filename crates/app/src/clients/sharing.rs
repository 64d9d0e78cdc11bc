//! Makes results public, and finds them for anybody.

use sn17_core::ledger::LoadSpec;
use sn17_core::state::{Key, ShareName, Task, TaskResult};
use sn17_core::{TaskId, UnixMs, sharing};

use crate::App;
use crate::library::metadata::metadata_of;
use crate::ports::PortResult;
use crate::transaction::transact;

/// A public result, with its task.
#[derive(Clone, Debug)]
pub struct SharedResult {
    pub id: TaskId,
    pub task: Task,
    pub result: TaskResult,
    /// When the task is deleted. None in the library.
    pub expires: Option<UnixMs>,
}

impl App {
    /// Makes the result of this index public, or else the best one. False unless the task has ended and has it. The caller
    /// has checked who [owns](App::owns) the task.
    pub async fn share(&self, id: TaskId, result: Option<u8>) -> PortResult<bool> {
        let name = ShareName::new(self.random());
        transact(self, move |tx| sharing::share(tx, id, result, name)).await
    }

    /// Takes that back.
    pub async fn unshare(&self, id: TaskId) -> PortResult<()> {
        transact(self, move |tx| sharing::unshare(tx, id)).await
    }

    /// The public result of this name. `None` while its task is in the trash.
    pub async fn shared(&self, name: ShareName) -> PortResult<Option<SharedResult>> {
        let Some(shared) = self.shared_or_trashed(name).await? else { return Ok(None) };
        Ok((!is_trashed(self, shared.id, &shared.task).await?).then_some(shared))
    }

    pub(super) async fn shared_or_trashed(&self, name: ShareName) -> PortResult<Option<SharedResult>> {
        let read = |key| self.ports.ledger.read(self.now(), LoadSpec::keys([key]));
        let Some(id) = read(Key::Share(name)).await?.shared_task(name) else { return Ok(None) };
        Ok(read(Key::Task(id)).await?.task(id).and_then(|(stored, task)| {
            let shared = task.shared.filter(|shared| shared.name == name)?;
            let result = task.results.get(usize::from(shared.result))?.clone();
            let expires = stored.expires.unwrap_or_else(|| task.expires_after(self.now(), &self.policy));
            let expires = (!task.retention.is_library()).then_some(expires);
            Some(SharedResult { id, task: task.clone(), result, expires })
        }))
    }
}

pub(super) async fn is_trashed(app: &App, id: TaskId, task: &Task) -> PortResult<bool> {
    Ok(task.retention.is_library() && metadata_of(app, id, task).await?.trashed.is_some())
}
