//! `sn17-weights` sends a hotkey's calls to the chain: it sets weights or publishes an axon. It is a program of its own
//! so that the key is held by a process that does nothing else.
//!
//! Without `--send`, every run is a dry run: it reads the chain's state from one node and checks it for consistency,
//! prints what would be sent, and asks the runtime whether it would accept it.

use std::io::{self, Write as _};
use std::net::IpAddr;
use std::path::PathBuf;
use std::time::{SystemTime, UNIX_EPOCH};

use anyhow::Context as _;
use clap::{Args, Parser, Subcommand};
use sn17_chain::extrinsic::Call;
use sn17_chain::sending::{Mode, Sender};
use sn17_chain::{Axon, Endpoint, Metagraph, Settings, SpecVersions};
use sn17_core::reveals::Watch;
use sn17_core::{UnixMs, ss58};
use sn17_weights::{SetArgs, print};

/// The protocol number that every SDK writes in an axon.
const AXON_PROTOCOL: u8 = 4;

#[derive(Debug, Parser)]
#[command(
    name = "sn17-weights",
    version,
    about = "Set miners' weights or publish a server address on the Bittensor chain (a dry run without --send)"
)]
struct Arguments {
    #[command(flatten)]
    chain: Chain,
    /// Your validator's hotkey file, which signs the transaction (~/.bittensor/wallets/NAME/hotkeys/NAME). If the file
    /// is encrypted, set `SN17_WALLET_PASSWORD` or enter the password when prompted.
    #[arg(long, value_name = "FILE", env = "SN17_HOTKEY_FILE")]
    hotkey: PathBuf,
    /// Send the transaction to the chain, if it passes the chain's validity check. Without --send, the command is a dry
    /// run.
    #[arg(long)]
    send: bool,
    #[command(subcommand)]
    action: Action,
}

/// Which chain, through which node.
#[derive(Args, Debug)]
struct Chain {
    /// The JSON-RPC URL of a Bittensor node. HTTPS is required, except on a loopback address.
    #[arg(long, value_name = "URL", env = "SN17_CHAIN_ENDPOINT", hide_env_values = true)]
    endpoint: Endpoint,
    /// The ID of the Bittensor subnet.
    #[arg(long, default_value_t = 17)]
    #[arg(hide_short_help = true, help_heading = "Chain")]
    netuid: u16,
    /// The versions of the Bittensor chain's software (its runtime) to accept: a range such as 425-499, or `any`. If
    /// the chain runs an older version, sn17 reports an error. If the chain runs a newer version, sn17 warns and
    /// continues.
    #[arg(long, default_value_t = SpecVersions::KNOWN)]
    #[arg(hide_short_help = true, help_heading = "Chain")]
    spec_versions: SpecVersions,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Publish the miners' weights (reward shares) on the chain. If the subnet keeps new weights secret for a time, the
    /// command encrypts the weights, and the chain decrypts them later.
    Set(SetArgs),
    /// Publish your validator's IP address and port on the Bittensor chain, so that miners can find the validator.
    /// Bittensor calls the validator's server an axon.
    ServeAxon {
        /// Your validator's public IP address, to publish on the Bittensor chain. Miners connect to this address.
        #[arg(long)]
        ip: IpAddr,
        /// The port that miners connect to at --ip, to publish on the Bittensor chain.
        #[arg(long)]
        port: u16,
        /// A version number of your choice, which the chain stores beside your validator's address.
        #[arg(long, default_value_t = 0)]
        software: u32,
    },
}

fn main() -> anyhow::Result<()> {
    let arguments = sn17_environment::parse();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    runtime.block_on(run(arguments))
}

async fn run(arguments: Arguments) -> anyhow::Result<()> {
    let mode = if arguments.send { Mode::Send } else { Mode::DryRun };
    let keypair = sn17_chain::wallet::hotkey(&arguments.hotkey)?;
    let Chain { endpoint, netuid, spec_versions } = arguments.chain;
    let settings = Settings { netuid, spec_versions, ..Settings::new(vec![endpoint.clone()]) };
    let answer_within = settings.answer_within;
    let metagraph = Metagraph::new(settings)?;
    let snapshot = metagraph.fetch(now()?, None).await?;
    if spec_versions.is_newer(snapshot.spec_version) {
        let found = snapshot.spec_version;
        warn(&format!(
            "the chain's runtime {found} is newer than the known {spec_versions}; continuing, because its responses are valid"
        ));
    }
    let hotkey = ss58::encode(&keypair.hotkey());
    print(format_args!("{hotkey} at block {} ({})\n", snapshot.block, snapshot.block_hash))?;

    let call = match arguments.action {
        Action::Set(set) => {
            let reading = metagraph.weights_of(&snapshot, &keypair.hotkey()).await;
            let problem = reading.and_then(|reading| Watch::after(None, &reading).problem);
            for warning in problem.into_iter().chain(snapshot.mechanisms_warning()) {
                warn(&warning);
            }
            set.call(&snapshot, &keypair.hotkey(), now()?, mode).await?
        }
        Action::ServeAxon { ip, port, software } => {
            print(format_args!("serve_axon: netuid {netuid}, {ip} port {port}, version {software}\n"))?;
            Call::serve_axon(netuid, &Axon { ip, port, protocol: AXON_PROTOCOL }, software)
        }
    };
    let mut randomness = [0; 32];
    getrandom::fill(&mut randomness).map_err(|error| anyhow::anyhow!("no randomness: {error}"))?;
    let sender = Sender::new(endpoint, answer_within)?;
    let outcome = sender.perform(&call, &snapshot, &keypair, randomness, mode).await?;
    let sent = match outcome.sent {
        Some(hash) => format!("sent as {hash}"),
        None => "dry run, nothing was sent".to_owned(),
    };
    let nonce = outcome.binding.nonce;
    print(format_args!("nonce {nonce}, runtime says: {}\n{sent}\n", outcome.verdict)).context(sent)
}

fn warn(warning: &str) {
    // If it cannot be written, the call is sent all the same.
    let _ = writeln!(io::stderr(), "warning: {warning}");
}

fn now() -> anyhow::Result<UnixMs> {
    let since_epoch = SystemTime::now().duration_since(UNIX_EPOCH).context("the clock is before 1970")?;
    Ok(UnixMs(u64::try_from(since_epoch.as_millis())?))
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory as _;

    use super::Arguments;

    #[test]
    fn the_help_matches_its_snapshot() {
        sn17_snapshots::check_help(Arguments::command());
    }

    #[test]
    fn the_options_page_describes_everything() {
        sn17_snapshots::check_page(Arguments::command());
    }

    #[test]
    fn short_help_shows_only_the_main_options() {
        let mut command = Arguments::command();
        let short = command.render_help().to_string();
        assert!(short.contains("--endpoint") && !short.contains("--spec-versions"), "{short}");
        let long = command.render_long_help().to_string();
        assert!(long.contains("Chain:") && long.contains("--spec-versions"), "{long}");
    }
}
