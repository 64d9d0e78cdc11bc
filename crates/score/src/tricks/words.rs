//! Finds words in English prompts.

use super::rules::Excuse;

/// Words after which a prompt no longer names its subject, but what that has or where it is. "Of" is none: "a sheet of
/// paper", "a horse made of glass".
const AFTER_SUBJECT: [&str; 22] = [
    "with", "without", "on", "in", "inside", "at", "by", "under", "over", "above", "beside", "behind",
    "near", "next", "for", "holding", "carrying", "wearing", "wielding", "riding", "that", "which",
];

/// The words of a prompt, in lower case. A quotation mark is a word of its own.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Words(pub(super) Vec<String>);

impl Words {
    pub(super) fn of(text: &str) -> Self {
        let spaced = text.to_lowercase().replace(['"', '“', '”', '„', '«', '»'], " \" ");
        let words = spaced.split(|letter: char| !letter.is_alphanumeric() && letter != '"');
        Self(words.filter(|word| !word.is_empty()).map(str::to_owned).collect())
    }

    /// Whether an excuse's words occur where they count.
    pub(super) fn have(&self, excuse: &Excuse) -> bool {
        let end = self.0.iter().skip(1).position(|word| AFTER_SUBJECT.contains(&word.as_str()));
        let subject = &self.0[..end.map_or(self.0.len(), |end| end + 1)];
        places(subject, &excuse.subjects).chain(places(&self.0, &excuse.anywhere)).next().is_some()
    }

    /// Whether the subject is a plural or has a number: "apples in a bowl", "3 dice".
    pub(super) fn are_of_several(&self) -> bool {
        let mut subject = self.0.iter().take_while(|word| !AFTER_SUBJECT.contains(&word.as_str()));
        let is_plural = |word: &String| {
            word.len() > 3 && word.ends_with('s') && !["ss", "us", "is"].iter().any(|end| word.ends_with(end))
        };
        subject.any(|word| is_plural(word) || word.parse::<u8>().is_ok_and(|number| number > 1))
    }

    /// Whether the word at this place is part of one of the phrases.
    pub(super) fn is_in_phrase(&self, place: usize, phrases: &str) -> bool {
        places(&self.0, phrases).any(|found| found.contains(&place))
    }

    /// The text with another word at this place.
    pub(super) fn with(&self, place: usize, other: &str) -> String {
        let mut words: Vec<&str> = self.0.iter().map(String::as_str).collect();
        words[place] = other;
        words.join(" ")
    }
}

impl Excuse {
    /// Whether a short English text has its words where they count.
    pub fn is_named_in(&self, text: &str) -> bool {
        Words::of(text).have(self)
    }
}

/// Where the phrases of a list stand among some words, in the singular or a regular plural.
fn places<'a>(words: &'a [String], phrases: &'a str) -> impl Iterator<Item = std::ops::Range<usize>> + 'a {
    phrases.split(',').flat_map(move |phrase| {
        let phrase: Vec<&str> = phrase.split_whitespace().collect();
        (0..words.len()).filter_map(move |first| {
            let found = words.get(first..first + phrase.len())?;
            let is_same =
                |(word, wanted): (&String, &&str)| matches!(word.strip_prefix(wanted), Some("" | "s" | "es"));
            (!found.is_empty() && found.iter().zip(&phrase).all(is_same))
                .then_some(first..first + phrase.len())
        })
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_subject_excuses_and_what_it_holds_does_not() {
        let excuse = Excuse {
            subjects: "flag, playing card".to_owned(),
            anywhere: "says, \"".to_owned(),
            examples: Vec::new(),
        };
        for text in
            ["A red FLAG on a pole", "flags", "two playing cards", "a mug that says hi", "a mug with “hi”"]
        {
            assert!(Words::of(text).have(&excuse), "{text}");
        }
        for text in ["a knight with a flag", "a flagon", "a card", "playing", "", "with"] {
            assert!(!Words::of(text).have(&excuse), "{text}");
        }
    }

    #[test]
    fn plurals_and_numbers_are_several() {
        for text in ["apples in a bowl", "3 dice", "a row of books"] {
            assert!(Words::of(text).are_of_several(), "{text}");
        }
        for text in ["a bowl with apples", "a glass cactus", "a bus", "1 chair", "a knight's helmet"] {
            assert!(!Words::of(text).are_of_several(), "{text}");
        }
    }
}
