//! Reads a list from a table, a text file or a folder of pictures.

use std::path::{Path, PathBuf};

use anyhow::Context as _;
use sn17_input_file::columns::{self, Header, Names, Row};
use sn17_input_file::{TextFile, WRITTEN_BYTES_MAX, table};

use super::naming::has_extension;
use super::row::Cells;
use crate::picture;
use crate::wording::counted;

/// Maximum number of a list's rows.
const ROWS_MAX: usize = 10_000;

const COLUMNS: [Names; 6] = [
    &[
        "name",
        "names",
        "title",
        "assetname",
        "propname",
        "objectname",
        "filename",
        "asset",
        "prop",
        "object",
        "item",
    ],
    &["prompt", "prompts", "textprompt", "text", "description", "caption"],
    &["image", "images", "picture", "pictures", "photo", "imageurl", "imagepath", "imagefile"],
    &["tags", "tag", "labels", "keywords", "category"],
    &["seed", "seeds"],
    &["generator", "generators", "miner", "miners"],
];

#[derive(Debug, Default)]
pub(crate) struct List {
    /// It becomes a tag of the tasks.
    pub(crate) name: String,
    /// The folder from which the paths of its pictures start.
    pub(crate) base: PathBuf,
    pub(crate) rows: Vec<Cells>,
    /// What was left out, for the user.
    pub(crate) notes: Vec<String>,
}

impl List {
    pub(crate) fn read(path: &Path) -> anyhow::Result<Self> {
        let mut list = Self::default();
        let cannot_use = || format!("cannot use {} as a list", path.display());
        if path.is_dir() {
            list.name = path.canonicalize()?.file_name().unwrap_or_default().to_string_lossy().into_owned();
            list.base = path.to_owned();
            list.add_pictures(path).with_context(cannot_use)?;
        } else {
            list.name = path.file_stem().unwrap_or_default().to_string_lossy().into_owned();
            list.base = path.parent().unwrap_or(path).to_owned();
            let file = TextFile::read(path, WRITTEN_BYTES_MAX)?;
            let is_table = has_extension(path, &["csv", "tsv", "tab"]);
            list.add_text(file.as_str(), is_table).with_context(cannot_use)?;
        }
        anyhow::ensure!(!list.rows.is_empty(), "{} has no prompt and no picture", path.display());
        Ok(list)
    }

    pub(crate) fn is_folder_without_images(path: &Path) -> bool {
        let mut list = Self::default();
        list.add_pictures(path).is_ok() && list.rows.is_empty()
    }

    fn add_pictures(&mut self, folder: &Path) -> anyhow::Result<()> {
        let mut names = Vec::new();
        let mut others = Vec::new();
        for entry in std::fs::read_dir(folder)? {
            let entry = entry?;
            let name = entry.file_name().to_string_lossy().into_owned();
            if name.starts_with('.') {
                continue;
            }
            // `chair.glb.png` and `chair.obj.jpg` are what an earlier run has saved here.
            let is_ours = super::naming::is_object_file(&entry.path().with_extension(""));
            let is_picture = picture::named_by(&name).is_some() || picture::is_picture(&entry.path());
            if is_picture && !is_ours && entry.path().is_file() {
                anyhow::ensure!(names.len() < ROWS_MAX, "it has more than {ROWS_MAX} pictures: split it");
                names.push(entry.file_name());
            } else {
                others.push(name);
            }
        }
        names.sort();
        let row = |(line, name)| Cells { line, image: PathBuf::from(name), ..Cells::default() };
        self.rows.extend((1..).zip(names).map(row));
        if let Some(first) = others.iter().min() {
            self.notes.push(format!("left out: {}, such as {first}", counted(others.len(), "other file")));
        }
        Ok(())
    }

    fn add_text(&mut self, text: &str, is_table: bool) -> anyhow::Result<()> {
        if let Some(header) = Header::find(text, &COLUMNS).filter(|header| is_meant(header, is_table)) {
            return self.add_table(text, &header);
        }
        anyhow::ensure!(
            !(is_table && columns::has_several(text)),
            "no column is called `prompt` or `image`: add a first row such as `name,prompt`, or just `prompt` if each \
             line is one"
        );
        let lines = text.lines().filter(|line| !line.trim().is_empty()).count();
        anyhow::ensure!(lines <= ROWS_MAX, "it has more than {ROWS_MAX} rows: split it");
        for (line, entry) in table::entries(text, &["prompt"])? {
            let prompt = without_bullet(&entry).trim_end_matches([',', ';']).to_owned();
            if !prompt.chars().all(|letter| letter.is_ascii_punctuation() || letter.is_control()) {
                self.rows.push(Cells { line, prompt, ..Cells::default() });
            }
        }
        Ok(())
    }

    fn add_table(&mut self, text: &str, header: &Header<6>) -> anyhow::Result<()> {
        let [_, prompt_column, image_column, ..] = header.places;
        anyhow::ensure!(
            prompt_column.or(image_column).is_some(),
            "no column in line {} is called `prompt` or `image`: rename the one that says what to make",
            header.line
        );
        let ignored = header.ignored();
        if !ignored.is_empty() {
            self.notes.push(format!(
                "columns that are ignored: {}; those that count are name, prompt, image, tags, seed and generator",
                ignored.join(", ")
            ));
        }
        let mut without_either = Vec::new();
        let mut with_both = Vec::new();
        for Row { line, cells } in header.rows(text, ROWS_MAX)? {
            let [name, prompt, image, tags, seed, generators] = cells.map(without_placeholder);
            if prompt.is_empty() && image.is_empty() {
                without_either.push(line);
                continue;
            }
            if !prompt.is_empty() && !image.is_empty() {
                with_both.push(line);
            }
            // A table from Windows has `photos\mug.jpg`.
            let image = image.replace('\\', "/").into();
            self.rows.push(Cells { line, name, prompt, image, tags, seed, generators });
        }
        self.note_rows("left out for having neither prompt nor image", &without_either);
        self.note_rows("made from the image alone, without the prompt", &with_both);
        Ok(())
    }

    fn note_rows(&mut self, what: &str, lines: &[usize]) {
        if let Some(first) = lines.first() {
            self.notes.push(format!("{what}: {}, from line {first}", counted(lines.len(), "row")));
        }
    }
}

/// Whether a line names columns. In a plain list, "picture" and "sign, text" are things to make.
fn is_meant(header: &Header<6>, is_table: bool) -> bool {
    let says_prompt = header.names.iter().any(|name| name.to_lowercase().starts_with("prompt"));
    let begins_table = is_table && (header.line == 1 || header.names.len() > 1);
    header.found() > 1 || says_prompt || begins_table
}

/// What people and databases write into a cell that has no value.
fn without_placeholder(cell: String) -> String {
    let placeholders = ["-", "–", "—", "n/a", "N/A", "NA", "NULL", "null", "NaN", "None", "\\N"];
    if placeholders.contains(&cell.as_str()) { String::new() } else { cell }
}

/// `- a chair` and `12. a chair` as `a chair`.
fn without_bullet(line: &str) -> &str {
    let Some((mark, rest)) = line.split_once(char::is_whitespace) else { return line };
    let is_number = mark.strip_suffix(['.', ')']).is_some_and(|digits| digits.parse::<u16>().is_ok());
    if is_number || ["-", "*", "•"].contains(&mark) { rest.trim_start() } else { line }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(name: &str, text: &str) -> Result<List, String> {
        let folder = tempfile::tempdir().unwrap();
        std::fs::write(folder.path().join(name), text).unwrap();
        List::read(&folder.path().join(name)).map_err(|error| format!("{error:#}"))
    }

    fn titles(list: &List) -> Vec<String> {
        list.rows.iter().map(Cells::title).collect()
    }

    #[test]
    fn a_spreadsheet_gives_its_rows_and_says_what_is_left_out() {
        let text = "\u{feff}Props;;;\r\n;;;\r\nName;Description;Seed;Due\r\nKitchen;;;\r\nPot;a pot, red;n/a;Friday\r\n";
        let list = read("props.csv", text).unwrap();
        let pot = Cells { line: 5, name: "Pot".into(), prompt: "a pot, red".into(), ..Cells::default() };
        assert_eq!(list.rows, [pot]);
        assert_eq!(list.name, "props");
        assert!(list.notes[0].contains("ignored: Due;") && list.notes[1].ends_with("1 row, from line 4"));
    }

    #[test]
    fn a_plain_list_loses_no_line_to_a_header() {
        let list = read("a.txt", "# props\n- a pot, red\npicture\n\n2. sign, text\n---\n3 apples\n").unwrap();
        assert_eq!(titles(&list), ["a pot, red", "picture", "sign, text", "3 apples"]);
        assert_eq!(titles(&read("a.csv", "\"a pot, red\"\npicture\n").unwrap()), ["a pot, red", "picture"]);
    }

    #[test]
    fn columns_are_not_guessed() {
        for text in ["pot,a red pot\ncup,a blue cup\n", "name;promt\npot;a red pot\n"] {
            assert!(read("a.csv", text).unwrap_err().contains("is called `prompt` or `image`"), "{text}");
        }
        assert!(read("a.csv", "name,prompt\n").unwrap_err().ends_with("has no prompt and no picture"));
    }

    #[test]
    fn a_list_has_a_limit() {
        assert_eq!(read("a.txt", &"a pot\n".repeat(ROWS_MAX)).unwrap().rows.len(), ROWS_MAX);
        assert!(read("a.txt", &"a pot\n".repeat(ROWS_MAX + 1)).unwrap_err().ends_with("split it"));
    }

    #[test]
    fn a_folder_gives_its_pictures_but_not_our_own() {
        let folder = tempfile::tempdir().unwrap();
        for name in ["b.JPG", "a.png", "._a.png", "a.txt", "a.obj.jpg"] {
            std::fs::write(folder.path().join(name), "").unwrap();
        }
        assert_eq!(titles(&List::read(folder.path()).unwrap()), ["a", "b"]);
    }
}
