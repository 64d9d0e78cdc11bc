//! `sn17 storage`: whether a network on demand keeps its objects, and how much room they have.

use std::path::PathBuf;

use clap::Args;
use sn17_app::LibraryChange;
use sn17_program::runtime;
use sn17_program::terminal::print_json;

use crate::admin::{Admin, Target, library_text};

/// An adoption reports its progress after so many tasks.
const PROGRESS_TASKS: usize = 500;

#[derive(Args, Debug)]
pub(crate) struct LibraryArgs {
    /// Set the storage quota that all teams share, such as 500GB. When the quota is reached, new tasks are rejected and
    /// nothing is deleted.
    #[arg(long, value_name = "SIZE", value_parser = read_size)]
    quota: Option<u64>,
    /// Keep existing and future objects until someone deletes them. This is the default for a new on-demand network.
    #[arg(long)]
    keep: bool,
    /// Let future objects expire after the policy's retention period. Objects already in the library are kept.
    #[arg(long, conflicts_with = "keep")]
    expire: bool,
    /// Print JSON, in the response format of `GET /admin/library`.
    #[arg(long)]
    json: bool,
    /// The network's data folder.
    #[arg(long, default_value = "data", env = "SN17_DATA")]
    data: PathBuf,
    #[command(flatten)]
    network: Target,
}

pub(crate) fn run(args: LibraryArgs) -> anyhow::Result<()> {
    let change =
        LibraryChange { keeps: (args.keep || args.expire).then_some(args.keep), room_bytes: args.quota };
    let only_looks = change == LibraryChange::default();
    runtime()?.block_on(async {
        let admin = args.network.open(&args.data)?;
        let state = match &admin {
            Admin::Server(server) if only_looks => server.library().await?,
            Admin::Server(server) => server.change_library(change).await?,
            Admin::Store(app) if only_looks => app.library().await?.state(),
            Admin::Store(app) => app.change_library(change).await?.state(),
        };
        if args.keep {
            adopt_all(&admin).await?;
        }
        if args.json {
            return print_json(&state);
        }
        print!("{}", library_text(&state));
        Ok(())
    })
}

async fn adopt_all(admin: &Admin) -> anyhow::Result<()> {
    let mut cursor = None;
    let mut tasks = 0;
    let mut reported = 0;
    loop {
        let adopted = match admin {
            Admin::Server(server) => server.adopt_tasks(cursor).await,
            Admin::Store(app) => app.adopt_tasks(cursor).await.map_err(Into::into),
        };
        let adopted = adopted
            .map_err(|error| error.context("some earlier tasks would still expire: run the command again"))?;
        tasks += adopted.tasks;
        cursor = adopted.next;
        if cursor.is_none() || tasks - reported >= PROGRESS_TASKS {
            eprintln!("earlier tasks that now stay: {tasks}");
            reported = tasks;
        }
        if cursor.is_none() {
            return Ok(());
        }
    }
}

/// A bare number is refused: whoever writes `--quota 500` does not mean bytes.
fn read_size(text: &str) -> Result<u64, String> {
    let has_unit = text.trim_end().ends_with(char::is_alphabetic);
    let size = text.trim().parse::<bytesize::ByteSize>().ok().filter(|_| has_unit);
    size.map(|size| size.as_u64())
        .ok_or_else(|| "give a number with its unit, such as 500GB or 1.5TB".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_size_needs_its_unit() {
        assert_eq!(read_size("1.5 TB"), Ok(1_500_000_000_000));
        assert_eq!(read_size("2gib"), Ok(2 << 30));
        for wrong in ["500", "GB", "-1GB", "1,5GB"] {
            assert!(read_size(wrong).is_err(), "{wrong}");
        }
    }
}
