//! Files that another one names and that lie beside it, such as the pictures of an unpacked SOG.

use std::fs::File;
use std::io::Read as _;
use std::path::{Component, Path};

use anyhow::{Context as _, ensure};

/// Reads a file by the name that another file in `folder` has for it. `None` stands for a file without a folder, such as an
/// answer of a generator.
pub(super) fn read(folder: Option<&Path>, name: &str, bytes_max: u64) -> anyhow::Result<Vec<u8>> {
    check_name(name)?;
    let Some(folder) = folder else {
        anyhow::bail!(
            "it needs the file `{}` beside it: give one file with everything in it",
            name.escape_debug()
        );
    };
    let (path, mut bytes) = (folder.join(name), Vec::new());
    File::open(&path)
        .and_then(|file| file.take(bytes_max.saturating_add(1)).read_to_end(&mut bytes))
        .with_context(|| format!("cannot read {}", path.display()))?;
    ensure!(bytes.len() as u64 <= bytes_max, "{} has more than {bytes_max} bytes", path.display());
    Ok(bytes)
}

/// Fails for a URL, and for a path that leads out of the folder.
pub(super) fn check_name(name: &str) -> anyhow::Result<()> {
    let is_inside =
        Path::new(name).components().all(|part| matches!(part, Component::Normal(_) | Component::CurDir));
    // The query of a URL may hold a secret.
    let shown = name.split('?').next().unwrap_or_default().escape_debug();
    ensure!(
        !name.contains("://"),
        "it names a URL, which is not fetched: `{shown}`; embed that file, or put it beside it"
    );
    ensure!(
        is_inside && !name.is_empty(),
        "it names a file outside of its folder: `{shown}`; embed that file, or put it beside it"
    );
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_lead_no_further_than_the_folder() {
        let folder = tempfile::tempdir().unwrap();
        std::fs::create_dir(folder.path().join("in")).unwrap();
        std::fs::write(folder.path().join("in/a.webp"), "12").unwrap();
        assert_eq!(read(Some(folder.path()), "in/a.webp", 2).unwrap(), b"12");
        let inside = folder.path().join("in");
        for (folder, name, bytes_max, words) in [
            (Some(folder.path()), "in/a.webp", 1, "has more than 1 bytes"),
            (Some(&inside), "b.webp", 9, "cannot read"),
            (Some(&inside), "../in/a.webp", 9, "outside of its folder"),
            (Some(&inside), "/etc/hostname", 9, "outside of its folder"),
            (None, "a.webp", 9, "needs the file `a.webp` beside it"),
        ] {
            let said = read(folder, name, bytes_max).unwrap_err().to_string();
            assert!(said.contains(words), "{said}");
        }
    }
}
