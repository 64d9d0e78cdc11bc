//! Tells the name of a file or a folder from a prompt.

use std::path::{Path, PathBuf};

use sn17_list_file::EXTENSIONS as LISTS;

use crate::picture;

/// Files that people may take for lists.
const DOCUMENTS: [&str; 14] = [
    "doc", "docx", "gz", "json", "jsonl", "numbers", "ods", "odt", "pdf", "rtf", "xls", "yaml", "yml", "zip",
];
const OBJECTS: [&str; 11] = ["3mf", "fbx", "glb", "gltf", "obj", "ply", "sog", "splat", "spz", "stl", "usdz"];
/// Text with this many words is a prompt even if it ends with a file name.
const SENTENCE_WORDS_MIN: usize = 4;

fn has_extension(file: &Path, among: &[&str]) -> bool {
    file.extension().is_some_and(|extension| among.iter().any(|known| extension.eq_ignore_ascii_case(known)))
}

pub(crate) fn is_object_file(file: &Path) -> bool {
    has_extension(file, &OBJECTS) && !file.is_dir()
}

/// Whether words are the name of a file other than a picture, by their look alone.
pub(crate) fn looks_like_file(words: &str) -> bool {
    let words = picture::meant(words);
    let file = Path::new(words);
    let is_one_word = !words.contains(char::is_whitespace);
    // "a chair as .glb" is a prompt.
    let has_stem = !words.rsplit_once('.').is_some_and(|(stem, _)| stem.ends_with(' '));
    let is_document = has_stem && (has_extension(file, &LISTS) || has_extension(file, &DOCUMENTS));
    let is_other = is_one_word && (has_extension(file, &OBJECTS) || words.ends_with('/'));
    (is_document || is_other) && !words.contains("://")
}

/// Tells "a floppy disk labelled secrets.txt" from a mistyped "Copy of props (1).csv", which must not be paid for.
pub(crate) fn is_sentence(text: &str) -> bool {
    let words: Vec<&str> = picture::meant(text).split_whitespace().collect();
    let Some(first) = words.first().filter(|first| !first.contains(['/', '\\'])) else {
        return false;
    };
    let is_spreadsheet =
        has_extension(Path::new(picture::meant(text)), &["csv", "tsv", "xls", "xlsx", "ods"]);
    // Titles of spreadsheets often begin with "The".
    let articles: &[&str] = if is_spreadsheet { &["a", "an"] } else { &["a", "an", "the"] };
    articles.iter().any(|article| first.eq_ignore_ascii_case(article))
        || !is_spreadsheet
            && words.iter().filter(|word| word.starts_with(char::is_alphabetic)).count() >= SENTENCE_WORDS_MIN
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
        anyhow::ensure!(!looks_like_file(words), "there is no file or folder {}", path.display());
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

    #[test]
    fn a_missing_file_is_no_prompt() {
        for name in ["props.csv", "'my props.TXT' ", "props.xlsx", "photos/", "chair.glb", "./a/b.csv"] {
            assert!(list_named_by(name).unwrap_err().to_string().starts_with("there is no file"), "{name}");
        }
        for words in
            ["a chair", "node.js", "AC/DC", "an icon for .csv", "mug.png", "https://a.example/7/", ""]
        {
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
        for text in ["a floppy disk labelled secrets.txt", "An open report.pdf", "floppy disk labelled a.zip"]
        {
            assert!(is_sentence(text), "{text}");
        }
        for text in [
            "a.csv",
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
