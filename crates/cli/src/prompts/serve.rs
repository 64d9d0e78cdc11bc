//! `sn17 prompts serve`: runs only a collector, with the same store and listener as a whole network.

use std::net::SocketAddr;
use std::path::PathBuf;

use clap::Args;
use sn17_core::policy::Policy;
use sn17_core::{Hotkey, ss58};
use sn17_environment::file::policy_file;
use sn17_http::Routes;
use sn17_serve::{ChainArgs, Config, JudgeChoice, JudgingArgs, ListenerArgs, Server, Verdicts};

#[derive(Args, Debug)]
pub(super) struct CollectorArgs {
    /// The address to listen on: `IP:PORT`, `HOST:PORT` or a port. The same port serves both HTTP and HTTPS.
    #[arg(long, default_value = "127.0.0.1:4444", env = "SN17_LISTEN", value_parser = sn17_listen::address::collector)]
    listen: SocketAddr,
    /// The folder in which the collector stores its data.
    #[arg(long, default_value = "prompts", env = "SN17_DATA")]
    data: PathBuf,
    /// The SS58 address of the validator that owns this collector. This validator may fetch prompts even if it is not
    /// in the metagraph [default: a hotkey that sn17 generates once for each data folder].
    #[arg(long, env = "SN17_VALIDATOR_HOTKEY", value_parser = ss58::decode)]
    validator_hotkey: Option<Hotkey>,
    /// A JSON file that lists the registered hotkeys and their stakes. The file is reloaded when it changes [default:
    /// metagraph.json in the --data folder].
    #[arg(long, env = "SN17_METAGRAPH")]
    metagraph: Option<PathBuf>,
    #[command(flatten)]
    chain: ChainArgs,
    /// A JSON policy file with settings for the collector and its prompt filters. Omitted settings keep their defaults.
    #[arg(long, env = "SN17_POLICY")]
    policy: Option<PathBuf>,
    #[command(flatten)]
    listener: ListenerArgs,
}

pub(super) async fn run(args: CollectorArgs) -> anyhow::Result<()> {
    let policy = args.policy.as_deref().map(policy_file::read).transpose()?.unwrap_or_default();
    let config = Config {
        listen: args.listen,
        data: args.data,
        validator: args.validator_hotkey,
        metagraph: args.metagraph,
        chain: args.chain,
        // A collector has no queue of tasks, so its folder must not look like an on-demand network's.
        policy: Policy { on_demand: None, ..policy },
        verdicts: Verdicts::Off,
        judge: JudgingArgs::of(JudgeChoice::None),
        routes: Routes::Collector,
        ..args.listener.into_config()
    };
    Server::serve(&config, async |server| {
        let (address, data) = (server.address, config.data.display());
        println!("collector    http://{address}   also https; data in {data}");
        println!("validator    {}", ss58::encode(&server.app.validator()));
        println!("submit       sn17 keys add --owner prompts --data {data}");
        println!("             sn17 prompts generate --bundled --submit http://{address} --key KEY");
        println!("fetch        sn17 prompts collect --url http://{address} --hotkey FILE");
        Ok(())
    })
    .await
}
