//! Runs each simplifier as a process, and measures the process.

use std::ffi::OsString;
use std::path::Path;
use std::process::Command;

use anyhow::{Context as _, ensure};

use crate::model::Model;

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum Contender {
    Sn17,
    /// gltfpack's default simplifier.
    Gltfpack,
    /// gltfpack with its optional modes that move vertices and cross seams.
    GltfpackTuned,
    GltfTransform,
}

#[derive(Clone, Copy)]
pub(crate) struct Job<'a> {
    pub(crate) peers: &'a Path,
    pub(crate) input: &'a Path,
    pub(crate) output: &'a Path,
    pub(crate) source_triangles: usize,
    pub(crate) budget: usize,
}

#[derive(Clone, Copy)]
pub(crate) struct Usage {
    pub(crate) cpu_secs: f64,
    pub(crate) peak_megabytes: f64,
}

impl Contender {
    pub(crate) const ALL: [Self; 4] = [Self::Sn17, Self::Gltfpack, Self::GltfpackTuned, Self::GltfTransform];

    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Sn17 => "sn17",
            Self::Gltfpack => "gltfpack",
            Self::GltfpackTuned => "gltfpack -sv -sp",
            Self::GltfTransform => "glTF-Transform",
        }
    }

    pub(crate) fn run(self, job: Job<'_>) -> anyhow::Result<(Usage, Model)> {
        let measured = job.output.with_extension("time");
        let mut command = Command::new("time");
        command.args(["--format", "%U %S %M", "--output"]).arg(&measured).args(self.command_line(job)?);
        let output = command.output().context("cannot run GNU time; install the package `time`")?;
        ensure!(
            output.status.success(),
            "{} failed: {}",
            self.name(),
            String::from_utf8_lossy(&output.stderr)
        );
        let figures: Vec<f64> = std::fs::read_to_string(measured)?
            .split_whitespace()
            .map(str::parse)
            .collect::<Result<_, _>>()?;
        let [user_secs, system_secs, kilobytes] =
            figures.try_into().ok().context("unexpected output of GNU time")?;
        let usage = Usage { cpu_secs: user_secs + system_secs, peak_megabytes: kilobytes / 1000.0 };
        Ok((usage, Model::read(job.output)?))
    }

    /// The peers' error limits are raised, so that they get as close to the budget as they can. Without any limit, gltfpack
    /// meets a budget by deleting the whole mesh. No contender quantizes.
    fn command_line(self, job: Job<'_>) -> anyhow::Result<Vec<OsString>> {
        let ratio = OsString::from((job.budget as f64 / job.source_triangles as f64).to_string());
        let peer = |name: &str| job.peers.join("node_modules/.bin").join(name).into_os_string();
        let input = OsString::from(job.input);
        let output = OsString::from(job.output);
        let (mut line, flags): (Vec<OsString>, &[&str]) = match self {
            Self::Sn17 => {
                let program = std::env::current_exe()?.into();
                (
                    vec![
                        program,
                        "export".into(),
                        input,
                        output,
                        format!("--triangles={}", job.budget).into(),
                    ],
                    &[],
                )
            }
            Self::Gltfpack | Self::GltfpackTuned => {
                let line =
                    vec![peer("gltfpack"), "-i".into(), input, "-o".into(), output, "-si".into(), ratio];
                (line, &["-se", "0.1", "-noq"])
            }
            Self::GltfTransform => (
                vec![peer("gltf-transform"), "simplify".into(), input, output, "--ratio".into(), ratio],
                &["--error", "1"],
            ),
        };
        line.extend(flags.iter().map(OsString::from));
        if self == Self::GltfpackTuned {
            line.extend(["-sv".into(), "-sp".into()]);
        }
        Ok(line)
    }
}
