//! Tells the name of a file or a folder from a prompt.

use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};

use sn17_lists::EXTENSIONS as LISTS;
use sn17_lists::image::ACCEPTED_EXTENSIONS as IMAGES;

use crate::picture;

/// Files that people may take for lists.
const DOCUMENTS: [&str; 14] = [
    "doc", "docx", "gz", "json", "jsonl", "numbers", "ods", "odt", "pdf", "rtf", "xls", "yaml", "yml", "zip",
];
const OBJECTS: [&str; 11] = ["3mf", "fbx", "glb", "gltf", "obj", "ply", "sog", "splat", "spz", "stl", "usdz"];
/// Endings of names such as "node.js" and "amazon.com".
const NAME_ENDINGS: [&str; 5] = ["com", "io", "js", "net", "org"];
/// The lengths of what may be an extension.
const EXTENSION_CHARS: RangeInclusive<usize> = 2..=5;

fn has_extension(file: &Path, among: &[&str]) -> bool {
    file.extension().is_some_and(|extension| among.iter().any(|known| extension.eq_ignore_ascii_case(known)))
}

pub(crate) fn is_object_file(file: &Path) -> bool {
    has_extension(file, &OBJECTS) && !file.is_dir()
}

/// Whether words are the name of a file other than a picture, by their look alone.
pub(crate) fn looks_like_file(words: &str) -> bool {
    let words = picture::meant(words);
    if words.contains("://") {
        return false;
    }
    let is_one_word = !words.contains(char::is_whitespace);
    // "a chair as .glb" is a prompt.
    let parts = words.rsplit_once('.').filter(|(stem, _)| !stem.ends_with(' '));
    let extension = parts.map(|(_, extension)| extension.to_ascii_lowercase()).unwrap_or_default();
    let mut known = LISTS.iter().chain(&DOCUMENTS).chain(&OBJECTS);
    if known.any(|known| *known == extension) || (is_one_word && words.ends_with('/')) {
        return true;
    }
    let may_be_extension = EXTENSION_CHARS.contains(&extension.len())
        && extension.starts_with(|letter: char| letter.is_ascii_alphabetic())
        && extension.bytes().all(|byte| byte.is_ascii_alphanumeric())
        && !NAME_ENDINGS.contains(&extension.as_str());
    let is_mistyped = LISTS.iter().chain(&IMAGES).any(|known| strsim::osa_distance(known, &extension) == 1);
    may_be_extension && (is_one_word || is_mistyped) && picture::named_by(words).is_none()
}

/// Tells "a floppy disk labelled secrets.txt" from a mistyped "props for level two.txt", which must not be paid for. Titles of
/// files often begin with "The".
pub(crate) fn is_sentence(text: &str) -> bool {
    let first = picture::meant(text).split_once(char::is_whitespace).map(|(first, _)| first);
    first.is_some_and(|first| ["a", "an"].iter().any(|article| first.eq_ignore_ascii_case(article)))
}

/// Whether a text that should be a prompt is more likely the name of a file other than a picture.
pub(crate) fn names_file(text: &str) -> bool {
    looks_like_file(text) && !is_sentence(text)
}

/// The list that the words name. None if they are a prompt, or name a picture.
pub(crate) fn list_named_by(words: &str) -> anyhow::Result<Option<PathBuf>> {
    let Ok(path) = picture::path_of(Path::new(picture::meant(words))) else {
        return Ok(None);
    };
    if path.is_dir() {
        return Ok(Some(path));
    }
    if !path.is_file() {
        // "AC/DC" is a prompt, unless there is a folder "AC".
        let folder = path.parent().filter(|folder| folder.file_name().is_some());
        let is_in_folder = folder.is_some_and(Path::is_dir) && picture::named_by(words).is_none();
        anyhow::ensure!(
            !is_in_folder && !looks_like_file(words),
            "there is no file or folder {}",
            path.display()
        );
        return Ok(None);
    }
    // A cell may contain SVG, which would make the file look like an image.
    if has_extension(&path, &LISTS) {
        return Ok(Some(path));
    }
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    // "node.js" and "three.js" are names of things, also in a folder that has them.
    if picture::is_picture(&path) || picture::named_by(&name).is_some() || has_extension(&path, &["js"]) {
        return Ok(None);
    }
    check_is_list(&path)?;
    Ok(Some(path))
}

/// Each line of any other text would be paid for as a prompt.
pub(crate) fn check_is_list(path: &Path) -> anyhow::Result<()> {
    anyhow::ensure!(
        !is_object_file(path),
        "{} is already a 3D object: to convert the file, run `sn17 spz mesh INPUT OUTPUT`",
        path.display()
    );
    anyhow::ensure!(
        path.is_dir() || path.extension().is_none() || has_extension(path, &LISTS),
        "{} is neither a list nor an image: save a list as .csv, .xlsx or .txt",
        path.display()
    );
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    const MISTYPED: [&str; 7] = [
        "props.cvs",
        "my props.cvs",
        "props.xslx",
        "my photo.jgp",
        "scene.blend",
        "my chair.glb",
        "src/props",
    ];

    #[test]
    fn a_missing_file_is_no_prompt() {
        for name in ["props.csv", "'my props.TXT' ", "props.xlsx", "photos/", "chair.glb", "./a/b.csv"]
            .into_iter()
            .chain(MISTYPED)
        {
            assert!(list_named_by(name).unwrap_err().to_string().starts_with("there is no file"), "{name}");
        }
        for words in [
            "a chair",
            "node.js",
            "No.2 pencil",
            "web 2.0",
            "a red robot.",
            "1/2 inch bolt",
            "/imagine a robot",
            "sword from art.station",
            "AC/DC",
            "an icon for .csv",
            "mug.png",
            "https://a.example/7/",
            "",
        ] {
            assert_eq!(list_named_by(words).unwrap(), None, "{words}");
        }
    }

    #[test]
    fn an_existing_file_is_a_list_or_a_picture_or_refused() {
        let folder = tempfile::tempdir().unwrap();
        let is_list = |name: &str| {
            let file = folder.path().join(name);
            std::fs::write(&file, "a chair").unwrap();
            list_named_by(file.to_str().unwrap()).ok().map(|list| list.is_some())
        };
        assert_eq!(
            ["a.csv", "props", "a.png", "a.py"].map(is_list),
            [Some(true), Some(true), Some(false), None]
        );
    }

    #[test]
    fn a_list_with_svg_in_a_cell_is_not_an_image() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("icons.csv");
        std::fs::write(&file, "prompt,note\na pot,<svg xmlns='http://www.w3.org/2000/svg'/>\n").unwrap();
        assert_eq!(list_named_by(file.to_str().unwrap()).unwrap(), Some(file));
    }

    #[test]
    fn a_sentence_may_end_with_a_file_name() {
        for text in ["a floppy disk labelled secrets.txt", "An open report.pdf"] {
            assert!(is_sentence(text), "{text}");
        }
        for text in [
            "a.csv",
            "props for level two.txt",
            "props for level two.csv",
            "The Tavern props.csv",
            "Copy of props (1).csv",
            "Props - Sheet1.csv",
            "./all of our new props.csv",
        ] {
            assert!(!is_sentence(text), "{text}");
        }
    }
}
