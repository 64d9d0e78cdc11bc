//! The file locks with which several `make` commands share the network that one of them runs.

use std::fs::{self, File};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use sn17_client::make::local::MinerStart;
use sn17_program::stop_signal;

/// Every other command holds this lock, shared, while it uses the network.
const CLIENTS: &str = "clients.lock";
/// Every other command holds this lock, shared, until it needs the miners.
const PLANNING: &str = "planning.lock";
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// The fields are dropped in this order, so a command that ends during its planning never seems to need the miners.
pub(super) struct Locks {
    clients: File,
    planning: Arc<File>,
}

impl Locks {
    pub(super) fn open(folder: &Path) -> anyhow::Result<Self> {
        Ok(Self { clients: open_lock(folder, CLIENTS)?, planning: Arc::new(open_lock(folder, PLANNING)?) })
    }

    /// For a command that uses another command's network. Keeps that network running until the locks are dropped.
    pub(super) fn join(&self) -> anyhow::Result<MinerStart> {
        let locked = self.planning.lock_shared().and_then(|()| self.clients.lock_shared());
        locked.context("cannot lock the local network")?;
        let planning = Arc::clone(&self.planning);
        // If unlocking fails, the command waits, and nothing is paid.
        Ok(MinerStart::new(move || drop(planning.unlock())))
    }

    /// For the command that runs the network. Starts the miners once the other commands need them. Returns whether there was
    /// another command.
    pub(super) async fn wait_for_other_commands(&self, miners: &MinerStart) -> bool {
        if !is_held(&self.clients) {
            return false;
        }
        eprintln!(
            "waiting for another `sn17 make` that uses this local network; while that command waits for a task, all unfinished \
             tasks continue; press Ctrl-C to stop both"
        );
        tokio::select! {
            () = self.serve_other_commands(miners) => {}
            _ = stop_signal() => {}
        }
        true
    }

    async fn serve_other_commands(&self, miners: &MinerStart) {
        loop {
            let has_planned = !is_held(&self.planning);
            // A command that joins later needs the lock.
            let _ = self.planning.unlock();
            if !is_held(&self.clients) {
                return;
            }
            if has_planned {
                miners.signal();
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }
}

pub(super) fn open_lock(folder: &Path, name: &str) -> anyhow::Result<File> {
    let path = folder.join(name);
    let file =
        fs::create_dir_all(folder).and_then(|()| File::options().create(true).append(true).open(&path));
    file.with_context(|| format!("cannot write {}", path.display()))
}

/// Takes the lock if no other process holds it.
fn is_held(lock: &File) -> bool {
    matches!(lock.try_lock(), Err(fs::TryLockError::WouldBlock))
}
