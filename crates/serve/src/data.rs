//! The data folder: everything a network on one machine keeps.

mod finding;
mod inventory;
mod judge_choice;
mod kind;
mod migrate;
mod owner;
mod paid_jobs;
mod replacing;
mod small_files;
mod writer;

use std::ffi::OsString;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use clap::ValueEnum as _;
use secrecy::SecretString;
use serde::{Deserialize, Serialize};
use sn17_app::{KeySecret, PolicyKind};
use sn17_core::state::ModelSet;
use sn17_core::{Hotkey, ss58};
use sn17_environment::file::policy_file::Request;
use sn17_environment::file::{TextFile, WRITTEN_BYTES_MAX};
use sn17_http::AdminKey;
use sn17_models::{Choice, open};
use sn17_program::host;
use sn17_program::whole_file::{write_secret, write_whole};
use sn17_store::Found;
use sn17_wire::sr25519;

pub use finding::Finding;
pub use inventory::Inventory;
pub use judge_choice::JudgeChoice;
use kind::{BEGIN_ANEW, Kind};
pub use kind::{DUMP, RESTORING, inside};
pub use owner::Leftovers;
pub use paid_jobs::PaidFile;
use paid_jobs::SAVED_PAID_JOBS;
pub use replacing::REPLACED;
use small_files::STARTED_WITH;
use writer::WRITTEN_BY;

pub const LEDGER: &str = "ledger";
pub const BLOBS: &str = "blobs";
pub const ADMIN_KEY: &str = "admin-key";
const HOTKEY: &str = "validator-hotkey";
const JUDGED_BY: &str = "judged-by";
pub const METAGRAPH: &str = "metagraph.json";
const OPERATOR_KEY: &str = "operator-key";
const POLICY_KIND: &str = "policy-kind";
const RUNNING: &str = "running.json";
pub const SAVED_POLICY: &str = "saved-policy";
const SCORED_BY: &str = "scored-by";
const SECRET: &str = "api-key-secret";
const SECRET_HASH: &str = "api-key-secret-hash";
pub const TLS: &str = "tls";
const TRUSTED_TIME: &str = "trusted-time";
/// What a backup has of a data folder besides the store, as far as it is there.
pub const COPIED: [&str; 15] = [
    ADMIN_KEY,
    SECRET,
    SECRET_HASH,
    JUDGED_BY,
    METAGRAPH,
    OPERATOR_KEY,
    POLICY_KIND,
    SAVED_PAID_JOBS,
    SAVED_POLICY,
    SCORED_BY,
    STARTED_WITH,
    TLS,
    HOTKEY,
    WRITTEN_BY,
    BLOBS,
];
const RUNBOOK: &str = "docs/runbooks/damaged-store.md";

/// The data folder and the paths in it.
#[derive(Clone, Debug)]
pub struct DataFolder {
    root: PathBuf,
    /// Whether a missing secret or hotkey, and the note of this version, are written.
    makes_secrets: bool,
}

/// Where a running `serve` can be reached, for the other commands on this machine.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Running {
    /// Base URL on the loopback interface.
    pub url: String,
    pub pid: u32,
}

impl DataFolder {
    /// The paths in a folder, whatever it holds.
    pub fn at(root: &Path) -> Self {
        Self { root: root.to_owned(), makes_secrets: true }
    }

    /// The same folder, in which what is missing stays so.
    pub fn making_nothing(self) -> Self {
        Self { makes_secrets: false, ..self }
    }

    /// Opens the folder of a network that has been started before. Creates nothing.
    pub fn open(root: &Path) -> anyhow::Result<Self> {
        let (kind, shown) = (Kind::of(root)?, root.display());
        match kind {
            Kind::Network => Ok(Self::at(root)),
            Kind::Free => anyhow::bail!(
                "{shown} contains no network: pass the network's folder with --data, or start one with `sn17 serve --data {shown}`"
            ),
            Kind::File | Kind::Other(_) => {
                anyhow::bail!("{shown} contains no network: pass the network's folder with --data")
            }
            Kind::Backup | Kind::HalfRestored | Kind::WithoutStore(_) => {
                Err(anyhow::Error::msg(kind.refusal(root).unwrap_or_default()))
            }
        }
    }

    /// Fails if a folder that other files are to be written to is a network's or a backup.
    pub fn keep_out_of(root: &Path) -> anyhow::Result<()> {
        let what = match Kind::of(root)? {
            Kind::Free | Kind::Other(_) => return Ok(()),
            Kind::File => "a file",
            Kind::Backup => "a backup",
            Kind::Network | Kind::HalfRestored | Kind::WithoutStore(_) => "the data folder of a network",
        };
        anyhow::bail!("{} is {what}: choose another folder", root.display())
    }

    /// Whether a network has committed anything in this folder.
    pub(crate) fn has_network(&self) -> bool {
        let stores = [self.ledger(), self.root.join("ledger-upgrade-in-progress")];
        stores.iter().any(|store| sn17_store::found_in(store) == Found::Used)
    }

    /// Opens the folder for a network to start in. If it does not exist, it is created and only its owner may enter it. One that
    /// is something else is refused as it is.
    pub fn create(root: &Path) -> anyhow::Result<Self> {
        let (folder, kind) = (Self::at(root), Kind::of(root)?);
        let is_meant = matches!(kind, Kind::WithoutStore(_) | Kind::Other(_)) && folder.has(BEGIN_ANEW);
        if let Some(refusal) = kind.refusal(root).filter(|_| !is_meant) {
            anyhow::bail!(refusal);
        }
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

    /// Takes back the operator's leave to begin anew, now that there is a store.
    pub(crate) fn has_begun(&self) -> anyhow::Result<()> {
        let file = self.root.join(BEGIN_ANEW);
        let removed = if self.has(BEGIN_ANEW) { std::fs::remove_file(&file) } else { Ok(()) };
        removed.with_context(|| format!("cannot remove {}", file.display()))
    }

    /// What root would leave in this folder if it opened the store. None if that is in use, or belongs to this user.
    pub fn leftovers(&self) -> anyhow::Result<Option<Leftovers>> {
        let store = self.ledger();
        if !store.exists() || sn17_store::is_in_use(&store) {
            return Ok(None);
        }
        Leftovers::expect(&self.root, &store)
    }

    /// The store's folder, which holds all state but the blobs.
    pub fn ledger(&self) -> PathBuf {
        self.root.join(LEDGER)
    }

    /// The folder of the blobs, such as splats and pictures.
    pub(crate) fn blobs(&self) -> PathBuf {
        self.root.join(BLOBS)
    }

    /// The folder of the self-signed TLS certificate and its key.
    pub(crate) fn tls(&self) -> PathBuf {
        self.root.join(TLS)
    }

    /// The default file of the registered miners.
    pub fn metagraph(&self) -> PathBuf {
        self.root.join(METAGRAPH)
    }

    /// The secret that API keys are hashed with. It is made only for a network that has never had one.
    pub(crate) fn key_secret(&self, has_api_keys: bool) -> anyhow::Result<KeySecret> {
        if !has_api_keys && !self.has(SECRET_HASH) {
            self.secret(SECRET, || hex::encode(host::random_secret()))?;
        }
        let secret = self.read_key_secret()?;
        let hash = hex::encode(sn17_app::sha256(&secret));
        if self.secret(SECRET_HASH, || hash.clone())? != hash {
            tracing::error!("{}", self.changed_secret());
        }
        Ok(KeySecret::new(secret))
    }

    /// The key of one of the operator's own miners. It follows from the folder's secret, so a backup has it too.
    pub fn miner_keypair(&self, seed: &[u8; 32]) -> anyhow::Result<sr25519::Keypair> {
        let material = [&b"sn17 own miner"[..], seed, &self.read_key_secret()?].concat();
        Ok(sr25519::Keypair::from_mini_secret(&sn17_app::sha256(&material)))
    }

    /// The operator's API key, if it is one that does not follow from the folder's secret. It may have been revoked.
    pub fn operator_key(&self) -> anyhow::Result<Option<String>> {
        self.has(OPERATOR_KEY).then(|| self.read(OPERATOR_KEY)).transpose()
    }

    /// Keeps such a key where backups find it.
    pub fn keep_operator_key(&self, key: &str) -> anyhow::Result<()> {
        write_secret(&self.root.join(OPERATOR_KEY), key.as_bytes())
    }

    /// The secret of the admin routes, for a start.
    pub fn admin_key_or_new(&self) -> anyhow::Result<SecretString> {
        self.secret(ADMIN_KEY, || hex::encode(host::random_secret()))?;
        self.admin_key().map(SecretString::from)
    }

    /// The secret of the admin routes. A network that runs would not know a new one.
    pub fn admin_key(&self) -> anyhow::Result<String> {
        let key = self.read(ADMIN_KEY)?;
        let is_long_enough = AdminKey::new(key.as_str()).is_some();
        anyhow::ensure!(is_long_enough, "{}/{ADMIN_KEY} is too short", self.root.display());
        Ok(key)
    }

    /// The validator hotkey if the operator names none: made at the first start, for trying things out.
    pub(crate) fn own_validator(&self) -> anyhow::Result<Hotkey> {
        let make = || ss58::encode(&sr25519::Keypair::from_mini_secret(&host::random_secret()).hotkey());
        let text = self.secret(HOTKEY, make)?;
        ss58::decode(&text)
            .with_context(|| format!("{}/{HOTKEY} is not an SS58 address", self.root.display()))
    }

    /// Writes a note of where this process listens.
    pub fn note_running(&self, running: &Running) -> anyhow::Result<()> {
        let text = serde_json::to_string_pretty(running)?;
        write_secret(&self.running_file(), text.as_bytes())
    }

    /// The note of where the process that uses this folder listens. After a crash the note is out of date, and an
    /// unrelated process may answer at that URL: trust it only while the store is in use.
    pub fn running(&self) -> Option<Running> {
        TextFile::read(&self.running_file(), WRITTEN_BYTES_MAX).ok()?.json().ok()
    }

    /// Removes the note. Only the process that has the store open may call this.
    pub fn forget_running(&self) {
        if let Err(error) = std::fs::remove_file(self.running_file())
            && error.kind() != ErrorKind::NotFound
        {
            tracing::warn!(%error, "cannot remove {}", self.running_file().display());
        }
    }

    /// The models that this network's miners were scored by so far, as `--models` names them; none if that was never noted.
    /// A retired version counts as the open set.
    pub(crate) fn models(&self) -> anyhow::Result<Option<Choice>> {
        if !self.has(SCORED_BY) {
            return Ok(None);
        }
        let text = self.read(SCORED_BY)?;
        let is_name = !text.is_empty() && !text.contains(char::is_control);
        anyhow::ensure!(is_name, "{} is damaged, and names no models", self.models_file().display());
        let is_retired = migrate::retired_models(&text).is_some();
        Ok(Some(if is_retired { Choice::Set(ModelSet::Open) } else { OsString::from(text).into() }))
    }

    /// The retired version of the open set that the note names, until other models have scored.
    pub(crate) fn retired_models(&self) -> Option<&'static str> {
        migrate::retired_models(&self.read(SCORED_BY).ok()?)
    }

    /// Notes the models that score from now on, the open set by its version.
    pub(crate) fn note_models(&self, models: &Choice) -> anyhow::Result<()> {
        let is_open = *models == Choice::Set(ModelSet::Open);
        let models = if is_open { open::VERSION.to_owned() } else { models.to_string() };
        write_whole(&self.models_file(), format!("{models}\n").as_bytes())
    }

    /// Who has compared this network's results so far; none if that was never noted.
    pub(crate) fn judge(&self) -> anyhow::Result<Option<JudgeChoice>> {
        let file = self.root.join(JUDGED_BY);
        if !self.has(JUDGED_BY) {
            // Every version that notes the models notes the judge before.
            anyhow::ensure!(!self.has(SCORED_BY), "{} is missing", file.display());
            return Ok(None);
        }
        let judge = JudgeChoice::from_str(&self.read(JUDGED_BY)?, true).ok();
        judge.map(Some).with_context(|| format!("{} is damaged, and names no judge", file.display()))
    }

    /// Notes who compares them from now on.
    pub(crate) fn note_judge(&self, judge: JudgeChoice) -> anyhow::Result<()> {
        let name = judge.to_possible_value().context("the judge has no name")?;
        write_whole(&self.root.join(JUDGED_BY), format!("{}\n", name.get_name()).as_bytes())
    }

    /// The policy of the last start. A folder may have only the policy's kind, or no note of it at all.
    pub fn policy(&self) -> anyhow::Result<Option<Request>> {
        let file = self.root.join(SAVED_POLICY);
        if self.has(SAVED_POLICY) {
            return Request::read_saved(&file)
                .with_context(|| format!("{} is damaged", file.display()))
                .map(Some);
        }
        anyhow::ensure!(!self.was_started_with(SAVED_POLICY), "{} is missing", file.display());
        if !self.has(POLICY_KIND) {
            return Ok(None);
        }
        let kind = PolicyKind::named(&self.read(POLICY_KIND)?).with_context(|| {
            format!("{} is damaged, and names no kind of policy", self.root.join(POLICY_KIND).display())
        })?;
        Ok(Some(Request::built_in(kind == PolicyKind::OnDemand)))
    }

    /// Saves the policy that holds until another is named.
    pub fn save_policy(&self, policy: &Request) -> anyhow::Result<()> {
        write_whole(&self.root.join(SAVED_POLICY), format!("{}\n", policy.text).as_bytes())?;
        // If it stays, it is ignored.
        let _ = std::fs::remove_file(self.root.join(POLICY_KIND));
        Ok(())
    }

    pub(crate) fn models_file(&self) -> PathBuf {
        self.root.join(SCORED_BY)
    }

    /// What the last run has saved about the clock. A backup omits it, so a restored network trusts the clock.
    pub(crate) fn trusted_time(&self) -> Option<String> {
        self.read(TRUSTED_TIME).ok()
    }

    pub(crate) fn trusted_time_file(&self) -> PathBuf {
        self.root.join(TRUSTED_TIME)
    }

    /// The files that the network cannot do without, which no other output may replace.
    pub fn own_files(&self) -> Vec<PathBuf> {
        let small = COPIED.into_iter().chain([RUNNING]).map(|name| self.root.join(name));
        small.chain(inside(&self.tls())).chain(inside(&self.ledger())).collect()
    }

    fn running_file(&self) -> PathBuf {
        self.root.join(RUNNING)
    }

    /// A link that leads nowhere counts, and so is not replaced.
    fn has(&self, name: &str) -> bool {
        self.root.join(name).symlink_metadata().is_ok()
    }

    fn read(&self, name: &str) -> anyhow::Result<String> {
        Ok(TextFile::read_secret(&self.root.join(name))?.as_str().trim().to_owned())
    }

    fn secret(&self, name: &str, make: impl FnOnce() -> String) -> anyhow::Result<String> {
        if self.has(name) {
            return self.read(name);
        }
        let made = make();
        if self.makes_secrets {
            write_secret(&self.root.join(name), made.as_bytes())?;
        }
        Ok(made)
    }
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
    use secrecy::ExposeSecret as _;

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
        folder.key_secret(false).unwrap();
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
        assert!(DataFolder::open(&root).unwrap_err().to_string().contains("file contains no network"));
    }

    #[test]
    fn a_folder_without_a_network_is_left_as_it_is() {
        let outside = tempfile::tempdir().unwrap();
        let root = outside.path().join("data");
        let refused = || {
            let error = DataFolder::open(&root).unwrap_err().to_string();
            assert!(
                error.contains("data contains no network") && error.contains("sn17 serve --data "),
                "{error}"
            );
        };
        refused();
        assert!(!root.exists(), "nothing is made");
        let folder = DataFolder::create(&root).unwrap();
        refused();
        std::fs::write(folder.ledger().join("1.jnl"), "").unwrap();
        DataFolder::open(&root).unwrap();
        std::fs::rename(folder.ledger(), root.join("ledger-upgrade-in-progress")).unwrap();
        DataFolder::open(&root).unwrap();
    }

    #[test]
    fn a_key_that_an_editor_has_saved_still_counts() {
        let outside = tempfile::tempdir().unwrap();
        let folder = DataFolder::create(outside.path()).unwrap();
        let key = folder.admin_key_or_new().unwrap().expose_secret().to_owned();
        std::fs::write(outside.path().join("admin-key"), format!("\u{feff}{key}\r\n")).unwrap();
        assert_eq!(folder.admin_key().unwrap(), key);
    }

    #[test]
    fn a_network_with_api_keys_gets_no_new_secret() {
        let outside = tempfile::tempdir().unwrap();
        let error = DataFolder::create(outside.path()).unwrap().key_secret(true).err().unwrap().to_string();
        assert!(
            error.contains("api-key-secret is missing") && !outside.path().join(SECRET).exists(),
            "{error}"
        );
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
