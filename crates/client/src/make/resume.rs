//! Lets an interrupted command find its task again, so that running the same command does not pay twice.
//!
//! A marker file is named after the request. It holds the idempotency key, and later also the task's ID.

use std::fs::{self, File};
use std::io::{Read as _, Write as _};
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use sn17_wire::v1::Status;

use crate::api::error::CallError;
use crate::api::new_task::{TaskRequest, new_idempotency_key};
use crate::api::{Api, Ordered};
use crate::full_queue::submit_when_room;

/// The marker of a request whose result is not saved yet. The file is locked while this value exists.
#[derive(Debug)]
pub(super) struct Marker {
    path: PathBuf,
    file: File,
}

impl Marker {
    /// Returns none if an identical command is running. That command and this one each get their own task.
    pub(super) fn open(folder: &Path, request: &TaskRequest) -> anyhow::Result<Option<Self>> {
        let path = folder.join(request.fingerprint().to_hex().as_str());
        let file = fs::create_dir_all(folder)
            .and_then(|()| File::options().read(true).append(true).create(true).open(&path))
            .with_context(|| format!("cannot write {}", path.display()))?;
        let is_locked = matches!(file.try_lock(), Err(fs::TryLockError::WouldBlock));
        Ok((!is_locked).then_some(Self { path, file }))
    }

    /// Returns the task of an interrupted run, or else creates a task.
    pub(super) async fn resume_or_submit(
        &mut self,
        api: &Api,
        request: &TaskRequest,
        waits: bool,
    ) -> anyhow::Result<Ordered> {
        let mut text = String::new();
        self.file
            .read_to_string(&mut text)
            .with_context(|| format!("cannot read {}", self.path.display()))?;
        let mut lines = text.lines();
        let mut key = lines.next().map(str::to_owned);
        let id = lines.next();
        if let Some(id) = id {
            let task = api.task_if_any(id).await?;
            if let Some(task) =
                task.filter(|task| task.status != Status::Cancelled && task.trashed_at.is_none())
            {
                eprintln!("resuming the task of an interrupted run of this command");
                return Ok(task.into());
            }
            self.file.set_len(0)?;
            key = None;
        }
        let key = if let Some(key) = key {
            key
        } else {
            let key = new_idempotency_key();
            self.append(&key)?;
            key
        };
        let ordered = match submit_when_room(api, request, &key, waits).await {
            Err(error) if CallError::is_key_reused(&error) => {
                self.remove();
                anyhow::bail!(
                    "an interrupted run of this command has already created a task from a different request; find that task with \
                     `sn17 objects list`, because running the command again pays for a new task"
                );
            }
            ordered => ordered?,
        };
        self.append(&ordered.task.id)?;
        Ok(ordered)
    }

    /// After this call, the same command creates a new task.
    pub(super) fn remove(&self) {
        if let Err(error) = fs::remove_file(&self.path) {
            tracing::warn!(%error, "cannot remove {}", self.path.display());
        }
    }

    fn append(&mut self, line: &str) -> anyhow::Result<()> {
        let written = self.file.write_all(format!("{line}\n").as_bytes()).and_then(|()| self.file.sync_all());
        written.with_context(|| format!("cannot write {}", self.path.display()))
    }
}
