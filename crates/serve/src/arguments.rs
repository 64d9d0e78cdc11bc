//! The arguments of `sn17 serve`.

use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;

use clap::{Args, ValueEnum};
use ipnet::IpNet;
use sn17_app::{NetworkInfo, PublicUrl};
use sn17_core::Hotkey;
use sn17_http::RateLimits;
use sn17_input_file::policy_file::Request;
use sn17_jobs::DeviceArgs;
use sn17_listen::Proxies;
use sn17_models::Choice;
use sn17_wire::ss58;

use super::chain::ChainArgs;
use super::cluster::ClusterArgs;
use super::config::{Config, Verdicts};
use super::judging::JudgingArgs;
use super::prompt_check::PromptCheckArgs;

#[derive(Args, Clone, Debug)]
pub struct ServeArgs {
    /// Address for plain HTTP and TLS, on one port: `ADDRESS:PORT`, `NAME:PORT`, or only a port.
    #[arg(long, default_value = "127.0.0.1:4443", env = "SN17_LISTEN", value_parser = sn17_listen::address::serve)]
    listen: SocketAddr,
    /// The data folder.
    #[arg(long, default_value = "data", env = "SN17_DATA")]
    data: PathBuf,
    /// The validator hotkey that miners address and sign for (ss58). Without it, one is made for the data folder.
    #[arg(long, env = "SN17_VALIDATOR_HOTKEY", value_parser = ss58::decode)]
    validator_hotkey: Option<Hotkey>,
    /// The registered miners, a JSON file that is read again whenever it changes [default: DATA/metagraph.json].
    #[arg(long, env = "SN17_METAGRAPH")]
    metagraph: Option<PathBuf>,
    #[command(flatten)]
    chain: ChainArgs,
    /// The policy: `on-demand`, for your own generators, the competitions `default` and `small` (for two to ten miners), or a JSON
    /// file of changed settings. With a file or without this option, a network on demand stays so.
    #[arg(long, env = "SN17_POLICY")]
    policy: Option<PathBuf>,
    /// Run a competition, even if the network has been on demand. Idle miners then get synthetic tasks, which rented generators
    /// charge for.
    #[arg(long, env = "SN17_COMPETITION")]
    competition: bool,
    /// The models that score: `open`, `open-1` to `open-4`, `original`, `synthetic`, or a folder. Without it, a network keeps those
    /// that it began with, and a new one takes the open set, which is downloaded once. `open` is `open-4`, unless the network has scored with an earlier one.
    #[arg(long, value_name = "SET|DIR", env = "SN17_MODELS")]
    models: Option<Choice>,
    #[command(flatten)]
    devices: DeviceArgs,
    /// Pictures for synthetic image tasks, a folder of PNG, JPEG and WebP files.
    #[arg(long, env = "SN17_PROMPT_IMAGES", value_name = "DIR")]
    prompt_images: Option<PathBuf>,
    /// Pictures for synthetic image tasks, a text file with one https URL a line; they are fetched at the start, and from
    /// the public internet only.
    #[arg(long, env = "SN17_PROMPT_IMAGE_URLS", value_name = "FILE")]
    prompt_image_urls: Option<PathBuf>,
    /// Prompts for synthetic tasks: a text file with one a line, or JSON such as a collector's batch; without it, a list
    /// of our own.
    #[arg(long, env = "SN17_PROMPTS")]
    prompts: Option<PathBuf>,
    #[command(flatten)]
    prompt_check: PromptCheckArgs,
    #[command(flatten)]
    listener: ListenerArgs,
    /// The address with which links to this network begin, such as `https://network.example`. Without it, each client gets the
    /// one that it has used.
    #[arg(long, env = "SN17_PUBLIC_URL", value_name = "URL")]
    public_url: Option<PublicUrl>,
    /// The name that the web page and shared pages show, of at most 60 characters [default: sn17].
    #[arg(long, env = "SN17_NETWORK_NAME", value_name = "TEXT", value_parser = NetworkInfo::read_name)]
    network_name: Option<String>,
    /// Whom visitors of the web page ask for an API key, in at most 200 characters. Email and https addresses in it become links.
    #[arg(long, env = "SN17_CONTACT", value_name = "TEXT", value_parser = NetworkInfo::read_contact)]
    contact: Option<String>,
    #[command(flatten)]
    cluster: ClusterArgs,
    #[command(flatten)]
    judge: JudgingArgs,
    /// Send clients' webhooks to private addresses too, fetch pictures from this machine too, and both without
    /// encryption: for trying them out on one machine.
    #[arg(long, env = "SN17_PRIVATE_WEBHOOKS")]
    private_webhooks: bool,
    /// Take submissions but do not score them here.
    #[arg(long, conflicts_with = "simulate", env = "SN17_NO_WORKER")]
    no_worker: bool,
    /// For those who develop clients and miners: scripted verdicts, controlled under /simulate. Loopback only.
    #[arg(long, env = "SN17_SIMULATE")]
    simulate: bool,
}

impl ServeArgs {
    /// Reads the policy that they name.
    pub fn into_config(self) -> anyhow::Result<Config> {
        let request = self.read_policy()?;
        Ok(self.into_config_with(request))
    }

    /// The same for a network that is on demand unless they name a competition, whatever its data folder says.
    pub fn into_config_on_demand(self) -> anyhow::Result<Config> {
        let request = self.read_policy()?.on_demand();
        Ok(self.into_config_with(request))
    }

    fn read_policy(&self) -> anyhow::Result<Request> {
        let request = self.policy.as_deref().map_or_else(|| Ok(Request::unnamed()), Request::read)?;
        if self.competition { request.competition() } else { Ok(request) }
    }

    fn into_config_with(self, request: Request) -> Config {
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
            policy: request.policy.base,
            on_demand: request.policy.on_demand,
            policy_if_on_demand: request.if_on_demand,
            policy_file: request.file,
            verdicts,
            models: self.models,
            devices: self.devices,
            judge: self.judge,
            prompts: self.prompts,
            prompt_images: self.prompt_images,
            prompt_image_urls: self.prompt_image_urls,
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
    /// TLS certificate chain (PEM); without it, one is made for localhost.
    #[arg(long, requires = "tls_key", env = "SN17_TLS_CERTIFICATE")]
    tls_certificate: Option<PathBuf>,
    /// TLS private key (PEM).
    #[arg(long, requires = "tls_certificate", env = "SN17_TLS_KEY")]
    tls_key: Option<PathBuf>,
    /// Rate limits for each client address.
    #[arg(long, value_enum, default_value_t, env = "SN17_RATE_LIMITS")]
    rate_limits: RateLimitsChoice,
    /// Trusted proxies in front of this server, as addresses or networks (10.0.0.0/8), separated by commas. For their
    /// requests, `x-forwarded-for` gives the client's address, and `x-forwarded-host`, `-proto`, `-port` and `forwarded` the one
    /// that it has used.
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
    /// The original gateway's.
    #[default]
    Original,
    /// None, for measurements and behind a proxy that has its own.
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
    use sn17_core::policy::FullPolicy;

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
            policy_if_on_demand: Some(FullPolicy::on_demand()),
            ..Config::default()
        };
        assert_eq!(format!("{config:#?}"), format!("{default:#?}"));
    }
}
