//! The folder that a demo writes to, `--out`: the files in it, and the network's data.

use std::path::{Path, PathBuf};

use anyhow::Context as _;
use sn17_serve::data::DataFolder;

/// The files that the client gets.
pub(super) const TEXT_RESULT: &str = "text-result.spz";
pub(super) const IMAGE_RESULT: &str = "image-result.spz";
/// The text's result from all sides.
pub(super) const SHEET: &str = "contact-sheet.png";
pub(super) const DUEL_PICTURE: &str = "duel.png";
/// Name of the file that marks a data folder as made by a demo, so that the next demo may remove it.
const MARKER: &str = "made-by-sn17-demo";

/// Fails if the results could not be written, before models are fetched and tasks are made.
pub(super) fn check_out(out: &Path) -> anyhow::Result<()> {
    DataFolder::keep_out_of(out)?;
    sn17_program::output::check_folder(out)?;
    let files = [TEXT_RESULT, IMAGE_RESULT, SHEET, DUEL_PICTURE].map(|name| out.join(name));
    files.iter().filter(|file| file.exists()).try_for_each(|file| sn17_program::output::check_file(file))
}

/// Makes an empty data folder, and removes that of an earlier demo. Fails if no demo has made the existing one: it may
/// belong to a real network.
pub(super) fn fresh_data(out: &Path) -> anyhow::Result<PathBuf> {
    let data = out.join("data");
    if data.exists() {
        anyhow::ensure!(
            data.join(MARKER).is_file(),
            "{} was not created by a demo, so the demo does not delete it; choose another --out",
            data.display()
        );
        anyhow::ensure!(
            !sn17_store::is_in_use(&DataFolder::at(&data).ledger()),
            "a network runs in {}: stop it, or choose another --out",
            data.display()
        );
        std::fs::remove_dir_all(&data).with_context(|| format!("cannot remove {}", data.display()))?;
    }
    DataFolder::create(&data)?;
    std::fs::write(data.join(MARKER), "The next `sn17 demo` removes this folder.\n")
        .with_context(|| format!("cannot write to {}", data.display()))?;
    Ok(data)
}

pub(super) fn write(file: &Path, bytes: &[u8]) -> anyhow::Result<()> {
    std::fs::write(file, bytes).with_context(|| format!("cannot write {}", file.display()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_a_demo_made_is_removed() {
        let out = tempfile::tempdir().unwrap();
        let data = fresh_data(out.path()).unwrap();
        std::fs::write(data.join("left over"), "").unwrap();
        assert_eq!(fresh_data(out.path()).unwrap(), data);
        assert!(!data.join("left over").exists(), "a demo's folder is made anew");

        std::fs::remove_file(data.join(MARKER)).unwrap();
        std::fs::write(data.join("precious"), "").unwrap();
        assert!(fresh_data(out.path()).unwrap_err().to_string().contains("not created by a demo"));
        assert!(data.join("precious").exists());
    }
}
