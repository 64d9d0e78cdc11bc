//! The stage of the tests that builds every Containerfile and runs its image, without Docker and without a registry.

mod bases;
mod buildah;
mod hub;

use std::path::{Path, PathBuf};
use std::time::Duration;

use fs_err as fs;

use crate::aws::local::Local;
use crate::dist;
use crate::report::Report;
use crate::test::build::Programs;
use crate::test::libtest;
use crate::test::suites::{BLACK_BOX, IMAGES_FILTER};
use crate::workspace::Workspace;
use buildah::Buildah;
use hub::Hub;

const WORKERS: &str = "gpu-workers/Containerfile";
const FRONT: &str = "infra/front/Containerfile";
const RUN_LIMIT: Duration = Duration::from_secs(1800);

/// Builds the images and runs them beside a deployment of their own.
pub(crate) fn run(workspace: &Workspace, programs: &Programs, report: &Report) {
    let Some(images) = Images::build(workspace, report) else { return };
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
    /// Builds them with the programs of the tests, which must be there; in the full size they compile their own. None
    /// where no image can be built.
    fn build(workspace: &Workspace, report: &Report) -> Option<Self> {
        let folder = workspace.keep().join("images");
        let buildah = report.check("images, tools and bases", || {
            let mirror = bases::mirror()?;
            let buildah = Buildah::prepare(&folder)?;
            bases::debian(&buildah, &mirror)?;
            if workspace.is_full {
                bases::rust(&buildah)?;
            }
            Ok(buildah)
        })?;
        let context = folder.join("context");
        report.check("images, programs", || provide_programs(workspace, &context))?;

        let from_root = |file: &str, arguments: &[&str], name: &str| {
            let file = workspace.root.join(file);
            if workspace.is_full {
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
        build("sn17-scorer", &|name| {
            let hub = Hub::start(workspace)?;
            from_root(WORKERS, &["--build-arg", &format!("HF_ENDPOINT={}", hub.url())], name)
        });
        build("sn17-front", &|name| from_root(FRONT, &[], name));
        Some(Self { buildah, names })
    }

    /// Runs them beside the deployment that `outputs` describes, whose queues nobody else may take from meanwhile.
    fn test(&self, workspace: &Workspace, outputs: &Path, programs: &Programs, report: &Report) {
        let Some(program) = programs.suite(BLACK_BOX) else { return };
        let mut command = program.command(workspace);
        command.arg(IMAGES_FILTER).env("SN17_AWS_OUTPUTS", outputs);
        command.env("SN17_BUILDAH", self.buildah.script()).env("SN17_IMAGES", self.names.join(" "));
        libtest::run(report, &program.suite, "buildah", RUN_LIMIT, || Ok(command));
        report.check("images, down", || self.buildah.clean());
    }
}

/// Writes what the image of `sn17 serve` is built from, and puts the workers beside its `bin/sn17`.
fn provide_programs(workspace: &Workspace, context: &Path) -> anyhow::Result<()> {
    dist::write_container(workspace, &workspace.program("sn17"), context)?;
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
