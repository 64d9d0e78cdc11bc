//! What a user can do about a folder without models, or with damaged ones.

use std::path::Path;

use sn17_core::state::ModelSet;

use super::migrate::RETIRED_VERSIONS;
use super::{FILE_NAME, Manifest};
use crate::advice::{BrokenLink, is_in_cache};

/// For a folder without a manifest.
pub(crate) fn for_no_models(folder: &Path) -> String {
    let shown = folder.display();
    match BrokenLink::above(&folder.join(FILE_NAME)) {
        Some(link) => link.to_string(),
        None if folder.is_file() => format!("it is a file; name the folder that has {FILE_NAME}"),
        None if folder.is_dir() => {
            format!("it has no {FILE_NAME}; `sn17 models get --to {shown}` puts the open set there")
        }
        None if is_bare_word(folder) && RETIRED_VERSIONS.iter().any(|version| folder.ends_with(version)) => {
            String::from("sn17 no longer runs that version of the open set; name the set `open` instead")
        }
        None if is_bare_word(folder) => String::from(
            "there is no such set or folder; name the set `open`, `original` or `synthetic` (`sn17 models` lists them), or a \
             folder that `sn17 models get --to DIR` has filled",
        ),
        None => format!(
            "there is no such folder; `sn17 models get --to {shown}` puts the open set there, and `sn17 models` lists the sets"
        ),
    }
}

/// Whether the user may have meant the name of a set. `serve` has put the current folder before it.
fn is_bare_word(folder: &Path) -> bool {
    let here = std::env::current_dir().unwrap_or_default();
    folder.strip_prefix(here).unwrap_or(folder).parent() == Some(Path::new(""))
}

/// For a folder with a file that is missing, or is not that of its manifest.
pub fn for_damage(manifest: &Manifest, folder: &Path) -> String {
    let to = if is_in_cache(folder) { String::new() } else { format!(" --to {}", folder.display()) };
    match manifest.set() {
        ModelSet::Open => format!("`sn17 models get open{to}` downloads the damaged files again"),
        // An export with random weights is synthetic too, and has a vocabulary.
        ModelSet::Synthetic if manifest.tokenizer.file().is_none() => {
            format!("`sn17 models get synthetic{to}` writes the set again")
        }
        ModelSet::Original if to.is_empty() => {
            "`sn17 models remove original` and `sn17 models get original` recreate the set".to_owned()
        }
        ModelSet::Synthetic | ModelSet::Original | ModelSet::Other => {
            "copy the set again, or recreate it with `sn17 models export`".to_owned()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_retired_version_is_called_one() {
        assert!(for_no_models(Path::new("open-5")).contains("no longer runs that version"));
    }

    #[test]
    fn a_mistyped_set_is_answered_with_the_sets() {
        let here = std::env::current_dir().unwrap();
        for (name, is_word) in [("syntetic", true), ("nowhere/mine", false)] {
            for folder in [Path::new(name), here.join(name).as_path()] {
                let advice = for_no_models(folder);
                assert_eq!(advice.contains("`open`, `original` or `synthetic`"), is_word, "{advice}");
            }
        }
    }
}
