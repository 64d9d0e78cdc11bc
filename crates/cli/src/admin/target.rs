//! Which network an operator's command is for.

use std::path::Path;

use anyhow::Context as _;
use clap::Args;
use secrecy::SecretString;
use sn17_program::network_url::network_url;
use sn17_program::trust::TrustArgs;
use sn17_serve::data::DataFolder;

use super::Admin;
use super::server::AdminClient;

/// The network: the data folder on this machine, or a deployed network if a URL is given.
#[derive(Args, Debug)]
pub(crate) struct Target {
    /// Manage the network at this URL instead of a local data folder.
    #[arg(long, value_name = "URL", requires = "admin_key")]
    pub(crate) url: Option<String>,
    /// The admin key of the network at --url. The admin key authorises the operator's commands. Find the key in the
    /// file `admin-key` in the network's data folder, or run `sn17-aws env` for a network on AWS. Prefer the
    /// environment variable, because other users of this machine can see command-line arguments.
    #[arg(long, env = "SN17_ADMIN_KEY", hide_env_values = true, value_name = "KEY")]
    pub(super) admin_key: Option<SecretString>,
    #[command(flatten)]
    pub(super) trust: TrustArgs,
}

impl Target {
    pub(crate) fn open(self, data: &Path) -> anyhow::Result<Admin> {
        match self.url {
            None => Admin::open(&DataFolder::open(data)?),
            Some(url) => {
                let key =
                    self.admin_key.context("--url needs --admin-key, or the variable SN17_ADMIN_KEY")?;
                Ok(Admin::Server(AdminClient::remote(&network_url(&url), key, &self.trust.read()?)?))
            }
        }
    }
}
