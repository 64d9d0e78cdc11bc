//! Clippy for the edges, while they are built: they compile for WASM alone, so that the build of the tests does not reach
//! them, and a run of clippy by itself would check all of their libraries again.
//!
//! Cargo runs this program in the compiler's place for the workspace's packages, with the compiler and its arguments.

use std::ffi::OsString;
use std::process::{Command, ExitCode};

use clap::ValueEnum as _;

use super::Edge;
use crate::test::build::CLIPPY;

/// Names the program that cargo runs in the compiler's place.
const WRAPPER: &str = "RUSTC_WORKSPACE_WRAPPER";
/// Begins the argument that says what the compiler is to write.
const EMIT: &str = "--emit=";

/// Has the cargo that `command` runs, itself or through others, start this program.
pub(super) fn take_part(command: &mut Command) -> std::io::Result<()> {
    command.env(WRAPPER, std::env::current_exe()?);
    Ok(())
}

/// Compiles what cargo asks for, and has clippy read it too if it is an edge; none if it is not cargo that asks.
pub(crate) fn compile(mut arguments: impl Iterator<Item = OsString>) -> Option<ExitCode> {
    let (wrapper, this) = (std::env::var_os(WRAPPER)?, std::env::current_exe().ok()?);
    let compiler = arguments.next().filter(|_| wrapper == this)?;
    let arguments: Vec<OsString> = arguments.collect();
    if !succeeds(Command::new(&compiler).args(&arguments)) {
        return Some(ExitCode::FAILURE);
    }
    if !is_edge(&arguments) {
        return Some(ExitCode::SUCCESS);
    }
    let mut clippy = Command::new(CLIPPY);
    clippy.arg(&compiler).args(arguments.iter().map(|argument| {
        // What the edge is linked of is read, and nothing is compiled once more.
        if is_emit(argument) { format!("{EMIT}metadata").into() } else { argument.clone() }
    }));
    Some(if succeeds(clippy.arg("-Dwarnings")) { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Whether a program can be run and ends well; what it says goes to cargo.
fn succeeds(command: &mut Command) -> bool {
    command.status().is_ok_and(|status| status.success())
}

fn is_emit(argument: &OsString) -> bool {
    argument.to_str().is_some_and(|argument| argument.starts_with(EMIT))
}

fn is_edge(arguments: &[OsString]) -> bool {
    let mut names = arguments.windows(2).filter(|pair| pair[0] == "--crate-name").map(|pair| &pair[1]);
    names.any(|name| Edge::value_variants().iter().any(|edge| *name == *edge.package().replace('-', "_")))
}
