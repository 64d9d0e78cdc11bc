//! A folder of finished splats in place of a generator.

use std::path::{Path, PathBuf};

use anyhow::Context as _;

use crate::formats::EXTENSIONS;

/// The splat files of a folder, by name; at least one.
pub(super) fn splats_in(folder: &Path) -> anyhow::Result<Vec<PathBuf>> {
    let entries = std::fs::read_dir(folder).with_context(|| {
        format!("cannot read {}; pass a folder that contains splat files", folder.display())
    })?;
    let mut files: Vec<PathBuf> =
        entries.filter_map(|entry| Some(entry.ok()?.path())).filter(|file| is_splat(file)).collect();
    // Of equally good matches the first is taken, and that should not be the mesh that was made of a splat beside it.
    let is_usual = |file: &Path| {
        file.extension().is_some_and(|end| ["ply", "spz"].iter().any(|one| end.eq_ignore_ascii_case(one)))
    };
    files.sort_by_cached_key(|file| (!is_usual(file), file.clone()));
    anyhow::ensure!(
        !files.is_empty(),
        "{} contains no splats: looked for files that end in .{}, except hidden ones and subfolders",
        folder.display(),
        EXTENSIONS.join(", .")
    );
    Ok(files)
}

/// Whether a path is a splat by its name. Hidden files are none: macOS, for one, puts `._robot.ply` beside `robot.ply`.
fn is_splat(path: &Path) -> bool {
    let is_hidden = path.file_name().is_none_or(|name| name.as_encoded_bytes().starts_with(b"."));
    let has_ending =
        |ending: &std::ffi::OsStr| EXTENSIONS.iter().any(|known| ending.eq_ignore_ascii_case(known));
    !is_hidden && path.extension().is_some_and(has_ending) && path.is_file()
}

/// The file whose name shares most words with the prompt; the first one if several do.
pub(super) fn best_match<'a>(files: &'a [PathBuf], prompt: &str) -> &'a Path {
    let prompt = prompt.to_lowercase();
    let shared = |file: &PathBuf| {
        let name = file.file_stem().unwrap_or_default().to_string_lossy().to_lowercase();
        name.split(|letter: char| !letter.is_alphanumeric())
            .filter(|word| !word.is_empty() && prompt.split_whitespace().any(|other| other == *word))
            .count()
    };
    let mut best = &files[0];
    for file in &files[1..] {
        if shared(file) > shared(best) {
            best = file;
        }
    }
    best
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn splats_are_told_by_their_endings_in_any_case() {
        let folder = tempfile::tempdir().unwrap();
        for hidden in [".DS_Store", "._robot.ply", ".ply", "notes.txt"] {
            std::fs::write(folder.path().join(hidden), "no splat").unwrap();
        }
        std::fs::create_dir(folder.path().join("older.ply")).unwrap();
        let missing = splats_in(&folder.path().join("missing")).unwrap_err().to_string();
        assert!(missing.ends_with("pass a folder that contains splat files"), "{missing}");
        let words = splats_in(folder.path()).unwrap_err().to_string();
        assert!(words.contains("contains no splats: looked for files that end in .spz, "), "{words}");

        for name in ["ROBOT.PLY", "a hat.Spz", "lamp.ply", "lamp.glb"] {
            std::fs::write(folder.path().join(name), "a splat").unwrap();
        }
        let files = splats_in(folder.path()).unwrap();
        let names: Vec<_> = files.iter().map(|file| file.file_name().unwrap()).collect();
        assert_eq!(names, ["ROBOT.PLY", "a hat.Spz", "lamp.ply", "lamp.glb"]);
    }

    #[test]
    fn the_file_with_most_words_of_the_prompt_is_taken() {
        let files: Vec<PathBuf> =
            ["a hat.ply", "robocop with hammer.spz", "robot.spz"].map(PathBuf::from).into();
        assert_eq!(best_match(&files, "Robocop with a hammer"), Path::new("robocop with hammer.spz"));
        assert_eq!(best_match(&files, "something else"), Path::new("a hat.ply"));
    }
}
