//! The objects that the miners submit, and the prompts that ask for them.

use std::collections::BTreeMap;
use std::path::Path;
use std::{env, fmt, fs};

use anyhow::{Context as _, ensure};
use serde::Deserialize;
use sn17_splat::procedural::{Quality, object};
use sn17_splat::{Limits, Splats};

const BUILT_IN: [&str; 5] = ["a red robot", "a blue teapot", "a wooden chair", "a green apple", "a red car"];
/// A real network rarely repeats a prompt, so most prompts must miss the scorer's cache of embeddings.
const STYLES: [&str; 6] = ["stylized", "cartoon", "simple", "cute", "hand-painted", "smooth"];
const SETTINGS: [&str; 8] =
    ["fantasy", "farming", "racing", "puzzle", "mobile", "strategy", "cooking", "horror"];

/// Objects by the text that describes them.
#[derive(Debug)]
pub(super) struct Objects(BTreeMap<String, Splats>);

impl Objects {
    /// Reads the file that `SN17_BENCH_OBJECTS` names, such as `{"prompts": {"axe": "a battle axe"}}`, and each `NAME.spz` in the
    /// folder `objects` beside that file. Without the variable, uses built-in objects.
    pub(super) fn load() -> anyhow::Result<Self> {
        let Some(list) = env::var_os("SN17_BENCH_OBJECTS") else {
            return Ok(Self(BUILT_IN.map(|text| (text.to_owned(), object(text, Quality::Intact, 1))).into()));
        };
        Self::read(list.as_ref()).with_context(|| format!("cannot read the objects of {}", list.display()))
    }

    fn read(list: &Path) -> anyhow::Result<Self> {
        #[derive(Deserialize)]
        struct List {
            prompts: BTreeMap<String, String>,
        }
        let List { prompts } = serde_json::from_slice(&fs::read(list)?)?;
        let mut objects = BTreeMap::new();
        for (name, text) in prompts {
            let file = list.with_file_name("objects").join(format!("{name}.spz"));
            if file.exists() {
                objects.insert(text, sn17_splat::decode(&fs::read(file)?, &Limits::default())?);
            }
        }
        ensure!(!objects.is_empty(), "the folder `objects` has none of the listed files");
        Ok(Self(objects))
    }

    /// Consecutive prompts ask for different objects.
    pub(super) fn prompts(&self) -> Vec<String> {
        let mut prompts = Vec::new();
        for style in STYLES {
            for setting in SETTINGS {
                prompts.extend(self.0.keys().map(|text| format!("{text}, {style}, for a {setting} game")));
            }
        }
        prompts
    }

    /// The SPZ file that a miner submits. Miners squash the object differently, because a duel of two copies is never judged.
    pub(super) fn result(&self, prompt: &str, miner: u8) -> anyhow::Result<Vec<u8>> {
        let found = self.0.iter().find(|(text, _)| prompt.starts_with(&format!("{text}, ")));
        let mut splats = found.with_context(|| format!("no object matches `{prompt}`"))?.1.clone();
        let height = 1.0 - 0.018 * f32::from(miner % 17);
        for position in &mut splats.positions {
            position[1] *= height;
        }
        Ok(sn17_import::encode_for_network(&splats)?)
    }
}

impl fmt::Display for Objects {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let splats: usize = self.0.values().map(Splats::len).sum();
        write!(formatter, "{} objects with a mean of {} splats", self.0.len(), splats / self.0.len())
    }
}
