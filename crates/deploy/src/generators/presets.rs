//! Users' preset files. The stack stores each file under its SHA-256, so that an open job keeps the preset that started it.

use std::path::{Path, PathBuf};

use anyhow::Context;
use fs_err as fs;
use serde_json::json;
use tempfile::TempDir;

use super::Definition;
use crate::account::Account;
use crate::models::sha256;
use crate::stack::Stack;

/// Equals `sn17_teams::model::stack_generator::PRESETS_FOLDER`.
const FOLDER: &str = "generator-presets";
const PREFIX: &str = "preset:";
/// With `preset-`, the start of a file's name fits into a miner's name.
const STEM_CHARS_MAX: usize = 24;

pub(super) struct Presets {
    /// Holds the downloaded presets.
    folder: TempDir,
    /// The operator's files, with their hashes.
    added: Vec<(String, PathBuf)>,
}

impl Presets {
    pub(super) fn new() -> anyhow::Result<Self> {
        Ok(Self {
            folder: tempfile::tempdir().context("cannot create a temporary folder")?,
            added: Vec::new(),
        })
    }

    /// Replaces the path in `preset:FILE` with the file's hash. The default name comes from the path, so that a later
    /// deployment of the edited file changes this generator instead of adding another.
    pub(super) fn add(&mut self, definition: &mut Definition) -> anyhow::Result<()> {
        let Some((file, url)) = split(&definition.generator).filter(|(file, _)| !is_hash(file)) else {
            return Ok(());
        };
        let file = match file.strip_prefix("~/").zip(std::env::home_dir()) {
            Some((below, home)) => home.join(below),
            None => PathBuf::from(file),
        };
        let hash = sha256(&file).context("cannot read the preset")?;
        definition.generator = format!("{PREFIX}{hash}{url}");
        definition.name.get_or_insert_with(|| default_name(&file));
        self.added.push((hash, std::path::absolute(file)?));
        Ok(())
    }

    /// Returns the definition with the path of a local copy of its preset.
    pub(super) fn localise(
        &self,
        account: &Account,
        stack: Option<&Stack>,
        definition: &Definition,
    ) -> anyhow::Result<Definition> {
        let Some((hash, url)) = split(&definition.generator) else { return Ok(definition.clone()) };
        let file = match self.added.iter().find(|(added, _)| added == hash) {
            Some((_, file)) => file.clone(),
            None => self.download(account, stack, hash).with_context(|| {
                let name = definition.name();
                format!("cannot read the preset of {name} from the stack: pass --generator preset:FILE --name {name}")
            })?,
        };
        Ok(Definition { generator: format!("{PREFIX}{}{url}", file.display()), ..definition.clone() })
    }

    fn download(&self, account: &Account, stack: Option<&Stack>, hash: &str) -> anyhow::Result<PathBuf> {
        anyhow::ensure!(
            is_hash(hash),
            "the parameter Generators takes only the SHA-256 of an uploaded preset"
        );
        let bucket = stack.context("the stack does not exist yet")?.output("BucketName")?;
        let file = self.folder.path().join(format!("{hash}.json"));
        account.sdk.call(
            "s3",
            "download_file",
            json!({ "Bucket": bucket, "Key": key(hash), "Filename": file }),
        )?;
        Ok(file)
    }

    pub(super) fn upload(&self, account: &Account, stack: &Stack) -> anyhow::Result<()> {
        for (hash, file) in &self.added {
            // A deployment takes minutes, in which the operator may edit the file.
            let copy = self.folder.path().join("upload");
            fs::copy(file, &copy)?;
            anyhow::ensure!(sha256(&copy)? == *hash, "{} has changed: run this again", file.display());
            let input = json!({ "Filename": copy, "Bucket": stack.output("BucketName")?, "Key": key(hash) });
            account.sdk.call("s3", "upload_file", input)?;
        }
        Ok(())
    }
}

impl Definition {
    /// Returns the definition with the path that its preset has in a copy of the bucket.
    pub fn with_preset_in(&self, blobs: &Path) -> Self {
        let Some((hash, url)) = split(&self.generator) else { return self.clone() };
        Self { generator: format!("{PREFIX}{}{url}", blobs.join(key(hash)).display()), ..self.clone() }
    }
}

/// Splits `preset:FILE@URL` into `FILE` and `@URL`, which may be empty.
fn split(generator: &str) -> Option<(&str, &str)> {
    let rest = generator.strip_prefix(PREFIX)?;
    Some(rest.split_at(rest.find("@http://").or_else(|| rest.find("@https://")).unwrap_or(rest.len())))
}

fn is_hash(text: &str) -> bool {
    text.len() == 64 && text.bytes().all(|byte| byte.is_ascii_hexdigit())
}

fn key(hash: &str) -> String {
    format!("{FOLDER}/{hash}.json")
}

fn default_name(file: &Path) -> String {
    let stem = file.file_stem().unwrap_or_default().to_string_lossy().to_lowercase();
    let stem: String = stem.chars().take(STEM_CHARS_MAX).collect();
    let words = stem.split(|char: char| !char.is_ascii_alphanumeric()).filter(|word| !word.is_empty());
    ["preset"].into_iter().chain(words).collect::<Vec<_>>().join("-")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_preset_is_stored_by_its_hash_and_named_after_its_file() {
        const HASH: &str = "44136fa355b3678a1146ad16f7e8649e94fb4fc21fe77e8310c060f61caaff8a";
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("My @Service.json");
        fs::write(&file, "{}").unwrap();
        let mut definition = Definition::of(&format!("preset:{}@https://a.example", file.display()));
        Presets::new().unwrap().add(&mut definition).unwrap();
        assert_eq!(definition.generator, format!("preset:{HASH}@https://a.example"));
        assert_eq!(definition.name(), "preset-my-service");
        let restored = definition.with_preset_in(Path::new("blobs")).generator;
        assert_eq!(restored, format!("preset:blobs/generator-presets/{HASH}.json@https://a.example"));
    }
}
