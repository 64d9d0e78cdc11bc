//! One row of a list, and what the row requests.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};
use sn17_environment::file::{PICTURE_BYTES_MAX, read_within};
use sn17_teams::model::asset::MeshSettings;
use sn17_teams::model::asset::field::Field;
use sn17_teams::model::batch::api::ListRow;
use sn17_teams::model::batch::list_file::RowProblem;
use sn17_teams::model::batch::row::check_mesh;
use sn17_teams::model::file_name::{stem_of_name, stem_of_prompt};
use sn17_wire::labels::{Labels, read_name, read_tags};
use unicode_normalization::UnicodeNormalization as _;

use super::naming::is_object_file;
use crate::picture::{self, Source};

/// Finds the picture that a row names, or refuses to.
pub(crate) type Locate<'a> = &'a (dyn Fn(&Path) -> anyhow::Result<PathBuf> + Sync);

/// A row as the list has it. A missing value is empty.
#[derive(Clone, Debug, Default)]
pub(super) struct Row {
    /// The row's line in the file, or else its position in the list.
    pub(super) line: usize,
    pub(super) name: String,
    pub(super) prompt: String,
    /// A path rather than text, because the name of an image in a folder need not be UTF-8.
    pub(super) image: PathBuf,
    pub(super) tags: Vec<String>,
    pub(super) seed: Option<i64>,
    pub(super) generators: Vec<String>,
    pub(super) options: BTreeMap<String, Value>,
    pub(super) mesh: MeshSettings,
    /// The fields whose cells are empty, as opposed to absent.
    pub(super) clear: Vec<Field>,
    /// Why the list reader has rejected the row.
    pub(super) problem: Option<String>,
}

impl From<ListRow> for Row {
    fn from(row: ListRow) -> Self {
        Self {
            line: row.line as usize,
            name: row.name.unwrap_or_default(),
            prompt: row.prompt.unwrap_or_default(),
            image: row.image.unwrap_or_default().into(),
            tags: row.tags,
            seed: row.seed,
            generators: row.generators,
            options: row.options,
            mesh: row.mesh,
            clear: row.clear,
            problem: None,
        }
    }
}

impl From<RowProblem> for Row {
    fn from(RowProblem { line, name, message }: RowProblem) -> Self {
        Self { line: line as usize, name, problem: Some(message), ..Self::default() }
    }
}

/// What a row asks for.
#[derive(Debug, Default)]
pub(super) struct Wish {
    pub(super) prompt: Option<String>,
    pub(super) image: Option<Source>,
    /// Set for an image that is uploaded.
    pub(super) image_sha256: Option<String>,
    /// Includes the tags of all rows.
    pub(super) labels: Labels,
    pub(super) own_tags: Vec<String>,
    pub(super) seed: Option<i64>,
    pub(super) generators: Vec<String>,
    pub(super) options: BTreeMap<String, Value>,
    pub(super) mesh: MeshSettings,
    pub(super) clear: Vec<Field>,
    /// The same for rows that ask for the same object, whatever they call it. Journals hold it, so it must never change.
    pub(super) fingerprint: String,
}

impl Row {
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

    /// The file name without an extension, unless a batch gives another name.
    pub(super) fn stem(&self) -> String {
        let is_named = !self.name.is_empty() || self.picture().is_some();
        if is_named { stem_of_name(&self.title()) } else { stem_of_prompt(&self.title()) }
    }

    /// Its prompt or picture, for a report. That is passed around, and an address's query may be a secret.
    pub(super) fn subject(&self) -> String {
        let Some(picture) = self.picture() else {
            return one_line(&self.prompt);
        };
        match Source::of(picture) {
            Ok(Source::Web(url)) => sn17_outbound::address::shown(&url),
            Ok(Source::File(file)) => file.display().to_string(),
            Ok(Source::Data(_)) | Err(_) => "picture".to_owned(),
        }
    }

    pub(super) fn wish(&self, common_tags: &[String], locate: Locate<'_>) -> anyhow::Result<Wish> {
        if let Some(problem) = &self.problem {
            anyhow::bail!("{problem}");
        }
        check_mesh(self.mesh).map_err(anyhow::Error::msg)?;
        let image = match self.picture().map(Source::of).transpose()? {
            Some(Source::File(file)) => Some(Source::File(locate(&file)?)),
            other => other,
        };
        let prompt = Some(one_line(&self.prompt)).filter(|prompt| image.is_none() && !prompt.is_empty());

        // Without a name the library shows the prompt, which a picture's task does not have.
        let name = if self.name.is_empty() && image.is_none() { String::new() } else { self.title() };
        let tags = common_tags.iter().chain(&self.tags).map(String::as_str);
        let labels = Labels {
            name: read_name(&name).map_err(|error| anyhow::anyhow!("its name {error}"))?,
            tags: read_tags(tags).map_err(|error| anyhow::anyhow!("it {error}"))?,
        };
        let mut generators = self.generators.clone();
        generators.sort_by_key(|name| name.to_lowercase());
        let mut wish = Wish {
            prompt,
            image,
            labels,
            own_tags: self.tags.clone(),
            seed: self.seed,
            generators,
            options: self.options.clone(),
            mesh: self.mesh,
            clear: self.clear.clone(),
            ..Wish::default()
        };
        wish.identify()?;
        Ok(wish)
    }
}

impl Wish {
    /// False for a row that only changes the settings of an existing asset.
    pub(super) const fn has_content(&self) -> bool {
        self.prompt.is_some() || self.image.is_some()
    }

    /// Sets the fingerprint and the image's hash.
    fn identify(&mut self) -> anyhow::Result<()> {
        let content = match &self.image {
            Some(Source::File(file)) => read_within(file, PICTURE_BYTES_MAX)?,
            Some(Source::Web(address) | Source::Data(address)) => address.clone().into_bytes(),
            // No prompt has a line break, so a row of settings is never taken for another row.
            None => {
                let name = self.labels.name.as_ref().map(|name| format!("\n{name}"));
                self.prompt.clone().or(name).context("it has no prompt")?.into_bytes()
            }
        };
        self.image_sha256 = match &self.image {
            Some(Source::File(_)) => Some(sha256(&content)),
            Some(Source::Data(url)) => Some(sha256(data_of(url).as_deref().unwrap_or(&content))),
            Some(Source::Web(_)) | None => None,
        };
        self.fingerprint = self.fingerprint_of(&content);
        Ok(())
    }

    /// The fingerprint of a row with the same settings, whose prompt or image is `content`.
    pub(super) fn fingerprint_of(&self, content: &[u8]) -> String {
        let seed = self.seed.unwrap_or(-1);
        let generators = self.generators.join(",").to_lowercase();
        let mut fingerprint = format!("{} {seed} {generators}", blake3::hash(content).to_hex());
        if !self.options.is_empty() {
            fingerprint += &format!(" {}", json!(self.options));
        }
        fingerprint
    }
}

fn data_of(url: &str) -> Option<Vec<u8>> {
    BASE64_STANDARD.decode(url.split_once(',')?.1).ok()
}

fn sha256(bytes: &[u8]) -> String {
    hex::encode(Sha256::digest(bytes))
}

/// Saving a list with another program must not make its rows new ones.
fn one_line(text: &str) -> String {
    sn17_environment::trimmed(text).split_whitespace().collect::<Vec<_>>().join(" ").nfc().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn asking(prompt: &str) -> Row {
        Row { prompt: prompt.to_owned(), ..Row::default() }
    }

    fn fingerprint(cells: &Row) -> anyhow::Result<String> {
        Ok(cells.wish(&[], &|file| Ok(file.to_owned()))?.fingerprint)
    }

    #[test]
    fn a_row_is_the_same_while_it_asks_for_the_same() {
        let plain = fingerprint(&asking("a café")).unwrap();
        assert_eq!(plain, format!("{} -1 ", blake3::hash("a café".as_bytes()).to_hex()));
        for (cells, is_same) in [
            (asking(" a\u{a0} cafe\u{301}"), true),
            (Row { name: "bar".into(), tags: vec!["town".into()], seed: Some(-1), ..asking("a café") }, true),
            (asking("a red café"), false),
            (Row { seed: Some(7), ..asking("a café") }, false),
            (Row { generators: vec!["meshy".into()], ..asking("a café") }, false),
            (Row { options: [("pbr".into(), true.into())].into(), ..asking("a café") }, false),
        ] {
            assert_eq!(fingerprint(&cells).unwrap() == plain, is_same, "{cells:?}");
        }
    }

    #[test]
    fn a_row_that_would_waste_a_call_says_why() {
        for (cells, words) in [
            (Row { problem: Some("a formula".into()), ..asking("a pot") }, "a formula"),
            (asking("missing.png"), "cannot read missing.png"),
            (asking(" "), "it has no prompt"),
        ] {
            let error = fingerprint(&cells).unwrap_err().to_string();
            assert!(error.contains(words), "{error}");
        }
    }

    #[test]
    fn a_title_has_no_extension_and_no_secret() {
        assert_eq!(Row { name: "Chair.glb".into(), ..asking("a seat") }.title(), "Chair");
        assert_eq!(asking("photos/my mug.jpg").title(), "my mug");
        assert_eq!(asking("https://a.example/mug.png?token=a.b").title(), "mug");
    }
}
