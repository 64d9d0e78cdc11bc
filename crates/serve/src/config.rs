//! What a network is started with.

use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;

use sn17_app::{NetworkInfo, OverloadResponse, PolicyKind, PublicUrl};
use sn17_core::Hotkey;
use sn17_core::policy::Policy;
use sn17_environment::file::policy_file::Request;
use sn17_generator::prompt_writer::WriterArgs;
use sn17_http::{RateLimits, Routes};
use sn17_jobs::{DeviceArgs, PoolArgs};
use sn17_listen::Proxies;
use sn17_models::Choice;

use crate::chain::ChainArgs;
use crate::cluster::ClusterArgs;
use crate::judging::JudgingArgs;
use crate::prompt_check::PromptCheckArgs;

/// Plain data: it reads no argument, variable or file. A field without a comment is the option of `sn17 serve` of its name, and
/// has its default.
#[derive(Clone, Debug)]
pub struct Config {
    /// By default a free port on loopback.
    pub listen: SocketAddr,
    pub data: PathBuf,
    pub validator: Option<Hotkey>,
    pub metagraph: Option<PathBuf>,
    pub chain: ChainArgs,
    pub policy: Policy,
    /// If set, these options and the data folder's saved policy replace `policy`.
    pub policy_options: Option<PolicyOptions>,
    pub verdicts: Verdicts,
    pub overload_response: OverloadResponse,
    pub models: Option<Choice>,
    pub devices: DeviceArgs,
    /// The options `--processes` and `--in-flight`.
    pub pool: PoolArgs,
    pub judge: JudgingArgs,
    pub prompts: Option<PathBuf>,
    /// Prompts for synthetic tasks if there is no file of them; none for the bundled ones.
    pub own_prompts: Vec<String>,
    pub prompt_images: Option<PathBuf>,
    pub prompt_image_urls: Option<PathBuf>,
    pub prompt_check: PromptCheckArgs,
    pub prompt_writers: WriterArgs,
    /// The files of a TLS certificate chain and of its key.
    pub certificate: Option<(PathBuf, PathBuf)>,
    pub rate_limits: RateLimits,
    pub proxies: Proxies,
    pub public_url: Option<PublicUrl>,
    /// The options `--network-name` and `--contact`.
    pub network: NetworkInfo,
    pub cluster: ClusterArgs,
    pub private_webhooks: bool,
    /// Which routes are served.
    pub routes: Routes,
}

/// What the command line says about the policy. The data folder's saved policy supplies the rest.
#[derive(Clone, Debug, Default)]
pub struct PolicyOptions {
    /// `--policy`, with the kind already applied.
    pub given: Option<Request>,
    /// The kind that `--competition` or `--generator` selects.
    pub kind: Option<PolicyKind>,
}

impl PolicyOptions {
    pub fn names_competition(&self) -> bool {
        let is_competition = |given: &Request| !given.is_on_demand() && given.if_on_demand.is_none();
        self.kind == Some(PolicyKind::Competition) || self.given.as_ref().is_some_and(is_competition)
    }
}

/// Where the verdicts on submissions come from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdicts {
    /// From the models, in the subcommand `worker` of a program. None is the one that runs, which must have that subcommand.
    Scored { program: Option<PathBuf> },
    /// From a script that is controlled under `/simulate`. Such a network listens on loopback only.
    Scripted,
    /// Submissions are taken, but not scored here.
    Off,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            listen: (Ipv4Addr::LOCALHOST, 0).into(),
            data: "data".into(),
            validator: None,
            metagraph: None,
            chain: ChainArgs::default(),
            policy: Policy::default(),
            policy_options: None,
            overload_response: OverloadResponse::SlowDown,
            verdicts: Verdicts::Scored { program: None },
            models: None,
            devices: DeviceArgs::default(),
            pool: PoolArgs::default(),
            judge: JudgingArgs::default(),
            prompts: None,
            own_prompts: Vec::new(),
            prompt_images: None,
            prompt_image_urls: None,
            prompt_check: PromptCheckArgs::default(),
            prompt_writers: WriterArgs::default(),
            certificate: None,
            rate_limits: RateLimits::default(),
            proxies: Proxies::default(),
            public_url: None,
            network: NetworkInfo::default(),
            cluster: ClusterArgs::default(),
            private_webhooks: false,
            routes: Routes::All,
        }
    }
}
