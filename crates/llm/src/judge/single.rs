//! The question about one result, for models that cannot compare two pictures.

use sn17_app::LoadedPrompt;

use crate::answer;
use crate::completion::Completion;
use crate::request::{Message, NotAPicture, Part, Request};

/// Room for a yes or a no behind some punctuation.
const TOKENS_MAX: u32 = 4;
/// Enough to hold yes and no in their usual spellings.
const ALTERNATIVES: u8 = 10;

/// Asks whether a grid of views shows what was asked for. Small models follow only a short question.
pub(super) fn request(prompt: &LoadedPrompt, grid: &[u8]) -> Result<Request, NotAPicture> {
    let grid = Part::picture(grid)?;
    let parts = match prompt {
        LoadedPrompt::Text(text) => {
            // In quotation marks, small models deny the right object too. Whatever the prompt says, it says for both results.
            vec![grid, Part::text(format!("Is this a good picture of {text}? Answer yes or no."))]
        }
        LoadedPrompt::Image(picture) => {
            let words = "Does the second picture show the same object as the first? Answer yes or no.";
            vec![Part::picture(picture)?, grid, Part::text(words)]
        }
    };
    Ok(Request {
        temperature: Some(0.0),
        max_tokens: Some(TOKENS_MAX),
        may_be_cut: true,
        alternatives: Some(ALTERNATIVES),
        ..Request::new(vec![Message::user_parts(parts)])
    })
}

/// The answer about one result.
#[derive(Clone, Copy, Debug)]
pub(super) struct Yes {
    said: bool,
    /// The probability of a yes rather than a no, if the server returns it.
    probability: Option<f64>,
}

/// Both probabilities, or else 1 or 0 for both answers: a plain yes would beat any probability.
pub(super) fn comparable(answers: [Yes; 2]) -> [f64; 2] {
    match answers.map(|answer| answer.probability) {
        [Some(first), Some(second)] => [first, second],
        _ => answers.map(|answer| f64::from(answer.said)),
    }
}

/// Returns `None` if the answer is neither yes nor no.
pub(super) fn yes(completion: &Completion) -> Option<Yes> {
    let text = answer::prose(&completion.text)?;
    let said = is_yes(text).filter(|_| !completion.is_cut || ends_after_first_word(text))?;
    let [yes, no] = [true, false].map(|meant| {
        let spellings = completion.alternatives.iter().filter(|(token, _)| is_yes(token) == Some(meant));
        spellings.fold(0.0, |sum, (_, probability)| sum + probability)
    });
    Some(Yes { said, probability: (yes + no > 0.0).then_some(yes / (yes + no)) })
}

/// Whether the first word is a clause of its own, as in "No, it". The start of a thought, such as "No wait", is no answer.
fn ends_after_first_word(text: &str) -> bool {
    let word = text.trim_start_matches(|letter: char| !letter.is_ascii_alphabetic());
    let rest = word.trim_start_matches(|letter: char| letter.is_ascii_alphabetic());
    !rest.trim_start_matches(' ').starts_with(char::is_alphabetic)
}

fn is_yes(text: &str) -> Option<bool> {
    let word = text.split(|letter: char| !letter.is_ascii_alphabetic()).find(|word| !word.is_empty())?;
    match word.to_ascii_lowercase().as_str() {
        "yes" => Some(true),
        "no" => Some(false),
        _ => None,
    }
}
