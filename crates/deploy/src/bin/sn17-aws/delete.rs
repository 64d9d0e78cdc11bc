//! `sn17-aws delete`.

use std::io::{IsTerminal, stdin};
use std::path::PathBuf;

use anyhow::Context;
use clap::Args;
use sn17_deploy::generators::records::Records;
use sn17_deploy::release::Release;
use sn17_deploy::source::Source;
use sn17_deploy::target::Target;

use crate::backup::Network;
use crate::cloud::Cloud;
use crate::pause;
use crate::table::Table;

#[derive(Args, Debug)]
pub(crate) struct DeleteArgs {
    #[command(flatten)]
    target: Target,
    /// First pause the stack and back it up to this folder. If the backup is incomplete, nothing is deleted.
    #[arg(long, value_name = "DIR")]
    backup: Option<PathBuf>,
    /// Seconds to wait for unfinished tasks before the backup starts.
    #[arg(long, value_name = "SECONDS", default_value_t = pause::WAIT_SECS)]
    wait: u64,
    /// Delete the stack without a backup.
    #[arg(long, conflicts_with = "backup")]
    no_backup: bool,
    /// Do not ask for confirmation.
    #[arg(long)]
    yes: bool,
}

pub(crate) fn run(release: &Release, arguments: &DeleteArgs) -> anyhow::Result<()> {
    let (cloud, name) = (&Cloud::open(&arguments.target)?, &arguments.target.stack);
    let stack = &cloud.network(name)?;
    anyhow::ensure!(
        arguments.backup.is_some() || arguments.no_backup,
        "{name} is not deleted: add --backup DIR to keep its keys, results and ratings, or --no-backup"
    );
    if arguments.no_backup {
        // A stack that cannot be read any more must still be deletable.
        let jobs = Records::read(&cloud.account, stack).map_or(0, |records| records.open_jobs());
        if jobs > 0 {
            cloud.progress.say("warning", &format!("open paid jobs that are lost without a backup: {jobs}"));
        }
    }
    if !arguments.yes {
        anyhow::ensure!(stdin().is_terminal(), "{name} is not deleted: without a terminal, add --yes");
        eprint!(
            "This deletes {name} of the account {} in {}. Type its name: ",
            cloud.account.id, cloud.account.region
        );
        let typed = stdin().lines().next().transpose()?.unwrap_or_default();
        anyhow::ensure!(typed.trim() == name, "{name} is not deleted: the name does not match");
    }
    if let Some(folder) = &arguments.backup {
        pause::check_release(stack)?;
        let (network, sn17) = (Network::of(cloud, stack)?, release.sn17(cloud.progress)?);
        let draft = network.draft(folder)?;
        pause::begin(cloud, &Table::new(cloud, stack.output("TableName")?), arguments.wait)?;
        network.back_up(&sn17, draft).with_context(|| format!("{name} is paused, and not deleted"))?;
    }
    sn17_deploy::delete::run(&cloud.account, stack, cloud.progress)
}
