//! What a restore needs to know about the network that it replaces.

use sn17_core::state::Neuron;
use sn17_program::host;
use sn17_program::whole_file::{write_secret, write_whole};
use sn17_wire::metagraph::Metagraph;

use super::kind::UPGRADE;
use super::{
    ADMIN_KEY, COPIED, DataFolder, LEDGER, METAGRAPH, RUNNING, SAVED_POLICY, SECRET_HASH, TRUSTED_TIME,
};
use crate::metagraph;

/// How the name of a subfolder begins to which a restore has moved the earlier network.
pub const REPLACED: &str = "before-restore-";

impl DataFolder {
    /// Whether an entry of a data folder belongs to its network. The operator may keep other files there.
    pub fn is_network_file(name: &str) -> bool {
        COPIED.contains(&name)
            || [LEDGER, UPGRADE, RUNNING, TRUSTED_TIME].contains(&name)
            || name.starts_with("ledger-format-")
    }

    /// Whether this folder has the API keys' secret of `backup`. One of the secret's two files may be damaged.
    pub fn is_network_of(&self, backup: &Self) -> bool {
        backup.read_key_secret().is_ok_and(|secret| {
            self.read_key_secret().is_ok_and(|own| own == secret)
                || self.read(SECRET_HASH).is_ok_and(|hash| hash == hex::encode(sn17_app::sha256(&secret)))
        })
    }

    /// Grants only the access that both this folder and `other` grant through their admin keys and metagraphs. Returns lines for
    /// the operator.
    ///
    /// Nothing shows which of two files is newer: `mv` and `rsync` keep a file's time, and a stale copy of a data folder may have
    /// run later than the backup.
    pub fn keep_common_access(&self, other: &Self) -> anyhow::Result<Vec<String>> {
        let key_note = match other.admin_key() {
            key if other.is_linked(ADMIN_KEY) => self.take(other, ADMIN_KEY, key)?,
            Ok(key) if self.admin_key().is_ok_and(|own| own == key) => None,
            Ok(_) | Err(_) => Some(self.renew_admin_key()?),
        };
        let metagraph_note = match (self.neurons(), other.neurons()) {
            (_, neurons) if other.is_linked(METAGRAPH) => self.take(other, METAGRAPH, neurons)?,
            (Ok(own), Ok(others)) => self.keep_common_neurons(own, &others)?,
            (Ok(_), Err(_)) | (Err(_), Ok(_)) => Some(unchecked_metagraph()),
            (Err(_), Err(_)) => None,
        };
        Ok(key_note.into_iter().chain(metagraph_note).collect())
    }

    /// A restore leaves such a link in place, because its target is kept up to date elsewhere.
    fn is_linked(&self, name: &str) -> bool {
        self.root.join(name).is_symlink() && self.root.join(name).exists()
    }

    fn neurons(&self) -> anyhow::Result<Vec<Neuron>> {
        metagraph::read(&self.metagraph())
    }

    /// Copies a file that differs, unless parsing it has failed.
    fn take<T>(&self, from: &Self, name: &str, parsed: anyhow::Result<T>) -> anyhow::Result<Option<String>> {
        if parsed.is_err() {
            return Ok(None);
        }
        let (own, content) = (self.root.join(name), std::fs::read(from.root.join(name))?);
        if std::fs::read(&own).is_ok_and(|own| own.trim_ascii() == content.trim_ascii()) {
            return Ok(None);
        }
        write_secret(&own, &content)?;
        if name == ADMIN_KEY {
            self.note_start()?;
        }
        Ok(Some(format!("{name} stays a symbolic link, although its target differs from the backup's file")))
    }

    fn renew_admin_key(&self) -> anyhow::Result<String> {
        write_secret(&self.root.join(ADMIN_KEY), hex::encode(host::random_secret()).as_bytes())?;
        self.note_start()?;
        Ok(format!(
            "{ADMIN_KEY} has a new key, because the replaced network lacks the backup's key, which may have been revoked: give the \
             new key to the programs that need it"
        ))
    }

    fn keep_common_neurons(&self, mut own: Vec<Neuron>, others: &[Neuron]) -> anyhow::Result<Option<String>> {
        if own == others {
            return Ok(None);
        }
        let count = own.len();
        own.retain(|neuron| others.iter().any(|other| other.hotkey == neuron.hotkey));
        if own.len() < count {
            write_whole(&self.metagraph(), &serde_json::to_vec_pretty(&Metagraph::of(&own))?)?;
        }
        let left_out = count + others.len() - 2 * own.len();
        Ok(Some(format!(
            "{METAGRAPH} has the backup's uids and stakes, and only the hotkeys that the replaced network registers too \
             ({left_out} left out): replace the file with the current metagraph"
        )))
    }

    /// Whether the folder has all of its policy. A folder may have only the policy's kind.
    pub fn has_saved_policy(&self) -> bool {
        self.has(SAVED_POLICY)
    }
}

fn unchecked_metagraph() -> String {
    format!(
        "warning: the backup's registered miners are restored, because only one of the two networks has a readable {METAGRAPH}: \
         write the current metagraph to that file"
    )
}
