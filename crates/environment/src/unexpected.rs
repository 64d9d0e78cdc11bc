//! Errors about an argument that a command does not take, as in `sn17 status KEY` or `sn17 make a red robot`.

use std::path::Path;

use clap::error::{ContextKind, ContextValue, Error, ErrorKind};

use crate::named::HIDDEN;

/// The length of the shortest admin key. API keys, tokens and hotkeys are longer.
const KEY_BYTES_MIN: usize = 16;
const QUOTES: &str = "put a value that has spaces in quotes";

/// Hides the argument if it could be a key or a URL with credentials. Otherwise clap repeats the argument.
pub(crate) fn explained(mut error: Error) -> Error {
    let is_argument = error.kind() == ErrorKind::UnknownArgument;
    let kind = if is_argument { ContextKind::InvalidArg } else { ContextKind::InvalidSubcommand };
    let Some(ContextValue::String(word)) = error.get(kind) else { return error };
    // For an option, clap shows only the name, and suggests a similar one.
    if word.starts_with('-') {
        return error;
    }
    if (word.len() >= KEY_BYTES_MIN || word.contains("://")) && !Path::new(word).exists() {
        error.insert(kind, ContextValue::String(HIDDEN.to_owned()));
        // clap's tips repeat the argument.
        error.remove(ContextKind::Suggested);
    }
    if is_argument {
        error.insert(ContextKind::Suggested, ContextValue::StyledStrs(vec![QUOTES.into()]));
    }
    error
}

#[cfg(test)]
mod tests {
    use clap::{Arg, Command};

    use super::*;

    fn said(arguments: &[&str]) -> String {
        let make = Command::new("make").arg(Arg::new("prompt")).arg(Arg::new("out").long("out"));
        let program = Command::new("sn17").no_binary_name(true).subcommand(make);
        explained(program.try_get_matches_from(arguments).unwrap_err()).to_string()
    }

    #[test]
    fn an_argument_that_could_be_a_secret_is_hidden() {
        for secret in [&"k".repeat(KEY_BYTES_MIN), "http://a:b@c", "abandon ability able about"] {
            for arguments in [&[secret][..], &["make", "lamp", secret]] {
                let said = said(arguments);
                assert!(said.contains("'***'") && !said.contains(secret), "{said}");
            }
        }
    }

    #[test]
    fn a_word_or_an_existing_path_is_shown() {
        for word in [&"k".repeat(KEY_BYTES_MIN - 1), env!("CARGO_MANIFEST_DIR")] {
            let said = said(&["make", "lamp", word]);
            assert!(said.contains(&format!("'{word}'")) && said.contains(QUOTES), "{said}");
        }
    }

    #[test]
    fn a_mistyped_name_gets_a_suggestion() {
        assert!(said(&["mak"]).contains("a similar subcommand exists: 'make'"));
        assert!(said(&["make", "--output"]).contains("a similar argument exists: '--out'"));
    }
}
