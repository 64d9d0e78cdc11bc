//! `sn17 prompts serve`: runs only a collector, with the same store and listener as a whole network.

use std::net::SocketAddr;
use std::path::PathBuf;

use clap::Args;
use sn17_core::Hotkey;
use sn17_http::Routes;
use sn17_input_file::policy_file;
use sn17_serve::{ChainArgs, Config, JudgeChoice, JudgingArgs, ListenerArgs, Server, Verdicts};
use sn17_wire::ss58;

#[derive(Args, Debug)]
pub(super) struct CollectorArgs {
    /// Address for plain HTTP and TLS, on one port: `ADDRESS:PORT`, `NAME:PORT`, or only a port.
    #[arg(long, default_value = "127.0.0.1:4444", env = "SN17_LISTEN", value_parser = sn17_listen::address::collector)]
    listen: SocketAddr,
    /// The data folder.
    #[arg(long, default_value = "prompts", env = "SN17_DATA")]
    data: PathBuf,
    /// The hotkey whose collector this is (ss58): it may fetch, registered or not. Without it, one is made for the data
    /// folder.
    #[arg(long, env = "SN17_VALIDATOR_HOTKEY", value_parser = ss58::decode)]
    validator_hotkey: Option<Hotkey>,
    /// The registered hotkeys and their stakes, a JSON file that is read again whenever it changes [default: DATA/metagraph.json].
    #[arg(long, env = "SN17_METAGRAPH")]
    metagraph: Option<PathBuf>,
    #[command(flatten)]
    chain: ChainArgs,
    /// The policy of the collector and its filters, a JSON file; whatever it leaves out keeps its default.
    #[arg(long, env = "SN17_POLICY")]
    policy: Option<PathBuf>,
    #[command(flatten)]
    listener: ListenerArgs,
}

pub(super) async fn run(args: CollectorArgs) -> anyhow::Result<()> {
    let config = Config {
        listen: args.listen,
        data: args.data,
        validator: args.validator_hotkey,
        metagraph: args.metagraph,
        chain: args.chain,
        policy: policy_file::read_or_default(args.policy.as_deref())?,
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
