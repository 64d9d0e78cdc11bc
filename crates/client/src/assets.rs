//! `sn17 assets`: shows an asset's versions, selects a version, adds a version, or takes the asset out of its batch.

use anyhow::Context as _;
use clap::{Args, Subcommand};
use serde_json::json;
use sn17_program::runtime;
use sn17_program::terminal::{print, print_json, printable};
use sn17_teams::decisions::asset::changes::AssetChange;
use sn17_teams::model::asset::Status;
use sn17_teams::model::batch::responses::{AssetBody, VersionBody};
use sn17_teams::model::cost;
use sn17_wire::v1::{Cost, TaskReply};

use crate::api::Api;
use crate::login::AccessArgs;
use crate::names::find_asset;
use crate::wording::{minute_of, shortened, table};

#[derive(Debug, Subcommand)]
pub enum AssetsCommand {
    /// List an asset's versions.
    Show(OneAsset),
    /// Make an earlier version the current version. This is free.
    Use {
        #[command(flatten)]
        asset: OneAsset,
        /// The version's number, as `sn17 assets show` lists it.
        #[arg(value_name = "VERSION", value_parser = version_number)]
        number: u32,
    },
    /// Generate a new version with a new random seed, or from a corrected prompt.
    Redo {
        #[command(flatten)]
        asset: OneAsset,
        /// The text prompt for the new version.
        #[arg(long, value_name = "TEXT")]
        prompt: Option<String>,
    },
    /// Take an asset out of its batch. The asset's objects stay in the library, and saved files stay in their folders.
    Remove(OneAsset),
}

#[derive(Args, Debug)]
pub struct OneAsset {
    /// The asset's name or ID, or the task ID of one of its versions.
    asset: String,
    /// The name or ID of the batch in which to look for the asset's name. Needed if several objects have that name.
    #[arg(long, value_name = "NAME|ID")]
    batch: Option<String>,
    /// Print the asset as JSON.
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    access: AccessArgs,
}

/// Saved files spell a version as in `Chair.v1.glb`.
fn version_number(text: &str) -> Result<u32, &'static str> {
    let digits = text.strip_prefix(['v', 'V']).unwrap_or(text);
    digits.parse().ok().ok_or("give a version's number, such as 1; `sn17 assets show` lists the versions")
}

pub fn run(command: &AssetsCommand) -> anyhow::Result<()> {
    let (AssetsCommand::Show(args)
    | AssetsCommand::Use { asset: args, .. }
    | AssetsCommand::Redo { asset: args, .. }
    | AssetsCommand::Remove(args)) = command;
    runtime()?.block_on(async {
        let api = args.access.api()?;
        let found = find_asset(&api, &args.asset, args.batch.as_deref()).await?;
        let asset = match command {
            AssetsCommand::Show(_) => found,
            AssetsCommand::Use { number, .. } => api.select_version(found.id, *number).await?,
            AssetsCommand::Redo { prompt, .. } => {
                let task = redo(&api, &found, prompt.as_deref()).await?;
                eprintln!("{}", printable(&how_to_save(&found, &task)));
                api.asset(found.id).await?
            }
            AssetsCommand::Remove(_) => {
                anyhow::ensure!(found.batch.is_some(), "{} is not in a batch", found.name);
                api.change_asset(found.id, &AssetChange { removed: Some(true), ..AssetChange::default() })
                    .await?
            }
        };
        if args.json { print_json(&asset) } else { print(&describe_asset(&asset)) }
    })
}

/// Adds a version that repeats the current version with a new seed, and with `prompt` if one is given.
pub(crate) async fn redo(api: &Api, asset: &AssetBody, prompt: Option<&str>) -> anyhow::Result<TaskReply> {
    let last = asset.versions.iter().rfind(|version| version.status != Status::Deleted);
    // After a correction that has no object yet, the current version still has the wrong prompt.
    let repeated = if asset.status == Status::Done { asset.current_version() } else { last };
    let repeated = repeated.context(
        "every version of this asset is deleted: restore one, or run its list with --remake-missing",
    )?;
    api.add_version(asset.id, &repeated.task, prompt).await
}

fn how_to_save(asset: &AssetBody, task: &TaskReply) -> String {
    let command = match asset.batch {
        Some(batch) => format!("sn17 batches download {batch} --wait"),
        None => format!("sn17 make --task {}", task.id),
    };
    format!("the new version becomes current when it has an object; `{command}` saves it")
}

pub(crate) fn describe_asset(asset: &AssetBody) -> String {
    let removed = if asset.removed { ", removed from its batch" } else { "" };
    let heading = format!("{} ({}){removed}; file name: {}", asset.name, asset.id, asset.file);
    let rows: Vec<_> = asset.versions.iter().map(|version| version_row(asset, version)).collect();
    let versions = table(["version", "status", "created", "by", "cost", "task", "prompt", "note"], &rows);
    format!("{}\n{versions}", printable(&heading))
}

fn version_row(asset: &AssetBody, version: &VersionBody) -> [String; 8] {
    let mark = if asset.current == Some(version.number) { " (current)" } else { "" };
    [
        format!("{}{mark}", version.number),
        status_word(version.status),
        minute_of(&version.created_at),
        version.created_by.clone(),
        price(version.cost),
        version.task.clone(),
        shortened(version.prompt.as_deref().unwrap_or_default()),
        version.failure.clone().unwrap_or_default(),
    ]
}

pub(crate) fn status_word(status: Status) -> String {
    json!(status).as_str().unwrap_or_default().to_owned()
}

/// A cost for a table. Empty if nothing was paid.
pub(crate) fn price(spent: Cost) -> String {
    if spent.calls == 0 {
        return String::new();
    }
    cost::amount(spent).unwrap_or_else(|| cost::describe(spent))
}
