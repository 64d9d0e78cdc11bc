//! `sn17 make` with a list.

use std::io::{IsTerminal as _, stderr, stdin};
use std::path::{Path, PathBuf};

use sn17_program::output::Output;
use sn17_program::runtime;
use sn17_program::terminal::{print, print_json, printable};

use super::arguments::MakeArgs;
use crate::api::Api;
use crate::list::command::{confirm, default_folder};
use crate::list::folder::has_journal;
use crate::list::naming::{is_object_file, is_sentence, list_named_by, looks_like_file};
use crate::list::run::{ListRun, Settings};
use crate::list::source::List;
use crate::picture;
use crate::saved::Saved;

/// The list that the command names, if it names one.
pub(super) fn named(args: &MakeArgs) -> anyhow::Result<Option<List>> {
    let Some(words) = &args.prompt else {
        return Ok(None);
    };
    // In `sn17 make chair -o chair/a.glb` the folder is not meant.
    if wants_one_object(args) && is_bare_name(words) {
        if let Some(option) = option_for_one_object(args).filter(|_| Path::new(words).exists()) {
            eprintln!(
                "`{}` is the prompt and not a list, because {option} is for one object",
                printable(words)
            );
        }
        return Ok(None);
    }
    if !wants_list(args)
        && let Some(note) = prompt_despite_file_name(picture::meant(words))
    {
        eprintln!("{}", printable(&note));
        return Ok(None);
    }
    let with_advice = |error| anyhow::anyhow!("{error:#}; if this is a text prompt, pass it with --prompt");
    let Some(path) = list_named_by(words).map_err(with_advice)? else {
        return Ok(None);
    };
    let list = List::read_sheet(&path, args.sheet.as_deref()).map(Some);
    if path.extension().is_none() { list.map_err(with_advice) } else { list }
}

fn is_bare_name(words: &str) -> bool {
    !words.contains(['.', '/'])
}

fn wants_one_object(args: &MakeArgs) -> bool {
    let wants_one_file = args.out.as_ref().is_some_and(|out| out.file().is_none_or(is_object_file));
    wants_one_file || (option_for_one_object(args).is_some() && !wants_list(args))
}

/// Whether an option makes sense only for a list. With `--to`, a single file needs no extension.
fn wants_list(args: &MakeArgs) -> bool {
    let out = args.out.as_ref().and_then(Output::file);
    let names_folder = out.is_some_and(|out| out.is_dir() || (!is_object_file(out) && args.to.is_none()));
    let names_batch = args.batch.is_some() || args.new_batch || args.overwrite || args.sheet.is_some();
    args.yes || args.dry_run || args.remake_missing || names_batch || names_folder
}

/// Returns a note for the user if the words could name a list, but are more likely a prompt.
fn prompt_despite_file_name(words: &str) -> Option<String> {
    let path = Path::new(words);
    if !path.exists() {
        return (is_sentence(words) && looks_like_file(words))
            .then(|| format!("no file is called `{words}`, so that is the prompt"));
    }
    if !is_bare_name(words) || has_journal(&default_folder(words)) {
        return None;
    }
    if path.is_dir() {
        return List::is_folder_without_images(path)
            .then(|| format!("`{words}` is the prompt, because the folder of that name has no images"));
    }
    let is_prompt = !picture::is_picture(path);
    is_prompt.then(|| format!("`{words}` is the prompt; to read it as a list, write ./{words}"))
}

fn option_for_one_object(args: &MakeArgs) -> Option<&'static str> {
    let options = [
        ("--name", args.name.is_some()),
        ("--webhook", args.webhook.is_some()),
        ("--keep", args.keep),
        ("--share", args.share),
    ];
    options.into_iter().find_map(|(option, is_given)| is_given.then_some(option))
}

pub(super) fn run(args: &MakeArgs, list: List) -> anyhow::Result<()> {
    if let Some(option) = option_for_one_object(args) {
        anyhow::bail!("{option} is for one object, not for a list: leave it out");
    }
    let out = folder_for(args, &list)?;
    let format = args.format_of_named()?;
    let settings = settings_of(args)?;
    runtime()?.block_on(async {
        let api = args.access.api()?;
        let can_ask = !args.yes && !args.dry_run && stdin().is_terminal() && stderr().is_terminal();
        let mut run = Box::pin(plan(&api, &list, &out, format, settings, can_ask)).await?;
        for line in run.announcement() {
            eprintln!("{}", printable(&line));
        }
        if run.pays_several_for_a_row() && args.results.is_none() {
            eprintln!("several generators work on each row, and the best object is saved; -n 1 uses only one generator");
        }
        if args.dry_run {
            return if args.json { print_json(&run.to_json(None)) } else { print(&run.table_of_plan()) };
        }
        if run.paid_calls_max() > 0 && !args.yes {
            confirm()?;
        }
        Box::pin(run.work_and_report(args.json)).await?;
        let advice = run.advice_after_failures("run the same command again to retry only those rows");
        anyhow::ensure!(run.is_complete(), "some rows have failed; {advice}");
        Ok(())
    })
}

fn settings_of(args: &MakeArgs) -> anyhow::Result<Settings> {
    Ok(Settings {
        results: args.results,
        seed: args.seed,
        generators: args.generators.clone(),
        tags: args.tags.clone(),
        options: args.generator_options()?,
        batch: args.batch.clone(),
        new_batch: args.new_batch,
        overwrites: args.overwrite,
        queue_secs: args.wait_for,
        waits: args.terms().waits,
        takes_refused: args.refused,
        remakes_missing: args.remake_missing,
        miner_start: args.miner_start.clone(),
        ..Settings::default()
    })
}

/// With `can_ask`, the user decides whether a doubtful list is a correction or a new list.
async fn plan<'a>(
    api: &'a Api,
    list: &List,
    out: &Path,
    format: Saved,
    settings: Settings,
    can_ask: bool,
) -> anyhow::Result<ListRun<'a>> {
    let anywhere = |file: &Path| anyhow::Ok(file.to_owned());
    let plan_with = |settings| Box::pin(ListRun::plan(api, list.clone(), &anywhere, out, format, settings));
    let mut run = plan_with(settings.clone()).await?;
    let Some(batch) = run.may_correct().filter(|_| can_ask) else { return Ok(run) };
    // Each run locks the folder.
    drop(run);
    run = plan_with(Settings { batch: Some(batch.to_string()), ..settings.clone() }).await?;
    if run.ask_whether_correction()? {
        return Ok(run);
    }
    drop(run);
    plan_with(Settings { new_batch: true, ..settings }).await
}

fn folder_for(args: &MakeArgs, list: &List) -> anyhow::Result<PathBuf> {
    match &args.out {
        Some(Output::File(folder)) if !is_object_file(folder) => Ok(folder.clone()),
        Some(_) => {
            anyhow::bail!(
                "a list produces many files: name a folder with --out, and their format with --format"
            )
        }
        None => Ok(default_folder(&list.name)),
    }
}
