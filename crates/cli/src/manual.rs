//! `sn17 completions` and `sn17 manual`: what shells and `man` want to know of this program, made from its arguments.

use std::io;
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use clap::{Args, Command};
use clap_complete::Shell;

#[derive(Args, Debug)]
pub(crate) struct CompletionsArgs {
    /// The shell to generate completions for. To install them for bash, run
    /// `sn17 completions bash > ~/.local/share/bash-completion/completions/sn17`.
    shell: Shell,
}

#[derive(Args, Debug)]
pub(crate) struct ManualArgs {
    /// An existing folder to write the man pages to, such as ~/.local/share/man/man1.
    folder: PathBuf,
}

/// Prints the script that completes this program's arguments in a shell.
pub(crate) fn complete(args: &CompletionsArgs, mut program: Command) {
    let mut script = Vec::new();
    clap_complete::generate(args.shell, &mut program, "sn17", &mut script);
    print!("{}", String::from_utf8_lossy(&script));
}

/// Writes a manual page for the program and one for each of its commands.
pub(crate) fn write(args: &ManualArgs, program: Command) -> anyhow::Result<()> {
    write_pages(&args.folder, program)
        .with_context(|| format!("cannot write manual pages to {}", args.folder.display()))
}

fn write_pages(folder: &Path, program: Command) -> io::Result<()> {
    clap_mangen::generate_to(program, folder)
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory as _;

    use super::*;

    #[test]
    fn each_command_has_its_page() {
        let folder = tempfile::tempdir().unwrap();
        write_pages(folder.path(), crate::Cli::command()).unwrap();
        let page = |name: &str| std::fs::read_to_string(folder.path().join(name)).unwrap();
        assert!(page("sn17.1").contains("Gaussian splats"));
        assert!(page("sn17-serve.1").contains("listen"));
        assert!(!folder.path().join("sn17-worker.1").exists(), "it is no command for people");
    }
}
