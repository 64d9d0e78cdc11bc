//! Reads a list from a file or from a folder of images.

use std::path::{Path, PathBuf};

use anyhow::Context as _;
use sn17_environment::file::read_within;
use sn17_lists::FILE_BYTES_MAX;
use sn17_teams::model::batch::api::{LIST_ROWS_MAX, ListRow};
use sn17_wire::labels::{NAME_CHARS_MAX, TAG_CHARS_MAX, read_name};

use super::row::Row;
use crate::picture;
use crate::wording::counted;

#[derive(Clone, Debug, Default)]
pub(crate) struct List {
    /// The name of a new batch, and a tag of the tasks.
    pub(crate) name: String,
    /// The sheet of a workbook that the rows are from.
    pub(super) sheet: Option<String>,
    pub(super) other_sheets: Vec<String>,
    /// The folder from which the paths of its pictures start.
    pub(super) base: PathBuf,
    pub(super) rows: Vec<Row>,
    /// The rows that are hidden, or that the list reader has rejected.
    pub(super) omitted: Vec<ListRow>,
    /// Whether the list has no image column, so that a prompt does not replace an asset's image.
    pub(super) keeps_images: bool,
    /// What was left out, for the user.
    pub(super) notes: Vec<String>,
}

/// The tag that marks the rows of a list.
pub(super) fn list_tag(list_name: &str) -> String {
    let tag: String = list_name.replace(',', " ").chars().take(TAG_CHARS_MAX).collect();
    tag.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// A file name may be longer than a batch's name, or may be blank.
pub(super) fn batch_name(list_name: &str) -> String {
    let shortened: String = list_name.chars().take(NAME_CHARS_MAX).collect();
    read_name(&shortened).ok().flatten().unwrap_or_else(|| "list".to_owned())
}

impl List {
    /// Reads a file or a folder. `sheet` selects a worksheet of a workbook.
    pub(crate) fn read_sheet(path: &Path, sheet: Option<&str>) -> anyhow::Result<Self> {
        let mut list = Self::default();
        if path.is_dir() {
            anyhow::ensure!(sheet.is_none(), "{} is a folder, which has no sheets", path.display());
            list.name = path.canonicalize()?.file_name().unwrap_or_default().to_string_lossy().into_owned();
            list.base = path.to_owned();
            list.add_pictures(path).with_context(|| format!("cannot use {} as a list", path.display()))?;
        } else {
            list.name = path.file_stem().unwrap_or_default().to_string_lossy().into_owned();
            list.base = path.parent().unwrap_or(path).to_owned();
            list.add_file(path, sheet)?;
        }
        anyhow::ensure!(
            !list.rows.is_empty(),
            "{} has no prompt and no image: a folder needs PNG, JPEG or WebP files, outside its subfolders",
            path.display()
        );
        Ok(list)
    }

    /// A row whose `line` is 0 gets its position as its line.
    pub(crate) fn of_rows(name: String, mut rows: Vec<ListRow>) -> Self {
        for (position, row) in (1..).zip(&mut rows).filter(|(_, row)| row.line == 0) {
            row.line = position;
        }
        Self { name, rows: rows.into_iter().map(Row::from).collect(), keeps_images: true, ..Self::default() }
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
                anyhow::ensure!(
                    names.len() < LIST_ROWS_MAX,
                    "it has more than {LIST_ROWS_MAX} images: split it"
                );
                names.push(entry.file_name());
            } else {
                others.push(name);
            }
        }
        names.sort();
        let row = |(line, name)| Row { line, image: PathBuf::from(name), ..Row::default() };
        self.rows.extend((1..).zip(names).map(row));
        if let Some(first) = others.iter().min() {
            self.notes.push(format!("left out: {}, such as {first}", counted(others.len(), "other file")));
        }
        Ok(())
    }

    fn add_file(&mut self, path: &Path, sheet: Option<&str>) -> anyhow::Result<()> {
        let file_name = path.file_name().unwrap_or_default().to_string_lossy();
        let parsed = sn17_lists::read(&read_within(path, FILE_BYTES_MAX)?, &file_name, sheet)?;
        self.rows.extend(parsed.rows.into_iter().map(Row::from));
        self.rows.extend(parsed.problems.into_iter().map(Row::from));
        self.rows.sort_by_key(|row| row.line);
        self.omitted = parsed.omitted;
        self.keeps_images = parsed.keeps_images;
        self.notes = parsed.notes;
        self.other_sheets = parsed.sheets;
        self.other_sheets.retain(|other| Some(other) != parsed.sheet.as_ref());
        self.sheet = parsed.sheet;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn titles(list: &List) -> Vec<String> {
        list.rows.iter().map(Row::title).collect()
    }

    #[test]
    fn a_row_that_cannot_be_used_keeps_its_place_in_the_list() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("props.csv");
        std::fs::write(&file, "name,prompt\nPot,a pot\nCup,#REF!\nMug,a mug\n").unwrap();
        let list = List::read_sheet(&file, None).unwrap();
        assert_eq!(
            (list.name.as_str(), titles(&list)),
            ("props", ["Pot", "Cup", "Mug"].map(String::from).into())
        );
        assert_eq!(
            list.rows.iter().map(|row| row.problem.is_some()).collect::<Vec<_>>(),
            [false, true, false]
        );
    }

    #[test]
    fn a_folder_gives_its_pictures_but_not_our_own() {
        let folder = tempfile::tempdir().unwrap();
        for name in ["b.JPG", "a.png", "._a.png", "a.txt", "a.obj.jpg"] {
            std::fs::write(folder.path().join(name), "").unwrap();
        }
        assert_eq!(titles(&List::read_sheet(folder.path(), None).unwrap()), ["a", "b"]);
    }
}
