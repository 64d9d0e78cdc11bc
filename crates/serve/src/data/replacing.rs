//! What a restore needs to know about the network that it replaces.

use std::time::{Duration, UNIX_EPOCH};

use sn17_core::UnixMs;
use sn17_program::whole_file::write_secret;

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

    /// Takes the admin key and the metagraph from a later state of this network, because both grant access. Ignores a file that
    /// was last written before `since`. Returns the names of the files that have changed.
    pub fn take_access_files(&self, later: &Self, since: UnixMs) -> anyhow::Result<Vec<&'static str>> {
        let has_metagraph = later.has(METAGRAPH) && metagraph::read(&later.metagraph()).is_ok();
        let mut changed = Vec::new();
        for (name, is_usable) in [(ADMIN_KEY, later.admin_key().is_ok()), (METAGRAPH, has_metagraph)] {
            let own = self.root.join(name);
            if is_usable
                && later.root.join(name).metadata()?.modified()?
                    >= UNIX_EPOCH + Duration::from_millis(since.0)
                && let content = std::fs::read(later.root.join(name))?
                && !std::fs::read(&own).is_ok_and(|own| own.trim_ascii() == content.trim_ascii())
            {
                write_secret(&own, &content)?;
                changed.push(name);
            }
        }
        if changed.contains(&ADMIN_KEY) {
            self.note_start()?;
        }
        Ok(changed)
    }

    /// Whether the folder has all of its policy. Earlier releases saved only the kind.
    pub fn has_saved_policy(&self) -> bool {
        self.has(SAVED_POLICY)
    }
}
