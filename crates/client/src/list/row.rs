//! One row of a list: its cells, and what they ask for.

use std::path::{Path, PathBuf};

use anyhow::Context as _;
use sn17_core::library::Labels;
use sn17_core::library::labels::{read_name, read_tags};
use sn17_input_file::{PICTURE_BYTES_MAX, read_within};
use unicode_normalization::UnicodeNormalization as _;

use super::naming::is_object_file;
use crate::numbers;
use crate::picture::{self, Source};

/// Finds the picture that a row names, or refuses to.
pub(crate) type Locate<'a> = &'a (dyn Fn(&Path) -> anyhow::Result<PathBuf> + Sync);

/// A row as it is written. What it leaves out is empty.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Cells {
    /// Its line in the file, or else its place in the list.
    pub(crate) line: usize,
    pub(crate) name: String,
    pub(crate) prompt: String,
    pub(crate) image: PathBuf,
    pub(crate) tags: String,
    pub(crate) seed: String,
    pub(crate) generators: String,
}

/// What a row asks for.
#[derive(Debug, Default)]
pub(super) struct Wish {
    pub(super) prompt: Option<String>,
    pub(super) image: Option<Source>,
    pub(super) labels: Labels,
    pub(super) seed: Option<i64>,
    pub(super) generators: Vec<String>,
    /// The same for rows that ask for the same object, whatever they call it. Journals hold it, so it must never change.
    pub(super) fingerprint: String,
}

impl Cells {
    /// The picture in its own column, or the one that the prompt names.
    pub(super) fn picture(&self) -> Option<&Path> {
        let own = Some(self.image.as_path()).filter(|image| !image.as_os_str().is_empty());
        own.or_else(|| picture::named_by(&self.prompt).map(Path::new))
    }

    /// Its name, else its prompt, else the name of its picture.
    pub(super) fn title(&self) -> String {
        let has_words = !self.prompt.is_empty() && picture::named_by(&self.prompt).is_none();
        if let Some((stem, _)) = self.name.rsplit_once('.').filter(|_| is_object_file(Path::new(&self.name)))
        {
            one_line(stem)
        } else if !self.name.is_empty() {
            one_line(&self.name)
        } else if has_words {
            one_line(&self.prompt)
        } else {
            one_line(&Path::new(&self.subject()).file_stem().unwrap_or_default().to_string_lossy())
        }
    }

    /// Its prompt or picture, for a report. That is passed around, and an address's query may be a secret.
    pub(super) fn subject(&self) -> String {
        let Some(picture) = self.picture() else { return one_line(&self.prompt) };
        match Source::of(picture) {
            Ok(Source::Web(url)) => sn17_outbound::address::shown(&url),
            Ok(Source::File(file)) => file.display().to_string(),
            Ok(Source::Data(_)) | Err(_) => "picture".to_owned(),
        }
    }

    pub(super) fn wish(&self, common_tags: &[String], locate: Locate<'_>) -> anyhow::Result<Wish> {
        let image = match self.picture().map(Source::of).transpose()? {
            Some(Source::File(file)) => Some(Source::File(locate(&file)?)),
            other => other,
        };
        let prompt = image.is_none().then(|| one_line(&self.prompt));
        anyhow::ensure!(
            !prompt.as_deref().is_some_and(is_formula),
            "its prompt is a spreadsheet's formula or error: save the values instead"
        );
        let seed = (!self.seed.is_empty()).then(|| numbers::seed(&self.seed)).transpose();
        let seed = seed.map_err(|rule| anyhow::anyhow!("its seed `{}` {rule}", self.seed))?;

        // Without a name the library shows the prompt, which a picture's task does not have.
        let name = if self.name.is_empty() && image.is_none() { String::new() } else { self.title() };
        let tags = common_tags.iter().map(String::as_str).chain(items(&self.tags));
        let labels = Labels {
            name: read_name(&name).map_err(|error| anyhow::anyhow!("its name {error}"))?,
            tags: read_tags(tags).map_err(|error| anyhow::anyhow!("it {error}"))?,
        };
        let mut generators: Vec<String> = items(&self.generators).map(str::to_owned).collect();
        generators.sort_by_key(|name| name.to_lowercase());
        let mut wish = Wish { prompt, image, labels, seed, generators, fingerprint: String::new() };
        wish.fingerprint = fingerprint_of(&wish)?;
        Ok(wish)
    }
}

fn fingerprint_of(wish: &Wish) -> anyhow::Result<String> {
    let content = match &wish.image {
        Some(Source::File(file)) => read_within(file, PICTURE_BYTES_MAX)?,
        Some(Source::Web(address) | Source::Data(address)) => address.clone().into_bytes(),
        None => wish.prompt.clone().filter(|text| !text.is_empty()).context("it has no prompt")?.into_bytes(),
    };
    let seed = wish.seed.unwrap_or(-1);
    let generators = wish.generators.join(",").to_lowercase();
    Ok(format!("{} {seed} {generators}", blake3::hash(&content).to_hex()))
}

fn items(cell: &str) -> impl Iterator<Item = &str> {
    cell.split([',', ';', '|', '\n', '、', '，']).map(str::trim).filter(|item| !item.is_empty())
}

/// Saving a list with another program must not make its rows new ones.
fn one_line(text: &str) -> String {
    sn17_environment::trimmed(text).split_whitespace().collect::<Vec<_>>().join(" ").nfc().collect()
}

/// Such as `=A2&" chair"`, `#REF!` and `#N/A`.
fn is_formula(prompt: &str) -> bool {
    let is_error = prompt.starts_with('#') && prompt.ends_with(['!', '?']) && !prompt.contains(' ');
    prompt.starts_with('=') || prompt == "#N/A" || is_error
}

#[cfg(test)]
mod tests {
    use super::*;

    fn asking(prompt: &str) -> Cells {
        Cells { prompt: prompt.to_owned(), ..Cells::default() }
    }

    fn fingerprint(cells: &Cells) -> anyhow::Result<String> {
        Ok(cells.wish(&[], &|file| Ok(file.to_owned()))?.fingerprint)
    }

    #[test]
    fn a_row_is_the_same_while_it_asks_for_the_same() {
        let plain = fingerprint(&asking("a café")).unwrap();
        assert_eq!(plain, format!("{} -1 ", blake3::hash("a café".as_bytes()).to_hex()));
        for (cells, is_same) in [
            (asking(" a\u{a0} cafe\u{301}"), true),
            (Cells { name: "bar".into(), tags: "town".into(), seed: "-1".into(), ..asking("a café") }, true),
            (asking("a red café"), false),
            (Cells { seed: "7".into(), ..asking("a café") }, false),
            (Cells { generators: "meshy".into(), ..asking("a café") }, false),
        ] {
            assert_eq!(fingerprint(&cells).unwrap() == plain, is_same, "{cells:?}");
        }
    }

    #[test]
    fn a_row_that_would_waste_a_call_says_why() {
        for (cells, words) in [
            (asking("=A2&\" chair\""), "formula"),
            (asking("#REF!"), "formula"),
            (asking("missing.png"), "cannot read missing.png"),
            (Cells { seed: "1,5".into(), ..asking("a pot") }, "its seed `1,5` must be a whole number"),
        ] {
            let error = fingerprint(&cells).unwrap_err().to_string();
            assert!(error.contains(words), "{error}");
        }
    }

    #[test]
    fn a_title_has_no_extension_and_no_secret() {
        assert_eq!(Cells { name: "Chair.glb".into(), ..asking("a seat") }.title(), "Chair");
        assert_eq!(asking("photos/my mug.jpg").title(), "my mug");
        assert_eq!(asking("https://a.example/mug.png?token=a.b").title(), "mug");
    }
}
