//! Builds the scoring containers' image from the scoring function's own program, and pushes the image to ECR.

use std::io::Write as _;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;

use anyhow::Context;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use fs_err as fs;
use serde_json::json;
use sha2::{Digest, Sha256};

use crate::account::Account;
use crate::installer::process;
use crate::parameters::{Parameters, Worker};
use crate::progress::Progress;
use crate::sdk;

pub(crate) const WORKER_IMAGE: &str = "WorkerImage";
const CONTAINERFILE: &str = include_str!("../../../gpu-workers/Containerfile");
const ENGINES: [&str; 2] = ["docker", "podman"];
const COMMAND_LIMIT: Duration = Duration::from_secs(120);
/// The program inside the scoring function's code.
const PROGRAM: &str = "built/scorer";
const TAG_CHARS: usize = 16;

/// An image that this deployment provides.
#[derive(Clone, Debug)]
pub(crate) struct WorkerImage {
    registry: String,
    repository: String,
    /// The Containerfile's `VARIANT`.
    variant: &'static str,
}

pub(crate) fn repository(stack: &str) -> String {
    format!("sn17-built/{}", stack.to_lowercase())
}

/// Whether an earlier deployment of this stack has built `image`.
pub(crate) fn is_built_for(image: &str, stack: &str) -> bool {
    image.contains(&format!(".amazonaws.com/{}:", repository(stack)))
}

impl WorkerImage {
    /// `None` if the stack needs no image, or the operator provides the image. Gives a stack without an image a preliminary tag.
    pub(crate) fn plan(
        account: &Account,
        stack: &str,
        parameters: &mut Parameters,
    ) -> anyhow::Result<Option<Self>> {
        let image = parameters.get(WORKER_IMAGE);
        let is_outdated = is_built_for(&image, stack) && !parameters.set.contains_key(WORKER_IMAGE);
        if !parameters.has_containers() || !(image.is_empty() || is_outdated) {
            return Ok(None);
        }
        let planned = Self {
            registry: format!("{}.dkr.ecr.{}.amazonaws.com", account.id, account.region),
            repository: repository(stack),
            variant: if parameters.worker() == Worker::Gpu { "gpu" } else { "cpu" },
        };
        if image.is_empty() {
            parameters.name(WORKER_IMAGE, planned.address("to-be-built"))?;
        }
        Ok(Some(planned))
    }

    /// Fails before the long build of the functions if a first image could not be built afterwards.
    pub(crate) fn check_engine(parameters: &Parameters) -> anyhow::Result<()> {
        if parameters.set.contains_key(WORKER_IMAGE) { engine().map(drop) } else { Ok(()) }
    }

    /// Returns the image's address. Its tag is a hash of its inputs, so an unchanged image is not built again.
    pub(crate) fn provide(
        &self,
        account: &Account,
        template: &Path,
        progress: Progress,
    ) -> anyhow::Result<String> {
        let context = tempfile::tempdir().context("cannot create a temporary folder")?;
        let program = scorer_program(account, template)?;
        let hash = Sha256::new().chain_update(CONTAINERFILE).chain_update(&program).finalize();
        let tag = format!("{}-{}", self.variant, &hex::encode(hash)[..TAG_CHARS]);
        let address = self.address(&tag);
        let repository = json!({ "repositoryName": self.repository });
        account.sdk.call_unless(
            "RepositoryAlreadyExistsException",
            "ecr",
            "create_repository",
            repository,
        )?;
        let query = json!({ "repositoryName": self.repository, "imageIds": [{ "imageTag": tag }] });
        let found = account.sdk.call_unless("ImageNotFoundException", "ecr", "describe_images", query)?;
        if sdk::rows(&found["imageDetails"]).next().is_some() {
            progress.say("image", &format!("{address} is up to date"));
            return Ok(address);
        }

        let engine = engine()?;
        write_context(context.path(), &program)?;
        progress.say(
            "image",
            &format!("building with {engine}; the image has several gigabytes of libraries and models"),
        );
        let mut build = Command::new(engine);
        build.args([
            "build",
            "--platform",
            "linux/amd64",
            "--tag",
            &address,
            "--build-arg",
            "PROGRAMS=given",
        ]);
        build.args(["--build-arg", &format!("VARIANT={}", self.variant)]);
        build.args(std::env::var_os("HF_ENDPOINT").iter().flat_map(|_| ["--build-arg", "HF_ENDPOINT"]));
        run(
            build.arg("--file").arg(context.path().join("Containerfile")).arg(context.path()),
            "build the image",
        )?;
        self.log_in(account, engine)?;
        progress.say("image", &format!("pushing {address}"));
        run(Command::new(engine).args(["push", &address]), "push the image")?;
        Ok(address)
    }

    fn log_in(&self, account: &Account, engine: &str) -> anyhow::Result<()> {
        let response = account.sdk.call("ecr", "get_authorization_token", json!({}))?;
        let token = STANDARD.decode(sdk::text(&response, "/authorizationData/0/authorizationToken")?)?;
        let password = token.strip_prefix(b"AWS:").context("ECR returned a token of an unknown format")?;
        let mut login = Command::new(engine);
        login.args(["login", "--username", "AWS", "--password-stdin", &self.registry]);
        let mut child = login.stdin(Stdio::piped()).stdout(std::io::stderr()).spawn()?;
        child.stdin.take().context("the login has no standard input")?.write_all(password)?;
        anyhow::ensure!(
            child.wait()?.success(),
            "{engine} cannot log in to {}, as it says above",
            self.registry
        );
        Ok(())
    }

    fn address(&self, tag: &str) -> String {
        format!("{}/{}:{tag}", self.registry, self.repository)
    }
}

/// The first container engine that runs.
fn engine() -> anyhow::Result<&'static str> {
    let runs = |engine: &&str| {
        process::run(Command::new(engine).arg("info"), COMMAND_LIMIT).is_ok_and(|info| info.is_success)
    };
    ENGINES.into_iter().find(runs).context(
        "containers need an image, and neither Docker nor Podman runs here to build it: start one of them, name an image with \
         WorkerImage (docs/operators/gpu-workers.md), or score in a function with Worker=Lambda",
    )
}

/// Takes the program out of the function's ZIP file.
fn scorer_program(account: &Account, template: &Path) -> anyhow::Result<Vec<u8>> {
    let code = sdk::text(&account.sdk.template(template)?, "/Resources/Scorer/Properties/CodeUri")?;
    let code = template.with_file_name(code);
    let folder = tempfile::tempdir().context("cannot create a temporary folder")?;
    process::succeed(
        Command::new("python3").args(["-m", "zipfile", "-e"]).arg(&code).arg(folder.path()),
        COMMAND_LIMIT,
    )?;
    Ok(fs::read(folder.path().join(PROGRAM))?)
}

fn write_context(folder: &Path, program: &[u8]) -> anyhow::Result<()> {
    fs::write(folder.join("Containerfile"), CONTAINERFILE)?;
    // The Containerfile copies both programs into one stage, but the scorer's image does not contain the duelist.
    fs::write(folder.join("duelist"), "")?;
    fs::write(folder.join("scorer"), program)?;
    #[cfg(unix)]
    fs::set_permissions(folder.join("scorer"), std::os::unix::fs::PermissionsExt::from_mode(0o755))?;
    Ok(())
}

/// The engine shows its own progress. Standard output is kept for the deployment's results.
fn run(command: &mut Command, purpose: &str) -> anyhow::Result<()> {
    let status = command
        .stdin(Stdio::null())
        .stdout(std::io::stderr())
        .status()
        .with_context(|| format!("cannot {purpose}"))?;
    anyhow::ensure!(status.success(), "cannot {purpose}, as the output above says; the stack is unchanged");
    Ok(())
}
