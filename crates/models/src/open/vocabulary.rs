//! Converts the published `tokenizer.json` to the list of tokens that the scorer reads.

use std::collections::BTreeMap;
use std::path::Path;
use std::{fs, io};

use serde::Deserialize;

#[derive(Deserialize)]
struct TokenizerFile {
    model: Model,
}

#[derive(Deserialize)]
struct Model {
    vocab: BTreeMap<String, u32>,
}

/// Returns one token on each line, in the order of their ids. A cleaned text has no line break, so tokens with line breaks become
/// empty lines.
pub(super) fn tokens(published: &Path) -> io::Result<String> {
    let file: TokenizerFile = serde_json::from_slice(&fs::read(published)?)?;
    let by_id: BTreeMap<u32, &str> = file.model.vocab.iter().map(|(token, id)| (*id, &**token)).collect();
    let lines = by_id.into_values().map(|token| if token.contains(['\n', '\r']) { "" } else { token });
    Ok(lines.flat_map(|line| [line, "\n"]).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_token_keeps_its_id_after_one_with_a_line_break() {
        let file = tempfile::NamedTempFile::new().unwrap();
        fs::write(&file, r#"{"model":{"vocab":{"a":2,"\n\n":1,"z":0},"merges":[]}}"#).unwrap();
        assert_eq!(tokens(file.path()).unwrap(), "z\n\na\n");
    }
}
