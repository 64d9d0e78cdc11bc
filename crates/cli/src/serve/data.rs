//! The data folder: everything a network on one machine keeps.

mod owner;

use std::ffi::OsString;
use std::io::{ErrorKind, Write as _};
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use clap::ValueEnum as _;
use serde::{Deserialize, Serialize};
use sn17_app::KeySecret;
use sn17_core::Hotkey;
use sn17_http::AdminKey;
use sn17_input_file::{TextFile, WRITTEN_BYTES_MAX};
use sn17_models::Choice;
use sn17_wire::{sr25519, ss58};

use super::judging::JudgeChoice;
use crate::host;
pub(crate) use owner::Leftovers;

/// The data folder and the paths in it.
#[derive(Clone, Debug)]
pub(crate) struct DataFolder {
    root: PathBuf,
}

/// Where a running `serve` can be reached, for the other commands on this machine.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Running {
    /// Base URL on the loopback interface.
    pub(crate) url: String,
    pub(crate) pid: u32,
}

impl DataFolder {
    /// Opens the folder of a network that has been started before. Creates nothing.
    pub(crate) fn open(root: &Path) -> anyhow::Result<Self> {
        let folder = Self { root: root.to_owned() };
        if folder.has_network()? {
            return Ok(folder);
        }
        let root = root.display();
        anyhow::bail!(
            "{root} holds no network: name its folder with --data, or start one with `sn17 serve --data {root}`"
        )
    }

    /// Whether a network has been started in this folder.
    pub(crate) fn has_network(&self) -> anyhow::Result<bool> {
        // An upgrade that was interrupted may have moved the store, and is finished when that is opened.
        let stores = [self.ledger(), self.root.join("ledger-upgrade-in-progress")];
        for store in stores {
            let has_files = match std::fs::read_dir(&store) {
                Ok(mut files) => files.next().is_some(),
                Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => false,
                Err(error) => return Err(error).with_context(|| format!("cannot open {}", store.display())),
            };
            if has_files {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Opens the folder for a network to start in. If it does not exist, it is created and only its owner may enter it.
    pub(crate) fn create(root: &Path) -> anyhow::Result<Self> {
        let folder = Self { root: root.to_owned() };
        if let Some(parent) = root.parent() {
            std::fs::create_dir_all(parent).with_context(|| format!("cannot create {}", parent.display()))?;
        }
        // The ledger is created as private too: an existing data folder may be open to other users.
        for private in [root, &folder.ledger()] {
            create_private(private)
                .with_context(|| format!("cannot create the data folder {}", private.display()))?;
        }
        owner::check(&folder.ledger())?;
        Ok(folder)
    }

    /// What root would leave in this folder if it opened the store. None if that is in use, or belongs to this user.
    pub(crate) fn leftovers(&self) -> anyhow::Result<Option<Leftovers>> {
        let store = self.ledger();
        if !store.exists() || sn17_store::is_in_use(&store) {
            return Ok(None);
        }
        Leftovers::expect(&self.root, &store)
    }

    /// The store's folder, which holds all state but the blobs.
    pub(crate) fn ledger(&self) -> PathBuf {
        self.root.join("ledger")
    }

    /// The folder of the blobs, such as splats and pictures.
    pub(crate) fn blobs(&self) -> PathBuf {
        self.root.join("blobs")
    }

    /// The folder of the self-signed TLS certificate and its key.
    pub(crate) fn tls(&self) -> PathBuf {
        self.root.join("tls")
    }

    /// The default file of the registered miners.
    pub(crate) fn metagraph(&self) -> PathBuf {
        self.root.join("metagraph.json")
    }

    /// The secret that API keys are hashed with, made at the first start.
    pub(crate) fn key_secret(&self) -> anyhow::Result<KeySecret> {
        let text = self.secret("api-key-secret", || hex::encode(host::random_secret()))?;
        let bytes = hex::decode(&text).ok().and_then(|bytes| bytes.try_into().ok());
        let root = self.root.display();
        let secret: [u8; 32] =
            bytes.with_context(|| format!("{root}/api-key-secret is not 64 hex digits"))?;
        let hash = hex::encode(sn17_app::sha256(&secret));
        if self.secret("api-key-secret-hash", || hash.clone())? != hash {
            tracing::error!(
                "{root}/api-key-secret has changed, so that no earlier API key works: take it from a backup, or delete \
                 {root}/api-key-secret-hash if that was meant"
            );
        }
        Ok(KeySecret(secret))
    }

    /// The secret of the admin routes, made at the first start.
    pub(crate) fn admin_key(&self) -> anyhow::Result<String> {
        let key = self.secret("admin-key", || hex::encode(host::random_secret()))?;
        let is_long_enough = AdminKey::new(key.as_str()).is_some();
        anyhow::ensure!(is_long_enough, "{}/admin-key is too short", self.root.display());
        Ok(key)
    }

    /// The validator hotkey if the operator names none: made at the first start, for trying things out.
    pub(crate) fn own_validator(&self) -> anyhow::Result<Hotkey> {
        let make = || ss58::encode(&sr25519::Keypair::from_mini_secret(&host::random_secret()).hotkey());
        let text = self.secret("validator-hotkey", make)?;
        ss58::decode(&text)
            .with_context(|| format!("{}/validator-hotkey is not an ss58 address", self.root.display()))
    }

    /// Writes a note of where this process listens.
    pub(crate) fn note_running(&self, running: &Running) -> anyhow::Result<()> {
        let text = serde_json::to_string_pretty(running)?;
        write_secret(&self.running_file(), text.as_bytes())
    }

    /// The note of where the process that uses this folder listens. After a crash the note is out of date, and an
    /// unrelated process may answer at that URL: trust it only while the store is in use.
    pub(crate) fn running(&self) -> Option<Running> {
        TextFile::read(&self.running_file(), WRITTEN_BYTES_MAX).ok()?.json().ok()
    }

    /// Removes the note. Only the process that has the store open may call this.
    pub(crate) fn forget_running(&self) {
        if let Err(error) = std::fs::remove_file(self.running_file())
            && error.kind() != ErrorKind::NotFound
        {
            tracing::warn!(%error, "cannot remove {}", self.running_file().display());
        }
    }

    /// The models that this network's miners were scored by so far, as `--models` names them.
    pub(crate) fn models(&self) -> Option<Choice> {
        let text = TextFile::read(&self.models_file(), WRITTEN_BYTES_MAX).ok()?;
        Some(text.as_str().trim()).filter(|text| !text.is_empty()).map(|text| OsString::from(text).into())
    }

    /// Notes the models that score from now on.
    pub(crate) fn note_models(&self, models: &Choice) -> anyhow::Result<()> {
        write_whole(&self.models_file(), format!("{models}\n").as_bytes())
    }

    /// Who has compared this network's results so far; none if that was never noted.
    pub(crate) fn judge(&self) -> Option<JudgeChoice> {
        let text = TextFile::read(&self.root.join("judged-by"), WRITTEN_BYTES_MAX).ok()?;
        JudgeChoice::from_str(text.as_str().trim(), true).ok()
    }

    /// Notes who compares them from now on.
    pub(crate) fn note_judge(&self, judge: JudgeChoice) -> anyhow::Result<()> {
        let name = judge.to_possible_value().context("the judge has no name")?;
        write_whole(&self.root.join("judged-by"), format!("{}\n", name.get_name()).as_bytes())
    }

    fn models_file(&self) -> PathBuf {
        self.root.join("scored-by")
    }

    /// The files that the network cannot do without, which no other output may replace.
    pub(crate) fn own_files(&self) -> [PathBuf; 8] {
        [
            "metagraph.json",
            "api-key-secret",
            "api-key-secret-hash",
            "admin-key",
            "validator-hotkey",
            "running.json",
            "scored-by",
            "judged-by",
        ]
        .map(|name| self.root.join(name))
    }

    fn running_file(&self) -> PathBuf {
        self.root.join("running.json")
    }

    fn secret(&self, name: &str, make: impl FnOnce() -> String) -> anyhow::Result<String> {
        let file = self.root.join(name);
        if !file.exists() {
            write_secret(&file, make().as_bytes())?;
        }
        Ok(TextFile::read_secret(&file)?.as_str().trim().to_owned())
    }
}

/// Writes a file that only its owner may read. After a crash the file has either the old or the new content.
pub(crate) fn write_secret(file: &Path, bytes: &[u8]) -> anyhow::Result<()> {
    let mut options = std::fs::OpenOptions::new();
    #[cfg(unix)]
    {
        use std::os::unix::fs::OpenOptionsExt as _;
        options.mode(0o600);
    }
    replace(file, &mut options, bytes)
}

/// Writes a file that anyone may read. After a crash the file has either the old or the new content.
pub(crate) fn write_whole(file: &Path, bytes: &[u8]) -> anyhow::Result<()> {
    replace(file, &mut std::fs::OpenOptions::new(), bytes)
}

fn replace(file: &Path, options: &mut std::fs::OpenOptions, bytes: &[u8]) -> anyhow::Result<()> {
    let draft = file.with_extension("new");
    let mut open = options
        .create(true)
        .truncate(true)
        .write(true)
        .open(&draft)
        .with_context(|| format!("cannot write {}", draft.display()))?;
    open.write_all(bytes)?;
    open.sync_all()?;
    std::fs::rename(&draft, file).with_context(|| format!("cannot write {}", file.display()))
}

/// Makes a folder that only its owner may enter; one that exists stays as it is.
fn create_private(folder: &Path) -> std::io::Result<()> {
    let mut builder = std::fs::DirBuilder::new();
    #[cfg(unix)]
    {
        use std::os::unix::fs::DirBuilderExt as _;
        builder.mode(0o700);
    }
    match builder.create(folder) {
        Err(_) if folder.is_dir() => Ok(()),
        created => created,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[cfg(unix)]
    #[test]
    fn only_the_owner_may_look_into_the_folder() {
        use std::os::unix::fs::PermissionsExt;

        let outside = tempfile::tempdir().unwrap();
        let mode = |path: &Path| std::fs::metadata(path).unwrap().permissions().mode() & 0o777;

        let root = outside.path().join("not/there/yet");
        let folder = DataFolder::create(&root).unwrap();
        assert_eq!((mode(&root), mode(&folder.ledger())), (0o700, 0o700));
        folder.key_secret().unwrap();
        assert_eq!(mode(&root.join("api-key-secret")), 0o600);

        let open = outside.path().join("open");
        std::fs::create_dir(&open).unwrap();
        std::fs::set_permissions(&open, PermissionsExt::from_mode(0o755)).unwrap();
        let folder = DataFolder::create(&open).unwrap();
        assert_eq!((mode(&open), mode(&folder.ledger())), (0o755, 0o700), "what was there is not changed");
    }

    #[test]
    fn a_file_in_the_way_is_named() {
        let outside = tempfile::tempdir().unwrap();
        let root = outside.path().join("file");
        std::fs::write(&root, "").unwrap();
        assert!(DataFolder::create(&root).unwrap_err().to_string().contains("file"));
        assert!(DataFolder::open(&root).unwrap_err().to_string().contains("file holds no network"));
    }

    #[test]
    fn a_folder_without_a_network_is_left_as_it_is() {
        let outside = tempfile::tempdir().unwrap();
        let root = outside.path().join("data");
        let refused = || {
            let error = DataFolder::open(&root).unwrap_err().to_string();
            assert!(
                error.contains("data holds no network") && error.contains("sn17 serve --data "),
                "{error}"
            );
        };
        refused();
        assert!(!root.exists(), "nothing is made");
        let folder = DataFolder::create(&root).unwrap();
        refused();
        std::fs::write(folder.ledger().join("version"), "").unwrap();
        DataFolder::open(&root).unwrap();
        std::fs::rename(folder.ledger(), root.join("ledger-upgrade-in-progress")).unwrap();
        DataFolder::open(&root).unwrap();
    }

    #[test]
    fn a_key_that_an_editor_has_saved_still_counts() {
        let outside = tempfile::tempdir().unwrap();
        let folder = DataFolder::create(outside.path()).unwrap();
        let key = folder.admin_key().unwrap();
        std::fs::write(outside.path().join("admin-key"), format!("\u{feff}{key}\r\n")).unwrap();
        assert_eq!(folder.admin_key().unwrap(), key);
    }

    #[test]
    fn a_note_is_read_until_it_is_forgotten() {
        let outside = tempfile::tempdir().unwrap();
        let folder = DataFolder::create(outside.path()).unwrap();
        folder.note_running(&Running { url: "http://127.0.0.1:1".to_owned(), pid: 1 }).unwrap();
        assert_eq!(folder.running().unwrap().url, "http://127.0.0.1:1");
        folder.forget_running();
        folder.forget_running();
        assert!(folder.running().is_none());
    }
}
