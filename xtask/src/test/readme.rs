//! The README's examples and the commands of each reader's first page, run as the reader runs them.

use std::path::Path;
use std::process::Command;
use std::time::Duration;

use anyhow::Context;
use fs_err as fs;
use walkdir::WalkDir;

use crate::aws::local::Local;
use crate::markdown::{self, Line};
use crate::report::Report;
use crate::workspace::Workspace;
use crate::{hand_over, process, tools};

/// Before the commands: the first one that fails ends them, and what they left running ends with them.
const PRELUDE: &str = "set -euxo pipefail\ntrap 'kill $(jobs -p) 2>/dev/null || true; wait' EXIT\n";
/// Bound on all commands of a page together.
const LIMIT: Duration = Duration::from_secs(3600);

/// Pages whose commands work in an empty folder, for a reader who has `sn17`; with a heading, only that section does.
const IN_EMPTY_FOLDER: [(&str, Option<&str>); 4] = [
    ("docs/teams/first-object.md", None),
    ("docs/miners/first-submission.md", None),
    ("docs/operators/first-network.md", None),
    ("docs/clients/api.md", Some("Simulation")),
];
/// The README's sections that work in an empty folder. The job `aws-operations` runs the operator's `aws demo`.
const README_EXAMPLES: [&str; 2] = ["As a client", "As a miner"];
/// The contributor's first page, whose commands change a crate and test it.
const FIRST_CHANGE: &str = "docs/internals/first-change.md";
/// The operator's first page, whose `sh` blocks deploy to the emulator.
const FIRST_DEPLOYMENT: &str = "docs/operators/first-deployment.md";
const NETWORK_VARIABLES: [&str; 5] =
    ["SN17_URL", "SN17_KEY", "SN17_ADMIN_KEY", "SN17_VALIDATOR_HOTKEY", "SN17_DATA"];

/// Runs each page from top to bottom in a shell of its own, with the program that the demo builds.
pub(crate) fn run(workspace: &Workspace, report: &Report) {
    // One after the other: they use the same port.
    for heading in README_EXAMPLES {
        let name = format!("README.md, {heading}");
        report.check(&name, || run_in_empty_folder(workspace, "README.md", Some(heading)));
    }
    for (page, heading) in IN_EMPTY_FOLDER {
        report.check(page, || run_in_empty_folder(workspace, page, heading));
    }
    report.check(FIRST_CHANGE, || run_in_copy(workspace, FIRST_CHANGE));
}

/// Runs the first deployment's commands that need no account. No other emulator may be running.
pub(crate) fn run_first_deployment(workspace: &Workspace, report: &Report) {
    report.check(FIRST_DEPLOYMENT, || {
        let page = fs::read_to_string(workspace.root.join(FIRST_DEPLOYMENT))?;
        let lines = markdown::lines(&page).filter(|line| line.code == Some("sh"));
        let commands: Vec<&str> = lines.map(|line| line.text).collect();
        // `cargo xtask` works only inside the checkout.
        let folder = tempfile::tempdir_in(workspace.keep()).context("cannot make a folder")?;
        run_commands(workspace, &commands.join("\n"), &mut readers_shell(workspace, folder.path())?)
    });
    report.check("first deployment, down", || Local::new(workspace).down());
}

fn run_in_empty_folder(workspace: &Workspace, page: &str, heading: Option<&str>) -> anyhow::Result<()> {
    let text = fs::read_to_string(workspace.root.join(page))?;
    let commands = match heading {
        Some(heading) => shell_blocks(markdown::section(&text, heading)),
        None => shell_blocks(markdown::lines(&text)),
    };
    let folder = tempfile::tempdir().context("cannot make a folder")?;
    run_commands(workspace, &commands, &mut readers_shell(workspace, folder.path())?)
}

/// A shell in `folder` that has the built programs on its `PATH`.
fn readers_shell(workspace: &Workspace, folder: &Path) -> anyhow::Result<Command> {
    let built = workspace.target.join("debug");
    let mut shell = Command::new("bash");
    shell.current_dir(folder).env("PATH", tools::path_with(&[&built])?);
    // Commands save logins and hotkeys, and must not find those of whoever runs the tests.
    shell.env("XDG_CONFIG_HOME", folder.join(".config"));
    // Otherwise, a page's commands could reach a real network of whoever runs the tests.
    for variable in NETWORK_VARIABLES {
        shell.env_remove(variable);
    }
    Ok(shell)
}

fn run_in_copy(workspace: &Workspace, page: &str) -> anyhow::Result<()> {
    let commands = shell_blocks(markdown::lines(&fs::read_to_string(workspace.root.join(page))?));
    let copy = tempfile::tempdir().context("cannot make a folder")?;
    copy_workspace(&workspace.root, copy.path())?;
    let mut shell = Command::new("bash");
    // In the tests' own folder cargo would wait for their build, and then replace parts of it.
    shell.current_dir(copy.path()).env("CARGO_TARGET_DIR", workspace.target.join("first-change"));
    run_commands(workspace, &commands, &mut shell)
}

/// Copies `crates`, which a page may change, and the files beside it. Other folders are links: they may hold gigabytes.
fn copy_workspace(root: &Path, copy: &Path) -> anyhow::Result<()> {
    let mut entries = WalkDir::new(root).min_depth(1).into_iter();
    while let Some(entry) = entries.next().transpose()? {
        let name = entry.path().strip_prefix(root)?;
        if entry.file_type().is_dir() && name.starts_with("crates") {
            fs::create_dir(copy.join(name))?;
            continue;
        }
        if entry.file_type().is_dir() {
            entries.skip_current_dir();
        }
        // With it, git would take the copy for the repository itself.
        if name == Path::new(".git") {
            continue;
        }
        if entry.file_type().is_file() {
            fs::copy(entry.path(), copy.join(name))?;
        } else {
            fs::os::unix::fs::symlink(entry.path(), copy.join(name))?;
        }
    }
    Ok(())
}

fn run_commands(workspace: &Workspace, commands: &str, shell: &mut Command) -> anyhow::Result<()> {
    anyhow::ensure!(!commands.is_empty(), "there is no block that is fenced as ```sh");
    shell.arg("-c").arg(format!("{PRELUDE}{commands}"));
    hand_over::give_fixtures(workspace, shell);
    process::succeed(shell, LIMIT).map(drop)
}

/// The blocks fenced as shell in one piece, but for xtask's own commands.
pub(super) fn shell_blocks<'a>(lines: impl Iterator<Item = Line<'a>>) -> String {
    let commands = lines.filter(|line| line.code == Some("sh") && !line.text.starts_with("cargo xtask"));
    commands.map(|line| format!("{}\n", line.text)).collect()
}

#[cfg(test)]
mod tests {
    use clap::Parser as _;

    use super::*;
    use crate::Arguments;

    fn workspace_in(folder: &Path) -> Workspace {
        Workspace {
            root: folder.into(),
            target: folder.join("target"),
            packages: Vec::new(),
            default_members: Vec::new(),
            is_full: false,
        }
    }

    fn may_use_an_account(line: &str) -> bool {
        const LOCAL_COMMANDS: [&str; 3] = ["up", "down", "env --local"];
        let is_local = |command: &str| LOCAL_COMMANDS.iter().any(|local| command.starts_with(local));
        line.contains("sn17-aws") || !line.split("xtask aws ").skip(1).all(is_local)
    }

    /// The job `aws-operations` runs `aws demo` and the `sh` blocks. The page's other commands need an account.
    #[test]
    fn the_first_deployment_begins_with_the_demo_and_its_commands_parse() {
        let page = include_str!("../../../docs/operators/first-deployment.md");
        for line in markdown::lines(page).filter(|line| line.code == Some("sh")) {
            assert!(!may_use_an_account(line.text), "this would use a real account: {}", line.text);
        }
        assert_begins_with_the_demo_and_parses(page);
    }

    #[test]
    fn the_readme_has_no_unchecked_example() {
        let page = include_str!("../../../README.md");
        let blocks = |heading| shell_blocks(markdown::section(page, heading));
        assert_eq!(blocks("Use the network"), README_EXAMPLES.map(blocks).concat());
        assert_eq!(shell_blocks(markdown::lines(page)), ["Try it", "Use the network"].map(blocks).concat());
        assert_begins_with_the_demo_and_parses(page);
    }

    /// Checks the page's `cargo xtask` commands.
    fn assert_begins_with_the_demo_and_parses(page: &str) {
        let code = markdown::lines(page).filter(|line| line.code.is_some());
        let commands: Vec<&str> = code
            .filter_map(|line| Some(line.text.split_once("cargo xtask ")?.1.split([')', '#']).next()?.trim()))
            .collect();
        assert_eq!(commands.first(), Some(&"aws demo"));
        for command in commands {
            let parsed = Arguments::try_parse_from(["xtask"].into_iter().chain(command.split_whitespace()));
            assert!(parsed.is_ok(), "{command}: {parsed:?}");
        }
    }

    #[test]
    fn a_change_is_made_in_a_copy() {
        let folder = tempfile::tempdir().unwrap();
        let path = |name: &str| folder.path().join(name);
        for file in ["crates/core/lib.rs", "tests/main.rs", ".git/HEAD"] {
            fs::create_dir_all(path(file).parent().unwrap()).unwrap();
            fs::write(path(file), "old").unwrap();
        }
        let page = "```sh\ngrep old crates/core/lib.rs\ngrep old tests/main.rs\ntest ! -e .git\n\
                    echo new | tee crates/core/lib.rs page.md\n```\n";
        fs::write(path("page.md"), page).unwrap();
        run_in_copy(&workspace_in(folder.path()), "page.md").unwrap();
        let texts = ["crates/core/lib.rs", "tests/main.rs", "page.md"]
            .map(|file| fs::read_to_string(path(file)).unwrap());
        assert_eq!(texts, ["old", "old", page]);
    }

    #[test]
    fn shell_blocks_are_run_in_order_and_nothing_else() {
        let readme = "# Title\n```sh\ncargo run -- demo\ncargo xtask test\n```\ntext\n```json\n{}\n```\n\
                      ```sh\ncat > x <<EOF\n  a\nEOF\n```\n";
        let blocks = |page| shell_blocks(markdown::lines(page));
        assert_eq!(blocks(readme), "cargo run -- demo\ncat > x <<EOF\n  a\nEOF\n");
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
        let workspace = workspace_in(folder.path());
        run_in_empty_folder(&workspace, "page.md", None).unwrap();
        let run = |heading| run_in_empty_folder(&workspace, "page.md", Some(heading));
        run("First").unwrap();
        let said = |heading| run(heading).unwrap_err().to_string();
        assert!(said("Second").contains("said: No such file"));
        assert!(said("Third").contains("there is no block"));
    }
}
