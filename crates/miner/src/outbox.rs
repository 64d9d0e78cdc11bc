//! Keeps generators' own meshes until the network has confirmed them, also over a restart.

use std::fs;
use std::os::unix::fs::DirBuilderExt as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::Context as _;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use sn17_core::on_demand::paid_job::JobState;
use sn17_program::host;
use sn17_program::whole_file::write_secret;
use tokio::sync::Notify;

/// A miner takes no task while so many wait.
const WAITING_MAX: usize = 16;
/// The subfolder of the meshes that the network has not taken.
const REFUSED: &str = "refused";
const REFUSED_KEPT_FOR: Duration = Duration::from_secs(30 * 24 * 3600);

/// The meshes of one miner for one network.
pub(crate) struct Outbox {
    /// Without one they wait in memory.
    folder: Option<PathBuf>,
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
    unsaved: Option<std::sync::Arc<[u8]>>,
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
        }
    }

    pub(crate) fn announcement(&self) -> Announcement {
        Announcement { bytes: self.bytes, ticket: self.ticket.clone() }
    }
}

impl Outbox {
    /// Finds what an earlier run has left. The folder is made when it is first needed.
    pub(crate) fn open(folder: Option<PathBuf>) -> Self {
        let mut waiting = Vec::new();
        if let Some(folder) = &folder {
            let files = files_in(folder);
            let notes = files.iter().filter(|file| file.extension().is_some_and(|ending| ending == "json"));
            waiting.extend(
                notes.filter_map(|note| serde_json::from_slice::<Original>(&fs::read(note).ok()?).ok()),
            );
            // A kill has come between a mesh and its note, and so before its submission.
            let halves = files.iter().filter(|file| file.is_file() && !file.with_extension("json").exists());
            let old = files_in(&folder.join(REFUSED))
                .into_iter()
                .filter(|file| age_of(file) > Some(REFUSED_KEPT_FOR));
            halves.cloned().chain(old).for_each(|file| drop(fs::remove_file(file)));
        }
        Self { folder, waiting: Mutex::new(waiting), arrived: Notify::new() }
    }

    /// Writes a mesh and its ticket before its splat is submitted. If the disk is full, it waits in memory.
    pub(crate) fn store(&self, task: &str, glb: Vec<u8>) -> Original {
        // The network still wants a submission for the task, so an earlier one has not arrived.
        for earlier in self.waiting().iter().filter(|earlier| earlier.task == task) {
            self.remove(earlier);
        }
        let original = Original::in_memory(task, glb);
        let Some(folder) = &self.folder else { return original };
        let write = || {
            fs::DirBuilder::new()
                .recursive(true)
                .mode(0o700)
                .create(folder)
                .context("cannot make its folder")?;
            write_secret(
                &file_of(folder, &original, "glb"),
                original.unsaved.as_deref().unwrap_or_default(),
            )?;
            write_note(folder, &original)
        };
        match write() {
            Ok(()) => Original { unsaved: None, ..original },
            Err(error) => {
                tracing::warn!("a generator's own mesh would not outlast a restart: {error:#}");
                self.remove(&original);
                original
            }
        }
    }

    /// Queues a mesh for its upload, if the answer to its submission has a ticket.
    pub(crate) fn submitted(&self, original: Original, ticket: Option<String>) {
        let Some(ticket) = ticket else { return self.remove(&original) };
        let original = Original { ticket, state: JobState::Submitted, ..original };
        if let Some(folder) = self.folder.as_ref().filter(|_| original.unsaved.is_none())
            && let Err(error) = write_note(folder, &original)
        {
            // The earlier note has the same ticket, unless the network is of release 0.5.
            tracing::warn!("{error:#}");
        }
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

    pub(crate) fn read(&self, original: &Original) -> anyhow::Result<Vec<u8>> {
        if let Some(glb) = &original.unsaved {
            return Ok(glb.to_vec());
        }
        let file = file_of(self.folder.as_ref().context("it has no file")?, original, "glb");
        fs::read(&file).with_context(|| format!("cannot read {}", file.display()))
    }

    pub(crate) fn remove(&self, original: &Original) {
        self.waiting.lock().retain(|other| other.name != original.name);
        for file in self
            .folder
            .iter()
            .flat_map(|folder| ["json", "glb", "new"].map(|ending| file_of(folder, original, ending)))
        {
            // What stays is offered again at the next start, and removed then.
            let _ = fs::remove_file(file);
        }
    }

    /// Keeps a mesh that the network does not take where its operator finds it. Returns the file.
    pub(crate) fn set_aside(&self, original: &Original) -> Option<PathBuf> {
        let moved = self.folder.as_ref().and_then(|folder| {
            // The task's id is the network's word, and must not name a path.
            let id: String = original
                .task
                .chars()
                .filter(|letter| letter.is_ascii_alphanumeric() || *letter == '-')
                .collect();
            let file = folder.join(REFUSED).join(format!("{id}.glb"));
            let from = file_of(folder, original, "glb");
            let is_moved = from.exists()
                && fs::create_dir_all(folder.join(REFUSED)).is_ok()
                && fs::rename(from, &file).is_ok();
            is_moved.then_some(file)
        });
        self.remove(original);
        moved
    }
}

fn file_of(folder: &Path, original: &Original, ending: &str) -> PathBuf {
    folder.join(&original.name).with_extension(ending)
}

fn write_note(folder: &Path, original: &Original) -> anyhow::Result<()> {
    write_secret(&file_of(folder, original, "json"), &serde_json::to_vec(original)?)
}

fn files_in(folder: &Path) -> Vec<PathBuf> {
    fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path()).collect()
}

fn age_of(file: &Path) -> Option<Duration> {
    file.metadata().ok()?.modified().ok()?.elapsed().ok()
}
