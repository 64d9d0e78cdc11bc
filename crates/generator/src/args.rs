//! The options that go with `--generator`, in every command that has it.

use std::path::{Path, PathBuf};

use anyhow::bail;
use clap::Args;
use sn17_import::{Turn, Up, UpAxes};
use sn17_teams::model::concurrency::CONCURRENCY_MAX;

use crate::key::Environment;
use crate::preset::TIMEOUT_SECS_MAX;
use crate::storage::StateFolder;

/// A dollar a day at $0.05 a call.
const CALLS_PER_DAY: u32 = 20;
const PICTURE_SIZE: &str = "1024x1024";

#[derive(Args, Clone, Debug)]
pub struct GeneratorArgs {
    /// The up axis of the generator's output: y, -y, z, -z, x or -x. Pass the option once for all generators, or once
    /// per generator. Defaults to the axis in the generator's preset (a ready-made configuration listed by
    /// `sn17 miner presets`). If no preset sets an axis, the file format's convention applies.
    #[arg(long, value_name = "AXIS", allow_hyphen_values = true)]
    pub up: Vec<Up>,
    /// Rotate the generator's output around the up axis so that it faces forward: 90, 180 or 270 degrees, anticlockwise
    /// as seen from above. Pass the option once for all generators, or once per generator. Defaults to the angle in the
    /// generator's preset (a ready-made configuration listed by `sn17 miner presets`). If no preset sets an angle, the
    /// output is not rotated.
    #[arg(long, value_name = "DEG", allow_hyphen_values = true)]
    pub turn: Vec<Turn>,
    /// The timeout for generating one object, in seconds [default: the preset's timeout, such as 570 for a hosted generator; 1800
    /// for a command on an on-demand network; otherwise 280].
    #[arg(long, value_name = "SECS", value_parser = clap::value_parser!(u64).range(1..=TIMEOUT_SECS_MAX))]
    pub timeout: Option<u64>,
    /// The URL of an OpenAI-compatible text-to-image server, which lets image-only generators handle text prompts. If
    /// the server needs an API key, set `SN17_PICTURE_KEY`. For OpenAI's own server, you can set `OPENAI_API_KEY`
    /// instead.
    #[arg(long = "image-server", value_name = "URL", env = "SN17_PICTURE_SERVER", hide_env_values = true)]
    pub picture_server: Option<String>,
    /// The text-to-image model to request from --image-server, such as `gpt-image-2.6-flare`. Required for OpenAI
    /// [default: the server's default model].
    #[arg(long = "image-model", value_name = "NAME", requires = "picture_server")]
    pub picture_model: Option<String>,
    /// The image size to request from --image-server, in pixels.
    #[arg(long = "image-size", value_name = "WIDTHxHEIGHT", default_value = PICTURE_SIZE)]
    pub picture_size: String,
    /// The maximum number of paid calls per UTC day to each hosted generator. The same limit applies to the
    /// text-to-image service at --image-server.
    #[arg(long, value_name = "N", env = "SN17_CALLS_PER_DAY", default_value_t = CALLS_PER_DAY)]
    pub calls_per_day: u32,
    /// The maximum number of jobs that a hosted generator runs at once on an on-demand network. Pass the option once for
    /// all generators, or once per generator [default: the preset's value, which suits the service's smallest plan].
    #[arg(
        long,
        value_name = "N",
        env = "SN17_CONCURRENCY",
        value_parser = clap::value_parser!(u32).range(1..=i64::from(CONCURRENCY_MAX))
    )]
    pub concurrency: Vec<u32>,
    /// The folder in which sn17 records unfinished requests to hosted generators, and each day's number of paid calls.
    /// These records survive a restart [default: ~/.local/state/sn17/paid-jobs].
    #[arg(long, value_name = "DIR", env = "SN17_PAID_JOBS")]
    pub paid_jobs: Option<PathBuf>,
    /// Replaces `paid_jobs` on a host without a disk.
    #[arg(skip)]
    pub state_folder: Option<StateFolder>,
}

impl Default for GeneratorArgs {
    fn default() -> Self {
        Self {
            up: Vec::new(),
            turn: Vec::new(),
            timeout: None,
            picture_server: None,
            picture_model: None,
            picture_size: PICTURE_SIZE.to_owned(),
            calls_per_day: CALLS_PER_DAY,
            concurrency: Vec::new(),
            paid_jobs: None,
            state_folder: None,
        }
    }
}

impl GeneratorArgs {
    /// The options of each of so many generators.
    pub fn for_each(&self, generators: usize) -> anyhow::Result<Vec<Self>> {
        let ups = one_for_each("--up", &self.up, generators)?;
        let turns = one_for_each("--turn", &self.turn, generators)?;
        let concurrencies = one_for_each("--concurrency", &self.concurrency, generators)?;
        let values = ups.into_iter().zip(turns).zip(concurrencies);
        Ok(values.map(|((up, turn), concurrency)| Self { up, turn, concurrency, ..self.clone() }).collect())
    }

    /// The axes and the turn that were given, and for the rest those of `preset`.
    pub fn axes_or(&self, preset: UpAxes) -> UpAxes {
        let axes = self.up.first().map_or(preset, |up| Some(*up).into());
        UpAxes { turn: self.turn.first().copied().unwrap_or(preset.turn), ..axes }
    }

    pub(crate) fn journals(&self, environment: Environment<'_>) -> Option<StateFolder> {
        let folder =
            |variable| environment(variable).map(PathBuf::from).filter(|folder| Path::is_absolute(folder));
        let state = || folder("XDG_STATE_HOME").or_else(|| Some(folder("HOME")?.join(".local/state")));
        let on_disk = self.paid_jobs.clone().or_else(|| Some(state()?.join("sn17/paid-jobs")));
        self.state_folder.clone().or(on_disk.as_deref().map(StateFolder::on_disk))
    }
}

/// Each generator's values of an option that is given once for all, or once for each.
fn one_for_each<T: Copy>(option: &str, values: &[T], generators: usize) -> anyhow::Result<Vec<Vec<T>>> {
    match values.len() {
        0 | 1 => Ok(vec![values.to_vec(); generators]),
        given if given == generators => Ok(values.iter().map(|value| vec![*value]).collect()),
        given => bail!(
            "{option} is given {given} times: give it once, or once for each of the {generators} generators"
        ),
    }
}
