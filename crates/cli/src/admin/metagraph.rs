//! `sn17 admin metagraph`: shows the registered miners of a network, or replaces them if its operator registers them.

use std::path::{Path, PathBuf};

use clap::{Args, Subcommand};
use sn17_core::ss58;
use sn17_serve::data::DataFolder;
use sn17_serve::metagraph;
use sn17_wire::metagraph::Metagraph;

use super::{Admin, Target};

#[derive(Args, Debug)]
pub(super) struct MetagraphArgs {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Print the registered miners as JSON, in the format that `put` accepts.
    Get {
        #[command(flatten)]
        network: Target,
    },
    /// Replace the list of registered miners. Miners missing from the new list lose their current task, and get no tasks
    /// or weight.
    Put {
        /// A JSON file that lists the miners, such as
        /// `{"neurons": [{"uid": 1, "hotkey": "5…", "stake": 0, "incentive": 0.1}]}`.
        file: PathBuf,
        #[command(flatten)]
        network: Target,
    },
}

pub(super) async fn run(args: MetagraphArgs, data: &Path) -> anyhow::Result<()> {
    match args.action {
        Action::Get { network } => {
            let (validator, neurons) = network.open(data)?.network().await?;
            eprintln!("validator {}", ss58::encode(&validator));
            println!("{}", serde_json::to_string_pretty(&Metagraph::of(&neurons))?);
        }
        Action::Put { file, network } => {
            let neurons = metagraph::read(&file)?;
            let Admin::Server(server) = network.open(data)? else {
                let (file, own) = (file.display(), DataFolder::open(data)?.metagraph());
                let own = own.display();
                anyhow::bail!("the network in {} follows a file: copy {file} to {own}", data.display());
            };
            println!("registered {}", server.register(&Metagraph::of(&neurons)).await?);
        }
    }
    Ok(())
}
