//! The note of the newest sn17 version that has written to a network's store.
//!
//! Releases with the same store format open each other's stores, but an older release ignores the newer one's rules.
//! The noted version never decreases, so the warning repeats until the operator upgrades or deletes the note.

use std::path::PathBuf;

use semver::Version;
use sn17_program::whole_file::write_whole;

use super::DataFolder;

pub(super) const WRITTEN_BY: &str = "written-by";
const OWN_VERSION: &str = env!("CARGO_PKG_VERSION");
const RISK: &str = "which may ignore or misread newer data, such as an unfinished cancellation or a cost";

impl DataFolder {
    /// Warns if a newer version has written to the store, and otherwise notes this version. The store must be open.
    pub(crate) fn note_writer(&self) {
        let file = self.writer_file();
        match self.writer() {
            Some(writer) if is_newer(&writer, OWN_VERSION) => {
                return tracing::warn!(
                    "sn17 {writer} has written to this store, and this is the older sn17 {OWN_VERSION}, {RISK}: run sn17 \
                     {writer} or later, or restore a backup from before the upgrade. To accept the risk and end this \
                     warning, delete {}",
                    file.display()
                );
            }
            Some(writer) if writer.to_string() == OWN_VERSION => return,
            None if self.has(WRITTEN_BY) => tracing::warn!(
                "{} is damaged, and names no version: check that no sn17 newer than {OWN_VERSION} has run this network",
                file.display()
            ),
            Some(_) | None => {}
        }
        // A full disk must not keep the operator from opening the store.
        if self.makes_secrets
            && let Err(error) = write_whole(&file, format!("{OWN_VERSION}\n").as_bytes())
        {
            tracing::warn!(
                "cannot write {}: {error:#}: check the disk's free space and the folder's owner",
                file.display()
            );
        }
    }

    /// The warning for a backup of a store that a newer version has written to.
    pub fn newer_backup_warning(&self) -> Option<String> {
        let writer = self.writer().filter(|writer| is_newer(writer, OWN_VERSION))?;
        Some(format!(
            "sn17 {writer} has written to the store in {}, and this is the older sn17 {OWN_VERSION}, {RISK}: restore it \
             with sn17 {writer} or later, or use a backup from before the upgrade",
            self.root.display()
        ))
    }

    /// `None` if the folder has no readable note.
    fn writer(&self) -> Option<Version> {
        self.read(WRITTEN_BY).ok()?.parse().ok()
    }

    fn writer_file(&self) -> PathBuf {
        self.root.join(WRITTEN_BY)
    }
}

fn is_newer(writer: &Version, own: &str) -> bool {
    Version::parse(own).is_ok_and(|own| *writer > own)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_are_compared_by_their_numbers() {
        assert!(is_newer(&Version::new(0, 10, 0), "0.9.0"));
        assert!(!is_newer(&Version::new(0, 9, 0), "0.10.0"));
        assert!(!is_newer(&Version::new(0, 9, 0), "0.9.0"));
    }
}
