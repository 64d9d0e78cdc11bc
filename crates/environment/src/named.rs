//! Errors that name the variable that a value came from, and do not show a value that may be a secret.

use std::any::TypeId;
use std::collections::BTreeMap;
use std::ffi::OsString;

use clap::error::{ContextKind, ContextValue, Error, ErrorKind};
use clap::{Arg, Command};
use secrecy::SecretString;

use crate::paths;

/// What an error shows instead of a value that may be a secret.
pub(crate) const HIDDEN: &str = "***";
/// A shorter value, such as `0`, is no key, and may occur in a parser's message by chance.
const SECRET_BYTES_MIN: usize = 8;

/// Replaces the options that an error names by the variables that their values came from. Missing options get their
/// variables beside them.
pub(crate) fn name_variables(
    mut error: Error,
    program: &Command,
    variables: &BTreeMap<OsString, OsString>,
    typed: &[OsString],
) -> Error {
    let is_missing = error.kind() == ErrorKind::MissingRequiredArgument;
    let command = command(program, typed);
    let named = |shown: &String| {
        let Some(argument) = argument(command, shown) else { return shown.clone() };
        let Some(name) = argument.get_env().map(|name| name.display()) else { return shown.clone() };
        if is_missing {
            format!("{shown} (or the variable {name})")
        } else if is_from_variable(argument, variables, typed) {
            name.to_string()
        } else {
            shown.clone()
        }
    };
    for kind in [ContextKind::InvalidArg, ContextKind::PriorArg] {
        let value = match error.get(kind) {
            Some(ContextValue::String(shown)) => ContextValue::String(named(shown)),
            Some(ContextValue::Strings(shown)) => ContextValue::Strings(shown.iter().map(named).collect()),
            _ => continue,
        };
        error.insert(kind, value);
    }
    error
}

/// Whether the value in an error is a variable's, a secret option's, a URL with credentials, or a file's content.
/// An option counts as secret if it has `hide_env_values`, or the type [`SecretString`].
pub(crate) fn has_private_value(
    error: &Error,
    program: &Command,
    variables: &BTreeMap<OsString, OsString>,
    typed: &[OsString],
) -> bool {
    let Some(value) = context(error, ContextKind::InvalidValue) else { return false };
    let shown = context(error, ContextKind::InvalidArg);
    let Some(argument) = shown.and_then(|shown| argument(command(program, typed), shown)) else {
        return true;
    };
    argument.is_hide_env_values_set()
        || argument.get_value_parser().type_id() == TypeId::of::<SecretString>()
        || is_from_variable(argument, variables, typed)
        || value.split_once("://").is_some_and(|(_, rest)| rest.contains(['@', '?']))
        || paths::is_content(argument, value)
}

pub(crate) fn without_value(mut error: Error) -> Error {
    // An empty value selects the message "a value is required".
    let value = context(&error, ContextKind::InvalidValue).filter(|value| !value.is_empty());
    let Some(value) = value.map(str::to_owned) else { return error };
    error.insert(ContextKind::InvalidValue, ContextValue::String(HIDDEN.to_owned()));
    // The value parser's own message may repeat the value.
    let message = error.to_string();
    if value.len() < SECRET_BYTES_MIN || !message.contains(&value) {
        return error;
    }
    Error::raw(error.kind(), message.trim_start_matches("error: ").replace(&value, HIDDEN))
}

fn context(error: &Error, kind: ContextKind) -> Option<&str> {
    if let Some(ContextValue::String(text)) = error.get(kind) { Some(text) } else { None }
}

/// The command that the person has typed, below the program's own.
fn command<'a>(program: &'a Command, typed: &[OsString]) -> &'a Command {
    typed.iter().fold(program, |command, typed| command.find_subcommand(typed).unwrap_or(command))
}

/// The argument of a command that errors show like this.
fn argument<'a>(command: &'a Command, shown: &str) -> Option<&'a Arg> {
    command.get_arguments().find(|argument| argument.to_string() == shown)
}

fn is_from_variable(argument: &Arg, variables: &BTreeMap<OsString, OsString>, typed: &[OsString]) -> bool {
    let value = argument.get_env().and_then(|name| variables.get(name));
    value.is_some_and(|value| !value.is_empty()) && !is_typed(argument, typed)
}

/// Whether the option is on the command line.
fn is_typed(argument: &Arg, typed: &[OsString]) -> bool {
    let names = argument.get_long_and_visible_aliases().unwrap_or_default();
    typed.iter().filter_map(|typed| typed.to_str()?.strip_prefix("--")).any(|typed| {
        let typed = typed.split('=').next().unwrap_or_default();
        names.contains(&typed)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// What a program says to this command line if the person has typed only `typed` of it, and set these variables.
    fn said(line: &[&str], typed: &[&str], set: &[&str]) -> String {
        let port = Arg::new("port").long("port").value_name("PORT").env("SN17_PORT");
        let key = Arg::new("key").long("key").value_name("KEY").env("SN17_KEY").required(true);
        let serve = Command::new("serve").arg(port.value_parser(clap::value_parser!(u16))).arg(key);
        let mut program = Command::new("sn17").subcommand(serve);
        program.build();
        let error = program.clone().try_get_matches_from(line).unwrap_err();
        let variables = set.iter().map(|name| (name.into(), "many".into())).collect();
        let typed: Vec<OsString> = typed.iter().map(OsString::from).collect();
        let is_private = has_private_value(&error, &program, &variables, &typed);
        let error = name_variables(error, &program, &variables, &typed);
        if is_private { without_value(error) } else { error }.to_string()
    }

    #[test]
    fn an_error_names_what_the_person_wrote() {
        let line = ["sn17", "serve", "--port", "many", "--key", "k"];
        for (typed, set, words) in [
            (&line[..], &["SN17_PORT"][..], "invalid value 'many' for '--port <PORT>'"),
            (&["sn17", "serve", "--port=many"], &["SN17_PORT"], "for '--port <PORT>'"),
            (&line[..2], &[], "for '--port <PORT>'"),
            (&line[..2], &["SN17_PORT"], "invalid value '***' for 'SN17_PORT'"),
        ] {
            let said = said(&line, typed, set);
            assert!(said.contains(words), "{said}");
        }
        let missing = said(&line[..2], &line[..2], &[]);
        assert!(missing.contains("--key <KEY> (or the variable SN17_KEY)"), "{missing}");
    }

    #[test]
    fn a_parser_does_not_repeat_the_value_of_a_variable() {
        let line = ["sn17", "serve", "--port", "17171717", "--key", "k"];
        let said = said(&line, &line[..2], &["SN17_PORT"]);
        assert!(
            said.starts_with("error: invalid value '***' for 'SN17_PORT': *** is not in 0..=65535"),
            "{said}"
        );
    }
}
