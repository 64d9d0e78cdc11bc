//! Files that Python packages ship, fetched once into the user's cache. They are used as they are and never handed on.

use std::fs;
use std::path::PathBuf;
use std::process::Command;

use sn17_score::runtime;

/// A file of a package such as `name==1.2.3`. Ends the test without pip or network.
pub(crate) fn file(package: &str, name: &str) -> PathBuf {
    let Some(folder) = unpacked(package) else {
        panic!("cannot run here: python3's pip cannot fetch {package}");
    };
    folder.join(name)
}

/// The folder of an unpacked package.
fn unpacked(package: &str) -> Option<PathBuf> {
    let packages = runtime::user_cache().ok()?.join("packages");
    let target = packages.join(package);
    if target.is_dir() {
        return Some(target);
    }
    fs::create_dir_all(&packages).ok()?;
    let scratch = tempfile::tempdir_in(&packages).ok()?;
    // What a package asks of Python does not matter, since nothing of it is run.
    let download =
        ["-m", "pip", "download", "--quiet", "--no-deps", "--python-version", "3.14", package, "--dest"];
    run(Command::new("python3").args(download).arg(scratch.path()))?;
    let wheel = fs::read_dir(scratch.path()).ok()?.next()?.ok()?.path();
    let unpacked = scratch.path().join("unpacked");
    run(Command::new("python3").args(["-m", "zipfile", "-e"]).arg(wheel).arg(&unpacked))?;
    // Another test may have been quicker.
    fs::rename(unpacked, &target).ok().or_else(|| target.is_dir().then_some(()))?;
    Some(target)
}

fn run(command: &mut Command) -> Option<()> {
    command.output().ok()?.status.success().then_some(())
}
