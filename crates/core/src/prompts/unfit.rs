//! What language models write that passes the original's filters and still is no new prompt.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::rules::PromptRules;
use super::seen::Seen;
use super::words::{ARTICLES, COLOURS, CONVERSATION, OPENERS, TALK, TRAILING, VAGUE, has};

/// Why a clean line is not used.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, thiserror::Error)]
#[serde(rename_all = "snake_case")]
pub enum Unfit {
    /// It asks something, or speaks to somebody.
    #[error("a question or talk")]
    Talk,
    /// It has no word for an object, or not the one that its writer meant.
    #[error("does not name its object")]
    NoObject,
    /// It differs from an earlier prompt only in colours, in the order of its words, or in one of many words.
    #[error("nearly the same as another")]
    NearDuplicate,
}

impl Unfit {
    /// Every reason.
    pub const ALL: &[Self] = &[Self::Talk, Self::NoObject, Self::NearDuplicate];

    /// What is wrong with a line by itself. `object` is what its writer says that it describes.
    pub fn of(line: &str, object: Option<&str>) -> Option<Self> {
        let all: Vec<String> = words(line).collect();
        let is_talk = line.contains('?')
            || line.trim_end().ends_with(':')
            || all.first().is_some_and(|first| has(OPENERS, first))
            || all.iter().any(|word| has(CONVERSATION, word));
        if is_talk {
            return Some(Self::Talk);
        }
        let named = stems(line);
        let names_it = object.map_or(!named.is_empty(), |object| {
            // Colours count here: an orange is an object.
            let mut meant = words(object).filter(|word| !is_filler(word));
            meant.any(|meant| all.iter().any(|word| stem(word).ends_with(stem(&meant))))
        });
        (!names_it).then_some(Self::NoObject)
    }
}

/// Remembers what prompts are about, to recognise near-duplicates.
#[derive(Clone, Debug)]
pub struct Similar(Seen);

impl Similar {
    /// Remembers the last `keys_max` sets of words. A long prompt has one for each of its words.
    pub const fn new(keys_max: usize) -> Self {
        Self(Seen::new(keys_max))
    }

    /// Adds a prompt unless it is near an earlier one. Returns whether it was added.
    pub fn insert(&mut self, prompt: &str, rules: &PromptRules) -> bool {
        let stems: Vec<String> = stems(prompt).into_iter().collect();
        let mut sets = vec![stems.join(" ")];
        if stems.len() > rules.near_words_min {
            // Two prompts that differ in one word are equal once that is left out.
            sets.extend((0..stems.len()).map(|out| [&stems[..out], &stems[out + 1..]].concat().join(" ")));
        }
        let is_new = !sets.iter().any(|set| self.0.contains(set));
        if is_new {
            for set in &sets {
                self.0.insert(set);
            }
        }
        is_new
    }
}

fn words(text: &str) -> impl Iterator<Item = String> {
    text.split(|letter: char| !letter.is_alphabetic() && letter != '-')
        .filter(|word| !word.is_empty())
        .map(str::to_lowercase)
}

/// The words that say what a prompt is about.
fn stems(text: &str) -> BTreeSet<String> {
    words(text)
        .filter(|word| !is_filler(word) && !has(COLOURS, word))
        .map(|word| stem(&word).into())
        .collect()
}

fn is_filler(word: &str) -> bool {
    word.len() < 2 || [ARTICLES, TALK, TRAILING, VAGUE].iter().any(|list| has(list, word))
}

/// What singular and plural have in common, for most English nouns.
fn stem(word: &str) -> &str {
    let mut stems = ["ies", "es", "s", "e", "y"].into_iter().filter_map(|ending| word.strip_suffix(ending));
    stems.find(|stem| stem.len() > 2).unwrap_or(word)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn talk_and_lines_without_their_object_are_unfit() {
        for (line, object, expected) in [
            ("A box, and what is inside of it?", Some("box"), Some(Unfit::Talk)),
            ("Please tell the make of the car first.", Some("car"), Some(Unfit::Talk)),
            ("what it is made", Some("cup"), Some(Unfit::Talk)),
            ("Twenty rusty robots for a game:", None, Some(Unfit::Talk)),
            ("Made of oak, with two brass hinges.", Some("chest"), Some(Unfit::NoObject)),
            ("a red object with blue details", None, Some(Unfit::NoObject)),
            ("Two cherries on one stem.", Some("cherry"), None),
            ("An orange that is half peeled.", Some("orange"), None),
            ("A deep armchair of worn leather.", Some("easy chair"), None),
            ("A steel I-beam with six bolts.", None, None),
        ] {
            assert_eq!(Unfit::of(line, object), expected, "{line}");
        }
    }

    #[test]
    fn colours_order_plurals_and_one_word_of_many_make_nothing_new() {
        let mut similar = Similar::new(100);
        for (prompt, is_new) in [
            ("blue robot with green head and black body", true),
            ("red robots with white bodies and yellow heads", false),
            ("blue beetle with green head and black body", true),
            ("old oak chest with heavy brass hinges", true),
            ("old oak chest with heavy iron hinges", false),
            ("oak chest with heavy brass hinges", false),
            ("oak door with heavy brass hinges", true),
        ] {
            assert_eq!(similar.insert(prompt, &PromptRules::default()), is_new, "{prompt}");
        }
    }
}
