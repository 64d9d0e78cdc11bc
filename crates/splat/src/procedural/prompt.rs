//! Reads a prompt: which thing it asks for, and how that should look.

use super::look::Look;
use super::things::Thing;
use super::{paint, things};

/// Words after which the main noun has been named.
const AFTER_NOUN: &str = ", with without on in under over at by near next beside behind for from to of and or \
    that which who whose standing sitting lying holding wearing carrying flying made painted covered filled decorated \
    featuring against inside";
/// Of these, words after which more colours and materials of the thing itself may follow.
const STILL_ITSELF: &str = "of in made painted covered and ,";
/// In "a slice of pizza", the noun follows.
const MEASURES: &str = "piece slice pair bunch loaf set stack scoop wedge couple";
/// In "a toy of a car" and "a car toy", these words do not matter.
const COPIES: &str = "toy figurine figure model miniature";
const ARTICLES: &str = "a an the one two three some my";

fn is_in(list: &str, word: &str) -> bool {
    list.split_whitespace().any(|known| known == word)
}

/// The words of a prompt in lower case; of the punctuation only commas remain, in place of all that ends a phrase.
pub(super) fn words(prompt: &str) -> Vec<String> {
    let mut words = vec![String::new()];
    for letter in prompt.chars() {
        if letter.is_alphanumeric() {
            words.last_mut().expect("there is always a word").extend(letter.to_lowercase());
        } else if matches!(letter, ',' | '.' | ';' | ':' | '!' | '?' | '(' | ')') {
            words.extend([",".to_owned(), String::new()]);
        } else {
            words.push(String::new());
        }
    }
    words.retain(|word| !word.is_empty());
    while words.last().is_some_and(|word| word == ",") {
        words.pop();
    }
    words
}

/// The thing that the words ask for, if it can be made: their main noun must name it, not any other word.
pub(super) fn thing(words: &[String]) -> Option<&'static Thing> {
    let mut phrase: Vec<&str> = Vec::new();
    for word in words {
        let says_nothing = |word: &&str| is_in(ARTICLES, word) || paint::word(word).is_some();
        if is_in(AFTER_NOUN, word) {
            if phrase.iter().any(|word| !says_nothing(word) && !is_in(MEASURES, word) && !is_in(COPIES, word))
            {
                break;
            }
            phrase.clear();
        } else {
            phrase.push(word);
        }
    }
    while phrase.len() > 1 {
        if let Some(thing) = things::named(&phrase) {
            return Some(thing);
        }
        // Colours and materials may follow their noun.
        let last = phrase.pop()?;
        if paint::word(last).is_none() && !is_in(COPIES, last) {
            return None;
        }
    }
    things::named(&phrase)
}

/// The colours and materials that the words give to the thing itself, and to what comes with it.
pub(super) fn look(words: &[String]) -> Look {
    let mut look = Look::default();
    let (mut is_accent, mut is_itself) = (false, true);
    for word in words {
        if is_in(AFTER_NOUN, word) {
            is_itself = is_itself && is_in(STILL_ITSELF, word);
            is_accent = !is_itself || (word == "and" && look.is_given());
        } else if let Some(word) = paint::word(word) {
            look.note(word, is_accent);
        }
    }
    look
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_known(prompt: &str) -> bool {
        thing(&words(prompt)).is_some()
    }

    #[test]
    fn the_main_noun_counts() {
        for prompt in [
            "a blue-skinned fairy",
            "a dog with a ball",
            "a picture of a car park attendant",
            "a car park",
            "a robot dog",
            "a man on a chair",
            "a chair cover",
            "a red and blue parrot",
            "a fairy, a car and a house",
            "red",
            "a wooden",
            "",
        ] {
            assert!(!is_known(prompt), "{prompt}");
        }
    }

    #[test]
    fn names_are_found_in_many_forms() {
        for (prompt, usual) in [
            ("a robot", "robot"),
            ("robots", "robot"),
            ("two wooden chairs", "chair"),
            ("A GOLDEN TROPHY!", "trophy"),
            ("some strawberries", "strawberry"),
            ("snowmen", "snowman"),
            ("a red, wooden robot", "robot"),
            ("a red and white rocket", "rocket"),
            ("a robot with a hammer", "robot"),
            ("a robot holding a flower", "robot"),
            ("a slice of pizza", "pizza"),
            ("a pair of cherries", "cherry"),
            ("a car toy", "car"),
            ("a toy of a car", "car"),
            ("a vase made of glass", "vase"),
            ("a big shiny fire truck", "fire truck"),
            ("a teapot, blue", "teapot"),
            ("a lamp-post", "street lamp"),
        ] {
            let found = thing(&words(prompt)).map(Thing::name);
            assert_eq!(found, Some(usual), "{prompt}");
        }
    }

    #[test]
    fn colours_belong_to_the_thing_or_to_what_comes_with_it() {
        let colors = |prompt: &str| {
            let look = look(&words(prompt));
            [look.main.color, look.accent.color]
        };
        let (red, white) = (Some(paint::RED), Some(paint::WHITE));
        assert_eq!(colors("a red robot"), [red, None]);
        assert_eq!(colors("a red and white rocket"), [red, white]);
        assert_eq!(colors("a snowman with a red scarf"), [None, red]);
        assert_eq!(colors("a white chair with a red cushion"), [white, red]);
        assert_eq!(colors("a teapot, red"), [red, None]);
        assert_eq!(colors("a chair painted white"), [white, None]);
    }
}
