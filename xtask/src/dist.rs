//! `dist`: a ready archive for this machine's target, so that nobody has to compile, and what a container image is made of.

mod files;
mod notices;

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::Context;
use fs_err as fs;
use sn17_deploy::progress::Progress;
use walkdir::WalkDir;

use crate::aws::checkout::{Build, Checkout};
use crate::edge::kind::{Edge, Profile};
use crate::process;
use crate::tools::onnx_runtime::{self, Runtime};
use crate::workspace::Workspace;
use files::Files;

/// The programs, by package and name.
pub(crate) const PROGRAMS: [(&str, &str); 3] =
    [("sn17-cli", "sn17"), ("sn17-weights", "sn17-weights"), ("sn17-deploy", AWS)];
const AWS: &str = "sn17-aws";
/// Cargo's arguments for the released features. They leave out `as-tested` and with it the workspace hack, which only spare developers
/// a second build.
pub(crate) const FEATURES: [&str; 2] = ["--no-default-features", "--features=sn17-deploy/program"];
pub(crate) const CHECKSUMS: &str = "SHA256SUMS";
/// Files of the repository and their places in the archive. Its folders `bin`, `lib` and `share` are those of `/usr/local`,
/// so that whoever copies them there has everything where the system looks for it.
const COPIED: [(&str, &str); 6] = [
    ("LICENSE-APACHE", "LICENSE-APACHE"),
    ("LICENSE-MIT", "LICENSE-MIT"),
    ("infra/host/serve.env", "share/doc/sn17/serve.env"),
    ("infra/host/sn17.service", "lib/systemd/system/sn17.service"),
    ("infra/host/sn17-weights.service", "lib/systemd/system/sn17-weights.service"),
    ("infra/host/sn17-weights.timer", "lib/systemd/system/sn17-weights.timer"),
];
/// The archive's own README. In it, `{system}` stands for what the programs need.
const README: &str = "infra/host/archive.md";
/// Shells and where they look for completions.
const COMPLETIONS: [(&str, &str); 3] = [
    ("bash", "share/bash-completion/completions/sn17"),
    ("fish", "share/fish/vendor_completions.d/sn17.fish"),
    ("zsh", "share/zsh/site-functions/_sn17"),
];
/// Where `sn17` looks first for ONNX Runtime, seen from the folder above its own.
const RUNTIME_PLACE: &str = "lib/sn17";
const CONTAINERFILE: &str = "infra/host/Containerfile";
/// Bound on a program that writes down its own manual or is stripped, on a machine that is busy.
const STEP_LIMIT: Duration = Duration::from_secs(600);

#[derive(Debug, Default, clap::Args)]
pub(crate) struct DistArgs {
    /// Also write the folder that a container image is built from, target/dist/container.
    #[arg(long)]
    container: bool,
    /// Take the finished programs of this folder instead of building them. If `sn17-aws` is among them, the functions and edges
    /// are taken as they were last built.
    #[arg(long, value_name = "DIR")]
    programs: Option<PathBuf>,
}

/// Writes the archive and its checksum to `target/dist`, and returns the archive's path.
pub(crate) fn write(workspace: &Workspace, args: &DistArgs) -> anyhow::Result<PathBuf> {
    let programs = match &args.programs {
        Some(folder) => folder.clone(),
        None => built(workspace)?,
    };
    let target = host_target()?;
    let out = workspace.keep().join("dist");
    fs::create_dir_all(&out)?;

    let mut files = collect(workspace, &programs, &target, &out)?;
    if programs.join(AWS).is_file() {
        let build = if args.programs.is_some() { Build::Done } else { Build::Shipped };
        add_deployment(Checkout { workspace, build }, &out, &mut files)?;
    }
    let name = format!("sn17-{}-{target}", env!("CARGO_PKG_VERSION"));
    let archive = out.join(format!("{name}.tar.gz"));
    let sums = files.write_archive(&name, &archive)?;
    fs::write(out.join(CHECKSUMS), &sums)?;
    println!("{}", workspace.relative(&archive).display());
    if args.container {
        let context = out.join("container");
        write_container(workspace, &programs.join("sn17"), &context)?;
        println!("{}", workspace.relative(&context).display());
    }
    Ok(archive)
}

/// Adds what `sn17-aws` deploys.
fn add_deployment(checkout: Checkout<'_>, out: &Path, files: &mut Files) -> anyhow::Result<()> {
    if checkout.build == Build::Shipped {
        [Edge::Worker, Edge::Spin]
            .into_iter()
            .try_for_each(|edge| edge.build(checkout.workspace, Profile::Shipped).map(drop))?;
    }
    let root = tempfile::tempdir_in(out)?;
    checkout.write_release(root.path(), Progress::shown())?;
    for entry in WalkDir::new(&root) {
        let path = entry?.into_path();
        if path.is_file() {
            files.add(&path.strip_prefix(&root)?.to_string_lossy(), fs::read(&path)?);
        }
    }
    Ok(())
}

/// Writes the folder that the image of this `sn17` is built from.
pub(crate) fn write_container(workspace: &Workspace, sn17: &Path, context: &Path) -> anyhow::Result<()> {
    if context.exists() {
        fs::remove_dir_all(context)?;
    }
    let mut files = Files::default();
    files.add("Containerfile", fs::read(workspace.root.join(CONTAINERFILE))?);
    add_onnx_runtime(&mut files)?;
    files.write_folder(context)?;
    fs::create_dir(context.join("bin"))?;
    strip(sn17, &context.join("bin/sn17"))
}

/// Adds ONNX Runtime and its licences.
fn add_onnx_runtime(files: &mut Files) -> anyhow::Result<()> {
    let Runtime { library, notices } = onnx_runtime::fetch(None)?;
    let name = library.file_name().unwrap_or_default().to_string_lossy();
    files.add(&format!("{RUNTIME_PLACE}/{name}"), fs::read(&library)?);
    for (name, file) in notices {
        files.add(&format!("{RUNTIME_PLACE}/{name}"), fs::read(file)?);
    }
    Ok(())
}

/// Writes a program without its symbols.
pub(crate) fn strip(program: &Path, stripped: &Path) -> anyhow::Result<()> {
    let done = step(Command::new("strip").arg("-o").arg(stripped).arg(program));
    done.map(drop).context("programs are shipped stripped")
}

/// Builds the programs as they are released; the folder that then holds them.
pub(crate) fn built(workspace: &Workspace) -> anyhow::Result<PathBuf> {
    let mut build = workspace.cargo(&["build", "--release", "--locked"]);
    build.args(FEATURES);
    build.args(PROGRAMS.iter().flat_map(|(package, program)| ["--package", package, "--bin", program]));
    let status = build.status().context("cannot run cargo")?;
    anyhow::ensure!(status.success(), "the programs do not build");
    Ok(workspace.target.join("release"))
}

fn collect(workspace: &Workspace, programs: &Path, target: &str, out: &Path) -> anyhow::Result<Files> {
    let mut files = Files::default();
    let scratch = out.join(".scratch");
    if scratch.exists() {
        fs::remove_dir_all(&scratch)?;
    }
    let manual = scratch.join("man1");
    fs::create_dir_all(&manual)?;
    for (_, program) in
        PROGRAMS.into_iter().filter(|(_, program)| *program != AWS || programs.join(AWS).is_file())
    {
        let stripped = scratch.join(program);
        strip(&programs.join(program), &stripped)?;
        files.add_program(&format!("bin/{program}"), fs::read(&stripped)?);
    }

    let sn17 = scratch.join("sn17");
    // A variable that is set here would be part of the manual.
    let sn17 = || {
        let mut command = Command::new(&sn17);
        command.env_clear();
        command
    };
    for (shell, place) in COMPLETIONS {
        files.add(place, step(sn17().args(["completions", shell]))?.into_bytes());
    }
    step(sn17().arg("manual").arg(&manual))?;
    for page in fs::read_dir(&manual)? {
        let page = page?.path();
        let name = page.file_name().unwrap_or_default().to_string_lossy().into_owned();
        files.add(&format!("share/man/man1/{name}"), fs::read(&page)?);
    }
    fs::remove_dir_all(&scratch)?;

    for (source, place) in COPIED {
        files.add(place, fs::read(workspace.root.join(source))?);
    }
    add_onnx_runtime(&mut files)?;
    files.add("share/doc/sn17/THIRD-PARTY-LICENSES.txt", notices::of(workspace, target)?.into_bytes());
    let readme = String::from_utf8(fs::read(workspace.root.join(README))?)?;
    let system = if cfg!(target_os = "macos") {
        "macOS 14 or newer".to_owned()
    } else {
        format!("Linux with glibc {} or newer, libstdc++ and CA certificates", files.glibc())
    };
    files.add("README.md", readme.replace("{system}", &system).into_bytes());
    Ok(files)
}

/// The target of this machine, as rustc names it.
fn host_target() -> anyhow::Result<String> {
    let version = step(Command::new("rustc").arg("-vV"))?;
    let host = version.lines().find_map(|line| line.strip_prefix("host: "));
    Ok(host.context("rustc names no host")?.to_owned())
}

fn step(command: &mut Command) -> anyhow::Result<String> {
    process::succeed(command, STEP_LIMIT)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn it_is_the_place_that_the_program_knows() {
        let source = include_str!("../../crates/score/src/runtime.rs");
        assert!(source.contains(&format!(".join(\"{RUNTIME_PLACE}\")")));
    }

    #[test]
    fn the_unit_starts_the_program_where_the_archive_puts_it() {
        let unit = include_str!("../../infra/host/sn17.service");
        assert!(unit.contains("\nExecStart=/usr/local/bin/sn17 serve\n"), "{unit}");
        assert!(PROGRAMS.iter().any(|(_, program)| *program == "sn17"));
    }
}
