//! Keeps the parts of a text that describe the requested object.

use super::phrases::{COLONS, ENDS_OF_SENTENCES, Grammar, Link, Phrase, listed};

/// The text without negated phrases, the setting and remarks on the image. Returns `None` if a single word remains.
///
/// `subject` is an index into `phrases`. The subject's clause comes first, because the text tower reads only the beginning of a long
/// text.
pub(super) fn requested(
    text: &str,
    phrases: &[Phrase],
    subject: usize,
    grammar: &Grammar,
    settings: &str,
) -> Option<String> {
    let negated = negated(text, phrases);
    let is_requested = |&at: &usize| {
        let noun = phrases[at].words.last().map_or("", |word| &text[word.clone()]).to_lowercase();
        let is_setting = phrases[at].link == Link::Placed && listed(settings, &noun);
        at == subject || !(negated[at] || is_setting || grammar.is_staging(&noun))
    };
    let first = phrases.iter().position(|phrase| phrase.clause == phrases[subject].clause)?;
    let kept: Vec<usize> = (first..phrases.len()).chain(0..first).filter(is_requested).collect();
    if kept.iter().map(|&at| phrases[at].words.len()).sum::<usize>() < 2 {
        return None;
    }
    let mut requested = String::new();
    for at in kept {
        // The gap has the function words: "made of glass".
        requested += match at {
            _ if requested.is_empty() => "",
            0 => ", ",
            _ => gap_before(text, phrases, at),
        };
        requested += &text[phrases[at].span.clone()];
    }
    Some(requested)
}

/// Whether each phrase is negated. A negation continues through a list: through the sentence after a colon ("avoid: dark red,
/// blue"), and otherwise through single words ("no red, blue or green").
fn negated(text: &str, phrases: &[Phrase]) -> Vec<bool> {
    let (mut all, mut is_open, mut follows_colon) = (Vec::new(), false, false);
    for (at, phrase) in phrases.iter().enumerate() {
        let gap = gap_before(text, phrases, at);
        let has_colon = gap.contains(|sign| COLONS.contains(sign));
        if has_colon || gap.contains(|sign| ENDS_OF_SENTENCES.contains(sign)) {
            (is_open, follows_colon) = (false, has_colon);
        }
        let continues_list = follows_colon || (phrase.words.len() == 1 && phrase.link == Link::Free);
        is_open = phrase.link == Link::Negated || (is_open && continues_list);
        // "Style: matte, no rust, wooden handle" is no list of negations.
        follows_colon &= is_open;
        all.push(is_open);
    }
    all
}

fn gap_before<'a>(text: &'a str, phrases: &[Phrase], at: usize) -> &'a str {
    let start = at.checked_sub(1).map_or(0, |before| phrases[before].span.end);
    text.get(start..phrases[at].span.start).unwrap_or(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The subject is the phrase that ends with "knife".
    fn of(text: &str) -> Option<String> {
        let grammar = Grammar {
            indefinite: "a an".to_owned(),
            definite: "the".to_owned(),
            possessive: String::new(),
            having: "with".to_owned(),
            placing: "on in".to_owned(),
            negating: "no avoid".to_owned(),
            joining: "and or".to_owned(),
            neutral: String::new(),
            closing: "background".to_owned(),
            staging: "style".to_owned(),
        };
        let phrases = grammar.phrases(text, |_| false);
        let subject = phrases.iter().position(|phrase| text[phrase.span.clone()].ends_with("knife")).unwrap();
        requested(text, &phrases, subject, &grammar, "table surface")
    }

    #[test]
    fn details_stay_and_follow_the_subject() {
        for text in ["a knife with a red handle", "a knife in a leather sheath", "a table knife"] {
            assert_eq!(of(text).as_deref(), Some(text));
        }
        assert_eq!(of("rusty, old, a knife, sharp").as_deref(), Some("a knife, sharp, rusty, old"));
    }

    #[test]
    fn negated_lists_and_the_setting_are_dropped() {
        for text in [
            "a knife",
            "a knife on a red table",
            "a knife on a black background, cartoon style",
            "a knife, no red, blue or green",
            "a knife. Avoid: blue, dark red, green",
        ] {
            assert_eq!(of(text), None, "{text}");
        }
        assert_eq!(of("a knife, no rust, wooden handle").as_deref(), Some("a knife, wooden handle"));
        assert_eq!(of("a knife. Avoid: dark red, blue. Wooden").as_deref(), Some("a knife. Wooden"));
    }
}
