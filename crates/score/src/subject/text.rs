//! Finds the subject of a text: the phrase that names a thing, and stands where subjects do.

use std::ops::Range;

use super::found::TextSubject;
use super::phrases::{Article, Link, Phrase};
use super::requested::requested;
use super::rules::{TextLayers, TextRules};
use crate::error::ScoreError;
use crate::layer::Layer;
use crate::scorer::{PromptRef, Scorer};
use crate::tricks::rules::WrongColour;

/// A text, split up.
struct Parsed<'a> {
    text: &'a str,
    phrases: Vec<Phrase>,
    rules: &'a TextRules,
    colours: &'a WrongColour,
}

pub(super) fn find(
    scorer: &mut Scorer,
    text: &str,
    rules: &TextRules,
    colours: &WrongColour,
) -> Result<TextSubject, ScoreError> {
    let phrases = rules.grammar.phrases(text, |word| colours.words.contains_key(word));
    let parsed = Parsed { text, phrases, rules, colours };
    let ranked = parsed.ranked(scorer)?;
    let Some(&(best, best_score)) = ranked.first() else {
        return Ok(TextSubject { phrase: text.to_owned(), ..TextSubject::default() });
    };
    let rivals = ranked[1..].iter().filter(|(_, score)| best_score - score < rules.doubt).take(2);
    let mut alternatives: Vec<&str> = rivals.map(|&(at, _)| parsed.phrase(at)).collect();
    let descriptions =
        parsed.descriptions(best).into_iter().chain(alternatives.clone()).map(str::to_owned).collect();
    let (phrase, nouns) = parsed.with_nouns(scorer, best)?;
    alternatives.push(parsed.extended(best, |link| link != Link::Placed));
    alternatives.extend(parsed.shortened(scorer, best)?);
    alternatives.retain(|other| *other != phrase);
    let requested = scorer
        .details()
        .and_then(|details| requested(text, &parsed.phrases, best, &rules.grammar, &details.settings));
    Ok(TextSubject {
        phrase: phrase.to_owned(),
        nouns,
        alternatives: alternatives.into_iter().map(str::to_owned).collect(),
        descriptions,
        coloured: parsed.coloured(scorer, best)?,
        requested,
    })
}

impl<'a> Parsed<'a> {
    fn phrase(&self, at: usize) -> &'a str {
        &self.text[self.phrases[at].span.clone()]
    }

    fn words(&self, at: usize) -> impl Iterator<Item = &'a str> {
        self.phrases[at].words.iter().map(|span| &self.text[span.clone()])
    }

    fn is_colour(&self, word: &str) -> bool {
        self.colours.words.contains_key(&word.to_lowercase())
    }

    /// The likeliest subjects with their logits, the best first. Each costs a run of the text tower, so their words
    /// choose among many.
    fn ranked(&self, scorer: &mut Scorer) -> Result<Vec<(usize, f32)>, ScoreError> {
        let TextRules { layers, candidates_max, sure, later, doubt, .. } = self.rules;
        let mut candidates: Vec<usize> = (0..self.phrases.len()).collect();
        if candidates.len() > *candidates_max {
            let words: Vec<&str> = candidates.iter().flat_map(|&at| self.words(at)).collect();
            let mut states = scorer.word_states(&words, self.rules.runs_max)?.into_iter();
            let mut logits = vec![0.0; self.phrases.len()];
            for &at in &candidates {
                let of_words =
                    states.by_ref().take(self.phrases[at].words.len()).map(|state| layers.word.of(&state));
                logits[at] = of_words.reduce(f32::max).unwrap_or(0.0).min(*sure) + 2.0 * self.cue(at);
            }
            candidates.sort_by(|&one, &other| logits[other].total_cmp(&logits[one]));
            candidates.truncate(candidates_max.saturating_mul(2));
            candidates[..*candidates_max].sort_unstable();
        }
        let (mut ranked, mut best, mut is_named) = (Vec::new(), f32::MIN, false);
        for (tried, at) in candidates.into_iter().enumerate() {
            if tried >= *candidates_max && best >= *doubt {
                break;
            }
            let cue = self.cue(at) + if is_named { *later } else { 0.0 };
            if sure + cue > best - doubt {
                let logit =
                    layers.phrase.of(&scorer.embedding(PromptRef::Text(self.phrase(at)))?).min(*sure) + cue;
                (best, is_named) = (best.max(logit), is_named || (logit > 0.0 && cue >= 0.0));
                ranked.push((at, logit));
            }
        }
        ranked.sort_by(|one, other| other.1.total_cmp(&one.1));
        Ok(ranked)
    }

    /// A phrase without a closing participle, as in "a lantern hanging", and those of its last two words that name a thing. In many
    /// languages, the last word is an adjective.
    fn with_nouns(&self, scorer: &mut Scorer, at: usize) -> Result<(&'a str, Vec<String>), ScoreError> {
        let word = |span: &Range<usize>| self.text[span.clone()].to_lowercase();
        let mut is_thing = |span| {
            scorer.embedding(PromptRef::Text(&word(span))).map(|it| self.rules.layers.phrase.of(&it) > 0.0)
        };
        let mut spans = &self.phrases[at].words[..];
        if let [.., before, last] = spans
            && ["ed", "ing"].iter().any(|ending| word(last).ends_with(ending))
            && !is_thing(last)?
            && !self.is_colour(&word(before))
        {
            spans = &spans[..spans.len() - 1];
        }
        let mut nouns = Vec::new();
        if let [.., before, _] = spans
            && !self.is_colour(&word(before))
            && is_thing(before)?
        {
            nouns.push(word(before));
        }
        let last = &spans[spans.len() - 1];
        if is_thing(last)? {
            nouns.push(word(last));
        }
        Ok((&self.text[self.phrases[at].span.start..last.end], nouns))
    }

    /// Of a long phrase, the word that names a thing most surely, with the one before. Names and tags without commas dilute it.
    fn shortened(&self, scorer: &mut Scorer, at: usize) -> Result<Option<&'a str>, ScoreError> {
        let (words, spans): (Vec<&str>, _) = (self.words(at).collect(), &self.phrases[at].words);
        if words.len() < self.rules.long_from {
            return Ok(None);
        }
        // The words' states hardly differ within one phrase, so each word is embedded. The last word is known already.
        let mut logits = Vec::new();
        for at in (0..words.len()).filter(|&at| at < self.rules.candidates_max || at + 1 == words.len()) {
            logits.push((
                at,
                self.rules.layers.phrase.of(&scorer.embedding(PromptRef::Text(&words[at].to_lowercase()))?),
            ));
        }
        let surest = logits.into_iter().max_by(|one, other| one.1.total_cmp(&other.1));
        Ok(surest.map(|(noun, _)| &self.text[spans[noun.saturating_sub(1)].start..spans[noun].end]))
    }

    /// What a phrase's place in the text adds to its logit.
    fn cue(&self, at: usize) -> f32 {
        let (Phrase { article, link, words, .. }, TextRules { announced, dependent, .. }) =
            (&self.phrases[at], self.rules);
        let is_first = self.text[..words[0].start].split_whitespace().nth(1).is_none();
        match (link, article) {
            (Link::Negated, _) => 2.0 * dependent,
            (Link::Had | Link::Placed, Article::Indefinite) => dependent + announced,
            (Link::Had | Link::Placed, _) => *dependent,
            (Link::Labelled, _) | (_, Article::Indefinite) => *announced,
            (_, Article::Possessive) => -announced,
            _ if is_first => announced / 2.0,
            _ => 0.0,
        }
    }

    /// A phrase with the rest of its clause, up to a negation or another link that does not belong.
    fn extended(&self, at: usize, belongs: impl Fn(Link) -> bool) -> &'a str {
        let Phrase { span: Range { start, end }, clause, .. } = self.phrases[at];
        let rest = self.phrases[at + 1..]
            .iter()
            .take_while(|it| it.clause == clause && it.link != Link::Negated && belongs(it.link));
        &self.text[start..rest.last().map_or(end, |last| last.span.end)]
    }

    /// Besides the subject's clause: what it has elsewhere in the text, and its neighbours, as in "a vase, frosted glass".
    fn descriptions(&self, subject: usize) -> Vec<&'a str> {
        let describes = |&at: &usize| match self.phrases[at].link {
            _ if self.phrases[at].clause == self.phrases[subject].clause => false,
            _ if self.words(at).last().is_some_and(|word| self.rules.grammar.is_staging(word)) => false,
            Link::Had => true,
            Link::Free | Link::Labelled => at.abs_diff(subject) <= 3,
            Link::Placed | Link::Negated => false,
        };
        // With the function words before it: "made of glass".
        let start = |at: usize| at.checked_sub(1).map_or(0, |before| self.phrases[before].span.end);
        let others = (0..self.phrases.len())
            .filter(describes)
            .map(|at| &self.text[start(at)..self.phrases[at].span.end]);
        [self.extended(subject, |_| true)].into_iter().chain(others).collect()
    }

    fn coloured(&self, scorer: &mut Scorer, at: usize) -> Result<Option<String>, ScoreError> {
        let words: Vec<&str> = self.words(at).collect();
        let modifiers = &words[..words.len() - 1];
        let Some(first) = modifiers.iter().position(|word| self.is_colour(word)) else {
            return Ok(self.colour_after(at).map(|colour| format!("{colour} {}", words.join(" "))));
        };
        let is_capital = |word: &&str| word.starts_with(char::is_uppercase);
        let is_capitalised = !words.iter().all(is_capital)
            && is_capital(&words[first])
            && (first > 0 || is_capital(&words[1]));
        // "red-eyed frog", "non-red apple", "Mr. Brown's hat".
        let is_of_another = modifiers
            .get(first + 1)
            .is_some_and(|word| *word == "free" || (word.len() > 3 && word.ends_with("ed")))
            || words[first..].iter().any(|word| word.replace('’', "'").ends_with("'s"))
            || words[..first].iter().any(|word| word.eq_ignore_ascii_case("non"));
        let mut is = |layer: &Layer, words: &[&str]| {
            scorer.embedding(PromptRef::Text(&words.join(" "))).map(|it| layer.of(&it) > 0.0)
        };
        let TextLayers { phrase, name, .. } = &self.rules.layers;
        // After a thing, a colour is that of something else: "dragon breathing blue fire".
        if is_capitalised
            || is_of_another
            || (first > 0 && is(phrase, &words[..first])?)
            || (modifiers.len() > 1 && is(name, modifiers)?)
        {
            return Ok(None);
        }
        let after_colours =
            (first..words.len()).skip_while(|&at| self.is_colour(words[at]) || words[at] == "and");
        let last =
            after_colours.take_while(|&at| !self.is_colour(words[at])).last().unwrap_or(modifiers.len());
        Ok(Some(self.text[self.phrases[at].span.start..self.phrases[at].words[last].end].to_owned()))
    }

    /// A colour that follows its subject at once: "a sofa in red", "sofa, red".
    fn colour_after(&self, at: usize) -> Option<&'a str> {
        let next =
            self.phrases.get(at + 1).filter(|next| next.words.len() == 1 && next.article == Article::None)?;
        let between = self.text[self.phrases[at].span.end..next.span.start].trim();
        let is_attached = between == "in" || (next.link == Link::Free && !between.ends_with("but"));
        Some(self.phrase(at + 1)).filter(|word| is_attached && self.is_colour(word))
    }
}
