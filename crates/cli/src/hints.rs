//! Hints for ordinary mistakes on the command line, where clap has none or a misleading one.

use std::error::Error as _;
use std::ffi::OsString;
use std::num::ParseIntError;
use std::path::Path;

use clap::error::{ContextKind, ContextValue, Error, ErrorKind};

const MAKE: &str = "to generate an object, run: sn17 make 'a red wooden robot'";
const DOWNLOAD: &str = "to download an object, run `sn17 make --task NAME` with its name or task ID";
const INPUT: &str = "give a prompt, an image or a list, such as: sn17 make 'a red wooden robot'";
const QUOTES: &str = "put the prompt in quotes, such as: sn17 make 'a red wooden robot'";
const IMAGES: &str = "to use several images, pass their folder; for views of one object, use --front, --left, --back and --right";
const LISTS: &str = "pass one list at a time, and put a file name with spaces in quotes";
const OPTIONS: &str = "`sn17 make --help` lists all options";
const DIGITS: &str = "give a whole number, without a unit or separators";

/// `typed` is the command line, beginning with the program.
pub(crate) fn with_hint(mut error: Error, typed: &[OsString]) -> Error {
    let command = typed.get(1).and_then(|command| command.to_str()).unwrap_or_default();
    let Some(hint) = hint(&error, command) else { return error };
    if hint == INPUT {
        // clap lists all nine options that can stand for the prompt.
        error.insert(ContextKind::InvalidArg, ContextValue::Strings(vec!["<PROMPT|IMAGE|LIST>".to_owned()]));
    }
    error.remove(ContextKind::SuggestedSubcommand);
    error.insert(ContextKind::Suggested, ContextValue::StyledStrs(vec![hint.into()]));
    error
}

fn hint(error: &Error, command: &str) -> Option<&'static str> {
    let kind = error.kind();
    if kind == ErrorKind::InvalidSubcommand {
        return for_unknown_command(command, context(error, ContextKind::InvalidSubcommand)?);
    }
    if error.source().is_some_and(|cause| cause.is::<ParseIntError>()) {
        return Some(DIGITS);
    }
    if command != "make" {
        return None;
    }
    if kind == ErrorKind::UnknownArgument {
        return context(error, ContextKind::InvalidArg).map(for_extra_argument);
    }
    (kind == ErrorKind::MissingRequiredArgument && lacks_input(error)).then_some(INPUT)
}

/// False if another argument is missing, such as an option that a given option requires.
fn lacks_input(error: &Error) -> bool {
    let missing = error.get(ContextKind::InvalidArg);
    matches!(missing, Some(ContextValue::Strings(names)) if names.iter().any(|name| name.contains("PROMPT|")))
}

fn context(error: &Error, kind: ContextKind) -> Option<&str> {
    if let Some(ContextValue::String(text)) = error.get(kind) { Some(text) } else { None }
}

/// `command` is the first word, which may be the unknown one itself.
fn for_unknown_command(command: &str, unknown: &str) -> Option<&'static str> {
    let is_about_objects = command == unknown || ["objects", "assets"].contains(&command);
    let hint = match unknown {
        "generate" | "gen" | "create" | "new" => MAKE,
        "download" | "get" | "save" | "fetch" => DOWNLOAD,
        _ => return None,
    };
    is_about_objects.then_some(hint)
}

fn for_extra_argument(argument: &str) -> &'static str {
    if argument.starts_with('-') {
        return OPTIONS;
    }
    let extension = Path::new(argument).extension().unwrap_or_default().to_string_lossy().to_lowercase();
    match extension.as_str() {
        "png" | "jpg" | "jpeg" | "webp" => IMAGES,
        "csv" | "tsv" | "txt" | "xlsx" => LISTS,
        _ => QUOTES,
    }
}

#[cfg(test)]
mod tests {
    use clap::Parser as _;

    use super::*;
    use crate::Cli;

    fn said(line: &str) -> String {
        let typed: Vec<OsString> = line.split(' ').map(OsString::from).collect();
        with_hint(Cli::try_parse_from(&typed).unwrap_err(), &typed).to_string()
    }

    #[test]
    fn ordinary_mistakes_get_their_hint() {
        for (line, hint) in [
            ("sn17 generate", MAKE),
            ("sn17 objects download chair", DOWNLOAD),
            ("sn17 make", INPUT),
            ("sn17 make a red robot", QUOTES),
            ("sn17 make img/a.png img/b.PNG", IMAGES),
            ("sn17 make my props.csv", LISTS),
            ("sn17 make chair -z", OPTIONS),
            ("sn17 make chair -n two", DIGITS),
        ] {
            let said = said(line);
            assert!(said.contains(hint), "{line}: {said}");
        }
    }

    #[test]
    fn misleading_hints_are_left_out() {
        for (line, misleading) in [
            ("sn17 generate", "similar"),
            ("sn17 make", "--left"),
            ("sn17 make chair -z", "as a value"),
            ("sn17 spz create", MAKE),
        ] {
            let said = said(line);
            assert!(!said.contains(misleading), "{line}: {said}");
        }
    }
}
