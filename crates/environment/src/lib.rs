//! Reads the command line and the environment of the programs that people start.
//!
//! People write variables in files that Docker, systemd and shells read in different ways, so a value may arrive with its
//! quotes, with blanks or with a carriage return. Libraries read the environment too (proxies, `RUST_LOG`). So a program
//! whose environment has such values starts itself again with the values that were meant.
//!
//! Paths, keys and addresses are also taken as they were meant, in every argument of every command.

mod named;
mod pasted;
mod paths;
mod tidy;

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::io;
use std::path::PathBuf;
use std::process::Command;

use clap::Parser;
use clap::error::ErrorKind;

pub use pasted::{trimmed, unseen_within};
pub use paths::from_home;

/// Reads the program's arguments from its command line and its variables. Call it first in `main`: it may start the program
/// again, and it ends it if an argument is wrong. The error names the variable if the value came from one.
pub fn parse<P: Parser>() -> P {
    parse_with_paths_in::<P, PathBuf>(|program| program, |error, _| error)
}

/// The same for a program whose arguments of the type `T` may be paths too, and whose help is laid out by `arrange`.
/// `advise` gets an error and the command line, and may add a hint.
pub fn parse_with_paths_in<P: Parser, T: From<OsString> + Clone + Send + Sync + 'static>(
    arrange: fn(clap::Command) -> clap::Command,
    advise: fn(clap::Error, &[OsString]) -> clap::Error,
) -> P {
    let mut program = P::command();
    program.build();
    let found: BTreeMap<OsString, OsString> = std::env::vars_os().collect();
    let meant = tidy::tidy(&program, &found);
    if meant != found {
        let error = start_again(&meant);
        let message = format!("cannot restart with the cleaned-up environment variables: {error}");
        program.error(ErrorKind::Io, message).exit();
    }
    for (name, value) in tidy::with_comments(&found) {
        warn(&format!("{name} is `{value}`: in files with variables, comments need a line of their own"));
    }
    let mut parser = as_meant::<T>(arrange(P::command()));
    let parsed = parser.try_get_matches_from_mut(std::env::args_os()).and_then(|mut matches| {
        P::from_arg_matches_mut(&mut matches).map_err(|error| error.format(&mut parser))
    });
    parsed.unwrap_or_else(|error| {
        let typed: Vec<OsString> = std::env::args_os().collect();
        advise(named::name_variables(error, &program, &found, &typed), &typed).exit()
    })
}

fn as_meant<T: From<OsString> + Clone + Send + Sync + 'static>(command: clap::Command) -> clap::Command {
    let command = command.mut_args(paths::as_path::<PathBuf>).mut_args(paths::as_path::<T>);
    command.mut_args(pasted::as_pasted).mut_subcommands(as_meant::<T>)
}

/// The program's log starts only after its arguments are read. A warning that cannot be written does not keep it from starting.
fn warn(words: &str) {
    use io::Write as _;
    let _ = writeln!(io::stderr(), "warning: {words}");
}

/// Starts the program again in place, with the same arguments and further variables. Returns only if that fails.
pub fn start_again_with(further: &[(&str, &str)]) -> io::Error {
    let mut variables: BTreeMap<OsString, OsString> = std::env::vars_os().collect();
    variables.extend(further.iter().map(|(name, value)| (name.into(), value.into())));
    start_again(&variables)
}

/// Starts the program again with exactly these variables. Returns only if that fails. On Unix the process stays the same
/// one, so that a service manager does not lose it.
fn start_again(variables: &BTreeMap<OsString, OsString>) -> io::Error {
    let program = match std::env::current_exe() {
        Ok(program) => program,
        Err(error) => return error,
    };
    let mut again = Command::new(program);
    let mut arguments = std::env::args_os();
    let name = arguments.next();
    again.args(arguments).env_clear().envs(variables);
    take_over(again, name)
}

#[cfg(unix)]
fn take_over(mut again: Command, name: Option<OsString>) -> io::Error {
    use std::os::unix::process::CommandExt as _;

    if let Some(name) = name {
        again.arg0(name);
    }
    again.exec()
}

#[cfg(not(unix))]
fn take_over(mut again: Command, _: Option<OsString>) -> io::Error {
    match again.status() {
        Ok(ended) => std::process::exit(ended.code().unwrap_or(1)),
        Err(error) => error,
    }
}
