//! The tests that plain `cargo test` does not run, and `cargo xtask test`, which runs parts of them by name.

pub(crate) mod archive;
mod black_box;
pub(crate) mod build;
mod clients;
pub(crate) mod deploy;
pub(crate) mod deployed;
pub(crate) mod edges;
mod generators;
pub(crate) mod guards;
pub(crate) mod images;
mod language_model;
mod libtest;
mod nextest;
pub(crate) mod page;
pub(crate) mod product;
pub(crate) mod programs;
mod python;
pub(crate) mod readme;
mod sdk;
pub(crate) mod stacks;
pub(crate) mod suites;
mod wasm;
pub(crate) mod zips;

use anyhow::Context;
use clap::ValueEnum;

use crate::edge;
use crate::edge::kind::{Edge, Profile};
use crate::report::{NATIVE, Report};
use crate::tools::{Variables, vulkan};
use crate::workspace::Workspace;
use build::{BUILD_LIMIT, Packages};
use programs::{Programs, Run};
use stacks::EntryPoint;
use suites::{
    BLACK_BOX, COMMAND_LINE, LANGUAGE_MODEL, LANGUAGE_MODEL_FILTER, MODELS, PAID_JOB_FILTERS, binary, part,
};

/// Tests of other packages that say the most about a crate, by its folder; they are run with it.
const CLOSEST: [(&str, &[&str]); 1] = [("core", &["model"])];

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
    /// The Python and TypeScript packages against `sn17 serve`.
    Sdk,
    /// The generators' presets, against real Gradio and Cog and against stand-ins.
    Generators,
    /// The network on Lambda and at the edges, and the images.
    Hosts,
    /// A scoring backlog on the emulator, through Lambda and an unoptimised Cloudflare Worker.
    Overload,
    /// A competition on the emulator's Bedrock, through an unoptimised Cloudflare Worker.
    Bedrock,
    /// The container images, built and run.
    Images,
    /// The commands of each reader's first page.
    Readme,
}

/// Runs plain `cargo test`, and counts its tests; whether none failed.
pub(crate) fn test_product(workspace: &Workspace) -> anyhow::Result<bool> {
    let report = Report::default();
    println!("running cargo test; --hosts runs the other hosts and the long tests too");
    libtest::run(&report, "cargo test", NATIVE, BUILD_LIMIT, || Ok(product::cargo_test(workspace)));
    report.close(workspace)
}

/// Runs the tests that plain `cargo test` ignores, and a part of the black-box suite again over HTTP/3.
pub(crate) fn test_long(workspace: &Workspace, product: &Programs, report: &Report) {
    let variables = report.check("vulkan", || vulkan::variables(workspace)).unwrap_or_default();
    // The job `guards` runs the paid jobs, and the other two parts follow.
    let others = [
        part(COMMAND_LINE, &PAID_JOB_FILTERS),
        binary(MODELS),
        part(LANGUAGE_MODEL, &[LANGUAGE_MODEL_FILTER]),
    ];
    let ignored = |label| Run { only_ignored: true, ..Run::new(label) };
    run_except(workspace, product, report, ignored("long tests"), &others.join(" | "), &variables);
    product.run_in_one_process(workspace, report, ignored("scoring models"), MODELS, |command| {
        command.envs(variables);
    });
    black_box::run_over_http3(workspace, product, report);
    language_model::run(workspace, product, report);
}

/// Runs the tests of the tools, the simulations, the fuzzing and the vectors for WASM.
pub(crate) fn test_tools(workspace: &Workspace, tools: &Programs, report: &Report) {
    let variables = wasm_variables(workspace, report);
    // The build includes `sn17-cli` only for its features.
    run_except(workspace, tools, report, Run::new("the tools"), "package(=sn17-cli)", &variables);
}

/// Runs the tests that are not in the filterset `others`.
fn run_except(
    workspace: &Workspace,
    programs: &Programs,
    report: &Report,
    run: Run<'_>,
    others: &str,
    variables: &Variables,
) {
    programs.run(workspace, report, run, &format!("not ({others})"), |command| {
        command.envs(variables.iter().cloned());
        Ok(())
    });
}

/// Runs others' programs against `sn17 serve`, which must be built.
pub(crate) fn test_clients(workspace: &Workspace, report: &Report) {
    python::run(workspace, report);
    page::run(workspace, report);
    clients::run(workspace, report);
    sdk::run(workspace, report);
    generators::run(workspace, report);
}

/// Runs the commands of each reader's first page with `sn17`, which must be built.
pub(crate) fn test_manual(workspace: &Workspace, report: &Report) {
    readme::run(workspace, report);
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
        let needs_wasm = packages.contains(&wasm::PACKAGE);
        let variables = if needs_wasm { wasm_variables(workspace, &report) } else { Variables::new() };
        let programs = Programs::build(workspace, Packages::Named(&packages), &report);
        let needs_server = part(LANGUAGE_MODEL, &[LANGUAGE_MODEL_FILTER]);
        let others = format!("{needs_server} | {}", binary(MODELS));
        run_except(workspace, &programs, &report, Run::new("the packages"), &others, &variables);
        if packages.contains(&"sn17-models") {
            programs.run_in_one_process(workspace, &report, Run::new("scoring models"), MODELS, |_| {});
        }
    }
    if !stages.is_empty() && report.check("build of sn17", || build::build_sn17(workspace)).is_some() {
        for stage in stages {
            stage.run(workspace, &report);
        }
    }
    report.close(workspace)
}

impl Stage {
    fn run(self, workspace: &Workspace, report: &Report) {
        let build = |packages| Programs::build(workspace, packages, report);
        match self {
            Self::Serve => {
                let run = Run::new("black-box tests");
                build(Packages::Product).run(workspace, report, run, &binary(BLACK_BOX), |_| Ok(()));
            }
            Self::Miners => python::run(workspace, report),
            Self::Page => page::run(workspace, report),
            Self::Clients => clients::run(workspace, report),
            Self::Sdk => {
                sdk::check(workspace, report);
                sdk::run(workspace, report);
            }
            Self::Generators => generators::run(workspace, report),
            Self::Hosts => test_hosts(workspace, report),
            Self::Overload => test_overload(workspace, &build(Packages::Aws), report),
            Self::Bedrock => test_bedrock(workspace, &build(Packages::Aws), report),
            Self::Images => images::run(workspace, &build(Packages::Aws), report),
            Self::Readme => readme::run(workspace, report),
        }
    }
}

/// Tests the network on Lambda, at the edges and in containers.
pub(crate) fn test_hosts(workspace: &Workspace, report: &Report) {
    let programs = Programs::build(workspace, Packages::Aws, report);
    deployed::without_compiler(workspace, report);
    deployed::test_without_stack(workspace, &programs, report);
    deployed::run_operations(workspace, &programs, report);
    let builds = edges::report_builds(edge::build_all(workspace, &[], Profile::Shipped), report);
    let entry_points = lambda_and_edges(&builds, report);
    stacks::test_competition(workspace, &entry_points, &programs);
    stacks::test_on_demand(workspace, &entry_points, &programs);
    stacks::test_demo(workspace, &entry_points);
    stacks::test_overload(workspace, &entry_points, &programs);
    stacks::test_bedrock(workspace, &entry_points, &programs);
    edges::test_in_browser(workspace, &builds, report);
    images::run(workspace, &programs, report);
}

fn test_overload(workspace: &Workspace, programs: &Programs, report: &Report) {
    let builds = edges::report_builds(edge::build_all(workspace, &[Edge::Worker], Profile::Dev), report);
    stacks::test_overload(workspace, &lambda_and_edges(&builds, report), programs);
}

fn test_bedrock(workspace: &Workspace, programs: &Programs, report: &Report) {
    let builds = edges::report_builds(edge::build_all(workspace, &[Edge::Worker], Profile::Dev), report);
    stacks::test_bedrock(workspace, &lambda_and_edges(&builds, report)[1..], programs);
}

fn lambda_and_edges<'a>(builds: &'a [edge::Build], report: &Report) -> Vec<EntryPoint<'a>> {
    let hosts = std::iter::once(None).chain(builds.iter().map(Some));
    hosts.map(|edge| EntryPoint { edge, report: report.clone() }).collect()
}

/// Tells the tests of the vectors where their programs and a runtime are.
fn wasm_variables(workspace: &Workspace, report: &Report) -> Variables {
    let wasmtime = report.check("wasmtime", edge::wasmtime);
    let built = report.check("wasm programs", || wasm::build(workspace));
    let mut variables = Variables::new();
    variables.extend(wasmtime.map(|program| ("SN17_WASMTIME", program)));
    variables.extend(built.map(|folder| ("SN17_WASM", folder)));
    variables
}
