//! What the `sn17` binary needs in order to run a local network for `make`. This crate cannot start a network itself.

use std::path::{Path, PathBuf};

use secrecy::SecretString;
use sn17_wire::v1::Generator;

use super::MakeArgs;
use crate::api::Api;
use crate::login::{AccessArgs, DefaultNetwork};
pub use crate::miner_start::MinerStart;

/// Unfinished tasks are counted up to this number.
pub const COUNTED_TASKS_MAX: usize = 100;

/// A running network on this machine.
#[derive(Debug)]
pub struct Connection {
    pub url: String,
    pub key: SecretString,
    /// The folder in which an interrupted command records its task.
    pub markers: PathBuf,
    /// The miners' names for the values of `--generator`.
    pub generators: Vec<String>,
    /// Set if the network runs only as long as `make` commands use it.
    pub miner_start: Option<MinerStart>,
}

impl MakeArgs {
    pub fn data_folder(&self) -> Option<&Path> {
        self.data.as_deref()
    }

    pub fn generator_values(&self) -> &[String] {
        &self.generators
    }

    pub fn default_network(&self) -> DefaultNetwork {
        self.access.default_network()
    }

    /// Whether the command only downloads the result of an existing task.
    pub const fn is_download(&self) -> bool {
        self.task.is_some()
    }

    pub const fn is_dry_run(&self) -> bool {
        self.dry_run
    }

    pub fn connect(&mut self, connection: Connection) {
        self.access = AccessArgs::direct(&connection.url, connection.key);
        self.generators = connection.generators;
        self.markers = Some(connection.markers);
        self.miner_start = connection.miner_start;
    }
}

pub async fn generators(api: &Api) -> anyhow::Result<Vec<Generator>> {
    Ok(api.generators().await?.generators)
}

pub async fn count_unfinished_tasks(api: &Api) -> anyhow::Result<usize> {
    let mut count = 0;
    for status in ["queued", "running"] {
        count += api.find(&[("status", status.to_owned())], COUNTED_TASKS_MAX).await?.tasks.len();
    }
    Ok(count.min(COUNTED_TASKS_MAX))
}
