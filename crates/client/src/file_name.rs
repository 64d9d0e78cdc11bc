//! File names for what people call their objects. They are safe on Linux, macOS and Windows, and never those of existing files.

use std::collections::BTreeSet;
use std::io::ErrorKind;
use std::path::Path;

use anyhow::Context as _;
use unicode_normalization::UnicodeNormalization as _;
use unicode_normalization::char::is_combining_mark;

/// Maximum length of a stem. With a number and two extensions it is well within a file system's 255 bytes.
const STEM_BYTES_MAX: usize = 100;
/// What is added to an object's file name for the files beside it: an OBJ's material and texture, and a picture.
const COMPANIONS: [&str; 3] = [".mtl", ".jpg", ".png"];

/// `Green Chair!` as `green-chair`. Letters of every script stay.
pub(crate) fn stem_of(name: &str) -> String {
    let name = folded(name).replace(['\'', '’'], "");
    let is_kept = |letter: char| letter.is_alphanumeric() || is_combining_mark(letter) || letter == '_';
    let parts = name.split(|letter| !is_kept(letter));
    let words: Vec<&str> = parts.filter(|word| word.contains(char::is_alphanumeric)).collect();
    let whole = words.join("-");
    match whole[..whole.floor_char_boundary(STEM_BYTES_MAX)].trim_end_matches('-') {
        "" => "object".to_owned(),
        stem if is_windows_device(stem) => format!("{stem}-object"),
        stem => stem.to_owned(),
    }
}

fn is_windows_device(stem: &str) -> bool {
    let number = stem.strip_prefix("com").or_else(|| stem.strip_prefix("lpt"));
    let is_port = number.is_some_and(|number| number.parse().is_ok_and(char::is_numeric));
    is_port || ["con", "prn", "aux", "nul"].contains(&stem)
}

/// Names that differ only in case or in how accents are written are one file on macOS.
fn folded(name: &str) -> String {
    name.to_lowercase().nfc().collect()
}

/// `chair`, `chair-2`, `chair-3` and so on.
pub(crate) fn numbered(stem: &str) -> impl Iterator<Item = String> {
    (1_u64..).map(move |number| if number == 1 { stem.to_owned() } else { format!("{stem}-{number}") })
}

/// The names in a folder, and those that are promised.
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
            self.0.insert(name);
        }
        Ok(())
    }

    pub(crate) fn is_free(&self, stem: &str, extension: &str) -> bool {
        !self.0.contains(&format!("{stem}.{extension}"))
    }

    /// Takes the first free name with this stem.
    pub(crate) fn take(&mut self, stem: &str, extension: &str) -> String {
        let free = numbered(stem).find(|stem| self.is_free(stem, extension)).unwrap_or_default();
        let name = format!("{free}.{extension}");
        self.0.insert(name.clone());
        name
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_name_gives_a_plain_file_name() {
        for (name, stem) in [
            (" Green  Chair! ", "green-chair"),
            ("SM_King's cup", "sm_kings-cup"),
            ("../x", "x"),
            ("C:\\a/b", "c-a-b"),
            ("..", "object"),
            ("❤\u{fe0f}", "object"),
            ("CON", "con-object"),
            ("lpt¹.", "lpt¹-object"),
            ("comb", "comb"),
            ("-rf =1+1\u{202e}", "rf-1-1"),
            ("Cafe\u{301}", "café"),
            ("Зелёный 椅子 कुर्सी เก้าอี้", "зелёный-椅子-कुर्सी-เก้าอี้"),
        ] {
            assert_eq!(stem_of(name), stem);
        }
        assert_eq!(stem_of(&"a".repeat(STEM_BYTES_MAX + 1)).len(), STEM_BYTES_MAX);
        assert_eq!(stem_of(&"椅".repeat(200)).len(), 99);
    }

    #[test]
    fn a_name_is_taken_in_any_case_and_by_the_files_beside_it() {
        let folder = tempfile::tempdir().unwrap();
        for name in ["Chair.OBJ", "chair-2.obj.jpg", "chair-3.jpg", "chair-4.obj.normal.png"] {
            std::fs::write(folder.path().join(name), "").unwrap();
        }
        let mut taken = TakenNames::default();
        taken.read(folder.path()).unwrap();
        assert_eq!(taken.take("chair", "obj"), "chair-3.obj");
        assert_eq!(taken.take("chair", "obj"), "chair-5.obj");
    }
}
