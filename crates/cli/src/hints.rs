//! Hints for ordinary mistakes on the command line, where clap has none or a misleading one.

use std::error::Error as _;
use std::ffi::OsString;
use std::num::ParseIntError;
use std::path::Path;

use clap::error::{ContextKind, ContextValue, Error, ErrorKind};
use clap::{Arg, Command, CommandFactory as _};
use sn17_environment::HIDDEN;
use sn17_environment::file::key_file::may_hold_key;

use crate::Cli;

const MAKE: &str = "to generate an object, run: sn17 make 'a red wooden robot'";
const DOWNLOAD: &str = "to download an object, run `sn17 make --task NAME` with its name or task ID";
const SEARCH: &str = "to list or search your objects, run: sn17 objects list [WORDS]";
const USAGE: &str = "`GET /v1/usage` shows your API key's limits and cost; an operator sees every key's cost with `sn17 keys list`";
const DEPLOY: &str = "to deploy to AWS, run `sn17-aws deploy`, or `cargo xtask aws deploy` in a clone; `sn17 serve` runs a network on this machine";
const LEADERBOARD: &str = "an operator lists the miners by rank with `sn17 miners list`; everybody can see the page Miners of the web UI, or `GET /leaderboard`";
const MINE: &str = "to mine, run: sn17 miner --help";
const INPUT: &str = "give a prompt, an image or a list, such as: sn17 make 'a red wooden robot'";
const QUOTES: &str = "put the prompt in quotes, such as: sn17 make 'a red wooden robot'";
const IMAGES: &str = "to use several images, pass their folder; for views of one object, use --front, --left, --back and --right";
const IMAGE_OR_TEXT: &str =
    "a prompt is an image or a text, not both; leave out the text, or name the object with --name";
const LISTS: &str = "pass one list at a time, and put a file name with spaces in quotes";
const PROMPTS: &str = "for several prompts, write one per line in a list, and run: sn17 make prompts.txt";
const WAIT: &str =
    "--wait takes no value; to limit the time in the queue, use --wait-for, such as --wait-for 2m";
const VALUE_QUOTES: &str =
    "put an option's value in quotes if it has spaces, and repeat the option for several values";
const POSITIONAL_INPUT: &str = "pass the file without an option, such as: sn17 make props.csv";
const POSITIONAL_OUTPUT: &str = "pass the output as the last argument, without an option";
const POSITIONAL_BACKUP: &str =
    "pass the backup's folder without an option; --data names the network's folder";
const LOCAL_BACKUP: &str = "run this command on the network's machine, with --data; on AWS, use `sn17-aws backup` and `sn17-aws restore`";
const FORMAT: &str = "the extension of --out selects the format, such as: --out chair.stl";
const GENERATORS: &str =
    "`sn17 generators` lists the generators; to add one, run `sn17 serve --generator NAME`";
const DIGITS: &str = "give a whole number, without a unit or separators";
const QUOTA: &str = "give a whole number of tasks, or 0 for no limit";
const CONFLICT: &str = "leave out one of them, and run the command again";
const NEW_PROMPT: &str =
    "to generate the object again with another prompt, use --again NAME --new-prompt 'PROMPT'";
const OR_QUOTES: &str = "; if it belongs to the value before it, put both in quotes";
const NO_VALUE: &str = "this option takes no value: give it alone to turn it on, or leave it out";

const IMAGE_EXTENSIONS: [&str; 4] = ["png", "jpg", "jpeg", "webp"];

/// Commands that other programs have, and how to do the same here.
const COMMAND_SYNONYMS: [(&[&str], &str); 7] = [
    (&["deploy", "aws"], DEPLOY),
    (&["leaderboard", "ranking", "rankings", "standings", "ratings"], LEADERBOARD),
    (&["mine", "mining"], MINE),
    (&["generate", "gen", "create", "new"], MAKE),
    (&["download", "get", "save", "fetch"], DOWNLOAD),
    (&["search", "find", "list", "ls", "tasks"], SEARCH),
    (&["usage", "quota", "cost", "credits", "balance"], USAGE),
];

/// Options that other programs have, and ours for the same purpose. The first one that a command has is suggested.
const SYNONYMS: [(&[&str], &[&str]); 9] = [
    (&["--port", "-p", "--bind"], &["--listen", "--url"]),
    (&["--host", "--server", "--endpoint", "--base-url"], &["--listen", "--url"]),
    (&["--output", "--out", "--output-dir", "--dir", "--folder"], &["--out", "--output"]),
    (&["--api-key", "--apikey", "--token", "--password", "--key"], &["--key", "--admin-key"]),
    (&["--model", "--provider", "--engine"], &["--generator"]),
    (&["--count", "--num", "--variants"], &["--results", "--limit"]),
    (&["--polycount", "--faces", "--polygons"], &["--triangles"]),
    (&["--scale", "--width"], &["--size"]),
    (&["--name", "--user"], &["--owner"]),
];

/// A tip, and whether clap's tip about a similar name stays beside it.
enum Hint {
    Instead(String),
    Beside(String),
}

/// The innermost command that a command line names.
struct Call<'a> {
    command: &'a Command,
    /// Such as `sn17 keys add`.
    name: String,
    /// The words after the name.
    words: &'a [String],
}

/// `typed` is the command line, beginning with the program.
pub(crate) fn with_hint(mut error: Error, typed: &[OsString]) -> Error {
    hide_stray_secret(&mut error);
    let program = Cli::command();
    let words: Vec<String> = typed.iter().skip(1).map(|word| word.to_string_lossy().into_owned()).collect();
    let tip = match Call::of(&program, &words).hint(&error) {
        None => return error,
        Some(Hint::Beside(tip)) => tip,
        Some(Hint::Instead(tip)) => {
            error.remove(ContextKind::SuggestedSubcommand);
            error.remove(ContextKind::SuggestedArg);
            tip
        }
    };
    if tip == INPUT {
        // clap lists all nine options that can stand for the prompt.
        error.insert(ContextKind::InvalidArg, ContextValue::Strings(vec!["<PROMPT|IMAGE|LIST>".to_owned()]));
    }
    error.insert(ContextKind::Suggested, ContextValue::StyledStrs(vec![tip.into()]));
    error
}

/// Replaces an unexpected argument that may be a key or a link with credentials, as in `sn17 status KEY`.
fn hide_stray_secret(error: &mut Error) {
    let is_secret = |word: &str| {
        let has_credentials = word.split_once("://").is_some_and(|(_, rest)| rest.contains(['@', '?', '#']));
        !word.contains(' ') && (has_credentials || may_hold_key(word.as_bytes()))
    };
    let kind = if error.kind() == ErrorKind::UnknownArgument {
        ContextKind::InvalidArg
    } else {
        ContextKind::InvalidSubcommand
    };
    if context(error, kind).is_some_and(|word| !word.starts_with('-') && is_secret(word)) {
        error.insert(kind, ContextValue::String(HIDDEN.to_owned()));
        // clap's tips repeat the argument.
        error.remove(ContextKind::Suggested);
    }
}

impl<'a> Call<'a> {
    fn of(program: &'a Command, words: &'a [String]) -> Self {
        let mut call = Self { command: program, name: "sn17".to_owned(), words };
        while let Some((word, rest)) = call.words.split_first()
            && let Some(command) = call.command.find_subcommand(word)
        {
            call = Self { command, name: format!("{} {}", call.name, command.get_name()), words: rest };
        }
        call
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "clap's other errors need no hint")]
    fn hint(&self, error: &Error) -> Option<Hint> {
        if error.source().is_some_and(|cause| cause.is::<ParseIntError>()) {
            let is_quota = context(error, ContextKind::InvalidArg).is_some_and(is_quota_option);
            return Some(Hint::Instead(if is_quota { QUOTA } else { DIGITS }.to_owned()));
        }
        match error.kind() {
            ErrorKind::ValueValidation => for_range(&error.source()?.to_string()).map(Hint::Instead),
            ErrorKind::ArgumentConflict => self.for_conflict(error).map(Hint::Beside),
            ErrorKind::InvalidSubcommand => {
                self.for_unknown_command(context(error, ContextKind::InvalidSubcommand)?)
            }
            ErrorKind::UnknownArgument => {
                let argument = context(error, ContextKind::InvalidArg)?;
                if argument.starts_with('-') {
                    self.for_unknown_option(argument)
                } else {
                    Some(Hint::Instead(self.for_extra_argument(argument)))
                }
            }
            ErrorKind::MissingRequiredArgument if self.is_make() && lacks_input(error) => {
                Some(Hint::Instead(INPUT.to_owned()))
            }
            _ => None,
        }
    }

    fn is_make(&self) -> bool {
        self.name == "sn17 make"
    }

    fn has_backup_argument(&self) -> bool {
        ["sn17 backup", "sn17 restore"].contains(&self.name.as_str())
    }

    /// The command's option that is written as `word`, such as `--out`.
    fn option(&self, word: &str) -> Option<&'a Arg> {
        let long = word.strip_prefix("--")?;
        self.command.get_arguments().find(|option| option.get_long() == Some(long))
    }

    fn for_conflict(&self, error: &Error) -> Option<String> {
        // A command that has both options and subcommands takes any extra word for a subcommand.
        if let Some(word) = context(error, ContextKind::InvalidSubcommand) {
            return Some(match self.command.find_subcommand(word) {
                Some(_) => {
                    format!("put `{word}` first; `{} {word} -h` lists the options that it takes", self.name)
                }
                None => self.for_extra_argument(word),
            });
        }
        let arguments = [
            context(error, ContextKind::InvalidArg)?,
            context(error, ContextKind::PriorArg).unwrap_or_default(),
        ];
        let has = |start: &str| arguments.iter().any(|argument| argument.starts_with(start));
        Some(if has("--again ") && has("[PROMPT") { NEW_PROMPT } else { CONFLICT }.to_owned())
    }

    fn for_unknown_command(&self, unknown: &str) -> Option<Hint> {
        let is_about_objects = ["sn17", "sn17 objects", "sn17 assets"].contains(&self.name.as_str());
        let synonym = COMMAND_SYNONYMS.iter().find(|(theirs, _)| theirs.contains(&unknown));
        if is_about_objects && let Some((_, tip)) = synonym {
            return Some(Hint::Instead((*tip).to_owned()));
        }
        if self.name == "sn17" {
            return None;
        }
        let shown = self.command.get_subcommands().filter(|command| !command.is_hide_set());
        let names: Vec<&str> = shown.map(Command::get_name).collect();
        Some(Hint::Beside(format!("`{}` has these commands: {}", self.name, names.join(", "))))
    }

    fn for_unknown_option(&self, unknown: &str) -> Option<Hint> {
        let has_output = self.command.get_positionals().any(|argument| argument.get_id() == "output");
        let tip = match unknown {
            "--output" | "--out" | "-o" if has_output => Some(POSITIONAL_OUTPUT.to_owned()),
            "--output" | "--out" | "-o" | "--dir" | "--folder" if self.has_backup_argument() => {
                Some(POSITIONAL_BACKUP.to_owned())
            }
            "--url" if self.has_backup_argument() => Some(LOCAL_BACKUP.to_owned()),
            // clap suggests `--models`.
            "--model" if self.option("--models").is_some() && !self.is_make() => None,
            "--list" | "--file" | "--input" | "--csv" if self.is_make() => Some(POSITIONAL_INPUT.to_owned()),
            "--stl" | "--obj" | "--glb" | "--ply" if self.is_make() => Some(FORMAT.to_owned()),
            _ => self.synonym(unknown).map(|option| format!("use {option} instead")),
        };
        // After a single dash, clap's tip on passing a value such as `-5` may be right.
        let is_option = self.is_make() || unknown.starts_with("--");
        let help = is_option.then(|| Hint::Beside(format!("`{} --help` lists all options", self.name)));
        tip.map(Hint::Instead).or(help)
    }

    fn synonym(&self, unknown: &str) -> Option<&'static str> {
        let (_, ours) = SYNONYMS.iter().find(|(theirs, _)| theirs.contains(&unknown))?;
        ours.iter().copied().find(|word| self.option(word).is_some())
    }

    fn for_extra_argument(&self, argument: &str) -> String {
        let name = &self.name;
        // `--team Prop Shop` and `--team props ann` look alike.
        let or_quotes = if self.follows_value(argument) { OR_QUOTES } else { "" };
        match name.as_str() {
            _ if self.is_value_of_flag(argument) => NO_VALUE.to_owned(),
            "sn17 make" => self.for_second_input(argument).to_owned(),
            "sn17 generators" => GENERATORS.to_owned(),
            "sn17 keys add" if self.words.iter().any(|word| word == "--owner") => VALUE_QUOTES.to_owned(),
            "sn17 keys add" => {
                format!("name the key's owner with --owner, such as: --owner '{argument}'{or_quotes}")
            }
            _ if let Some(option) = self.likely_option(argument) => {
                format!(
                    "put this value after an option, such as {option} '{argument}', or put a value with spaces in quotes"
                )
            }
            _ if argument.contains(' ') || self.command.get_positionals().next().is_none() => {
                format!("this value needs an option before it (`{name} -h` lists the options){or_quotes}")
            }
            _ => format!("put a value with spaces in quotes; `{name} -h` shows the arguments"),
        }
    }

    /// The option that a value without an option is most likely meant for.
    fn likely_option(&self, value: &str) -> Option<&'static str> {
        let option = if value.contains(' ') { "--prompt" } else { "--out" };
        let short = self.option(option)?.get_short().map(|letter| format!("-{letter}"));
        let is_use = |word: &String| word.split('=').next() == Some(option) || short.as_ref() == Some(word);
        (!self.words.iter().any(is_use)).then_some(option)
    }

    fn for_second_input(&self, argument: &str) -> &'static str {
        if self.words.windows(2).any(is_wait_with_time) {
            return WAIT;
        }
        match extension_of(argument).as_str() {
            extension if IMAGE_EXTENSIONS.contains(&extension) => IMAGES,
            "csv" | "tsv" | "txt" | "xlsx" => LISTS,
            "glb" | "obj" | "stl" | "spz" | "ply" => FORMAT,
            _ if self.follows_value(argument) => VALUE_QUOTES,
            _ if self
                .words
                .first()
                .is_some_and(|first| IMAGE_EXTENSIONS.contains(&extension_of(first).as_str())) =>
            {
                IMAGE_OR_TEXT
            }
            _ if argument.contains(' ') || self.words.first().is_some_and(|word| word.contains(' ')) => {
                PROMPTS
            }
            _ => QUOTES,
        }
    }

    /// Whether `argument` is meant to turn a flag on or off, as in `--mesh true`.
    fn is_value_of_flag(&self, argument: &str) -> bool {
        let is_flag =
            |word: &str| self.option(word).is_some_and(|option| !option.get_action().takes_values());
        ["true", "false", "yes", "no", "on", "off"].contains(&argument)
            && self
                .words
                .windows(2)
                .any(|words| matches!(words, [option, last] if last == argument && is_flag(option)))
    }

    /// Whether `argument` comes right after an option's value, as `lamp` does in `--name Desk lamp`.
    fn follows_value(&self, argument: &str) -> bool {
        let takes_value =
            |word: &str| self.option(word).is_some_and(|option| option.get_action().takes_values());
        self.words
            .windows(3)
            .any(|words| matches!(words, [option, _, last] if last == argument && takes_value(option)))
    }
}

/// Puts clap's `0 is not in 1..=255` into words.
fn for_range(cause: &str) -> Option<String> {
    let (_, range) = cause.split_once(" is not in ")?;
    let (least, most) = range.split_once("..")?;
    Some(match most.strip_prefix('=') {
        Some(most) => format!("give a whole number from {least} to {most}"),
        None => format!("give a whole number, {least} or more"),
    })
}

fn extension_of(word: &str) -> String {
    Path::new(word).extension().unwrap_or_default().to_string_lossy().to_lowercase()
}

fn is_quota_option(usage: &str) -> bool {
    usage.starts_with("--daily ") || usage.starts_with("--hourly ")
}

fn is_wait_with_time(words: &[String]) -> bool {
    matches!(words, [option, time] if option == "--wait" && time.starts_with(|first: char| first.is_ascii_digit()))
}

/// False if another argument is missing, such as an option that a given option requires.
fn lacks_input(error: &Error) -> bool {
    let missing = error.get(ContextKind::InvalidArg);
    matches!(missing, Some(ContextValue::Strings(names)) if names.iter().any(|name| name.contains("PROMPT|")))
}

fn context(error: &Error, kind: ContextKind) -> Option<&str> {
    if let Some(ContextValue::String(text)) = error.get(kind) { Some(text) } else { None }
}

#[cfg(test)]
mod tests {
    use clap::Parser as _;

    use super::*;

    /// An underscore in `line` stands for a space within quotes.
    fn said(line: &str) -> String {
        let typed: Vec<OsString> = line.split(' ').map(|word| word.replace('_', " ").into()).collect();
        with_hint(Cli::try_parse_from(&typed).unwrap_err(), &typed).to_string()
    }

    #[test]
    fn ordinary_mistakes_get_their_hint() {
        for (line, hint) in [
            ("sn17 generate", MAKE),
            ("sn17 objects download chair", DOWNLOAD),
            ("sn17 objects search chair", SEARCH),
            ("sn17 list", SEARCH),
            ("sn17 assets list", SEARCH),
            ("sn17 usage", USAGE),
            ("sn17 make lamp -n 0", "give a whole number from 1 to 255"),
            ("sn17 objects list --limit 0", "give a whole number from 1 to "),
            ("sn17 make --task chair --seed 3", CONFLICT),
            ("sn17 make lamp --mesh true", NO_VALUE),
            ("sn17 make turn on", QUOTES),
            ("sn17 assets redo chair a_blue_chair", "--prompt 'a blue chair'"),
            ("sn17 score chair.spz a_chair", "--prompt 'a chair'"),
            ("sn17 batches download props Assets", "--out 'Assets'"),
            ("sn17 make --again chair a_blue_chair", NEW_PROMPT),
            ("sn17 miner --generator python3 gen.py", OR_QUOTES),
            ("sn17 miner --generator fal doctor", "put `doctor` first"),
            ("sn17 make", INPUT),
            ("sn17 make a red robot", QUOTES),
            ("sn17 make img/a.png img/b.PNG", IMAGES),
            ("sn17 make my props.csv", LISTS),
            ("sn17 make chair -z", "`sn17 make --help` lists all options"),
            ("sn17 make photo.png a_red_chair", IMAGE_OR_TEXT),
            ("sn17 make lamp --wait 2m", WAIT),
            ("sn17 make a_lamp a_chair", PROMPTS),
            ("sn17 make lamp --name Desk light", VALUE_QUOTES),
            ("sn17 make lamp lamp.stl", FORMAT),
            ("sn17 make lamp --stl", FORMAT),
            ("sn17 make --list props.csv", POSITIONAL_INPUT),
            ("sn17 make lamp --output a.glb", "use --out instead"),
            ("sn17 make lamp --model fal", "use --generator instead"),
            ("sn17 make lamp --api-key k", "use --key instead"),
            ("sn17 make lamp --host h", "use --url instead"),
            ("sn17 make lamp --trangles 500", "similar argument"),
            ("sn17 serve --port 8080", "use --listen instead"),
            ("sn17 serve fal", "needs an option"),
            ("sn17 serve --data d fal", "needs an option"),
            ("sn17 serve --data my data", OR_QUOTES),
            ("sn17 keys add --team Prop Shop", OR_QUOTES),
            ("sn17 keys add ann", "--owner 'ann'"),
            ("sn17 keys add --team props ann", "--owner 'ann'"),
            ("sn17 keys add --owner Ann Lee", VALUE_QUOTES),
            ("sn17 backup --out monday", POSITIONAL_BACKUP),
            ("sn17 backup monday --url u", LOCAL_BACKUP),
            ("sn17 serve --model open", "'--models'"),
            ("sn17 spz convert a.spz --output a.ply", POSITIONAL_OUTPUT),
            ("sn17 objects name a Desk light", "with spaces in quotes"),
            ("sn17 objects show", "has these commands: list, "),
            ("sn17 generators list", GENERATORS),
            ("sn17 make chair -n two", DIGITS),
            ("sn17 keys add --owner ann --daily unlimited", QUOTA),
        ] {
            let said = said(line);
            assert!(said.contains(hint), "{line}: {said}");
        }
    }

    #[test]
    fn a_range_without_an_end_has_only_a_minimum() {
        assert_eq!(
            for_range("0 is not in 1..18446744073709551615").unwrap(),
            "give a whole number, 1 or more"
        );
    }

    #[test]
    fn misleading_hints_are_left_out() {
        for (line, misleading) in [
            ("sn17 generate", "similar"),
            ("sn17 make", "--left"),
            ("sn17 batches download props -o my files", "--out 'files'"),
            ("sn17 make chair -z", "as a value"),
            ("sn17 spz create", MAKE),
            ("sn17 serve --port 8080", "similar"),
            ("sn17 login --email a", "as a value"),
        ] {
            let said = said(line);
            assert!(!said.contains(misleading), "{line}: {said}");
        }
    }
}
