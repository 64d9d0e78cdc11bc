//! Chooses the file for a result, without replacing a file that the user has not named.

use std::path::Path;

use anyhow::Context as _;
use sn17_program::output::Output;

use crate::file_name::TakenNames;
use crate::mesh::Files;

/// The files for the results of one task.
pub(super) struct ResultFiles {
    pub(super) first: Output,
    /// Whether `first` is the value of `--out`.
    pub(super) is_named: bool,
    pub(super) count: u8,
}

impl ResultFiles {
    /// Fetches the result with this rank, and returns the file in which to save it.
    ///
    /// The folder is read after the download, because a task can take hours. Downloading a result again keeps its file.
    pub(super) async fn fetch(
        &self,
        rank: u8,
        fetch: impl AsyncFn(Option<&Path>) -> anyhow::Result<Files>,
    ) -> anyhow::Result<(Output, Files)> {
        let usual = numbered(&self.first, rank.into());
        let files = fetch(usual.file()).await?;
        let Some(path) = usual.file().filter(|_| rank > 1 || !self.is_named) else {
            return Ok((usual, files));
        };
        let mut taken = TakenNames::default();
        taken.read(path.parent().filter(|folder| *folder != Path::new("")).unwrap_or(Path::new(".")))?;
        if taken.has_room_for(path) || is_saved_as(path, &files) {
            return Ok((usual, files));
        }
        // The lower numbers are for the other results.
        let mut others =
            (usize::from(self.count) + 1..usize::MAX).map(|number| numbered(&self.first, number));
        let free = others.find(|other| other.file().is_some_and(|file| taken.has_room_for(file)));
        let free = free.context("no file name is free")?;
        eprintln!("{usual} is taken, so the result is saved as {free}");
        // An OBJ file contains the names of its companions.
        let files = if files.beside.is_empty() { files } else { fetch(free.file()).await? };
        Ok((free, files))
    }
}

fn is_saved_as(path: &Path, files: &Files) -> bool {
    let holds = |path: &Path, bytes: &[u8]| std::fs::read(path).is_ok_and(|content| content == bytes);
    holds(path, &files.main) && files.beside.iter().all(|(path, bytes)| holds(path, bytes))
}

/// Such as `chair-2.spz` for `chair.spz`. Number 1 is the file itself.
pub(super) fn numbered(first: &Output, number: usize) -> Output {
    let Some(file) = first.file().filter(|_| number > 1) else { return first.clone() };
    let mut name = file.file_stem().unwrap_or_default().to_owned();
    name.push(format!("-{number}"));
    Output::File(file.with_file_name(name).with_added_extension(file.extension().unwrap_or_default()))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The file for a result with the content `new`, if `existing` has the content `content`.
    async fn chosen(existing: &str, content: &str, is_named: bool, rank: u8) -> String {
        let folder = tempfile::tempdir().unwrap();
        std::fs::write(folder.path().join(existing), content).unwrap();
        let files = ResultFiles { first: Output::File(folder.path().join("a.spz")), is_named, count: 3 };
        let fetch = async |_: Option<&Path>| Ok(Files { main: b"new".to_vec(), ..Files::default() });
        let (file, _) = files.fetch(rank, fetch).await.unwrap();
        file.file().unwrap().file_name().unwrap().to_string_lossy().into_owned()
    }

    #[tokio::test]
    async fn only_a_named_file_is_replaced() {
        assert_eq!(chosen("a.spz", "mine", true, 1).await, "a.spz");
        assert_eq!(chosen("a.spz", "mine", false, 1).await, "a-4.spz");
        for existing in ["a-2.spz", "A-2.SPZ", "a-2.spz.png", "a-2.spz.input.webp"] {
            assert_eq!(chosen(existing, "mine", true, 2).await, "a-4.spz", "{existing}");
            assert_eq!(chosen(existing, "mine", true, 3).await, "a-3.spz", "{existing}");
        }
    }

    #[tokio::test]
    async fn a_result_that_is_downloaded_again_keeps_its_file() {
        assert_eq!(chosen("a-2.spz", "new", true, 2).await, "a-2.spz");
    }
}
