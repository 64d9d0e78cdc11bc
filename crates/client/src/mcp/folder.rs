//! The one folder in which an assistant reads and writes. Whatever it has read can steer it, so it gets no further.

use std::path::{Component, Path, PathBuf};

use anyhow::Context as _;
use sn17_program::output::check_folder;

/// The folder in the home folder for a server that is started where it would reach too much.
const OWN: &str = "sn17-objects";

/// A folder that exists, by its path without links.
#[derive(Debug)]
pub(super) struct Folder(PathBuf);

/// The folder that is named, or else the current one, unless that holds all of a user's files: desktop assistants start
/// servers in `/` or in the home folder. None if there is no home folder to go to instead.
pub(super) fn choose(named: Option<&Path>, current: Option<&Path>, home: Option<&Path>) -> Option<PathBuf> {
    let current = current.filter(|current| current.parent().is_some());
    match (named, current) {
        (Some(named), Some(current)) => Some(current.join(named)),
        (Some(named), None) if named != Path::new(".") => Some(named.to_owned()),
        (None, Some(current)) if !is_wide(current, home) => Some(current.to_owned()),
        _ => home.map(|home| home.join(OWN)),
    }
}

/// Whether a folder is an account's home folder, or above the user's. A `HOME` that is set to a folder of work is neither.
fn is_wide(folder: &Path, home: Option<&Path>) -> bool {
    let Some(home) = home.filter(|home| home.starts_with(folder)) else { return false };
    let is_among_homes =
        home.parent().is_some_and(|above| above.ends_with("home") || above.ends_with("Users"));
    folder != home || is_among_homes || home == Path::new("/root")
}

impl Folder {
    /// Makes the folder if it is missing.
    pub(super) fn open(path: Option<&Path>) -> anyhow::Result<Self> {
        let path = path.context("there is no folder for files: start `sn17 mcp` with --folder DIR")?;
        let real = std::fs::create_dir_all(path).and_then(|()| path.canonicalize());
        real.map(Self)
            .with_context(|| format!("cannot open {}; name another folder with --folder", path.display()))
    }

    pub(super) fn check_writable(&self) -> anyhow::Result<()> {
        check_folder(&self.0).context("no object could be saved: start `sn17 mcp` with another --folder")
    }

    /// Where a path leads, if that is within the folder. Its last parts need not exist.
    pub(super) fn inside(&self, path: &Path) -> anyhow::Result<PathBuf> {
        let whole = self.0.join(path);
        let real = whole.ancestors().find(|above| above.symlink_metadata().is_ok()).and_then(|there| {
            let missing = whole.strip_prefix(there).ok()?;
            let goes_down = missing.components().all(|part| matches!(part, Component::Normal(_)));
            let there = there.canonicalize().ok().filter(|real| goes_down && real.starts_with(&self.0))?;
            Some(there.iter().chain(missing).collect())
        });
        real.with_context(|| {
            format!(
                "{} is not within {}, the only folder for files; the user chooses it with --folder",
                path.display(),
                self.0.display()
            )
        })
    }

    /// The same for a file that is to be read.
    pub(super) fn existing(&self, path: &Path) -> anyhow::Result<PathBuf> {
        let file = self.inside(path)?;
        anyhow::ensure!(file.is_file(), "there is no file {} within {}", path.display(), self.0.display());
        Ok(file)
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::symlink;

    use super::*;

    #[test]
    fn the_default_is_never_the_root_or_an_accounts_home() {
        let own = Some("/home/me/sn17-objects");
        for (named, current, home, chosen) in [
            (None, "/", Some("/home/me"), own),
            (Some("."), "/", Some("/home/me"), own),
            (None, "/home", Some("/home/me"), own),
            (None, "/home/me", Some("/home/me"), own),
            (None, "/root", Some("/root"), Some("/root/sn17-objects")),
            (None, "/", None, None),
            (None, "/home/me/game", Some("/home/me"), Some("/home/me/game")),
            (None, "/tmp/game", Some("/tmp/game"), Some("/tmp/game")),
            (Some("/home/me"), "/", Some("/home/me"), Some("/home/me")),
            (Some("new"), "/home/me", Some("/home/me"), Some("/home/me/new")),
        ] {
            let found = choose(named.map(Path::new), Some(Path::new(current)), home.map(Path::new));
            assert_eq!(found, chosen.map(PathBuf::from), "{named:?} in {current}");
        }
    }

    #[test]
    fn no_path_leads_out_of_the_folder() {
        let above = tempfile::tempdir().unwrap();
        let folder = Folder::open(Some(&above.path().join("new/objects"))).unwrap();
        std::fs::create_dir(folder.0.join("old")).unwrap();
        symlink(above.path(), folder.0.join("out")).unwrap();
        symlink(above.path().join("missing"), folder.0.join("nowhere")).unwrap();
        for (path, real) in
            [("a/b/c.glb", "a/b/c.glb"), ("old/../a.glb", "a.glb"), ("out/new/objects/a.glb", "a.glb")]
        {
            assert_eq!(folder.inside(Path::new(path)).unwrap(), folder.0.join(real));
        }
        for path in [
            "../a.glb",
            "a/../../a.glb",
            "../objects-2/a.glb",
            "out/a/b.glb",
            "nowhere",
            "nowhere/a.glb",
            "/a.glb",
        ] {
            assert!(
                folder.inside(Path::new(path)).unwrap_err().to_string().contains("is not within"),
                "{path}"
            );
        }
        assert!(folder.existing(Path::new("old")).is_err());
    }
}
