//! `sn17 votes export`: a team's choices as a table, as JSON, or as a folder with the objects.

use std::path::{Path, PathBuf};

use anyhow::Context as _;
use clap::{Args, ValueHint};
use serde_json::{Value, json};
use sn17_program::output::{Output, check_file, check_folder};
use sn17_program::terminal::{printable, printable_json};
use sn17_program::whole_file::write_whole;
use sn17_teams::model::file_name::stem_of_prompt;
use sn17_wire::v1::ChoiceBody;

use super::dataset::{Candidate, Dataset, DecidedTask, INDEX};
use crate::api::{Api, task_id};
use crate::login::AccessArgs;
use crate::spreadsheet::csv_of;
use crate::wording::counted;

const COLUMNS: [&str; 21] = [
    "task",
    "name",
    "prompt",
    "image",
    "tags",
    "by",
    "at",
    "blind",
    "verdict",
    "generator",
    "hotkey",
    "chosen",
    "judges_best",
    "too_close",
    "score",
    "synthetic",
    "models",
    "alignment",
    "iqa",
    "lpips",
    "ssim",
];
/// The number of tasks between two lines of progress.
const TELL_EVERY: usize = 25;

#[derive(Args, Debug)]
pub struct ExportArgs {
    /// Only include tasks with this tag. May be repeated.
    #[arg(long = "tag", value_name = "TAG")]
    tags: Vec<String>,
    /// The output file, ending in .csv or .json [default: standard output].
    #[arg(long, short, value_name = "FILE", value_parser = Output::parser(), value_hint = ValueHint::FilePath)]
    out: Option<Output>,
    /// Write JSON instead of CSV.
    #[arg(long)]
    json: bool,
    /// Export to this folder, including each result's splat file and images. `sn17 judge try --votes DIR` can read the
    /// folder.
    #[arg(long, value_name = "DIR", conflicts_with_all = ["out", "json"])]
    objects: Option<PathBuf>,
    #[command(flatten)]
    access: AccessArgs,
}

pub(super) async fn run(args: &ExportArgs) -> anyhow::Result<()> {
    let index = args.objects.as_deref().map(index_in).transpose()?;
    let file = index.as_deref().or_else(|| args.out.as_ref()?.file());
    if index.is_none() {
        file.map(check_file).transpose()?;
    }
    let dataset = gather(args).await?;
    let extension = file.and_then(Path::extension).unwrap_or_default();
    let bytes = if args.json || extension.eq_ignore_ascii_case("json") {
        (printable_json(serde_json::to_string(&dataset)?) + "\n").into_bytes()
    } else {
        csv_of(&COLUMNS, dataset.tasks.iter().flat_map(rows))?
    };
    match &index {
        Some(index) => write_with_folder(index, &bytes)?,
        None => args.out.as_ref().unwrap_or(&Output::Standard).write(&bytes)?,
    }
    let choices: usize = dataset.tasks.iter().map(|task| task.choices.len()).sum();
    let place = file.map(|file| format!(" to {}", file.display())).unwrap_or_default();
    eprintln!("exported {} of {}{place}", counted(choices, "vote"), counted(dataset.tasks.len(), "task"));
    Ok(())
}

/// Fails if it cannot be written, or would replace anything but an earlier export.
fn index_in(folder: &Path) -> anyhow::Result<PathBuf> {
    check_folder(folder).context("--objects")?;
    let index = folder.join(INDEX);
    let is_foreign = index.exists() && Dataset::read(folder).is_err();
    anyhow::ensure!(!is_foreign, "{} is not an earlier export: choose another folder", index.display());
    Ok(index)
}

async fn gather(args: &ExportArgs) -> anyhow::Result<Dataset> {
    let api = args.access.api()?;
    let listed = Dataset::fetch(&api, &args.tags).await?.tasks;
    let mut tasks = Vec::new();
    for (number, DecidedTask { id, .. }) in (1_usize..).zip(&listed) {
        // Only a single task has its metrics.
        let Some(task) = api.task_if_any(id).await? else { continue };
        let mut task = DecidedTask::of(&task);
        if let Some(folder) = &args.objects {
            save_files(&api, &mut task, folder)
                .await
                .context("the export was interrupted; run the command again to resume")?;
        }
        tasks.push(task);
        if number.is_multiple_of(TELL_EVERY) {
            eprintln!("{number} of {} tasks", listed.len());
        }
    }
    let mut dataset = Dataset { tasks };
    if let Some(folder) = args.objects.as_deref().filter(|folder| folder.join(INDEX).exists()) {
        keep_earlier(&api, &mut dataset, Dataset::read(folder)?).await?;
    }
    Ok(dataset)
}

/// Keeps what only an earlier export still has: tasks that were deleted or have other tags, and metrics that have expired.
async fn keep_earlier(api: &Api, dataset: &mut Dataset, earlier: Dataset) -> anyhow::Result<()> {
    for mut old in earlier.tasks {
        if let Some(new) = dataset.tasks.iter_mut().find(|new| new.id == old.id) {
            for result in new.results.iter_mut().filter(|result| result.metrics.is_none()) {
                let same = old.results.iter().find(|same| same.hotkey == result.hotkey);
                result.metrics = same.and_then(|same| same.metrics);
            }
            continue;
        }
        // A choice may have been changed or withdrawn since.
        if let Some(task) = api.task_if_any(&task_id(&old.id)?.to_string()).await? {
            old.choices = task.choices;
        }
        if !old.choices.is_empty() {
            dataset.tasks.push(old);
        }
    }
    Ok(())
}

/// One for each choice, and each result that it compares.
fn rows(task: &DecidedTask) -> impl Iterator<Item = Value> {
    task.choices.iter().flat_map(move |choice| {
        let seen = task.results.iter().filter(|result| !choice.unseen.contains(&result.hotkey));
        seen.map(move |result| row(task, choice, result))
    })
}

fn row(task: &DecidedTask, choice: &ChoiceBody, result: &Candidate) -> Value {
    json!({
        "task": task.id,
        "name": task.name,
        "prompt": task.prompt,
        "image": task.image,
        "tags": task.tags,
        "by": choice.by,
        "at": choice.at,
        "blind": choice.blind,
        "verdict": choice.verdict,
        "generator": result.generator,
        "hotkey": result.hotkey,
        "chosen": choice.hotkey.as_ref() == Some(&result.hotkey),
        "judges_best": task.judges_best.as_ref() == Some(&result.hotkey),
        "too_close": task.too_close,
        "score": result.score,
        "synthetic": result.synthetic,
        "models": result.models,
        "alignment": result.metrics.map(|metrics| metrics.alignment),
        "iqa": result.metrics.map(|metrics| metrics.iqa),
        "lpips": result.metrics.map(|metrics| metrics.lpips),
        "ssim": result.metrics.map(|metrics| metrics.ssim),
    })
}

/// Downloads a task's files, and puts their paths in place of their addresses.
async fn save_files(api: &Api, task: &mut DecidedTask, folder: &Path) -> anyhow::Result<()> {
    let id = task_id(&task.id)?;
    if let Some(address) = &mut task.image
        && let Some(picture) = api.file_if_any(address).await?
    {
        let extension = image::guess_format(&picture)?.extensions_str().first().unwrap_or(&"png");
        *address = format!("{id}/prompt.{extension}");
        write_with_folder(&folder.join(address), &picture)?;
    }
    for result in &mut task.results {
        // Not by rank, which changes with the choices. Two generators' names may give the same stem.
        let stem =
            format!("{id}/{}-{:.8}", stem_of_prompt(&result.generator), stem_of_prompt(&result.hotkey));
        result.views = save_once(api, &result.views, folder, format!("{stem}.png")).await?;
        if let Some(address) = &result.splats {
            result.splats = Some(save_once(api, address, folder, format!("{stem}.spz")).await?);
        }
    }
    Ok(())
}

/// Returns the name. A result's files never change, so those of an earlier export are kept.
async fn save_once(api: &Api, address: &str, folder: &Path, name: String) -> anyhow::Result<String> {
    let file = folder.join(&name);
    if !file.exists() {
        match api.file_if_any(address).await? {
            Some(bytes) => write_with_folder(&file, &bytes)?,
            None => eprintln!("warning: cannot download {}", printable(address)),
        }
    }
    Ok(name)
}

fn write_with_folder(file: &Path, bytes: &[u8]) -> anyhow::Result<()> {
    let made = file.parent().map(std::fs::create_dir_all).transpose();
    made.with_context(|| format!("cannot create the folder of {}", file.display()))?;
    write_whole(file, bytes)
}
