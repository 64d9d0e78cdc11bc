//! The sets of packages whose tests are built together.
//!
//! Cargo unites features over the packages that it is asked for. Asking for one package at a time would compile its
//! libraries again for each, so they are built in sets.

use std::process::Command;
use std::time::Duration;

use anyhow::Context;

use super::libtest;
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
const SIMULATIONS: [&str; 3] = ["sn17-faults", "sn17-model", "sn17-season"];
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

/// Builds `sn17`, and the redirector that the tests of `sn17-aws` deploy. That costs one link after the README's first command.
pub(crate) fn build_sn17(workspace: &Workspace) -> anyhow::Result<()> {
    let mut build =
        workspace.cargo(&["build", "--quiet", "--package", "sn17-cli", "--package", "sn17-listen"]);
    process::succeed(&mut build, BUILD_LIMIT).context("sn17 cannot be built")?;
    Ok(())
}

/// Runs the examples in the documentation, which only cargo can.
pub(super) fn run_examples(workspace: &Workspace, packages: Packages<'_>, report: &Report) {
    let suite = format!("examples in the documentation of {}", packages.name());
    libtest::run(report, &suite, NATIVE, BUILD_LIMIT, || {
        let mut command = workspace.cargo(&["test", "--no-fail-fast", "--doc"]);
        packages.select_tests(workspace, &mut command);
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

    pub(super) const fn driven(self) -> &'static [(&'static str, &'static str)] {
        const SN17: (&str, &str) = ("SN17_BIN", "sn17");
        const SCORER: (&str, &str) = ("SN17_SCORER_BIN", "scorer");
        const DUELIST: (&str, &str) = ("SN17_DUELIST_BIN", "duelist");
        match self {
            Self::Product | Self::Lists => &[SN17],
            Self::Aws => &[SN17, SCORER, DUELIST],
            Self::Faults | Self::Snapshots | Self::Tools | Self::Named(_) => &[],
        }
    }

    /// As [`Self::select`], and also selects the test targets and their optimisation.
    pub(super) fn select_tests(self, workspace: &Workspace, command: &mut Command) {
        self.select(workspace, command);
        let arguments: &[&str] = match self {
            Self::Faults => &["--test", "faults", "--test", "tournament"],
            Self::Lists => &["--test", "product"],
            Self::Snapshots => &["--test", "snapshots"],
            Self::Tools if workspace.is_full => &OPTIMISED_RULES,
            Self::Named(names) if names.iter().any(|name| SIMULATIONS.contains(name)) => &OPTIMISED_RULES,
            Self::Product | Self::Aws | Self::Tools | Self::Named(_) => &[],
        };
        command.args(arguments);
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
