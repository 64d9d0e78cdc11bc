//! Keeps generators' own meshes until the network has confirmed them, also over a restart.

use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::Context as _;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use sn17_generator::StateFolder;
use sn17_program::host;
use sn17_teams::model::paid_job::JobState;
use tokio::sync::Notify;

/// An on-demand miner takes no task while so many wait. A competition's miner keeps no more in memory.
const WAITING_MAX: usize = 16;
/// The subfolder of the meshes that the network has not taken. They may be the only copies, so only the operator deletes them.
pub(crate) const REFUSED: &str = "refused";

/// The meshes of one miner for one network.
pub(crate) struct Outbox {
    /// Without one they wait in memory.
    folder: Option<StateFolder>,
    waiting: Mutex<Vec<Original>>,
    pub(crate) arrived: Notify,
}

/// A generator's own mesh. Its note on disk has the fields that are serialised.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Original {
    pub(crate) task: String,
    pub(crate) ticket: String,
    /// `Fetched` until the network has answered the submission, then `Submitted`.
    pub(crate) state: JobState,
    bytes: usize,
    /// Of its files.
    pub(crate) name: String,
    /// The mesh, if it is not on disk.
    #[serde(skip)]
    unsaved: Option<std::sync::Arc<Vec<u8>>>,
    /// True in a competition, where keeping the meshes that the network does not want would fill the disk.
    #[serde(default)]
    is_disposable: bool,
}

/// What a submission says of its original.
pub(crate) struct Announcement {
    pub(crate) bytes: usize,
    pub(crate) ticket: String,
}

impl Original {
    pub(crate) fn in_memory(task: &str, glb: Vec<u8>) -> Self {
        let random = || format!("{:032x}", host::random());
        let (bytes, unsaved) = (glb.len(), Some(glb.into()));
        Self {
            task: task.to_owned(),
            ticket: random(),
            state: JobState::Fetched,
            bytes,
            name: random(),
            unsaved,
            is_disposable: true,
        }
    }

    /// Whether the mesh would survive the end of the process.
    pub(crate) const fn is_saved(&self) -> bool {
        self.unsaved.is_none()
    }

    pub(crate) fn announcement(&self) -> Announcement {
        Announcement { bytes: self.bytes, ticket: self.ticket.clone() }
    }
}

impl Outbox {
    /// Finds what an earlier run has left. The folder is made when it is first needed.
    pub(crate) fn open(folder: Option<StateFolder>) -> Self {
        let mut waiting = Vec::new();
        if let Some(folder) = &folder {
            let files = folder.files();
            let notes = files.iter().filter(|file| file.extension().is_some_and(|ending| ending == "json"));
            waiting.extend(notes.filter_map(|note| {
                serde_json::from_slice::<Original>(&folder.storage.read(note).ok()?).ok()
            }));
            for file in &files {
                if !folder.storage.exists(&file.with_extension("json")) {
                    clean_up_after_kill(folder, file);
                }
            }
        }
        Self { folder, waiting: Mutex::new(waiting), arrived: Notify::new() }
    }

    /// Writes a mesh and its ticket before its splat is submitted. If the disk is full, it waits in memory.
    pub(crate) fn store(&self, task: &str, glb: Vec<u8>) -> Original {
        let original = self.save(Original { is_disposable: false, ..Original::in_memory(task, glb) });
        // The network still wants a submission for the task, so an earlier one has not arrived.
        for earlier in self.waiting().iter().filter(|earlier| earlier.task == task) {
            if original.unsaved.is_none() && self.read(earlier).ok() == self.read(&original).ok() {
                self.remove(earlier);
            } else if let Some(file) = self.set_aside(earlier) {
                tracing::warn!(task.id = task, "an earlier source mesh is kept as {}", file.display());
            }
        }
        original
    }

    /// Moves a mesh from memory to disk, if possible.
    fn save(&self, original: Original) -> Original {
        let Some((folder, glb)) = self.folder.as_ref().zip(original.unsaved.as_deref()) else {
            return original;
        };
        let written = folder
            .storage
            .write(&file_of(folder, &original, "glb"), glb)
            .and_then(|()| write_note(folder, &original));
        match written {
            Ok(()) => Original { unsaved: None, ..original },
            Err(error) => {
                tracing::warn!("a source mesh would not survive a restart: {error:#}");
                original
            }
        }
    }

    /// Queues a mesh for its upload. Without a ticket, the response may have been lost after the network accepted the
    /// submission, so the proposed ticket is tried.
    pub(crate) fn submitted(&self, original: Original, ticket: Option<String>) {
        let original = match ticket {
            Some(ticket) => Original { ticket, state: JobState::Submitted, ..original },
            None if original.is_disposable => return,
            None => original,
        };
        if let Some(folder) = self.folder.as_ref().filter(|_| original.unsaved.is_none())
            && let Err(error) = write_note(folder, &original)
        {
            // The earlier note has the same ticket, so the upload survives a restart all the same.
            tracing::warn!("{error:#}");
        }
        let original = self.save(original);
        self.waiting.lock().push(original);
        self.arrived.notify_one();
    }

    pub(crate) fn waiting(&self) -> Vec<Original> {
        self.waiting.lock().clone()
    }

    /// Why the miner should take no further task, if it should not.
    pub(crate) fn backlog(&self) -> Option<String> {
        let is_full = self.waiting.lock().len() >= WAITING_MAX;
        is_full.then(|| format!("{WAITING_MAX} of its meshes wait for the network to score and check them"))
    }

    /// Whether another mesh can wait. Only the meshes that could not be written count, since a verdict may take hours.
    pub(crate) fn has_room(&self) -> bool {
        self.waiting.lock().iter().filter(|original| !original.is_saved()).count() < WAITING_MAX
    }

    pub(crate) fn read(&self, original: &Original) -> anyhow::Result<Vec<u8>> {
        if let Some(glb) = &original.unsaved {
            return Ok(glb.to_vec());
        }
        let folder = self.folder.as_ref().context("it has no file")?;
        let file = file_of(folder, original, "glb");
        folder.storage.read(&file).with_context(|| format!("cannot read {}", file.display()))
    }

    /// The time since the mesh was stored.
    pub(crate) fn age(&self, original: &Original) -> Option<Duration> {
        let folder = self.folder.as_ref()?;
        folder.storage.written_at(&file_of(folder, original, "glb"))?.elapsed().ok()
    }

    pub(crate) fn remove(&self, original: &Original) {
        self.waiting.lock().retain(|other| other.name != original.name);
        let Some(folder) = &self.folder else { return };
        for ending in ["json", "glb", "new"] {
            // What stays is offered again at the next start, and removed then.
            folder.storage.remove(&file_of(folder, original, ending));
        }
    }

    /// Keeps a mesh that the network does not take where its operator finds it. Returns the file. If the file cannot be
    /// written, the mesh stays in the queue.
    pub(crate) fn set_aside(&self, original: &Original) -> Option<PathBuf> {
        let Some(folder) = self.folder.as_ref().filter(|_| !original.is_disposable) else {
            self.remove(original);
            return None;
        };
        match move_to_refused(folder, original) {
            Ok(file) => {
                self.remove(original);
                file
            }
            Err(error) => {
                tracing::warn!(task.id = original.task, "cannot set a source mesh aside: {error:#}");
                None
            }
        }
    }
}

/// The outbox of the miner whose task IDs begin with `prefix`.
pub(crate) fn folder_of(state_folder: &StateFolder, prefix: &str) -> StateFolder {
    state_folder.subfolder("originals").subfolder(hex::encode(&sn17_app::sha256(prefix.as_bytes())[..8]))
}

impl Drop for Outbox {
    /// The disk may have space again for the meshes that are only in memory.
    fn drop(&mut self) {
        for original in self.waiting() {
            self.save(original);
        }
    }
}

/// Returns none if the mesh no longer exists.
fn move_to_refused(folder: &StateFolder, original: &Original) -> anyhow::Result<Option<PathBuf>> {
    let source = file_of(folder, original, "glb");
    if original.unsaved.is_none() && !folder.storage.exists(&source) {
        return Ok(None);
    }
    // The task's id is the network's word, and must not name a path.
    let id: String =
        original.task.chars().filter(|letter| letter.is_ascii_alphanumeric() || *letter == '-').collect();
    let refused = folder.path.join(REFUSED);
    let mut file = refused.join(format!("{id}.glb"));
    if folder.storage.exists(&file) {
        file = refused.join(format!("{id}-{}.glb", original.name));
    }
    match &original.unsaved {
        Some(glb) => folder.storage.write(&file, glb)?,
        None => folder.storage.rename(&source, &file)?,
    }
    Ok(Some(file))
}

/// Handles a file without a note: a draft is removed, and a complete mesh is set aside. A failure is retried at the next start.
fn clean_up_after_kill(folder: &StateFolder, file: &Path) {
    if file.extension().is_none_or(|ending| ending != "glb") {
        folder.storage.remove(file);
        return;
    }
    let refused = folder.path.join(REFUSED);
    let kept = refused.join(file.file_name().unwrap_or_default());
    if folder.storage.rename(file, &kept).is_ok() {
        tracing::warn!("a source mesh from an interrupted run is kept as {}", kept.display());
    }
}

fn file_of(folder: &StateFolder, original: &Original, ending: &str) -> PathBuf {
    folder.path.join(&original.name).with_extension(ending)
}

fn write_note(folder: &StateFolder, original: &Original) -> anyhow::Result<()> {
    folder.storage.write(&file_of(folder, original, "json"), &serde_json::to_vec(original)?)
}

#[cfg(test)]
mod tests;
