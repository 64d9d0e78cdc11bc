//! Programs and libraries out of Debian's packages, unpacked and not installed: that needs no rights and changes no system.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use fs_err as fs;
use walkdir::{DirEntry, WalkDir};

use crate::tools::{self, cache};

const STEP_LIMIT: Duration = Duration::from_secs(900);

/// The folder that has these packages, and those that they need and the system lacks, as they would be in `/`. They are
/// fetched if need be, and then given to `finish`.
pub(crate) fn unpacked(
    packages: &[&str],
    finish: impl FnOnce(&Path) -> anyhow::Result<()>,
) -> anyhow::Result<PathBuf> {
    // What the system lacks depends on what it has.
    let recipe = format!("{packages:?} {}", fs::read_to_string("/var/lib/dpkg/status").unwrap_or_default());
    let make = |folder: &Path| fetch(folder, packages).and_then(|()| finish(&folder.join("root")));
    Ok(cache::kept(packages[0], &recipe, make)?.join("root"))
}

/// Downloads the packages that the system lacks and unpacks them.
fn fetch(folder: &Path, wanted: &[&str]) -> anyhow::Result<()> {
    let packages = folder.join("packages");
    let lists = folder.join("lists");
    for made in [&packages, &lists.join("partial")] {
        fs::create_dir_all(made)?;
    }
    // The system's package lists first; a fresh container has none, and gets some of our own.
    let own = [
        "-o".to_owned(),
        format!("Dir::State::lists={}", lists.display()),
        "-o".to_owned(),
        format!("Dir::Cache={}", folder.join("cache").display()),
    ];
    let apt = |options: &[String], arguments: &[&str]| {
        let mut command = Command::new("apt-get");
        command.args(options).args(arguments).current_dir(&packages).env("LC_ALL", "C");
        tools::step(&format!("apt-get {}", arguments[0]), &mut command, STEP_LIMIT)
    };
    let download = |options: &[String]| {
        let plan = apt(options, &[&["install", "--simulate", "--no-install-recommends"], wanted].concat())?;
        apt(options, &[&["download", "--quiet"], &planned_names(&plan)[..]].concat())
    };
    if download(&[]).is_err() {
        apt(&own, &["update", "--quiet"])?;
        download(&own)?;
    }
    unpack(folder, &packages)
}

/// The packages that apt would install.
fn planned_names(plan: &str) -> Vec<&str> {
    plan.lines().filter_map(|line| line.strip_prefix("Inst ")?.split(' ').next()).collect()
}

fn unpack(folder: &Path, packages: &Path) -> anyhow::Result<()> {
    let root = folder.join("root");
    for entry in fs::read_dir(packages)? {
        let package = entry?.path();
        tools::step("dpkg-deb", Command::new("dpkg-deb").arg("-x").args([&package, &root]), STEP_LIMIT)?;
    }
    keep_links_within(&root)?;
    // They take as much again as what was in them.
    Ok(fs::remove_dir_all(packages)?)
}

/// Points links to `/…` at what was unpacked for that place. Java finds its settings in `/etc` by such links.
fn keep_links_within(root: &Path) -> anyhow::Result<()> {
    for link in WalkDir::new(root).into_iter().flatten().filter(DirEntry::path_is_symlink) {
        let target = fs::read_link(link.path())?;
        let within = target.strip_prefix("/").map(|path| root.join(path));
        if let Some(within) = within.ok().filter(|within| within.exists()) {
            fs::remove_file(link.path())?;
            fs::os::unix::fs::symlink(within, link.path())?;
        }
    }
    Ok(())
}

/// The file of this name somewhere below a folder.
pub(crate) fn find(folder: &Path, name: &str) -> Option<PathBuf> {
    let mut entries = WalkDir::new(folder).into_iter().flatten();
    entries.find(|entry| !entry.file_type().is_dir() && entry.file_name() == name).map(DirEntry::into_path)
}

#[cfg(test)]
mod tests {
    use std::env;

    use super::*;

    #[test]
    fn a_plan_names_what_is_to_be_installed() {
        let plan = "NOTE: This is only a simulation!\nInst libvulkan1 (1.3.239.0-1 Debian:12.1/stable [amd64])\n\
                    Inst libgbm1 [22.3.6-1] (22.3.6-2 Debian:12.1/stable [amd64])\nConf libvulkan1 (1.3.239.0-1)\n";
        assert_eq!(planned_names(plan), ["libvulkan1", "libgbm1"]);
    }

    #[test]
    fn a_package_is_fetched() {
        if env::var_os("SN17_FULL").is_none() {
            eprintln!(
                "skipped: this fetches packages; SN17_FULL=1 does it, and so does every run of the tests"
            );
            return;
        }
        let folder = tempfile::tempdir().unwrap();
        fetch(folder.path(), &["hello"]).unwrap();
        assert!(find(&folder.path().join("root"), "hello").is_some());
    }

    #[test]
    fn a_link_leads_to_what_was_unpacked_or_else_to_the_system() {
        let folder = tempfile::tempdir().unwrap();
        let path = |name: &str| folder.path().join(name);
        fs::write(path("settings"), "").unwrap();
        let links = [("own", "/settings"), ("near", "settings"), ("system", "/usr/lib")];
        for (link, target) in links {
            fs::os::unix::fs::symlink(target, path(link)).unwrap();
        }
        keep_links_within(folder.path()).unwrap();
        let targets = links.map(|(link, _)| fs::read_link(path(link)).unwrap());
        assert_eq!(targets, [path("settings"), "settings".into(), "/usr/lib".into()]);
    }

    #[test]
    fn a_file_is_found_below_a_folder() {
        let folder = tempfile::tempdir().unwrap();
        let deep = folder.path().join("usr/lib/here");
        fs::create_dir_all(&deep).unwrap();
        assert_eq!(find(folder.path(), "driver.so"), None);
        fs::write(deep.join("driver.so"), "").unwrap();
        assert_eq!(find(folder.path(), "driver.so"), Some(deep.join("driver.so")));
    }
}
