//! Tells the operator what a backup contains of the stack's hosted generators, and how to run them again.

use std::path::Path;

use sn17_app::records::Record as _;
use sn17_deploy::generators::records::{Record, Records};
use sn17_deploy::parameters::GENERATORS;
use sn17_deploy::stack::Stack;
use sn17_store::transfer::Entry;
use sn17_teams::model::stack_generator::{Definition, GeneratorState};

use crate::folder::{BLOBS, entries};

pub(crate) fn describe_backup(backup: &Path) -> anyhow::Result<()> {
    let records = unfinished_generators(backup)?;
    if !records.0.is_empty() {
        println!(
            "the backup has no API key of a generator; to run the generators, set their keys' variables and pass:"
        );
        print_arguments(backup, &records);
    }
    if let jobs @ 1.. = records.open_jobs() {
        println!(
            "open paid jobs in the backup: {jobs}. A stack or `sn17 serve` that starts from it with these options \
             continues them, so run only one of the two networks"
        );
    }
    Ok(())
}

pub(crate) fn advise_after_restore(backup: &Path, stack: &Stack) -> anyhow::Result<()> {
    let deployed = Definition::parse_list(stack.parameter(GENERATORS)).map_err(anyhow::Error::msg)?;
    let mut missing = unfinished_generators(backup)?;
    missing.0.retain(|name, _| deployed.iter().all(|definition| definition.name.as_ref() != Some(name)));
    if missing.0.is_empty() {
        return Ok(());
    }
    println!(
        "these generators are not running (open paid jobs: {}). They keep their ratings under the same names: set their \
         keys' variables, and run `sn17-aws deploy --stack {}` with:",
        missing.open_jobs(),
        stack.name
    );
    print_arguments(backup, &missing);
    Ok(())
}

fn print_arguments(backup: &Path, records: &Records) {
    for (name, record) in &records.0 {
        let Some(definition) = &record.definition else {
            println!("  the --generator that `sn17 serve` ran as {name}, and --name {name}");
            continue;
        };
        let mut definition = definition.with_preset_in(&backup.join(BLOBS));
        definition.name = Some(name.clone());
        println!("  {}", definition.arguments());
    }
}

fn unfinished_generators(backup: &Path) -> anyhow::Result<Records> {
    let mut records = Records::default();
    for entry in entries(backup)? {
        if let Entry::Record { kind, id, json, .. } = entry?
            && kind == GeneratorState::KIND
        {
            records.0.insert(id, Record::parse(&json.value)?);
        }
    }
    records.0.retain(|_, record| !record.is_finished());
    Ok(records)
}

#[cfg(test)]
mod tests {
    use sn17_core::{TaskId, UnixMs};
    use sn17_teams::model::stack_generator::{Phase, StoredFile};

    use super::*;

    /// `sn17-deploy` cannot depend on `sn17-teams`, and has its own type for the record.
    fn as_deploy_reads(state: &GeneratorState) -> Record {
        Record::parse(&serde_json::to_string(state).unwrap()).unwrap()
    }

    #[test]
    fn a_generator_is_finished_when_it_has_stopped_without_a_job_or_a_paid_file() {
        let file = |path: &str, text| [(path.to_owned(), StoredFile { written: UnixMs(0), text })].into();
        let stopped = GeneratorState {
            phase: Phase::Stopped,
            files: file("calls", Some("3".into())),
            ..Default::default()
        };
        assert!(as_deploy_reads(&stopped).is_finished());
        for unfinished in [
            GeneratorState { phase: Phase::default(), ..stopped.clone() },
            GeneratorState { open_jobs: vec![TaskId(1)], ..stopped.clone() },
            GeneratorState { files: file("a.job", Some("{}".into())), ..stopped.clone() },
            GeneratorState { files: file("a.glb", None), ..stopped },
        ] {
            assert!(!as_deploy_reads(&unfinished).is_finished(), "{unfinished:?}");
        }
    }
}
