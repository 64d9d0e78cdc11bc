//! What a prompt asks for, as far as it tells whether one object may answer two prompts.

use crate::prompts::words::{ARTICLES, COMMANDS, TRAILING, has};
use crate::state::Prompt;

/// Maximum number of words that are kept of a prompt.
const WORDS_MAX: usize = 8;

/// Words that name no thing: colours, materials, sizes, styles and what stands for any object; and the articles and colours
/// of some other languages, where they may follow the noun.
const FILLERS: &str = "red orange yellow green blue purple violet pink brown black white grey gray golden gold silver beige \
    wooden wood metal metallic steel iron bronze copper brass stone marble plastic leather glass ceramic paper \
    small little tiny big large huge giant tall short long round old new ancient modern dark light bright shiny cute \
    simple detailed realistic stylized cartoon low high poly quality style 3d render asset game \
    one two three some my me please object thing item model toy figure figurine miniature piece pair set slice bunch stack \
    un una une uno um uma el la le les los las il o ein eine der die das de du di del \
    rojo roja azul verde amarillo amarilla blanco blanca negro negra rouge bleu bleue vert verte jaune blanc blanche noir noire \
    rosso rossa blu giallo gialla bianco bianca nero nera vermelho vermelha amarelo amarela branco branca preto preta";

/// Besides prepositions and conjunctions, words after which the main noun has been named.
const AFTER_NOUN: &str = "for to who made holding wearing carrying standing sitting lying covered filled decorated featuring \
    mit aus und avec et con com y e de";

/// Hashes of a prompt's main noun, and then of other words that may name things; 0 where there are no more.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Subject([u32; WORDS_MAX]);

impl Subject {
    pub(super) const BYTES: usize = 4 * WORDS_MAX;

    pub(super) fn of(prompt: &Prompt) -> Self {
        let mut hashes = [0; WORDS_MAX];
        match prompt {
            Prompt::Image { sha256, .. } => hashes[0] = hash(sha256),
            Prompt::Text(text) => {
                let words = words(text);
                let main = main_noun(&words).unwrap_or(text);
                let others = words.iter().map(String::as_str).filter(|word| *word != main && may_name(word));
                for (place, word) in hashes.iter_mut().zip([main].into_iter().chain(others)) {
                    *place = hash(stem(word).as_bytes());
                }
            }
        }
        Self(hashes)
    }

    /// Whether either prompt names what the other asks for. A picture is related only to itself.
    pub(super) fn is_related(&self, other: &Self) -> bool {
        self.0.contains(&other.0[0]) || other.0.contains(&self.0[0])
    }

    pub(super) fn bytes(self) -> impl Iterator<Item = u8> {
        self.0.into_iter().flat_map(u32::to_le_bytes)
    }

    pub(super) fn from_bytes(bytes: &[u8; Self::BYTES]) -> Self {
        Self(std::array::from_fn(|word| u32::from_le_bytes(bytes.as_chunks().0[word])))
    }
}

/// The words in lower case, with a comma for all that ends a phrase. In scripts without spaces each character is a word.
fn words(text: &str) -> Vec<String> {
    let mut spaced = String::new();
    for letter in text.chars() {
        match letter {
            ',' | '.' | ';' | ':' | '(' | '\u{3001}' | '\u{3002}' | '\u{ff0c}' => spaced.push_str(" , "),
            '\u{3040}'..='\u{9fff}' => spaced.extend([' ', letter, ' ']),
            _ if letter.is_alphanumeric() => spaced.extend(letter.to_lowercase()),
            _ => spaced.push(' '),
        }
    }
    spaced.split_whitespace().map(String::from).collect()
}

fn ends_a_phrase(word: &str) -> bool {
    word == "," || has(TRAILING, word) || has(AFTER_NOUN, word)
}

fn may_name(word: &str) -> bool {
    !ends_a_phrase(word) && ![ARTICLES, COMMANDS, FILLERS].iter().any(|list| has(list, word))
}

/// The last word that may name a thing in the first phrase that has one. In a prompt such as "an orange", the last word.
fn main_noun(words: &[String]) -> Option<&str> {
    let mut phrases = words.split(|word| ends_a_phrase(word));
    let named = phrases.find_map(|phrase| phrase.iter().rfind(|word| may_name(word)));
    named.or_else(|| words.iter().rfind(|word| !ends_a_phrase(word))).map(String::as_str)
}

/// What the singular and the plural of most English nouns have in common.
fn stem(word: &str) -> &str {
    let stem = word.trim_end_matches(['s', 'e']);
    let stem = stem.strip_suffix(['i', 'y']).filter(|rest| rest.len() > 3).unwrap_or(stem);
    // "Cane" and "cans" are not one word.
    if stem.len() > 3 || stem.ends_with('x') { stem } else { word.strip_suffix('s').unwrap_or(word) }
}

fn hash(bytes: &[u8]) -> u32 {
    let [a, b, c, d, ..] = *blake3::hash(bytes).as_bytes();
    u32::from_le_bytes([a, b, c, d]).max(1)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn are_related(one: &str, other: &str) -> bool {
        let [one, other] = [one, other].map(|text| Subject::of(&Prompt::Text(text.into())));
        assert_eq!(one.is_related(&other), other.is_related(&one));
        one.is_related(&other)
    }

    #[test]
    fn prompts_for_the_same_thing_are_related() {
        for (one, other) in [
            ("a red car", "a blue car"),
            ("A CAR!", "two sports cars, low poly"),
            ("a 3D model of a teapot", "teapot made of glass"),
            ("a red and white rocket", "rocket with fins"),
            ("strawberries", "a strawberry"),
            ("boxes", "a box"),
            ("a horse", "horses"),
            ("a robot with a hammer", "a hammer"),
            ("an orange", "two oranges"),
            ("ein rotes Auto", "ein blaues Auto"),
            ("un coche rojo", "un coche azul"),
            ("красная машина", "синяя машина"),
            ("红色汽车", "蓝色汽车"),
            ("?!", "?!"),
        ] {
            assert!(are_related(one, other), "{one} / {other}");
        }
    }

    #[test]
    fn a_shared_word_that_is_not_the_thing_relates_nothing() {
        for (one, other) in [
            ("a red car", "a red chair"),
            ("a wooden chair", "a wooden robot"),
            ("a weathered barrel", "a weathered anchor"),
            ("a robot with glowing eyes", "a wolf with glowing eyes"),
            ("a model of a ship", "a model of a house"),
            ("a cat, low poly", "a tank, low poly"),
            ("an orange", "an orange car"),
            ("a cane", "cans"),
            ("un coche rojo", "un sombrero rojo"),
            ("红色汽车", "红色椅子"),
            ("?!", "!!"),
        ] {
            assert!(!are_related(one, other), "{one} / {other}");
        }
    }

    #[test]
    fn a_picture_is_related_only_to_itself() {
        let picture =
            |blob: &str, byte| Subject::of(&Prompt::Image { blob: blob.into(), sha256: [byte; 32] });
        assert!(picture("one", 1).is_related(&picture("other", 1)));
        assert!(!picture("one", 1).is_related(&picture("one", 2)));
    }
}
