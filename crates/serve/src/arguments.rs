//! The arguments of `sn17 serve`.

use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;

use clap::{Args, ValueEnum};
use ipnet::IpNet;
use sn17_app::{NetworkInfo, OverloadResponse, PolicyKind, PublicUrl};
use sn17_core::{Hotkey, ss58};
use sn17_environment::file::policy_file::Request;
use sn17_generator::prompt_writer::WriterArgs;
use sn17_http::RateLimits;
use sn17_jobs::{DeviceArgs, PoolArgs};
use sn17_listen::Proxies;
use sn17_models::Choice;

use super::chain::ChainArgs;
use super::cluster::ClusterArgs;
use super::config::{Config, PolicyOptions, Verdicts};
use super::judging::JudgingArgs;
use super::prompt_check::PromptCheckArgs;

#[derive(Args, Clone, Debug)]
pub struct ServeArgs {
    /// The address to listen on: `IP:PORT`, `HOST:PORT` or a port. The same port serves both HTTP and HTTPS.
    #[arg(long, default_value = "127.0.0.1:4443", env = "SN17_LISTEN", value_parser = sn17_listen::address::serve)]
    listen: SocketAddr,
    /// The folder in which the network stores its data.
    #[arg(long, default_value = "data", env = "SN17_DATA")]
    data: PathBuf,
    /// The SS58 address of the validator hotkey, which identifies this network in miners' signed requests [default: a
    /// hotkey that sn17 generates once for each data folder].
    #[arg(long, env = "SN17_VALIDATOR_HOTKEY", value_parser = ss58::decode)]
    validator_hotkey: Option<Hotkey>,
    /// A JSON file that lists the registered miners. The file is reloaded when it changes [default: metagraph.json in
    /// the --data folder].
    #[arg(long, env = "SN17_METAGRAPH")]
    metagraph: Option<PathBuf>,
    #[command(flatten)]
    chain: ChainArgs,
    /// The network's rules and limits: `on-demand`, `default`, `small` or a JSON file. `on-demand` is for your own
    /// generators. `default` runs a competition, and `small` a competition for two to ten miners. A JSON file overrides
    /// individual settings, and does not turn an existing on-demand network into a competition. The data folder keeps the
    /// policy until you pass this option again.
    #[arg(long, env = "SN17_POLICY")]
    policy: Option<PathBuf>,
    /// Run an open competition, even if the network was previously an on-demand network. The network then creates
    /// synthetic tasks for idle miners, which costs money with hosted (paid) generators.
    #[arg(long, env = "SN17_COMPETITION")]
    competition: bool,
    /// The scoring models to use. Accepts a folder, `open` (the openly licensed models), `original` (404-GEN's
    /// models) or `synthetic` (test stubs). Without this option, an existing network keeps its models, unless they are
    /// synthetic. A new network defaults to `open`, and downloads the models on first use.
    #[arg(long, value_name = "SET|DIR", env = "SN17_MODELS")]
    models: Option<Choice>,
    #[command(flatten)]
    devices: DeviceArgs,
    #[command(flatten)]
    pool: PoolArgs,
    /// A folder of PNG, JPEG and WebP images to use as prompts for synthetic (network-created) tasks.
    #[arg(long, env = "SN17_PROMPT_IMAGES", value_name = "DIR")]
    prompt_images: Option<PathBuf>,
    /// A text file of image URLs, one per line, to use as prompts for synthetic tasks. The images are downloaded at
    /// start-up. Only public HTTPS URLs are allowed.
    #[arg(long, env = "SN17_PROMPT_IMAGE_URLS", value_name = "FILE")]
    prompt_image_urls: Option<PathBuf>,
    /// A file of text prompts for synthetic (network-created) tasks. Accepts one prompt per line, or JSON such as the
    /// output of `sn17 prompts collect --json` [default: a built-in prompt set].
    #[arg(long, env = "SN17_PROMPTS")]
    prompts: Option<PathBuf>,
    #[command(flatten)]
    prompt_writers: WriterArgs,
    #[command(flatten)]
    prompt_check: PromptCheckArgs,
    #[command(flatten)]
    listener: ListenerArgs,
    /// The base URL for links to this network, such as `https://network.example` [default: the URL that the client used
    /// for its request].
    #[arg(long, env = "SN17_PUBLIC_URL", value_name = "URL")]
    public_url: Option<PublicUrl>,
    /// The network name shown in the web UI and on the network's public web pages, up to 60 characters [default: sn17].
    #[arg(long, env = "SN17_NETWORK_NAME", value_name = "TEXT", value_parser = NetworkInfo::read_name)]
    network_name: Option<String>,
    /// Contact details that the web UI shows to visitors who need an API key, up to 200 characters. Email addresses and
    /// HTTPS URLs become links.
    #[arg(long, env = "SN17_CONTACT", value_name = "TEXT", value_parser = NetworkInfo::read_contact)]
    contact: Option<String>,
    #[command(flatten)]
    cluster: ClusterArgs,
    #[command(flatten)]
    judge: JudgingArgs,
    /// Allow clients' webhook URLs to point to private IP addresses, and prompt image URLs to point to this machine.
    /// These URLs may use unencrypted HTTP. Use this option for local testing.
    #[arg(long, env = "SN17_PRIVATE_WEBHOOKS")]
    private_webhooks: bool,
    /// Accept and queue submissions, but do not score them.
    #[arg(long, conflicts_with = "simulate", env = "SN17_NO_WORKER")]
    no_worker: bool,
    /// Do not lengthen the miners' cooldowns when scoring falls behind. The backlog can then grow without limit. Clients
    /// still go first, and tasks that might not finish are still refused.
    #[arg(long, env = "SN17_NO_SLOWDOWN")]
    no_slowdown: bool,
    /// Simulate scoring, for developing clients and miners. The server's HTTP routes under /simulate control the
    /// scores. The server must listen on a loopback address.
    #[arg(long, env = "SN17_SIMULATE")]
    simulate: bool,
}

impl ServeArgs {
    /// Reads the policy that they name.
    pub fn into_config(self) -> anyhow::Result<Config> {
        self.into_config_of(None)
    }

    /// The same for a network that is on demand unless they name a competition, whatever its data folder says.
    pub fn into_config_on_demand(self) -> anyhow::Result<Config> {
        self.into_config_of(Some(PolicyKind::OnDemand))
    }

    fn into_config_of(self, kind: Option<PolicyKind>) -> anyhow::Result<Config> {
        let kind = if self.competition { Some(PolicyKind::Competition) } else { kind };
        let given = match (self.policy.as_deref().map(Request::read).transpose()?, kind) {
            (Some(given), Some(PolicyKind::Competition)) => Some(given.competition()?),
            (Some(given), Some(PolicyKind::OnDemand)) => Some(given.on_demand()),
            (given, _) => given,
        };
        Ok(self.into_config_with(PolicyOptions { given, kind }))
    }

    fn into_config_with(self, policy_options: PolicyOptions) -> Config {
        let verdicts = match (self.simulate, self.no_worker) {
            (true, _) => Verdicts::Scripted,
            (false, true) => Verdicts::Off,
            (false, false) => Verdicts::Scored { program: None },
        };
        Config {
            listen: self.listen,
            data: self.data,
            validator: self.validator_hotkey,
            metagraph: self.metagraph,
            chain: self.chain,
            policy_options: Some(policy_options),
            verdicts,
            overload_response: if self.no_slowdown {
                OverloadResponse::ReportOnly
            } else {
                OverloadResponse::SlowDown
            },
            models: self.models,
            devices: self.devices,
            pool: self.pool,
            judge: self.judge,
            prompts: self.prompts,
            prompt_images: self.prompt_images,
            prompt_image_urls: self.prompt_image_urls,
            prompt_writers: self.prompt_writers,
            prompt_check: self.prompt_check,
            public_url: self.public_url,
            network: NetworkInfo { name: self.network_name, contact: self.contact },
            cluster: self.cluster,
            private_webhooks: self.private_webhooks,
            ..self.listener.into_config()
        }
    }
}

// The options of a listener, which a collector has too. A doc comment would become the command's help.
#[derive(Args, Clone, Debug)]
pub struct ListenerArgs {
    /// The TLS certificate chain, as a PEM file [default: a self-signed certificate for localhost].
    #[arg(long, requires = "tls_key", env = "SN17_TLS_CERTIFICATE")]
    tls_certificate: Option<PathBuf>,
    /// The TLS private key, as a PEM file.
    #[arg(long, requires = "tls_certificate", env = "SN17_TLS_KEY")]
    tls_key: Option<PathBuf>,
    /// The rate limits to apply per client IP address. `original` applies the same limits as 404-GEN's gateway.
    #[arg(long, value_enum, default_value_t, env = "SN17_RATE_LIMITS")]
    rate_limits: RateLimitsChoice,
    /// The reverse proxies to trust, as comma-separated IP addresses or CIDR ranges (10.0.0.0/8). For requests from
    /// these proxies, the client's IP address is read from `x-forwarded-for`. The requested URL is read from
    /// `x-forwarded-host`, `x-forwarded-proto`, `x-forwarded-port` and `forwarded`.
    #[arg(long, value_name = "IP", value_delimiter = ',', value_parser = read_network, env = "SN17_TRUSTED_PROXIES")]
    trusted_proxies: Vec<IpNet>,
}

impl ListenerArgs {
    /// The defaults with these options.
    pub fn into_config(self) -> Config {
        Config {
            certificate: self.tls_certificate.zip(self.tls_key),
            rate_limits: match self.rate_limits {
                RateLimitsChoice::Original => RateLimits::default(),
                RateLimitsChoice::None => RateLimits::NONE,
            },
            proxies: Proxies::new(self.trusted_proxies),
            ..Config::default()
        }
    }
}

/// The choice of rate limits for each client address.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
enum RateLimitsChoice {
    /// The same limits as 404-GEN's gateway.
    #[default]
    Original,
    /// No limits, for benchmarks or behind a proxy that does its own rate limiting.
    None,
}

fn read_network(text: &str) -> Result<IpNet, String> {
    let address = || text.parse::<IpAddr>().map(IpNet::from);
    let network = text.parse().or_else(|_| address());
    network.map_err(|_| "neither an IP address nor a network like 10.0.0.0/8".to_owned())
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use clap::{Command, FromArgMatches as _};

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

    #[test]
    fn proxies_are_addresses_or_networks() {
        for (text, network) in
            [("10.0.0.0/8", "10.0.0.0/8"), ("10.0.0.1", "10.0.0.1/32"), ("2001:db8::1", "2001:db8::1/128")]
        {
            assert_eq!(read_network(text).unwrap().to_string(), network);
        }
        for text in ["", "nginx", "10.0.0.1:80", "10.0.0.0/33"] {
            assert!(read_network(text).is_err(), "{text}");
        }
    }

    #[test]
    fn a_config_has_the_defaults_of_the_options() {
        let command = ServeArgs::augment_args(Command::new("serve")).mut_args(|option| option.env(None));
        let config =
            ServeArgs::from_arg_matches(&command.get_matches_from(["serve"])).unwrap().into_config().unwrap();
        let default = Config {
            listen: config.listen,
            policy_options: Some(PolicyOptions::default()),
            ..Config::default()
        };
        assert_eq!(format!("{config:#?}"), format!("{default:#?}"));
    }
}
