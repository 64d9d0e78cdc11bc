//! The intact objects whose copies are damaged.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use clap::Args;
use serde::{Deserialize, Serialize};
use sn17_specimens::{Rough, Split, detailed};
use sn17_splat::Splats;
use sn17_splat::procedural::{self, Quality};

use crate::generated::corpus::{Corpus, Entry, entries_of, seed_of};
use crate::inputs::Inputs;
use crate::objects;

/// The prompts of the modelled objects, and which of those objects are held out.
const MODELLED_INPUTS: &str = "crates/models/src/open/inputs/modelled.json";

/// Procedural objects on which noise passes for the named material or texture. No thing of these names is trained on.
const HELD_OUT_SMOOTH: [&str; 12] = [
    "a red apple",
    "a blue teapot",
    "a wooden chair",
    "a stone castle",
    "a striped lighthouse",
    "a blue sailboat",
    "a wooden barrel",
    "a red wooden robot",
    "a hamburger",
    "a fluffy brown teddy bear",
    "a rusty anchor",
    "a speckled stone vase",
];
/// One of so many procedural things is trained on.
const SMOOTH_STEP: usize = 3;

const TRAINING_ROUGH: [(&str, Rough); 22] = [
    ("a furry orange pumpkin", Rough::Fur),
    ("a furry white snowman", Rough::Fur),
    ("a furry grey whale", Rough::Fur),
    ("a furry red ball", Rough::Fur),
    ("a furry pink heart", Rough::Fur),
    ("a furry blue armchair", Rough::Fur),
    ("a furry black top hat", Rough::Fur),
    ("a furry penguin", Rough::Fur),
    ("a green pine tree", Rough::Foliage),
    ("a green cactus", Rough::Foliage),
    ("a leafy christmas tree", Rough::Foliage),
    ("a leafy palm tree", Rough::Foliage),
    ("a leafy potted plant", Rough::Foliage),
    ("a leafy green ball", Rough::Foliage),
    ("a leafy green heart", Rough::Foliage),
    ("a leafy green pear", Rough::Foliage),
    ("a brown palm tree", Rough::Bark),
    ("a wooden table", Rough::Bark),
    ("a rough wooden stool", Rough::Bark),
    ("a rough wooden crate", Rough::Bark),
    ("a rough brown mushroom", Rough::Bark),
    ("a rough wooden bucket", Rough::Bark),
];
const HELD_OUT_ROUGH: [(&str, Rough); 6] = [
    ("a furry red sofa", Rough::Fur),
    ("a furry brown teddy bear", Rough::Fur),
    ("a fluffy yellow duck", Rough::Fur),
    ("a leafy green tree", Rough::Foliage),
    ("a tree with rough bark", Rough::Bark),
    ("a rough wooden barrel", Rough::Bark),
];

#[derive(Debug, Args)]
pub(crate) struct Subjects {
    #[command(flatten)]
    corpus: Corpus,
    /// A folder with modelled objects that `crates/models/src/open/inputs/modelled.json` names.
    #[arg(long, value_name = "DIR")]
    modelled: Option<PathBuf>,
    /// The list of the objects that were made as splats. Their files are in the same folder as those of `--inputs`.
    #[arg(long, value_name = "FILE", default_value = "crates/models/src/open/inputs/native.json")]
    native: PathBuf,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Origin {
    Smooth,
    Modelled,
    Generated,
    Native,
    Rough,
}

impl Origin {
    pub(crate) const ALL: [(Self, &str); 5] = [
        (Self::Smooth, "smooth objects"),
        (Self::Modelled, "modelled objects"),
        (Self::Generated, "generated objects"),
        (Self::Native, "native splats"),
        (Self::Rough, "rough objects"),
    ];
}

pub(crate) struct Subject {
    pub(crate) origin: Origin,
    pub(crate) name: String,
    pub(crate) prompt: String,
    pub(crate) splats: Splats,
}

impl Subjects {
    pub(crate) fn of_split(&self, split: Split) -> anyhow::Result<Vec<Subject>> {
        let mut subjects = smooth(split);
        let rough: &[_] = if split == Split::HeldOut { &HELD_OUT_ROUGH } else { &TRAINING_ROUGH };
        for (prompt, cover) in rough {
            subjects.push(procedural_subject(Origin::Rough, prompt, |splats, seed| cover.of(&splats, seed)));
        }
        if let Some(folder) = &self.modelled {
            subjects.extend(modelled(folder, split)?);
        }
        let lists = [
            (Origin::Generated, self.corpus.entries(split)?),
            (Origin::Native, entries_of(&self.native, split)?),
        ];
        for (origin, entries) in lists {
            for entry in entries.into_iter().filter(Entry::is_acceptable) {
                let splats = self.corpus.splats(&entry)?;
                subjects.push(Subject { origin, name: entry.name, prompt: entry.prompt, splats });
            }
        }
        Ok(subjects)
    }
}

fn smooth(split: Split) -> Vec<Subject> {
    let plain = |prompt: &str| procedural_subject(Origin::Smooth, prompt, |splats, _| splats);
    if split == Split::HeldOut {
        return HELD_OUT_SMOOTH.map(plain).into();
    }
    let noun = |prompt: &str| prompt.rsplit(' ').next().unwrap_or_default().to_owned();
    let held_out = HELD_OUT_SMOOTH.into_iter().chain(HELD_OUT_ROUGH.map(|(prompt, _)| prompt));
    let mut nouns: BTreeSet<String> = held_out.map(noun).collect();
    let things = procedural::prompts().into_iter().filter(|prompt| nouns.insert(noun(prompt)));
    // Every second one gets the texture and the irregular splats of a generator that trains its splats.
    let textured =
        |prompt: &str| procedural_subject(Origin::Smooth, prompt, |splats, seed| detailed(&splats, seed));
    let subject =
        |(number, prompt): (usize, String)| if number % 2 == 0 { plain(&prompt) } else { textured(&prompt) };
    things.step_by(SMOOTH_STEP).enumerate().map(subject).collect()
}

fn procedural_subject(origin: Origin, prompt: &str, finish: impl FnOnce(Splats, u64) -> Splats) -> Subject {
    let seed = seed_of(prompt);
    let splats = finish(procedural::object(prompt, Quality::Intact, seed), seed);
    Subject {
        origin,
        name: format!("{origin:?} {prompt}").to_lowercase().replace(' ', "-"),
        prompt: prompt.to_owned(),
        splats,
    }
}

fn modelled(folder: &Path, split: Split) -> anyhow::Result<Vec<Subject>> {
    let inputs = Inputs::read(Path::new(MODELLED_INPUTS))?;
    let mut subjects = Vec::new();
    for objects::Object { name, splats } in objects::read(folder)? {
        if let Some(prompt) = inputs.prompts.get(&name).filter(|_| inputs.is_in(split, &name)) {
            let (name, prompt) = (format!("modelled-{name}"), prompt.clone());
            subjects.push(Subject { origin: Origin::Modelled, name, prompt, splats });
        }
    }
    Ok(subjects)
}
