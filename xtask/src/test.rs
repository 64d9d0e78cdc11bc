//! `cargo xtask test` and `ci`: what is tested, and in which order; a failed test does not stop those after it.
//!
//! Compilers compute, the black-box tests mostly wait for clocks and other programs. So both go on side by side: a test
//! program runs as soon as it can, while the next one is still being compiled.

pub(crate) mod black_box;
pub(crate) mod build;
mod clients;
pub(crate) mod deploy;
pub(crate) mod deployed;
pub(crate) mod edges;
mod generators;
mod images;
mod language_model;
pub(crate) mod libtest;
mod on_demand;
pub(crate) mod page;
mod program;
mod python;
mod readme;
pub(crate) mod suites;
mod wasm;

use std::process::Command;
use std::sync::{LazyLock, mpsc};
use std::thread;

use anyhow::Context;
use clap::ValueEnum;

use crate::edge::kind::Edge;
use crate::process::BESIDE_LIMIT;
use crate::report::Report;
use crate::tools::{Variables, vulkan};
use crate::workspace::Workspace;
use crate::{edge, lint, process};
use build::{Lints, Packages, Programs};
use suites::{ADAPTERS, BLACK_BOX, OPERATING};

const ALLOWED_SKIPS: &str = ".ci/allowed-skips";

/// Tests of other packages that say the most about a crate, by its folder; they are run with it.
const CLOSEST: [(&str, &[&str]); 1] = [("core", &["model"])];

/// How much is done beyond [`test_product`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Tier {
    /// Every package, the network on every host, and others' programs as its clients.
    Hosts,
    /// Besides them the lints and the commands of the manual's first pages.
    Everything,
}

/// A part of the tests that is no package.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Stage {
    /// The black-box suite against `sn17 serve`.
    Serve,
    /// Unmodified Python miners against it.
    Miners,
    /// The page that it serves, in a browser.
    Page,
    /// Others' programs as its clients.
    Clients,
    /// The generators' presets, against real Gradio and Cog and against stand-ins.
    Generators,
    /// Seasons of the competition in virtual time.
    Season,
    /// The network on Lambda and at the edges.
    Hosts,
    /// The container images, built and run; a part of `Hosts`.
    Images,
    /// The commands of the README and of each reader's first page.
    Readme,
}

/// Tests `sn17` and its crates, with no other tools than the demo needs; whether nothing failed.
pub(crate) fn test_product(workspace: &Workspace) -> anyhow::Result<bool> {
    let (report, programs) = (Report::default(), Programs::default());
    println!(
        "building the tests, and running each suite once it is linked; --hosts runs the other hosts and the long tests too"
    );
    thread::scope(|scope| {
        process::beside(scope, || programs.build(workspace, Packages::Product, Lints::Off, &report));
        scope.spawn(|| {
            programs.suite(BLACK_BOX).map(|program| program::run_quick(workspace, &program, &report))
        });
        for program in programs.each().filter(|program| program.suite != BLACK_BOX) {
            program::run_quick(workspace, &program, &report);
        }
    });
    report.close(workspace)
}

/// Does it and writes the report; whether nothing failed.
pub(crate) fn test(workspace: &Workspace, tier: Tier) -> anyhow::Result<bool> {
    let report = Report::default();
    let variables = LazyLock::new(|| variables(workspace, &report));
    let lints = if tier == Tier::Everything { Lints::On } else { Lints::Off };
    let programs = Programs::default();
    let (to_hosts, edges) = mpsc::channel();
    thread::scope(|scope| {
        let (programs, variables, report) = (&programs, &variables, &report);
        // These two wait for the disk and for packages to come, so the edges are compiled meanwhile.
        if tier == Tier::Everything {
            scope.spawn(move || lint::quick(workspace, report));
        }
        scope.spawn(move || LazyLock::force(variables));
        process::beside(scope, move || {
            // Before all else: the suites of the edges wait more than they compute, which others do meanwhile. The
            // Worker's build ends with a long step that takes one core, which leaves the other one to the tests' build.
            let from_worker = to_hosts.clone();
            scope.spawn(move || edge::build(workspace, &[Edge::Worker], lints, &from_worker));
            edge::build(workspace, &[Edge::Spin], lints, &to_hosts);
            drop(to_hosts);
            // The WASM programs come first: cargo would keep their build waiting until that of the tests is over.
            LazyLock::force(variables);
            programs.build(workspace, Packages::All, lints, report);
            build::run_examples(workspace, Packages::All, lints, report);
            if tier == Tier::Everything {
                build::check_without_hosts(workspace, lints, report);
                lint::slow(workspace, report);
            }
        });
        process::beside(scope, move || test_packages(workspace, programs, variables, report));
        let serve = scope.spawn(move || test_serve(workspace, tier, programs, variables, report));
        deployed::run(workspace, programs, edges, || serve.join().expect("it reports its errors"), report);
    });
    drop(variables);
    if tier == Tier::Everything {
        let allowed = fs_err::read_to_string(workspace.root.join(ALLOWED_SKIPS))?;
        report.check(ALLOWED_SKIPS, || report.check_skips(&allowed));
    }
    report.close(workspace)
}

/// What computes more than it waits.
fn test_packages(workspace: &Workspace, programs: &Programs, variables: &Variables, report: &Report) {
    for program in programs.each() {
        // The adapters' tests run once, with the engines.
        let is_with_hosts = [ADAPTERS, OPERATING].contains(&program.suite.as_str());
        if program.suite != BLACK_BOX && !is_with_hosts {
            program::run(workspace, &program, variables, report);
        }
    }
    season(workspace, report);
    language_model::run(workspace, programs, report);
}

/// Everything that uses `sn17 serve` from outside.
fn test_serve(
    workspace: &Workspace,
    tier: Tier,
    programs: &Programs,
    variables: &Variables,
    report: &Report,
) {
    // `sn17` is there when the suite that drives it is ready.
    let black_box = programs.suite(BLACK_BOX);
    thread::scope(|scope| {
        scope.spawn(|| {
            python::run(workspace, report);
            page::run(workspace, report);
            clients::run(workspace, report);
            generators::run(workspace, report);
            if tier == Tier::Everything {
                readme::run(workspace, report);
            }
        });
        if let Some(program) = black_box {
            program::run(workspace, &program, variables, report);
            black_box::run_over_http3(workspace, &program, report);
        }
    });
}

/// Tests single packages, by the names of their folders, and single stages.
pub(crate) fn test_only(workspace: &Workspace, names: &[String]) -> anyhow::Result<bool> {
    let report = Report::default();
    let (mut packages, mut stages) = (Vec::new(), Vec::new());
    for name in names {
        if let Ok(stage) = Stage::from_str(name, true) {
            stages.push(stage);
            continue;
        }
        let closest =
            CLOSEST.iter().find(|(package, _)| package == name).map_or(&[][..], |(_, others)| *others);
        for folder in [name.as_str()].into_iter().chain(closest.iter().copied()) {
            packages.push(workspace.in_folder(folder).with_context(|| {
                let stages: Vec<_> =
                    Stage::value_variants().iter().filter_map(Stage::to_possible_value).collect();
                let stages: Vec<&str> = stages.iter().map(|stage| stage.get_name()).collect();
                format!("`{folder}` is neither the folder of a package nor one of {}", stages.join(", "))
            })?);
        }
    }
    if !packages.is_empty() {
        let variables =
            if packages.contains(&wasm::PACKAGE) { variables(workspace, &report) } else { Variables::new() };
        for program in Programs::of(workspace, Packages::Named(&packages), &report).each() {
            program::run(workspace, &program, &variables, &report);
        }
    }
    for stage in stages {
        stage.run(workspace, &report);
    }
    report.close(workspace)
}

impl Stage {
    fn run(self, workspace: &Workspace, report: &Report) {
        let programs = Programs::default();
        match self {
            Self::Clients | Self::Readme => {}
            Self::Serve | Self::Miners | Self::Page | Self::Generators => {
                programs.build(workspace, Packages::Product, Lints::Off, report);
            }
            Self::Season | Self::Hosts | Self::Images => {
                programs.build(workspace, Packages::All, Lints::Off, report);
            }
        }
        match self {
            Self::Serve => {
                if let Some(program) = programs.suite(BLACK_BOX) {
                    program::run(workspace, &program, &[], report);
                }
            }
            Self::Miners => python::run(workspace, report),
            Self::Page => page::run(workspace, report),
            Self::Clients => clients::build_and_run(workspace, report),
            Self::Generators => generators::run(workspace, report),
            Self::Hosts => deployed::run_alone(workspace, &programs, report),
            Self::Images => deployed::images_alone(workspace, &programs, report),
            Self::Season => season(workspace, report),
            Self::Readme => readme::run(workspace, report),
        }
    }
}

fn season(workspace: &Workspace, report: &Report) {
    report.check("season", || {
        // It writes no report: one of the full size stays as it is.
        process::succeed(&mut Command::new(workspace.program("sn17-season")), BESIDE_LIMIT)
    });
}

/// What the tests are told of besides themselves.
fn variables(workspace: &Workspace, report: &Report) -> Variables {
    thread::scope(|scope| {
        // What is fetched comes while the compiler works.
        let fetching = scope.spawn(|| {
            let wasmtime = report.check("wasmtime", edge::wasmtime);
            (wasmtime, report.check("vulkan", || vulkan::variables(workspace)))
        });
        let built = report.check("wasm programs", || wasm::build(workspace));
        let (wasmtime, vulkan) = fetching.join().expect("it reports its errors");
        let mut variables = vulkan.unwrap_or_default();
        variables.extend(wasmtime.map(|program| ("SN17_WASMTIME", program)));
        variables.extend(built.map(|folder| ("SN17_WASM", folder)));
        variables
    })
}
