//! Detail pairs: two objects that differ in a requested colour, material or part, with a prompt for each.
//!
//! `make-pairs` builds their files from the objects of a corpus. The labels are model-labelled.

mod edit;
mod material;
mod primitive;
mod selector;
mod splat;

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use clap::Args;
use serde::{Deserialize, Serialize};
use sn17_render::{Camera, Frame, Framed, RenderBudget, contact_sheet, render_views};
use sn17_specimens::Split;
use sn17_splat::{Limits, Splats, SpzDialect, encode_spz};

use edit::Recipe;

const COMPRESSION_LEVEL: i32 = 1;

/// Where the pairs are listed and where their files are.
#[derive(Debug, Args)]
pub(crate) struct Pairs {
    /// A folder with `spz/NAME.spz` for each object that the pairs name. The pairs' files are in its subfolder `pairs`.
    pub(crate) folder: PathBuf,
    /// The list of the pairs, a JSON file.
    #[arg(long = "pairs", value_name = "FILE", default_value = "crates/models/src/open/inputs/pairs.json")]
    pub(crate) list: PathBuf,
}

#[derive(Debug, Args)]
pub(crate) struct Arguments {
    #[command(flatten)]
    pairs: Pairs,
    /// Also write `NAME.png` for each pair into this folder, with the first object above the second, to check the labels.
    #[arg(long, value_name = "DIR")]
    sheets: Option<PathBuf>,
}

#[derive(Debug, Deserialize)]
pub(crate) struct List {
    pub(crate) pairs: Vec<Pair>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Pair {
    pub(crate) name: String,
    pub(crate) kind: Kind,
    pub(crate) held_out: bool,
    first: Recipe,
    second: Recipe,
    /// Right for the first object and wrong for the second.
    pub(crate) first_prompt: String,
    /// Right for the second object and wrong for the first. Absent if the second object only lacks a part.
    pub(crate) second_prompt: Option<String>,
}

/// The detail in which the objects of a pair differ.
#[derive(Clone, Copy, Debug, Serialize, Deserialize, PartialEq, Eq, PartialOrd, Ord)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Kind {
    Colour,
    Material,
    Part,
}

impl Pair {
    /// Whether both objects are as their generators made them, so that they differ in more than the detail.
    pub(crate) fn is_natural(&self) -> bool {
        self.first.is_unedited() && self.second.is_unedited()
    }
}

impl Pairs {
    pub(crate) fn of_split(&self, split: Split) -> anyhow::Result<Vec<Pair>> {
        let read = || anyhow::Ok(serde_json::from_slice(&fs::read(&self.list)?)?);
        let mut list: List = read().with_context(|| format!("cannot read {}", self.list.display()))?;
        list.pairs.retain(|pair| pair.held_out == (split == Split::HeldOut));
        Ok(list.pairs)
    }

    /// The SPZ files of the first and the second object.
    pub(crate) fn files(&self, pair: &Pair) -> [PathBuf; 2] {
        ["first", "second"].map(|side| self.folder.join("pairs").join(format!("{}-{side}.spz", pair.name)))
    }

    /// The first and the second object, as `make-pairs` wrote them.
    pub(crate) fn splats(&self, pair: &Pair) -> anyhow::Result<[Splats; 2]> {
        let [first, second] = self.files(pair).map(|file| {
            read_splats(&file).with_context(|| format!("{} has no files; run `make-pairs` first", pair.name))
        });
        Ok([first?, second?])
    }

    /// Writes the files of a pair unless they were made from the same recipes, and returns whether it wrote any.
    fn make(&self, pair: &Pair) -> anyhow::Result<bool> {
        let load = |name: &str| read_splats(&self.folder.join("spz").join(format!("{name}.spz")));
        let mut has_changed = false;
        for (recipe, file) in [&pair.first, &pair.second].into_iter().zip(self.files(pair)) {
            let (stamp_file, stamp) = (file.with_extension("recipe"), format!("{recipe:?}"));
            if file.exists() && fs::read_to_string(&stamp_file).is_ok_and(|known| known == stamp) {
                continue;
            }
            write(&file, &encode_spz(&recipe.build(&load)?, SpzDialect::Network, COMPRESSION_LEVEL)?)?;
            write(&stamp_file, stamp.as_bytes())?;
            has_changed = true;
        }
        Ok(has_changed)
    }
}

pub(crate) fn run(Arguments { pairs, sheets }: &Arguments) -> anyhow::Result<()> {
    for (split, title) in [(Split::Training, "training"), (Split::HeldOut, "held out")] {
        let chosen = pairs.of_split(split)?;
        for pair in &chosen {
            let has_changed =
                pairs.make(pair).with_context(|| format!("cannot make the pair {}", pair.name))?;
            let sheet = sheets.as_ref().map(|folder| folder.join(format!("{}.png", pair.name)));
            if let Some(file) = sheet.filter(|file| has_changed || !file.exists()) {
                write(&file, &sheet_of(&pairs.splats(pair)?)?.to_png()?)?;
            }
        }
        let [colour, material, part] = [Kind::Colour, Kind::Material, Kind::Part]
            .map(|kind| chosen.iter().filter(|pair| pair.kind == kind).count());
        let natural = chosen.iter().filter(|pair| pair.is_natural()).count();
        println!(
            "{title}: {colour} colour, {material} material and {part} part pairs; {natural} are unedited"
        );
    }
    Ok(())
}

fn sheet_of(objects: &[Splats]) -> anyhow::Result<Frame> {
    let mut views = Vec::new();
    for splats in objects {
        let framed = Framed::new(splats)?;
        views.extend(render_views(
            &framed.scene,
            &framed.own_views().map(half_size),
            &RenderBudget::default(),
        )?);
    }
    Ok(contact_sheet(&views))
}

fn half_size(mut camera: Camera) -> Camera {
    camera.focal_px /= 2.0;
    camera.principal_px /= 2.0;
    camera.size_px /= 2;
    camera
}

fn read_splats(file: &Path) -> anyhow::Result<Splats> {
    let read = || anyhow::Ok(sn17_splat::decode(&fs::read(file)?, &Limits::default())?);
    read().with_context(|| format!("cannot read {}", file.display()))
}

fn write(file: &Path, bytes: &[u8]) -> anyhow::Result<()> {
    file.parent()
        .map_or(Ok(()), fs::create_dir_all)
        .and_then(|()| fs::write(file, bytes))
        .with_context(|| format!("cannot write {}", file.display()))
}

#[cfg(test)]
mod tests {
    use std::collections::{BTreeMap, BTreeSet};

    use super::*;

    const PAIRS: &str = include_str!("../../../../crates/models/src/open/inputs/pairs.json");
    const INPUTS: &str = include_str!("../../../../crates/models/src/open/inputs/generated.json");

    #[derive(Deserialize)]
    struct Credits {
        objects: Vec<Credit>,
    }

    #[derive(Deserialize)]
    struct Credit {
        name: String,
        source: String,
        held_out: bool,
    }

    fn shipped() -> Vec<Pair> {
        serde_json::from_str::<List>(PAIRS).unwrap().pairs
    }

    fn credits() -> Vec<Credit> {
        [INPUTS, PAIRS]
            .into_iter()
            .flat_map(|json| serde_json::from_str::<Credits>(json).unwrap().objects)
            .collect()
    }

    #[test]
    fn every_object_is_credited_and_belongs_to_the_split_of_its_pair() {
        let credits = credits();
        for pair in shipped() {
            for name in [pair.first.objects(), pair.second.objects()].concat() {
                let splits: Vec<bool> = credits
                    .iter()
                    .filter(|credit| credit.name == name)
                    .map(|credit| credit.held_out)
                    .collect();
                assert_eq!(splits, [pair.held_out], "{name} in {}", pair.name);
            }
        }
    }

    #[test]
    fn no_source_is_in_both_splits() {
        let mut splits = BTreeMap::new();
        for Credit { name, source, held_out } in credits() {
            assert_eq!(*splits.entry(source).or_insert(held_out), held_out, "{name}");
        }
    }

    #[test]
    fn no_two_pairs_share_their_files() {
        let mut names = BTreeSet::new();
        for pair in shipped() {
            assert!(names.insert(pair.name.clone()), "{}", pair.name);
        }
    }
}
