//! A generator's state folder in a stack: small JSON files are part of the generator's record, and the others are blobs.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use anyhow::Context as _;
use bytes::Bytes;
use futures_util::TryStreamExt as _;
use sn17_app::App;
use sn17_app::ports::{BlobKey, PortErrorKind, PortResult};
use sn17_generator::{KEPT_FOLDER, StateFolder, Storage};
use sn17_teams::model::stack_generator::{FILES_FOLDER, StoredFile};

use super::lease::Lease;
use crate::outbox::REFUSED;

/// With this limit, the files of all parked jobs and waiting meshes fit into one record.
const INLINE_BYTES_MAX: usize = 4 << 10;
/// Blob stores buffer each part.
const PART_BYTES: usize = 4 << 20;

#[derive(Debug)]
struct StackFiles {
    lease: Arc<Lease>,
    /// The start of every path. Messages show the operator where a file is.
    root: PathBuf,
    /// The start of every blob's name.
    blob_folder: String,
}

pub(super) fn state_folder(lease: &Arc<Lease>, bucket: &str) -> StateFolder {
    let blob_folder = format!("{FILES_FOLDER}/{}", folder_name(&lease.name));
    let root = PathBuf::from(format!("s3://{bucket}/{blob_folder}"));
    let files = StackFiles { lease: Arc::clone(lease), root: root.clone(), blob_folder };
    StateFolder { storage: Arc::new(files), path: root }
}

/// A miner's name may have characters that a blob's name may not.
fn folder_name(name: &str) -> String {
    if name.chars().all(is_allowed_in_blob_name) {
        return name.to_owned();
    }
    format!("_{}", hex::encode(&sn17_app::sha256(name.as_bytes())[..8]))
}

const fn is_allowed_in_blob_name(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || matches!(letter, '-' | '_' | '.')
}

impl StackFiles {
    fn name_of(&self, file: &Path) -> String {
        let relative = file.strip_prefix(&self.root).unwrap_or(file).to_string_lossy();
        relative.replace(|letter| letter != '/' && !is_allowed_in_blob_name(letter), "_")
    }

    fn blob_of(&self, name: &str) -> BlobKey {
        BlobKey(format!("{}/{name}", self.blob_folder))
    }

    fn entry(&self, name: &str) -> Option<StoredFile> {
        self.lease.read(|state| state.files.get(name).cloned())
    }

    async fn store(&self, name: String, content: &[u8]) -> anyhow::Result<()> {
        let is_json =
            content.len() <= INLINE_BYTES_MAX && (name.ends_with(".job") || name.ends_with(".json"));
        let text =
            str::from_utf8(content).ok().filter(|_| is_json && !is_for_operator(&name)).map(str::to_owned);
        if text.is_none() {
            write_blob(&self.lease.app, &self.blob_of(&name), content).await?;
        }
        if !is_for_operator(&name) {
            let file = StoredFile { written: self.lease.app.now(), text };
            self.lease.update(|state| drop(state.files.insert(name, file))).await?;
        }
        Ok(())
    }

    /// The record is changed first, so that the record never names a missing blob.
    async fn delete(&self, name: &str) -> anyhow::Result<()> {
        let entry = self.entry(name);
        if entry.is_some() {
            self.lease.update(|state| drop(state.files.remove(name))).await?;
        }
        if entry.map_or_else(|| is_for_operator(name), |file| file.text.is_none()) {
            self.lease.app.ports().blobs.delete(&self.blob_of(name)).await?;
        }
        Ok(())
    }
}

/// The miner never reads these files again. They stay out of the record, which they would fill in time.
fn is_for_operator(name: &str) -> bool {
    name.split('/').any(|part| part == KEPT_FOLDER || part == REFUSED)
}

impl Storage for StackFiles {
    fn read(&self, file: &Path) -> io::Result<Vec<u8>> {
        let name = self.name_of(file);
        if let Some(text) = self.entry(&name).ok_or(io::ErrorKind::NotFound)?.text {
            return Ok(text.into_bytes());
        }
        block_on(read_blob(&self.lease.app, &self.blob_of(&name))).map_err(|error| {
            let is_missing = error.kind == PortErrorKind::NotFound;
            io::Error::new(if is_missing { io::ErrorKind::NotFound } else { io::ErrorKind::Other }, error)
        })
    }

    fn write(&self, file: &Path, content: &[u8]) -> anyhow::Result<()> {
        block_on(self.store(self.name_of(file), content))
            .with_context(|| format!("cannot write {}", file.display()))
    }

    fn remove(&self, file: &Path) {
        if let Err(error) = block_on(self.delete(&self.name_of(file))) {
            tracing::warn!("cannot remove {}: {error:#}", file.display());
        }
    }

    fn rename(&self, from: &Path, to: &Path) -> anyhow::Result<()> {
        match self.read(from) {
            // A backup may have the record's entry without its blob, and then there is nothing to keep.
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            content => self.write(to, &content?)?,
        }
        block_on(self.delete(&self.name_of(from)))
    }

    fn written_at(&self, file: &Path) -> Option<SystemTime> {
        Some(SystemTime::UNIX_EPOCH + Duration::from_millis(self.entry(&self.name_of(file))?.written.0))
    }

    fn files_in(&self, folder: &Path) -> Vec<PathBuf> {
        let start = format!("{}/", self.name_of(folder));
        let in_folder =
            |name: &String| Some(folder.join(name.strip_prefix(&start).filter(|rest| !rest.contains('/'))?));
        self.lease.read(|state| state.files.keys().filter_map(in_folder).collect())
    }

    /// Each write checks the lease instead.
    fn lock(&self, _folder: &Path) -> io::Result<Option<std::fs::File>> {
        Ok(None)
    }
}

fn block_on<T>(work: impl Future<Output = T>) -> T {
    tokio::task::block_in_place(|| tokio::runtime::Handle::current().block_on(work))
}

pub(super) async fn read_blob(app: &App, key: &BlobKey) -> PortResult<Vec<u8>> {
    let mut blob = app.ports().blobs.get(key).await?;
    let mut content = Vec::with_capacity(usize::try_from(blob.bytes).unwrap_or(0));
    while let Some(chunk) = blob.stream.try_next().await? {
        content.extend_from_slice(&chunk);
    }
    Ok(content)
}

async fn write_blob(app: &App, key: &BlobKey, content: &[u8]) -> PortResult<()> {
    let blobs = &app.ports().blobs;
    let upload = blobs.begin(key).await?;
    let written = async {
        for part in content.chunks(PART_BYTES) {
            blobs.part(&upload, Bytes::copy_from_slice(part)).await?;
        }
        blobs.finish(&upload).await
    };
    written.await.inspect_err(|_| blobs.forget(&upload))
}
