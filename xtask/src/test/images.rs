//! The stage of the tests that builds every Containerfile and runs its image, without Docker and without a registry.

mod bases;
mod buildah;
mod hub;

use std::path::{Path, PathBuf};

use fs_err as fs;

use crate::aws::local::Local;
use crate::dist;
use crate::report::Report;
use crate::test::programs::{Programs, Run};
use crate::test::suites::{BLACK_BOX, IMAGES_FILTER};
use crate::workspace::Workspace;
use buildah::Buildah;
use hub::Hub;

const WORKERS: &str = "gpu-workers/Containerfile";
const FRONT: &str = "infra/front/Containerfile";

/// Builds the images and runs them beside a deployment of their own.
pub(crate) fn run(workspace: &Workspace, programs: &Programs, report: &Report) {
    if let Some(images) = Images::build(workspace, &workspace.program("sn17"), workspace.is_full, report) {
        test_with_stack(workspace, &images, programs, report);
    }
}

/// The same with optimised programs: the release archive's `sn17`, and the programs that the Containerfiles compile.
pub(crate) fn run_shipped(workspace: &Workspace, programs: &Programs, report: &Report) {
    let Some(release) = report.check("images, release build", || dist::built(workspace)) else { return };
    if let Some(images) = Images::build(workspace, &release.join("sn17"), true, report) {
        test_with_stack(workspace, &images, programs, report);
    }
}

fn test_with_stack(workspace: &Workspace, images: &Images, programs: &Programs, report: &Report) {
    let local = Local::named(workspace, "aws-images");
    if report.check("aws for the images, deployment", || local.up(workspace)).is_some() {
        images.test(workspace, &local.outputs_file(), programs, report);
        report.check("aws for the images, down", || local.down());
    }
}

/// The images that were built. They stay until the next build.
#[derive(Debug)]
struct Images {
    buildah: Buildah,
    names: Vec<&'static str>,
}

impl Images {
    /// The image of `sn17 serve` gets the given program. The other images compile their own programs if `from_source` is set,
    /// and otherwise get those of the tests. Returns `None` where no image can be built.
    fn build(workspace: &Workspace, sn17: &Path, from_source: bool, report: &Report) -> Option<Self> {
        let folder = workspace.keep().join("images");
        let buildah = report.check("images, tools and bases", || {
            let mirror = bases::mirror()?;
            let buildah = Buildah::prepare(&folder)?;
            bases::debian(&buildah, &mirror)?;
            if from_source {
                bases::rust(&buildah)?;
            }
            Ok(buildah)
        })?;
        let context = folder.join("context");
        report.check("images, programs", || provide_programs(workspace, sn17, &context))?;

        let from_root = |file: &str, arguments: &[&str], name: &str| {
            let file = workspace.root.join(file);
            if from_source {
                // Buildah 1.28 skips a stage that only an argument's default names. With layers, the second worker finds
                // compiled what the first one has.
                let arguments = [arguments, &["--build-arg", "PROGRAMS=source", "--layers"]].concat();
                buildah.build(name, &file, &workspace.root, &arguments)
            } else {
                let arguments = [arguments, &["--build-arg", "PROGRAMS=given"]].concat();
                buildah.build(name, &file, &context.join("bin"), &arguments)
            }
        };
        let mut names = Vec::new();
        let mut build = |name: &'static str, build: &dyn Fn(&str) -> anyhow::Result<()>| {
            names.extend(report.check(&format!("image {name}"), || build(name).map(|()| name)));
        };
        build("sn17", &|name| buildah.build(name, &context.join("Containerfile"), &context, &[]));
        build("sn17-duelist", &|name| from_root(WORKERS, &["--target", "duelist"], name));
        let scorer = |name: &str, variant: &str| {
            let hub = Hub::start(workspace)?;
            let endpoint = format!("HF_ENDPOINT={}", hub.url());
            from_root(WORKERS, &["--build-arg", &endpoint, "--build-arg", variant], name)
        };
        build("sn17-scorer", &|name| scorer(name, "VARIANT=cpu"));
        build("sn17-scorer-gpu", &|name| bases::cuda(&buildah).and_then(|()| scorer(name, "VARIANT=gpu")));
        build("sn17-front", &|name| from_root(FRONT, &[], name));
        Some(Self { buildah, names })
    }

    /// Runs them beside the deployment that `outputs` describes, whose queues nobody else may take from meanwhile.
    fn test(&self, workspace: &Workspace, outputs: &Path, programs: &Programs, report: &Report) {
        let run = Run { host: "buildah", names: &[IMAGES_FILTER], ..Run::new("images, tests") };
        // They take turns on the deployment, as the other black-box tests do.
        programs.run_in_one_process(workspace, report, run, BLACK_BOX, |command| {
            command.env("SN17_AWS_OUTPUTS", outputs);
            command.env("SN17_BUILDAH", self.buildah.script()).env("SN17_IMAGES", self.names.join(" "));
        });
        report.check("images, down", || self.buildah.clean());
    }
}

/// Writes what the image of `sn17 serve` is built from, and puts the workers beside its `bin/sn17`.
fn provide_programs(workspace: &Workspace, sn17: &Path, context: &Path) -> anyhow::Result<()> {
    dist::write_container(workspace, sn17, context)?;
    for worker in ["scorer", "duelist"] {
        dist::strip(&workspace.program(worker), &context.join("bin").join(worker))?;
    }
    Ok(())
}

/// Makes a folder, without what it has held.
fn empty_folder(folder: PathBuf) -> anyhow::Result<PathBuf> {
    if folder.exists() {
        fs::remove_dir_all(&folder)?;
    }
    fs::create_dir_all(&folder)?;
    Ok(folder)
}
