//! Splits a text into phrases, at punctuation and function words. Which of them names the subject is left to the models.

use std::ops::Range;

use serde::{Deserialize, Serialize};

pub(super) const ENDS_OF_SENTENCES: &str = ".!?;\n。！？；…";
const ENDS_OF_CLAUSES: &str = ",()[]{}|#–—，、（）،";
pub(super) const COLONS: &str = ":=：";
const QUOTES: &str = "“”„«»「」";
/// Chinese and Japanese have no spaces, but these particles end a modifier.
const PARTICLES: [char; 2] = ['的', 'の'];

/// Function words by their effect on what follows, separated by spaces.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Grammar {
    pub indefinite: String,
    pub definite: String,
    pub possessive: String,
    pub having: String,
    pub placing: String,
    pub negating: String,
    /// They continue the link of the phrase before.
    pub joining: String,
    /// Pronouns, auxiliaries and verbs of asking, which end a link.
    pub neutral: String,
    /// They are the last word of their clause.
    pub closing: String,
    /// A phrase that ends with one of these, or with a closing word, speaks of the picture and not of the subject.
    pub staging: String,
}

/// How a phrase depends on what stands before it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Link {
    #[default]
    Free,
    /// After a colon.
    Labelled,
    /// A part, or something that is held.
    Had,
    /// A place, a purpose or an origin.
    Placed,
    Negated,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Article {
    #[default]
    None,
    Indefinite,
    Definite,
    Possessive,
}

/// A run of words without a function word. Ranges are bytes of the text.
#[derive(Clone, Debug, Default)]
pub struct Phrase {
    /// With its article, if that is an indefinite one.
    pub span: Range<usize>,
    /// Without the article; never empty.
    pub words: Vec<Range<usize>>,
    pub article: Article,
    pub link: Link,
    /// The number of its clause.
    pub clause: usize,
}

impl Grammar {
    /// A comma or "and" after a word that `is_colour` does not end a phrase: "a red, shiny apple".
    pub fn phrases(&self, text: &str, is_colour: impl Fn(&str) -> bool) -> Vec<Phrase> {
        let (mut phrases, mut next, mut is_open) = (Vec::<Phrase>::new(), Phrase::default(), false);
        let (spans, mut end) = (words(text), 0);
        let lower = |at: usize| {
            spans.get(at).map(|span| text[span.clone()].to_lowercase().replace('’', "'")).unwrap_or_default()
        };
        for (at, span) in spans.iter().enumerate() {
            let (word, before, gap) = (lower(at), lower(at.wrapping_sub(1)), &text[end..span.start]);
            end = span.end;
            let has = |signs: &str| gap.contains(|sign| signs.contains(sign));
            let goes_on = is_open
                && is_colour(&before)
                && before != "orange"
                && (at == 1 || next.article == Article::Indefinite);
            let ends_clause = (has(ENDS_OF_CLAUSES) || gap.contains(" -") || gap.contains(" /")) && !goes_on;
            if has(ENDS_OF_SENTENCES) || ends_clause || has(COLONS) {
                let link = match has(COLONS) {
                    true if next.link == Link::Negated && self.article(&word).is_none() => Link::Negated,
                    true => Link::Labelled,
                    false => Link::Free,
                };
                (next, is_open) = (Phrase { link, clause: next.clause + 1, ..Phrase::default() }, false);
            }
            // "jack-in-the-box", "black and white", "slice of pizza", "a can".
            let is_plain_next =
                self.article(&lower(at + 1)).is_none() && self.link(&lower(at + 1), Link::Free).is_none();
            let is_inner = gap == "-"
                || text[end..].starts_with('-')
                || (word == "and" && is_open && is_colour(&before) && is_colour(&lower(at + 1)))
                || (word == "of" && is_open && is_plain_next)
                || (word == "can"
                    && (is_open || next.article != Article::None)
                    && !listed(&self.neutral, &lower(at + 1)));
            if let Some(article) = self.article(&word).filter(|_| !is_inner) {
                next.link = match next.link {
                    _ if ["just", "only"].contains(&&*before) => Link::Free,
                    // After a verb: "on the hill stands a tower", "a shield bearing an emblem".
                    Link::Placed if is_open => Link::Free,
                    Link::Free if is_open && next.article != Article::None && before.ends_with("ing") => {
                        Link::Had
                    }
                    Link::Free | Link::Labelled | Link::Had | Link::Placed | Link::Negated => next.link,
                };
                (next.article, next.span.start, is_open) = (article, span.start, false);
            } else if let Some(link) = self.link(&word, next.link).filter(|_| !is_inner) {
                let link =
                    if ["but", "so"].contains(&&*word) && before != "anything" { Link::Free } else { link };
                (next.link, next.article, is_open) = (link, Article::None, false);
            } else if let Some(open) = phrases.last_mut().filter(|_| is_open) {
                open.words.push(span.clone());
                open.span.end = end;
            } else {
                let start = if next.article == Article::Indefinite { next.span.start } else { span.start };
                phrases.push(Phrase { span: start..end, words: vec![span.clone()], ..next });
                is_open = true;
            }
            // Tags without commas: "white background blue shoe".
            if listed(&self.closing, &word) {
                (next, is_open) = (Phrase { clause: next.clause + 1, ..Phrase::default() }, false);
            }
        }
        phrases
    }

    pub(super) fn is_staging(&self, word: &str) -> bool {
        [&self.staging, &self.closing].iter().any(|list| listed(list, &word.to_lowercase()))
    }

    fn article(&self, word: &str) -> Option<Article> {
        let lists = [
            (&self.indefinite, Article::Indefinite),
            (&self.definite, Article::Definite),
            (&self.possessive, Article::Possessive),
        ];
        lists.into_iter().find_map(|(list, article)| listed(list, word).then_some(article))
    }

    /// The link after a function word. A negation lasts to the end of its clause.
    fn link(&self, word: &str, before: Link) -> Option<Link> {
        let lists = [
            (&self.negating, Link::Negated),
            (&self.having, Link::Had),
            (&self.placing, Link::Placed),
            (&self.joining, before),
            (&self.neutral, Link::Free),
        ];
        let link = lists.into_iter().find_map(|(list, link)| listed(list, word).then_some(link))?;
        Some(if before == Link::Negated { before } else { link })
    }
}

pub(super) fn listed(list: &str, word: &str) -> bool {
    list.split_whitespace().any(|listed| listed == word)
}

/// The bytes of each word.
pub fn words(text: &str) -> Vec<Range<usize>> {
    let mut spans: Vec<Range<usize>> = Vec::new();
    for (at, letter) in text.char_indices() {
        let is_sign =
            [ENDS_OF_SENTENCES, ENDS_OF_CLAUSES, COLONS, QUOTES].iter().any(|signs| signs.contains(letter));
        let is_letter = !(is_sign || letter.is_ascii_punctuation() || letter.is_whitespace());
        match spans.last_mut().filter(|last| last.end == at && !text[..at].ends_with(PARTICLES)) {
            Some(last) if is_letter || letter == '\'' => last.end += letter.len_utf8(),
            None if is_letter => spans.push(at..at + letter.len_utf8()),
            Some(_) | None => {}
        }
    }
    spans
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_end_at_spaces_signs_and_particles() {
        let text = "Bob's low-poly (café),🍔 红色的椅子。";
        let found: Vec<&str> = words(text).into_iter().map(|span| &text[span]).collect();
        assert_eq!(found, ["Bob's", "low", "poly", "café", "🍔", "红色的", "椅子"]);
        assert!(words(" ?! ' ").is_empty());
    }
}
