//! Finds the names that existing files have taken.

use std::collections::BTreeSet;
use std::io::ErrorKind;
use std::path::Path;

use anyhow::Context as _;
use sn17_teams::model::file_name::folded;

/// What is added to an object's file name for the files beside it: an OBJ's material and texture, and a picture.
const COMPANIONS: [&str; 3] = [".mtl", ".jpg", ".png"];

/// The names in a folder.
#[derive(Debug, Default)]
pub(crate) struct TakenNames(BTreeSet<String>);

impl TakenNames {
    /// Adds what is in a folder now, if that exists.
    pub(crate) fn read(&mut self, folder: &Path) -> anyhow::Result<()> {
        let entries = match std::fs::read_dir(folder) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
            entries => entries.with_context(|| format!("cannot read the folder {}", folder.display()))?,
        };
        for entry in entries {
            let name = folded(&entry?.file_name().to_string_lossy());
            self.0.extend(COMPANIONS.iter().find_map(|ending| name.strip_suffix(ending)).map(str::to_owned));
            // An OBJ may have any number of maps, whose names all begin with its own.
            self.0.extend(name.split_once(".obj.").map(|(stem, _)| format!("{stem}.obj")));
            self.0.extend(name.rsplit_once(".input.").map(|(object, _)| object.to_owned()));
            self.0.insert(name);
        }
        Ok(())
    }

    /// Whether neither the file nor its companions exist. The file must be in a folder that was read.
    pub(crate) fn has_room_for(&self, file: &Path) -> bool {
        !self.0.contains(&folded(&file.file_name().unwrap_or_default().to_string_lossy()))
    }

    pub(crate) fn is_free(&self, stem: &str, extension: &str) -> bool {
        !self.0.contains(&folded(&format!("{stem}.{extension}")))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_is_taken_in_any_case_and_by_the_files_beside_it() {
        let folder = tempfile::tempdir().unwrap();
        for name in ["Chair.OBJ", "chair-2.obj.jpg", "chair-3.jpg", "chair-4.obj.normal.png"] {
            std::fs::write(folder.path().join(name), "").unwrap();
        }
        let mut taken = TakenNames::default();
        taken.read(folder.path()).unwrap();
        let stems = ["CHAIR", "chair-2", "chair-3", "chair-4"];
        assert_eq!(stems.map(|stem| taken.is_free(stem, "obj")), [false, false, true, false]);
    }
}
