//! `sn17 make`: from words, a picture or a list to files.

mod arguments;
mod free_file;
mod generated_images;
mod given_up;
mod list;
pub mod local;
mod options;
mod resume;
pub(crate) mod text_support;
mod views;

use std::path::{Path, PathBuf};

use anyhow::Context as _;
use serde_json::{Value, json};
use sn17_program::output::{Output, check_file, check_folder};
use sn17_program::terminal::{print_json, printable};
use sn17_program::{runtime, stop_signal};
use sn17_teams::model::{cost, file_name};
use sn17_wire::labels::{self, Labels};
use sn17_wire::v1::{RefusedResult, Status, TaskReply, TaskResult, Warning};

use super::api::{Api, Order, Ordered, describe, is_open, progress, remark};
use super::picture::Source;
use super::warnings;
use crate::api::new_task::{Controls, TaskRequest, new_idempotency_key};
use crate::choices::remarks::about_best;
use crate::download::{Download, ORIGINAL_WITHIN, best_refused};
use crate::file_name::TakenNames;
use crate::follow::{Followed, follow};
use crate::full_queue::submit_when_room;
use crate::mesh::Files;
use crate::names::Target;
use crate::rejected;
use crate::saved::Saved;
pub use arguments::MakeArgs;
use free_file::{ResultFiles, numbered};
pub use given_up::GivenUp;
use resume::Marker;

/// Scripts parse a time after `kept until`, although nothing expires in a library.
const NO_EXPIRY: &str = "9999-12-31T00:00:00Z";

/// Unsupported formats whose users can import a GLB mesh instead.
const ENGINE_FORMATS: [&str; 4] = ["blend", "dae", "fbx", "gltf"];

/// How one object is saved.
struct Destination {
    format: Saved,
    /// What the file is named after, unless `--out` names it.
    name: Option<String>,
}

pub fn run(args: &MakeArgs) -> anyhow::Result<()> {
    views::check(args)?;
    if let Some(list) = list::named(args)? {
        return list::run(args, list);
    }
    anyhow::ensure!(
        !args.dry_run && !args.remake_missing,
        "--dry-run and --remake-missing are for lists; `sn17 generators` shows what one object costs"
    );
    anyhow::ensure!(
        args.batch.is_none() && !args.new_batch && args.sheet.is_none(),
        "--batch, --new-batch and --sheet apply only to a list of prompts, such as props.csv"
    );
    anyhow::ensure!(!args.overwrite, "--overwrite applies only to a list of prompts, such as props.csv");
    anyhow::ensure!(
        args.words
            .as_ref()
            .or(args.prompt.as_ref())
            .is_none_or(|prompt| !sn17_wire::prompt::is_blank(prompt)),
        "the prompt is empty: describe the object, such as: sn17 make 'a red wooden robot'"
    );
    let image = views::front(args)?;
    let controls = Controls { side_views: views::sides(args)?, options: args.generator_options()? };
    format_for(args, args.name.as_deref(), &Target::default())?;
    runtime()?.block_on(async {
        let api = args.access.api()?;
        // What can be wrong with the files is found before a task is paid for.
        check_output(args, image.as_ref().and_then(Source::file))?;
        for view in controls.side_views.values() {
            check_output(args, view.file())?;
        }
        let target = match (&args.task, &args.again) {
            (Some(object), _) => Target::to_save(&api, object).await?,
            (None, Some(object)) => Target::to_repeat(&api, object).await?,
            (None, None) => Target::default(),
        };
        let (ordered, marker) = if args.task.is_some() {
            (api.task(&target.task).await?.into(), None)
        } else {
            create(args, &api, image.as_ref(), &controls, &target).await?
        };
        let task = &ordered.task;
        warnings::print(task, &ordered.warnings);
        let again = if marker.is_some() {
            "running the same command again resumes the task".to_owned()
        } else {
            format!("`sn17 make --task {}` resumes the task", printable(&task.id))
        };
        let name = name_for_file(args, task, &target);
        let settings = target.mesh_settings(&api, task).await.with_context(|| again.clone())?;
        let format = format_for(args, name, &target)?.with_default_mesh(settings);
        let destination = Destination { format, name: name.map(str::to_owned) };
        tokio::select! {
            delivered = deliver(args, &api, ordered, &destination, &again, marker.as_ref()) => delivered,
            _ = stop_signal() => anyhow::bail!("stopped; {again}"),
        }
    })
}

async fn create(
    args: &MakeArgs,
    api: &Api,
    image: Option<&Source>,
    controls: &Controls,
    repeated: &Target,
) -> anyhow::Result<(Ordered, Option<Marker>)> {
    let name = labels::read_name(args.name.as_deref().unwrap_or_default());
    let tags = labels::read_tags(args.tags.iter().map(String::as_str));
    let labels = Labels { name: name.context("--name")?, tags: tags.context("--tag")? };
    // A wrong address is told at once, not after all tries.
    let account = api.account().await?;
    let order = Order {
        prompt: args.words.as_deref().or(args.prompt.as_deref()).filter(|_| image.is_none()),
        image,
        results: args.results,
        seed: args.seed,
        webhook: args.webhook.as_deref(),
        queue_secs: args.wait_for,
        labels: Some(&labels),
        generators: &args.generators,
    };
    if order.prompt.is_some()
        && account.library.is_some()
        && let Some(warning) = text_support::check(api, &args.generators).await?
    {
        eprintln!("{}", printable(&warning));
    }
    let request = if args.again.is_some() {
        repeated.repetition(args.same_seed, args.new_prompt.as_deref())?
    } else {
        TaskRequest::for_network(order, controls, &account)?
    };
    let mut marker =
        args.markers.as_ref().map(|folder| Marker::open(folder, &request)).transpose()?.flatten();
    let waits = args.terms().waits;
    let ordered = match &mut marker {
        Some(marker) => marker.resume_or_submit(api, &request, waits).await?,
        None => submit_when_room(api, &request, &new_idempotency_key(), waits).await?,
    };
    if let Some(remark) = remark(&account, &labels) {
        eprintln!("{remark}");
    }
    Ok((ordered, marker))
}

/// A plain `--task` with a task's ID has none, since scripts rely on the name of its file.
fn name_for_file<'a>(args: &'a MakeArgs, task: &'a TaskReply, target: &'a Target) -> Option<&'a str> {
    let of_repeated = task.name.as_deref().filter(|_| args.again.is_some());
    args.name.as_deref().or(target.file.as_deref()).or(of_repeated)
}

fn format_for(args: &MakeArgs, name: Option<&str>, target: &Target) -> anyhow::Result<Saved> {
    let file = args.out.as_ref().and_then(Output::file);
    anyhow::ensure!(
        file.is_none() || args.format.is_none(),
        "for a single object, the extension of --out selects the format: leave out --format"
    );
    if let Some(file) = file.filter(|_| args.to.is_none()) {
        check_file_name(file)?;
        check_engine_format(file)?;
    }
    let is_named_after_object = name.is_some() && args.out.is_none();
    if is_named_after_object || args.format.is_some() {
        return args.format_of_named();
    }
    // Standard output has no extension, and an object's name means its mesh.
    let is_mesh = args.mesh || (file.is_none() && target.file.is_some());
    Saved::of(file, args.to, is_mesh, args.shape)
}

/// Fails if `--out` names only a format.
fn check_file_name(file: &Path) -> anyhow::Result<()> {
    let name = file.to_string_lossy().to_lowercase();
    let format = name.strip_prefix('.').unwrap_or(&name);
    anyhow::ensure!(!crate::saved::FORMATS.contains(&format), "-o takes a file name, such as chair.{format}");
    Ok(())
}

/// The list of all supported formats would not tell these users which one to pick.
fn check_engine_format(file: &Path) -> anyhow::Result<()> {
    let extension = file.extension().unwrap_or_default().to_string_lossy().to_lowercase();
    anyhow::ensure!(
        !ENGINE_FORMATS.contains(&extension.as_str()),
        ".{extension} files are not supported; for a game engine or Blender, save a GLB mesh with -o {}",
        file.with_extension("glb").display()
    );
    Ok(())
}

/// Waits for a task, and saves what it brings. `again` says how to go on after an error.
async fn deliver(
    args: &MakeArgs,
    api: &Api,
    ordered: Ordered,
    destination: &Destination,
    again: &str,
    marker: Option<&Marker>,
) -> anyhow::Result<()> {
    if let Some(miners) = args.miner_start.as_ref().filter(|_| is_open(&ordered.task)) {
        miners.signal();
    }
    let terms = args.terms();
    let Followed { task, given_up_for, is_about_accounts } =
        follow(api, ordered.task, terms).await.with_context(|| again.to_owned())?;
    if let Some(cost) = task.cost {
        eprintln!("cost: {}", cost::describe(cost));
    }
    warnings::print(&task, &task.warnings);
    let original_within = (!terms.waits).then_some(ORIGINAL_WITHIN);
    let download = Download { api, task: &task, format: destination.format, original_within };
    let outcome = printable(&progress(&task)).into_owned();
    if is_open(&task) && given_up_for.is_none() {
        eprintln!(
            "saving the available results, because no miner can continue; the task stays open, and {again} with --wait"
        );
    }
    if task.results.is_empty() {
        let failure = match given_up_for {
            Some(reason) => GivenUp::new(&task, reason, is_about_accounts, marker.is_some()).into(),
            None => anyhow::Error::msg(outcome),
        };
        let saved = save_refused(args, download, destination, failure).await;
        // Only now, so that a command that is interrupted during the download does not pay again.
        if let Some(marker) = marker.filter(|_| !is_open(&task)) {
            marker.remove();
        }
        return saved;
    }
    if matches!(task.status, Status::Failed | Status::Cancelled) {
        eprintln!("{outcome}; a result is available anyway");
    }
    finish(args, download, destination, ordered.warnings).await.with_context(|| again.to_owned())?;
    if let Some(marker) = marker {
        marker.remove();
    }
    Ok(())
}

/// Fails unless every file that [`finish`] may write can be written. Makes their folder.
fn check_output(args: &MakeArgs, image: Option<&Path>) -> anyhow::Result<()> {
    let Some(out) = &args.out else {
        return check_folder(Path::new("."))
            .context("without --out, the result is saved in the current folder");
    };
    let results = args.results.unwrap_or(1);
    let Some(first) = out.file() else {
        anyhow::ensure!(
            results == 1,
            "standard output takes one result: name a file with --out, or leave out --results"
        );
        anyhow::ensure!(
            !args.json,
            "standard output cannot take both the object and the JSON: name a file with --out, or leave out --json"
        );
        return out.check(image);
    };
    let made = first.parent().map(std::fs::create_dir_all).transpose();
    made.with_context(|| format!("cannot create the folder of {out}; choose another path"))?;
    for rank in 1..=results {
        let file = numbered(out, rank.into());
        file.check(image)?;
        picture_of(&file).as_deref().map(check_file).transpose()?;
    }
    Ok(())
}

fn result_files(args: &MakeArgs, task: &TaskReply, destination: &Destination) -> anyhow::Result<ResultFiles> {
    let first = first_output(args, task, destination)?;
    Ok(ResultFiles { first, is_named: args.out.is_some(), count: args.results.unwrap_or(1) })
}

fn first_output(args: &MakeArgs, task: &TaskReply, destination: &Destination) -> anyhow::Result<Output> {
    let format = destination.format;
    if let Some(name) = destination.name.as_deref().filter(|_| args.out.is_none()) {
        let mut taken = TakenNames::default();
        taken.read(Path::new("."))?;
        let results = usize::from(args.results.unwrap_or(1));
        let is_free = |first: &String| {
            file_name::numbered(first).take(results).all(|stem| taken.is_free(&stem, format.ending()))
        };
        let stem = file_name::numbered(&file_name::stem_of_name(name)).find(is_free).unwrap_or_default();
        return Ok(Output::File(format!("{stem}.{}", format.ending()).into()));
    }
    let id: sn17_core::TaskId = task.id.parse()?;
    let named = || Output::File(format!("object-{:08x}.{}", id.0 & 0xffff_ffff, format.ending()).into());
    Ok(args.out.clone().unwrap_or_else(named))
}

/// Fails with `failure`, unless the task has a refused result and that is asked for.
async fn save_refused(
    args: &MakeArgs,
    download: Download<'_>,
    destination: &Destination,
    failure: anyhow::Error,
) -> anyhow::Result<()> {
    let task = download.task;
    let Some(best) = best_refused(task) else {
        return Err(failure);
    };
    if !args.refused {
        let advice = format!(
            "`sn17 make --task {} --refused` with the same output options saves the best rejected result",
            printable(&task.id)
        );
        let remark = match save_aside(args, download, destination, best).await {
            Ok(Some(file)) => rejected::saved_remark(file),
            Ok(None) => advice,
            Err(error) => format!("{}; {advice}", rejected::unsaved_remark(&error)),
        };
        anyhow::bail!("{failure}; {}", printable(&remark));
    }
    let fetch = async |path: Option<&Path>| download.refused(best, path).await;
    let (file, fetched) = result_files(args, task, destination)?.fetch(1, fetch).await?;
    fetched.write(&file)?;
    refresh_warnings(download).await;
    file.say(&printable(&format!("{file}  REFUSED: {}", best.reason)))
}

/// Saves a rejected result as `robot.rejected.glb`. Saves nothing if the result is no valid object, or the output is a pipe or a device.
async fn save_aside(
    args: &MakeArgs,
    download: Download<'_>,
    destination: &Destination,
    best: &RefusedResult,
) -> anyhow::Result<Option<Output>> {
    let requested = first_output(args, download.task, destination)?;
    let is_valid = rejected::is_valid_object(best);
    let Some(requested) = regular_file(&requested).filter(|_| is_valid) else { return Ok(None) };
    // A mesh that is rebuilt from splats must not stand in for a source mesh that is only late.
    let task = download.task_with_source_mesh(&best.hotkey, rejected::SOURCE_MESH_WITHIN).await?;
    let names = || rejected::file_names(requested, destination.format.ending());
    // An earlier rejected result was paid for too.
    let free = names().find(|file| !file.exists()).context("no file name is free")?;
    let files = Download { task: &task, ..download }.refused(best, Some(&free)).await?;
    let has_same_content = |file: &PathBuf| std::fs::read(file).is_ok_and(|content| content == files.main);
    if args.task.is_some()
        && let Some(copy) = names().take_while(|file| *file != free).find(has_same_content)
    {
        return Ok(Some(Output::File(copy)));
    }
    let file = Output::File(free);
    files.write(&file)?;
    refresh_warnings(download).await;
    Ok(Some(file))
}

/// Returns the task's current warnings, and prints those that were added during the download.
async fn refresh_warnings(Download { api, task, .. }: Download<'_>) -> Vec<Warning> {
    let latest = warnings::latest(api, task).await;
    warnings::print(task, latest.iter().filter(|warning| !task.warnings.contains(warning)));
    latest
}

async fn finish(
    args: &MakeArgs,
    download: Download<'_>,
    destination: &Destination,
    mut own_warnings: Vec<Warning>,
) -> anyhow::Result<()> {
    let api = download.api;
    let mut task = download.task.clone();
    let outputs = result_files(args, &task, destination)?;
    let say = |line: String| if args.json { Ok(()) } else { outputs.first.say(&printable(&line)) };
    let mut files = Vec::new();
    for (rank, result) in (1..=outputs.count).zip(&task.results) {
        let fetch = async |path: Option<&Path>| download.result(result, path).await;
        let (file, fetched) = outputs.fetch(rank, fetch).await?;
        files.push(save(download, result, &fetched, &file).await?);
        own_warnings.extend(fetched.warnings);
        say(format!("{file}  {}", describe(&task, result)))?;
    }
    let network_warnings = refresh_warnings(download).await;
    let how_to_choose = format!("vote with `sn17 votes blind {}`", task.id);
    if let Some(remark) = about_best(&task, &how_to_choose) {
        eprintln!("{}", printable(&remark));
    }
    let is_in_library = task.kept && task.expires_at.is_none();
    let must_be_kept = args.keep && !is_in_library;
    let needs_the_end = must_be_kept || args.share;
    anyhow::ensure!(
        !(needs_the_end && is_open(&task)),
        "the files are saved, but an open task can be neither kept nor shared: use --wait to let the task finish, or cancel it"
    );
    if must_be_kept {
        task = api.keep(&task.id).await?;
        say(format!("kept until {}", task.expires_at.as_deref().unwrap_or_default()))?;
    } else if args.keep {
        say(format!("kept until {NO_EXPIRY}"))?;
        say("kept in the library until it is deleted".to_owned())?;
    }
    let shared = if args.share { Some(api.share(&task.id).await?) } else { None };
    if let Some(shared) = &shared {
        say(format!("shared at {}", shared.url))?;
    }
    task.warnings = [network_warnings, own_warnings].concat();
    let mut all = serde_json::to_value(task)?;
    (all["files"], all["shared"]) = (files.into(), serde_json::to_value(shared)?);
    if args.json { print_json(&all) } else { Ok(()) }
}

/// Writes a result, and a picture of it.
async fn save(
    download: Download<'_>,
    result: &TaskResult,
    fetched: &Files,
    file: &Output,
) -> anyhow::Result<Value> {
    let Download { api, format, .. } = download;
    fetched.write(file)?;
    let mut written = None;
    if let Some(picture) = picture_of(file).map(Output::File) {
        match api.file(&result.pictures.front).await {
            Ok(png) => {
                picture.write(&png)?;
                written = Some(picture.to_string());
            }
            Err(error) => eprintln!("cannot save the preview image: {}", printable(&error.to_string())),
        }
    }
    let kind = if format.is_mesh() { "mesh" } else { "splat" };
    let mut files = json!({ kind: file.to_string(), "picture": written });
    if let Some(object) = file.file().filter(|object| object.is_file())
        && let Some(image) = generated_images::save(download, result, object).await
    {
        files["generated_image"] = image.into();
    }
    Ok(files)
}

/// `robot.glb.png`, since `robot.png` may be the user's own. None beside a pipe or a device.
fn picture_of(output: &Output) -> Option<PathBuf> {
    Some(regular_file(output)?.with_added_extension("png"))
}

/// `None` for a pipe or a device.
fn regular_file(output: &Output) -> Option<&Path> {
    output.file().filter(|file| file.is_file() || !file.exists())
}
