//! Keys and addresses as they are pasted: chats and documents leave characters on them that cannot be seen.

use std::any::TypeId;
use std::ffi::OsStr;

use clap::builder::{StringValueParser, TypedValueParser};
use clap::error::{Error, ErrorKind};
use clap::{Arg, Command};
use secrecy::SecretString;
use unicode_general_category::{GeneralCategory, get_general_category};

/// A text without white space, control characters and format characters (Unicode's `Cf`) at its ends.
pub fn trimmed(text: &str) -> &str {
    text.trim_matches(is_unseen)
}

/// Names the first of such characters within a key, and its position from 1: `U+200B at position 5`.
pub fn unseen_within(key: &str) -> Option<String> {
    first(key, is_unseen)
}

fn is_unseen(character: char) -> bool {
    character.is_whitespace()
        || character.is_control()
        || get_general_category(character) == GeneralCategory::Format
}

fn first(key: &str, is_wrong: impl Fn(char) -> bool) -> Option<String> {
    let (position, character) = (1_usize..).zip(key.chars()).find(|(_, character)| is_wrong(*character))?;
    Some(format!("U+{:04X} at position {position}", u32::from(character)))
}

/// Lets an argument whose value is called `KEY` or `URL` be taken as it was meant. Any other stays as it is.
pub(crate) fn as_pasted(argument: Arg) -> Arg {
    let parsed_type = argument.get_value_parser().type_id();
    if parsed_type == TypeId::of::<String>() {
        parsed_as::<String>(argument)
    } else if parsed_type == TypeId::of::<SecretString>() {
        parsed_as::<SecretString>(argument)
    } else {
        argument
    }
}

fn parsed_as<T: From<String> + Clone + Send + Sync + 'static>(argument: Arg) -> Arg {
    match argument.get_value_names() {
        Some([name]) if name == "KEY" => argument.value_parser(KeyParser.map(T::from)),
        Some([name]) if name == "URL" => {
            argument.value_parser(StringValueParser::new().map(|url| T::from(trimmed(&url).to_owned())))
        }
        _ => argument,
    }
}

/// Unlike a function as a parser, it keeps the value out of its error.
#[derive(Clone)]
struct KeyParser;

impl TypedValueParser for KeyParser {
    type Value = String;

    fn parse_ref(&self, command: &Command, argument: Option<&Arg>, value: &OsStr) -> Result<String, Error> {
        let text = StringValueParser::new().parse_ref(command, argument, value)?;
        let key = trimmed(&text);
        // Operators choose some keys themselves, and a header carries blanks.
        let Some(unseen) = first(key, |character| character != ' ' && is_unseen(character)) else {
            return Ok(key.to_owned());
        };
        let option = argument.map(Arg::to_string).unwrap_or_default();
        let variable = argument.and_then(Arg::get_env).map(|name| format!(" or {}", name.display()));
        let place = option + &variable.unwrap_or_default();
        let words = format!("the key in {place} has an invisible character, {unseen}: copy it again\n");
        Err(Error::raw(ErrorKind::InvalidValue, words).with_cmd(command))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn taken(name: &'static str, value: &str) -> Result<String, String> {
        let argument = Arg::new("value").long("value").value_name(name);
        let found =
            Command::new("sn17").arg(as_pasted(argument)).try_get_matches_from(["sn17", "--value", value]);
        Ok(found.map_err(|error| error.to_string())?.get_one::<String>("value").unwrap().clone())
    }

    #[test]
    fn what_cannot_be_seen_is_taken_off_the_ends_and_named_within() {
        for unseen in
            "\u{200b}\u{feff}\u{ad}\u{2060}\u{200e}\u{202c}\u{e0001}\u{a0}\u{2028}\r\n\t\u{7f}".chars()
        {
            for name in ["KEY", "URL"] {
                assert_eq!(taken(name, &format!("{unseen} secret {unseen}")).unwrap(), "secret");
            }
            let error = taken("KEY", &format!("secret{unseen}secret")).unwrap_err();
            assert!(error.contains(&format!("U+{:04X} at position 7", u32::from(unseen))), "{error}");
            assert!(error.contains("--value") && !error.contains("secret"), "{error}");
        }
        assert_eq!(taken("KEY", "not needed").unwrap(), "not needed");
        assert_eq!(taken("TEXT", " a robot\n").unwrap(), " a robot\n");
    }
}
