//! `sn17 prompts serve`: runs only a collector, with the same store and listener as a whole network.

use std::net::SocketAddr;
use std::path::PathBuf;

use clap::Args;
use sn17_core::Hotkey;
use sn17_http::Routes;
use sn17_jobs::DeviceArgs;
use sn17_serve::chain::ChainArgs;
use sn17_serve::cluster::ClusterArgs;
use sn17_serve::judging::{JudgeChoice, JudgingArgs};
use sn17_serve::prompt_check::PromptCheckArgs;
use sn17_serve::proxies::ProxyArgs;
use sn17_serve::{Network, RateLimitsChoice, ServeArgs};
use sn17_wire::ss58;

#[derive(Args, Debug)]
pub(super) struct CollectorArgs {
    /// Address for plain HTTP and TLS, on one port: `ADDRESS:PORT`, `NAME:PORT`, or only a port.
    #[arg(long, default_value = "127.0.0.1:4444", env = "SN17_LISTEN", value_parser = sn17_listen::address::collector)]
    listen: SocketAddr,
    /// Folder for everything that is kept.
    #[arg(long, default_value = "prompts", env = "SN17_DATA")]
    data: PathBuf,
    /// The hotkey whose collector this is (ss58): it may fetch, registered or not. Without it, one is made for the data
    /// folder.
    #[arg(long, env = "SN17_VALIDATOR_HOTKEY", value_parser = ss58::decode)]
    validator_hotkey: Option<Hotkey>,
    /// Who is registered with how much stake, a JSON file that is read again whenever it changes [default: DATA/metagraph.json].
    #[arg(long, env = "SN17_METAGRAPH")]
    metagraph: Option<PathBuf>,
    #[command(flatten)]
    chain: ChainArgs,
    /// The numbers of collector and filters, a JSON file; whatever it leaves out keeps its default.
    #[arg(long, env = "SN17_POLICY")]
    policy: Option<PathBuf>,
    /// TLS certificate chain (PEM); without it, one is made for localhost.
    #[arg(long, requires = "tls_key", env = "SN17_TLS_CERTIFICATE")]
    tls_certificate: Option<PathBuf>,
    /// TLS private key (PEM).
    #[arg(long, requires = "tls_certificate", env = "SN17_TLS_KEY")]
    tls_key: Option<PathBuf>,
    /// Rate limits for each client address.
    #[arg(long, value_enum, default_value_t, env = "SN17_RATE_LIMITS")]
    rate_limits: RateLimitsChoice,
    #[command(flatten)]
    proxies: ProxyArgs,
}

pub(super) async fn run(args: CollectorArgs) -> anyhow::Result<()> {
    let args = args.into_network();
    Network::serve(&args, async |network| {
        let (address, data) = (network.address, args.data.display());
        println!("collector    http://{address}   also https; data in {data}");
        println!("validator    {}", ss58::encode(&network.app.validator()));
        println!("hand in      sn17 keys add --owner prompts --data {data}");
        println!("             sn17 prompts generate --bundled --submit http://{address} --key KEY");
        println!("fetch        sn17 prompts collect --url http://{address} --hotkey FILE");
        Ok(())
    })
    .await
}

impl CollectorArgs {
    /// The arguments of a network that serves only the collector's routes and scores nothing.
    fn into_network(self) -> ServeArgs {
        let Self {
            listen,
            data,
            validator_hotkey,
            metagraph,
            chain,
            policy,
            tls_certificate,
            tls_key,
            rate_limits,
            proxies,
        } = self;
        ServeArgs {
            listen,
            data,
            validator_hotkey,
            metagraph,
            chain,
            policy,
            models: None,
            devices: DeviceArgs::default(),
            prompt_images: None,
            prompt_image_urls: None,
            prompts: None,
            prompt_check: PromptCheckArgs::default(),
            tls_certificate,
            tls_key,
            rate_limits,
            proxies,
            public_url: None,
            cluster: ClusterArgs::default(),
            judge: JudgingArgs::of(JudgeChoice::None),
            private_webhooks: false,
            no_worker: true,
            simulate: false,
            routes: Routes::Collector,
            own_prompts: Vec::new(),
        }
    }
}
