//! The commands of the README, and of the pages that a reader can follow from an empty folder, run as the reader runs them.

use std::process::Command;
use std::time::Duration;

use anyhow::Context;
use fs_err as fs;

use crate::markdown::{self, Line};
use crate::report::Report;
use crate::workspace::Workspace;
use crate::{hand_over, process, tools};

/// Before the commands: the first one that fails ends them, and what they left running ends with them.
const PRELUDE: &str = "set -euxo pipefail\ntrap 'kill $(jobs -p) 2>/dev/null || true; wait' EXIT\n";
/// Bound on all commands of a page together.
const LIMIT: Duration = Duration::from_secs(3600);

/// Pages with a section whose commands work in an empty folder, for a reader who has `sn17`.
const SECTIONS: [(&str, &str); 2] = [("docs/api.md", "A first task"), ("docs/simulate.md", "Simulation")];

/// Runs each page from top to bottom in a shell of its own: in the full size with the README's own build, else with the program that
/// the tests were built with, which does what they ask for and is there already.
pub(crate) fn run(workspace: &Workspace, report: &Report) {
    report.check("README", || {
        let commands = shell_blocks(markdown::lines(&fs::read_to_string(workspace.root.join("README.md"))?));
        let commands = if workspace.is_full { commands } else { with_program_of_tests(&commands) };
        run_commands(workspace, &commands, Command::new("bash").current_dir(&workspace.root))
    });
    for (page, heading) in SECTIONS {
        report.check(&format!("{page}, {heading}"), || run_section(workspace, page, heading));
    }
}

fn run_section(workspace: &Workspace, page: &str, heading: &str) -> anyhow::Result<()> {
    let commands = shell_blocks(markdown::section(&fs::read_to_string(workspace.root.join(page))?, heading));
    let folder = tempfile::tempdir().context("cannot make a folder")?;
    let built = workspace.target.join(if workspace.is_full { "quick" } else { "debug" });
    let mut shell = Command::new("bash");
    shell.current_dir(folder.path()).env("PATH", tools::path_with(&[&built])?);
    run_commands(workspace, &commands, &mut shell)
}

fn run_commands(workspace: &Workspace, commands: &str, shell: &mut Command) -> anyhow::Result<()> {
    anyhow::ensure!(!commands.is_empty(), "there is no block that is fenced as ```sh");
    shell.arg("-c").arg(format!("{PRELUDE}{commands}"));
    hand_over::give_fixtures(workspace, shell);
    process::succeed(shell, LIMIT).map(drop)
}

/// The blocks fenced as shell in one piece, but for xtask's own commands.
fn shell_blocks<'a>(lines: impl Iterator<Item = Line<'a>>) -> String {
    let commands = lines.filter(|line| line.code == Some("sh") && !line.text.starts_with("cargo xtask"));
    commands.map(|line| format!("{}\n", line.text)).collect()
}

fn with_program_of_tests(commands: &str) -> String {
    commands
        .replace("cargo run --profile quick --", "\"${CARGO_TARGET_DIR:-target}/debug/sn17\"")
        .replace("cargo build --profile quick\n", "")
        .replace("/quick:", "/debug:")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_program_of_the_tests_stands_in_for_the_first_build() {
        let readme = include_str!("../../../README.md");
        let commands = with_program_of_tests(&shell_blocks(markdown::lines(readme)));
        assert!(commands.starts_with("\"${CARGO_TARGET_DIR:-target}/debug/sn17\" demo\n"), "{commands}");
        assert!(!commands.contains("cargo ") && !commands.contains("quick"), "{commands}");
    }

    #[test]
    fn shell_blocks_are_run_in_order_and_nothing_else() {
        let readme = "# Title\n```sh\ncargo run --profile quick -- demo\ncargo xtask test\n```\ntext\n```json\n{}\n```\n\
                      ```sh\ncat > x <<EOF\n  a\nEOF\n```\n";
        let blocks = |page| shell_blocks(markdown::lines(page));
        assert_eq!(blocks(readme), "cargo run --profile quick -- demo\ncat > x <<EOF\n  a\nEOF\n");
        assert_eq!(blocks("no blocks\n```text\nls\n```\n"), "");
    }

    #[cfg(unix)]
    #[test]
    fn a_section_is_run_in_an_empty_folder_with_the_built_program() {
        use std::os::unix::fs::PermissionsExt;

        let folder = tempfile::tempdir().unwrap();
        let programs = folder.path().join("target/debug");
        fs::create_dir_all(&programs).unwrap();
        fs::write(programs.join("sn17"), "#!/bin/sh\necho it runs\n").unwrap();
        fs::set_permissions(programs.join("sn17"), PermissionsExt::from_mode(0o755)).unwrap();
        let page = "## First\n```sh\ntest -z \"$(ls)\"\nsleep 100 &\nsn17 > said\n```\n```sh\ngrep runs said\n```\n\
                    ## Second\n```sh\ncat said\n```\n## Third\n```text\nfalse\n```\n";
        fs::write(folder.path().join("page.md"), page).unwrap();
        let workspace = Workspace {
            root: folder.path().into(),
            target: folder.path().join("target"),
            packages: Vec::new(),
            is_full: false,
        };
        let run = |heading| run_section(&workspace, "page.md", heading);
        run("First").unwrap();
        let said = |heading| run(heading).unwrap_err().to_string();
        assert!(said("Second").contains("said: No such file"));
        assert!(said("Third").contains("there is no block"));
    }
}
