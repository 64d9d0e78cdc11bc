//! Debian's buildah, which builds and runs images in a chroot, with all that it keeps in one folder.

use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::Context;
use fs_err as fs;

use super::empty_folder;
use crate::report::Skipped;
use crate::tools::debian;
use crate::{process, tools};

const PACKAGES: [&str; 3] = ["buildah", "debootstrap", "patchelf"];
/// Bound on one command. A build from source takes half an hour of the processors, and only what others leave of them.
pub(super) const LIMIT: Duration = Duration::from_secs(4 * 3600);
/// How many lines of its output are shown of a build that failed.
const TAIL_LINES: usize = 40;

#[derive(Debug)]
pub(super) struct Buildah {
    folder: PathBuf,
    /// Where the packages are unpacked.
    tools: PathBuf,
}

impl Buildah {
    /// Fetches it if need be, and removes what a run that was cut off has left.
    pub(super) fn prepare(folder: &Path) -> anyhow::Result<Self> {
        if !rustix::process::geteuid().is_root() {
            return Err(Skipped("only root can build and run images in a chroot".into()).into());
        }
        let mut mount = Command::new("unshare");
        tools::step("this machine lets nobody mount", mount.args(["--mount", "true"]), LIMIT)?;
        let with = |tools: &Path| Self { folder: folder.to_owned(), tools: tools.to_owned() };
        let buildah = with(&debian::unpacked(&PACKAGES, |tools| with(tools).link_libraries())?);
        // It refuses images without a policy on signatures, and looks for one in the home folder.
        let settings = empty_folder(folder.join("home/.config/containers"))?;
        fs::write(settings.join("policy.json"), r#"{"default":[{"type":"insecureAcceptAnything"}]}"#)?;
        fs::create_dir_all(folder.join("tmp"))?;
        // The driver `vfs` works on any file system, but copies each layer whole.
        buildah.write_script("overlay")?;
        if buildah.clean().is_err() {
            buildah.write_script("vfs")?;
            buildah.clean()?;
        }
        Ok(buildah)
    }

    /// Buildah starts itself again with an empty environment, so only the file can say where unpacked libraries are.
    fn link_libraries(&self) -> anyhow::Result<()> {
        let program = self.tools.join("usr/bin/buildah");
        if !program.exists() {
            return Ok(());
        }
        let triple = format!("{}-linux-gnu", std::env::consts::ARCH);
        let libraries = ["usr/lib", "lib"].map(|folder| self.tools.join(folder).join(&triple));
        let mut patch = Command::new(self.tool("usr/bin/patchelf"));
        patch.args(["--force-rpath", "--set-rpath"]);
        patch.arg(std::env::join_paths(libraries).context("a path has a colon")?).arg(program);
        process::succeed(&mut patch, LIMIT).map(drop)
    }

    /// A file of the packages: the unpacked one, or the system's if that has the package.
    pub(super) fn tool(&self, path: &str) -> PathBuf {
        Some(self.tools.join(path)).filter(|path| path.exists()).unwrap_or_else(|| Path::new("/").join(path))
    }

    /// What runs it with its settings, for tests and for people.
    pub(super) fn script(&self) -> PathBuf {
        self.folder.join("buildah")
    }

    fn write_script(&self, driver: &str) -> anyhow::Result<()> {
        let program = self.tool("usr/bin/buildah");
        let program = program.strip_prefix(&self.folder).unwrap_or(&program).display();
        let text = format!(
            r#"#!/bin/sh
here=$(cd "$(dirname "$0")" && pwd)
program=$(cd "$here" && realpath {program})
export HOME="$here/home" TMPDIR="$here/tmp" BUILDAH_ISOLATION=chroot BUILDAH_FORMAT=docker
exec "$program" --storage-driver {driver} --root "$here/{driver}" --runroot "$here/{driver}-run" "$@"
"#
        );
        fs::write(self.script(), text)?;
        Ok(fs::set_permissions(self.script(), std::fs::Permissions::from_mode(0o755))?)
    }

    pub(super) fn folder(&self) -> &Path {
        &self.folder
    }

    /// Runs one of its commands, which must succeed; what that prints.
    pub(super) fn run(&self, arguments: &[&str]) -> anyhow::Result<String> {
        let printed = process::succeed(Command::new("sh").arg(self.script()).args(arguments), LIMIT);
        Ok(printed.with_context(|| format!("buildah {}", arguments[0]))?.trim().to_owned())
    }

    pub(super) fn has(&self, image: &str) -> bool {
        self.run(&["inspect", "--type", "image", image]).is_ok()
    }

    /// Builds an image as `docker build --file FILE --tag NAME ARGUMENTS CONTEXT` does.
    pub(super) fn build(
        &self,
        name: &str,
        file: &Path,
        context: &Path,
        arguments: &[&str],
    ) -> anyhow::Result<()> {
        let mut build = Command::new("sh");
        build.arg(self.script()).args(["build", "--pull-never", "--tag", name, "--file"]).arg(file);
        // Docker finds it by its name, this version of buildah does not.
        let ignored = file.with_extension("dockerignore");
        if ignored.exists() {
            build.arg("--ignorefile").arg(ignored);
        }
        let finished = process::run(build.args(arguments).arg(context), LIMIT)?;
        let (output, log) = (finished.output(), self.folder.join(format!("{}.log", name.replace('/', "-"))));
        fs::write(&log, &output)?;
        // It leaves that of a stage without instructions mounted.
        self.run(&["rm", "--all"])?;
        let lines: Vec<&str> = output.lines().collect();
        let tail = lines[lines.len().saturating_sub(TAIL_LINES)..].join("\n");
        anyhow::ensure!(
            finished.is_success,
            "{tail}\n{}; all that it said is in {}",
            finished.ending,
            log.display()
        );
        Ok(())
    }

    /// Removes all containers, which may be mounted, and the images that have no name.
    pub(super) fn clean(&self) -> anyhow::Result<()> {
        self.run(&["rm", "--all"])?;
        self.run(&["rmi", "--prune"]).map(drop)
    }
}
