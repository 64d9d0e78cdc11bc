//! Environment variables are read literally. A value that is clearly a mistake is refused, and never repaired.
//!
//! `docker run --env-file` passes on a file's quotes, comments and carriage returns. Read literally, such a value could name
//! another data folder, or turn a setting off. No message here contains a value, because any value may be a secret.

use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};
use std::path::Path;

use clap::builder::{BoolishValueParser, TypedValueParser as _};
use clap::{Arg, ArgAction, Command};
use sn17_core::typed::bare;

use crate::paths;

/// Other programs' variables that sn17 or its libraries read. The names of proxy variables also exist in lower case.
const OTHERS: [&str; 8] = [
    "ALL_PROXY",
    "HF_ENDPOINT",
    "HF_HUB_OFFLINE",
    "HF_TOKEN",
    "HTTPS_PROXY",
    "HTTP_PROXY",
    "NO_PROXY",
    "RUST_LOG",
];
/// More such variables, whose values are paths.
const PATHS: [&str; 6] = [
    "ORT_DYLIB_PATH",
    "SSL_CERT_DIR",
    "SSL_CERT_FILE",
    "XDG_CACHE_HOME",
    "XDG_CONFIG_HOME",
    "XDG_STATE_HOME",
];
/// A password may contain anything.
const PASSWORD: &str = "SN17_WALLET_PASSWORD";
/// The value names of options whose parsers ignore surrounding whitespace. Secret stores often end a key with a line break.
const TRIMMED: [&str; 3] = ["JSON", "KEY", "URL"];
/// The value names of options in which `#` is an ordinary character.
const FREE_TEXT: [&str; 2] = ["JSON", "TEXT"];

const NAME: &str =
    "has other characters around its name, such as `export` or a byte-order mark; write NAME=VALUE";
const QUOTES: &str = "has quotes around its value; remove them";
const WHITESPACE: &str =
    "has whitespace around its value; remove it, and save the file of variables with Unix line endings";
const COMMENT: &str = "has a comment after its value; move the comment to its own line";
const HOME: &str = "begins with `~` or `$HOME`, which only a shell expands; write the whole path";

/// Makes an option ignore its variable if the variable is empty, or turns a switch off. Also keeps the value out of the help.
pub(crate) fn configure(option: Arg) -> Arg {
    let Some(name) = option.get_env() else { return option };
    let value = std::env::var_os(name);
    let option = option.hide_env_values(true);
    let is_switch = matches!(option.get_action(), ArgAction::SetTrue);
    let is_off = |value: &OsStr| {
        is_switch && BoolishValueParser::new().parse_ref(&Command::new(""), None, value).is_ok_and(|on| !on)
    };
    if value.is_some_and(|value| value.is_empty() || is_off(&value)) {
        // Otherwise clap counts the option as given, and reports its conflicts.
        return option.env(None);
    }
    if is_switch { option.value_parser(BoolishValueParser::new()) } else { option }
}

/// Describes each mistaken variable in one line.
pub(crate) fn mistakes(program: &Command, variables: &BTreeMap<OsString, OsString>) -> Vec<String> {
    let describe = |(written, value): (&OsString, &OsString)| {
        let (written, value) = (written.to_str()?, value.to_str()?);
        let name = written.trim_start_matches('\u{feff}').trim();
        let name = name.strip_prefix("export ").unwrap_or(name).trim();
        if !is_read(name) || value.is_empty() {
            return None;
        }
        let mistake = if name == written { mistake(name, value, option_of(program, name))? } else { NAME };
        Some(format!("the environment variable {name} {mistake}"))
    };
    variables.iter().filter_map(describe).collect()
}

fn is_read(name: &str) -> bool {
    let is_name = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_');
    let is_other = OTHERS.iter().any(|other| other.eq_ignore_ascii_case(name)) || PATHS.contains(&name);
    is_name && (name.starts_with("SN17_") || is_other)
}

fn option_of<'a>(command: &'a Command, name: &str) -> Option<&'a Arg> {
    let own =
        command.get_arguments().find(|option| option.get_env().is_some_and(|variable| variable == name));
    own.or_else(|| command.get_subcommands().find_map(|below| option_of(below, name)))
}

fn mistake(name: &str, value: &str, option: Option<&Arg>) -> Option<&'static str> {
    let mut parts = vec![value];
    parts.extend(option.and_then(Arg::get_value_delimiter).into_iter().flat_map(|comma| value.split(comma)));
    if name != PASSWORD && parts.iter().any(|part| bare(part) != part.trim()) {
        return Some(QUOTES);
    }
    let is_path = PATHS.contains(&name);
    if is_path && paths::after_home(Path::new(value)).is_some() {
        return Some(HOME);
    }
    if option.is_none() && !is_path {
        return None;
    }
    let value_name = option.and_then(Arg::get_value_names).and_then(<[_]>::first);
    let is_among = |names: &[&str]| value_name.is_some_and(|name| names.contains(&name.as_str()));
    let has_whitespace = parts.iter().any(|part| part.trim() != *part);
    if has_whitespace && (!is_among(&TRIMMED) || value.trim().is_empty()) {
        return Some(WHITESPACE);
    }
    (value.contains(" # ") && !is_among(&FREE_TEXT)).then_some(COMMENT)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mistake_is_named_without_the_value() {
        let option =
            |variable: &'static str, value_name| Arg::new(variable).env(variable).value_name(value_name);
        let program = Command::new("sn17").subcommand(Command::new("serve").args([
            option("SN17_DATA", "DIR"),
            option("SN17_KEY", "KEY"),
            option("SN17_CONTACT", "TEXT"),
            option("SN17_OMIT", "NAME").value_delimiter(','),
        ]));
        for (name, value, expected) in [
            ("SN17_DATA", "/srv/my data #2", None),
            ("SN17_DATA", "", None),
            ("SN17_DATA", "\"a\" and \"b\"", None),
            ("SN17_DATA", "\"data\"", Some(QUOTES)),
            ("SN17_DATA", " 'data'\r", Some(QUOTES)),
            ("SN17_DATA", "\"\"", Some(QUOTES)),
            ("SN17_DATA", "data\r", Some(WHITESPACE)),
            ("SN17_DATA", "data # mine", Some(COMMENT)),
            ("SN17_KEY", "secret\n", None),
            ("SN17_KEY", " ", Some(WHITESPACE)),
            ("SN17_KEY", "secret # production", Some(COMMENT)),
            ("SN17_CONTACT", "Ask in # help", None),
            ("SN17_OMIT", "a,b", None),
            ("SN17_OMIT", "a, b", Some(WHITESPACE)),
            ("SN17_OMIT", "\"a\",\"b\"", Some(QUOTES)),
            ("SN17_PICTURE_KEY", "'secret'", Some(QUOTES)),
            ("SN17_WALLET_PASSWORD", " \"a # b\" ", None),
            ("HF_HUB_OFFLINE", "\"1\"", Some(QUOTES)),
            ("https_proxy", "'http://proxy'", Some(QUOTES)),
            ("no_proxy", "a, b ", None),
            ("XDG_CONFIG_HOME", "~/.config", Some(HOME)),
            ("XDG_CACHE_HOME", "/cache\r", Some(WHITESPACE)),
            ("PS1", "\"$ \"", None),
        ] {
            let expected = expected.map(|mistake| format!("the environment variable {name} {mistake}"));
            let found = mistakes(&program, &[(name.into(), value.into())].into());
            assert_eq!(found, Vec::from_iter(expected), "{name}={value}");
        }
        for name in ["\u{feff}SN17_DATA", "export SN17_DATA", "SN17_DATA "] {
            let found = mistakes(&program, &[(name.into(), "data".into())].into());
            assert_eq!(found, [format!("the environment variable SN17_DATA {NAME}")]);
        }
    }
}
