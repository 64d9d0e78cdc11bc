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
use sn17_models::open::Edition;
use sn17_models::sets::{self, Removed, editions};
use sn17_models::{Choice, ProgressLine, synthetic};
use sn17_program::runtime;
use sn17_program::terminal::print_json;
use sn17_score::advice::BrokenLink;
use sn17_score::manifest::{Manifest, ManifestError, for_damage};
use sn17_score::{Checked, ScoreError, Scorer, ScorerOptions, verify};

/// Lists the sets of models: size, licence, and whether they are on this machine. Its subcommands get, check and delete them.
#[derive(Args, Debug)]
pub struct ModelsArgs {
    #[command(subcommand)]
    command: Option<ModelsCommand>,
    /// List the sets of scoring models as JSON.
    #[arg(long)]
    json: bool,
}

/// A set by its name. An argument of the type [`Choice`] would be read as a path, too.
#[derive(Clone, Debug)]
struct Named(Choice);

fn set_parser() -> impl TypedValueParser<Value = Named> {
    let named = |name: String| Choice::named(&name).map(Named).ok_or("it is not a set of models");
    PossibleValuesParser::new(Choice::names()).try_map(named)
}

#[derive(Debug, Subcommand)]
enum ModelsCommand {
    /// Download or repair a set of scoring models in your cache. For 404-GEN's models (`original`), use `models export`
    /// instead.
    Get {
        /// The set of scoring models to download. `open` selects the newest version of the openly licensed models. If
        /// the --to folder already contains a version, `open` selects that version instead.
        #[arg(value_parser = set_parser(), default_value = "open")]
        set: Named,
        /// Store the models in this folder instead of your cache (by default, ~/.cache/sn17/models).
        #[arg(long, value_name = "DIR")]
        to: Option<PathBuf>,
    },
    /// Verify the scoring models' checksums and ONNX graphs, and run each model once.
    Check {
        /// The scoring models to check, as a set's name or a folder that contains `models.json`. The sets are `open-1`
        /// to `open-6` (versions of the openly licensed models), `open` (their default version), `original` (404-GEN's
        /// models) and `synthetic` (test stubs).
        #[arg(value_name = "SET|DIR", default_value = "open")]
        models: PathBuf,
        /// Print the report as JSON.
        #[arg(long)]
        json: bool,
    },
    /// Delete a set of scoring models from your cache (by default, ~/.cache/sn17/models).
    Remove {
        /// The set of scoring models to delete. `open` deletes every version of the openly licensed models.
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
pub fn run(args: &ModelsArgs) -> anyhow::Result<()> {
    let Some(command) = &args.command else { return list::print(args.json) };
    match command {
        ModelsCommand::Get { set, to } => get(&set.0, to.as_deref())?,
        ModelsCommand::Check { models, json } => {
            // A set goes before a folder of its name.
            let set = models.to_str().and_then(Choice::named);
            checked(&folder_of(&set.unwrap_or_else(|| Choice::Folder(models.clone())))?, *json)?;
        }
        ModelsCommand::Remove { set } => remove(&set.0)?,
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

fn get(models: &Choice, to: Option<&Path>) -> anyhow::Result<()> {
    // A network may score with that folder, so its edition stays.
    let edition = edition_of(models, || to.and_then(editions::in_folder));
    let mut folder = to.map_or_else(|| place_of(models, edition), |folder| Ok(folder.to_owned()))?;
    if let Some(edition) = edition {
        let line = ProgressLine::default();
        let is_named = *models == Choice::Open(edition);
        let (runtime, show) = (runtime()?, |progress| line.show(progress));
        match runtime.block_on(editions::get(edition, &folder, &show)) {
            Err(error) if !is_named && to.is_none() => {
                (_, folder) = runtime.block_on(editions::earlier_instead(error, &show))?;
                sets::whole(&folder)?;
            }
            got => got?,
        }
        if edition != Edition::NEWEST && !is_named {
            eprintln!("the folder keeps its set; `sn17 models get --to` puts open-6 into a new one");
        }
    } else if *models == Choice::Set(ModelSet::Synthetic) {
        sets::get_synthetic(&folder)?;
    } else if sets::state(ModelSet::Original, &folder) == sets::State::Ready {
        sets::whole(&folder)?;
    } else {
        let options = ExportOptions { weights: WeightsSource::Hub, half: false, python: None };
        export(&folder, &options, &mut |step| println!("{step}"))?;
    }
    let manifest = Manifest::read(&folder)?;
    println!("{} is in {}", manifest.version, folder.display());
    Ok(())
}

/// The edition that is meant, if it is the open set: the one that is named, else the one that is `there`, else the newest.
fn edition_of(models: &Choice, there: impl FnOnce() -> Option<Edition>) -> Option<Edition> {
    match models {
        Choice::Open(edition) => Some(*edition),
        Choice::Set(ModelSet::Open) => Some(there().unwrap_or(Edition::NEWEST)),
        Choice::Set(_) | Choice::Folder(_) => None,
    }
}

/// Where these models are or will be.
fn place_of(models: &Choice, edition: Option<Edition>) -> anyhow::Result<PathBuf> {
    Ok(match (models, edition) {
        (Choice::Folder(folder), _) => folder.clone(),
        (Choice::Open(edition), _) => editions::folder(*edition)?,
        (Choice::Set(_), Some(edition)) => editions::folder(edition)?,
        (Choice::Set(set), None) => sets::folder(*set)?,
    })
}

fn remove(models: &Choice) -> anyhow::Result<()> {
    let named = if *models == Choice::Set(ModelSet::Open) {
        Edition::ALL.map(Choice::Open).into()
    } else {
        vec![models.clone()]
    };
    for models in named {
        let folder = place_of(&models, None)?;
        let removed = match models {
            Choice::Open(edition) => editions::remove(edition, &folder)?,
            Choice::Set(set) => sets::remove(set, &folder)?,
            Choice::Folder(_) => anyhow::bail!("`{models}` is not a set of models"),
        };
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
    Ok(())
}

/// The folder of models that are on this machine. Of the open set it is the newest edition that is.
fn folder_of(models: &Choice) -> anyhow::Result<PathBuf> {
    let is_there = |edition: &Edition| {
        editions::folder(*edition).is_ok_and(|folder| folder.is_symlink() || Manifest::read(&folder).is_ok())
    };
    let edition = edition_of(models, || Edition::ALL.into_iter().rfind(is_there));
    let folder = place_of(models, edition)?;
    let set = match models {
        Choice::Folder(_) => return Ok(folder),
        Choice::Open(_) => ModelSet::Open,
        Choice::Set(set) => *set,
    };
    if let Some(link) = BrokenLink::above(&folder) {
        anyhow::bail!("{link}");
    }
    anyhow::ensure!(
        Manifest::read(&folder).is_ok_and(|manifest| manifest.set() == set)
            && editions::in_folder(&folder) == edition,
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
