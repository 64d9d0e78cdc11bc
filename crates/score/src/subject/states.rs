//! What the text tower's early blocks make of each word of a text.

use crate::error::ScoreError;
use crate::layer::mean;
use crate::manifest::Role;
use crate::scorer::Scorer;

/// The output of the text tower's graph that has a state for each token.
pub const STATES: &str = "states";

impl Scorer {
    /// The mean state of each word's tokens, as far as `runs_max` runs of the tower reach.
    ///
    /// # Errors
    /// If the text tower fails, or has no output [`STATES`].
    pub fn word_states(&mut self, words: &[&str], runs_max: usize) -> Result<Vec<Vec<f32>>, ScoreError> {
        let context = self.manifest().models.clip_text.context();
        // The end of text, and the padding.
        let padding = self.tokenizer.encode("", context);
        // After a space, a word has other tokens than at the start of a text.
        let first = self.tokenizer.encode("a", context);
        let skipped = first.iter().take_while(|token| **token != padding[0]).count();
        let tokens_of = |word: &&str| -> Vec<i64> {
            let tokens = self.tokenizer.encode(&format!("a {word}"), context).into_iter();
            tokens.skip(skipped).take_while(|token| *token != padding[0]).collect()
        };
        let (tokens, mut found): (Vec<_>, _) = (words.iter().map(tokens_of).collect(), Vec::new());
        for _ in 0..runs_max {
            let mut length = 0;
            let fits = |word: &&Vec<i64>| {
                length += word.len();
                length < context
            };
            let window: Vec<_> = tokens[found.len()..].iter().take_while(fits).collect();
            if window.is_empty() {
                break;
            }
            let input: Vec<i64> =
                window.iter().copied().flatten().chain(&padding).copied().take(context).collect();
            let states = self.model(Role::ClipText)?.output_for_tokens(&input, STATES)?;
            let mut states = states.chunks_exact((states.len() / context).max(1));
            found.extend(window.iter().map(|word| mean(states.by_ref().take(word.len()))));
        }
        Ok(found)
    }
}
