//! Moves the files that a new version replaces into the subfolder `previous`. Nothing is deleted or overwritten.

use std::fs;
use std::io::ErrorKind;

use anyhow::Context as _;
use sn17_teams::model::file_name::numbered;
use sn17_wire::v1::Warning;

use super::folder::Folder;
use super::journal::SavedFile;

const PREVIOUS: &str = "previous";
/// Godot imports nothing from a folder that has this file.
const GODOT_IGNORE: &str = ".gdignore";
/// The code of the warning that says where a user's file is now.
const FILE_MOVED: &str = "file_moved";

/// A file that is now in `previous`.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Moved {
    name: String,
    /// Relative to the output folder.
    destination: String,
    /// Why the file is the user's work. `None` if sn17 has no reason to think so.
    ownership: Option<&'static str>,
}

impl Moved {
    pub(super) fn message(&self) -> String {
        match self.ownership {
            Some(ownership) => {
                format!("{} {ownership}, and is now {}", self.name, self.destination)
            }
            None => format!("the previous {} is now {}", self.name, self.destination),
        }
    }

    pub(super) fn warning(&self) -> Option<Warning> {
        self.ownership.map(|_| Warning::new(FILE_MOVED, self.message()))
    }
}

/// The start of the names of an OBJ's materials and textures. An MTL file cannot refer to a name with white space.
pub(super) fn companion_stem(obj_name: &str) -> String {
    obj_name.replace(|letter: char| letter.is_whitespace() || letter == '#', "_")
}

/// Moves a file that sn17 has written, together with its companions. Returns `None` if the user has deleted the file.
pub(super) fn retire(folder: &Folder, file: &SavedFile) -> anyhow::Result<Option<Moved>> {
    if !folder.has(&file.name) {
        return Ok(None);
    }
    let is_edited = file.hashes.iter().any(|(name, hash)| folder.has(name) && !folder.holds(name, hash));
    let version = file.version.map(|number| format!(".v{number}")).unwrap_or_default();
    let label = if is_edited { format!("{version}.edited") } else { version };
    let companions = companions_of(folder, file)?;
    let destination = move_files(folder, &file.name, &companions, &label)?;
    Ok(Some(Moved {
        name: file.name.clone(),
        destination,
        ownership: is_edited.then_some("was edited by hand"),
    }))
}

/// Moves a file that sn17 has no record of.
pub(super) fn move_untracked(folder: &Folder, name: &str) -> anyhow::Result<Moved> {
    let destination = move_files(folder, name, &[], ".untracked")?;
    Ok(Moved { name: name.to_owned(), destination, ownership: Some("was not written by sn17") })
}

fn companions_of(folder: &Folder, file: &SavedFile) -> anyhow::Result<Vec<String>> {
    if !file.hashes.is_empty() || !file.name.ends_with(".obj") {
        return Ok(file
            .hashes
            .keys()
            .filter(|name| **name != file.name && folder.has(name))
            .cloned()
            .collect());
    }
    // Without hashes, the journal does not list the companions, so they are found by name.
    let prefix = format!("{}.", companion_stem(&file.name));
    let mut companions = Vec::new();
    for entry in
        fs::read_dir(&folder.path).with_context(|| format!("cannot read {}", folder.path.display()))?
    {
        let name = entry?.file_name().to_string_lossy().into_owned();
        if name.starts_with(&prefix) && [".mtl", ".jpg", ".png"].iter().any(|ending| name.ends_with(ending)) {
            companions.push(name);
        }
    }
    Ok(companions)
}

/// A single file gets the label in its name. An OBJ refers to its companions by name, so they get a labelled folder instead.
fn move_files(folder: &Folder, name: &str, companions: &[String], label: &str) -> anyhow::Result<String> {
    let previous = folder.path.join(PREVIOUS);
    anyhow::ensure!(
        !folder.has(PREVIOUS) || (previous.is_dir() && !previous.is_symlink()),
        "cannot move the previous {name} into {}, which is a file or a link: rename it",
        previous.display()
    );
    let (stem, extension) = name.rsplit_once('.').unwrap_or((name, ""));
    let ending = if companions.is_empty() { format!(".{extension}") } else { String::new() };
    let labelled = format!("{PREVIOUS}/{stem}{label}");
    let free =
        numbered(&labelled).map(|path| path + &ending).find(|path| !folder.has(path)).unwrap_or_default();
    let parent = if companions.is_empty() { previous } else { folder.path.join(&free) };
    fs::create_dir_all(&parent).with_context(|| format!("cannot create {}", parent.display()))?;
    hide_from_godot(folder)?;
    let destination = if companions.is_empty() { free.clone() } else { format!("{free}/{name}") };
    // The main file goes first, because a later run takes that file as the sign that the companions are there too.
    folder.rename(name, &destination)?;
    for companion in companions {
        folder.rename(companion, &format!("{free}/{companion}"))?;
    }
    Ok(destination)
}

fn hide_from_godot(folder: &Folder) -> anyhow::Result<()> {
    let path = folder.path.join(PREVIOUS).join(GODOT_IGNORE);
    // Unlike `create`, this neither empties a user's file nor follows a link.
    match fs::File::create_new(&path) {
        Err(error) if error.kind() != ErrorKind::AlreadyExists => {
            Err(error).with_context(|| format!("cannot create {}", path.display()))
        }
        Ok(_) | Err(_) => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::list::folder::hash;

    /// Writes files whose content is their name, and returns their record.
    fn write_version(folder: &Folder, names: &[&str]) -> SavedFile {
        let mut file = SavedFile { name: names[0].to_owned(), version: Some(1), ..SavedFile::default() };
        for name in names {
            fs::write(folder.path.join(name), name).unwrap();
            file.hashes.insert((*name).to_owned(), hash(name.as_bytes()));
        }
        file
    }

    fn destination(folder: &Folder, file: &SavedFile) -> String {
        retire(folder, file).unwrap().unwrap().destination
    }

    #[test]
    fn a_previous_file_never_replaces_another() {
        let place = tempfile::tempdir().unwrap();
        let folder = Folder::open(place.path()).unwrap();
        for expected in ["previous/chair.v1.glb", "previous/chair.v1-2.glb"] {
            let file = write_version(&folder, &["chair.glb"]);
            assert_eq!(destination(&folder, &file), expected);
            assert_eq!(retire(&folder, &file).unwrap(), None);
        }
    }

    #[test]
    fn an_obj_moves_with_its_companions_and_an_edited_texture_is_reported() {
        let place = tempfile::tempdir().unwrap();
        let folder = Folder::open(place.path()).unwrap();
        let file = write_version(&folder, &["a pot.obj", "a_pot.obj.mtl", "a_pot.obj.png"]);
        fs::write(place.path().join("a_pot.obj.png"), "painted").unwrap();
        let warning = retire(&folder, &file).unwrap().unwrap().warning().unwrap();
        assert_eq!(
            warning.message,
            "a pot.obj was edited by hand, and is now previous/a pot.v1.edited/a pot.obj"
        );
        assert_eq!(
            fs::read(place.path().join("previous/a pot.v1.edited/a_pot.obj.png")).unwrap(),
            b"painted"
        );
    }

    #[test]
    fn an_obj_of_an_earlier_release_takes_its_companions_but_not_the_engines_files() {
        let place = tempfile::tempdir().unwrap();
        let folder = Folder::open(place.path()).unwrap();
        let mut file = write_version(&folder, &["pot.obj", "pot.obj.mtl", "pot.obj.meta"]);
        file.hashes.clear();
        assert_eq!(destination(&folder, &file), "previous/pot.v1/pot.obj");
        assert!(folder.has("previous/pot.v1/pot.obj.mtl") && folder.has("pot.obj.meta"));
    }

    #[test]
    fn godot_skips_previous_files_and_an_existing_marker_is_kept() {
        let place = tempfile::tempdir().unwrap();
        let folder = Folder::open(place.path()).unwrap();
        let marker = place.path().join("previous/.gdignore");
        destination(&folder, &write_version(&folder, &["pot.obj", "pot.obj.mtl"]));
        assert_eq!(fs::read(&marker).unwrap(), b"");
        fs::write(&marker, "mine").unwrap();
        destination(&folder, &write_version(&folder, &["chair.glb"]));
        assert_eq!(fs::read(&marker).unwrap(), b"mine");
    }

    #[test]
    fn nothing_moves_if_previous_is_not_a_folder() {
        let place = tempfile::tempdir().unwrap();
        let folder = Folder::open(place.path()).unwrap();
        let file = write_version(&folder, &["chair.glb"]);
        fs::write(place.path().join(PREVIOUS), "mine").unwrap();
        assert!(retire(&folder, &file).unwrap_err().to_string().ends_with("rename it"));
        assert!(folder.has("chair.glb"));
    }
}
