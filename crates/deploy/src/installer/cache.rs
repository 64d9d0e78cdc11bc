//! Keeps tools in the user's cache folder, where all clones find them, and within a limit.

use std::env;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use anyhow::Context;
use fs_err as fs;
use sha2::{Digest as _, Sha256};
use walkdir::WalkDir;

/// About twice what all tools take. Above it, those that were used longest ago are deleted.
const BYTES_MAX: u64 = 8_000_000_000;
/// A tool that was asked for within this time may be running, and is never deleted.
const IN_USE_FOR: Duration = Duration::from_secs(6 * 3600);
/// Tells a whole tool from one whose making was cut off. It holds the tool's size, and is written at each use.
const MARKER: &str = ".ready";

/// The folder of a tool. If there is none for this `recipe`, which is all that the tool depends on, `make` fills an empty one.
pub fn kept(
    name: &str,
    recipe: &str,
    make: impl FnOnce(&Path) -> anyhow::Result<()>,
) -> anyhow::Result<PathBuf> {
    // A relative `XDG_CACHE_HOME` does not count, by its specification.
    let named = env::var_os("XDG_CACHE_HOME").map(PathBuf::from).filter(|named| named.is_absolute());
    let shared =
        named.or_else(|| Some(env::home_dir()?.join(".cache"))).map(|cache| cache.join("sn17/tools"));
    let shared =
        shared.filter(|tools| fs::create_dir_all(tools).is_ok() && tempfile::tempfile_in(tools).is_ok());
    // Without a home folder: in cargo's `target`, or in the unpacked archive.
    let beside = || Some(env::current_exe().ok()?.parent()?.with_file_name("tools"));
    let tools = shared.or_else(beside).context("there is no cache folder: set XDG_CACHE_HOME")?;
    kept_in(&tools, name, recipe, make)
}

fn kept_in(
    tools: &Path,
    name: &str,
    recipe: &str,
    make: impl FnOnce(&Path) -> anyhow::Result<()>,
) -> anyhow::Result<PathBuf> {
    let folder = tools.join(format!("{name}-{}", hex::encode(&Sha256::digest(recipe)[..6])));
    fs::create_dir_all(tools)?;
    // Whoever comes second, also from another clone, finds what the first one has made.
    let lock = fs::File::create(tools.join(format!("{name}.lock")))?;
    lock.file().lock()?;
    let marker = folder.join(MARKER);
    if let Ok(bytes) = fs::read(&marker) {
        fs::write(marker, bytes)?;
        return Ok(folder);
    }
    if folder.exists() {
        fs::remove_dir_all(&folder)?;
    }
    fs::create_dir(&folder)?;
    make(&folder)?;
    let files = WalkDir::new(&folder).into_iter().flatten().filter_map(|entry| entry.metadata().ok());
    fs::write(marker, files.map(|file| file.len()).sum::<u64>().to_string())?;
    trim(tools, BYTES_MAX, SystemTime::now() - IN_USE_FOR)?;
    Ok(folder)
}

/// Deletes tools that were last used before `since`, the oldest first, until the rest fits.
fn trim(tools: &Path, bytes_max: u64, since: SystemTime) -> anyhow::Result<()> {
    let whole = |folder: PathBuf| {
        let marker = folder.join(MARKER);
        let bytes: u64 = fs::read_to_string(&marker).ok()?.parse().ok()?;
        Some((marker.metadata().ok()?.modified().ok()?, bytes, folder))
    };
    let mut all: Vec<_> = fs::read_dir(tools)?.flatten().filter_map(|entry| whole(entry.path())).collect();
    all.sort();
    let mut total: u64 = all.iter().map(|(_, bytes, _)| bytes).sum();
    for (used, bytes, folder) in all {
        // The marker goes first, so that what is half deleted is made anew.
        if total > bytes_max && used < since && fs::remove_file(folder.join(MARKER)).is_ok() {
            fs::remove_dir_all(folder)?;
            total -= bytes;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_tool_is_made_once_for_each_recipe_and_again_after_a_failure() {
        let tools = tempfile::tempdir().unwrap();
        let get = |recipe: &str, text: &'static str| {
            let folder = kept_in(tools.path(), "tool", recipe, |folder| {
                anyhow::ensure!(fs::read_dir(folder)?.next().is_none(), "the folder is not empty");
                fs::write(folder.join("file"), text)?;
                anyhow::ensure!(text != "fails");
                Ok(())
            });
            fs::read_to_string(folder.ok()?.join("file")).ok()
        };
        assert_eq!(get("1", "fails"), None);
        assert_eq!(get("1", "first").as_deref(), Some("first"));
        assert_eq!(get("1", "second").as_deref(), Some("first"));
        assert_eq!(get("2", "third").as_deref(), Some("third"));
    }

    #[test]
    fn above_the_limit_the_oldest_tools_go_unless_they_may_be_running() {
        let (tools, now) = (tempfile::tempdir().unwrap(), SystemTime::now());
        let ago = |hours: u64| now - Duration::from_secs(hours * 3600);
        let folders = [30, 20, 10, 1].map(|hours| {
            let folder = kept_in(tools.path(), "tool", &hours.to_string(), |_| Ok(())).unwrap();
            fs::write(folder.join(MARKER), "100").unwrap();
            std::fs::File::open(folder.join(MARKER)).unwrap().set_modified(ago(hours)).unwrap();
            folder
        });
        let left = |bytes_max| {
            trim(tools.path(), bytes_max, ago(6)).unwrap();
            folders.each_ref().map(|folder| folder.exists())
        };
        assert_eq!(left(400), [true; 4]);
        assert_eq!(left(299), [false, false, true, true]);
        assert_eq!(left(0), [false, false, false, true]);
    }
}
