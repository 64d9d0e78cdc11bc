//! Reads the command line, the environment and the [files](mod@file) of the programs that people start, and removes their
//! [temporary folders](Scratch).
//!
//! No help text or error from this crate shows the value of a variable, or of an option that may hold a secret.

pub mod file;
mod named;
mod pasted;
mod paths;
mod scratch;
mod unexpected;
mod variables;

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::io;
use std::path::PathBuf;
use std::process::Command;

use clap::error::ErrorKind;
use clap::{FromArgMatches, Parser};

pub use pasted::{trimmed, unseen_within};
pub use paths::from_home;
pub use scratch::Scratch;

/// Reads the program's arguments from its command line and its variables, and ends the program if an argument is wrong. The
/// error names the variable if the value came from one.
pub fn parse<P: Parser>() -> P {
    parse_with_paths_in::<P, PathBuf>(|program| program)
}

/// The same for a program whose arguments of the type `T` may be paths too, and whose help is laid out by `arrange`.
pub fn parse_with_paths_in<P: Parser, T: From<OsString> + Clone + Send + Sync + 'static>(
    arrange: fn(clap::Command) -> clap::Command,
) -> P {
    let line: Vec<OsString> = std::env::args_os().collect();
    parse_line::<P, T>(arrange(P::command()), &line).unwrap_or_else(|error| error.exit())
}

/// Reads a command line and the variables in the same way, but returns the error.
pub fn parse_line<A: FromArgMatches, T: From<OsString> + Clone + Send + Sync + 'static>(
    mut program: clap::Command,
    line: &[OsString],
) -> Result<A, clap::Error> {
    let found: BTreeMap<OsString, OsString> = std::env::vars_os().collect();
    let mistakes = variables::mistakes(&program, &found);
    let mut parser = configured::<T>(program.clone());
    let parsed = parser.try_get_matches_from_mut(line).and_then(|mut matches| {
        A::from_arg_matches_mut(&mut matches).map_err(|error| error.format(&mut parser))
    });
    match parsed {
        // `--help` and `--version` work in any environment.
        Err(error) if !error.use_stderr() => Err(error),
        _ if !mistakes.is_empty() => {
            Err(clap::Error::raw(ErrorKind::InvalidValue, mistakes.join("\n") + "\n").with_cmd(&parser))
        }
        Ok(arguments) => Ok(arguments),
        Err(error) => {
            program.build();
            let is_private = named::has_private_value(&error, &program, &found, line);
            let error = named::name_variables(unexpected::explained(error), &program, &found, line);
            Err(if is_private { named::without_value(error) } else { error })
        }
    }
}

fn configured<T: From<OsString> + Clone + Send + Sync + 'static>(command: clap::Command) -> clap::Command {
    let command = command.mut_args(paths::as_path::<PathBuf>).mut_args(paths::as_path::<T>);
    command.mut_args(pasted::as_pasted).mut_args(variables::configure).mut_subcommands(configured::<T>)
}

/// The program's log starts only after its arguments are read. A warning that cannot be written does not keep it from starting.
fn warn(words: &str) {
    use io::Write as _;
    let _ = writeln!(io::stderr(), "warning: {words}");
}

/// Starts the program again with the same arguments and further variables. Returns only if that fails. On Unix the process
/// stays the same one, so that a service manager does not lose it.
pub fn start_again_with(further: &[(&str, &str)]) -> io::Error {
    let program = match std::env::current_exe() {
        Ok(program) => program,
        Err(error) => return error,
    };
    let mut again = Command::new(program);
    let mut arguments = std::env::args_os();
    let name = arguments.next();
    again.args(arguments).envs(further.iter().copied());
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
