//! The folder of a run. Each file appears whole or not at all, and a row is written after its other files, so a run can be
//! interrupted at any moment.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::{fmt, io};

use anyhow::Context as _;
use serde::Serialize;
use serde::de::DeserializeOwned;
use sn17_environment::file::{LIST_BYTES_MAX, PICTURE_BYTES_MAX, TextFile, read_within};

use super::name;
use super::report::{Report, Settings};
use super::row::Row;

/// Holds the numbered folders of runs without `--out`.
const RUNS: &str = "sn17-bench";
const SETTINGS: &str = "settings.json";
const REPORT: &str = "report.json";
const PAGE: &str = "index.html";
const OBJECTS: &str = "objects";
const LOCK: &str = ".lock";

/// A file that belongs to one prompt.
#[derive(Clone, Copy, Debug)]
pub(super) enum Part {
    Row,
    /// The prompt has got no object, which does not count yet. It says whether the generator worked just before.
    Miss,
    Duel,
    Object,
    /// The four views that a judge sees.
    Views,
    SmallViews,
    /// What the built-in judge compares, from a model set that detects damage.
    Ranking,
    /// The picture that was asked for.
    Prompt,
    SmallPrompt,
}

#[derive(Debug)]
pub(super) struct Folder {
    path: PathBuf,
    /// Held while a run writes here.
    _lock: Option<File>,
}

impl Folder {
    /// The folder for a run. Without `out` that is the latest one with an interrupted run of these settings, or else a new one:
    /// the generator behind the same name may have changed since a run has ended.
    pub(super) fn choose(out: Option<&Path>, settings: &Settings) -> anyhow::Result<Self> {
        Self::begin(&out.map_or_else(|| numbered(Path::new(RUNS), settings), Path::to_owned), settings)
    }

    /// Fails if `out` holds something else than a run. Changes nothing.
    pub(super) fn check(out: &Path) -> anyhow::Result<()> {
        anyhow::ensure!(
            !out.exists() || is_empty(out) || settings_in(out).is_some(),
            "{} contains other files, or a run of another version; choose another --out",
            out.display()
        );
        Ok(())
    }

    /// The settings of the runs of these generators that may go on, and that may need nothing more of them.
    pub(super) fn runs_of(out: Option<&Path>, generators: &[String]) -> Vec<Settings> {
        let unfinished = || entries(Path::new(RUNS)).filter(|run| !run.join(REPORT).exists()).collect();
        let runs: Vec<PathBuf> = out.map_or_else(unfinished, |out| vec![out.to_owned()]);
        let names: Vec<String> = generators.iter().map(|typed| name::of(typed)).collect();
        let folders = runs.into_iter().flat_map(|run| entries(&run).chain([run]));
        // A stored name may go on with options.
        let is_same =
            |(stored, name): (&String, &String)| stored == name || stored.starts_with(&format!("{name} --"));
        let is_of_them =
            |stored: &[String]| stored.len() == names.len() && stored.iter().zip(&names).all(is_same);
        folders
            .filter_map(|folder| settings_in(&folder))
            .filter(|settings| is_of_them(&settings.generator))
            .collect()
    }

    /// The folder in this one for the generator that it is compared with.
    pub(super) fn for_rival(&self, settings: &Settings) -> anyhow::Result<Self> {
        Self::begin(&self.path.join(format!("against-{}", settings.hash())), settings)
    }

    fn begin(path: &Path, settings: &Settings) -> anyhow::Result<Self> {
        let shown = path.display();
        Self::check(path)?;
        match settings_in(path) {
            Some(earlier) if earlier != *settings => anyhow::bail!(
                "{shown} contains a run with {}; choose another --out",
                earlier.difference(settings)
            ),
            Some(_) | None => {}
        }
        fs::create_dir_all(path).with_context(|| format!("cannot create {shown}; choose another --out"))?;
        if is_empty(path) {
            write_whole(&path.join(SETTINGS), &serde_json::to_vec_pretty(settings)?)?;
        }
        let lock = fs::create_dir_all(path.join(OBJECTS)).and_then(|()| File::create(path.join(LOCK)));
        let lock = lock.with_context(|| format!("cannot write into {shown}; choose another --out"))?;
        anyhow::ensure!(
            !matches!(lock.try_lock(), Err(fs::TryLockError::WouldBlock)),
            "another sn17 bench is running in {shown}; wait for it, or choose another --out"
        );
        Ok(Self { path: path.to_owned(), _lock: Some(lock) })
    }

    /// Opens an earlier report by its folder, its JSON or its page. None if the text names no file, and may name a generator.
    pub(super) fn of_report(path: &Path) -> anyhow::Result<Option<(Self, Report)>> {
        let is_file = path.extension().is_some_and(|ending| ending == "json" || ending == "html");
        let has_word = path.to_string_lossy().contains([':', '{']);
        let is_path =
            path.to_str().is_some_and(|text| text.starts_with(['.', '/', '~']) && !text.contains(' '));
        if !path.exists() {
            anyhow::ensure!(
                has_word || !(is_file || is_path || path.starts_with(RUNS)),
                "--against {}: there is no such folder or report",
                path.display()
            );
            return Ok(None);
        }
        let folder = if path.is_file() { path.parent().unwrap_or(path) } else { path };
        let file =
            if path.is_file() && !path.ends_with(PAGE) { path.to_owned() } else { folder.join(REPORT) };
        anyhow::ensure!(
            file.exists(),
            "{} has no report; resume the interrupted run to get one",
            folder.display()
        );
        let report = Report::read(&TextFile::read(&file, LIST_BYTES_MAX)?)
            .with_context(|| format!("cannot compare with {}", file.display()))?;
        let folder = Self { path: folder.to_owned(), _lock: None };
        let mut views = report
            .rows
            .iter()
            .filter(|row| row.measured.is_some())
            .map(|row| folder.file(row.number, Part::Views));
        if let Some(missing) = views.find(|file| !file.exists()) {
            anyhow::bail!(
                "{} is missing; a judge needs the images of a report, so give its whole folder",
                missing.display()
            );
        }
        Ok(Some((folder, report)))
    }

    fn file(&self, number: usize, part: Part) -> PathBuf {
        let ending = match part {
            Part::Row => "json",
            Part::Miss => "miss.json",
            Part::Duel => "duel.json",
            Part::Object => "spz",
            Part::Views => "png",
            Part::SmallViews => "jpg",
            Part::Ranking => "ranking.json",
            Part::Prompt => "prompt",
            Part::SmallPrompt => "prompt.jpg",
        };
        self.path.join(OBJECTS).join(format!("{number:04}.{ending}"))
    }

    pub(super) fn read(&self, number: usize, part: Part) -> anyhow::Result<Vec<u8>> {
        read_within(&self.file(number, part), PICTURE_BYTES_MAX)
    }

    pub(super) fn write(&self, number: usize, part: Part, bytes: &[u8]) -> anyhow::Result<()> {
        write_whole(&self.file(number, part), bytes)
    }

    /// None if it is missing or damaged, and so has to be made again.
    pub(super) fn read_json<T: DeserializeOwned>(&self, number: usize, part: Part) -> Option<T> {
        serde_json::from_slice(&self.read(number, part).ok()?).ok()
    }

    pub(super) fn read_row(&self, number: usize) -> Option<Row> {
        let mut row: Row = self.read_json(number, Part::Row)?;
        row.hide_secrets();
        Some(row)
    }

    pub(super) fn write_json(&self, number: usize, part: Part, value: &impl Serialize) -> anyhow::Result<()> {
        self.write(number, part, &serde_json::to_vec(value)?)
    }

    /// Writes the report and its page, and returns the path of the page.
    pub(super) fn publish(&self, report: &Report, page: &str) -> anyhow::Result<PathBuf> {
        let file = self.path.join(PAGE);
        write_whole(&file, page.as_bytes())?;
        write_whole(&self.path.join(REPORT), &serde_json::to_vec_pretty(report)?)?;
        Ok(file)
    }
}

impl fmt::Display for Folder {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.path.display().fmt(formatter)
    }
}

fn numbered(runs: &Path, settings: &Settings) -> PathBuf {
    let names = fs::read_dir(runs).into_iter().flatten().flatten().map(|entry| entry.file_name());
    let mut numbers: Vec<u32> = names.filter_map(|name| name.to_str()?.parse().ok()).collect();
    numbers.sort_unstable();
    let path = |number: &u32| runs.join(number.to_string());
    let latest = numbers.iter().rev().map(path).find(|path| settings_in(path).as_ref() == Some(settings));
    let next = numbers.last().map_or(1, |last| last.saturating_add(1));
    latest.filter(|path| !path.join(REPORT).exists()).unwrap_or_else(|| path(&next))
}

fn settings_in(folder: &Path) -> Option<Settings> {
    let mut settings: Settings =
        serde_json::from_slice(&read_within(&folder.join(SETTINGS), LIST_BYTES_MAX).ok()?).ok()?;
    settings.hide_secrets();
    Some(settings)
}

fn entries(folder: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path())
}

fn is_empty(folder: &Path) -> bool {
    fs::read_dir(folder).is_ok_and(|mut entries| entries.next().is_none())
}

fn write_whole(file: &Path, bytes: &[u8]) -> anyhow::Result<()> {
    let unfinished = file.with_added_extension("part");
    let written: io::Result<()> = fs::write(&unfinished, bytes).and_then(|()| fs::rename(&unfinished, file));
    written.with_context(|| format!("cannot write {}", file.display()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::bench::row::tests::scored;

    fn refusal<T: fmt::Debug>(result: anyhow::Result<T>) -> String {
        format!("{:#}", result.unwrap_err())
    }

    #[test]
    fn only_an_interrupted_run_of_the_same_settings_goes_on() {
        let runs = tempfile::tempdir().unwrap();
        let [mine, other] = [1, 2].map(|seed| Settings { seed, ..Settings::default() });
        let next = |settings| numbered(runs.path(), settings);
        let first = Folder::begin(&next(&mine), &mine).unwrap();
        assert_eq!([next(&mine), next(&other)], ["1", "2"].map(|name| runs.path().join(name)));
        assert!(refusal(Folder::begin(&first.path, &mine)).contains("another sn17 bench is running in"));
        assert!(refusal(Folder::begin(&first.path, &other)).contains("contains a run with another seed"));
        assert!(refusal(Folder::begin(runs.path(), &mine)).contains("contains other files"));
        first.publish(&Report::new(mine.clone(), Vec::new()), "a page").unwrap();
        assert_eq!(next(&mine), runs.path().join("2"));
    }

    #[test]
    fn a_report_is_found_by_any_of_its_names_and_needs_its_pictures() {
        let path = tempfile::tempdir().unwrap();
        let folder = Folder::begin(path.path(), &Settings::default()).unwrap();
        assert!(refusal(Folder::of_report(path.path())).contains("has no report"));
        folder.publish(&Report::new(Settings::default(), vec![scored(1, 0.8)]), "a page").unwrap();
        assert!(refusal(Folder::of_report(path.path())).contains("0001.png is missing"));
        folder.write(1, Part::Views, b"").unwrap();
        for name in ["", REPORT, PAGE] {
            assert_eq!(Folder::of_report(&path.path().join(name)).unwrap().unwrap().1.rows, [scored(1, 0.8)]);
        }
        for generator in ["localhost:10006", "http://gpu/generate", "make.py {prompt} --config a.json"] {
            assert!(Folder::of_report(Path::new(generator)).unwrap().is_none());
        }
        for mistyped in ["sn17-bench/77", "../frist", "/runs/frist", "frist/report.json"] {
            assert!(refusal(Folder::of_report(Path::new(mistyped))).contains("there is no such folder"));
        }
    }
}
