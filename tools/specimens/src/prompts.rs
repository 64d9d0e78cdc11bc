//! Texts as people write them.

use std::collections::BTreeMap;

use crate::random::Random;

/// The network's default limit for a text.
const CHARS_MAX: usize = 384;

/// The kinds of pattern that add nothing to their subject which an object would have to show.
pub const TEXT_KINDS: [&str; 6] = ["parts", "backgrounds", "negations", "names", "style", "long"];

/// A third of all inputs is held out: nothing is trained on it, and no limit is chosen by it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Split {
    Training,
    HeldOut,
}

impl Split {
    /// This split's share of a list.
    pub fn of<T>(self, list: impl IntoIterator<Item = T>) -> Vec<T> {
        let numbered = list.into_iter().enumerate();
        numbered
            .filter(|(number, _)| (number % 3 == 2) == (self == Self::HeldOut))
            .map(|(_, item)| item)
            .collect()
    }
}

/// Lists of patterns and words, by name.
#[derive(Clone, Debug)]
pub struct Patterns<'a>(BTreeMap<&'a str, Vec<&'a str>>);

impl<'a> Patterns<'a> {
    pub fn new(split: Split) -> Self {
        let patterns = lists(include_str!("prompts/patterns.txt")).map(|(name, list)| (name, split.of(list)));
        Self(patterns.chain(lists(include_str!("prompts/words.txt"))).collect())
    }

    /// The same patterns around one subject, such as "a red robot". Other things get none of its colours.
    #[must_use]
    pub fn about(mut self, subject: &'a str) -> Self {
        let bare = subject.strip_prefix("a ").or_else(|| subject.strip_prefix("an ")).unwrap_or(subject);
        self.0.extend([("a thing", vec![subject]), ("thing", vec![bare])]);
        self.0.entry("colour").or_default().retain(|colour| !subject.contains(colour));
        self
    }

    /// The entries of a list.
    pub fn list(&self, name: &str) -> &[&'a str] {
        &self.0[name]
    }

    /// Draws from a list, such as one of [`TEXT_KINDS`]. It tries again if the text is too long for a network.
    pub fn draw(&self, list: &str, seed: u64) -> String {
        let mut random = Random::new(seed, list);
        let mut draw = || typed(self.expand(random.pick(&self.0[list]), &mut random), &mut random);
        let fitting =
            std::iter::repeat_with(&mut draw).take(20).find(|text| text.chars().count() <= CHARS_MAX);
        fitting.unwrap_or_else(draw)
    }

    /// Leaves `{a}`, which depends on the next word.
    fn expand(&self, pattern: &str, random: &mut Random) -> String {
        let mut pieces = pattern.split('{');
        let mut text = pieces.next().unwrap_or_default().to_owned();
        for (name, rest) in pieces.filter_map(|piece| piece.split_once('}')) {
            text +=
                &if name == "a" { "{a}".to_owned() } else { self.expand(random.pick(&self.0[name]), random) };
            text += rest;
        }
        text
    }
}

fn lists(file: &str) -> impl Iterator<Item = (&str, Vec<&str>)> {
    let sections = file.split("\n[").filter_map(|section| section.split_once("]\n"));
    sections.map(|(name, lines)| (name, lines.trim().lines().flat_map(|line| line.split(" | ")).collect()))
}

/// Chooses articles and capitals.
fn typed(mut text: String, random: &mut Random) -> String {
    while let Some(at) = text.find("{a} ") {
        let article = if text[at + 4..].starts_with(['a', 'e', 'i', 'o', 'u']) { "an" } else { "a" };
        text.replace_range(at..at + 3, article);
    }
    let capitalised = |text: &str, after: &str| -> String {
        let parts = text.split_inclusive(after).map(|part| match part.split_at_checked(1) {
            Some((first, rest)) => first.to_ascii_uppercase() + rest,
            None => part.to_owned(),
        });
        parts.collect()
    };
    match random.count(0, 19) {
        0 => capitalised(&text, " "),
        1..=6 => text.to_lowercase(),
        7..=13 => capitalised(&text, ". "),
        _ => text,
    }
}
