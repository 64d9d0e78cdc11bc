//! The job `archive`: uses the release archive as somebody who has downloaded it and has no checkout.

use std::env;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, ensure};
use fs_err as fs;
use serde_json::json;
use sn17_aws_emulator::engine;
use sn17_deploy::account::{self, Account, Variables};
use sn17_deploy::release;

use crate::aws::deployment::ARTIFACTS;
use crate::aws::local::{Local, NEW_ACCOUNT};
use crate::dist::{self, DistArgs};
use crate::process;
use crate::report::Report;
use crate::tools::qemu;
use crate::workspace::Workspace;

/// A command may have to download the scoring models.
const COMMAND_LIMIT: Duration = Duration::from_secs(3600);
/// The files in `share/sn17` that a deployment without edges does not read. The job `edges` runs these builds of the edges.
const EDGE_FILES: [&str; 7] = [
    "edge/spin/sn17.wasm",
    "edge/spin/spin.toml",
    "edge/worker/build/index.js",
    "edge/worker/build/index_bg.wasm",
    "edge/worker/package-lock.json",
    "edge/worker/wrangler.toml",
    release::REDIRECTOR,
];

pub(crate) fn run(workspace: &Workspace, report: &Report) {
    if let Some(archive) = report.check("archive, build", || dist::write(workspace, &DistArgs::default())) {
        test(workspace, &archive, report);
    }
}

pub(crate) fn test(workspace: &Workspace, archive: &Path, report: &Report) {
    let Some(download) = report.check("archive, unpack", || Download::unpack(workspace, archive)) else {
        return;
    };
    report.check("archive, edges", || download.check_edge_files());
    report.check("archive, versions", || download.check_versions());
    report.check("archive, demo", || download.run("sn17", &["demo"], &Variables::new()));

    let local = Local::named(workspace, "aws-archive");
    report.check("archive, deployment and first task", || {
        let runner = qemu::arm64_runner()?;
        let settings =
            Vec::from_iter(NEW_ACCOUNT.into_iter().chain(qemu::emulator_variable(runner.as_deref())));
        local.start(workspace, &settings, |emulator| download.deploy(&emulator.endpoint()))
    });
    report.check("archive, emulator down", || local.down());
}

/// The unpacked archive, in a temporary folder that also holds the user's configuration.
struct Download(tempfile::TempDir);

impl Download {
    fn unpack(workspace: &Workspace, archive: &Path) -> anyhow::Result<Self> {
        let folder = tempfile::tempdir()?;
        ensure!(!folder.path().starts_with(&workspace.root), "set TMPDIR to a folder outside the checkout");
        let mut verify = Command::new("sha256sum");
        verify
            .args(["--check", dist::CHECKSUMS])
            .current_dir(archive.parent().context("the archive has no folder")?);
        process::succeed(&mut verify, COMMAND_LIMIT)?;

        let mut tar = Command::new("tar");
        tar.args(["--extract", "--strip-components=1", "--file"]).arg(archive).current_dir(&folder);
        process::succeed(&mut tar, COMMAND_LIMIT)?;
        println!("archive {} MB", fs::metadata(archive)?.len().div_ceil(1_000_000));
        Ok(Self(folder))
    }

    fn check_edge_files(&self) -> anyhow::Result<()> {
        let folder = self.0.path().join(release::FOLDER);
        let missing = Vec::from_iter(EDGE_FILES.into_iter().filter(|file| !folder.join(file).is_file()));
        ensure!(missing.is_empty(), "{} lacks {}", release::FOLDER, missing.join(", "));
        Ok(())
    }

    fn check_versions(&self) -> anyhow::Result<()> {
        for (_, program) in dist::PROGRAMS {
            let printed = self.run(program, &["--version"], &Variables::new())?;
            ensure!(printed.contains(env!("CARGO_PKG_VERSION")), "{program} has another version: {printed}");
        }
        Ok(())
    }

    /// A deployment ends with a smoke test, which has a task generated and scored.
    fn deploy(&self, endpoint: &str) -> anyhow::Result<()> {
        let credentials = engine::variables(endpoint);
        let account = Account::open(credentials.clone())?;
        account.sdk.call("s3", "create_bucket", json!({ "Bucket": ARTIFACTS }))?;
        let output = self.run("sn17-aws", &["deploy", "--s3-bucket", ARTIFACTS], &credentials)?;
        let scored = output.lines().find(|line| line.contains(", score ") && line.ends_with("real weights"));
        println!(
            "{}",
            scored
                .with_context(|| format!("the deployment scored no task with the real models:\n{output}"))?
        );
        Ok(())
    }

    fn program(&self, name: &str) -> PathBuf {
        self.0.path().join("bin").join(name)
    }

    /// Returns both output streams of a command that must succeed.
    fn run(&self, program: &str, arguments: &[&str], variables: &Variables) -> anyhow::Result<String> {
        let mut command = account::command(&self.program(program), variables);
        command.args(arguments).current_dir(&self.0).env("XDG_CONFIG_HOME", self.0.path().join("config"));
        for (name, _) in env::vars_os() {
            if name.to_str().is_some_and(may_lead_to_checkout) {
                command.env_remove(name);
            }
        }
        let finished = process::run(&mut command, COMMAND_LIMIT)?;
        ensure!(finished.is_success, "{}\n{program}: {}", finished.output().trim_end(), finished.ending);
        Ok(finished.output())
    }
}

fn may_lead_to_checkout(variable: &str) -> bool {
    ["SN17_", "CARGO", "ORT_DYLIB_PATH", "LD_LIBRARY_PATH"].iter().any(|prefix| variable.starts_with(prefix))
}
