//! `sn17 admin export`, `restore` and `import`: copies miners' standings from one store to another, or from the
//! original validator's files.

use std::path::{Path, PathBuf};

use anyhow::Context as _;
use clap::Args;
use sn17_app::{RestoreMode, STANDINGS_PAGE_MAX};
use sn17_core::standings::{MinerStanding, Snapshot};
use sn17_core::state::Neuron;
use sn17_core::{Hotkey, ss58};
use sn17_environment::file::TextFile;
use sn17_program::apart::keep_apart;
use sn17_program::host::SystemClock;
use sn17_program::table::{Column, table_lines};
use sn17_program::terminal::print_json;
use sn17_program::whole_file::write_whole;
use sn17_serve::data::DataFolder;
use sn17_wire::metagraph::{Metagraph, NEURONS_MAX};
use sn17_wire::standings::original::{self, OriginalError, SkippedSlot};
use sn17_wire::standings::{self, RestoreOutcome, RestoreReply, RestoreRow, Standings, StandingsError};

use super::Admin;
use super::server::Roster;
use super::target::Target;

#[derive(Args, Debug)]
pub(super) struct ExportArgs {
    /// Write the export to this file instead of standard output.
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
    #[command(flatten)]
    network: Target,
}

#[derive(Args, Debug)]
pub(super) struct RestoreArgs {
    /// A file written by `sn17 admin export`.
    file: PathBuf,
    #[command(flatten)]
    target: Destination,
}

#[derive(Args, Debug)]
pub(super) struct ImportArgs {
    /// The file in which the 404-GEN validator saves the state of its miners.
    #[arg(long, value_name = "state.txt")]
    state: PathBuf,
    /// The 404-GEN validator's file of duel ratings.
    #[arg(long, value_name = "ratings.json")]
    ratings: PathBuf,
    #[command(flatten)]
    target: Destination,
}

/// The network that receives the standings.
#[derive(Args, Debug)]
struct Destination {
    /// Show what would be restored, without changing anything.
    #[arg(long)]
    dry_run: bool,
    /// Print JSON, in the response format of `PUT /admin/standings`.
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    network: Target,
}

pub(super) async fn export(args: ExportArgs, data: &Path) -> anyhow::Result<()> {
    if let (Some(file), None) = (&args.out, &args.network.url) {
        let own_files = DataFolder::open(data)?.own_files();
        keep_apart(file, own_files.iter().map(PathBuf::as_path))?;
    }
    let snapshot = args.network.open(data)?.standings().await?;
    let mut text = serde_json::to_string(&Standings::of(&snapshot))?;
    text.push('\n');
    match &args.out {
        None => print!("{text}"),
        Some(file) => {
            write_whole(file, text.as_bytes())?;
            println!("exported {} miners to {}", snapshot.miners.len(), file.display());
        }
    }
    Ok(())
}

pub(super) async fn restore(args: RestoreArgs, data: &Path) -> anyhow::Result<()> {
    let text = TextFile::read_as(&args.file, standings::BYTES_MAX, "a file of standings")?;
    let snapshot = Standings::read(text.as_bytes()).map_err(|error| {
        if let StandingsError::Malformed(json) = &error { text.malformed(&json.cause) } else { error.into() }
    });
    let snapshot = snapshot.with_context(|| format!("{} does not contain standings", args.file.display()))?;
    let Destination { json, .. } = args.target;
    if !json {
        println!("standings of validator {} at {}", ss58::encode(&snapshot.validator), snapshot.taken.secs());
    }
    if snapshot.miners.iter().any(|miner| miner.record.last_synthetic > Some(0)) {
        eprintln!(
            "warning: synthetic models have scored these miners; no weights are set while that counts (docs/operators/weights.md)"
        );
    }
    let mode = args.target.mode();
    let admin = args.target.network.open(data)?;
    let rows = admin.restore_standings(&snapshot, mode).await?;
    print_outcome(rows, mode, json)
}

pub(super) async fn import(args: ImportArgs, data: &Path) -> anyhow::Result<()> {
    let state = TextFile::read_as(&args.state, original::STATE_BYTES_MAX, "the validator's state file")?;
    let state = parse(&state, original::read_state)
        .with_context(|| format!("{} is not a 404-GEN validator's state file", args.state.display()))?;
    let ratings = TextFile::read_as(&args.ratings, original::RATINGS_BYTES_MAX, "the validator's ratings")?;
    let ratings = parse(&ratings, original::read_ratings)
        .with_context(|| format!("{} are not a 404-GEN validator's ratings", args.ratings.display()))?;
    let (mode, json) = (args.target.mode(), args.target.json);
    let admin = args.target.network.open(data)?;
    let (validator, neurons) = admin.network().await?;
    let (miners, skipped) = original::standings(&state, &ratings, &neurons);
    let snapshot = Snapshot { taken: SystemClock::default().now(), validator, miners, next: None };
    let mut rows = admin.restore_standings(&snapshot, mode).await?;
    rows.extend(skipped.iter().map(row_of_skipped));
    rows.sort_by_key(|row| row.uid);
    print_outcome(rows, mode, json)
}

fn print_outcome(miners: Vec<RestoreRow>, mode: RestoreMode, json: bool) -> anyhow::Result<()> {
    if json {
        return print_json(&RestoreReply { dry_run: mode == RestoreMode::DryRun, miners });
    }
    print!("{}", summary(&miners, mode));
    Ok(())
}

impl Destination {
    const fn mode(&self) -> RestoreMode {
        if self.dry_run { RestoreMode::DryRun } else { RestoreMode::Apply }
    }
}

impl Admin {
    /// The standings of all registered miners.
    async fn standings(&self) -> anyhow::Result<Snapshot> {
        let mut whole = self.standings_after(None).await?;
        // There cannot be more pages than miners; a faulty server might send pages without end.
        for _ in 0..NEURONS_MAX {
            let Some(next) = whole.next else { return Ok(whole) };
            let page = self.standings_after(Some(next)).await?;
            whole.miners.extend(page.miners);
            whole.next = page.next;
        }
        anyhow::bail!("the server returned too many pages of standings")
    }

    async fn standings_after(&self, after: Option<u16>) -> anyhow::Result<Snapshot> {
        match self {
            Self::Store(app) => Ok(app.export_standings(after).await?),
            Self::Server(server) => server.standings(after).await,
        }
    }

    /// The validator and the registered miners.
    pub(super) async fn network(&self) -> anyhow::Result<(Hotkey, Vec<Neuron>)> {
        match self {
            Self::Store(app) => Ok((app.validator(), app.roster().await?)),
            Self::Server(server) => {
                let Roster { validator, neurons } = server.roster().await?;
                let neurons = Metagraph { neurons }.check().context("the server's metagraph is invalid")?;
                Ok((ss58::decode(&validator)?, neurons))
            }
        }
    }

    async fn restore_standings(
        &self,
        snapshot: &Snapshot,
        mode: RestoreMode,
    ) -> anyhow::Result<Vec<RestoreRow>> {
        let mut rows = Vec::with_capacity(snapshot.miners.len());
        for part in snapshot.miners.chunks(STANDINGS_PAGE_MAX) {
            match self {
                Self::Server(server) => {
                    let page = Snapshot { miners: part.to_vec(), next: None, ..*snapshot };
                    rows.extend(server.restore_standings(&page, mode).await?);
                }
                Self::Store(app) => {
                    let restored = app.restore_standings(part.to_vec(), mode).await?;
                    let row = |(miner, restored): (&MinerStanding, _)| {
                        RestoreRow::of(miner.uid, &miner.hotkey, restored)
                    };
                    rows.extend(part.iter().zip(restored).map(row));
                }
            }
        }
        Ok(rows)
    }
}

/// Parses a file of the original.
fn parse<T>(text: &TextFile, read: fn(&[u8]) -> Result<T, OriginalError>) -> anyhow::Result<T> {
    read(text.as_bytes()).map_err(|error| {
        if let OriginalError::Malformed(json) = &error { text.malformed(json) } else { error.into() }
    })
}

fn row_of_skipped(slot: &SkippedSlot) -> RestoreRow {
    RestoreRow {
        uid: slot.uid,
        hotkey: slot.hotkey.clone(),
        outcome: RestoreOutcome::Skipped,
        reason: Some(slot.reason.to_string()),
    }
}

/// One line for each miner, then the number of miners with each outcome.
fn summary(rows: &[RestoreRow], mode: RestoreMode) -> String {
    let restored_word = match mode {
        RestoreMode::Apply => "restored",
        RestoreMode::DryRun => "would be restored",
    };
    let word = |outcome| match outcome {
        RestoreOutcome::Restored => restored_word,
        RestoreOutcome::Unchanged => "unchanged",
        RestoreOutcome::Skipped => "skipped",
    };
    let columns = [Column::right("UID", 5), Column::left("MINER", 48), Column::auto("RESULT")];
    let cells = rows.iter().map(|row| {
        let reason = row.reason.as_ref().map_or_else(String::new, |reason| format!(": {reason}"));
        [row.uid.to_string(), row.hotkey.clone(), format!("{}{reason}", word(row.outcome))]
    });
    let table = table_lines(columns, cells).join("\n");
    let outcomes = [RestoreOutcome::Restored, RestoreOutcome::Unchanged, RestoreOutcome::Skipped];
    let counts = outcomes.map(|outcome| {
        let count = rows.iter().filter(|row| row.outcome == outcome).count();
        format!("{} {count}", word(outcome))
    });
    format!("{table}\n{}\n", counts.join(", "))
}

#[cfg(test)]
mod tests;
