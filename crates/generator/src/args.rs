//! The options that go with `--generator`, in every command that has it.

use std::path::{Path, PathBuf};

use anyhow::bail;
use clap::Args;
use sn17_splat_file::Up;

use crate::key::Environment;
use crate::preset::TIMEOUT_SECS_MAX;

/// A dollar a day at $0.05 a call.
const CALLS_PER_DAY: u32 = 20;
const PICTURE_SIZE: &str = "1024x1024";

#[derive(Args, Clone, Debug)]
pub struct GeneratorArgs {
    /// The axis that points up in the generator's files: y, -y, z, -z, x or -x. Give it once for all generators, or once for
    /// each [default: the preset's, or else the format's].
    #[arg(long, value_name = "AXIS", allow_hyphen_values = true)]
    pub up: Vec<Up>,
    /// Timeout in seconds for generating one object [default: 280; for a rented generator 570].
    #[arg(long, value_name = "SECS", value_parser = clap::value_parser!(u64).range(1..=TIMEOUT_SECS_MAX))]
    pub timeout: Option<u64>,
    /// A server with OpenAI's route for images. It turns texts into pictures for generators that take no text. Its key, if it
    /// needs one, is read from `SN17_PICTURE_KEY`, and for OpenAI itself from `OPENAI_API_KEY`.
    #[arg(long, value_name = "URL", env = "SN17_PICTURE_SERVER", hide_env_values = true)]
    pub picture_server: Option<String>,
    /// The model that the picture server is asked for. OpenAI needs one, such as `gpt-image-2.6-flare` [default: the server's own choice].
    #[arg(long, value_name = "NAME", requires = "picture_server")]
    pub picture_model: Option<String>,
    /// The size that the picture server is asked for.
    #[arg(long, value_name = "WIDTHxHEIGHT", default_value = PICTURE_SIZE)]
    pub picture_size: String,
    /// Make at most this number of paid calls a day (UTC) to each rented generator or picture server.
    #[arg(long, value_name = "N", env = "SN17_CALLS_PER_DAY", default_value_t = CALLS_PER_DAY)]
    pub calls_per_day: u32,
    /// The folder that keeps open paid jobs and the day's calls over a restart [default: ~/.local/state/sn17/paid-jobs].
    #[arg(long, value_name = "DIR", env = "SN17_PAID_JOBS")]
    pub paid_jobs: Option<PathBuf>,
}

impl Default for GeneratorArgs {
    fn default() -> Self {
        Self {
            up: Vec::new(),
            timeout: None,
            picture_server: None,
            picture_model: None,
            picture_size: PICTURE_SIZE.to_owned(),
            calls_per_day: CALLS_PER_DAY,
            paid_jobs: None,
        }
    }
}

impl GeneratorArgs {
    /// The options of each of so many generators.
    pub fn for_each(&self, generators: usize) -> anyhow::Result<Vec<Self>> {
        match self.up.len() {
            0 | 1 => Ok(vec![self.clone(); generators]),
            given if given == generators => {
                Ok(self.up.iter().map(|up| Self { up: vec![*up], ..self.clone() }).collect())
            }
            given => bail!(
                "--up is given {given} times: give it once, or once for each of the {generators} generators"
            ),
        }
    }

    pub(crate) fn journals(&self, environment: Environment<'_>) -> Option<PathBuf> {
        let folder =
            |variable| environment(variable).map(PathBuf::from).filter(|folder| Path::is_absolute(folder));
        let state = || folder("XDG_STATE_HOME").or_else(|| Some(folder("HOME")?.join(".local/state")));
        self.paid_jobs.clone().or_else(|| Some(state()?.join("sn17/paid-jobs")))
    }
}
