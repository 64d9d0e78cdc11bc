//! Which tasks a search finds.

use unicode_normalization::UnicodeNormalization as _;

use super::entry::{Entry, Progress};
use super::labels::is_same_tag;
use crate::choices::can_be_chosen;
use crate::state::{Prompt, Task};
use crate::{Hotkey, UnixMs};

/// A task is found if it meets every condition.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Filter {
    /// [Folded](fold) words. Each may be a part of a word, since Chinese, Japanese and Thai have no spaces.
    pub words: Vec<String>,
    /// Whole tags.
    pub tags: Vec<String>,
    /// A miner that has or had the task.
    pub miner: Option<MinerFilter>,
    /// Its status.
    pub progress: Option<Progress>,
    /// It has results to choose from, and somebody has chosen, or nobody.
    pub is_decided: Option<bool>,
    /// It was accepted then or later.
    pub since: Option<UnixMs>,
    /// It was accepted earlier.
    pub before: Option<UnixMs>,
}

/// A miner as a client has named it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MinerFilter {
    /// A name of today or of the past, or an address.
    pub name: String,
    /// The miner that it stands for today, if any.
    pub hotkey: Option<Hotkey>,
}

impl Filter {
    /// Whether it finds a task whose state is that of the present.
    pub fn finds(&self, task: &Task, entry: &Entry) -> bool {
        let is_in_period = self.since.is_none_or(|since| since <= task.created)
            && self.before.is_none_or(|before| task.created < before);
        let has_status = self.progress.is_none_or(|progress| progress == Progress::of(task));
        let has_miner = self.miner.as_ref().is_none_or(|miner| miner.has_had(task, entry));
        let has_words = self.words.is_empty() || self.has_words_in(&entry.searchable_text(&task.prompt));
        let is_decided_as_asked = can_be_chosen(task) && self.has_decision_in(entry);
        let has_decision = self.is_decided.is_none() || is_decided_as_asked;
        is_in_period && has_status && has_miner && has_words && has_decision && self.has_tags_in(entry)
    }

    /// Whether the task of an entry in the library is worth reading.
    pub fn may_find(&self, entry: &Entry) -> bool {
        self.has_words_in(&entry.words) && self.has_tags_in(entry) && self.has_decision_in(entry)
    }

    fn has_decision_in(&self, entry: &Entry) -> bool {
        self.is_decided.is_none_or(|is_decided| is_decided == entry.choices.is_some())
    }

    fn has_words_in(&self, folded: &str) -> bool {
        self.words.iter().all(|word| folded.contains(word.as_str()))
    }

    fn has_tags_in(&self, entry: &Entry) -> bool {
        self.tags.iter().all(|wanted| entry.labels.tags.iter().any(|tag| is_same_tag(tag, wanted)))
    }
}

impl MinerFilter {
    fn has_had(&self, task: &Task, entry: &Entry) -> bool {
        let had_that_name = entry.makers.iter().any(|maker| maker.name == self.name);
        had_that_name || self.hotkey.is_some_and(|hotkey| task.has_holder(&hotkey))
    }
}

impl Entry {
    /// Brings its words up to date after a change of its labels or its shelving.
    pub fn index(&mut self, prompt: &Prompt) {
        if self.expires().is_none() {
            self.words = self.searchable_text(prompt);
        }
    }

    fn searchable_text(&self, prompt: &Prompt) -> String {
        let mut texts: Vec<&str> = Vec::new();
        if let Prompt::Text(text) = prompt {
            texts.push(text);
        }
        texts.extend(self.labels.name.as_deref());
        texts.extend(self.labels.tags.iter().map(String::as_str));
        texts.extend(self.asker.as_ref().map(|asker| asker.owner.as_str()));
        fold(&texts.join(" "))
    }
}

/// A text without the differences that people do not type into a search: case, width, accents, optional vowel marks and ASCII
/// punctuation. The result needs no escaping in JSON, so a store can look for it in a record as that is stored.
pub fn fold(text: &str) -> String {
    let mut folded = String::with_capacity(text.len());
    for letter in text.nfkd().flat_map(char::to_lowercase) {
        match letter {
            // The accents of Latin, Greek and Cyrillic, and the vowel marks of Hebrew and Arabic. In other scripts a mark makes
            // another letter.
            '\u{300}'..='\u{36f}' | '\u{5b0}'..='\u{5bd}' | '\u{5c1}' | '\u{5c2}' | '\u{64b}'..='\u{655}' => {
            }
            'ß' => folded.push_str("ss"),
            'ς' => folded.push('σ'),
            'ı' => folded.push('i'),
            // Phones type the curly quotes.
            '\u{2018}'..='\u{201f}' => folded.push(' '),
            _ if letter.is_ascii_punctuation() || letter.is_control() => folded.push(' '),
            _ => folded.push(letter),
        }
    }
    folded.nfc().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_are_found_in_any_script() {
        for (text, typed, is_found) in [
            ("Grüner Gießkrug", "GIESSKRUG", true),
            ("café", "cafe", true),
            ("Зелёный стул", "зеленый", true),
            ("ΘΡΟΝΟΣ", "θρόνος", true),
            ("KIRMIZI İskemle", "kırmızı iskemle", true),
            ("一把绿色的椅子", "椅子", true),
            ("ｿﾌｧｰ", "ソファー", true),
            ("كُرْسِيّ", "كرسي", true),
            ("a pirate's chest", "pirate’s", true),
            ("green_chair", "green-chair", true),
            ("バス", "ハス", false),
            ("책상", "채", false),
        ] {
            assert_eq!(fold(text).contains(&fold(typed)), is_found, "{typed} in {text}");
        }
    }

    #[test]
    fn folded_text_stands_in_json_as_it_is() {
        let folded = fold(&('\0'..='\u{ffff}').collect::<String>());
        assert!(!folded.contains(|letter| matches!(letter, '"' | '\\' | ..' ')), "JSON would escape it");
    }
}
