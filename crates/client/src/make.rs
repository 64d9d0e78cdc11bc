//! `sn17 make`: from words or a picture to files.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::Context as _;
use clap::{ArgGroup, Args, ValueHint};
use serde_json::{Value, json};
use sn17_program::output::{Output, check_file, check_folder};
use sn17_program::terminal::{print_json, printable};
use sn17_program::{runtime, stop_signal};
use sn17_wire::v1::{RefusedResult, Status, TaskReply, TaskResult};

use super::api::{Api, Order, describe, is_open, progress};
use super::login::AccessArgs;
use super::picture::Source;
use super::{numbers, picture};
use crate::download::Download;
use crate::follow::{Followed, Terms, follow};
use crate::mesh::MeshArgs;
use crate::saved::Saved;
use crate::spz::Target;

/// How long a generator's own mesh is waited for without `--wait`. Its check may stand behind a long scoring queue, but a miner
/// that has gone never sends it.
const ORIGINAL_WITHIN: Duration = Duration::from_secs(30 * 60);

#[derive(Args, Debug)]
#[command(group = ArgGroup::new("wish").required(true))]
pub struct MakeArgs {
    /// What to make, in words. The name or address of a picture is taken for --image.
    #[arg(group = "wish")]
    prompt: Option<String>,
    /// A picture of what to make: PNG, JPEG or WebP, as a file, an https or `data:` address, or `-` for standard input.
    #[arg(long, value_name = "FILE", group = "wish", value_hint = ValueHint::FilePath)]
    image: Option<OsString>,
    /// Resume this task instead of creating one. It is never cancelled.
    #[arg(long, value_name = "ID", group = "wish")]
    task: Option<String>,
    /// The file to write: .spz, .glb, .sog, .splat or .ply, or a mesh as .obj, .stl, .3mf or .usdz; `-` is standard output [default: a new .spz, named after the task].
    #[arg(long, short, value_name = "FILE", value_parser = Output::parser(), value_hint = ValueHint::FilePath)]
    out: Option<Output>,
    /// The format, if not that of the extension.
    #[arg(long, conflicts_with_all = ["mesh", "triangles", "size", "origin"])]
    to: Option<Target>,
    /// Save a mesh instead of splats: a textured GLB, the generator's own if there is one, unless the extension names another format.
    #[arg(long)]
    mesh: bool,
    #[command(flatten)]
    shape: MeshArgs,
    /// Ask this number of miners, and save all their results: FILE, FILE-2 and so on [default: the best of all].
    #[arg(long, short = 'n', value_name = "N", value_parser = clap::value_parser!(u8).range(1..))]
    results: Option<u8>,
    /// The seed for the miners' generators: a whole number of up to 64 bits, of which the last 32 count; -1 for any.
    #[arg(long, conflicts_with = "task", allow_negative_numbers = true, value_parser = numbers::seed)]
    seed: Option<i64>,
    /// Have the network post a signed message to this address when the task has ended.
    #[arg(long, value_name = "URL", conflicts_with = "task")]
    webhook: Option<String>,
    /// Wait while every miner is paused or away, or the network is off, for as long as it keeps the task: on demand a week [default: give up after two minutes, and cancel a task that no miner can serve].
    #[arg(long)]
    wait: bool,
    /// The same, but the task fails if it has waited this long for a miner: 90s, 30m, 8h, up to 30d. Only on demand.
    #[arg(long, value_name = "TIME", conflicts_with = "task", value_parser = numbers::queue_secs)]
    wait_for: Option<u64>,
    /// If every result is refused, save the one with the highest score all the same. Only a network on demand hands it out.
    #[arg(long, conflicts_with_all = ["keep", "share", "json"])]
    refused: bool,
    /// Have the network keep the task beyond a day.
    #[arg(long)]
    keep: bool,
    /// Make the best result public, and print its address.
    #[arg(long)]
    share: bool,
    /// Print the task as one JSON object, with `files` and `shared`.
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    access: AccessArgs,
}

impl MakeArgs {
    const fn terms(&self) -> Terms {
        Terms {
            waits: self.wait || self.wait_for.is_some(),
            is_own: self.task.is_none(),
            takes_refused: self.refused,
        }
    }
}

pub fn run(args: &MakeArgs) -> anyhow::Result<()> {
    let image = image(args)?;
    let out = args.out.as_ref().and_then(Output::file);
    let format = Saved::of(out, args.to, args.mesh, args.shape)?;
    runtime()?.block_on(async {
        let api = args.access.api()?;
        // What can be wrong with the files is found before a task is paid for.
        check_output(args, image.as_ref().and_then(Source::file))?;
        let prompt = args.prompt.as_deref().filter(|_| image.is_none());
        let task = match &args.task {
            Some(id) => api.task(id).await?,
            None => {
                let order = Order {
                    prompt,
                    image: image.as_ref(),
                    results: args.results,
                    seed: args.seed,
                    webhook: args.webhook.as_deref(),
                    queue_secs: args.wait_for,
                };
                api.create(order).await?
            }
        };
        let again = format!("`sn17 make --task {}` goes on", printable(&task.id));
        tokio::select! {
            delivered = deliver(args, &api, task, format, &again) => delivered,
            _ = stop_signal() => anyhow::bail!("stopped; {again}"),
        }
    })
}

/// Waits for a task, and saves what it brings. `again` says how to go on after an error.
async fn deliver(
    args: &MakeArgs,
    api: &Api,
    task: TaskReply,
    format: Saved,
    again: &str,
) -> anyhow::Result<()> {
    let terms = args.terms();
    let Followed { task, cancelled_for } =
        follow(api, task, terms).await.with_context(|| again.to_owned())?;
    let original_within = (!terms.waits).then_some(ORIGINAL_WITHIN);
    let download = Download { api, task: &task, format, original_within };
    let outcome = printable(&progress(&task)).into_owned();
    if is_open(&task) {
        eprintln!(
            "saving what is there, since no miner can go on; the task stays open, and {again} with --wait"
        );
    }
    if task.results.is_empty() {
        let failure = cancelled_for.map_or(outcome, |reason| {
            format!(
                "no miner could serve the task for two minutes, so it is cancelled: {reason}; ask again with --wait to wait \
                 for a miner"
            )
        });
        return save_refused(args, download, failure).await;
    }
    if matches!(task.status, Status::Failed | Status::Cancelled) {
        eprintln!("{outcome}; there is a result all the same");
    }
    finish(args, download).await.with_context(|| again.to_owned())
}

/// The picture of `--image`, or the one that the words name.
fn image(args: &MakeArgs) -> anyhow::Result<Option<Source>> {
    let named = match (&args.image, args.prompt.as_deref()) {
        (Some(image), _) if image == "-" => Some(Path::new("/dev/stdin")),
        (Some(image), _) => Some(Path::new(image)),
        (None, Some(words)) if picture::is_picture(Path::new(words)) => Some(Path::new(words)),
        (None, words) => words.and_then(picture::named_by).map(Path::new),
    };
    named.map(Source::of).transpose()
}

/// Fails unless every file that [`finish`] may write can be written. Makes their folder.
fn check_output(args: &MakeArgs, image: Option<&Path>) -> anyhow::Result<()> {
    let Some(out) = &args.out else {
        return check_folder(Path::new(".")).context("without --out the result goes into the current folder");
    };
    let results = args.results.unwrap_or(1);
    let Some(first) = out.file() else {
        anyhow::ensure!(
            results == 1,
            "standard output takes one result: name a file with --out, or leave out --results"
        );
        anyhow::ensure!(
            !args.json,
            "standard output cannot take both: name a file with --out, or leave out --json"
        );
        return out.check(image);
    };
    let made = first.parent().map(std::fs::create_dir_all).transpose();
    made.with_context(|| format!("cannot make the folder of {out}; choose another place"))?;
    for rank in 1..=results {
        let file = numbered(out, rank);
        file.check(image)?;
        picture_of(&file).as_deref().map(check_file).transpose()?;
    }
    Ok(())
}

fn first_output(args: &MakeArgs, task: &TaskReply, format: Saved) -> anyhow::Result<Output> {
    let id: sn17_core::TaskId = task.id.parse()?;
    let named = || Output::File(format!("object-{:08x}.{}", id.0 & 0xffff_ffff, format.ending()).into());
    Ok(args.out.clone().unwrap_or_else(named))
}

/// Fails with the words of `failure`, unless the task has a refused result and that is asked for.
async fn save_refused(args: &MakeArgs, download: Download<'_>, failure: String) -> anyhow::Result<()> {
    let Download { task, format, .. } = download;
    let score = |refused: &RefusedResult| refused.score.unwrap_or(-1.0);
    let Some(best) = task.refused.iter().max_by(|a, b| score(a).total_cmp(&score(b))) else {
        anyhow::bail!(failure);
    };
    anyhow::ensure!(
        args.refused,
        "{failure}; `sn17 make --task {} --refused` saves what was refused",
        task.id
    );
    let file = first_output(args, task, format)?;
    download.refused(best, file.file()).await?.write(&file)?;
    file.say(&printable(&format!("{file}  REFUSED: {}", best.reason)))
}

async fn finish(args: &MakeArgs, download: Download<'_>) -> anyhow::Result<()> {
    let api = download.api;
    let mut task = download.task.clone();
    let first = first_output(args, &task, download.format)?;
    let say = |line: String| if args.json { Ok(()) } else { first.say(&printable(&line)) };
    let mut files = Vec::new();
    for (rank, result) in (1..=args.results.unwrap_or(1)).zip(&task.results) {
        let file = numbered(&first, rank);
        files.push(save(download, result, &file).await?);
        say(format!("{file}  {}", describe(&task, result)))?;
    }
    let needs_the_end = args.keep || args.share;
    anyhow::ensure!(
        !(needs_the_end && is_open(&task)),
        "the files are saved, but an open task can be neither kept nor shared: wait for its end with --wait, or cancel it"
    );
    if args.keep {
        task = api.keep(&task.id).await?;
        say(format!("kept until {}", task.expires_at.as_deref().unwrap_or_default()))?;
    }
    let shared = if args.share { Some(api.share(&task.id).await?) } else { None };
    if let Some(shared) = &shared {
        say(format!("shared at {}", shared.url))?;
    }
    let mut all = serde_json::to_value(task)?;
    (all["files"], all["shared"]) = (files.into(), serde_json::to_value(shared)?);
    if args.json { print_json(&all) } else { Ok(()) }
}

/// Writes a result, and a picture of it.
async fn save(download: Download<'_>, result: &TaskResult, file: &Output) -> anyhow::Result<Value> {
    let Download { api, format, .. } = download;
    download.result(result, file.file()).await?.write(file)?;
    let mut written = None;
    if let Some(picture) = picture_of(file).map(Output::File) {
        match api.file(&result.pictures.front).await {
            Ok(png) => {
                picture.write(&png)?;
                written = Some(picture.to_string());
            }
            Err(error) => eprintln!("no picture: {}", printable(&error.to_string())),
        }
    }
    let kind = if matches!(format, Saved::Mesh(..)) { "mesh" } else { "splat" };
    Ok(json!({ kind: file.to_string(), "picture": written }))
}

/// `robot.glb.png`, since `robot.png` may be the user's own. None beside a pipe or a device.
fn picture_of(output: &Output) -> Option<PathBuf> {
    let file = output.file().filter(|file| file.is_file() || !file.exists())?;
    Some(file.with_added_extension("png"))
}

fn numbered(first: &Output, rank: u8) -> Output {
    let Some(file) = first.file().filter(|_| rank > 1) else { return first.clone() };
    let mut name = file.file_stem().unwrap_or_default().to_owned();
    name.push(format!("-{rank}"));
    Output::File(file.with_file_name(name).with_added_extension(file.extension().unwrap_or_default()))
}
