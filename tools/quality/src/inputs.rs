//! The file that says what the objects of a folder are.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use anyhow::Context as _;
use serde::Deserialize;
use sn17_specimens::Split;

/// Objects go by the names of their files, without the extension.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct Inputs {
    pub(crate) prompts: BTreeMap<String, String>,
    pub(crate) near_misses: BTreeMap<String, Vec<String>>,
    /// The prompt in other languages, by the language.
    pub(crate) translations: BTreeMap<String, BTreeMap<String, String>>,
    /// Those with a texture or fine detail; without the list, all.
    detailed: Option<BTreeSet<String>>,
    /// Those that are too blurred to train on.
    pub(crate) soft: BTreeSet<String>,
    /// Without the list, all are trained on, and all are measured.
    held_out: Option<BTreeSet<String>>,
}

impl Inputs {
    pub(crate) fn read(file: &Path) -> anyhow::Result<Self> {
        let read = || anyhow::Ok(serde_json::from_slice(&fs::read(file)?)?);
        read().with_context(|| format!("cannot read {}", file.display()))
    }

    pub(crate) fn is_detailed(&self, name: &str) -> bool {
        self.detailed.as_ref().is_none_or(|names| names.contains(name))
    }

    pub(crate) fn is_in(&self, split: Split, name: &str) -> bool {
        let is_held_out = split == Split::HeldOut;
        !self.soft.contains(name)
            && self.held_out.as_ref().is_none_or(|names| names.contains(name) == is_held_out)
    }
}
