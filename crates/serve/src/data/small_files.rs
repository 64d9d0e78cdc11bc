//! Checks the files of a data folder or a backup that are neither its store nor its blobs.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use anyhow::Context as _;
use sn17_models::Choice;
use sn17_program::whole_file::write_whole;

use super::{
    ADMIN_KEY, DataFolder, Finding, HOTKEY, JUDGED_BY, METAGRAPH, POLICY_KIND, RUNBOOK, SAVED_POLICY,
    SCORED_BY, SECRET, SECRET_HASH,
};
use crate::{metagraph, tls};

/// The checksums of the files that the network was last started with, by which one is missed.
pub(crate) const STARTED_WITH: &str = "started-with";
const TLS: [&str; 2] = ["tls/certificate.pem", "tls/key.pem"];
/// The files in that note. The API keys' secret has a hash of its own, which outlasts a start.
const NOTED: [&str; 8] = [ADMIN_KEY, JUDGED_BY, METAGRAPH, SAVED_POLICY, SCORED_BY, TLS[0], TLS[1], HOTKEY];

impl DataFolder {
    /// Fails unless the API keys' secret is there and is the one that its hash was made of.
    pub fn check_key_secret(&self) -> anyhow::Result<()> {
        let hash = hex::encode(sn17_app::sha256(&self.read_key_secret()?));
        // A valid folder may lack this file.
        let is_changed = self.has(SECRET_HASH) && self.read(SECRET_HASH)? != hash;
        anyhow::ensure!(!is_changed, self.changed_secret());
        Ok(())
    }

    /// Notes the files as they are now.
    pub(crate) fn note_start(&self) -> anyhow::Result<()> {
        let line = |name: &&str| Some(format!("{}  {name}\n", checksum(&self.root.join(name))?));
        write_whole(
            &self.root.join(STARTED_WITH),
            NOTED.iter().filter_map(line).collect::<String>().as_bytes(),
        )
    }

    pub(super) fn was_started_with(&self, name: &str) -> bool {
        let note = fs::read_to_string(self.root.join(STARTED_WITH)).unwrap_or_default();
        note.lines().any(|line| line.split_once("  ").is_some_and(|(_, noted)| noted == name))
    }

    /// The files that are gone or have changed since the last start. Of a folder without that note it is not known which it had.
    pub fn changes(&self) -> Vec<Finding> {
        let note = fs::read_to_string(self.root.join(STARTED_WITH)).ok();
        let lines = note.iter().flat_map(|note| note.lines());
        let noted: BTreeMap<&str, &str> =
            lines.filter_map(|line| line.split_once("  ")).map(|(sum, name)| (name, sum)).collect();
        let change = |name: &'static str| match (noted.get(name), checksum(&self.root.join(name))) {
            (Some(_), None) => Some(self.finding(name, "is missing, though the last start had it", true)),
            // The registered miners are meant to change.
            (Some(then), Some(now)) if *then != now && name != METAGRAPH => {
                Some(self.finding(name, "has changed since the last start", false))
            }
            (None, None) if note.is_none() && [ADMIN_KEY, HOTKEY, TLS[0], TLS[1]].contains(&name) => {
                Some(self.finding(
                    name,
                    "is missing: a start makes a new one, unless an option replaces it",
                    false,
                ))
            }
            _ => None,
        };
        NOTED.into_iter().filter_map(change).collect()
    }

    /// The files that are there, but that `serve` would refuse, and the notes that it would miss.
    pub fn faults(&self, has_real_scores: bool) -> Vec<Finding> {
        let [chain, key] = TLS.map(|name| self.root.join(name));
        let check = |name: &str| match name {
            ADMIN_KEY => self.admin_key().map(drop),
            HOTKEY => self.own_validator().map(drop),
            JUDGED_BY => self.judge().map(drop),
            METAGRAPH => metagraph::read(&self.metagraph()).map(drop),
            POLICY_KIND | SAVED_POLICY => self.policy().map(drop),
            SCORED_BY => self.models().map(drop),
            _ if chain.exists() && key.exists() => tls::check(&chain, &key),
            _ => Ok(()),
        };
        let fault = |name: &'static str| {
            let error = self.has(name).then(|| check(name).err())??;
            Some(Finding { file: name.into(), text: format!("{error:#}"), is_loss: true })
        };
        let mut faults: Vec<Finding> =
            NOTED.into_iter().chain([POLICY_KIND]).filter(|name| *name != TLS[1]).filter_map(fault).collect();
        if !self.has(JUDGED_BY) {
            faults.extend(self.judge().is_err().then(|| self.finding(JUDGED_BY, "is missing", true)));
        }
        match self.models() {
            Ok(None) if has_real_scores && !self.has(STARTED_WITH) => {
                faults.push(self.finding(SCORED_BY, "is missing: a start that scores needs --models", false));
            }
            // The note may have a relative path.
            Ok(Some(Choice::Folder(models))) if models.is_relative() => {
                let what = format!(
                    "names `{}`, which is neither a set of models nor an absolute path",
                    models.display()
                );
                faults.push(self.finding(SCORED_BY, &what, false));
            }
            Ok(_) | Err(_) => {}
        }
        faults
    }

    pub(super) fn read_key_secret(&self) -> anyhow::Result<[u8; 32]> {
        let file = self.root.join(SECRET);
        let advice = format!("no API key works without it. Take it from a backup, or see {RUNBOOK}");
        anyhow::ensure!(self.has(SECRET), "{} is missing, and {advice}", file.display());
        let bytes = hex::decode(self.read(SECRET)?).ok().and_then(|bytes| bytes.try_into().ok());
        bytes.with_context(|| format!("{} is not 64 hex digits, and {advice}", file.display()))
    }

    pub(super) fn changed_secret(&self) -> String {
        let root = self.root.display();
        format!(
            "{root}/{SECRET} has changed, so that no earlier API key works: take it from a backup, or delete \
             {root}/{SECRET_HASH} if that was meant or is itself damaged"
        )
    }

    fn finding(&self, name: &str, what: &str, is_loss: bool) -> Finding {
        Finding::of(&self.root, name, what, is_loss)
    }
}

fn checksum(file: &Path) -> Option<String> {
    Some(hex::encode(sn17_app::sha256(&fs::read(file).ok()?)))
}
