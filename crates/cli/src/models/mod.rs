//! `sn17 models`: the sets of models that score, on this machine.

mod list;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use clap::builder::{PossibleValuesParser, TypedValueParser};
use clap::{Args, Subcommand};
use serde_json::json;
use sn17_core::scoring::PromptKind;
use sn17_core::state::ModelSet;
use sn17_models::export::{ExportOptions, WeightsSource, export};
use sn17_models::sets::open_set::{self, PUBLISHED_NAME};
use sn17_models::sets::{self, Removed};
use sn17_models::{Choice, ProgressLine, synthetic};
use sn17_program::runtime;
use sn17_program::terminal::print_json;
use sn17_score::advice::BrokenLink;
use sn17_score::manifest::{Manifest, ManifestError, for_damage};
use sn17_score::{Checked, ScoreError, Scorer, ScorerOptions, verify};

/// Lists the sets of models: size, licence, and whether they are on this machine. Its subcommands get, check and delete them.
#[derive(Args, Debug)]
pub(crate) struct ModelsArgs {
    #[command(subcommand)]
    command: Option<ModelsCommand>,
    /// List the sets of scoring models as JSON.
    #[arg(long)]
    json: bool,
}

/// What `get` and `remove` take. An argument of the type [`Choice`] would be read as a path, too.
#[derive(Clone, Copy, Debug)]
enum Named {
    Set(ModelSet),
    /// The files that the open set is converted from.
    Published,
}

fn set_parser() -> impl TypedValueParser<Value = Named> {
    let named = |name: String| match Choice::named(&name) {
        Some(Choice::Set(set)) => Named::Set(set),
        Some(Choice::Folder(_)) | None => Named::Published,
    };
    PossibleValuesParser::new(Choice::names().chain([PUBLISHED_NAME])).map(named)
}

#[derive(Debug, Subcommand)]
enum ModelsCommand {
    /// Download or repair a set of scoring models in your cache. For 404-GEN's models (`original`), use `models export`
    /// instead.
    Get {
        /// The set of scoring models to download. `published` downloads only the files that the open set is converted from.
        #[arg(value_parser = set_parser(), default_value = "open")]
        set: Named,
        /// Store the models in this folder instead of your cache (by default, ~/.cache/sn17/models).
        #[arg(long, value_name = "DIR")]
        to: Option<PathBuf>,
    },
    /// Verify the scoring models' checksums and ONNX graphs, and run each model once.
    Check {
        /// The scoring models to check, as a set's name or a folder that contains `models.json`. The sets are `open`
        /// (the openly licensed models), `original` (404-GEN's models) and `synthetic` (test stubs).
        #[arg(value_name = "SET|DIR", default_value = "open")]
        models: PathBuf,
        /// Print the report as JSON.
        #[arg(long)]
        json: bool,
    },
    /// Delete a set of scoring models from your cache (by default, ~/.cache/sn17/models).
    Remove {
        /// The set of scoring models to delete. `published` deletes the files that the open set was converted from,
        /// and its earlier versions. `open` deletes those too.
        #[arg(value_parser = set_parser())]
        set: Named,
    },
    /// Write small stub models for testing, whose scores do not reflect quality.
    Synthetic {
        /// The output folder, which is created if needed.
        folder: PathBuf,
    },
    /// Convert 404-GEN's scoring models from `torch` to ONNX, and check that the outputs match.
    Export {
        /// The output folder, which is created if needed.
        folder: PathBuf,
        /// A folder that already contains the weights of 404-GEN's scoring models [default: download the public
        /// weights].
        #[arg(long, value_name = "DIR")]
        weights: Option<PathBuf>,
        /// Export the real model architectures with random model weights, for testing. The resulting scores do not
        /// reflect quality.
        #[arg(long, conflicts_with = "weights")]
        random: bool,
        /// Export in half precision (FP16), for GPUs.
        #[arg(long)]
        half: bool,
        /// A Python interpreter that has the packages for the export, such as `torch` [default: create a virtual
        /// environment in your cache].
        #[arg(long, value_name = "FILE")]
        python: Option<PathBuf>,
        /// Print a JSON report of the exported files, in the same format as `sn17 models check --json`.
        #[arg(long)]
        json: bool,
    },
}

/// Runs the subcommand.
///
/// # Errors
/// Fails if the folder cannot be written, or is not as its manifest says.
pub(crate) fn run(args: &ModelsArgs) -> anyhow::Result<()> {
    let Some(command) = &args.command else { return list::print(args.json) };
    match command {
        ModelsCommand::Get { set, to } => get(*set, to.as_deref())?,
        ModelsCommand::Check { models, json } => {
            // A set goes before a folder of its name.
            let set = models.to_str().and_then(Choice::named);
            checked(&folder_of(&set.unwrap_or_else(|| Choice::Folder(models.clone())))?, *json)?;
        }
        ModelsCommand::Remove { set } => remove(*set)?,
        ModelsCommand::Synthetic { folder } => {
            sets::get_synthetic(folder)?;
            println!("wrote {} (synthetic) to {}", synthetic::VERSION, folder.display());
        }
        ModelsCommand::Export { folder, weights, random, half, python, json } => {
            let weights = match weights {
                Some(weights) => WeightsSource::Folder(weights.clone()),
                None if *random => WeightsSource::Random,
                None => WeightsSource::Hub,
            };
            let options = ExportOptions { weights, half: *half, python: python.clone() };
            export(folder, &options, &mut |step| {
                if *json { eprintln!("{step}") } else { println!("{step}") }
            })?;
            checked(folder, *json)?;
        }
    }
    Ok(())
}

fn get(named: Named, to: Option<&Path>) -> anyhow::Result<()> {
    let line = ProgressLine::default();
    let show = |progress| line.show(progress);
    let Named::Set(set) = named else {
        anyhow::ensure!(to.is_none(), "the published files are kept in the cache; omit --to");
        let folder = runtime()?.block_on(open_set::get_published(&show))?;
        drop(line);
        println!("{PUBLISHED_NAME} is in {}", folder.display());
        return Ok(());
    };
    let folder = to.map_or_else(|| sets::folder(set), |folder| Ok(folder.to_owned()))?;
    match set {
        ModelSet::Open => runtime()?.block_on(open_set::get(&folder, &show))?,
        ModelSet::Synthetic => sets::get_synthetic(&folder)?,
        ModelSet::Original | ModelSet::Other if sets::state(set, &folder) == sets::State::Ready => {
            sets::whole(&folder)?;
        }
        ModelSet::Original | ModelSet::Other => {
            let options = ExportOptions { weights: WeightsSource::Hub, half: false, python: None };
            export(&folder, &options, &mut |step| println!("{step}"))?;
        }
    }
    drop(line);
    println!("{} is in {}", Manifest::read(&folder)?.version, folder.display());
    Ok(())
}

fn remove(named: Named) -> anyhow::Result<()> {
    if let Named::Set(set) = named {
        let folder = sets::folder(set)?;
        print_removed(&folder, sets::remove(set, &folder)?);
    }
    if matches!(named, Named::Set(ModelSet::Open) | Named::Published) {
        for folder in open_set::spare_folders()? {
            print_removed(&folder, open_set::remove_spare(&folder)?);
        }
    }
    Ok(())
}

fn print_removed(folder: &Path, removed: Removed) {
    let shown = folder.display();
    match removed {
        Removed::Nothing => println!("there was nothing in {shown}"),
        Removed::Folder => println!("deleted {shown}"),
        Removed::Link(target) => {
            let target = target.display();
            println!("{shown} was a link to {target}: the link is deleted, and what is there stays");
        }
    }
}

/// The folder of models that are on this machine.
fn folder_of(models: &Choice) -> anyhow::Result<PathBuf> {
    let set = match models {
        Choice::Folder(folder) => return Ok(folder.clone()),
        Choice::Set(set) => *set,
    };
    let folder = sets::folder(set)?;
    if let Some(link) = BrokenLink::above(&folder) {
        anyhow::bail!("{link}");
    }
    anyhow::ensure!(
        Manifest::read(&folder).is_ok_and(|manifest| manifest.set() == set),
        "the set `{models}` is not on this machine; `sn17 models get {models}` downloads it"
    );
    Ok(folder)
}

/// The file that a fault finds missing or damaged, in a few words.
fn damage(fault: &ScoreError) -> Option<String> {
    let (path, how) = if let ScoreError::Manifest(ManifestError::Checksum { path, .. }) = fault {
        (path, "damaged")
    } else if let ScoreError::Manifest(ManifestError::Missing { path, .. }) = fault {
        (path, "missing")
    } else {
        return None;
    };
    Some(format!("{} is {how}", path.file_name()?.display()))
}

/// Checks a models folder and prints the state of each file; if all are good, runs each model once.
fn checked(folder: &Path, json: bool) -> anyhow::Result<()> {
    let (manifest, files) = verify(folder)?;
    if json {
        print_json(&list(&manifest, &files))?;
    } else {
        println!("{:<12} {:<30} {:>10}  ", "MODEL", "FILE", "BYTES");
        for file in &files {
            let found = file
                .fault
                .as_ref()
                .map_or_else(|| "ok".to_owned(), |fault| damage(fault).unwrap_or_else(|| fault.to_string()));
            println!("{:<12} {:<30} {:>10}  {found}", file.name, file.file, file.bytes);
        }
    }
    let faults = files.iter().filter(|file| file.fault.is_some()).count();
    let damaged: BTreeSet<String> = files.iter().filter_map(|file| damage(file.fault.as_ref()?)).collect();
    anyhow::ensure!(
        damaged.is_empty(),
        "{}; {}",
        Vec::from_iter(damaged).join(", "),
        for_damage(&manifest, folder)
    );
    anyhow::ensure!(faults == 0, "{faults} of {} failed the check", files.len());
    let mut scorer = Scorer::load(folder, &ScorerOptions::default())?;
    scorer.prepare(PromptKind::Text)?;
    scorer.prepare(PromptKind::Image)?;
    if !json {
        let label = if scorer.is_synthetic() { " (synthetic: scores say nothing about quality)" } else { "" };
        println!("{}{label}: every model runs", manifest.version);
    }
    Ok(())
}

/// What `--json` prints of a models folder. Only a file that is not as it should be has an `error`.
fn list(manifest: &Manifest, files: &[Checked]) -> serde_json::Value {
    let files = files.iter().map(|Checked { name, file, bytes, fault }| {
        let mut entry = json!({ "model": name, "file": file, "bytes": bytes });
        if let Some(fault) = fault {
            entry["error"] = fault.to_string().into();
        }
        entry
    });
    json!({
        "model_version": manifest.version,
        "synthetic": manifest.synthetic,
        "files": files.collect::<Vec<_>>(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn programs_are_told_which_file_is_damaged() {
        let folder = tempfile::tempdir().unwrap();
        let manifest = synthetic::write(folder.path()).unwrap();
        let file =
            |name: &'static str, fault| Checked { name, file: format!("{name}.onnx"), bytes: 7, fault };
        let fault = Manifest::read(&folder.path().join("nowhere")).unwrap_err();
        let listed = list(&manifest, &[file("iqa", None), file("lpips", Some(fault.into()))]);
        assert_eq!((&listed["synthetic"], &listed["files"][0]["model"]), (&json!(true), &json!("iqa")));
        assert!(listed["files"][0].get("error").is_none());
        assert!(listed["files"][1]["error"].is_string(), "{listed}");
    }
}
