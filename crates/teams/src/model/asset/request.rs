//! What a row asks a generator for, and which tasks fulfil that request (rule 3 of `docs/design/lists.md`).

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use sn17_core::ss58;
use sn17_core::state::TaskState;
use sn17_wire::client::chosen_seed_of;

use crate::model::file_name::folded;
use crate::model::id::{Fingerprint, hex_hash};
use crate::model::task::TaskWithMetadata;

/// The seed, generators and options that a row, a flag or a task asks for. What is not asked for matches anything.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct GeneratorSettings {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub seed: Option<i64>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub generators: Vec<String>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub options: BTreeMap<String, Value>,
}

/// What a row asks for.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Request {
    /// The hash of the prompt or the image.
    pub content: String,
    /// The asset's own settings, which take precedence over the flags.
    pub own: GeneratorSettings,
    /// The settings for all rows of a list.
    pub flags: GeneratorSettings,
}

impl GeneratorSettings {
    pub fn of_task(task: &TaskWithMetadata) -> Self {
        Self {
            seed: task.item.seed.map(i64::from),
            generators: task.metadata.requested_miners().iter().map(|miner| miner.name.clone()).collect(),
            options: task.metadata.inputs.options.clone(),
        }
    }

    /// These settings, completed with `defaults`.
    #[must_use]
    pub fn or(&self, defaults: &Self) -> Self {
        let generators = if self.generators.is_empty() { &defaults.generators } else { &self.generators };
        Self {
            seed: self.seed.or(defaults.seed),
            generators: generators.clone(),
            options: defaults.options.clone().into_iter().chain(self.options.clone()).collect(),
        }
    }

    pub(crate) fn are_fulfilled_by(&self, used: &Self) -> bool {
        self.chosen_seed().is_none_or(|seed| used.chosen_seed() == Some(seed))
            && (self.generators.is_empty() || self.generator_names() == used.generator_names())
            && self.options.iter().all(|(name, value)| used.options.get(name) == Some(value))
    }

    /// Whether one of these generators has made the best result, and each has made a result. `makers` are as in [`makers_of`].
    pub(crate) fn names_makers(&self, makers: &[String]) -> bool {
        let asked = self.generator_names();
        let makers = Vec::from_iter(makers.iter().map(|name| folded(name.trim())));
        makers.first().is_some_and(|best| asked.contains(best))
            && asked.iter().all(|name| makers.contains(name))
    }

    pub(crate) fn names_exactly(&self, generators: &[String]) -> bool {
        self.generator_names()
            == Self { generators: generators.to_vec(), ..Self::default() }.generator_names()
    }

    #[must_use]
    fn without_generators(&self) -> Self {
        Self { generators: Vec::new(), ..self.clone() }
    }

    /// Unlike [`Self::are_fulfilled_by`], also recognises a generator that is named by its address, or has made the object.
    pub fn are_fulfilled_by_task(&self, task: &TaskWithMetadata) -> bool {
        let mut asked = self.clone();
        for name in &mut asked.generators {
            let mut miners = task.metadata.requested_miners().iter().chain(&task.metadata.makers);
            if let Some(miner) = miners.find(|miner| ss58::encode(&miner.hotkey) == *name) {
                name.clone_from(&miner.name);
            }
        }
        if !asked.generators.is_empty() && asked.names_makers(&makers_of(task)) {
            asked.generators.clear();
        }
        asked.are_fulfilled_by(&Self::of_task(task))
    }

    /// The settings' part of a [`Fingerprint`].
    pub fn hash(&self) -> String {
        let seed = self.chosen_seed();
        let generators = self.generator_names();
        if seed.is_none() && generators.is_empty() && self.options.is_empty() {
            return String::new();
        }
        hex_hash(&[json!([seed, generators, self.options]).to_string().as_bytes()])
    }

    /// The same for any order and case of the names.
    pub(crate) fn generator_names(&self) -> Vec<String> {
        let mut names: Vec<String> = self.generators.iter().map(|name| folded(name.trim())).collect();
        names.sort();
        names.dedup();
        names
    }

    /// The seed that a generator gets. `None` for -1, which asks for a random seed.
    pub(crate) fn chosen_seed(&self) -> Option<u32> {
        chosen_seed_of(&self.seed?.into()).ok().flatten()
    }
}

impl Request {
    pub fn settings(&self) -> GeneratorSettings {
        self.own.or(&self.flags)
    }

    #[must_use]
    pub(crate) fn without_flags(&self) -> Self {
        Self { flags: GeneratorSettings::default(), ..self.clone() }
    }

    #[must_use]
    pub(crate) fn without_generators(&self) -> Self {
        Self {
            content: self.content.clone(),
            own: self.own.without_generators(),
            flags: self.flags.without_generators(),
        }
    }

    pub fn fingerprint(&self) -> Fingerprint {
        Fingerprint { content: self.content.clone(), settings: self.own.hash() }
    }
}

/// The names of the generators that have a result in an ended task, the best result's generator first.
pub(crate) fn makers_of(task: &TaskWithMetadata) -> Vec<String> {
    if task.item.state == TaskState::Open {
        return Vec::new();
    }
    let best = task.item.best().map(|best| best.hotkey);
    let mut makers = Vec::from_iter(&task.metadata.makers);
    makers.retain(|maker| task.item.results.iter().any(|result| result.hotkey == maker.hotkey));
    makers.sort_by_key(|maker| Some(maker.hotkey) != best);
    makers.into_iter().map(|maker| maker.name.clone()).collect()
}
