//! Writes files so that a crash leaves the old content or the new one.

use std::io::Write as _;
use std::path::Path;

use anyhow::Context as _;

/// Writes a file that only its owner may read. After a crash the file has either the old or the new content.
pub fn write_secret(file: &Path, bytes: &[u8]) -> anyhow::Result<()> {
    let mut options = std::fs::OpenOptions::new();
    #[cfg(unix)]
    {
        use std::os::unix::fs::OpenOptionsExt as _;
        options.mode(0o600);
    }
    replace(file, &mut options, bytes)
}

/// Writes a file that anyone may read. After a crash the file has either the old or the new content.
pub fn write_whole(file: &Path, bytes: &[u8]) -> anyhow::Result<()> {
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
    std::fs::rename(&draft, file).with_context(|| format!("cannot write {}", file.display()))?;
    // The new name must outlast a loss of power, as what is committed after it does. Not every folder can be opened for that.
    let _ = std::fs::File::open(Path::new(".").join(file).with_file_name("."))
        .and_then(|folder| folder.sync_all());
    Ok(())
}
