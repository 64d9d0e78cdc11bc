//! The things that can be made, by kind. Each file lists its things and says what parts they have.
//!
//! Things are about 1 high, stand upright with their front towards +Z, or, if they are long, lie along the X axis with
//! their front towards +X.

mod animals;
mod buildings;
mod food;
mod fruit;
mod furniture;
mod household;
mod plants;
mod tools;
mod toys;
mod vehicles;

use super::look::Look;
use super::part::Part;

/// A thing that can be made.
#[derive(Debug)]
pub(super) struct Thing {
    /// Its names in the singular, the usual one first, separated by commas.
    names: &'static str,
    /// Prompts that ask for it in fitting colours and materials, separated by commas. `*` is its usual name.
    prompts: &'static str,
    pub(super) make: fn(&Look) -> Vec<Part>,
}

const KINDS: [&[Thing]; 10] = [
    toys::THINGS,
    food::THINGS,
    fruit::THINGS,
    furniture::THINGS,
    household::THINGS,
    tools::THINGS,
    vehicles::THINGS,
    plants::THINGS,
    buildings::THINGS,
    animals::THINGS,
];

const fn thing(names: &'static str, prompts: &'static str, make: fn(&Look) -> Vec<Part>) -> Thing {
    Thing { names, prompts, make }
}

impl Thing {
    pub(super) fn name(&self) -> &'static str {
        self.names.split(", ").next().unwrap_or_default()
    }
}

fn all() -> impl Iterator<Item = &'static Thing> {
    KINDS.into_iter().flatten()
}

pub(super) fn prompts() -> impl Iterator<Item = String> {
    all().flat_map(|thing| thing.prompts.split(", ").map(|prompt| prompt.replace('*', thing.name())))
}

/// The thing whose name ends a phrase; "fire truck" goes before "truck".
pub(super) fn named(phrase: &[&str]) -> Option<&'static Thing> {
    (0..phrase.len()).find_map(|from| {
        let words = phrase[from..].join(" ");
        all().find(|thing| thing.names.split(", ").any(|name| is_one_or_many(name, &words)))
    })
}

/// Whether the words are a name in the singular or in the plural.
fn is_one_or_many(name: &str, words: &str) -> bool {
    if name == words {
        return true;
    }
    let is_with = |ending: &str, plural: &str| {
        name.strip_suffix(ending).is_some_and(|stem| words.strip_prefix(stem) == Some(plural))
    };
    is_with("", "s")
        || is_with("", "es")
        || is_with("y", "ies")
        || is_with("f", "ves")
        || is_with("fe", "ves")
        || is_with("man", "men")
}
