//! Builds test programs, for the runs that `cargo test` cannot make: with a filter and an emulator for each program.
//!
//! Cargo unites features over the packages that it is asked for. Asking for one package at a time would compile its
//! libraries again for each, so they are built in sets.

use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use anyhow::Context;
use serde::Deserialize;

use super::libtest;
use super::program::{Driven, Program};
use super::suites::HOSTS_FEATURE;
use crate::edge;
use crate::process;
use crate::report::{NATIVE, Report};
use crate::workspace::Workspace;

pub(crate) const BUILD_LIMIT: Duration = Duration::from_secs(7200);

/// What is deployed to AWS or runs beside a deployment. The black-box suite is built with these.
const AWS_PACKAGES: [&str; 7] = [
    "sn17-aws",
    "sn17-bedrock",
    "sn17-deploy",
    "sn17-functions",
    "sn17-generator-function",
    "sn17-gpu-workers",
    "sn17-weights",
];

/// These have their own entries in [`Packages`]. xtask is built alone, so that its tests reuse the libraries of the running xtask.
const BUILT_SEPARATELY: [&str; 2] = ["sn17-snapshots", "xtask"];

/// Their tests make millions of decisions.
const SIMULATIONS: [&str; 4] = ["sn17-faults", "sn17-model", "sn17-scaling", "sn17-season"];
/// Cargo's arguments for those. They recompile nearly all of our crates, which only full-size simulations repay.
pub(super) const OPTIMISED_RULES: [&str; 2] = ["--config", "profile.dev.package.sn17-core.opt-level=2"];

/// The packages of one build.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Packages<'a> {
    /// The workspace's default members, which `cargo test` builds: `sn17` and what it is made of.
    Product,
    /// [`AWS_PACKAGES`], and the black-box suite with its tests of deployments.
    Aws,
    /// The fault simulation and the short tournament, on the product's libraries as they are: a few seeds do not repay
    /// optimising the rules.
    Faults,
    /// The comparison of `sn17` with the model of lists.
    Lists,
    /// The test of the `OpenAPI` description. Only the libraries that the feature `openapi` changes are compiled again.
    Snapshots,
    /// All others but the edges, so that a new package is tested without an entry in a list.
    Tools,
    Named(&'a [&'a str]),
}

/// The test programs of one build; none if it has failed.
#[derive(Debug, Default)]
pub(crate) struct Programs(Vec<Program>);

impl Programs {
    /// Builds the unit and integration tests, and the programs of their packages. Runs the examples in the
    /// documentation that plain `cargo test` does not.
    pub(crate) fn build(workspace: &Workspace, packages: Packages<'_>, report: &Report) -> Self {
        let name = packages.name();
        let is_beyond_product = matches!(packages, Packages::Aws | Packages::Tools);
        println!("building the tests of {name}");
        let built = report.check(&format!("build of {name}"), || {
            // The others' tests drive `sn17`. They get the program that users have, with its own features.
            if is_beyond_product {
                build_sn17(workspace)?;
            }
            let mut command = packages.cargo_test(workspace);
            command.args(["--no-run", "--quiet", "--message-format", "json-render-diagnostics"]);
            let finished = process::run(&mut command, BUILD_LIMIT)?;
            anyhow::ensure!(finished.is_success, "{}cargo: {}", finished.stderr, finished.ending);
            let programs =
                finished.stdout.lines().filter_map(test_program).filter(|program| packages.runs(program));
            Ok(Self(programs.map(|program| Program { driven: packages.driven(), ..program }).collect()))
        });
        // Now, since they need cargo's folder, which the lints take while the other tests run.
        if is_beyond_product && built.is_some() {
            run_examples(workspace, packages, report);
        }
        built.unwrap_or_default()
    }

    pub(crate) fn suite(&self, name: &str) -> Option<&Program> {
        self.each().find(|program| program.suite == name)
    }

    pub(crate) fn each(&self) -> impl Iterator<Item = &Program> {
        self.0.iter()
    }
}

/// Builds `sn17`, and the redirector that the tests of `sn17-aws` deploy. That costs one link after the README's first command.
pub(crate) fn build_sn17(workspace: &Workspace) -> anyhow::Result<()> {
    let mut build =
        workspace.cargo(&["build", "--quiet", "--package", "sn17-cli", "--package", "sn17-listen"]);
    process::succeed(&mut build, BUILD_LIMIT).context("sn17 cannot be built")?;
    Ok(())
}

/// Runs the examples in the documentation, which only cargo can.
fn run_examples(workspace: &Workspace, packages: Packages<'_>, report: &Report) {
    let suite = format!("examples in the documentation of {}", packages.name());
    libtest::run(report, &suite, NATIVE, BUILD_LIMIT, || {
        let mut command = packages.cargo_test(workspace);
        command.arg("--doc");
        Ok(command)
    });
}

impl Packages<'_> {
    pub(crate) fn name(self) -> String {
        match self {
            Self::Product => "sn17".into(),
            Self::Aws => "the AWS packages".into(),
            Self::Faults => "the fault simulation and the tournament".into(),
            Self::Lists => "the histories of lists".into(),
            Self::Snapshots => "the snapshots".into(),
            Self::Tools => "the tools".into(),
            Self::Named(names) => names.join(", "),
        }
    }

    /// The tools' build includes `sn17-cli` only for its features.
    fn runs(self, program: &Program) -> bool {
        !matches!(self, Self::Tools) || !program.folder.ends_with("crates/cli")
    }

    const fn driven(self) -> &'static [Driven] {
        const SN17: Driven = Driven { name: "sn17", variable: "SN17_BIN" };
        const SCORER: Driven = Driven { name: "scorer", variable: "SN17_SCORER_BIN" };
        const DUELIST: Driven = Driven { name: "duelist", variable: "SN17_DUELIST_BIN" };
        match self {
            Self::Product | Self::Lists => &[SN17],
            Self::Aws => &[SN17, SCORER, DUELIST],
            Self::Faults | Self::Snapshots | Self::Tools | Self::Named(_) => &[],
        }
    }

    pub(crate) fn cargo_test(self, workspace: &Workspace) -> Command {
        let mut command = workspace.cargo(&["test", "--no-fail-fast"]);
        self.select(workspace, &mut command);
        let arguments: &[&str] = match self {
            Self::Faults => &["--test", "faults", "--test", "tournament"],
            Self::Lists => &["--test", "product"],
            Self::Snapshots => &["--test", "snapshots"],
            Self::Tools if workspace.is_full => &OPTIMISED_RULES,
            Self::Named(names) if names.iter().any(|name| SIMULATIONS.contains(name)) => &OPTIMISED_RULES,
            Self::Product | Self::Aws | Self::Tools | Self::Named(_) => &[],
        };
        command.args(arguments);
        command
    }

    /// Adds the arguments that select the packages and their features to a cargo command.
    pub(crate) fn select(self, workspace: &Workspace, command: &mut Command) {
        let names = match self {
            Self::Product => Vec::new(),
            Self::Aws => {
                command.args(["--package", "sn17-tests", HOSTS_FEATURE]);
                AWS_PACKAGES.to_vec()
            }
            // `sn17-cli` only contributes its features.
            Self::Faults => vec!["sn17-cli", "sn17-faults", "sn17-season"],
            Self::Lists => vec!["sn17-cli", "sn17-list-model"],
            Self::Snapshots => vec!["sn17-cli", "sn17-snapshots"],
            Self::Tools => {
                let others = workspace.packages.iter().filter(|package| !workspace.is_default(package));
                let tools = others.map(|package| package.name.as_str()).filter(|name| is_tool(name));
                tools.chain(["sn17-cli"]).collect()
            }
            Self::Named(names) => names.to_vec(),
        };
        command.args(names.iter().flat_map(|name| ["--package", name]));
    }
}

fn is_tool(package: &str) -> bool {
    !AWS_PACKAGES.contains(&package)
        && !BUILT_SEPARATELY.contains(&package)
        && edge::target_of(package).is_none()
}

/// The test program that a line of cargo's output announces, if it does.
fn test_program(line: &str) -> Option<Program> {
    #[derive(Deserialize)]
    struct Artifact {
        manifest_path: PathBuf,
        target: Target,
        profile: Profile,
        executable: PathBuf,
    }
    #[derive(Deserialize)]
    struct Target {
        name: String,
        kind: Vec<String>,
    }
    #[derive(Deserialize)]
    struct Profile {
        test: bool,
    }

    let artifact: Artifact = serde_json::from_str(line).ok()?;
    if !artifact.profile.test {
        return None;
    }
    let folder = artifact.manifest_path.parent()?.to_path_buf();
    let package = folder.file_name()?.to_string_lossy().into_owned();
    let is_library = artifact.target.kind.iter().any(|kind| kind == "lib");
    let suite = if is_library { package } else { format!("{package}/{}", artifact.target.name) };
    Some(Program { suite, folder, executable: artifact.executable, driven: &[] })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_test_program_is_known_by_its_package_and_target() {
        let built = r#"{"reason":"compiler-artifact","manifest_path":"/x/crates/core/Cargo.toml","target":{"kind":["test"],"name":"it"},"profile":{"test":true},"executable":"/x/it"}"#;
        let program = test_program(built).unwrap();
        assert_eq!(program.suite, "core/it");
        assert_eq!(program.folder.to_str(), Some("/x/crates/core"));
        assert_eq!(test_program(&built.replace(r#"["test"]"#, r#"["lib"]"#)).unwrap().suite, "core");
        assert_eq!(test_program(&built.replace("\"test\":true", "\"test\":false")), None);
        assert_eq!(test_program("not from cargo"), None);
    }
}
