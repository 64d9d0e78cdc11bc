//! Keeps commands from writing over the files that they read.

use std::os::unix::fs::MetadataExt as _;
use std::path::{Component, Path, PathBuf};

/// Fails if `output` is one of `inputs`, whatever the names and links that lead to it.
pub fn keep_apart<'a>(output: &Path, inputs: impl IntoIterator<Item = &'a Path>) -> anyhow::Result<()> {
    for input in inputs {
        anyhow::ensure!(
            !is_same(input, output),
            "{} would be overwritten, but it is needed: write to another file",
            input.display()
        );
    }
    Ok(())
}

/// The path from the root, without links and `..`. It need not exist.
pub fn real_path(path: &Path) -> PathBuf {
    let mut real = PathBuf::new();
    for part in std::path::absolute(path).as_deref().unwrap_or(path).components() {
        if part == Component::ParentDir {
            real.pop();
        } else {
            real.push(part);
            real = real.canonicalize().unwrap_or(real);
        }
    }
    real
}

fn is_same(one: &Path, other: &Path) -> bool {
    match (std::fs::metadata(one), std::fs::metadata(other)) {
        // Terminals and pipes can be read and written.
        (Ok(one), Ok(other)) => one.is_file() && (one.dev(), one.ino()) == (other.dev(), other.ino()),
        (Err(_), Err(_)) => real_path(one) == real_path(other),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_is_known_by_any_of_its_names() {
        let folder = tempfile::tempdir().unwrap();
        let path = |name: &str| folder.path().join(name);
        std::fs::write(path("a.ply"), "ply").unwrap();
        std::fs::write(path("b.ply"), "ply").unwrap();
        std::fs::create_dir(path("in")).unwrap();
        std::fs::hard_link(path("a.ply"), path("hard.ply")).unwrap();
        std::os::unix::fs::symlink(path("a.ply"), path("soft.ply")).unwrap();
        for name in ["a.ply", "in/../a.ply", "hard.ply", "soft.ply"] {
            let error = keep_apart(&path(name), [path("b.ply").as_path(), &path("a.ply")]).unwrap_err();
            assert!(error.to_string().contains("a.ply would be overwritten"), "{error}");
        }
        for name in ["b.ply", "new.ply"] {
            keep_apart(&path(name), [path("a.ply").as_path()]).unwrap();
        }
        assert!(
            keep_apart(&path("in/../new"), [path("new").as_path()]).is_err(),
            "two outputs can collide too"
        );
        keep_apart(Path::new("/dev/null"), [Path::new("/dev/null")]).unwrap();
    }
}
