//! Decides whether `sn17 make` runs its own network, in which folder, and with which generators.

use std::path::{Path, PathBuf};

use anyhow::Context as _;
use sn17_client::login::{self, DefaultNetwork, LocalGenerator};
use sn17_client::make::MakeArgs;
use sn17_generator::PublicName;
use sn17_serve::data::DataFolder;

/// The same as for `sn17 serve`, which therefore opens the folder without any option.
const DEFAULT_FOLDER: &str = "data";

/// The absolute path of the local network's folder. None if the command uses a network that it does not manage.
pub(super) fn data_folder(args: &MakeArgs) -> anyhow::Result<Option<PathBuf>> {
    if let Some(folder) = args.data_folder() {
        return absolute(folder).map(Some);
    }
    let preferred = std::env::var_os("SN17_DATA").filter(|folder| !folder.is_empty()).map(PathBuf::from);
    match args.default_network() {
        DefaultNetwork::Configured => return Ok(None),
        // One network for all working folders, so that a list is not paid for again from another folder.
        DefaultNetwork::Local(local) if preferred.is_none() && local.data.exists() => {
            return Ok(Some(local.data));
        }
        DefaultNetwork::Local(_) | DefaultNetwork::None => {}
    }
    let folder = absolute(&preferred.unwrap_or_else(|| DEFAULT_FOLDER.into()))?;
    let exists = DataFolder::open(&folder).is_ok();
    if exists && remembered_generators(&folder).is_some() {
        return Ok(Some(folder));
    }
    if !args.generator_values().iter().any(|value| is_generator_definition(value)) {
        return Ok(None);
    }
    // A project's own `data` folder may be committed or shipped, and must not receive the network's secrets.
    anyhow::ensure!(
        exists || is_missing_or_empty(&folder),
        "{} already contains other files; choose a folder for the local network with --data DIR",
        folder.display()
    );
    // That network may depend on options of `serve`, such as a policy file or a lower daily limit.
    anyhow::ensure!(
        !exists || sn17_store::is_in_use(&DataFolder::at(&folder).ledger()),
        "{0} holds a network that `sn17 serve` created. Start it with `sn17 serve`, or add `--data {0}` to run it with default \
         settings",
        folder.display()
    );
    Ok(Some(folder))
}

pub(super) fn is_missing_or_empty(folder: &Path) -> bool {
    !folder.exists() || folder.read_dir().is_ok_and(|mut entries| entries.next().is_none())
}

/// Resolves links if the folder exists, so that each folder has one path.
pub(super) fn absolute(folder: &Path) -> anyhow::Result<PathBuf> {
    let resolved = folder.canonicalize().or_else(|_| std::path::absolute(folder));
    resolved.with_context(|| format!("cannot find {}", folder.display()))
}

/// The values of `--generator` to start the network with.
pub(super) fn generators(data: &Path, args: &MakeArgs) -> anyhow::Result<Vec<String>> {
    let values = resolve(args.generator_values(), &remembered_generators(data).unwrap_or_default())?;
    anyhow::ensure!(
        args.is_download() || !values.is_empty(),
        "the local network in {} has no generator; add one, such as `--generator fal`",
        data.display()
    );
    Ok(values)
}

fn remembered_generators(data: &Path) -> Option<Vec<LocalGenerator>> {
    let mut networks = login::own_logins().into_iter().filter_map(|login| login.local);
    networks.rfind(|local| local.data == data).map(|local| local.generators)
}

/// Without any value, the generators of the latest start run again.
fn resolve(given: &[String], remembered: &[LocalGenerator]) -> anyhow::Result<Vec<String>> {
    if given.is_empty() {
        return Ok(remembered.iter().map(|known| known.value.clone()).collect());
    }
    let mut values = Vec::new();
    for value in given {
        let value = if is_generator_definition(value) {
            value
        } else {
            let known = remembered.iter().find(|known| known.name == *value).with_context(|| {
                format!("`{value}` is not a generator; pass `builtin:procedural`, a preset from `sn17 miner presets`, a URL or a command")
            })?;
            &known.value
        };
        if !values.contains(value) {
            values.push(value.clone());
        }
    }
    Ok(values)
}

/// Whether a value says how to run a generator. Any other word is a miner's name, and must not be contacted as a host.
pub(super) fn is_generator_definition(value: &str) -> bool {
    PublicName::of(value).has_telling_kind() || value.contains([':', '{'])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_miners_name_is_never_taken_for_a_host() {
        for value in
            ["fal", "meshy", "builtin:procedural", "triposr:localhost:7860", "gpu:8000", "make.py {image}"]
        {
            assert!(is_generator_definition(value), "{value}");
        }
        for name in ["studio", "procedural", "triposr", "meshy-2"] {
            assert!(!is_generator_definition(name), "{name}");
        }
    }

    #[test]
    fn earlier_generators_are_found_by_name() {
        let remembered =
            [LocalGenerator { name: "triposr".to_owned(), value: "triposr:gpu:7860".to_owned() }];
        let resolve = |given: &[&str]| {
            resolve(&Vec::from_iter(given.iter().map(|value| (*value).to_owned())), &remembered)
        };
        assert_eq!(resolve(&[]).unwrap(), ["triposr:gpu:7860"]);
        assert_eq!(resolve(&["triposr", "meshy", "meshy"]).unwrap(), ["triposr:gpu:7860", "meshy"]);
        assert!(resolve(&["studio"]).is_err());
    }
}
