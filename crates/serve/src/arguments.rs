//! The arguments of `sn17 serve`.

use std::net::SocketAddr;
use std::path::PathBuf;

use clap::{Args, ValueEnum};
use sn17_app::PublicUrl;
use sn17_core::Hotkey;
use sn17_http::{RateLimits, Routes};
use sn17_jobs::DeviceArgs;
use sn17_models::Choice;
use sn17_wire::ss58;

use super::chain::ChainArgs;
use super::cluster::ClusterArgs;
use super::judging::JudgingArgs;
use super::prompt_check::PromptCheckArgs;
use super::proxies::ProxyArgs;

#[derive(Args, Clone, Debug)]
pub struct ServeArgs {
    /// Address for plain HTTP and TLS, on one port: `ADDRESS:PORT`, `NAME:PORT`, or only a port.
    #[arg(long, default_value = "127.0.0.1:4443", env = "SN17_LISTEN", value_parser = sn17_listen::address::serve)]
    pub listen: SocketAddr,
    /// Folder for everything that is kept.
    #[arg(long, default_value = "data", env = "SN17_DATA")]
    pub data: PathBuf,
    /// The validator hotkey that miners address and sign for (ss58). Without it, one is made for the data folder.
    #[arg(long, env = "SN17_VALIDATOR_HOTKEY", value_parser = ss58::decode)]
    pub validator_hotkey: Option<Hotkey>,
    /// The registered miners, a JSON file that is read again whenever it changes [default: DATA/metagraph.json].
    #[arg(long, env = "SN17_METAGRAPH")]
    pub metagraph: Option<PathBuf>,
    #[command(flatten)]
    pub chain: ChainArgs,
    /// The numbers of the network's rules: `small`, for two to ten miners, or a JSON file; whatever it leaves out keeps its
    /// default.
    #[arg(long, env = "SN17_POLICY")]
    pub policy: Option<PathBuf>,
    /// The models that score: `open`, `open-1`, `open-2`, `original`, `synthetic`, or a folder. Without it, a network keeps those
    /// that it began with, and a new one takes the open set, which is downloaded once. `open` is `open-2`, unless the network
    /// has paid by `open-1`.
    #[arg(long, value_name = "SET|DIR", env = "SN17_MODELS")]
    pub models: Option<Choice>,
    #[command(flatten)]
    pub devices: DeviceArgs,
    /// Pictures for synthetic image tasks, a folder of PNG, JPEG and WebP files.
    #[arg(long, env = "SN17_PROMPT_IMAGES", value_name = "DIR")]
    pub prompt_images: Option<PathBuf>,
    /// Pictures for synthetic image tasks, a text file with one https URL a line; they are fetched at the start, and from
    /// the public internet only.
    #[arg(long, env = "SN17_PROMPT_IMAGE_URLS", value_name = "FILE")]
    pub prompt_image_urls: Option<PathBuf>,
    /// Prompts for synthetic tasks: a text file with one a line, or JSON such as a collector's batch; without it, a list
    /// of our own.
    #[arg(long, env = "SN17_PROMPTS")]
    pub prompts: Option<PathBuf>,
    #[command(flatten)]
    pub prompt_check: PromptCheckArgs,
    /// TLS certificate chain (PEM); without it, one is made for localhost.
    #[arg(long, requires = "tls_key", env = "SN17_TLS_CERTIFICATE")]
    pub tls_certificate: Option<PathBuf>,
    /// TLS private key (PEM).
    #[arg(long, requires = "tls_certificate", env = "SN17_TLS_KEY")]
    pub tls_key: Option<PathBuf>,
    /// Rate limits for each client address.
    #[arg(long, value_enum, default_value_t, env = "SN17_RATE_LIMITS")]
    pub rate_limits: RateLimitsChoice,
    #[command(flatten)]
    pub proxies: ProxyArgs,
    /// The address with which links to this network begin, such as `https://network.example`. Without it, each client gets the
    /// one that it has used.
    #[arg(long, env = "SN17_PUBLIC_URL", value_name = "URL")]
    pub public_url: Option<PublicUrl>,
    #[command(flatten)]
    pub cluster: ClusterArgs,
    #[command(flatten)]
    pub judge: JudgingArgs,
    /// Send clients' webhooks to private addresses too, fetch pictures from this machine too, and both without
    /// encryption: for trying them out on one machine.
    #[arg(long, env = "SN17_PRIVATE_WEBHOOKS")]
    pub private_webhooks: bool,
    /// Take submissions but do not score them here.
    #[arg(long, conflicts_with = "simulate", env = "SN17_NO_WORKER")]
    pub no_worker: bool,
    /// For those who develop clients and miners: scripted verdicts, controlled under /simulate. Loopback only.
    #[arg(long, env = "SN17_SIMULATE")]
    pub simulate: bool,
    /// Which routes are served. This is not an argument: the command sets it.
    #[arg(skip)]
    pub routes: Routes,
    /// Prompts for synthetic tasks that the command brings itself; none for the bundled ones.
    #[arg(skip)]
    pub own_prompts: Vec<String>,
}

/// The choice of rate limits for each client address.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum RateLimitsChoice {
    /// The original gateway's.
    #[default]
    Original,
    /// None, for measurements and behind a proxy that has its own.
    None,
}

impl RateLimitsChoice {
    pub(super) fn limits(self) -> RateLimits {
        match self {
            Self::Original => RateLimits::default(),
            Self::None => RateLimits::NONE,
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use clap::Command;

    use super::*;

    /// The settings that are installed with the systemd unit.
    const SETTINGS: &str = include_str!("../../../infra/host/serve.env");

    #[test]
    fn every_option_can_be_set_by_a_variable() {
        let command = ServeArgs::augment_args(Command::new("serve"));
        let mut variables = BTreeSet::new();
        for option in command.get_arguments() {
            let variable = option.get_env().unwrap_or_else(|| panic!("{} has no variable", option.get_id()));
            variables.insert(variable.to_str().unwrap());
        }
        let settings: Vec<(&str, &str)> = SETTINGS.lines().filter_map(|line| line.split_once('=')).collect();
        assert!(settings.len() > 5);
        for (name, _) in settings {
            let name = name.trim_start_matches('#');
            assert!(variables.contains(name) || name == "RUST_LOG", "infra/host/serve.env: {name}");
        }
    }
}
