//! `sn17 batches`: lists, cancels, retries, downloads, tags and deletes a team's batches.

use std::path::PathBuf;

use clap::{Args, Subcommand};
use serde_json::json;
use sn17_program::runtime;
use sn17_program::terminal::{print, print_json, printable};
use sn17_teams::model::asset::Status;
use sn17_teams::model::batch::responses::{AssetBody, BatchSummary, CancelResponse, RetryResponse};
use sn17_wire::labels::read_tags;

use crate::api::Api;
use crate::api::error::CallError;
use crate::assets::{price, status_word};
use crate::list::command::{confirm, default_folder};
use crate::list::run::{ListRun, Settings};
use crate::login::AccessArgs;
use crate::mesh::MeshArgs;
use crate::saved::{FORMATS, Saved};
use crate::spz::Target;
use crate::warnings;
use crate::wording::{counted, counts_of, estimate_lines, minute_of, progress_of, shortened, table};

#[derive(Args, Debug)]
#[command(args_conflicts_with_subcommands = true)]
pub struct BatchesArgs {
    #[command(subcommand)]
    command: Option<BatchesCommand>,
    #[command(flatten)]
    list: ListArgs,
}

#[derive(Debug, Subcommand)]
enum BatchesCommand {
    /// List your team's batches, newest first. This is the default.
    List(ListArgs),
    /// Show a batch's progress, cost and assets.
    Show(OneBatch),
    /// Cancel a batch's waiting tasks, and stop any command that is still submitting the batch's rows.
    Cancel {
        #[command(flatten)]
        batch: OneBatch,
        /// Also cancel the tasks that generators are working on. You may be charged for these tasks anyway.
        #[arg(long)]
        running: bool,
    },
    /// Generate a batch's failed and cancelled assets again.
    Retry {
        #[command(flatten)]
        batch: OneBatch,
        /// Do not ask for confirmation before paid calls.
        #[arg(long, short = 'y')]
        yes: bool,
        /// Show the possible cost, without creating tasks.
        #[arg(long)]
        dry_run: bool,
    },
    /// Save the current version of each asset to a folder, or update that folder. This never creates a task.
    Download {
        #[command(flatten)]
        batch: OneBatch,
        #[command(flatten)]
        files: DownloadArgs,
    },
    /// Add or remove tags on every version of a batch's assets.
    Tag {
        #[command(flatten)]
        batch: OneBatch,
        /// The tags to add.
        #[arg(required_unless_present = "remove")]
        tags: Vec<String>,
        /// A tag to remove. May be repeated.
        #[arg(long, value_name = "TAG")]
        remove: Vec<String>,
    },
    /// Delete a batch that has no open tasks. The batch's objects stay in the library.
    Delete(OneBatch),
}

#[derive(Args, Debug)]
struct ListArgs {
    /// The maximum number of batches to list.
    #[arg(long, value_name = "N", default_value_t = 20, value_parser = clap::value_parser!(u32).range(1..))]
    limit: u32,
    /// Print the batches as JSON.
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    access: AccessArgs,
}

#[derive(Args, Debug)]
struct OneBatch {
    /// The batch's name or ID.
    batch: String,
    /// Print the outcome as JSON.
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    access: AccessArgs,
}

#[derive(Args, Debug)]
struct DownloadArgs {
    /// The output folder. The default folder is named after the batch, such as props-3d.
    #[arg(long, short, value_name = "FOLDER", value_hint = clap::ValueHint::DirPath)]
    out: Option<PathBuf>,
    /// The output format. `glb`, `obj`, `stl`, `3mf` and `usdz` are saved as meshes. Without a format or a
    /// mesh option, a folder keeps the format and options of its files, and a new folder gets `glb`.
    #[arg(long, value_parser = FORMATS, ignore_case = true, conflicts_with = "to")]
    format: Option<String>,
    /// The splat format to write, as for `sn17 make`.
    #[arg(long, conflicts_with_all = ["triangles", "size", "height", "origin", "texture_size", "texture_format", "rebuild"])]
    to: Option<Target>,
    #[command(flatten)]
    shape: MeshArgs,
    /// Wait for the assets that are still being generated.
    #[arg(long)]
    wait: bool,
    /// If the network has rejected every result of an asset, save the highest-scoring result anyway, and accept that
    /// result for your team.
    #[arg(long)]
    refused: bool,
}

pub fn run(args: &BatchesArgs) -> anyhow::Result<()> {
    runtime()?.block_on(async {
        match &args.command {
            None => list(&args.list).await,
            Some(BatchesCommand::List(args)) => list(args).await,
            Some(BatchesCommand::Show(batch)) => show(batch).await,
            Some(BatchesCommand::Cancel { batch, running }) => cancel(batch, *running).await,
            Some(BatchesCommand::Retry { batch, yes, dry_run }) => retry(batch, *yes, *dry_run).await,
            Some(BatchesCommand::Download { batch, files }) => Box::pin(download(batch, files)).await,
            Some(BatchesCommand::Tag { batch, tags, remove }) => tag(batch, tags, remove).await,
            Some(BatchesCommand::Delete(batch)) => delete(batch).await,
        }
    })
}

impl OneBatch {
    async fn find(&self) -> anyhow::Result<(Api, BatchSummary)> {
        let api = self.access.api()?;
        let batch = api.find_batch(&self.batch).await?;
        Ok((api, batch))
    }

    fn print(&self, json: &serde_json::Value, line: &str) -> anyhow::Result<()> {
        if self.json { print_json(json) } else { print(&format!("{}\n", printable(line))) }
    }
}

async fn list(args: &ListArgs) -> anyhow::Result<()> {
    let limit = args.limit as usize;
    let mut batches = args.access.api()?.batches(limit.saturating_add(1)).await?;
    let has_more = batches.len() > limit;
    batches.truncate(limit);
    if args.json {
        return print_json(&json!({ "batches": batches, "has_more": has_more }));
    }
    print(&describe_batches(&batches))?;
    if has_more {
        eprintln!("there are more batches: raise --limit");
    }
    Ok(())
}

async fn show(args: &OneBatch) -> anyhow::Result<()> {
    let (api, batch) = args.find().await?;
    let assets = api.assets(batch.id, 0).await?;
    if args.json {
        print_json(&json!({ "batch": batch, "assets": assets }))
    } else {
        print(&describe_batch(&batch, &assets))
    }
}

async fn cancel(args: &OneBatch, running: bool) -> anyhow::Result<()> {
    let (api, batch) = args.find().await?;
    let CancelResponse { batch, remaining, .. } = api.cancel_batch(batch.id, running).await?;
    if remaining > 0 {
        eprintln!(
            "no further job is started; the network updates the other {} in the background",
            counted(remaining, "asset")
        );
    } else if batch.counts.open > 0 && !running {
        eprintln!("tasks that generators have started will finish; --running cancels those too");
    }
    args.print(&json!({ "batch": batch }), &format!("cancelled {}: {}", batch.name, progress_of(&batch)))
}

async fn retry(args: &OneBatch, is_confirmed: bool, is_dry_run: bool) -> anyhow::Result<()> {
    let (api, batch) = args.find().await?;
    let RetryResponse { estimate, limit, .. } = api.estimate_retry(batch.id).await?;
    let mut lines: Vec<String> = estimate.warnings.iter().map(|warning| warnings::line(warning)).collect();
    lines.push(format!("{}: {} to retry", batch.name, counted(estimate.tasks, "asset")));
    lines.extend(estimate_lines(&estimate));
    for line in lines {
        eprintln!("{}", printable(&line));
    }
    let mut rows = Vec::new();
    if !is_dry_run {
        if estimate.at_most.calls > 0 && !is_confirmed {
            confirm()?;
        }
        rows = api.retry_batch(batch.id, limit).await?;
    }
    let mut failures = 0;
    for (row, problem) in rows.iter().filter_map(|row| Some((row, row.problem.as_ref()?))) {
        eprintln!(
            "{}",
            printable(&format!("row {} ({}) was not retried: {}", row.line, row.name, problem.detail))
        );
        failures += 1;
    }
    let retried = counted(rows.len() - failures, "asset");
    let line = format!("retried {retried}; `sn17 batches download {} --wait` saves the results", batch.id);
    if args.json || !rows.is_empty() {
        args.print(&json!({ "estimate": estimate, "rows": rows }), &line)?;
    }
    anyhow::ensure!(failures == 0, "{} could not be retried", counted(failures, "asset"));
    Ok(())
}

async fn download(args: &OneBatch, files: &DownloadArgs) -> anyhow::Result<()> {
    let format = Saved::of_named(files.format.as_deref(), files.to, false, files.shape)?;
    let (api, batch) = args.find().await?;
    let out = files.out.clone().unwrap_or_else(|| default_folder(&batch.name));
    let id = batch.id;
    let settings = Settings {
        waits: files.wait,
        skips_open: !files.wait,
        keeps_format: files.format.is_none() && files.to.is_none() && files.shape == MeshArgs::default(),
        takes_refused: files.refused,
        ..Settings::default()
    };
    let mut run = ListRun::of_batch(&api, batch, &out, format, settings).await?;
    for note in run.notes() {
        eprintln!("{}", printable(note));
    }
    run.work_and_report(args.json).await?;
    let retry = format!("`sn17 batches retry {id}` retries the failed and cancelled assets");
    anyhow::ensure!(!run.has_failures(), "some assets have no object; {}", run.advice_after_failures(&retry));
    anyhow::ensure!(
        run.is_complete(),
        "some assets are not ready; run the command again later, or add --wait"
    );
    Ok(())
}

async fn tag(args: &OneBatch, added: &[String], removed: &[String]) -> anyhow::Result<()> {
    for tags in [added, removed] {
        read_tags(tags.iter().map(String::as_str)).map_err(|error| anyhow::anyhow!("the command {error}"))?;
    }
    let (api, batch) = args.find().await?;
    let mut tagged = Vec::new();
    let mut failures = 0;
    for asset in api.assets(batch.id, 0).await?.into_iter().filter(|asset| !asset.removed) {
        for version in asset.versions.into_iter().filter(|version| version.status != Status::Deleted) {
            match api.relabel(&version.task, None, added, removed).await {
                Ok(_) => tagged.push(version.task),
                Err(error) if CallError::may_pass(&error) => return Err(error),
                Err(error) => {
                    eprintln!(
                        "{}",
                        printable(&format!(
                            "version {} of {} keeps its tags: {error:#}",
                            version.number, asset.name
                        ))
                    );
                    failures += 1;
                }
            }
        }
    }
    args.print(
        &json!({ "tasks": tagged }),
        &format!("changed the tags of {}", counted(tagged.len(), "object")),
    )?;
    anyhow::ensure!(failures == 0, "{} could not be tagged", counted(failures, "object"));
    Ok(())
}

async fn delete(args: &OneBatch) -> anyhow::Result<()> {
    let (api, batch) = args.find().await?;
    api.delete_batch(batch.id).await?;
    let line = format!("deleted the batch {}; its objects stay in the library", batch.name);
    args.print(&json!({ "deleted": batch.id }), &line)
}

pub(crate) fn describe_batches(batches: &[BatchSummary]) -> String {
    if batches.is_empty() {
        return "no batches; `sn17 make LIST` starts a batch\n".to_owned();
    }
    let rows: Vec<_> = batches.iter().map(batch_row).collect();
    table(["id", "name", "created", "by", "assets", "cost", "expected end", "cancelled by"], &rows)
}

fn batch_row(batch: &BatchSummary) -> [String; 8] {
    [
        batch.id.to_string(),
        shortened(&batch.name),
        minute_of(&batch.created_at),
        batch.created_by.clone(),
        counts_of(batch.counts),
        price(batch.cost),
        batch.expected_end.as_deref().map(minute_of).unwrap_or_default(),
        batch.cancelled_by.clone().unwrap_or_default(),
    ]
}

pub(crate) fn describe_batch(batch: &BatchSummary, assets: &[AssetBody]) -> String {
    let BatchSummary { name, id, created_by, created_at, .. } = batch;
    let cancelled =
        batch.cancelled_by.as_ref().map(|person| format!(", cancelled by {person}")).unwrap_or_default();
    let heading = format!("{name} ({id}), started by {created_by} at {}{cancelled}", minute_of(created_at));
    let rows: Vec<_> = assets.iter().map(asset_row).collect();
    let assets = table(["name", "status", "version", "cost", "asset", "note"], &rows);
    format!("{}\n{}\n\n{assets}", printable(&heading), progress_of(batch))
}

fn asset_row(asset: &AssetBody) -> [String; 6] {
    let failure = asset
        .versions
        .last()
        .filter(|_| asset.status == Status::Failed)
        .and_then(|version| version.failure.clone());
    [
        shortened(&asset.name),
        if asset.removed { "removed".to_owned() } else { status_word(asset.status) },
        asset.current.map(|number| format!("{number} of {}", asset.versions.len())).unwrap_or_default(),
        price(asset.cost),
        asset.id.to_string(),
        failure.unwrap_or_default(),
    ]
}
