//! Generated objects with their prompts and labels.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, ensure};
use clap::Args;
use serde::Deserialize;
use sn17_specimens::Split;
use sn17_splat::{Limits, Splats};

/// From this grade on, an object is an acceptable answer to its prompt.
pub(crate) const ACCEPTABLE: f32 = 3.0;
/// So many other objects are at hand for piles and for painting on.
const OTHERS: usize = 3;

#[derive(Debug, Args)]
pub(crate) struct Corpus {
    /// A folder with `spz/NAME.spz` for each object of the list, and with the pictures that the list names.
    folder: PathBuf,
    /// The list of the objects, a JSON file.
    #[arg(long, default_value = "crates/models/src/open/inputs/generated.json")]
    inputs: PathBuf,
}

#[derive(Deserialize)]
struct List {
    objects: Vec<Entry>,
}

#[derive(Debug, Deserialize)]
pub(crate) struct Entry {
    pub(crate) name: String,
    pub(crate) generator: String,
    /// Where it was published. All objects of a source are in one split.
    pub(crate) source: String,
    held_out: bool,
    /// From 1 (broken) to 5 (ready to use).
    pub(crate) grade: f32,
    pub(crate) prompt: String,
    /// The picture that it was made from, relative to the folder.
    picture: Option<PathBuf>,
    /// A wider text that it also answers, such as "a toy animal".
    pub(crate) general_prompt: Option<String>,
    /// Similar texts that it does not answer.
    #[serde(default)]
    pub(crate) near_misses: Vec<String>,
    /// The name of a similar object of its split, whose picture it does not answer.
    resembles: Option<String>,
}

impl Entry {
    pub(crate) fn is_acceptable(&self) -> bool {
        self.grade >= ACCEPTABLE
    }

    pub(crate) fn lookalike<'a>(&self, entries: &'a [Self]) -> anyhow::Result<Option<&'a Self>> {
        let Some(name) = &self.resembles else { return Ok(None) };
        let found = entries.iter().find(|other| other.name == *name);
        found.map(Some).with_context(|| format!("{} resembles {name}, which is not in its split", self.name))
    }
}

impl Corpus {
    pub(crate) fn entries(&self, split: Split) -> anyhow::Result<Vec<Entry>> {
        entries_of(&self.inputs, split)
    }

    pub(crate) fn splats(&self, entry: &Entry) -> anyhow::Result<Splats> {
        let file = self.folder.join("spz").join(format!("{}.spz", entry.name));
        let read = || anyhow::Ok(sn17_splat::decode(&fs::read(&file)?, &Limits::default())?);
        read().with_context(|| format!("cannot read {}", file.display()))
    }

    pub(crate) fn picture(&self, entry: &Entry) -> anyhow::Result<Option<Vec<u8>>> {
        let Some(name) = &entry.picture else { return Ok(None) };
        let file = self.folder.join(name);
        fs::read(&file).map(Some).with_context(|| format!("cannot read {}", file.display()))
    }
}

pub(crate) fn entries_of(list: &Path, split: Split) -> anyhow::Result<Vec<Entry>> {
    let read = || anyhow::Ok(serde_json::from_slice::<List>(&fs::read(list)?)?);
    read().with_context(|| format!("cannot read {}", list.display()))?.of_split(split)
}

impl List {
    fn of_split(self, split: Split) -> anyhow::Result<Vec<Entry>> {
        let (chosen, rest): (Vec<Entry>, Vec<Entry>) =
            self.objects.into_iter().partition(|entry| entry.held_out == (split == Split::HeldOut));
        for Entry { source, .. } in &chosen {
            let is_in_both = rest.iter().any(|other| other.source == *source);
            ensure!(!is_in_both, "only some objects of {source} are held out; hold out all of them or none");
        }
        Ok(chosen)
    }
}

/// A few objects of other sources, which show something else.
pub(crate) fn others<'a>(entries: &'a [Entry], entry: &Entry) -> Vec<&'a Entry> {
    let is_unrelated = |other: &&Entry| {
        let is_same_kind = other.general_prompt.is_some() && other.general_prompt == entry.general_prompt;
        other.source != entry.source && other.prompt != entry.prompt && !is_same_kind
    };
    let mut random = fastrand::Rng::with_seed(seed_of(&entry.name));
    random.choose_multiple(entries.iter().filter(is_unrelated), OTHERS)
}

/// What is done to an object follows from its name, so it stays the same when the list grows.
pub(crate) fn seed_of(name: &str) -> u64 {
    name.bytes().fold(17, |seed: u64, byte| seed.wrapping_mul(31).wrapping_add(byte.into()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shipped() -> List {
        serde_json::from_str(include_str!("../../../../crates/models/src/open/inputs/generated.json"))
            .unwrap()
    }

    #[test]
    fn no_source_is_in_both_splits() {
        assert!(shipped().of_split(Split::Training).unwrap().iter().all(|entry| !entry.held_out));

        let mut leaking = shipped();
        leaking.objects.iter_mut().for_each(|entry| "one source".clone_into(&mut entry.source));
        assert!(leaking.of_split(Split::Training).is_err());
    }
}
