//! `cargo xtask book`: the manual as a book with search, which mdBook builds from a copy of the pages.

mod api;
mod reference;
mod sources;

use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::time::Duration;

use fs_err as fs;

use crate::process;
use crate::tools::conda::RustProgram;
use crate::tools::lychee;
use crate::workspace::Workspace;

const MDBOOK: RustProgram = RustProgram {
    name: "mdbook",
    version: "0.5.2",
    build: "hb17b654_0",
    sha256: "2657d098213214b835a905e8fadb4e07420e74743462e3fa8951c5b7cc6e1947",
};
const BUILD_LIMIT: Duration = Duration::from_secs(600);
/// The program that shows a file in the user's browser.
const OPENER: &str = if cfg!(target_os = "macos") { "open" } else { "xdg-open" };

/// Whether the book gets the programs' options. Generating those pages compiles the programs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Options {
    Generate,
    Omit,
}

pub(crate) fn run(workspace: &Workspace, open: bool) -> anyhow::Result<()> {
    let first_page = build(workspace, Options::Generate)?;
    println!("{}", first_page.display());
    if open && let Err(error) = Command::new(OPENER).arg(&first_page).stdin(Stdio::null()).spawn() {
        eprintln!("No browser can be opened ({OPENER}: {error}): open the file yourself.");
    }
    Ok(())
}

/// Builds the book anew and checks its links; the file of its first page.
pub(crate) fn build(workspace: &Workspace, options: Options) -> anyhow::Result<PathBuf> {
    let folder = workspace.keep().join("book");
    if folder.exists() {
        fs::remove_dir_all(&folder)?;
    }
    let sources = folder.join("src");
    sources::write(&workspace.root, &sources)?;
    reference::add(workspace, &sources, options)?;
    fs::copy(workspace.root.join("docs/book.toml"), folder.join("book.toml"))?;

    let mut mdbook = Command::new(MDBOOK.install(workspace)?);
    mdbook.arg("build").arg(&folder).env("MDBOOK_LOG", "warn");
    let finished = process::run(&mut mdbook, BUILD_LIMIT)?;
    // It only warns of text that gets lost, such as a `<NAME>` outside backticks.
    let is_clean = finished.is_success && finished.stderr.trim().is_empty();
    anyhow::ensure!(is_clean, "{}\n`mdbook`: {}", finished.stderr.trim_end(), finished.ending);

    let built = folder.join("html");
    // mdBook does not name all headings as GitHub does, so the check of the Markdown is not enough.
    lychee::check(&built, ["**/*.html"])?;
    Ok(built.join("index.html"))
}
